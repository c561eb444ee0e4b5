#include "adapters/hosts/exec/crash_text.h"

#include <cxxabi.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "checker/judge/failure_cause.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/secret_pieces.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace crash_text {
namespace {

using Lines = std::span<const std::string_view>;
using Words = std::initializer_list<std::string_view>;

constexpr std::size_t kNowhere = std::string_view::npos;
constexpr std::int64_t kChunkBytes = 1 << 20;
constexpr std::size_t kMessageBytesMax = 400;
constexpr std::size_t kScrubbedBytesMax = 4000;
constexpr std::size_t kFramesShown = 4;
constexpr std::size_t kStackLinesMax = 100;

std::int64_t file_size(int file) {
  struct stat status {};
  return ::fstat(file, &status) == 0 ? status.st_size : 0;
}

std::string chunk_at(int file, std::int64_t from) {
  std::string text(
      static_cast<std::size_t>(std::clamp<std::int64_t>(file_size(file) - from, 0, kChunkBytes)),
      '\0');
  text.resize(static_cast<std::size_t>(
      std::max<ssize_t>(::pread(file, text.data(), text.size(), from), 0)));
  return text;
}

/// Without their indentation.
std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    lines.push_back(line.substr(std::min(line.find_first_not_of(" \t"), line.size())));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return lines;
}

bool has_any(std::string_view line, Words words) {
  return std::ranges::any_of(words, [line](auto word) { return line.find(word) != kNowhere; });
}

bool starts_with_any(std::string_view line, Words words) {
  return std::ranges::any_of(words, [line](auto word) { return line.starts_with(word); });
}

std::string safe_text(std::string_view text) {
  return shown(scrub_secrets(text.substr(0, kScrubbedBytesMax)), kMessageBytesMax);
}

/// "db.cc:12:7: runtime error: ...". Go has those two words too, but no column before them.
bool is_undefined_behavior(std::string_view line) {
  const std::size_t end = line.find(": runtime error: ");
  if (end == kNowhere) return false;
  const std::string_view place = line.substr(0, end);
  const std::string_view numbers = place.substr(place.find_last_not_of("0123456789:") + 1);
  return place.ends_with("<unknown>") ||
         (numbers.starts_with(':') && std::ranges::count(numbers, ':') == 2);
}

bool is_sanitizer_headline(std::string_view line) {
  if (!has_any(line, {"Sanitizer: "}))
    return line == "WARNING: DATA RACE" || is_undefined_behavior(line);
  return has_any(line, {"==ERROR: ", "==WARNING: MemorySanitizer: "}) ||
         (has_any(line, {"WARNING: ThreadSanitizer: "}) && has_any(line, {"(pid="}));
}

bool is_fatal_message(std::string_view line) {
  return starts_with_any(line, {"panic: ", "fatal error: ", "terminate called "}) ||
         has_any(line, {" panicked at ", "Assertion `", "Assertion '", "Assertion failed",
                        "Check failed: "});
}

/// Without process ids and addresses, which differ from run to run.
std::string sanitizer_message(std::string_view line) {
  if (const std::size_t name = line.find("Sanitizer: "); name != kNowhere) {
    line.remove_prefix(line.rfind(' ', name) + 1);
    line = line.substr(0, std::min({line.find(" on "), line.find(" (pid="), line.find(": 0x"),
                                    line.find(": memory ranges")}));
  }
  return safe_text(line);
}

std::string demangled(const std::string& name) {
  const std::unique_ptr<char, void (*)(void*)> plain(
      name.starts_with("_Z") ? abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr)
                             : nullptr,
      &std::free);
  return plain == nullptr ? name : plain.get();
}

/// "Tree::split" of "void Tree<int>::split(Node*) const".
std::string bare_function(std::string_view signature) {
  std::string name;
  int depth = 0;
  for (const char c : signature) {
    if (c == '(' || c == '<') ++depth;
    if (depth == 0) name += c;
    if ((c == ')' || c == '>') && depth > 0) --depth;
  }
  for (const std::string_view noise : {" const", "[abi:cxx11]"}) {
    for (std::size_t at = name.find(noise); at != kNowhere; at = name.find(noise))
      name.erase(at, noise.size());
  }
  name.erase(name.find_last_not_of(' ') + 1);
  name.erase(0, name.rfind(' ') + 1);
  name.erase(0, name.find_first_not_of(':'));
  if (const std::size_t at = name.find("::::"); at != kNowhere) name.erase(at, 2);
  return name.ends_with("operator") ? name + "()" : name;
}

struct Frame {
  std::string function{};
  std::string_view place{};  // "/src/db.cc:12:7", or a module in parentheses
};

/// "#1 0x55d0 in Tree::split(Node*) /src/db.cc:12:7". The thread sanitizer has no address, and ends
/// with the module.
Frame native_frame(std::string_view line) {
  line = line.substr(0, line.find(" (BuildId"));
  line.remove_prefix(line.find(' ') + 1);
  if (line.starts_with("0x")) {
    if (line.find(" in ") == kNowhere) return {};
    line.remove_prefix(line.find(" in ") + 4);
  } else {
    line = line.substr(0, line.rfind(" ("));
  }
  const std::size_t last = line.rfind(' ');
  return {bare_function(demangled(std::string(line.substr(0, last)))), line.substr(last + 1)};
}

/// Go and Rust print the place on the `next` line.
std::optional<Frame> frame_at(std::string_view line, std::string_view next) {
  if (line.starts_with('#') && line.find_first_of("0123456789") == 1) return native_frame(line);
  if (line.ends_with(')') && has_any(next, {".go:"})) {
    return Frame{std::string(line.substr(0, line.rfind('('))), next.substr(0, next.find(' '))};
  }
  if (next.starts_with("at ") && has_any(next, {".rs:"})) {
    return Frame{bare_function(line), next.substr(3)};
  }
  return std::nullopt;
}

bool is_of_runtime(const Frame& frame) {
  return frame.function.empty() || frame.function == "panic" ||
         starts_with_any(frame.function, {"__", "std::", "runtime."}) ||
         std::ranges::count(
             Words{"malloc", "calloc", "realloc", "free", "new", "new[]", "delete", "delete[]"},
             frame.function) > 0 ||
         has_any(frame.place,
                 {"/libc.so", "/libstdc++", "/libgcc", "/libsanitizer/", "/compiler-rt/", "san.so",
                  "/include/c++/", "sysdeps/", "nptl/", "/rustc/"});
}

/// The first stack in `lines`, down to where CausalCheck called the store.
std::string own_frames(Lines lines) {
  std::string text;
  std::size_t count = 0;
  bool has_begun = false;
  for (std::size_t i = 0; i < std::min(lines.size(), kStackLinesMax) && count < kFramesShown; ++i) {
    if (has_begun && lines[i].empty()) break;
    const std::optional<Frame> frame = frame_at(lines[i], i + 1 < lines.size() ? lines[i + 1] : "");
    has_begun = has_begun || frame.has_value();
    if (!frame || is_of_runtime(*frame)) continue;
    if (starts_with_any(frame->function, {"causalcheck::OpenApiStore", "causalcheck::KeyValue"}))
      break;
    text.append(count++ == 0 ? kStackMark : kCallerMark).append(safe_text(frame->function));
    if (!has_any(frame->place, {":"})) continue;
    text += " (" + safe_text(frame->place.substr(frame->place.rfind('/') + 1)) + ')';
  }
  return text;
}

/// Rust and an uncaught exception have their text on the second line.
std::string fatal_message(Lines lines) {
  const bool goes_on =
      lines.size() > 1 && (lines[0].ends_with(':') || lines[1].starts_with("what():") ||
                           lines[1].starts_with("[signal "));
  return safe_text(lines[0]) + (goes_on ? " | " + safe_text(lines[1]) : "");
}

/// Whole lines from the end of `text`, if it has more than one, without secrets.
std::string end_of_text(std::string_view text) {
  if (text.size() > kScrubbedBytesMax) {
    text.remove_prefix(text.size() - kScrubbedBytesMax);
    if (const std::size_t end = text.find('\n'); end < text.size() - 1) text.remove_prefix(end + 1);
    text.remove_prefix(rest_of_cut_secret(text));
  }
  return scrub_secrets(text);
}

/// Node.js prints the properties of an uncaught error below its stack. This cuts them off.
std::string_view without_error_properties(std::string_view text) {
  const std::size_t end = text.rfind("\n}\n\nNode.js v");
  return end == kNowhere ? text : text.substr(0, text.rfind("    at ", end));
}

/// What Node.js prints after the message of a fatal error.
bool is_of_stack_trace(const std::string& line) {
  const std::size_t digits = std::min(line.find_first_not_of("0123456789"), line.size());
  return line.starts_with("at ") || line.starts_with("Node.js v") ||
         line.ends_with(" stack trace -----") || (digits > 0 && line.compare(digits, 2, ": ") == 0);
}

}  // namespace
}  // namespace crash_text

std::string last_lines_of(std::string words) {
  constexpr std::size_t kLines = 3;
  std::string text;
  for (std::size_t lines = 0; lines < kLines && !words.empty();) {
    const std::size_t begin = words.rfind('\n') + 1;
    std::string line = words.substr(begin);
    words.resize(begin == 0 ? 0 : begin - 1);
    line.erase(0, line.find_first_not_of(" \t"));
    if (line.empty() && lines > 0) break;
    if (line.empty() || crash_text::is_of_stack_trace(line)) continue;
    if (lines++ > 0 && text.size() + line.size() > crash_text::kMessageBytesMax) break;
    text.insert(0, shown(line, crash_text::kMessageBytesMax) + (text.empty() ? "" : " | "));
  }
  return text;
}

std::optional<std::string> sanitizer_report_in(int file, std::int64_t& from) {
  if (from > crash_text::file_size(file)) from = 0;  // it was truncated
  while (true) {
    std::string text = crash_text::chunk_at(file, from);
    const std::size_t whole = text.rfind('\n') + 1;
    if (whole > 0 || std::ssize(text) < crash_text::kChunkBytes) text.resize(whole);
    if (text.empty()) return std::nullopt;
    const std::vector<std::string_view> lines = crash_text::split_lines(text);
    const auto found = std::ranges::find_if(lines, &crash_text::is_sanitizer_headline);
    from += found == lines.end() ? std::ssize(text) : found->data() - text.data();
    if (found == lines.end()) continue;
    const auto next = std::find_if(found + 1, lines.end(), &crash_text::is_sanitizer_headline);
    return crash_text::sanitizer_message(*found) + crash_text::own_frames({found, next});
  }
}

std::string raw_end_of(int file) {
  constexpr std::int64_t kEndBytes = 16 << 10;
  return crash_text::chunk_at(file,
                              std::max<std::int64_t>(crash_text::file_size(file) - kEndBytes, 0));
}

std::string crash_text_in(int file) {
  const std::int64_t begin =
      std::max<std::int64_t>(crash_text::file_size(file) - crash_text::kChunkBytes, 0);
  std::int64_t from = begin;
  if (const std::optional<std::string> report = sanitizer_report_in(file, from)) return *report;
  const std::string text = crash_text::chunk_at(file, begin);
  const std::vector<std::string_view> lines = crash_text::split_lines(text);
  const auto fatal = std::find_if(lines.rbegin(), lines.rend(), &crash_text::is_fatal_message);
  if (fatal != lines.rend()) {
    const crash_text::Lines rest(fatal.base() - 1, lines.end());
    return crash_text::fatal_message(rest) + crash_text::own_frames(rest);
  }
  const std::string_view before = std::string_view(text).substr(0, text.find(kFatalSignalLine));
  return last_lines_of(crash_text::end_of_text(crash_text::without_error_properties(before))) +
         crash_text::own_frames({std::ranges::find(lines, kFatalSignalLine), lines.end()});
}

}  // namespace causalcheck
