#include "adapters/folder/source_lines.h"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <system_error>

#include "adapters/hosts/exec/child.h"
#include "harness/store/table/call_stack.h"
#include "harness/testing/backend_test.h"

namespace causalcheck {
namespace {

/// Fills in " (kv.cc:12)" for each address that lies in the user's source.
void look_up_lines(std::map<std::uint64_t, std::string>& places) {
  std::string command = "addr2line -a -i -e " + program_word();
  for (const auto& [address, place] : places) command += fmt::format(" {:#x}", address);
  const Result<std::unique_ptr<Child>> tool = Child::start(command);
  const auto deadline = Child::Clock::now() + std::chrono::seconds(30);
  std::error_code ignored;
  const std::string here = std::filesystem::current_path(ignored).string() + '/';
  std::string* place = nullptr;
  // Each address is followed by a line for each function that is inlined there, innermost first.
  for (std::string line; tool && (*tool)->read_line(line, deadline) == Child::Got::kLine;) {
    line = line.substr(0, line.find(" (discriminator"));
    const bool is_of_user = !line.starts_with("??") && !line.ends_with('?') &&
                            !line.ends_with(":0") && !line.contains("/include/c++/") &&
                            !line.contains("harness/testing/");
    if (line.starts_with("0x")) {
      place = &places[std::strtoull(line.c_str(), nullptr, 16)];
    } else if (is_of_user && place != nullptr && place->empty()) {
      *place = fmt::format(" ({})", line.substr(line.starts_with(here) ? here.size() : 0));
    }
  }
}

}  // namespace

std::string with_source_lines(std::string text) {
  const std::string mark = fmt::format(" ({}:0x", kProgramInFrames);
  const auto address_at = [&](std::size_t at) {
    return std::strtoull(&text[at + mark.size()], nullptr, 16);
  };
  std::map<std::uint64_t, std::string> places;
  for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 1)) {
    places.try_emplace(address_at(at));
  }
  if (!places.empty()) look_up_lines(places);
  for (const auto& [address, place] : places) {
    const std::string frame = fmt::format("{}{:x})", mark, address);
    for (auto at = text.find(frame); at != std::string::npos; at = text.find(frame, at)) {
      text.replace(at, frame.size(), place);
    }
  }
  return text;
}

}  // namespace causalcheck
