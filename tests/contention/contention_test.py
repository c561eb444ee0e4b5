"""Bursts, `concurrent_close` and `stable_results`, in each language.

The stores beside this file take the name of a bug:
  loses-update       every 400th increment of a store lets go of its lock for 5 ms. Short runs never make so many
  exits, deadlocks   an increment that comes meanwhile ends the process, or never returns
  reads-after-close  a closed store finds no keys, and raises no error
  reuses-buffer      get returns the same buffer each time
  reuses-row         the generator of entries yields the same buffer each time
"""

import json
import os
import shlex
import shutil

from tests.compiled import built
from tests.program import FIND_ONLY, SOURCE, ProgramTest
from tests.runners.journey import line_after

HERE = SOURCE / "tests/contention"


def call(client, verb, *args, **more):
    return {"invoke": verb, "client": client, "args": list(args), **more}


class Language(ProgramTest):
    def setUp(self):
        super().setUp()
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")

    def program(self):
        return ["python3", str(HERE / "store.py")]

    def backend(self, bug):
        return "exec:" + shlex.join([*self.program(), bug])

    def fuzz(self, bug, flags, code):
        return self.result(f"fuzz {shlex.quote(self.backend(bug))} --seed 1 --jobs 1 --claim linearizable {flags}", code)

    def replay(self, bug, script, code, flags=""):
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": self.backend(bug), "script": script}))
        return self.sh(f"causalcheck replay plan.json {flags}", code)


class Python(Language):
    def test_the_control_holds_and_meets_all_three(self):
        result = self.fuzz("none", "--runs 120", 0)
        self.assertGreater(result["decided"]["methods"]["close.whileBusy"], 0)
        self.assertGreater(result["decided"]["methods"]["get"], 2000)
        self.assertNotIn("undecided", [one["id"] for one in result["not_tested"]])

    def test_a_burst_finds_a_rare_race_and_is_kept_as_a_burst(self):
        found = self.fuzz("loses-update", "--runs 2000 --shrink-time 2m --shrink-runs 200", 1)["violations"][0]
        script = json.loads(self.read(f"{found['shrunk']['artifact']}/plan.json"))["script"]
        self.assertGreater(sum(entry.get("burst", 0) for entry in script), 400, script)
        self.assertLessEqual(len(script), 8, script)
        self.assertRegex(found["notes"][0], r"^in a burst, [A-D] calls .* times over$")
        said = self.sh(f"causalcheck replay {found['shrunk']['artifact']}", 1)
        self.assertLess(len(said.splitlines()), 50, said)

    def test_a_wrong_result_of_a_closed_store_breaks(self):
        found = self.fuzz("reads-after-close", "--runs 400", 1)["violations"][0]
        script = json.loads(self.read(f"{found['shrunk']['artifact']}/plan.json"))["script"]
        self.assertCountEqual([entry["invoke"] for entry in script], ["put", "close.whileBusy", "get"])

    def test_a_result_that_changes_breaks(self):
        found = self.fuzz("reuses-buffer", "--runs 100", 1)["violations"][0]
        self.assertIn("an earlier result of get has changed from", self.sh(f"causalcheck replay {found['shrunk']['artifact']}", 1))

    def test_neither_is_demanded_without_its_word(self):
        self.env["UNDECLARED"] = "1"
        self.fuzz("reads-after-close", "--runs 50", 0)
        self.replay("reuses-buffer", [call("A", "put", "a", "v1"), call("A", "put", "b", "v2"), call("A", "get", "a"), call("A", "get", "b")], 0)


class Node(Python):
    def program(self):
        self.needs(shutil.which("node"), "node")
        return ["node", str(HERE / "store.js")]


class Cpp(Python):
    def program(self):
        return [os.environ["CONTENTION_STORE"]]


class Go(Python):
    def program(self):
        self.needs(shutil.which("go"), "go")
        return [built("tests/contention/go")]


class Rust(Python):
    def program(self):
        self.needs(shutil.which("cargo"), "cargo")
        return [built("tests/contention/rust")]

    test_a_result_that_changes_breaks = None  # its results are owned


class OneCore(Language):
    def test_threads_that_only_take_turns_leave_narrow_races_untested(self):
        for language, is_untested in (Go, True), (Node, False):
            with self.subTest(language.__name__):
                program = ["taskset", "-c", str(min(os.sched_getaffinity(0))), *language.program(self)]
                self.program = lambda program=program: program
                lines = {one["id"] for one in self.fuzz("none", "--runs 60", 0)["not_tested"]}
                self.assertEqual("narrow-races" in lines, is_untested, lines)


class OtherDeletes(Language):
    def test_remove_and_take_also_shrink_a_store(self):
        self.write("store.py", """
import sys
from causalcheck import api
def make(env):
    rows, peak = {}, [0]
    def take(key):
        peak[0] = max(peak[0], len(rows))
        if sys.argv[2] == "drops" and peak[0] > 60 and 0 < 4 * len(rows) < peak[0]: rows.popitem()
        return rows.pop(key, None)
    return {"put": rows.__setitem__, "get": rows.get, sys.argv[1]: take if sys.argv[1] == "take" else lambda key: take(key) is not None}
api.serve(make, disposable=True)
""")
        for verb in "remove", "take":
            for bug, code in ("none", 0), ("drops", 1):
                with self.subTest(f"{verb} {bug}"):
                    self.result(f"fuzz 'exec:python3 store.py {verb} {bug}' --seed 1 --runs 300 --jobs 1 {FIND_ONLY}", code)


class Generators(Language):
    def test_a_row_that_changes_breaks(self):
        script = [call("A", "put", "a", "v1"), call("A", "put", "b", "v2"), call("A", "entries"), call("A", "get", "a")]
        for program in self.program(), Node.program(self):
            with self.subTest(program[0]):
                self.program = lambda program=program: program
                self.replay("none", script, 0)
                self.assertIn("an earlier result of entries has changed", self.replay("reuses-row", script, 1))


class Maintenance(Language):
    def test_a_write_that_only_memory_keeps_shows_after_a_reopening(self):
        self.write("store.py", """
import json, os, sys, threading, time
from causalcheck import api
def make(env):
    path, lock, puts = env.folder + "/rows", threading.Lock(), [0]
    rows = json.load(open(path)) if os.path.exists(path) else {}
    log = dict(rows)
    def put(key, value):
        with lock: rows[key] = log[key] = value; puts[0] += 1
    def maintain():
        with lock: copy, before = dict(rows), puts[0]
        time.sleep(0.003)
        with lock:  # few short runs have so many puts in so short a time
            if sys.argv[1] == "drops" and puts[0] > before + 8: log.clear(); log.update(copy)
    def close():
        with open(path, "w") as file: json.dump(log, file)
    return {"put": put, "get": rows.get, "maintain": maintain, "close": close, "contract": {"persistent": True}}
api.serve(make, threads=True, disposable=True)
""")
        bursts = f"--kind burst --seed 1 --jobs 1 {FIND_ONLY} --runs"
        self.result(f"fuzz 'exec:python3 store.py keeps' {bursts} 20")
        self.result(f"fuzz 'exec:python3 store.py drops' {bursts} 500", 1)


class KeptFailures(Language):
    """A kept failure that can no longer show its bug must not print `passes now`."""

    def test_a_missing_promise_is_named(self):
        self.needs(shutil.which("pytest"), "pytest")
        store = (HERE / "store.py").read_text().replace("BUG = sys.argv[1]", 'BUG = os.environ["BUG"]').partition("api.serve")[0]
        for bug, why in ("reuses-buffer", "it failed with stable_results"), ("reads-after-close", "concurrent_close in the contract"):
            with self.subTest(bug):
                self.write("test_it.py", store + "from causalcheck.testing import store_test\n"
                           "@store_test(threads=True, disposable=True, runs=400)\ndef test_it(env): return make(env)\n")
                self.sh(line_after("Keep", self.sh("rm -rf causalcheck-*; pytest -s", 1, BUG=bug)))
                said = self.sh("pytest -s || true", BUG=bug, UNDECLARED="1", CAUSALCHECK_RUNS="30")
                self.assertIn(why, said)
                self.assertNotIn("passes now", said)
                self.assertIn("passes now", self.sh("pytest -s", BUG="none", CAUSALCHECK_RUNS="30"))


class Scripts(Language):
    LOOPS = (call("A", "increment", "a", 1, burst=4000), call("B", "increment", "a", 1, burst=4000))

    def test_an_exit_in_a_burst_breaks(self):
        self.assertIn("the run breaks", self.replay("exits", self.LOOPS, 1))

    def test_a_deadlock_in_a_burst_is_a_hang(self):
        self.assertIn("did not return", self.replay("deadlocks", self.LOOPS, 2, "--call-timeout 1s --times 1"))

    def test_each_round_writes_new_values(self):
        script = [call("A", "put", "a", "v1", burst=50), call("A", "close.whileBusy"), call("A", "get", "a")]
        self.assertIn('returned nothing instead of "v100048"', self.replay("reads-after-close", script, 1))

    def test_what_a_burst_cannot_do_is_refused(self):
        for script, why in (([call("A", "snapshot", handle=1, burst=2)], "cannot be in a burst"),
                            ([*self.LOOPS, {"inject": "pause"}], "without faults"),
                            ([call("A", "get", "a", burst=100_001)], "at most 100000 calls")):
            with self.subTest(why):
                self.assertIn(why, self.replay("none", script, 3))

    def test_a_store_that_cannot_be_closed_while_busy_says_so(self):
        self.write("store.py", (HERE / "store.py").read_text().replace("threads=True", "threads=False"))
        said = self.sh(f"causalcheck fuzz 'exec:python3 store.py none' --seed 1 --runs 20 {FIND_ONLY}")
        self.assertRegex(said, "not tested +concurrent_close: that needs a disposable map whose calls overlap")
