"""The tests and the main that new-adapter writes, on the example engine and its six bugs.

With CAUSALCHECK_LONG=1 (scripts/nightly durability) it looks for all six bugs, replays each failure ten times, and
takes the correct engine through 1,000 cuts.
"""

import re
import time

from tests.folder.folder_tests import IS_LONG, FolderTest, built
from tests.program import UNTIMED

# The test that finds each bug.
BUGS = {
    "no-sync": "SurvivesPowerLoss",
    "no-directory-sync": "SurvivesPowerLossUnderStrictPosix",
    "torn-tail": "SurvivesPowerLoss",
    "dropped-tombstone": "SurvivesCrashes",
}
RACES = {"compaction-race": "Holds", "cache-race": "Holds"}


class Engine(FolderTest):
    def gtest(self, name: str, code: int, **env: str) -> str:
        by_runs = {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "500"}
        return self.sh(f"{built('SKELETON_ON_ENGINE')} --gtest_filter=Bitcask.{name}", code, **by_runs | env)

    def engine(self, bug: str = "") -> str:
        return f"'exec:ENGINE_BUG={bug} {built('EXAMPLE_ENGINE')}'"

    def expect_found_and_replayed(self, bug: str, test: str, replays: int) -> None:
        began = time.monotonic()
        said = self.gtest(test, 1, ENGINE_BUG=bug, CAUSALCHECK_OUT=bug)
        print(f"{bug}: found and shrunk in {time.monotonic() - began:.1f} s", flush=True)
        self.assertIn(" breaks: ", said)
        again = re.search(r"Again: CAUSALCHECK_REPLAY=(\S+)", said)
        assert again is not None, said
        for _ in range(replays):
            self.assertIn(" breaks: ", self.gtest(test, 1, ENGINE_BUG=bug, CAUSALCHECK_REPLAY=again[1]))

    def test_the_correct_engine_passes_the_generated_tests(self) -> None:
        said = self.gtest("*", 0) if IS_LONG else self.gtest("*", 0, CAUSALCHECK_RUNS="8")
        self.assertIn("[  PASSED  ] 5 tests.", said)

    def test_the_generated_main_is_a_program_for_fuzz(self) -> None:
        program = built("SKELETON_MAIN_ON_ENGINE")
        self.assertGreater(self.cuts(self.fuzz(f"exec:{program}", "--faults power-loss", 0, runs=15, events=100)), 0)
        self.fuzz(f"'exec:ENGINE_BUG=no-sync {program}'", "--faults power-loss", 1, events=100)

    def test_a_sharded_test_program_starts_its_store(self) -> None:
        said = self.gtest("Surv*", 0, CAUSALCHECK_RUNS="3", GTEST_TOTAL_SHARDS="3", GTEST_SHARD_INDEX="1")
        self.assertIn("[  PASSED  ] 1 test.", said)

    def test_the_generated_tests_find_and_replay_the_bugs(self) -> None:
        for bug, test in BUGS.items() if IS_LONG else [("no-sync", BUGS["no-sync"])]:
            with self.subTest(bug):
                self.expect_found_and_replayed(bug, test, 10 if IS_LONG else 1)

    def test_the_generated_tests_find_the_races(self) -> None:
        for bug, test in RACES.items():
            with self.subTest(bug):
                self.expect_found_and_replayed(bug, test, 10)

    def test_plain_threads_find_the_bugs_of_recovery(self) -> None:
        for bug, flags in (("no-directory-sync", "--faults power-loss --file-system posix"),
                           ("torn-tail", "--faults power-loss"), ("dropped-tombstone", "--faults crash")):
            with self.subTest(bug):
                self.fuzz(self.engine(bug), f"{flags} --env CAUSALCHECK_THREADS=plain", 1, runs=1000, events=100)

    def test_a_torn_tail_shrinks_to_two_writes_and_two_cuts(self) -> None:
        for threads, clients in ("turns", ""), ("plain", "--clients 1"):
            with self.subTest(threads):
                flags = f"--seed 1 --runs 1000 --events 100 --faults power-loss --env CAUSALCHECK_THREADS={threads} {clients}"
                shrunk = self.result(f"fuzz {self.engine('torn-tail')} {flags} {UNTIMED}", 1)["violations"][0]["shrunk"]
                self.assertEqual((shrunk["calls"], shrunk["faults"]), (3, 2))

    def test_a_journal_makes_the_directory_sync_unnecessary(self) -> None:
        self.fuzz(self.engine("no-directory-sync"), "--faults power-loss", 0, runs=200 if IS_LONG else 15, events=100)

    def test_the_correct_engine_holds_through_many_cuts(self) -> None:
        result = self.fuzz(self.engine(), "--faults power-loss --file-system posix", 0, runs=300 if IS_LONG else 15, events=100)
        print(f"the correct engine held through {self.cuts(result)} cuts", flush=True)
        self.assertGreaterEqual(self.cuts(result), 1000 if IS_LONG else 15)
        self.fuzz(self.engine(), "--faults heavy", 0, runs=100 if IS_LONG else 30, events=60)
