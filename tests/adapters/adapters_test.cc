#include "adapters/adapters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <set>
#include <string>

#include "adapters/support/servers/loop_disk.h"
#include "tests/adapters/by_spec.h"

namespace causalcheck {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr std::array<std::string_view, 6> kLocal = {"fs",     "leveldb", "lmdb",
                                                    "memory", "rocksdb", "sqlite"};

TEST(Adapters, AreListedInAlphabeticalOrderWithTheirHelp) {
  ASSERT_FALSE(adapters().empty());
  EXPECT_TRUE(std::is_sorted(adapters().begin(), adapters().end(),
                             [](const auto& a, const auto& b) { return a.name < b.name; }));
  for (const AdapterKind& kind : adapters()) {
    EXPECT_FALSE(kind.summary.empty());
    EXPECT_THAT(std::string(kind.url_form), testing::StartsWith(std::string(kind.name)));
  }
}

TEST(Adapters, AreEitherThereOrLeftOut) {
  const auto is_there = [](std::string_view name) {
    return std::any_of(adapters().begin(), adapters().end(),
                       [&](const auto& kind) { return kind.name == name; });
  };
  for (const char* name : {"fs", "memory"}) EXPECT_TRUE(is_there(name)) << name;
  for (const char* name : {"leveldb", "lmdb", "rocksdb", "sqlite"}) {
    const bool left_out = std::any_of(left_out_adapters().begin(), left_out_adapters().end(),
                                      [&](const auto& one) { return one.name == name; });
    EXPECT_NE(is_there(name), left_out) << name;
    if (left_out) {
      EXPECT_THAT(refusal(name), HasSubstr(std::string("lib") + name));
    }
  }
}

// Of settings that are one of a few words. Only of adapters that need no server.
TEST(Adapters, LocalOnesTakeTheSettingsOfTheirHelp) {
  for (const AdapterKind& kind : adapters()) {
    if (std::find(kLocal.begin(), kLocal.end(), kind.name) == kLocal.end()) continue;
    const std::string name(kind.name);
    EXPECT_TRUE(make_backend(name).has_value()) << name;
    ASSERT_FALSE(kind.settings.empty());
    for (const SettingHelp& setting : kind.settings) {
      std::string values(setting.values);
      while (!values.empty()) {
        const std::size_t end = std::min(values.find('|'), values.size());
        std::string spec = name + "?" + std::string(setting.name) + "=" + values.substr(0, end);
        if (setting.name == "transactions") spec += "&keeps=latest";  // a log has none
        const auto made = make_backend(spec);
        // The one value that takes more than this program.
        const bool possible = values.substr(0, end) != "loop" || !LoopDisk::lacks();
        EXPECT_EQ(made.has_value(), possible) << spec << ": " << made.error().text;
        values.erase(0, end + 1);
      }
    }
  }
}

// The words after "known: ", up to the next sentence.
std::set<std::string> known_in(const std::string& refused) {
  const std::string mark = "known: ";
  std::set<std::string> known;
  std::size_t at = refused.find(mark);
  if (at == std::string::npos) return known;
  at += mark.size();
  while (true) {
    const std::size_t end = std::min(refused.find_first_of(",;", at), refused.size());
    known.insert(refused.substr(at, end - at));
    if (end == refused.size() || refused[end] == ';') return known;
    at = end + 2;
  }
}

// What an adapter reads and what it says that it reads are the same settings.
TEST(Adapters, EachReadsTheSettingsOfItsKindAndRefusesOthers) {
  for (const AdapterKind& kind : adapters()) {
    const std::string text = refusal(std::string(kind.name) + "?colour=red");
    EXPECT_THAT(text, HasSubstr("colour"));
    std::set<std::string> described;
    for (const SettingHelp& setting : kind.settings) described.emplace(setting.name);
    EXPECT_EQ(described.size(), kind.settings.size()) << kind.name << " has one twice";
    EXPECT_EQ(known_in(text), described) << text;
  }
}

TEST(Adapters, TheirPageHasTheirForms) {
  std::ifstream file(CAUSALCHECK_SOURCE_DIR "/docs/reference/stores.md");
  const std::string page{std::istreambuf_iterator<char>(file), {}};
  for (const AdapterKind& kind : adapters()) {
    EXPECT_THAT(page, HasSubstr('`' + std::string(kind.url_form) + '`'));
  }
}

TEST(Adapters, EachRefusesABadValueOfReads) {
  for (const AdapterKind& kind : adapters()) {
    const bool has_reads = std::any_of(kind.settings.begin(), kind.settings.end(),
                                       [](const auto& setting) { return setting.name == "reads"; });
    if (!has_reads) continue;
    EXPECT_THAT(refusal(std::string(kind.name) + "?reads=newest"), HasSubstr("latest, feed"));
  }
}

TEST(MakeBackend, NamesTheKnownOnesWhenItDoesNotKnowOne) {
  EXPECT_THAT(refusal("memroy"), AllOf(HasSubstr("unknown backend 'memroy'"), HasSubstr("memory")));
}

TEST(MakeBackend, RefusesWhatIsNoSpec) { EXPECT_THAT(refusal("/tmp"), HasSubstr("'/tmp'")); }

TEST(MakeBackend, RefusesAnAddressOfMemory) {
  EXPECT_THAT(refusal("memory:somewhere"), HasSubstr("'somewhere'"));
}

TEST(MakeBackend, TheSettingReadsDecidesWhatIsDeclared) {
  for (const AdapterKind& kind : adapters()) {
    if (std::find(kLocal.begin(), kLocal.end(), kind.name) == kLocal.end()) continue;
    const std::string name(kind.name);
    EXPECT_EQ((*make_backend(name))->declare().promises.reads, Reads::kLatest);
    EXPECT_EQ((*make_backend(name + "?reads=latest"))->declare().promises.reads, Reads::kLatest);
    EXPECT_EQ((*make_backend(name + "?reads=feed"))->declare().promises.reads, Reads::kFeed);
  }
}

}  // namespace
}  // namespace causalcheck
