"""Tests that Go and Rust share. Their stores `primary`, `quorum` and `prints` are the same, and BUG plants a bug."""

import json
import re
import shutil

from tests.program import FIND_ONLY, UNTIMED


class SharedTests:
    """For a ProgramTest with `store(name)`, which returns the command of a test, and FAILED, its exit status."""

    def finds(self, store, faults, bugs, **env):
        self.use_flags(f"{FIND_ONLY} --faults={faults}")
        self.assertIn("holds", self.sh(self.store(store), CAUSALCHECK_RUNS="100", **env))
        for bug, text in bugs.items():
            with self.subTest(bug):
                self.assertRegex(self.sh(self.store(store), self.FAILED, BUG=bug, CAUSALCHECK_RUNS="5000", **env), f"(?s) breaks: .*{text}")

    def test_syncs_states_and_invariants(self):
        self.finds("primary", "crash", {"early": "get", "dirty": "get",
                                        "recount": "the count went back.*[wW]rites: 1", "torn": "index is torn"})

    def test_tolerated_failures_and_removed_nodes(self):
        self.finds("quorum", "pause", {"unanimous": "which the contract tolerates", "retired": "does not finish"}, MEMBERS="1")

    def replay_prints(self, nodes, **env):
        self.use_flags(UNTIMED)
        get = {"invoke": "get", "args": ["a"]}
        script = [get, {"invoke": "put", "args": ["a", "v1"]}, get | ({"after_ms": 20} if nodes else {})]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": f"test:{self.PRINTS}",
                                            "store": "disposable", "script": script}))
        return self.sh(f"setsid -w {self.store('prints')}", self.FAILED, NODES=nodes, CAUSALCHECK_REPLAY=str(self.folder / "plan.json"), **env)

    def test_output_stands_once_between_the_calls(self):
        said = self.replay_prints("")
        self.assertRegex(said, r'\| opens\n +get.*\n +\| .*gets a\n +put.*\n +\| puts a\n +get.*\n +\| .*gets a\n')
        self.assertEqual((said.count("opens"), said.count("puts a")), (1, 1), said)

    def test_output_of_nodes_has_the_node_and_the_time(self):
        said = self.replay_prints("1")
        self.assertRegex(said, r"put\(.*\n.* n0 \| puts a\n +7 ms +n1 \| wakes at 7ms\n.*get\(.*\n.* n0 \| .*gets a\n")
        self.assertEqual((said.count("opens"), said.count("puts a")), (2, 1), said)

    def test_a_debugger_stops_before_the_failing_call(self):
        self.needs(shutil.which("gdb"), "gdb")
        gdb = "gdb -nx -batch -readnever -ex run -ex continue --args"
        for nodes, debugger, stops in ("", gdb, ["SIGTRAP"]), ("1", gdb, ["SIGTRAP"]), ("", "1", []):
            said = self.replay_prints(nodes, CAUSALCHECK_DEBUG=debugger, CAUSALCHECK_STOP="1")
            self.assertEqual(re.findall("gets a|SIGTRAP", said.rpartition("opens")[2]), ["gets a", *stops, "gets a"], said)
