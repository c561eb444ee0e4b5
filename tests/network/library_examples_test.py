"""The libraries of examples/network hold if they are used correctly, and break if they are not. go_nodes_test.py has go-raft."""

import os
import re
import shlex
import shutil

from tests.program import SOURCE, ProgramTest

EXAMPLES = SOURCE / "examples/network"


class ExampleTest(ProgramTest):
    command: str

    def holds(self, runs: int) -> str:
        said = self.sh(self.command, CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS=str(runs))
        self.assertIn("holds in", said)
        self.assertNotIn("does not repeat", said)
        return said

    def misuse_breaks(self, guarantees: str) -> None:
        broken = rf"\b({guarantees}) breaks: "
        said = self.sh(self.command, 1, MISUSE="1", CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="5000")
        self.assertRegex(said, broken)
        self.assertNotIn("does not repeat", said)
        again = re.search(r"Again: +(.*)", said)
        assert again
        self.assertRegex(self.sh(again[1], 1, MISUSE="1"), broken)


class Libraft(ExampleTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(os.environ.get("LIBRAFT_EXAMPLE"), "libraft")
        self.command = shlex.quote(os.path.abspath(os.environ["LIBRAFT_EXAMPLE"]))

    def test_reads_behind_a_barrier_are_linearizable(self) -> None:
        self.assertRegex(self.holds(300), r"gives +linearizable")

    def test_a_read_without_a_barrier_is_stale(self) -> None:
        self.misuse_breaks("model")

    def test_the_library_mishandles_a_failed_write(self) -> None:
        self.start(f"env FAILED_WRITES=1 CAUSALCHECK_SEED=1 CAUSALCHECK_RUNS=300 {self.command}")  # shrinking would take a minute
        self.wait_until(lambda: " breaks: " in self.read("said"))

    def test_the_library_loses_a_write_without_the_workaround(self) -> None:
        [kept] = EXAMPLES.glob("libraft/causalcheck-corpus/*/*.json")
        self.assertIn("model breaks: ", self.sh(self.command, 1, NO_WORKAROUND="1", CAUSALCHECK_REPLAY=str(kept)))
        self.sh(self.command, CAUSALCHECK_REPLAY=str(kept))


class Yjs(ExampleTest):
    command = "node --test yjs.test.mjs"

    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node") and (EXAMPLES / "yjs/node_modules/yjs").exists(), "node with yjs")
        shutil.copy(EXAMPLES / "yjs/yjs.test.mjs", self.folder)
        (self.folder / "node_modules").symlink_to(EXAMPLES / "yjs/node_modules")

    def test_a_new_client_id_at_each_start_converges(self) -> None:
        self.assertRegex(self.holds(100), r"gives +eventual")

    def test_a_fixed_client_id_corrupts_the_document(self) -> None:
        # Two updates with one id make the replicas differ, lose the second write, or move a value to another key.
        self.misuse_breaks("convergence|no-lost-writes|model")
