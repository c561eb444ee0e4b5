// Sync engines as users meet them: through the commands of the program.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "tests/program.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

class SyncCommands : public testing::Test {
 protected:
  void expect(const std::string& arguments, int exit_code, const std::string& words) const {
    const Ran ran = run_in_shell("cd '" + folder_.path() + "' && '" CAUSALCHECK_PROGRAM "' " +
                                 arguments + " 2>&1");
    EXPECT_EQ(ran.exit_code, exit_code) << arguments << '\n' << ran.output;
    EXPECT_THAT(ran.output, HasSubstr(words)) << arguments;
  }

  ScratchFolder folder_;
};

TEST_F(SyncCommands, APlantedBugIsKnownToTheSelfTestByItsName) {
  // All of them are hunted by the test of docs/results/examples.md.
  expect("selftest --only push-twice --starts 3 --runs 10 --json", 0, "\"passes\": true");
}

TEST_F(SyncCommands, AFailureIsSavedForEveryCommand) {
  expect("fuzz planted:snapshot-gap --seed 1 --runs 100 --out out --junit junit.xml", 1,
         "shrunk from");
  EXPECT_THAT(folder_.read("junit.xml"), HasSubstr("<failure message=\"At event"));
  expect("replay out/*", 1, "identical history");
  expect("replay out/*/shrunk --json", 1, "\"grade\": \"identical history\"");
  expect("replay out/*/plan.json", 1, "nothing to compare with");
  expect("explain out/*", 1, "closes and opens again");
  expect("report out/* -o -", 1, "they part ways");
  expect("fuzz memory --seed 1 --history log.jsonl", 0, "holds");
  expect("check out/* log.jsonl", 1, "2 files: 1 hold, 1 break");
  expect("check out/* --claim add-wins --json", 1, "\"sentence\"");
  expect("check out/* --level total", 3, "--level does not apply");
  expect("report out/* --svg a.svg", 3, "--svg does not apply");
  expect("export out/*", 3, "export does not apply");
  run_in_shell("sed -i 's|snapshot-gap|&/twin|' '" + folder_.path() + "'/out/*/plan.json");
  expect("replay out/*", 2, "not reproduced");
}

TEST_F(SyncCommands, AClaimIsPutToTheTest) {
  expect("fuzz sync --seed 1 --runs 100 --faults heavy", 0, "sync: holds");
  expect("fuzz sync --seed 1 --runs 100 --faults heavy --claim causal", 1, "causal breaks");
  expect("fuzz sync --seed 1 --runs 100 --claim add-wins", 1, "add-wins breaks");
  expect("fuzz 'sync?document=map' --runs 5 --claim add-wins", 2, "never checked: add-wins");
}

TEST_F(SyncCommands, WhatDoesNotApplyIsRefused) {
  expect("fuzz sync --topics 2", 3, "--topics does not apply");
  expect("fuzz sync --claim all", 3, "name the guarantees");
  expect("fuzz sync --clients 1", 3, "from 2 to 16");
  expect("fuzz sync --events 2001", 3, "from 1 to 2,000");
  expect("fuzz sync --faults clock-bak", 3, "did you mean \"clock-back\"");
  expect("fuzz sync --faults refusal", 3, "does not support refusal");
  expect("fuzz 'sync?through=sever'", 3, "server");
  expect("fuzz sync:", 3, "needs a module");
  expect("fuzz planted:push-twice/rare", 3, "only be followed by /twin");
  expect("fuzz 'sync:read line; echo hello' --json", 4, "it answered hello");
}

TEST_F(SyncCommands, HalfASurrogatePairIsAWrongValueButNoValidMessage) {
  folder_.write("halves.sh", R"(while read -r request; do
    case $request in
      *hello*) echo '{"sync_protocol":1,"documents":["set"],"stores":false}' ;;
      *\"open\"*) texts= && echo '{}' ;;
      *\"add\"*) texts='"x\ud83d"' && echo '{}' ;;
      *\"$1\"*) printf '{"shows":[%s],"messages":["\\ud83d"]}\n' "$texts" ;;
      *) echo '{"shows":[],"messages":[]}' ;;
    esac
  done)");
  expect("fuzz 'sync:sh halves.sh read' --seed 1 --runs 1", 1, "integrity breaks");
  expect("fuzz 'sync:sh halves.sh connect' --seed 1 --runs 1", 4, "connect failed in replica");
}

class SyncModules : public SyncCommands {
 protected:
  void SetUp() override {
    if (std::getenv("CAUSALCHECK_CI") == nullptr &&
        run_in_shell("command -v node").exit_code != 0) {
      GTEST_SKIP() << "node is not installed";
    }
    std::filesystem::copy(CAUSALCHECK_SOURCE_DIR "/tests/documents/toy.mjs", folder_.path());
    std::filesystem::copy(CAUSALCHECK_SOURCE_DIR "/tests/documents/log.mjs", folder_.path());
  }

  /// Plays `steps` on the toy with that defect.
  void expect_of(const std::string& defect, const std::string& steps, int exit_code,
                 const std::string& words) const {
    folder_.write("plan.json",
                  R"({"sync_plan":1,"document":"map","replicas":2,"engine":"sync:toy.mjs )" +
                      defect + R"(","steps":[)" + steps + "]}");
    expect("replay plan.json --times 1", exit_code, words);
  }

  const std::string put_ = R"({"do":"put","replica":"A","which":0})";
};

TEST_F(SyncModules, ARightOneHoldsUnderAllFaults) {
  expect("fuzz sync:toy.mjs --seed 1 --runs 3 --faults heavy --verbose", 0,
         "refusal              armed in 3 runs, fired");
}

TEST_F(SyncModules, EveryDocumentHoldsWithEveryOptionalMethod) {
  expect("fuzz sync:log.mjs --seed 1 --runs 6 --events 20 --jobs 1 --faults heavy", 0,
         "idempotence, change-events");
}

TEST_F(SyncModules, OffsetsInATextAreInTheEnginesUnit) {
  folder_.write("plan.json", R"({"sync_plan":1,"document":"text","replicas":2,"engine":"","steps":[
      {"do":"insert","replica":"A","at":0,"length":3,"astral":true},
      {"do":"insert","replica":"A","at":1},{"do":"delete","replica":"A","which":2}]})");
  for (const std::string unit : {"utf-16", "code-point", "utf-8"}) {
    expect("replay plan.json --times 1 --backend 'sync:log.mjs " + unit + "'", 0,
           "\"\U0001F600a\U0001F602\"");
  }
  expect("replay plan.json --times 1 --backend 'sync:log.mjs utf-16 half-pairs'", 1,
         "shows \uFFFD, which nobody wrote");
}

TEST_F(SyncModules, AMissingChangeEventIsFound) {
  expect("fuzz 'sync:log.mjs utf-16 silent' --seed 1 --runs 8 --events 20 --jobs 1 --shrink-time 0",
         1, "but its change events turn");
}

TEST_F(SyncModules, AnEditThatThrowsDoesNotHideAViolation) {
  // The first delete throws. The set merges by union, so later ones are undone.
  folder_.write("union.mjs", R"(import { existsSync, writeFileSync } from 'node:fs';
    export default { documents: ['set'], stores: false, open: (run, all = new Set()) => ({
      add: (key) => all.add(key),
      delete(key) {
        if (existsSync('thrown')) return all.delete(key);
        writeFileSync('thrown', '');
        throw new Error('out of range');
      },
      read: () => all,
      connect: ({ send }) => all.forEach((key) => send(key)),
      receive: (key) => all.add(key) }) };)");
  expect("fuzz sync:union.mjs --seed 3 --runs 1 --shrink-time 0", 1, "out of range");
}

TEST_F(SyncModules, AKillLeavesNoTimeToSave) {
  expect_of("saves-on-exit", put_ + R"(,{"do":"flush","replica":"A"},{"do":"crash","replica":"A"})",
            1, "A shows no k0");
}

TEST_F(SyncModules, DateFollowsThePlan) {
  expect_of("wall-clock", put_ + R"(,{"do":"restart","replica":"A","clock_back_ms":60000},)" + put_,
            1, "A shows k0=A1");
}

TEST_F(SyncModules, AnErrorIsToldAndIsNoVerdict) {
  expect_of("throws", put_, 4, "sync failed in replica A: Error: no route");
  expect_of("exits", put_, 4, "ended with exit code 7");
  expect("fuzz sync:none.mjs", 4, "there is no file none.mjs");
  folder_.write("half.mjs", "export default { documents: ['list'], open: () => ({}) };");
  expect("fuzz sync:half.mjs", 4, "needs a function read()");
}

}  // namespace
}  // namespace causalcheck
