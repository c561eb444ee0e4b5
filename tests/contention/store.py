"""store.py BUG: a thread-safe store. contention_test.py describes the bugs."""

import os
import sys
import threading
import time

from causalcheck import api

BUG = sys.argv[1]


def make(env):
    data, lock, buffers = {}, threading.Lock(), {}
    increments, inside, is_closed = 0, 0, False

    def locked(verb):
        def call(*given):
            with lock:
                if is_closed and BUG != "reads-after-close":
                    raise RuntimeError("closed")
                return verb(*given)

        return call

    def get(key):
        if is_closed or key not in data:
            return None
        if BUG != "reuses-buffer":
            return bytearray(data[key], "utf-8")
        buffer = buffers.setdefault(threading.get_ident(), bytearray())
        buffer[:] = data[key].encode()
        return buffer

    def entries():
        row = bytearray()
        for key, value in locked(lambda: list(data.items()))():
            row = row if BUG == "reuses-row" else bytearray()
            row[:] = value.encode()
            yield key, row

    def increment(key, amount):
        nonlocal increments, inside
        old = int(data.get(key, 0))
        increments += 1
        if inside and BUG == "exits":
            os.abort()
        if inside and BUG == "deadlocks":
            time.sleep(3600)
        if increments % 400 == 0 and BUG in ("loses-update", "exits", "deadlocks"):
            inside += 1
            lock.release()
            time.sleep(0.005)
            lock.acquire()
            inside -= 1
        data[key] = str(old + amount)
        return old + amount

    def close():
        nonlocal is_closed
        with lock:
            is_closed = True

    return {"put": locked(data.__setitem__), "get": locked(get), "delete": locked(lambda key: data.pop(key, None)),
            "increment": locked(increment), "entries": entries, "close": close,
            "contract": {"concurrent_close": "UNDECLARED" not in os.environ, "stable_results": "UNDECLARED" not in os.environ}}


api.serve(make, threads=True, disposable=True)
