#pragma once

#include <string>
#include <string_view>

#include "harness/cli/exit_code.h"
#include "harness/support/refusal.h"

namespace CLI {
class App;
}  // namespace CLI

namespace causalcheck::cli {

/// Writes results to standard output, or to standard error where a file was sent to standard
/// output. What cannot be written is noticed by `finish_output`. No CI runner obeys the text.
void print(std::string_view text);

/// Writes our own commands for a CI runner.
void print_annotations(std::string_view lines);

/// Writes one line to standard error: "causalcheck: TEXT".
void complain(std::string_view text);

/// `complain`, and the exit code to return. With --json also an object with `error`, unless there
/// was a result before it.
ExitCode refuse(std::string_view text, ExitCode code = ExitCode::kBadArguments);

/// From now on results are JSON objects: there was a --json.
void answer_in_json();

/// Whether `path`, given with `flag`, can be written; better said before the work than after it.
/// "-" is standard output, which is then for that file alone. An empty path asks for nothing.
/// Errors: what is in the way, with the flag.
[[nodiscard]] Attempt<void> expect_writable(std::string_view flag, const std::string& path);

/// Adds -o and --output, the name that an output file has in every command that writes one, and
/// `old`, the name that it had in this one before.
void add_output_option(CLI::App& command, std::string& path, const std::string& help,
                       const std::string& old = "");

/// Makes `bytes` the content of the file at `path`, or writes them to standard output for "-".
/// Errors: as write_file_atomically; of standard output `finish_output` tells.
[[nodiscard]] Attempt<void> write_output(const std::string& path, std::string_view bytes);

/// Says on standard error at once, and once, when standard output takes no more: the work goes on.
void flush_output();

/// Flushes standard output; kInternal when it could not take everything (a full disk, say).
[[nodiscard]] ExitCode finish_output(ExitCode code);

}  // namespace causalcheck::cli
