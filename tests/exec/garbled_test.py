"""No output and no death of an adapter crashes the program. GARBLED_ROUNDS=N tries every damage N times at every stage."""

import itertools
import os
import random
import shlex
import subprocess

from tests.program import FIND_ONLY, SOURCE, ProgramTest

DAMAGES = ["exit", "value", "cut", "type", "exit-after", "remove", "bytes", "value", "twice"]
ROUNDS = int(os.environ.get("GARBLED_ROUNDS", "0"))

TABLE = """
from causalcheck.api import serve
def make(env):
    rows = {}
    env.draw("page", [4096, 64])
    def put(key, value):
        if len(value) > 1000: raise ValueError("too long")
        rows[key] = value
    return {"put": put, "get": rows.get, "delete": lambda key: rows.pop(key, None), "entries": lambda: list(rows.items()),
            "snapshot": lambda: {"get": dict(rows).get, "close": lambda: None}, "contract": {"keys": ["plain"], "evicts": False}}
serve(make, disposable=True)
"""

OPERATIONS = """
from causalcheck.api import serve
def total():
    amounts = []
    return {"add": lambda amount: amounts.append(amount) or sum(amounts)}
serve(lambda env: {"operations": {"add": {"args": [[1, 2]], "run": total()["add"]}}, "reference": total}, disposable=True)
"""

NODES = """
import os, sys
from causalcheck.api import serve
def make(env):
    page = env.draw("page", [4096, 64])
    def start(node):
        if page == 64 and "exits" in sys.argv: os._exit(2)
        rows = node.kept
        def put(key, value): rows[key] = (max(rows.values(), default=(0,))[0] + 1, node.id, value)
        node.on_message(lambda _, told: rows.update({key: max(row, rows.get(key, row)) for key, row in told.items()}))
        node.every(100, lambda: node.send(node.peers[0], rows))
        return {"put": put, "get": lambda key: rows[key][2] if key in rows else None}
    return env.nodes(2, start, consistency="eventual")
serve(make, disposable=True)
"""


class Garbled(ProgramTest):
    def setUp(self):
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "TMPDIR": str(self.folder),
                     "ASAN_OPTIONS": "exitcode=99:detect_leaks=0", "UBSAN_OPTIONS": "exitcode=99"}
        self.write("table.py", TABLE)
        self.write("operations.py", OPERATIONS)
        self.write("nodes.py", NODES)

    def fuzz(self, host, adapter, flags, garbling):
        """Returns the exit code, the output, and the number of responses at each stage."""
        for counter in self.folder.glob("counts.*"):
            counter.unlink()
        backend = f"{host}:python3 -S {SOURCE}/tests/exec/garbler.py {self.folder}/counts {garbling} {adapter}"
        done = subprocess.run(["causalcheck", "fuzz", backend, *shlex.split(f"--seed 1 --jobs 1 --events 12 {FIND_ONLY} {flags}")], cwd=self.folder,
                              env=self.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace", timeout=300)
        return done.returncode, done.stdout, {counter.suffix[1:]: counter.stat().st_size for counter in self.folder.glob("counts.*")}

    def expect_no_crash(self, host, adapter, flags, stages):
        code, said, counts = self.fuzz(host, adapter, flags, "none 0 0 none 0")
        self.assertEqual(code, 0, said)
        self.assertLessEqual(set(stages.split()), counts.keys())
        damages, codes = itertools.cycle(DAMAGES), set()
        for stage, seed in itertools.product(stages.split(), range(ROUNDS * len(DAMAGES) or 2)):
            draw = random.Random(f"{stage} {seed}")
            first = draw.randint(1, counts[stage])
            garbling = f"{stage} {first} {first + draw.choice([0, 1, 10**6])} {next(damages)} {stage}-{seed}"
            with self.subTest(garbling):
                code, said, _ = self.fuzz(host, adapter, flags, garbling)
                codes.add(code)
                self.assertIn(code, range(5), said)
                self.assertNotRegex(said, "Sanitizer|runtime error:|terminate called")
        self.assertNotEqual(codes, {0}, "no damage was noticed")

    def test_a_table(self):
        self.expect_no_crash("exec", "table.py", "--runs 4 --faults delay", "hello probe reset open calls shutdown")

    def test_operations_with_a_model(self):
        self.expect_no_crash("exec", "operations.py", "--runs 2", "model hello")

    def test_nodes(self):
        self.expect_no_crash("exec", "nodes.py", "--runs 3 --faults loss,crash", "hello reset network shutdown")

    def test_a_maelstrom_program(self):
        self.expect_no_crash("maelstrom", f"{SOURCE}/tests/network/maelstrom_node.py?workload=broadcast&nodes=2&failover_ms=20&lag_ms=2000",
                             "--runs 1 --faults none", "init_ok topology_ok broadcast_ok gossip read_ok")

    def test_impossible_times_are_blamed_on_the_adapter(self):
        for damage, need in ("zero-ticks", "ticks that grow"), ("zero-clock", "a clock that its steps have moved"):
            code, said, _ = self.fuzz("exec", "nodes.py", "--runs 1", f"network 1 {10**6} {damage} 0")
            self.assertEqual(code, 4, said)
            self.assertIn(need, said)

    def test_nodes_that_exit_while_they_start_break(self):
        said = self.sh("causalcheck fuzz 'exec:python3 -S nodes.py exits' --seed 1 --jobs 1 --runs 20 --faults none --shrink-runs 3", 1)
        self.assertRegex(said, "breaks: the store crashed: .*exit code 2")
        self.sh("causalcheck replay causalcheck-out/exec*/plan.json --times 1", 1)
