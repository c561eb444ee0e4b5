"""The store of README.md, for pytest."""

import errno
import json
import math
import os
import pathlib
import threading
import time

import pytest
from causalcheck.testing import Rejected, store_test

STORE, CONTRACT, OPTIONS = (json.loads(os.environ[name]) for name in ("STORE", "STORE_CONTRACT", "STORE_OPTIONS"))
MESSAGE = "planted failure"


class StoreError(Exception):
    pass


def fail():
    raise StoreError(MESSAGE)


def planted(at):
    """Whether the call is to return at once."""
    if STORE.get("at") != at:
        return False
    failure = STORE["failure"]
    assert failure != "assertion", MESSAGE
    if failure == "background":
        thread = threading.Thread(target=fail)
        thread.start()
        thread.join()
    elif failure == "abort":
        os.write(2, f"{MESSAGE}\n".encode())
        os.abort()
    elif failure == "hang":
        threading.Event().wait()
    elif failure == "skip":
        pytest.skip(MESSAGE)
    elif hasattr(errno, failure):
        raise OSError(getattr(errno, failure), MESSAGE)
    elif failure != "lost":
        raise {"error": StoreError(MESSAGE), "timeout-text": StoreError(f"{MESSAGE}: bad timeout setting"),
               "rejected": Rejected(MESSAGE), "panic": TypeError(MESSAGE)}[failure]
    return failure == "lost"


def map_verbs(now, file):
    rows = dict(map(json.loads, file.read_text().split("\n")[:-1])) if file and file.exists() else {}

    def put(key, value):
        if (len(rows) == 2 and key not in rows and planted("put")) or ("'" in value and planted("quote")):
            return
        rows.pop(key, None)
        rows[key] = value, now()
        if file:
            with file.open("a") as log:
                log.write(json.dumps([key, rows[key]]) + "\n")
        if len(rows) > STORE.get("capacity", math.inf):
            del rows[next(iter(rows))]

    def peek(key):
        return rows[key][0] if key in rows and now() - rows[key][1] < STORE.get("ttl_ms", math.inf) else None

    def plain(key):
        if key in rows:
            rows[key] = rows.pop(key)
        return peek(key)

    return {"put": put, "get": {"plain": plain, "peek": peek}, "size": rows.__len__}


def queue_verbs(now):
    messages = {}  # by receipt: the value, and from when it is visible

    def enqueue(value):
        messages[object()] = value, now() + STORE.get("delay_ms", 0)

    def dequeue():
        present = now()
        for receipt, (value, visible) in messages.items():
            if visible <= present:
                messages[receipt] = value, present + STORE.get("redelivery_ms", math.inf)
                return value, receipt
        return None

    return {"enqueue": enqueue, "dequeue": dequeue, "ack": lambda receipt: messages.pop(receipt, None)}


@pytest.fixture
def opened():
    names = []
    yield names
    if names:
        planted("teardown")


@store_test(**OPTIONS)
def test_store(env, opened):
    def now():
        return 1000 * (env.now() if OPTIONS.get("clock") else time.time())

    planted("open")
    opened.append(env.name)
    verbs = queue_verbs(now) if STORE.get("queue") else map_verbs(now, OPTIONS.get("folder") and pathlib.Path(env.folder, "rows"))
    return {**verbs, "close": lambda: planted("close"), "contract": CONTRACT}
