// Tests the S3 file system of Apache Arrow, which uses the AWS SDK, as a map with a file for each
// key. It holds, but not under the fault drop-answer: the SDK then repeats a write, which may undo
// the write of another client.
#include <arrow/filesystem/s3fs.h>
#include <arrow/io/interfaces.h>
#include <arrow/result.h>
#include <causalcheck/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

namespace {

void check(const arrow::Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
}

template <class T>
T value_of(arrow::Result<T> result) {
  check(result.status());
  return *std::move(result);
}

class Files {
 public:
  explicit Files(const causalcheck::S3Access& s3) : folder_(s3.bucket + '/') {
    check(arrow::fs::EnsureS3Initialized());
    auto options = arrow::fs::S3Options::FromAccessKey(s3.access_key_id, s3.secret_access_key);
    options.endpoint_override = s3.endpoint;
    options.region = s3.region;
    options.allow_delayed_open = true;  // a small file takes one request
    files_ = value_of(arrow::fs::S3FileSystem::Make(options));
  }

  void put(const std::string& key, std::int64_t value) {
    const auto file = value_of(files_->OpenOutputStream(folder_ + key));
    check(file->Write(&value, sizeof value));
    check(file->Close());
  }

  // Arrow asks for a file's size before it reads, so values of varying size could be cut off.
  std::optional<std::int64_t> get(const std::string& key) {
    const arrow::fs::FileInfo info = value_of(files_->GetFileInfo(folder_ + key));
    if (!info.IsFile()) return std::nullopt;
    std::int64_t value = 0;
    value_of(value_of(files_->OpenInputFile(info))->Read(sizeof value, &value));
    return value;
  }

 private:
  const std::string folder_;
  std::shared_ptr<arrow::fs::S3FileSystem> files_;
};

class S3Shutdown : public testing::Environment {
  void TearDown() override { check(arrow::fs::EnsureS3Finalized()); }
};
const auto* const kShutdown = testing::AddGlobalTestEnvironment(new S3Shutdown);

}  // namespace

CAUSALCHECK_STORE(Arrow, KeepsFilesInS3, {.faults = "delay,refuse,throttle", .s3 = true}) {
  return causalcheck::verbs<std::string, std::int64_t>(std::make_shared<Files>(env.s3()))
      .put(&Files::put)
      .get(&Files::get)
      .contract("consistency", "linearizable")
      .contract("keys", causalcheck::Datum::of_list({"plain"}));
}
