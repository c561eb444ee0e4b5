"""Nodes in Rust: the same traces as the reference, and the stores of rust/cases under cargo's test runner."""

import json
import re
import shlex
import shutil

from tests.compiled import ENV, built
from tests.network import event_loops_test
from tests.network.compiled_nodes import SharedTests
from tests.program import FIND_ONLY, SOURCE, ProgramTest

CASES = "tests/network/rust/cases"
FAILED = 101


class Rust(ProgramTest, SharedTests):
    FAILED, PRINTS = FAILED, "cases::prints"

    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("cargo"), "cargo")
        self.env |= ENV | {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "100", "CAUSALCHECK": str(self.folder / "program")}
        self.use_flags(FIND_ONLY)

    def use_flags(self, flags: str) -> None:
        self.write("program", f'#!/bin/sh\nshift; exec causalcheck test {flags} --jobs 1 --out {self.folder}/out "$@"')
        (self.folder / "program").chmod(0o700)

    def store(self, name: str) -> str:
        return shlex.join([built(CASES, tests=True), "--nocapture", "--test-threads=2", "--exact", name])

    def check(self, case: str, bug: str = "") -> str:
        command = self.store(case)
        return self.sh(command, FAILED, BUG=bug, CAUSALCHECK_RUNS="3000") if bug else self.sh(command)

    def test_the_traces_are_those_of_the_reference(self) -> None:
        conformance = event_loops_test.Conformance()
        self.addCleanup(conformance.doCleanups)
        conformance.setUp()
        conformance.agrees([built("tests/network/rust/gossip")])

    def test_a_quorum_holds(self) -> None:
        self.assertIn("holds", self.check("quorum"))

    def test_a_small_quorum_breaks_and_replays(self) -> None:
        self.use_flags("--shrink-time 10m")
        again = re.search(r"Again: +(.*)", self.check("quorum", "quorum"))
        assert again
        replay = f"cd {SOURCE / CASES}; {again[1]}"
        self.assertIn("breaks", self.sh(replay, FAILED, BUG="quorum"))
        self.sh(replay)

    def test_a_crash_at_a_send_loses_a_later_write(self) -> None:
        script = [{"network": "delay", "from": [0], "to": [2], "ms": 1000}, {"invoke": "put", "args": ["a", "v1"], "wait_ms": 0},
                  {"network": "crash", "to": [1], "node": 1, "or_after_sends": 3, "after_ms": 20},  # its acknowledgement of the write
                  {"network": "pause", "to": [0], "after_ms": 5}, {"invoke": "get", "args": ["a"], "client": "B"}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "test:cases::quorum",
                                            "store": "disposable", "script": script}))
        self.env["CAUSALCHECK_REPLAY"] = str(self.folder / "plan.json")
        self.assertIn("n1 crashes and restarts, right after that send", self.check("quorum", "early"))
        self.assertIn("passes now", self.check("quorum"))

    def test_a_panic_in_a_handler_names_its_line(self) -> None:
        self.assertRegex(self.check("quorum", "panic"), r"(?s) breaks: .*cannot store.*cases.rs:\d+")

    def test_a_crash_does_not_excuse_a_panic_in_a_verb(self) -> None:
        self.assertRegex(self.check("quorum", "verb"), r"(?s) breaks: .*cannot recover.*cases.rs:\d+")

    def test_any_verb_may_finish_later(self) -> None:
        for case in "handles", "queue":
            self.assertIn("holds", self.check(case))
            self.assertIn(" breaks: ", self.check(case, "primary"))

    def test_mistakes_are_explained(self) -> None:
        for bug, advice in {"count": "from 2 to 16, not 1", "clock": "cannot be combined", "id": "from 0 to 2, not 3",
                            "way": "maintain_node belongs in", "stateless": "call Node::state",
                            "guard": "drop the guard of kept_mut before send", "with": "with is for the verbs of other tables"}.items():
            self.assertIn(advice, self.check("mistake", bug))
