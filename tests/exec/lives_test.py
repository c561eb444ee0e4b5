"""Bugs that only an old, full store shows, each with its control: how they are found, shrunk and told apart."""

import json

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

# A sorted store. In a folder it keeps a log, which it rewrites in `maintain`.
TREE = """
import itertools, json, os, sys
from causalcheck.api import serve
WORDS = sys.argv[1:]
def is_unlucky():  # in two runs of three, in whichever process they are
    with open("runs", "a") as file: return file.write(".") and file.tell() % 3 != 0
def make(env):
    is_tiny = [env.draw(name, [4096, 64, 512, 1024, 0]) for name in ("page", "cache", "file", "level")] == [64] * 4
    is_buggy = "flaky" not in WORDS or is_unlucky()
    rows, puts, log = {}, [0], None
    def has(bug): return bug in WORDS and is_buggy
    def apply(steps):
        for op, key, *value in steps:
            puts[0] += op == "put"
            if op == "put": rows[key] = value[0]
            else: rows.pop(key, None)
    if "folder" in WORDS:
        log = open(env.folder + "/log", "a+b", buffering=0)
        log.seek(0)
        lines = [line for line in log.read().split(b"\\n") if line.endswith(b";")]
        for line in lines: apply(json.loads(line[:-1]))
        if has("recovery") and puts[0] > 1500 and not os.path.exists(env.folder + "/closed"): rows.pop(max(rows), None)
        if os.path.exists(env.folder + "/closed"): os.remove(env.folder + "/closed")
    def write(steps, bug=None):
        if "limit" in WORDS and len(steps) > 1000: raise Exception("the batch is too big")
        if "fills" in WORDS and puts[0] > 900: raise Exception("MDB_MAP_FULL: Environment mapsize limit reached")
        if "splits" in WORDS and puts[0] > 900: raise Exception("the page cannot be split")
        before = sorted(rows) if has(bug) else []
        if log: log.write(b"\\n" + json.dumps(steps).encode() + b";")
        apply(steps)
        runs = [list(keys) for _, keys in itertools.groupby(before, rows.__contains__)]
        for kept, gone in zip(runs, runs[1:]):  # a node that is emptied takes a row of its left sibling along
            if len(gone) >= 20 and gone[0] not in rows: del rows[kept[-1]]
        if has("tiny") and is_tiny and puts[0] > 1500 or has("large") and len(rows) > 4000: rows.pop(min(rows, default=None), None)
    def inside(of, r): return sorted(key for key in of if r.get("gte", "") <= key < r.get("lt", "~"))
    def delete_range(r):
        keys = inside(rows, r)
        write([("delete", key) for key in keys[has("range") and puts[0] > 1500 and 1 < len(keys) < 20 < len(rows) // 5:]])
    def begin():
        steps = []
        return {"put": lambda key, value: steps.append(("put", key, value)), "delete": lambda key: steps.append(("delete", key)),
                "commit": lambda: write(steps, "commit"), "rollback": lambda: None}
    def snapshot():
        copy, born = dict(rows), puts[0]
        return {"get": lambda key: (rows if has("snapshot") and puts[0] - born > 1200 else copy).get(key), "close": lambda: None}
    def maintain():
        if has("rewrite") and puts[0] > 800:  # a crash in between leaves an empty log
            log.truncate(0)
            log.write(b"\\n" + json.dumps([("put", *row) for row in rows.items()]).encode() + b";")
        if has("few") and len(rows) == 3: del rows[max(rows)]
        if has("many") and len(rows) > 18: rows[min(rows)] = "stale"
    def close():
        if log: log.close(), open(env.folder + "/closed", "w").close()
    return {"put": lambda key, value: write([("put", key, value)]), "get": rows.get, "delete": lambda key: write([("delete", key)]),
            "batch": lambda steps: write(steps, "batch"), "scan": lambda r: [(key, rows[key]) for key in inside(rows, r)],
            "delete_range": delete_range, "begin": begin, "snapshot": snapshot, "maintain": maintain, "close": close,
            "contract": {"keys": ["plain"], "ranges": ["gte", "lt"], "evicts": False}}
serve(make, **{"folder" if "folder" in WORDS else "disposable": True})
"""

# A file for each key, with a checksum. The verb that the argument names does not verify it.
FILES = """
import os, sys, zlib
from causalcheck.api import serve
def make(env):
    def load(key, verb):
        if not os.path.exists(f"{env.folder}/{key}"): return None
        with open(f"{env.folder}/{key}", "rb") as file: data = file.read()
        if verb != sys.argv[1] and zlib.crc32(b"." + data[4:]).to_bytes(4, "big") != data[:4]: raise ValueError("damaged")
        return data[4:].decode(errors="replace")
    def put(key, value):
        with open(f"{env.folder}/{key}", "wb") as file: file.write(zlib.crc32(b"." + value.encode()).to_bytes(4, "big") + value.encode())
    def maintain():
        for key in os.listdir(env.folder): put(key, load(key, "maintain"))
    return {"put": put, "get": lambda key: load(key, "get"), "append": lambda key, text: put(key, (load(key, "append") or "") + text),
            "maintain": maintain, "close": lambda: None, "contract": {"keys": ["plain"]}}
serve(make, folder=True)
"""

LIVES = "--kind soak --seed 1 --runs"


class LifeTest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONPYCACHEPREFIX": str(self.folder), "PYTHONDONTWRITEBYTECODE": ""}
        self.write("tree.py", TREE)
        self.write("files.py", FILES)

    def fuzz(self, store, flags, code):
        how = "--confirm-time 0" if UNTIMED in flags else FIND_ONLY
        result = self.result(f"fuzz 'exec:python3 -S {store}' --jobs 1 {flags} {how}", code)
        return result["violations"]


class Lives(LifeTest):
    def test_a_store_of_fixed_size_may_say_that_it_is_full(self):
        self.assertEqual(self.fuzz("tree.py fills", f"{LIVES} 1", 0), [])
        self.fuzz("tree.py splits", f"{LIVES} 1", 1)
    def test_the_correct_store_holds(self):
        self.fuzz("tree.py folder", "--seed 1 --runs 24 --faults none", 0)  # it never syncs
        self.fuzz("tree.py", "--seed 1 --runs 110", 0)

    def test_bugs_of_an_old_store_are_found(self):
        for bug in ("batch", "commit", "range", "snapshot", "tiny"):
            with self.subTest(bug):
                self.fuzz(f"tree.py folder {bug}", f"{LIVES} 20", 1)

    def test_an_ordered_store_in_memory_gets_old_too(self):
        self.fuzz("tree.py range", f"{LIVES} 20", 1)

    def test_some_lives_are_larger(self):
        self.fuzz("tree.py folder large", f"{LIVES} 40", 1)

    def test_a_store_may_refuse_a_larger_write_than_was_tried(self):
        for count, code in (1100, 1), (1300, 0):
            steps = [{"op": "put", "key": f"k{i}", "value": "v"} for i in range(count)]
            script = [{"invoke": "batch", "args": [steps]}, {"invoke": "put", "args": ["a", "v"]}, {"invoke": "get", "args": ["a"]}]
            plan = {"format": "causalcheck-plan", "version": 2, "backend": "exec:python3 -S tree.py limit", "store": "disposable"}
            self.write("plan.json", json.dumps({**plan, "script": script}))
            self.sh("causalcheck replay plan.json --times 1", code)


class Faults(LifeTest):
    def test_an_old_store_crashes(self):
        self.fuzz("tree.py folder", f"--faults crash {LIVES} 2", 0)
        self.fuzz("tree.py folder recovery", f"--faults crash {LIVES} 20", 1)

    def test_images_are_taken_of_an_old_store(self):
        seeds = "--faults crash --kind crash-images --seed 1"
        # With --events, no store gets old.
        for store, chosen in ("tree.py folder rewrite", "--events 100 --runs 3"), ("tree.py folder", "--runs 4"):
            self.sh(f"causalcheck fuzz 'exec:python3 -S {store}' --jobs 1 {seeds} {chosen} --json >result || [ $? = 2 ]")  # no run is cut
            result = json.loads(self.read("result"))
            self.assertEqual(result["violations"], [])
            self.assertGreater(result["faults"]["crash"]["images"], 0)
        self.fuzz("tree.py folder rewrite", f"{seeds} --runs 60", 1)

    def test_verbs_that_never_met_a_fault_are_named(self):
        result = self.result(f"fuzz 'exec:python3 -S tree.py folder' --faults crash --seed 1 --runs 3 --events 8 {FIND_ONLY}")
        met = result["decided"]["after_faults"]["crash"]
        unmet = [verb for verb in ("batch", "begin", "delete", "deleteRange", "get", "maintain", "put", "scan", "snapshot") if verb not in met]
        self.assertGreater(met["get"], 0)
        line = next(one["text"] for one in result["not_tested"] if one["id"] == "never-met")
        self.assertIn(f": {', '.join(unmet[:6])} after crash", line)

    def test_the_page_of_a_power_loss_shows_the_lost_writes(self):
        found = self.fuzz("tree.py folder", f"--faults power-loss --seed 1 --runs 20 {UNTIMED}", 1)[0]  # it never syncs
        for folder in found["artifact"], found["shrunk"]["artifact"]:
            calls = json.loads(self.read(f"{folder}/power-losses.json"))[-1]["calls"]
            self.assertLessEqual({call["fate"] for call in calls if call["call"] == "write"} - {"kept"}, {"lost", "torn", "file-lost"})
            self.assertRegex(self.read(f"{folder}/report.html"), r'(?s)<th scope="col">log</th>.*<td>write \d+ bytes at 0: .*<strong>')
        self.assertIn('<section id="disk"', self.sh(f"causalcheck report {found['artifact']} --output -", 1))

    def test_it_tells_two_files_of_one_name_apart(self):
        self.write("renames.py", """
import json, os
from causalcheck.api import serve
def make(env):
    rows = json.load(open(env.folder + "/row")) if os.path.exists(env.folder + "/row") else {}
    def put(key, value):
        rows[key] = value
        with open(env.folder + "/new", "w") as file: json.dump(rows, file); file.flush(); os.fsync(file.fileno())
        os.rename(env.folder + "/new", env.folder + "/row")
    return {"put": put, "get": rows.get}
serve(make, folder=True)
""")
        found = self.fuzz("renames.py", "--faults power-loss --vary none --seed 1 --runs 60", 1)[0]
        calls = json.loads(self.read(f"{found['artifact']}/power-losses.json"))[0]["calls"]
        writes = [(call["file"], call["fate"]) for call in calls if call["call"] == "write"]
        self.assertGreater(len(writes), 1)
        self.assertLessEqual(set(writes), {("new", "synced"), ("new", "removed")})

    def test_crash_images_tear_a_synchronous_write(self):
        self.write("dsync.py", """
import json, os, sys
from causalcheck.api import serve
def make(env):
    file = os.open(env.folder + "/log", os.O_RDWR | os.O_CREAT | os.O_DSYNC)
    os.fsync(os.open(env.folder, os.O_RDONLY))
    log = os.read(file, 1 << 30)
    if sys.argv[1] == "right": os.ftruncate(file, len(log := log[:log.rfind(b"\\n") + 1]))
    rows = dict(map(json.loads, log.splitlines()))
    def put(key, value):
        os.pwrite(file, json.dumps([key, value]).encode() + b"\\n", os.fstat(file).st_size)
        rows[key] = value
    return {"put": put, "get": rows.get, "close": lambda: os.close(file), "contract": {"evicts": False}}
serve(make, folder=True)
""")
        for seed in 1, 2, 3:
            flags = f"--faults power-loss --vary keys --kind crash-images --seed {seed} --runs 1"
            self.assertRegex(self.fuzz("dsync.py wrong", flags, 1)[0]["counterexample"], "killed during pwrite64 of log")
        self.fuzz("dsync.py right", flags, 0)

    def test_only_a_large_store_may_be_slow(self):
        self.write("slow.py", "import time\nfrom causalcheck.api import serve\n"
                              "serve(lambda env: {'put': lambda key, _: key == 'a' and time.sleep(60), 'get': {}.get}, folder=True)")
        for keys, code in (600, 2), (6, 1):
            script = [{"invoke": "put", "args": [key, "v1"]} for key in [*map(str, range(keys)), "a"]]
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:python3 slow.py", "script": script}))
            self.assertIn("hung and was killed", self.sh("causalcheck replay plan.json --call-timeout 1s --times 1", code))

    def test_writes_and_maintenance_meet_a_damaged_file(self):
        flags = "--faults corruption --seed 1 --kind map --events 12 --runs"  # images are only read
        self.fuzz("files.py none", f"{flags} 8", 0)
        for verb in ("append", "maintain"):
            with self.subTest(verb):
                self.assertEqual(self.fuzz(f"files.py {verb}", f"{flags} 400", 1)[0]["guarantee"], "model")


class LongFailures(LifeTest):
    def shrunk(self, words):
        (found,) = self.fuzz(f"tree.py {words}", f"{LIVES} 20 {UNTIMED} --shrink-runs 400", 1)
        calls = found["counterexample"].split("\n\n")[1].splitlines()
        self.assertLessEqual(max(map(len, calls)), 120, calls)
        return found["shrunk"]["calls"], calls

    def test_a_life_shrinks_to_a_count_of_puts(self):
        count, calls = self.shrunk("snapshot")
        self.assertEqual(count, 1203, calls)
        self.assertLessEqual(len(calls), 4, calls)

    def test_so_does_one_that_fails_in_two_replays_of_three(self):
        count, calls = self.shrunk("batch flaky")
        self.assertLess(count, 40, calls)

    def test_a_cause_does_not_hide_another_of_its_verb(self):
        found = self.fuzz("tree.py few many", "--seed 1 --runs 200 --keep-going", 1)
        self.assertEqual(["stale" in one["counterexample"] for one in found].count(True), 1)
        self.assertEqual(len(found), 2)

    def test_the_fingerprint_of_a_small_store_accepts_a_large_one(self):
        (found,) = self.fuzz("tree.py few", "--seed 1 --runs 200 --keep-going", 1)
        self.write("known", f"{found['fingerprint']} 2999-01-01 compaction\n")
        self.fuzz("tree.py many", "--seed 1 --runs 40 --known known", 0)
        self.fuzz("tree.py many", "--seed 1 --runs 40", 1)
