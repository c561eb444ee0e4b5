"""Nodes in C++, in the test's own process: stores with planted bugs, and code that fails."""

import os
import re

from tests.program import SOURCE, ProgramTest

BUGS = [line.split()[:2] for line in (SOURCE / "tests/network/stores/bugs.txt").read_text().splitlines()]
# These take tens of thousands of runs, or are missed. scripts/network-benchmark tries them too.
RARE = ("repair-unchecked", "vote-not-kept")
SEED = "CAUSALCHECK_SEED=1 CAUSALCHECK_TIME=20m"


class PlantedBugs(ProgramTest):
    def test_the_correct_stores_hold(self):
        said = self.sh(f"{SEED} CAUSALCHECK_RUNS=1000 {os.environ['NETWORK_STORES']} --gtest_filter=*.Holds")
        self.assertEqual(said.count("holds in 1,000 runs"), 3, said)
        self.assertNotIn("does not repeat", said)

    def test_the_extended_stores_hold(self):
        said = self.sh(f"{SEED} CAUSALCHECK_RUNS=200 {os.environ['NETWORK_STORES']} --gtest_filter=*.Extended")
        self.assertEqual(said.count("holds in 200 runs"), 3, said)
        self.assertNotIn("does not repeat", said)

    def test_each_bug_is_found_and_replays(self):
        for store, bug in (one for one in BUGS if one[1] not in RARE):
            with self.subTest(bug):
                program = f"BUG={bug} {os.environ['NETWORK_STORES']} --gtest_filter={store}.Holds"
                said = self.sh(f"{SEED} CAUSALCHECK_RUNS=50000 {program}", 1)
                saved = re.search(r"Again: (CAUSALCHECK_REPLAY=\S+)", said)[1]
                self.assertIn("identical history, byte for byte", self.sh(f"{saved} {program}", 1))
                self.assertIn("passes now", self.sh(f"{saved} {program.replace(bug, 'none')}"))


class FailingCode(ProgramTest):
    def said_by(self, test, code):
        return self.sh(f"{SEED} CAUSALCHECK_RUNS=200 {os.environ['FAILING_NODES']} --gtest_filter={test}", code)

    def test_the_control_holds(self):
        self.assertIn("holds in 200 runs", self.said_by("Nodes.Hold:MessageText.*", 0))

    def test_a_failure_of_a_handler_is_shrunk(self):
        for test, text in {"Throw": "n1 failed: a gap",  "FailAnAssertion": "n1 failed: .*a gap",
                           "Abort": "the code of a node ends the process"}.items():
            with self.subTest(test):
                said = self.said_by(f"Nodes.{test}", 1)
                self.assertRegex(said, text)
                self.assertRegex(said, r'n0 -> n1  Write\{"\w", "v1", 1\}')
                self.assertRegex(said, r'n0 -> n1  Write\{"\w", "v\d", 2\}\n')  # it has arrived
                self.assertRegex(said, r"shrunk from \d+ calls to [23] and 1 fault")

    def test_states_syncs_and_tolerance_are_checked(self):
        self.assertIn("holds in 200 runs", self.said_by("Nodes.Sync", 0))
        for bug, text in {"acks-early": "n0 starts a sync", "forgets": r"(?s)keys are gone.*greet\(n1\).*n0 is now 0",
                          "tears": "an invariant breaks", "overclaims": "without n0"}.items():
            with self.subTest(bug):
                self.env["BUG"] = bug
                self.assertRegex(self.said_by("Nodes.Sync", 1), text)

    def test_options_that_cannot_apply_are_refused(self):
        self.assertIn("nodes cannot be combined with .folder", self.said_by("Nodes.AreInAFolder", 1))
        self.assertIn("nodes need the option disposable", self.said_by("Nodes.AreNotDisposable", 1))


class Readme(ProgramTest):
    def test_it_has_the_code_of_the_example(self):
        code = (SOURCE / "examples/network/replicas/replicas_test.cc").read_text().split("\n\n", 1)[1]
        self.assertIn(code, (SOURCE / "README.md").read_text())
