"""CAUSALCHECK_STORE and StoreScripts from outside: each bug of store_suite.cc, and its control."""

import os
import re
import shlex
import shutil

from tests.program import ProgramTest

SUITE = shlex.quote(os.environ["STORE_SUITE"])
GDB = "gdb -q -nx -batch"


class SuiteTest(ProgramTest):
    def gtest(self, test: str, code: int, runs: int = 3000, **env: str) -> str:
        return self.sh(f"{SUITE} --gtest_filter={test} 2>&1", code, CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS=str(runs), **env)

    def artifact(self, said: str) -> str:
        found = re.search(r"Again: CAUSALCHECK_REPLAY=(\S+)", said)
        assert found, said
        return found[1]


class Verbs(SuiteTest):
    def test_correct_stores_hold(self) -> None:
        self.assertIn("[  PASSED  ] 7 tests.", self.gtest("Kv.InMemory:Types.*", 0, 100))
        self.assertRegex(self.gtest("Kv.InFolder", 0, 40), "checked .*real-time")

    def test_each_bug_is_in_the_message(self) -> None:
        for test, bug, text in (("Kv.InMemory", "size", "size() -> 0"), ("Types.NumbersAndBytes", "reverse", "reverse: true"),
                                ("Types.NumbersAndBytes", "snapshot", "snapshot()"), ("Types.Operations", "limit", ", 9, "),
                                ("Types.Revisions", "revisions", " breaks: "), ("Types.Cache", "ttl", "putExpiring("),
                                ("Types.Cache", "watch", "watch("), ("Types.Tickets", "reserve", "used up"), ("Types.Log", "backlog", "subscribe(")):
            with self.subTest(bug):
                self.assertIn(text, self.gtest(test, 1, BUG=bug))

    def test_a_returned_status_is_an_error(self) -> None:
        self.assertIn("the disk is on fire", self.gtest("Kv.InMemory", 1, 5, BUG="status"))

    def test_seeds_are_new(self) -> None:
        seeds = re.findall(r"CAUSALCHECK_SEED=(\d+)", self.sh(f"{SUITE} --gtest_filter=Kv.InMemory --gtest_repeat=3 || true", CAUSALCHECK_RUNS="1"))
        self.assertGreater(len(set(seeds)), 1)

    def test_options_that_do_not_go_together_are_refused(self) -> None:
        self.assertIn("power-loss needs .folder = true", self.gtest("Refused.PowerLoss", 1))
        self.assertIn(".simulate needs .folder or .disposable", self.gtest("Refused.Simulate", 1))
        self.assertIn("does not support crash", self.gtest("Kv.InTurns", 1, CAUSALCHECK_FAULTS="crash"))


class Turns(SuiteTest):
    def expect_exact_replays(self, test: str, bug: str, said: str, times: int) -> None:
        # The program compares the bytes. It starts the test as the test starts its own child.
        child = shlex.quote(f"exec:BUG={bug} CAUSALCHECK_STORE_CHILD=1 exec {SUITE} --gtest_filter={test} 3>&1 4<&0 >/dev/null")
        for _ in range(times):
            self.assertIn("identical history, byte for byte", self.sh(f"causalcheck replay {self.artifact(said)} --backend {child}", 1))
        self.assertIn("passes now", self.gtest(test, 0, CAUSALCHECK_REPLAY=self.artifact(said)))

    def test_correct_stores_hold_and_repeat(self) -> None:
        said = self.gtest("Kv.InTurns*", 0, 30)
        self.assertEqual(said.count("one thread ran at a time"), 2)
        self.assertNotIn("problem", said)

    def test_a_racy_increment_replays_byte_for_byte(self) -> None:
        said = self.gtest("Kv.InTurns", 1, BUG="race")
        self.assertIn("increment(", said)
        self.assertIn("lock mutex", self.read(f"{self.artifact(said)}/steps.txt"))
        self.expect_exact_replays("Kv.InTurns", "race", said, 30)

    def test_an_increment_that_a_power_loss_takes_replays_byte_for_byte(self) -> None:
        said = self.gtest("Kv.InTurnsThroughCuts", 1, BUG="unsynced")
        self.assertRegex(said, r"(?s)increment\(.*power.loss")
        self.expect_exact_replays("Kv.InTurnsThroughCuts", "unsynced", said, 3)

    def test_io_errors_and_corruption_replay_byte_for_byte(self) -> None:
        for fault, bug in ("io-error", "ignored-error"), ("corruption", "no-checksum"):
            with self.subTest(fault):
                self.assertNotIn("problem", self.gtest("Kv.InTurnsThroughCuts", 0, 30, CAUSALCHECK_FAULTS=fault))
                said = self.gtest("Kv.InTurnsThroughCuts", 1, BUG=bug, CAUSALCHECK_FAULTS=fault)
                self.assertIn(fault, said)
                self.expect_exact_replays("Kv.InTurnsThroughCuts", bug, said, 3)


class Debugger(SuiteTest):
    BREAK = "-ex 'break Kv::size' -ex run -ex delete -ex continue"

    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("gdb") and "exited normally" in self.sh(f"{GDB} -ex run /bin/true 2>&1 || true"), "gdb")
        self.env["BUG"] = "size"

    def under_gdb(self, test: str) -> str:
        self.env["CAUSALCHECK_REPLAY"] = self.artifact(self.gtest(test, 1))
        said = self.sh(f"{GDB} {self.BREAK} --args {SUITE} --gtest_filter={test} 2>&1 </dev/null || true")
        self.assertIn("size() -> 0", said)
        return said

    def test_a_replay_stops_in_a_folder_store(self) -> None:
        self.assertIn("Breakpoint 1, ", self.under_gdb("Kv.InFolder"))

    def test_a_replay_that_needs_a_child_stops_in_a_debugger_of_its_own(self) -> None:
        self.assertIn("CAUSALCHECK_DEBUG=", self.under_gdb("Kv.InTurnsThroughCuts"))
        said = self.sh(f"setsid -w {SUITE} --gtest_filter=Kv.InTurnsThroughCuts 2>&1 </dev/null", 1,
                       CAUSALCHECK_DEBUG=f"{GDB} {self.BREAK} --args")
        self.assertIn("Breakpoint 1, ", said)
        self.assertIn("size() -> 0", said)


class Scripts(SuiteTest):
    def test_a_correct_store_holds(self) -> None:
        self.assertIn("[  PASSED  ] 3 tests.", self.gtest("Scripts.*", 0, 60))

    def test_a_wrong_size_fails_and_shrinks(self) -> None:
        self.assertRegex(self.gtest("Scripts.Drawn", 1, BUG="size"), r'\n\n  \w+\("a", .*\n  size\(\) -> 0')
        self.assertIn("breaks != breaks", self.gtest("Scripts.OfAPlan", 1, BUG="size"))

    def test_only_the_users_generators_reach_these_bugs(self) -> None:
        for bug, smallest in (("long-value", r'put\("user/0", "(.|<U\+\w+>){2,4}"\)'), ("large-amount", r'increment\("user/0", 256\)')):
            with self.subTest(bug):
                self.gtest("Scripts.Drawn", 0, 30, BUG=bug)
                self.assertRegex(self.gtest("Scripts.Generated", 1, BUG=bug), smallest)
