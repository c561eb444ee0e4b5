#include "adapters/hosts/exec/script_frames.h"

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>
#include <vector>

#include "checker/error_facts.h"
#include "checker/judge/failure_cause.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

struct ScriptFrame {
  std::string function{};
  std::string place{};  // "/src/db.js:12:7"
};

/// `File "db.py", line 12, in split`. Python's fault handler leaves out the second comma.
std::optional<ScriptFrame> python_frame_in(const std::string& line) {
  constexpr std::string_view kFile = "File \"";
  constexpr std::string_view kLine = "\", line ";
  const std::size_t end = line.find(kLine);
  if (!line.starts_with(kFile) || end == std::string::npos) return std::nullopt;
  const std::string rest = line.substr(end + kLine.size());
  return ScriptFrame{rest.substr(rest.rfind(' ') + 1),
                     line.substr(kFile.size(), end - kFile.size()) + ':' +
                         rest.substr(0, rest.find_first_of(", "))};
}

/// `at split (db.js:12:7)` or `at db.js:12:7`. After an abort, a number stands for the `at`.
std::optional<ScriptFrame> node_frame_in(const std::string& line) {
  const std::size_t digits = std::min(line.find_first_not_of("0123456789"), line.size());
  if (!line.starts_with("at ") && (digits == 0 || line.compare(digits, 2, ": ") != 0))
    return std::nullopt;
  const std::string rest = line.substr(line.find(' ') + 1);
  const std::size_t open = rest.find(" (");
  ScriptFrame frame{"<anonymous>", rest};
  if (open != std::string::npos)
    frame = {rest.substr(0, open), rest.substr(open + 2, rest.rfind(')') - open - 2)};
  const bool is_script = frame.place.contains("js:") || frame.place.contains("ts:");
  return is_script ? frame : ScriptFrame{};
}

bool is_users_frame(const ScriptFrame& frame) {
  constexpr auto kForeign = std::to_array<std::string_view>(
      {"node:", "libraries/node/", "node_modules/causalcheck/", "/causalcheck/_",
       "/causalcheck/api.py", "/causalcheck/testing.py", "/_pytest/", "/pytest/", "/pluggy/",
       "/asyncio/", "/threading.py", "<frozen "});
  return !frame.place.empty() && std::ranges::none_of(kForeign, [&](std::string_view part) {
    return frame.place.contains(part);
  });
}

}  // namespace

std::string script_frames_in(std::string_view output) {
  constexpr std::size_t kFrameBytesMax = 200;
  constexpr int kLinesBetweenMax = 2;  // Python quotes the statement and underlines it
  constexpr int kLinesAfterMax = 20;
  std::istringstream lines{std::string(output)};
  std::vector<std::string> frames;
  bool is_innermost_last = false;
  int other_lines = 0;
  for (std::string line; std::getline(lines, line);) {
    line.erase(0, line.find_first_not_of(' '));
    if (line.starts_with("Current thread 0x")) frames.clear();
    std::optional<ScriptFrame> frame = python_frame_in(line);
    if (frame) is_innermost_last = line.contains(", in ");
    if (!frame) frame = node_frame_in(line);
    if (frame && other_lines > kLinesBetweenMax) frames.clear();
    other_lines = frame ? 0 : other_lines + 1;
    if (!frame || !is_users_frame(*frame)) continue;
    const std::string file = frame->place.substr(frame->place.rfind('/') + 1);
    frames.push_back(shown(frame->function + " (" + file + ')', kFrameBytesMax));
  }
  if (is_innermost_last) std::ranges::reverse(frames);
  frames.resize(other_lines > kLinesAfterMax ? 0 : std::min(frames.size(), ErrorFacts::kFramesMax));
  return scrub_secrets(frames_text(kRaisedMark, frames));
}

}  // namespace causalcheck
