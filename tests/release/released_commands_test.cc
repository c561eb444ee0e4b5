// Every command that users of a released version type goes on to work. The folder of each release
// has them in commands.txt, with what they exit with and show, and in members.txt what their JSON
// is made of.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "tests/program.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using Json = nlohmann::json;
namespace fs = std::filesystem;

const std::string kFirstRelease = CAUSALCHECK_SOURCE_DIR "/fixtures/release";
const std::string kSecondRelease = kFirstRelease + "/e0d7f7b";
const std::string kThirdRelease = kFirstRelease + "/023a68c";
const std::string kFourthRelease = kFirstRelease + "/89bfd5b0";
const std::string kFifthRelease = kFirstRelease + "/ff7145bf";
const std::string kSixthRelease = kFirstRelease + "/e4c68c1a";
const std::string kSeventhRelease = kFirstRelease + "/e0a08147";
const std::string kEighthRelease = kFirstRelease + "/8a5bf9c6";
const std::string kNinthRelease = kFirstRelease + "/1e32c665";
// `simulate` in Node.js needs a package from here, which scripts/setup installs.
const std::string kNodeModules = CAUSALCHECK_SOURCE_DIR "/tests/simulation/node_modules";
const std::string kHasVirtualTime = "test $(uname -m) = x86_64 && unshare -Urpfm --mount-proc true";

/// The lines of one of its tables, without comments.
std::vector<std::string> lines_of(const std::string& release, const std::string& table) {
  std::vector<std::string> lines;
  std::ifstream file(release + "/" + table);
  for (std::string line; std::getline(file, line);) {
    if (!line.empty() && line[0] != '#') lines.push_back(line);
  }
  return lines;
}

std::string trimmed(const std::string& text) {
  const std::size_t first = text.find_first_not_of(' ');
  if (first == std::string::npos) return "";
  return text.substr(first, text.find_last_not_of(' ') + 1 - first);
}

/// A line of commands.txt.
struct Typed {
  int exit_code = 0;
  std::string command{};
  std::vector<std::string> shows{};
};

Typed typed_in(const std::string& line) {
  std::vector<std::string> cells;
  for (std::size_t at = 0; at < line.size();) {
    const std::size_t end = std::min(line.find(" |", at), line.size());
    cells.push_back(trimmed(line.substr(at, end - at)));
    at = end + 2;
  }
  return {std::stoi(cells.at(0)), cells.at(1), {cells.begin() + 2, cells.end()}};
}

/// The lines of each [section]; in a file without sections, of each subcommand.
std::map<std::string, std::vector<Typed>> typed_by_section(const std::string& release) {
  std::map<std::string, std::vector<Typed>> typed;
  std::string section;
  for (const std::string& line : lines_of(release, "commands.txt")) {
    if (line[0] == '[') {
      section = line.substr(1, line.size() - 2);
      continue;
    }
    const Typed one = typed_in(line);
    const std::string word = one.command.substr(0, one.command.find(' '));
    typed[!section.empty() ? section : word.starts_with("-") ? "causalcheck" : word].push_back(one);
  }
  return typed;
}

bool is_json(const Typed& typed) { return typed.command.find("--json") != std::string::npos; }

/// Runs `typed` in `folder`. Standard error is taken as well, but beside JSON: then it goes to a
/// file.
Ran run(const Typed& typed, const std::string& folder) {
  const bool goes_on = typed.command.starts_with("serve ") || typed.command.starts_with("proxy ");
  const std::string command =
      typed.command.starts_with("$ ") ? typed.command.substr(2) : "causalcheck " + typed.command;
  std::string script = "cd '" + folder + "'; CPP_STORE='" CAUSALCHECK_CPP_STORE "'; ";
  script += "LIBRARIES='" CAUSALCHECK_SOURCE_DIR "/libraries'; mkdir library; ";
  script +=
      R"(ln -s "$LIBRARIES"/* "$LIBRARIES"/python/causalcheck "$LIBRARIES"/node/*.js library; )";
  script += "PATH='" + fs::path(CAUSALCHECK_PROGRAM).parent_path().string() + "':$PATH; ";
  script += "PATH='" + fs::path(CAUSALCHECK_THREADS_STORE).parent_path().string() + "':$PATH; ";
  if (goes_on) {
    script += command + " >said 2>&1 & until [ -s said ]; do sleep 0.02; done; " +
              "kill $!; wait $!; code=$?; cat said; exit $code";
  } else {
    script += command + (is_json(typed) ? " 2>errors" : " 2>&1");
  }
  return run_in_shell(script);
}

/// Expects `shown`, a cell of commands.txt, of a command that printed `output` in `folder`.
void expect_shown(const std::string& shown, const std::string& output,
                  const ScratchFolder& folder) {
  const std::size_t colon = shown.find(": ");
  const std::size_t equals = shown.find(" = ");
  if (shown.starts_with("/") && equals != std::string::npos) {
    const Json::json_pointer place(shown.substr(0, equals));
    const Json answer = Json::parse(output, nullptr, false);
    ASSERT_TRUE(answer.contains(place)) << shown << "\n" << output;
    EXPECT_EQ(answer.at(place), Json::parse(shown.substr(equals + 3))) << shown;
  } else if (colon != std::string::npos && fs::exists(folder / shown.substr(0, colon))) {
    EXPECT_THAT(folder.read(shown.substr(0, colon)), HasSubstr(shown.substr(colon + 2)));
  } else {
    EXPECT_THAT(output, HasSubstr(shown));
  }
}

/// Notes each member in `value` as "PLACE NAME:TYPE"; `*` stands for any name, `[]` for an element.
void note_members(const Json& value, const std::string& place, std::set<std::string>& members) {
  if (!value.is_structured()) return;
  for (const auto& [key, member] : value.items()) {
    const std::string type = member.type_name();
    for (const std::string& name : {value.is_array() ? "[]" : key, std::string("*")}) {
      members.insert((place.empty() ? "/" : place) + " " + name + ":" + type);
      note_members(member, place + "/" + name, members);
    }
  }
}

/// Expects `members` to have all that members.txt has of `subcommand`.
void expect_members(const std::string& release, const std::string& subcommand,
                    const std::set<std::string>& members) {
  std::string section;
  std::string place;
  for (const std::string& line : lines_of(release, "members.txt")) {
    if (line[0] != ' ') section = line;
    if (line[0] != ' ' || section != subcommand) continue;
    std::istringstream words(line);
    if (line[2] != ' ') words >> place;
    for (std::string word; words >> word;) {
      EXPECT_TRUE(members.contains(place + " " + word)) << "the JSON had " << place << " " << word;
    }
  }
}

/// Expects docs/spec/json.md to name each of `members`, but where names are ids: of guarantees, of
/// kinds.
void expect_documented(const std::set<std::string>& members) {
  static const std::set<std::string> kOfIds{
      "guarantees", "faults",          "latency",         "reported",  "strategies",
      "calls",      "missing_methods", "targets",         "methods",   "options",
      "not_tested", "kinds",           "seconds_by_kind", "drawn_less"};
  std::ifstream file(CAUSALCHECK_SOURCE_DIR "/docs/spec/json.md");
  std::set<std::string> documented;  // the words in its code spans
  bool in_code = false;
  for (std::string span; std::getline(file, span, '`'); in_code = !in_code) {
    if (!in_code) continue;
    std::replace_if(
        span.begin(), span.end(), [](char c) { return c == '.' || c == '[' || c == ']'; }, ' ');
    std::istringstream words(span);
    for (std::string word; words >> word;) documented.insert(word);
  }
  for (const std::string& member : members) {
    const std::string place = member.substr(0, member.find(' '));
    const std::string name = member.substr(place.size() + 1, member.rfind(':') - place.size() - 1);
    // Each is also there under the names of its place. Lines of a history have a page of their own.
    if (place.find('*') != std::string::npos || place.find("/history") != std::string::npos) {
      continue;
    }
    if (name == "*" || name == "[]") continue;
    if (kOfIds.contains(place.substr(place.rfind('/') + 1))) continue;
    if (place.starts_with("/decided/after_faults")) continue;  // faults, and then verbs
    if (place.starts_with("/points")) continue;                // the names that a user has chosen
    EXPECT_TRUE(documented.contains(name)) << "docs/spec/json.md does not name " << member;
  }
}

/// The folder of a release, and a section of its commands.txt.
using Section = std::pair<std::string, std::string>;

class Released : public testing::TestWithParam<Section> {};

TEST_P(Released, IsUnderstoodAsItWas) {
  const std::string& release = GetParam().first;
  const bool needs_node_modules = GetParam().second == "simulate-node";
  if (needs_node_modules && !fs::exists(kNodeModules) && std::getenv("CAUSALCHECK_CI") == nullptr) {
    GTEST_SKIP() << "there is no " << kNodeModules << "; scripts/setup ci brings it";
  }
  if (GetParam().second.starts_with("virtual-time") && std::getenv("CAUSALCHECK_CI") == nullptr &&
      run_in_shell(kHasVirtualTime).exit_code != 0) {
    GTEST_SKIP() << "virtual time needs user namespaces on x86-64";
  }
  std::set<std::string> members;
  const std::vector<Typed> lines = typed_by_section(release).at(GetParam().second);
  for (const Typed& typed : lines) {
    SCOPED_TRACE("causalcheck " + typed.command);
    const ScratchFolder folder;
    fs::copy(release, folder.path(), fs::copy_options::recursive);
    if (needs_node_modules) fs::create_directory_symlink(kNodeModules, folder / "node_modules");
    const Ran ran = run(typed, folder.path());
    EXPECT_EQ(ran.exit_code, typed.exit_code) << ran.output << folder.read("errors");
    for (const std::string& shown : typed.shows) expect_shown(shown, ran.output, folder);
    if (!is_json(typed)) continue;
    const Json answer = Json::parse(ran.output, nullptr, false);
    EXPECT_FALSE(answer.is_discarded()) << "no JSON: " << ran.output;
    note_members(answer, "", members);
  }
  expect_members(release, GetParam().second, members);
  expect_documented(members);
}

auto sections_of(const std::string& release) {
  std::vector<Section> sections;
  for (const auto& [name, typed] : typed_by_section(release)) sections.emplace_back(release, name);
  return testing::ValuesIn(sections);
}
std::string section_name(const testing::TestParamInfo<Section>& section) {
  std::string word = section.param.second;
  std::replace(word.begin(), word.end(), '-', '_');
  return word;
}
INSTANTIATE_TEST_SUITE_P(First, Released, sections_of(kFirstRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Second, Released, sections_of(kSecondRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Third, Released, sections_of(kThirdRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Fourth, Released, sections_of(kFourthRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Fifth, Released, sections_of(kFifthRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Sixth, Released, sections_of(kSixthRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Seventh, Released, sections_of(kSeventhRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Eighth, Released, sections_of(kEighthRelease), section_name);
INSTANTIATE_TEST_SUITE_P(Ninth, Released, sections_of(kNinthRelease), section_name);

class ReleasedBackends : public testing::TestWithParam<std::string> {};
INSTANTIATE_TEST_SUITE_P(Each, ReleasedBackends,
                         testing::Values(kFirstRelease, kSecondRelease, kThirdRelease,
                                         kFourthRelease, kEighthRelease));

TEST_P(ReleasedBackends, AreThereWithTheirSettings) {
  const Json answer = Json::parse(run_in_shell("'" CAUSALCHECK_PROGRAM "' backends --json").output);
  std::set<std::string> members;
  note_members(answer, "", members);
  expect_members(GetParam(), "backends", members);
  expect_documented(members);

  std::map<std::string, std::string> settings;  // "memory?reads": "latest|feed"
  for (const Json& backend : answer.at("backends")) {
    const std::string name = backend.at("name");
    settings[name];
    for (const Json& setting : backend.at("settings")) {
      settings[name + "?" + setting.at("name").get<std::string>()] = setting.at("values");
    }
  }
  std::string backend;
  for (const std::string& line : lines_of(GetParam(), "backends.txt")) {
    std::istringstream words(line);
    if (line[0] != ' ') words >> backend;
    EXPECT_TRUE(settings.contains(backend)) << backend;
    for (std::string word; words >> word;) {
      const std::size_t equals = word.find('=');
      const std::string setting = backend + "?" + word.substr(0, equals);
      EXPECT_TRUE(settings.contains(setting)) << setting;
      const std::string first = word.substr(equals + 1, word.find('|') - equals - 1);
      EXPECT_THAT(settings[setting], testing::StartsWith(first))
          << setting << " has another default";
      std::istringstream values(word.substr(equals + 1));
      for (std::string value; std::getline(values, value, '|');) {
        EXPECT_THAT("|" + settings[setting] + "|", HasSubstr("|" + value + "|")) << setting;
      }
    }
  }
}

}  // namespace
}  // namespace causalcheck
