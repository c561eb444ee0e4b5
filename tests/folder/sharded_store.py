"""Eight shards, which are read when they are first needed. Each word of the command line makes one step overlook its errors.

With `shows-early`, reads see a put before it is saved. With `crashes`, a put does not survive a failed write."""

import json
import os
import signal
import sys

from causalcheck.api import serve


def step(name, action):
    try:
        return action()
    except OSError:
        if "crashes" in sys.argv and name == "put-write":
            os.kill(os.getpid(), signal.SIGSEGV)
        if name not in sys.argv:
            raise
        return None


def write(file, data):
    if os.write(file, data) < len(data):
        raise OSError(28, "a short write")


def make(env):
    shards = {}
    folder = os.open(env.folder, os.O_RDONLY)

    def save(name, value, why):
        file = os.open(f"{env.folder}/{name}.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        try:
            step(f"{why}-write", lambda: write(file, json.dumps(value).encode()))
            step(f"{why}-sync", lambda: os.fsync(file))
        finally:
            os.close(file)
        os.rename(f"{env.folder}/{name}.new", f"{env.folder}/{name}")
        os.fsync(folder)

    def load(name):
        if not os.path.exists(f"{env.folder}/{name}"):
            return {}
        with open(f"{env.folder}/{name}") as file:
            return json.load(file)

    def shard(key):
        name = f"{sum(key.encode()) % 8}.rows"
        if name not in shards:
            shards[name] = step("first-read", lambda: load(name)) or {}
        return name, shards[name]

    def put(key, value):
        name, rows = shard(key)
        del shards[name]
        if "shows-early" in sys.argv:
            shards[name] = rows | {key: value}
        save(name, rows | {key: value}, "put")

    def maintain():
        for name in (f"{i}.rows" for i in range(8)):
            save(name, load(name), "shard")
        save("index", {"version": 1}, "index")

    if not load("index"):
        save("index", {"version": 1}, "create")
    return {"put": put, "get": lambda key: shard(key)[1].get(key), "maintain": maintain,
            "close": lambda: save("index", {"version": 1}, "close"), "contract": {"keys": ["plain"]}}


serve(make, folder=True)
