#include "harness/sync/file_marks.h"

#include <filesystem>

#include "harness/support/files/text_input.h"
#include "harness/sync/files.h"

namespace causalcheck::documents {
namespace {

/// Whether the object that the file begins with has the member `mark`. It need not be well formed,
/// so that a slip in it is told by the right reader.
bool begins_with_mark(const std::string& path, std::string_view mark) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;  // a pipe is read only once
  Attempt<TextInput> input = TextInput::open(path);
  int depth = 0;
  for (std::size_t bytes = 0; input && bytes < kPlanBytesMax;) {
    const auto next = input->next();
    if (!next || !*next) break;
    const std::string_view line = (*next)->substr(0, kPlanBytesMax);
    bytes += line.size() + 1;
    for (std::size_t at = 0; at < line.size(); ++at) {
      if (line[at] == '{') ++depth;
      if (line[at] == '}') --depth;
      if (depth <= 0 && line[at] != ' ' && line[at] != '\t') return false;
      if (line[at] != '"') continue;
      const std::size_t begin = ++at;
      while (at < line.size() && line[at] != '"') at += line[at] == '\\' ? 2U : 1U;
      const std::size_t behind = line.find_first_not_of(" \t", at + 1);
      const bool is_name = depth == 1 && behind != line.npos && line[behind] == ':';
      if (is_name && line.substr(begin, at - begin) == mark) return true;
    }
  }
  return false;
}

}  // namespace

bool is_history_file(const std::string& path) { return begins_with_mark(path, kHistoryMark); }
bool is_plan_file(const std::string& path) { return begins_with_mark(path, kPlanMark); }

}  // namespace causalcheck::documents
