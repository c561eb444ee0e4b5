"""Whatever goes wrong in the code of a C++ test fails it: each failure of failing_stores.cc, and its control."""

import os
import re
import shlex
import signal

from tests.program import ProgramTest

SUITE = shlex.quote(os.environ["STORE_SUITE"])


class FailingTest(ProgramTest):
    def gtest(self, test: str, code: int, failure: str = "", at: str = "verb", flags: str = "", runs: int = 12) -> str:
        return self.sh(f"ulimit -c 0; ulimit -s 8192; {SUITE} {flags} --gtest_filter=Earlier.Runs:{test}:Later.Runs || exit $?", code,
                       FAILURE=failure, AT=at, CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS=str(runs))

    def breaks(self, test: str, failure: str, at: str = "verb", flags: str = "") -> str:
        self.sh("rm -rf causalcheck-out")
        said = self.gtest(test, 1, failure, at, flags, 500)
        self.assertRegex(said, r"(?s) breaks: .*Again: CAUSALCHECK_REPLAY=")
        self.assertEqual(re.findall(r"OK \] (\w+)\.Runs", said), ["Earlier", "Later"], said)
        return said


class Assertions(FailingTest):
    def test_the_controls_hold(self) -> None:
        self.assertIn("[  PASSED  ] 9 tests.", self.gtest("Failing.*:Older.Folder:Second.OfTwoStores", 0))

    def test_one_in_setup_or_a_destructor_is_shrunk_and_saved(self) -> None:
        for mode, at in ("Memory", "open"), ("Memory", "close"), ("Folder", "close"), ("Turns", "close"):
            with self.subTest(mode=mode, at=at):
                self.assertRegex(self.breaks(f"Failing.{mode}", "expect", at), r"(?s)go_wrong_at \(\S*failing_stores.cc:\d+\).*(shrunk from|after shrinking).*Keep: ")

    def test_one_on_a_thread_of_the_store_counts(self) -> None:
        self.assertIn("planted", self.breaks("Failing.Memory", "thread"))

    def test_one_in_the_child_of_an_older_macro_counts(self) -> None:
        self.assertIn("planted", self.breaks("Older.Folder", "expect"))


class Evidence(FailingTest):
    def test_an_exception_of_any_type_is_named(self) -> None:
        for test, at in (("Failing.Memory", "open"), ("Failing.Memory", "verb"), ("Failing.Folder", "open"), ("Failing.Folder", "reopen"),
                         ("Failing.Folder", "close"), ("Failing.Turns", "open"), ("Older.Folder", "open")):
            with self.subTest(test=test, at=at):
                self.sh("rm -rf causalcheck-out")
                self.assertRegex(self.gtest(test, 1, "own-type", at, runs=500), r"failing::\S*( namespace\)::)?OwnError")

    def test_a_text_of_the_store_is_no_command_of_a_ci_runner(self) -> None:
        self.env["GITHUB_ACTIONS"] = "true"
        said = self.breaks("Failing.Memory", "command")
        self.assertIn(r"planted ##\[error]x", said)
        self.assertNotIn("##[", said)

    def test_a_kill_in_the_teardown_is_unknown(self) -> None:
        said = self.gtest("Failing.Turns", 1, "kill", "teardown")
        self.assertIn("unknown: the teardown of the test was cut off from outside", said)
        self.assertNotIn("breaks", said)


class Names(FailingTest):
    def test_a_typed_test_may_have_any(self) -> None:
        self.assertIn("[  PASSED  ] 3 tests.", self.gtest("'Typed/*'", 0))

    def test_a_child_does_not_serve_the_store_of_another_test(self) -> None:
        for other in "Failing.Folder", "Older.Folder":
            said = self.sh(f"{SUITE} --gtest_filter=Later.Runs --gtest_filter={other}", 1, CAUSALCHECK_STORE_CHILD="1")
            self.assertIn(f"but ran {other}", said)


class Crashes(FailingTest):
    def test_a_store_in_memory_is_shrunk_and_later_tests_run(self) -> None:
        for failure in "segfault", "overflow", "exit":
            with self.subTest(failure):
                self.assertIn("delete(", self.breaks("Failing.Memory", failure, flags="--gtest_output=xml:result.xml"))
                self.assertIn('tests="3" failures="1"', self.read("result.xml"))

    def test_the_test_may_have_threads(self) -> None:
        self.breaks("Failing.BesideAThread", "abort")

    def test_one_that_does_not_recur_fails(self) -> None:
        self.assertIn("crashed with signal 6 in the test's own process", self.gtest("Failing.Memory", 1, "parent"))


class SecondProcess(FailingTest):
    def test_it_and_the_line_again_have_the_users_arguments(self) -> None:
        self.sh("mkdir below")
        said = self.breaks("Second.HasArgumentsAndDirectory", "throw", flags="'--engine=a b'")
        again = re.findall("Again: (.*)", said)[0]
        self.assertIn("planted", self.sh(again, 1, FAILURE="throw", AT="verb"))
        self.assertIn("passes now", self.sh(again))

    def test_its_fixture_can_fail_or_skip(self) -> None:
        for mode in "Folder", "Turns":
            self.assertIn("planted", self.gtest(f"Failing.{mode}", 1, "expect", "teardown"))
            self.assertIn("SKIPPED", self.gtest(f"Failing.{mode}", 0, "skip", "setup"))

    def test_sigterm_leaves_no_keys(self) -> None:
        self.sh("mkdir data")
        self.gtest("Interrupted.RemovesItsKeys", 128 + signal.SIGTERM, runs=100_000)
        self.assertEqual(self.sh("ls data"), "")


class RapidCheck(FailingTest):
    def test_a_failure_is_saved_and_runs_first(self) -> None:
        for failure in "expect", "abort":
            self.assertRegex(self.breaks("Failing.Scripts", failure), r"CAUSALCHECK_REPLAY=causalcheck-out/\S+ '?\.")
            self.assertIn("run first", self.sh(f"ulimit -c 0; {SUITE} --gtest_filter=Failing.Scripts", 1, FAILURE=failure, AT="verb"))
        self.assertIn("passes now", self.sh(f"{SUITE} --gtest_filter=Failing.Scripts"))

    def test_the_seed_of_a_property_runs_first(self) -> None:
        test = f"BUG=size {SUITE} --gtest_filter=Scripts.OfAPlan"
        self.sh(test, 1, CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="500")
        self.assertIn("CAUSALCHECK_SEED=1 CAUSALCHECK_RUNS=500", self.sh(test, 1))

    def test_time_ends_a_property(self) -> None:
        self.sh(f"{SUITE} --gtest_filter=Failing.Scripts:Scripts.OfAPlan", CAUSALCHECK_SEED="1", CAUSALCHECK_TIME="1ms", CAUSALCHECK_RUNS="999999999")
