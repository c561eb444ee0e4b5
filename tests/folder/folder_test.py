"""A store in a folder: its failures as findings, clean restarts, locks, and the libraries."""

import shutil

from tests.folder.folder_tests import FolderTest, store
from tests.program import SOURCE

NODE_STORE = """
const fs = require('node:fs');
const {serveFolder} = require('%s/libraries/node');
serveFolder(async (folder) => {
  console.log('opening');
  const path = `${folder}/log`, log = fs.openSync(path, 'a+');
  const lines = fs.readFileSync(path, 'utf8').split('\\n');
  lines.pop();  // half a line, if any
  fs.ftruncateSync(log, lines.reduce((size, line) => size + Buffer.byteLength(line) + 1, 0));
  const values = new Map(lines.map((line) => JSON.parse(line)));
  return {
    put(key, value) {
      fs.writeSync(log, JSON.stringify([key, value]) + '\\n');
      if (process.argv[2] !== 'unsynced') fs.fsyncSync(log);
      values.set(key, value);
    },
    get: (key) => values.get(key),
  };
});
"""

OWN_RESTART = """
from causalcheck import serve
class Store(dict):
    def put(self, key, value): self[key] = value
    def crash(self, node): pass
    def restart(self, node):
        if self: raise OSError("torn record")
serve(Store())
"""

FIXED_LOCK = """
import fcntl
from causalcheck import serve
lock = open("LOCK", "w")
fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
class Store(dict):
    def put(self, key, value): self[key] = value
serve(Store())
"""


class Failures(FolderTest):
    def expect_finding(self, backend: str, flags: str, sentence: str) -> None:
        # With one client no calls overlap, so the replay takes the same course.
        result = self.fuzz(backend, f"{flags} --clients 1", 1)
        (failure,) = [one for one in result["violations"] if one["guarantee"] == "availability"]
        self.assertRegex(failure["sentence"], sentence)
        self.assertRegex(self.sh(f"causalcheck check {failure['artifact']}/history.jsonl", 1), sentence)
        self.assertRegex(self.sh(f"causalcheck replay {failure['artifact']} --times 1", 1), sentence)

    def test_a_store_that_does_not_open_again(self) -> None:
        self.expect_finding(store("Failing does-not-open"), "--faults crash", "did not open again after a crash.*torn record")

    def test_a_store_that_opens_and_cannot_be_read(self) -> None:
        result = self.result(f"fuzz {store('Failing unreadable')} --faults crash --seed 1 --events 4 --shrink-time 0", 1)
        self.assertRegex(self.sentence(result), "can no longer be read.*checksum mismatch")

    def test_a_store_that_crashes(self) -> None:
        self.expect_finding(store("Failing segfault"), "", "the store crashed: it was ended by signal 11")

    def test_a_store_that_deadlocks(self) -> None:
        self.expect_finding(store("Failing deadlock"), "", "the store deadlocked.*commit")

    def test_a_slow_store_is_not_deadlocked(self) -> None:
        self.fuzz(store("Failing slow"), "", 0, runs=1)

    def test_a_store_that_is_killed_from_outside_is_not_accused(self) -> None:
        self.assertIn("went down without an injected fault", self.fuzz(store("Failing out-of-memory"), "", 2, runs=1)["why"])

    def test_an_adapter_whose_own_restart_fails(self) -> None:
        self.write("own.py", OWN_RESTART)
        self.expect_finding("'exec:python3 -B own.py'", "--faults crash", "did not open again after a crash.*torn record")


class Restarts(FolderTest):
    def test_a_store_with_close_is_restarted_cleanly_without_faults(self) -> None:
        self.fuzz(store("Buffering"), "", 0, runs=6)
        self.fuzz(store("Buffering forgets"), "", 1)

    def test_recovery_is_not_tested_until_the_store_is_killed(self) -> None:
        for flags, is_listed in (("", True), ("--faults crash", False)):
            untested = [one["id"] for one in self.fuzz(store("Log"), flags, 0)["not_tested"]]
            self.assertEqual("recovery" in untested, is_listed)

    def test_a_daemon_of_the_store_is_killed_with_it(self) -> None:
        self.fuzz(store("Locking daemon"), "--faults crash", 0, runs=2)

    def test_doctor_accepts_a_store_that_locks_its_folder(self) -> None:
        checks = "--check two-backends-do-not-meet --check crash-kills"
        self.assertRegex(self.sh(f"causalcheck doctor {store('Locking')} {checks}"), r"two-backends-do-not-meet +passed")
        self.write("fixed.py", FIXED_LOCK)
        self.assertIn("a second copy did not start", self.sh(f"causalcheck doctor 'exec:python3 -B fixed.py' {checks}"))

    def test_node(self) -> None:
        self.needs(shutil.which("node"), "node")
        self.write("store.js", NODE_STORE % SOURCE)
        self.fuzz("'exec:node store.js'", "--faults power-loss", 0, runs=2)
        self.fuzz("'exec:node store.js unsynced'", "--faults power-loss", 1)
