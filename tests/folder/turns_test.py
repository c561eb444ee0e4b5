"""Stores whose threads take turns (docs/reference/simulation.md#threads-in-turns): those of threaded_stores.cc, the example engine and LevelDB."""

import os
import re
from typing import Any

from tests.folder.folder_tests import IS_LONG, FolderTest, built
from tests.program import FIND_ONLY

SHARES = r"(\d+) runs? had one thread at a time, which cannot interleave atomics; (\d+) had plain threads"
TURNS_NOTE = "threads took turns on a virtual clock"


class Turns(FolderTest):
    def campaign(self, command: str, code: int, runs: int, flags: str = "") -> Any:
        """What it says on standard error is in the file `said`."""
        return self.result(f"fuzz 'exec:{command}' --seed 1 --runs {runs} --events 30 --vary none {FIND_ONLY} "
                           f"{flags} 2>said", code)

    def store(self, name: str) -> str:
        return f"{built('THREADED_STORES')} {name}"

    def shares(self, result: Any) -> tuple[int, int]:
        found = re.search(SHARES, result["limit"])
        assert found is not None, result["limit"]
        return int(found[1]), int(found[2])

    def expect_exact_replay(self, result: Any) -> None:
        self.assertIn("identical", self.sh(f"causalcheck replay {self.artifact(result)}", 1))

    def test_correct_stores_hold_and_repeat(self) -> None:
        for name in ("mutex", "shared-mutex", "background", "futures", "timeouts", "atomic-waits", "yield"):
            with self.subTest(name):
                # The first run is made twice, in two processes, and their steps are compared.
                self.campaign(self.store(name), 0, 60 if IS_LONG else 3, "--env CAUSALCHECK_THREADS=turns")
                self.assertNotIn("differ", self.read("said"))

    def test_plain_threads_keep_a_share(self) -> None:
        self.assertEqual(self.shares(self.campaign(self.store("background"), 0, 8)), (6, 2))

    def test_only_plain_threads_interleave_atomics(self) -> None:
        self.campaign(self.store("bug-atomics"), 0, 3, "--env CAUSALCHECK_THREADS=turns")
        result = self.campaign(self.store("bug-atomics"), 1, 12)
        self.assertEqual(self.shares(result)[0], 9)
        self.assertIn("the store crashed", self.sentence(result))
        self.assertNotIn(TURNS_NOTE, str(result["violations"]))

    def test_a_deadlock_is_a_finding(self) -> None:
        for name, wait in (("bug-lock-order", "waits to lock mutex"), ("bug-lock-order-ticking", "waits to lock mutex"),
                           ("bug-lost-wake-up", "waits to wake on condition"),
                           ("bug-no-child", "waits to take semaphore")):
            with self.subTest(name):
                result = self.campaign(self.store(name), 1, 100)
                self.assertIn("deadlock", self.sentence(result))
                self.assertIn(TURNS_NOTE, (self.artifact(result) / "report.txt").read_text())
                self.assertIn(wait, (self.artifact(result) / "steps.txt").read_text())
                self.expect_exact_replay(result)

    def test_a_crash_is_a_finding(self) -> None:
        result = self.campaign(self.store("bug-crash"), 1, 100)
        self.assertIn("the store crashed", self.sentence(result))
        self.assertIn(TURNS_NOTE, str(result["violations"][0]["notes"]))
        self.expect_exact_replay(result)

    def test_an_uncontrolled_wait_is_named_and_plain_threads_go_on(self) -> None:
        for name, why in (("poll", " waits in poll"), ("poll-at-start", "thread T1 waits in poll"),
                          ("spin", "spins without a lock"), ("older-thread", "a thread that was not started by")):
            with self.subTest(name):
                result = self.campaign(self.store(name), 0, 5)
                self.assertIn(why, result["limit"])
                self.assertRegex(self.read("said"), f"the campaign uses plain threads: .*{why}")
                self.assertEqual(sum(self.shares(result)), 5)

    def test_clocks_and_file_times_agree_and_repeat(self) -> None:
        for name in ("file-times", "retention", "clocks", "watchdog", "processor-watchdog"):
            with self.subTest(name):
                self.campaign(self.store(name), 0, 20 if IS_LONG else 2, "--env CAUSALCHECK_THREADS=turns")
                self.assertNotIn("differ", self.read("said"))

    def test_files_age_on_the_virtual_clock(self) -> None:
        result = self.campaign(self.store("bug-retention"), 1, 3, "--env CAUSALCHECK_THREADS=turns")
        self.assertNotIn(TURNS_NOTE, str(result["violations"]))
        self.expect_exact_replay(result)

    def test_a_wait_that_is_ended_from_outside_goes_to_plain_threads(self) -> None:
        for name, why in (("child-semaphore", "take semaphore, and another process"),
                          ("child-condition", "wake on condition, and another process"),
                          ("child-futex", "wake on futex, and another process"),
                          ("child-polled", "polling for a child process"),
                          ("timer-signal", "take semaphore, and a signal handler")):
            with self.subTest(name):
                result = self.fuzz(f"'exec:{self.store(name)}'", "--vary none", 0, runs=2, events=12)
                self.assertRegex(result["limit"], f"turns were given up: .*{why}")

    def test_a_store_with_random_numbers_holds_with_a_warning(self) -> None:
        self.assertIn("not every run in turns repeated", self.campaign(self.store("random"), 0, 3)["limit"])

    def test_a_cut_falls_at_the_same_file_call_in_a_replay(self) -> None:
        for bug, faults in (("torn-tail", "power-loss"), ("no-directory-sync", "power-loss --file-system posix"),
                            ("dropped-tombstone", "crash")):
            with self.subTest(bug):
                result = self.fuzz(f"'exec:ENGINE_BUG={bug} {built('EXAMPLE_ENGINE')}'",
                                   f"--faults {faults} --env CAUSALCHECK_THREADS=turns", 1, runs=1000, events=100)
                self.assertIn("the store is started again", (self.artifact(result) / "steps.txt").read_text())
                self.assertTrue((self.artifact(result) / "folders/cut-1.tar").is_file())
                self.expect_exact_replay(result)

    def test_a_clean_restart_replays_exactly(self) -> None:
        result = self.fuzz(f"'exec:ENGINE_BUG=dropped-tombstone {built('EXAMPLE_ENGINE')}'",
                           "--env CAUSALCHECK_THREADS=turns", 1, runs=1000, events=100)
        self.assertIn("reopen()", (self.artifact(result) / "report.txt").read_text())
        self.expect_exact_replay(result)

    def test_a_store_that_flushes_when_it_closes_is_given_the_time(self) -> None:
        result = self.campaign(self.store("flush-at-close"), 0, 12, "--env CAUSALCHECK_THREADS=turns")
        self.assertGreater(result["calls"]["reopen"]["succeeded"], 0)
        self.assertRegex(self.campaign(self.store("poll-at-close"), 0, 12)["limit"], "turns were given up: .*waits in poll")

    def test_steps_name_their_files(self) -> None:
        result = self.fuzz(f"'exec:ENGINE_BUG=no-sync {built('EXAMPLE_ENGINE')}'",
                           "--faults power-loss --env CAUSALCHECK_THREADS=turns --keep-going", 1, runs=6)
        self.assertRegex(self.sh(f"causalcheck replay {self.artifact(result)} || true"), r"write of \d+\.log")

    def test_other_faults_than_cuts_need_plain_threads(self) -> None:
        mutex = self.store("mutex")
        self.assertEqual(self.shares(self.campaign(mutex, 0, 4, "--faults crash")), (3, 1))
        self.assertEqual(self.shares(self.campaign(mutex, 0, 8, "--faults crash,delay")), (2, 6))
        self.assertIn("these faults need plain threads", self.campaign(mutex, 0, 3, "--faults delay")["limit"])

    def test_the_clock_goes_on_across_a_restart(self) -> None:
        result = self.campaign(self.store("clock"), 0, 3, "--faults crash --env CAUSALCHECK_THREADS=turns")
        self.assertGreaterEqual(self.cuts(result), 3)
        self.assertNotIn("differ", self.read("said"))

    def test_an_uncontrolled_wait_in_recovery_is_not_held_against_the_store(self) -> None:
        result = self.campaign(self.store("poll-in-recovery"), 0, 3, "--faults crash")
        self.assertRegex(result["limit"], "turns were given up: .*waits in poll")

    def test_an_unknown_mode_is_refused(self) -> None:
        said = self.sh(f"! causalcheck fuzz 'exec:{self.store('mutex')}' --runs 1 --env CAUSALCHECK_THREADS=some")
        self.assertIn("expected plain, turns or search", said)

    def test_a_race_is_kept_in_the_corpus(self) -> None:
        engine = f"causalcheck fuzz 'exec:{built('EXAMPLE_ENGINE')}' --seed 1 --events 60 --vary none --corpus corpus"
        self.sh(f"{engine} --runs 200 {FIND_ONLY}", 1, ENGINE_BUG="cache-race")
        self.assertRegex(self.read("corpus/*"), r'"CAUSALCHECK_THREADS": ?"turns"')
        self.assertIn("no new seeds", self.sh(f"{engine} --runs 2", 1, ENGINE_BUG="cache-race"))
        self.sh(f"{engine} --runs 2")

    def test_a_search_tries_every_order_of_locks(self) -> None:
        search = "--every-interleaving --program"
        result = self.result(f"fuzz 'exec:{self.store('bug-lock-order')}' {search} w,r", 1)
        self.assertIn("deadlock", self.sentence(result))
        self.expect_exact_replay(result)
        result = self.result(f"fuzz 'exec:{self.store('mutex')}' {search} w,r")
        self.assertGreater(result["search"]["interleavings"], 1)

    def test_leveldb_holds_and_repeats(self) -> None:
        self.needs(os.environ.get("REAL_STORES"), "LevelDB")
        runs = 100 if IS_LONG else 4
        result = self.result(f"fuzz 'exec:{built('REAL_STORES')} leveldb no' --seed 1 --runs {runs} --events 60")
        self.assertRegex(result["limit"], SHARES + ", which may not replay exactly$")
