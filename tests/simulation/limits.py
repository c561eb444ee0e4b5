"""python3 limits.py NAME [VARIANT]: stores that use executors, clocks, files and tasks. All are correct but `bug`."""

import asyncio
import collections
import dataclasses
import datetime
import functools
import multiprocessing.connection
import os
import pathlib
import pickle
import queue
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait

VARIANT = "".join(sys.argv[2:])


@dataclasses.dataclass(slots=True)
class Stamp:
    made: float = dataclasses.field(default_factory=time.time)
    date: datetime.datetime = dataclasses.field(default_factory=datetime.datetime.now)


class Early:
    """Clocks that are bound before the simulation is imported."""

    member, static, partial = time.monotonic, staticmethod(time.monotonic), functools.partial(time.monotonic)

    def __init__(self):
        self.own = time.monotonic

    def read(self, default=time.monotonic, *, keyword=time.monotonic):
        return {default(), keyword(), self.member(), self.static(), Early.partial(), self.own()}


EARLY = Early()
EARLY.read()
if VARIANT == "hidden":
    HIDDEN = iter(time.time, None), collections.namedtuple("Settings", "clock")(time.monotonic)

from causalcheck.simulation import gated, simulate  # noqa: E402

LATE, LOADED = iter(time.time, None), time.monotonic()


class Table(dict):
    async def load(self, key):
        return self.get(key)


class Plain:
    def __init__(self):
        self.table = gated(Table(), reads=["get", "load"], writes=["__setitem__"])

    async def put(self, key, value):
        await self.table.__setitem__(key, value)

    async def get(self, key):
        return await self.table.get(key)


class Checked(Plain):
    """It loses each put during which `agrees` is false."""

    async def put(self, key, value):
        await super().put(key, value if await self.agrees() else "lost")


class Clocks(Checked):
    async def agrees(self):
        stamp, now, in_thread = Stamp(), time.time(), []
        thread = threading.Thread(target=lambda: in_thread.append(time.time()))
        thread.start(), thread.join()
        return (
            EARLY.read() == {time.monotonic(), time.clock_gettime(time.CLOCK_MONOTONIC)}
            and {stamp.made, next(LATE), *in_thread} == {now}
            and LOADED <= time.monotonic() < LOADED + 100
            and {stamp.date.year, datetime.date.today().year, time.gmtime().tm_year, int(time.strftime("%Y"))} <= {2025, 2026}
            and pickle.loads(pickle.dumps(stamp)) == stamp
            and pickle.loads(pickle.dumps(time.time)) is time.time
            and not multiprocessing.connection.wait([], 0.001)
            and type(stamp.date) is datetime.datetime
        )


class Files(Checked):
    async def agrees(self):
        with tempfile.TemporaryDirectory(dir=".") as folder:
            old, new, moved = (pathlib.Path(folder, name) for name in ("old", "new", "moved"))
            first = time.time()
            old.write_text("1"), new.write_text("1")
            await asyncio.sleep(0.01)
            second = time.time()
            new.write_text("2"), old.rename(moved)
            await asyncio.sleep(0.01)
            listed = {entry.name: entry.stat().st_mtime for entry in os.scandir(folder)}
            seen = [listed["moved"], os.path.getmtime(new), moved.stat().st_ctime, os.stat(folder).st_mtime]
            os.utime(new, (5, 5))
            return seen == [first, second, second, second] and new.stat().st_mtime == 5


class Document:
    content = {}

    def load(self):
        return self.content

    def save(self, content):
        self.content = content


class OneWorker:
    """Its read-modify-write is safe because the pool has one thread. It takes each way into the pool in turn."""

    def __init__(self):
        self.file, self.calls = gated(Document(), reads=["load"], writes=["save"]), 0
        self.pool = ThreadPoolExecutor(2 if VARIANT == "bug" else 1)
        asyncio.get_running_loop().set_default_executor(self.pool)
        self.pool.submit(self.file.save, {}).result()

    def in_pool(self, job):
        self.calls += 1
        if self.calls % 3 == 0:
            return asyncio.wrap_future(self.pool.submit(job))
        return asyncio.to_thread(job) if self.calls % 3 == 1 else asyncio.get_running_loop().run_in_executor(self.pool, job)

    async def put(self, key, value):
        await self.in_pool(lambda: self.file.save({**self.file.load(), key: value}))

    async def get(self, key):
        return await self.in_pool(lambda: self.file.load().get(key))


class Submits(OneWorker):
    def put(self, key, value):
        wait([self.pool.submit(lambda: self.file.save({**self.file.load(), key: value}))], timeout=60)

    def get(self, key):
        found = queue.Queue()
        with ThreadPoolExecutor(2) as pool:
            pool.submit(lambda: found.put(self.file.load().get(key)))
        return found.get_nowait()


class Sqlite:
    """A connection works only in the thread that has made it."""

    def __init__(self):
        self.local = threading.local()
        self.pool = ThreadPoolExecutor(1, initializer=lambda: setattr(self.local, "db", sqlite3.connect(":memory:")))
        self.pool.submit(self.execute, "create table t (k primary key, v)")

    def execute(self, *query):
        time.sleep(0.001)
        return self.local.db.execute(*query).fetchone()

    async def put(self, key, value):
        await asyncio.wrap_future(self.pool.submit(self.execute, "replace into t values (?, ?)", (key, value.encode())))

    async def get(self, key):
        loop = asyncio.get_running_loop()
        row = await loop.run_in_executor(self.pool, self.execute, "select v from t where k = ?", (key,))
        return row and row[0]


class OwnThread(Plain):
    def put(self, key, value):
        thread = threading.Thread(target=self.table.__setitem__, args=(key, value))
        thread.start(), thread.join()


class InnerLoop(Plain):
    def put(self, key, value):
        async def write():
            await asyncio.gather(asyncio.sleep(0.01), asyncio.wait_for(self.table.load(key), 60))
            await asyncio.to_thread(self.table.__setitem__, key, value)

        asyncio.run(write())

    def get(self, key):
        return asyncio.run(self.table.load(key))


class Eager(Plain):
    def __init__(self):
        super().__init__()
        asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)

    async def put(self, key, value):
        await asyncio.create_task(super().put(key, value))


class Child(Plain):
    """It polls a process for much longer than the process needs."""

    async def put(self, key, value):
        child = subprocess.Popen(["sleep", "0.02"])
        for _ in range(500):
            if child.poll() is not None:
                return await super().put(key, value)
            time.sleep(0.01)


class Background(Plain):
    async def fail(self):
        self.cycle = task = asyncio.current_task()
        self.cycle = None
        raise ValueError(f"nobody waits for this {type(task).__name__}")

    async def put(self, key, value):
        if VARIANT == "callback":
            asyncio.get_running_loop().call_soon(int, "nobody waits for this")
        elif VARIANT == "best-effort":
            asyncio.ensure_future(self.table.get(key))
        else:
            task = asyncio.create_task(self.fail())
            await asyncio.sleep(0.01)
            if VARIANT != "bug":
                await asyncio.gather(task, return_exceptions=True)
        await super().put(key, value)


simulate(globals()[sys.argv[1]])
