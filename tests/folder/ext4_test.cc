// The `journal` model against a real ext4. `scripts/nightly ext4` runs it, as root.
#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include "adapters/support/servers/loop_disk.h"
#include "tests/folder/file_idioms.h"
#include "tests/folder/watched_child.h"

namespace causalcheck {
namespace {

bool model_allows(WatchedChildren& model, const FileIdiom& idiom, const std::string& outcome) {
  using Names = PowerCut::Names;
  using Data = PowerCut::Data;
  constexpr std::uint32_t kSeeds = 16;
  for (std::uint32_t seed = 0; seed < kSeeds; ++seed) {
    for (const Names names : {Names::kUndone, Names::kKept, Names::kSomeUndone}) {
      for (const Data data : {Data::kDropped, Data::kCutShort, Data::kTorn, Data::kMixed}) {
        const PowerCut cut{FileSystem::kJournal, names, data, seed / 2, seed % 2 == 1};
        if (model.outcome(idiom.calls, cut) == outcome) return true;
      }
    }
  }
  return false;
}

TEST(Ext4, TheModelAllowsEveryRealOutcome) {
  if (std::getenv("CAUSALCHECK_LONG") == nullptr) GTEST_SKIP() << "scripts/nightly ext4 runs it";
  const auto made = LoopDisk::make(LoopDisk::Format::kExt4);
  ASSERT_TRUE(made.has_value()) << made.error().text;
  LoopDisk& disk = **made;
  const std::string folder = disk.folder() / "idiom";
  WatchedChildren model;
  std::vector<FileIdiom> idioms = file_idioms();
  for (const FileIdiom& idiom : shifting_idioms()) idioms.push_back(idiom);
  std::size_t exact = 0;
  for (const FileIdiom& idiom : idioms) {
    SCOPED_TRACE(idiom.name);
    std::filesystem::remove_all(folder);
    std::filesystem::create_directory(folder);
    ASSERT_TRUE(disk.sync().has_value());
    EXPECT_TRUE(child_succeeds(start_child(folder, idiom.calls)));
    ASSERT_TRUE(disk.lose_power().has_value());
    const std::string real = folder_text(folder);
    EXPECT_TRUE(model_allows(model, idiom, real)) << "ext4 left " << real;
    if (real == idiom.durable) {
      ++exact;
    } else {
      std::cout << idiom.name << ": ext4 left " << real << ", and the model guarantees "
                << idiom.durable << '\n';
    }
  }
  std::cout << "ext4 left exactly what the model guarantees in " << exact << " of " << idioms.size()
            << " idioms\n";
  EXPECT_GT(2 * exact, idioms.size()) << "the disk loses too little to test the model";
}

}  // namespace
}  // namespace causalcheck
