#include "harness/cli/output.h"

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>

#include "harness/cli/print/json/json_object.h"
#include "harness/report/annotation.h"
#include "harness/support/files/files.h"
#include "harness/support/secrets.h"

namespace causalcheck::cli {
namespace {

/// What became of the program's standard output, of which there is one.
struct StandardOutput {
  bool json = false;
  bool used = false;        // something was written
  std::string file_flag{};  // of the file that it is for; empty: it is for results
  int error = 0;            // of the first write that failed
};
StandardOutput standard_output;

void write(std::string_view text) {
  standard_output.used = true;
  errno = 0;
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() || standard_output.error != 0)
    return;
  standard_output.error = errno == 0 ? EIO : errno;
}

std::string lost_output() {
  return std::string("could not write the results to standard output: ") +
         std::strerror(standard_output.error);
}

}  // namespace

void print(std::string_view text) {
  if (!standard_output.file_flag.empty()) return print_to_stderr(text);
  write(without_ci_commands(text, standard_output.json));
}

void print_annotations(std::string_view lines) {
  if (standard_output.file_flag.empty() && !standard_output.json) return write(lines);
  std::fwrite(lines.data(), 1, lines.size(), stderr);
}

void complain(std::string_view text) {
  print_to_stderr("causalcheck: " + std::string(text) + '\n');
}

ExitCode refuse(std::string_view text, ExitCode code) {
  // It may quote a word of the command line that was never taken for a backend.
  const std::string safe = mask_secrets(text);
  if (standard_output.json && !standard_output.used) print(error_to_json(safe));
  complain(safe);
  return code;
}

void answer_in_json() { standard_output.json = true; }

Attempt<void> expect_writable(std::string_view flag, const std::string& path) {
  if (path.empty()) return {};
  if (path == "-") {
    const std::string other = standard_output.json ? "--json" : standard_output.file_flag;
    if (!other.empty()) {
      return Refusal::because(std::string(flag) + " - and " + other +
                              " both want standard output; name a file for one of them");
    }
    standard_output.file_flag = flag;
    return {};
  }
  const Attempt<void> can = expect_writable_file(path);
  if (can) return {};
  return Refusal::because(std::string(flag) + ": " + can.error().text);
}

void add_output_option(CLI::App& command, std::string& path, const std::string& help,
                       const std::string& old) {
  command.add_option("-o,--output", path, help)->type_name("FILE");
  if (!old.empty()) command.add_option(old, path)->group("");
}

Attempt<void> write_output(const std::string& path, std::string_view bytes) {
  if (path != "-") return write_file_atomically(path, bytes);
  write(bytes);
  return {};
}

void flush_output() {
  const bool was_lost = standard_output.error != 0;
  errno = 0;
  if (std::fflush(stdout) != 0 && !was_lost) standard_output.error = errno == 0 ? EIO : errno;
  if (standard_output.error != 0 && !was_lost) complain(lost_output());
}

ExitCode finish_output(ExitCode code) {
  errno = 0;
  if (std::fflush(stdout) != 0 && standard_output.error == 0)
    standard_output.error = errno == 0 ? EIO : errno;
  if (standard_output.error == 0 && std::ferror(stdout) != 0) standard_output.error = EIO;
  return standard_output.error == 0 ? code : refuse(lost_output(), ExitCode::kInternal);
}

}  // namespace causalcheck::cli
