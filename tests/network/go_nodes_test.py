"""Nodes in Go, in lock step and in a bubble: the same traces as the reference, the stores in go/, and examples/network/go-raft."""

import functools
import os
import re
import shlex
import shutil
import subprocess

from tests.compiled import BUILD, ENV, built
from tests.network import event_loops_test
from tests.network.compiled_nodes import SharedTests
from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

STORES = "tests/network/go"


def has_synctest(go: str) -> bool:
    return bool(shutil.which(go)) and subprocess.run([go, "list", "testing/synctest"], capture_output=True, check=False).returncode == 0


@functools.cache
def new_go() -> str | None:
    return next(filter(has_synctest, ("go", str(SOURCE / "build/go/bin/go"))), None)


class GoTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("go"), "go")
        self.env |= ENV | {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "50", "CAUSALCHECK": str(self.folder / "program")}
        self.use_flags(FIND_ONLY)

    def use_flags(self, flags: str) -> None:
        self.write("program", f'#!/bin/sh\nshift; exec causalcheck test {flags} --jobs 1 --out {self.folder}/out "$@"')
        (self.folder / "program").chmod(0o700)

    def holds(self, command: str) -> None:
        self.assertIn("holds", self.sh(f"{command} -test.v"))

    def fails(self, command: str, **env: str) -> str:
        return self.sh(command, 1, CAUSALCHECK_RUNS="5000", **env)

    def agrees(self, *program: str) -> None:
        conformance = event_loops_test.Conformance()
        self.addCleanup(conformance.doCleanups)
        conformance.setUp()
        conformance.agrees(list(program))


class LockStep(GoTest, SharedTests):
    FAILED, PRINTS = 1, "TestPrints"

    def store(self, name: str) -> str:
        return self.command("TestFutures" if name == "quorum" else f"Test{name.title()}") + " -test.v"

    def command(self, test: str = "TestFutures") -> str:
        return shlex.join([built(STORES, tests=True), f"-test.run={test}"])

    def test_the_unit_tests_of_the_library(self) -> None:
        self.sh(shlex.join([built("libraries/go", tests=True), "-test.timeout=5m"]))

    def test_the_traces_are_those_of_the_reference(self) -> None:
        self.sh(f"cd {SOURCE / STORES}; go build -o {self.folder}/gossip")  # `built` has one name for the program and its tests
        self.agrees(str(self.folder / "gossip"))

    def test_a_quorum_holds(self) -> None:
        self.holds(self.command())

    def test_a_node_that_forgets_breaks_and_replays(self) -> None:
        self.use_flags(UNTIMED)
        self.sh(f"cp -r {SOURCE / STORES}/* .; go mod edit -replace causalcheck={SOURCE}/libraries/go")
        again = re.search(r"Again: +(.*)", self.fails("go test -run TestFutures", BUG="forget"))
        assert again
        self.assertIn("breaks", self.sh(again[1], 1, BUG="forget"))
        self.sh(again[1])

    def test_an_error_in_a_handler_names_its_line(self) -> None:
        for bug, text in {"panic": "cannot store", "fatal": "two leaders", "id": "from 0 to 2, not 3", "sleep": "only a verb"}.items():
            self.assertRegex(self.fails(self.command(), BUG=bug), rf"(?s) breaks: .*{text}.*quorum_test.go:\d+")

    def test_channels_need_a_bubble_and_that_needs_a_new_go(self) -> None:
        self.assertRegex(self.fails(self.command("TestChannels"), BUG="no-bubble"), r"(?s)blocked in select.*Synctest.*askWithChannel")
        if not has_synctest("go"):
            self.assertIn("needs Go 1.25", self.fails(self.command("TestChannels")))

    def test_nodes_take_no_other_clock(self) -> None:
        self.assertIn("cannot be combined", self.fails(self.command(), BUG="clock"))


class Bubble(GoTest):
    def built(self, folder: str) -> str:
        self.needs(new_go(), "Go 1.25")
        program = BUILD / f"{folder.replace('/', '-')}-synctest"
        self.sh(shlex.join([str(new_go()), "test", "-C", str(SOURCE / folder), "-c", "-o", str(program)]))
        return shlex.quote(str(program))

    def test_the_unit_tests_of_the_library(self) -> None:
        self.assertNotIn("SKIP", self.sh(f"{self.built('libraries/go')} -test.v -test.timeout=5m"))

    def test_the_traces_are_those_of_the_reference(self) -> None:
        self.agrees("sh", "-c", f"CAUSALCHECK_SERVE=TestGossipInBubble exec {self.built(STORES)} -test.run=Gossip 3<&0 4>&1 >/dev/null")

    def test_a_quorum_on_channels_holds_unless_it_forgets(self) -> None:
        command = f"{self.built(STORES)} -test.run=TestChannels"
        self.holds(command)
        self.assertIn(" breaks: ", self.fails(command, BUG="forget"))
        self.assertRegex(self.fails(command, BUG="panic"), r"(?s) breaks: .*cannot store.*quorum_test.go:\d+")

    def test_a_verb_waits_for_its_sync(self) -> None:
        self.use_flags(f"{FIND_ONLY} --faults=crash")
        command = f"BUBBLE=1 {self.built(STORES)} -test.run=TestPrimary"
        self.holds(command)
        self.assertIn(" breaks: ", self.fails(command, BUG="early"))

    def test_the_limits_of_a_bubble_accuse_no_store(self) -> None:
        command = f"{self.built(STORES)} -test.run=TestChannels"
        self.holds(f"PAUSE=pool {command}")
        for pause, name in {"mutex": r"cannot simulate.*sync.Mutex.Lock.*quorum_test.go:\d+", "outside": "cannot simulate.*chan receive",
                            "global": "channel from outside bubble"}.items():
            said = self.sh(command, 1, PAUSE=pause, CAUSALCHECK_RUNS="1")
            self.assertRegex(said, f"(?s)unknown.*synctest {name}")
            self.assertNotIn(" breaks: ", said)

    def test_raft_needs_a_barrier_before_a_read(self) -> None:
        self.needs(os.path.isdir("/usr/share/gocode/src/github.com/hashicorp/raft"), "hashicorp/raft")
        command = self.built("examples/network/go-raft")
        self.holds(f"CAUSALCHECK_RUNS=20 {command}")
        self.assertIn(" breaks: ", self.fails(command, NO_BARRIER="1"))
