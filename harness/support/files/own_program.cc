#include "harness/support/files/own_program.h"

#include <system_error>

namespace causalcheck {

std::filesystem::path own_program() {
  std::error_code unknown;
  std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", unknown);
  // The program of the archive runs inside the loader beside packaging/launcher.
  if (program.filename() == "causalcheck-ld") program.replace_filename("causalcheck");
  return program;
}

}  // namespace causalcheck
