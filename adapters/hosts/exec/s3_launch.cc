#include "adapters/hosts/exec/s3_launch.h"

#include <cstdlib>
#include <string_view>
#include <utility>

#include "adapters/hosts/exec/store_folder.h"
#include "adapters/support/servers/programs.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {

Result<std::unique_ptr<ExecBackend>> start_over_s3(const std::string& spec,
                                                   const std::string& command, ChildSetup setup) {
  const auto program = find_own_helper("causalcheck-s3", CAUSALCHECK_S3_BUILT);
  if (!program) {
    return Error(ErrorCode::kUnavailable,
                 "the option s3 needs the program causalcheck-s3, which is missing. It is built "
                 "where OpenSSL and pugixml are installed");
  }
  setup.may_start_slowly = true;
  setup.variables[kUnguardedVariable] = "";  // the endpoint refuses a store in a folder
  return ExecBackend::start(
      spec,
      "exec " + shell_word(program->string()) + " -- " + shell_word(in_place_of_shell(command)),
      std::move(setup));
}

Result<std::unique_ptr<ExecBackend>> start_adapter(const std::string& spec,
                                                   const std::string& command, ChildSetup setup) {
  if (const char* const asked = std::getenv(kS3Variable);
      asked == nullptr || std::string_view(asked) != "1") {
    Result<std::unique_ptr<ExecBackend>> plain = ExecBackend::start(spec, command, setup);
    if (plain || plain.error().code != ErrorCode::kRejected) return plain;
  }
  return start_over_s3(spec, command, std::move(setup));
}

}  // namespace causalcheck
