"""A store with the option `folder` changes no file that is older than the test, whatever its verbs are."""

import json
import os
import shutil

from tests.compiled import built
from tests.program import FIND_ONLY, SOURCE, ProgramTest

MINE = '["private-1", "private-2"]\n'
# A correct queue in its folder. It also runs the statement in ON_OPEN, ON_CALL or ON_CLOSE.
QUEUE = """
import collections, json, os
from causalcheck.api import serve
def make(env):
    size = env.draw("size", [1, 2])
    def stray(when): exec(os.environ.get(when, ""), {"os": os, "size": size, "folder": env.folder})
    path = env.folder + "/jobs"
    jobs = collections.deque(json.load(open(path)) if os.path.exists(path) else [])
    def saving(call):
        def saved(*arguments):
            stray("ON_CALL")
            result = call(*arguments)
            with open(path + ".new", "w") as file: json.dump(list(jobs), file)
            os.rename(path + ".new", path)
            return result
        return saved
    stray("ON_OPEN")
    return {"enqueue": saving(jobs.append), "dequeue": saving(lambda: jobs.popleft() if jobs else None), "close": lambda: stray("ON_CLOSE")}
serve(make, folder=True)
"""


class UsersFilesTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}
        self.write("queue_table.py", QUEUE)
        (self.folder / "mine").mkdir()
        self.write("mine/jobs.json", MINE)

    def fuzz(self, code: int, flags: str = "--runs 3 --faults none", **variables: str) -> str:
        return self.sh(f"causalcheck fuzz 'exec:python3 -S queue_table.py' --seed 1 --events 12 {FIND_ONLY} {flags}", code, **variables)

    def expect_stop(self, name: str, flags: str = "--runs 3", **variables: str) -> None:
        before = self.sh("cksum mine/*")
        self.assertIn(f"tried to change {self.folder.resolve()}/{name},", self.fuzz(4, flags, **variables))
        self.assertEqual(self.sh("cksum mine/*"), before)


class Stops(UsersFilesTest):
    def test_each_way_to_change_a_file(self) -> None:
        for statement in ("open('mine/jobs.json', 'w')", "open('mine/jobs.json', 'a')", "open('mine/jobs.json', 'r+')",
                          "os.remove('mine/jobs.json')", "os.truncate('mine/jobs.json', 0)", "os.rename('mine/jobs.json', folder + '/x')",
                          "open('new', 'w'); os.rename('new', 'mine/jobs.json')", "os.system('echo >mine/jobs.json')",
                          "os.symlink(os.path.abspath('mine/jobs.json'), folder + '/x'); open(folder + '/x', 'w')"):
            with self.subTest(statement):
                self.expect_stop("mine/jobs.json", ON_OPEN=statement)
        self.expect_stop("mine", ON_OPEN="os.rename('mine', 'other')")

    def test_at_any_moment_and_with_any_choice(self) -> None:
        write = "open('mine/jobs.json', 'w')"
        self.expect_stop("mine/jobs.json", ON_CLOSE=write)
        for faults in "none", "crash":
            self.expect_stop("mine/jobs.json", f"--runs 40 --faults {faults}", ON_CALL=f"size == 2 and {write}")

    def test_also_if_the_store_ignores_the_error(self) -> None:
        self.expect_stop("mine/jobs.json", ON_CALL="try: os.remove('mine/jobs.json')\nexcept OSError: pass")

    def test_a_write_ahead_log_is_no_log(self) -> None:
        self.write("mine/wal.log", MINE)
        self.expect_stop("mine/wal.log", ON_OPEN="open('mine/wal.log').read(); open('mine/wal.log', 'a')")
        self.write("mine/wal.log", "\0\1")
        self.expect_stop("mine/wal.log", ON_OPEN="open('mine/wal.log', 'a')")


class Passes(UsersFilesTest):
    def test_logs_caches_devices_and_new_files(self) -> None:
        names = ["debug.log", "__pycache__/a.pyc", "store.gcda", ".coverage", "server.pid"]
        (self.folder / "__pycache__").mkdir()
        for name in names:
            self.write(name, "old\n")
        self.fuzz(0, ON_OPEN=f"open('mine/jobs.json').read()\nfor name in {[*names, '/dev/null', '/dev/stderr', 'new']}: open(name, 'a').write('x')")
        self.assertIn("x", self.read("debug.log"))

    def test_what_the_user_lists(self) -> None:
        write = "open('mine/jobs.json', 'a')"
        for listed in "mine", "missing:mine/jobs.json":
            self.fuzz(0, ON_OPEN=write, CAUSALCHECK_WRITABLE=listed)
        (self.folder / "min").mkdir()
        self.expect_stop("mine/jobs.json", ON_OPEN=write, CAUSALCHECK_WRITABLE="min:")


class Languages(UsersFilesTest):
    """No library opens a store in a folder before the guard is there."""

    def expect_wait(self, program: str) -> None:
        self.write("hello", '{"id":1,"op":"hello","session":0,"deadline_ms":60000,"protocol":1}\n')
        for unguarded, member in ("1", "needs_guard"), ("", "verbs"):
            said = self.sh(f"{program} folder none put get <hello 2>errors", CAUSALCHECK_FOLDER=str(self.folder), CAUSALCHECK_UNGUARDED=unguarded)
            self.assertIn(member, json.loads(said.splitlines()[0])["api"])

    def test_node(self) -> None:
        self.needs(shutil.which("node"), "node")
        self.expect_wait(f"node {SOURCE}/tests/matrix/store.js")

    def test_cpp(self) -> None:
        if "MATRIX_STORE" not in os.environ:
            self.skipTest("a build with a sanitizer has no store of the matrix")
        self.expect_wait(os.environ["MATRIX_STORE"])

    def test_go(self) -> None:
        self.needs(shutil.which("go"), "go")
        self.expect_wait(built("tests/matrix/go"))

    def test_rust(self) -> None:
        self.needs(shutil.which("cargo"), "cargo")
        self.expect_wait(built("tests/matrix/rust"))
