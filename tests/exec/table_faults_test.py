"""Bugs of tables that only a verb and a fault together show, each with its control."""

import importlib.util
import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

FIXED = f"--seed 1 --jobs 1 --out out {FIND_ONLY}"

# One file with a checksum, replaced by each write. Values are numbers, so that every run is a script.
FILE = """
import hashlib, json, os, sys
from causalcheck.api import serve
def make(env):
    path = env.folder + "/rows"
    def load(verifies=True):
        if not os.path.exists(path): return {}
        with open(path, "rb") as file: data = file.read()
        if verifies and hashlib.md5(data[16:]).digest() != data[:16]: raise ValueError("damaged")
        return json.loads(data[16:])
    def save(pairs):
        data = json.dumps(load() | dict(pairs)).encode()
        with open(path + "~", "wb") as file: file.write(hashlib.md5(data).digest() + data)
        os.rename(path + "~", path)
    def put_many(pairs):
        for part in [[pair] for pair in pairs] if len(pairs) > {"torn": 0, "spills": 12}.get(sys.argv[1], 1e9) else [pairs]: save(part)
    return {"put": lambda key, value: save([(key, value)]), "get": lambda key: load().get(key), "put_many": put_many,
            "entries": lambda: load(sys.argv[1] != "unverified").items(),
            "contract": {"values": "number", "keys": ["plain"], "atomic": True}}
serve(make, folder=True)
"""

# A log of numbers. Only with the option `lax` does it ignore a failed write, or forget what it reads after 190 keys.
OPTIONAL = """
import json, os, sys
from causalcheck.api import serve
def make(env):
    bug, rows = env.draw("lax", [False, True]) and sys.argv[1], {}
    log = os.open(env.folder + "/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
    for line in b"".join(iter(lambda: os.read(log, 65536), b"")).split(b"\\n"):
        if line.endswith(b"}") and not (bug == "full" and len(rows) > 190): rows |= json.loads(line)
    def put(key, value):
        line = b"\\n" + json.dumps({key: value}).encode()
        try:
            while line: line = line[os.write(log, line):]
        except OSError:
            if bug != "ignored": raise
        rows[key] = value
    return {"put": put, "get": rows.get, "close": lambda: os.close(log), "contract": {"values": "number", "keys": ["plain"]}}
serve(make, folder=True)
"""

# A queue on two nodes. With "async", the node that takes over lacks the last message.
QUEUE = """
import sys
from causalcheck.api import serve
def make(env):
    messages = []
    def crash(node):
        if sys.argv[1] == "async": del messages[-1:]
    return {"enqueue": messages.append, "dequeue": lambda: messages.pop(0) if messages else None,
            "crash": crash, "restart": lambda node: None, "find_leader": lambda: "n1"}
serve(make, disposable=True, nodes=["n1", "n2"], failover_ms=40)
"""

# A map on two nodes, whose follower is one record behind. With "torn", each pair of a batch is a record, and the last one is not awaited.
FAILOVER = """
import sys
from causalcheck.api import serve
def make(env):
    log, unsent = [], [0]
    def put_many(pairs):
        log.extend(pairs)
        unsent[0] = sys.argv[1] == "torn" and len(pairs) > 1
    def crash(node):
        if unsent[0]: log.pop()
        unsent[0] = False
    return {"put": lambda key, value: put_many([(key, value)]), "get": lambda key: dict(log).get(key), "put_many": put_many,
            "crash": crash, "restart": lambda node: None, "find_leader": lambda: "n1",
            "contract": {"values": "number", "atomic": True, "evicts": False}}
serve(make, disposable=True, nodes=["n1", "n2"], failover_ms=40)
"""

# A transfer between two balances. With "torn", it saves one after the other.
TRANSFER = """
import os, sys
from causalcheck.api import serve
def make(env):
    path = env.folder + "/balances"
    def load(): return [int(word) for word in open(path).read().split()] if os.path.exists(path) else [0, 0]
    def save(one, other):
        with open(path + "~", "w") as file: file.write(f"{one} {other}")
        os.rename(path + "~", path)
    def transfer():
        one, other = load()
        if sys.argv[1] == "torn": save(one - 1, other)
        save(one - 1, other + 1)
    return {"model": list, "operations": {"transfer": {"args": [], "run": transfer, "model": lambda done: done.append(1)},
                                          "balances": {"args": [], "run": load, "model": lambda done: [-len(done), len(done)]}}}
serve(make, folder=True)
"""


class Combinations(ProgramTest):
    def fuzz(self, source, bug, flags, code):
        self.write("store.py", source)
        fixed = FIXED.replace("--seed 1", "") if "--seed" in flags else FIXED
        return self.sh(f"causalcheck fuzz 'exec:python3 store.py {bug}' {fixed} {flags}", code, PYTHONPATH=f"{SOURCE}/libraries/python")

    def test_a_listing_that_skips_the_checksum_shows_only_after_corruption(self):
        self.fuzz(FILE, "unverified", "--runs 10 --faults none", 0)
        self.fuzz(FILE, "none", "--faults corruption --runs 10", 0)
        self.assertIn("entries()", self.fuzz(FILE, "unverified", "--faults corruption --events 12 --runs 300", 1))

    def test_a_torn_bulk_write_shows_only_after_a_crash(self):
        self.fuzz(FILE, "torn", "--runs 10 --faults none", 0)
        self.fuzz(FILE, "none", "--faults crash --runs 8", 0)
        self.assertIn("putMany(", self.fuzz(FILE, "torn", "--faults crash --events 20 --runs 300", 1))

    def test_crash_images_have_bulk_writes_that_spill(self):
        self.assertIn("putMany(", self.fuzz(FILE, "spills", "--faults crash --kind crash-images --events 60 --runs 40", 1))

    def test_crash_images_show_a_torn_verb_or_operation(self):
        for source, call in (FILE, "putMany("), (TRANSFER, "transfer("):
            with self.subTest(call):
                images = "--faults crash --events 60"
                self.assertRegex(self.fuzz(source, "none", f"{images} --runs 6", 0), "folders opened +[1-9]")
                self.assertIn(call, self.fuzz(source, "torn", f"{images} --kind crash-images --runs 10", 1))

    def test_long_runs_and_frequent_io_errors_have_the_options_of_a_table(self):
        for bug, flags in ("full", "--faults crash --kind soak"), ("ignored", "--faults io-error,crash --kind io-errors"):
            with self.subTest(bug):
                self.assertIn("lax: true", self.fuzz(OPTIONAL, bug, f"{flags} --runs 100", 1))
                self.fuzz(OPTIONAL, "none", f"{flags} --runs 3", 0)

    def test_slow_calls_that_succeed_are_no_stall(self):
        self.write("store.py", """
import time
from causalcheck.api import serve
serve(lambda env: {"put": (rows := {}).__setitem__, "get": rows.get, "maintain": lambda: time.sleep(0.1)}, disposable=True)""")
        script = [{"invoke": "put", "args": ["a", "v1"], "reconnects": True}, *[{"invoke": "maintain", "args": []}] * 120,
                  {"invoke": "get", "args": ["a"]}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:python3 store.py", "script": script}))
        self.sh("causalcheck replay plan.json --times 1 --stall-timeout 10s", PYTHONPATH=f"{SOURCE}/libraries/python")

    def test_a_bulk_write_is_torn_only_by_a_failover(self):
        self.fuzz(FAILOVER, "torn", "--runs 10 --faults none", 0)
        self.fuzz(FAILOVER, "none", "--faults crash --long-faults all --runs 6", 0)
        self.assertIn("putMany(", self.fuzz(FAILOVER, "torn", "--faults crash --long-faults all --runs 300", 1))

    def test_a_queue_loses_a_message_only_in_a_failover(self):
        self.fuzz(QUEUE, "async", "--runs 10", 0)
        self.assertRegex(self.fuzz(QUEUE, "sync", "--faults crash --long-faults all --runs 6", 0), "long faults +[1-9]")
        self.fuzz(QUEUE, "async", "--faults crash --long-faults all --runs 100", 1)


class Servers(ProgramTest):
    def test_a_scan_of_a_standby_holds_only_with_the_token(self):
        self.needs(shutil.which("pg_ctlcluster") and importlib.util.find_spec("psycopg2"), "PostgreSQL with psycopg2")
        example = SOURCE / "examples/cluster/standby"
        fuzz = f"causalcheck fuzz cluster:standby.json {FIXED} --faults none --events 20"
        cluster = json.loads((example / "standby.json").read_text())
        cluster["adapter"] = f"PYTHONPATH={SOURCE}/libraries/python python3 -B {example}/adapter.py"
        self.folder.chmod(0o755)  # the server's user starts here
        self.write("standby.json", json.dumps(cluster).replace("delay=5ms", "delay=50ms"))
        self.sh(f"{fuzz} --runs 10")
        self.assertIn("scan(", self.sh(f"{fuzz} --runs 200 --env WAIT=off", 1))

    def test_a_queue_alone_runs_on_a_cluster(self):
        self.needs(shutil.which("redis-server"), "redis-server")
        # With the example's short timeouts, a slow disk alone causes a failover.
        self.sh(f"""cp '{SOURCE}'/examples/cluster/sentinel/*.{{py,json}} .
            sed -i 's/main 300/main 600000/; s/fsync always/fsync no/; s|../../../libraries|{SOURCE}/libraries|' queue.json
            sed -i 's/, timeout).makefile/).makefile/' resp.py""")
        said = self.sh(f"causalcheck fuzz cluster:queue.json {FIXED} --faults none --runs 5")
        self.assertRegex(said, "dequeue.*enqueue")
