#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace causalcheck {

enum class AnnotationLevel : std::uint8_t { kError, kWarning };

/// A place in a source file; without a name there is none.
struct SourcePlace {
  std::string_view file{};
  int line = 0;
};

/// Whether this process runs in a workflow of GitHub Actions (GITHUB_ACTIONS is "true").
[[nodiscard]] bool in_github_actions();

/// "::error file=a.cc,line=3,title=...::message": one line which GitHub Actions turns into an
/// annotation. Whatever stands in `title` and `message` stays inside them. Ends with a newline.
[[nodiscard]] std::string annotation(AnnotationLevel level, std::string_view title,
                                     std::string_view message, const SourcePlace& place = {});

/// `text` with a backslash in all that a CI runner would obey: "\::error::x" at the start of a
/// line, and "##\[error]x" anywhere. All output that may quote a store goes through this, also
/// outside CI, because a container of a job does not have the job's variables. JSON keeps its
/// meaning.
[[nodiscard]] std::string without_ci_commands(std::string_view text, bool is_json = false);

/// Writes `text` to standard error, without CI commands.
void print_to_stderr(std::string_view text);

}  // namespace causalcheck
