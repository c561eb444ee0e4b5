"""The examples of logs and of operations hold, and break with the mistake that each describes."""

import os
import shlex
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

EXAMPLES = SOURCE / "examples"


class Examples(ProgramTest):
    def test_sqlite_needs_its_migration_in_a_transaction(self) -> None:
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")
        shutil.copy(EXAMPLES / "api/people.py", self.folder)
        self.assertRegex(self.sh("causalcheck fuzz 'exec:python3 -B people.py' --seed 1 --runs 12 --events 20"), "faults .*power-loss")
        self.sh(f"causalcheck fuzz 'exec:python3 -B people.py unguarded' --seed 1 --runs 500 {FIND_ONLY}", 1)

    def test_a_write_ahead_log_syncs_a_segment_before_the_next(self) -> None:
        command = f"CAUSALCHECK_SEED=1 {shlex.quote(os.environ['WAL_EXAMPLE'])}"
        self.assertRegex(self.sh(command, CAUSALCHECK_RUNS="20"), "faults .*power-loss")
        self.assertIn(" breaks: ", self.sh(command, 1, NO_SYNC_AT_ROLL="1", CAUSALCHECK_RUNS="1000"))

    def test_baerly_needs_its_condition_and_no_cache(self) -> None:
        self.needs(shutil.which("node") and (EXAMPLES / "s3/baerly/node_modules").exists(), "node with baerly-storage")
        shutil.copy(EXAMPLES / "s3/baerly/baerly.test.mjs", self.folder)
        (self.folder / "node_modules").symlink_to(EXAMPLES / "s3/baerly/node_modules")
        command = "CAUSALCHECK_SEED=1 node --test baerly.test.mjs"
        said = self.sh(command, CAUSALCHECK_RUNS="8")
        for guarantee in "no-lost-writes", "read-your-writes", "monotonic-reads", "causal":
            self.assertRegex(said, f"checked .*{guarantee}")
        self.assertIn("no-lost-writes breaks", self.sh(command, 1, MISUSE="proxy", CAUSALCHECK_RUNS="200"))
