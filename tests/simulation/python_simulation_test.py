"""`simulate` in Python: the example's bugs are found and replay, and without them it holds."""

import shutil

from tests.program import SOURCE
from tests.simulation.simulation_case import SimulationCase

STORES = """
import asyncio, datetime, random, socket, sys, time, uuid
from time import monotonic
from causalcheck.simulation import gated, simulate

class Table(dict):
    async def scan(self):
        for key in list(self): yield key

def table(): return gated(Table(), reads=["get", "scan"], writes=["__setitem__"])

class Plain:
    def __init__(self): self.table = table()
    def put(self, key, value): time.sleep(0.003); self.table.__setitem__(key, value)
    def get(self, key): return self.table.get(key)

class Disorder:
    def __init__(self): self.table = table()
    async def put(self, key, value):
        async def look(name):
            await asyncio.sleep(random.Random().random() / 100)
            await asyncio.to_thread(self.table.get, f"{name} {uuid.uuid4()} {datetime.datetime.now()} {monotonic()}")
        done, _ = await asyncio.wait([asyncio.create_task(look(name), name=name) for name in {"a", "b", "c"}])
        await self.table.get("".join(task.get_name() for task in done))
        await self.table.__setitem__(key, value)
    async def get(self, key): return await asyncio.wait_for(self.table.get(key), 1)
    async def list(self, prefix): return self.table.scan()

class Locks(Disorder):
    def __init__(self): self.table, self.first, self.second = table(), asyncio.Lock(), asyncio.Lock()
    async def put(self, key, value):
        async with self.first:
            await self.table.__setitem__(key, value)
            async with self.second: pass
    async def get(self, key):
        outer, inner = (self.second, self.first) if sys.argv[2:] else (self.first, self.second)
        async with outer:
            value = await self.table.get(key)
            async with inner: return value

class Socket(Disorder):
    async def get(self, key):
        reader, writer = await asyncio.open_connection(sock=(pair := socket.socketpair())[0])
        pair[1].send(b"x")
        await reader.read(1)
        writer.close(), pair[1].close()
        return await self.table.get(key)

simulate(globals()[sys.argv[1]])
"""


class PythonSimulation(SimulationCase):
    def setUp(self) -> None:
        super().setUp()
        shutil.copy(SOURCE / "examples" / "simulation" / "object_store.py", self.folder)
        self.write("stores.py", STORES)

    def assert_found(self, bug: str, flags: str, expected: str) -> None:
        found = self.breaks(f"python3 object_store.py {bug}", f"{flags} --shrink-time 5m --shrink-runs 200")
        folder = found["again"][0]["command"].removeprefix("causalcheck replay ")
        self.assertLessEqual(len(self.calls_of(folder)), 6)
        self.assertRegex(self.read(f"{folder}/steps.txt"), expected)
        self.assert_replays(folder)

    def test_a_cache_race(self) -> None:
        self.assert_found("stale-fill", "", r"GET bucket/run-t0 -> 404  at object_store.py:\d+")

    def test_a_race_of_conditional_writes(self) -> None:
        self.assert_found("check-then-put", "", r"(?s)PUT bucket/run-k1 (v\d )?-> 200.*PUT bucket/run-k1 (v\d )?-> 200")

    def test_a_lost_response(self) -> None:
        self.assert_found("blind-retry", "--faults drop-answer", r"(?s)\[(response lost|500 after the effect)\].*-> 412")

    def test_the_example_holds_under_all_faults(self) -> None:
        self.holds("python3 object_store.py", "--runs 60 --faults heavy")

    def test_sources_of_disorder_are_deterministic(self) -> None:
        self.holds("python3 stores.py Disorder", "--runs 2 --history first.jsonl")
        self.assertEqual(*(self.result("replay first.jsonl")["steps"] for _ in range(2)))

    def test_plain_methods_interleave_at_gates(self) -> None:
        result = self.holds("python3 stores.py Plain", "--runs 5")
        self.assertNotIn("overlapping-calls", str(result["not_tested"]))

    def test_a_deadlock_is_a_finding(self) -> None:
        self.assertIn("deadlock", self.breaks("python3 stores.py Locks bug")["sentence"])
        self.holds("python3 stores.py Locks", "--runs 5")

    def test_an_open_socket_is_named(self) -> None:
        said = self.sh("causalcheck fuzz 'exec:python3 stores.py Socket' --seed 1 --events 6 --vary none || test $? = 2")
        self.assertIn("an open socket or pipe is outside the simulation", said)

    def test_the_skeleton_passes_under_pytest(self) -> None:
        self.needs(shutil.which("pytest") or shutil.which("pytest-3"), "pytest")
        self.sh("causalcheck new-adapter my-store --kind simulated --language python && cd my-store && "
                "$(command -v pytest || command -v pytest-3) -q", PYTHONPATH="")
