#include "adapters/hosts/s3_endpoint/client_environment.h"

#include <unistd.h>

#include <string_view>

#include "adapters/hosts/s3_endpoint/bucket/message.h"
#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"
#include "harness/store/s3_client.h"

namespace causalcheck::s3 {

std::map<std::string, std::string> client_environment(std::uint16_t port, const std::string& name) {
  constexpr std::string_view kWithheld =
      "aws_* amazon_* s3_* minio_* mc_host_* r2_* rclone_* fsspec_s3* boto_* http_proxy "
      "https_proxy all_proxy";
  const std::string endpoint = "http://127.0.0.1:" + std::to_string(port);
  std::map<std::string, std::string> variables{
      {kS3ClientVariable, name},
      {"AWS_ENDPOINT_URL", endpoint},
      {"AWS_ENDPOINT_URL_S3", endpoint},
      {"AWS_ACCESS_KEY_ID", "causalcheck"},
      {"AWS_SECRET_ACCESS_KEY", "causalcheck"},
      {"AWS_REGION", "us-east-1"},
      {"AWS_DEFAULT_REGION", "us-east-1"},
      {"AWS_ALLOW_HTTP", "true"},  // for Rust's object_store
      {"AWS_EC2_METADATA_DISABLED", "true"},
      {"AWS_CONFIG_FILE", "/dev/null"},
      {"AWS_SHARED_CREDENTIALS_FILE", "/dev/null"},
      {"BOTO_CONFIG", "/dev/null"},
  };
  for (char** entry = environ; *entry != nullptr; ++entry) {
    std::string_view value = *entry;
    const std::string_view variable = take_until(value, "=");
    if (!fits(lower_case(variable), kWithheld)) variables.emplace(variable, value);
  }
  return variables;
}

}  // namespace causalcheck::s3
