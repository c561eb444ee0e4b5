"""store.py HOST WRONG ROW...: a correct store with these rows of the matrix, of which WRONG answers wrongly. See matrix_test.py."""

import bisect
import contextlib
import json
import operator
import os
import re
import socket
import sys
import threading
import time
import types

HOST, WRONG, *ROWS = (re.sub("[A-Z]", lambda found: "_" + found[0].lower(), word) for word in sys.argv[1:])
PLANTED = WRONG
LEVEL, CLAIM = os.environ.get("MATRIX_LEVEL"), os.environ.get("MATRIX_CLAIM")
BOUNDS = {"gt": operator.gt, "gte": operator.ge, "lt": operator.lt, "lte": operator.le}
NEVER = 1e18
AFTER_RESTART = "MATRIX_AFTER_RESTART" in os.environ
RESTARTED = {}  # by folder: whether another process has written it


def new_state():
    return types.SimpleNamespace(spaces={}, queue=[], acks=0, taken=set(), watches=[])


def cursor_over(pairs):
    at = 0

    def move(to):
        nonlocal at
        at = to
        return pairs[at] if 0 <= at < len(pairs) else None

    moves = {"seek": lambda key: move(bisect.bisect_left(pairs, (key,))), "next": lambda: move(at + 1), "prev": lambda: move(at - 1)}
    return {name: (lambda *_: None) if name == WRONG else one for name, one in moves.items()}


def queue_verbs(state):
    def waiting():
        return [value for value in state.queue if value not in state.taken]

    def dequeue():
        first = waiting()[:1]
        state.taken.update(first)
        return (*first, *first) if first else None

    def ack(value):
        state.acks += 1
        (state.taken.discard if WRONG == "ack" and state.acks % 2 else state.queue.remove)(value)

    return {"enqueue": state.queue.append, "dequeue": dequeue, "nack": state.taken.discard, "length": lambda: len(waiting()), "ack": ack}


def verbs_of(state, space=""):
    data = state.spaces.setdefault(space, {})

    def left(key):
        return data[key][1] - 1000 * time.time() if key in data else 0

    def has(key):
        return left(key) > 0

    def get(key):
        return data[key][0] if has(key) else None

    def put(key, value=None, ms=NEVER):
        old = get(key)
        data[key] = (value, 1000 * time.time() + ms)
        if value is None:
            del data[key]
        for covers, notify in state.watches:
            if covers(key) and (old, value) != (None, None):
                notify(key, value)
        return old

    def update(key, value):
        put(key, value, left(key) if has(key) else NEVER)
        return value

    def put_if(key, value, expected=None):
        return get(key) == expected and (put(key, value), True)[1]

    def keys(reverse=False, limit=None, **bounds):
        inside = (key for key in data if has(key) and all(BOUNDS[name](key, bound) for name, bound in bounds.items()))
        return sorted(inside, reverse=reverse)[:limit]

    def scan(bounds=None):
        return [(key, get(key)) for key in keys(**bounds or {})]

    def with_prefix(prefix):
        return [key for key in keys() if key.startswith(prefix)]

    def transact(steps):
        return [(get if op == "get" else put)(*rest) for op, *rest in steps]

    def watch(*one):
        state.watches = [*state.watches, one]
        return lambda: setattr(state, "watches", [other for other in state.watches if other is not one])

    return {
        **dict.fromkeys(("put", "delete", "take", "put_expiring", "operation"), put), **dict.fromkeys(("has", "way", "option"), has),
        **dict.fromkeys(("scan", "entries", "iterate"), scan), **queue_verbs(state),
        "get": get, "put_if": put_if, "put_if_absent": put_if, "keys": keys, "list": with_prefix, "time_to_live": left,
        "batch": transact, "transact": transact,
        "remove": lambda key: put(key) is not None,
        "get_or_put": lambda key, value: value if put_if(key, value) else get(key),
        "increment": lambda key, amount: update(key, str(int(get(key) or 0) + amount)),
        "append": lambda key, text: update(key, (get(key) or "") + text),
        "expire": lambda key, ms: put(key, get(key), ms),
        "get_many": lambda asked: [*map(get, asked)],
        "has_many": lambda asked: [*map(has, asked)],
        "put_many": lambda pairs: [put(*pair) for pair in pairs],
        "delete_many": lambda asked: [*map(put, asked)],
        "count": lambda bounds: len(keys(**bounds)),
        "size": lambda: len(keys()),
        "values": lambda: [*map(get, keys())],
        "keys_with": lambda value: [key for key in keys() if get(key) == value],
        "clear": lambda: [*map(put, keys())],
        "delete_range": lambda bounds: [*map(put, keys(**bounds))],
        "delete_prefix": lambda prefix: [*map(put, with_prefix(prefix))],
        "snapshot": lambda: {"get": {"first": dict(scan()).get, "second": dict(() if WRONG == "handle_way" else scan()).get}},
        "cursor": lambda: cursor_over(scan()),
        "maintain": lambda: WRONG == "maintain" and data.clear(),
        "sync": lambda: WRONG == "sync" and data.clear(),
        "invariant": lambda: WRONG != "invariant",
        "watch": lambda key, notify: watch(key.__eq__, notify),
        "watch_prefix": lambda prefix, notify: watch(lambda key: key.startswith(prefix), notify),
    }


def sync(path):
    file = os.open(path, os.O_RDONLY)
    try:
        if HOST == "folder":
            os.fsync(file)
    finally:
        os.close(file)


def keep_in(folder, state):
    """Loads `state`, and returns what saves it. The file has two copies, so that damage shows."""
    if "state" in os.listdir(folder) and WRONG != "reopen":
        with open(f"{folder}/state") as file:
            text, copy = file.read().split("\n")
        if text != copy:
            raise OSError("the file is damaged")
        state.queue, state.spaces = json.loads(text)
    saved = None

    def save():
        nonlocal saved
        text = json.dumps([state.queue, state.spaces])
        if text == saved:
            return
        saved = None
        with open(f"{folder}/new", "w") as file:
            file.write(f"{text}\n{text}")
        sync(f"{folder}/new")
        os.rename(f"{folder}/new", f"{folder}/state")
        sync(folder)
        saved = text

    return save


def keep_in_nodes(state):
    """The same on the nodes of node.py, so that all stores of a cluster share their data. A majority has each saved state."""
    from causalcheck import nodes
    hosts = [node.split(":")[0] for node in nodes()]

    def ask(line, needed):
        answers = []
        for host in [*hosts]:
            with contextlib.suppress(OSError, ValueError), socket.create_connection((host, 7411), 2) as link:
                link.sendall(f"{line}\n".encode())
                version, text = link.makefile().readline().split(" ", 1)
                answers.append((int(version), json.loads(text)))
                hosts.sort(key=host.__ne__)  # those that answer are asked first
            if len(answers) == needed:
                return max(answers, key=operator.itemgetter(0))[1]
        raise ConnectionRefusedError("too few nodes answer")

    if WRONG != "reopen":
        state.queue, state.spaces = ask("0", len(hosts))
    saved = None

    def save():
        nonlocal saved
        if (text := json.dumps([state.queue, state.spaces])) != saved:
            saved = None
            ask(f"{time.clock_gettime_ns(time.CLOCK_BOOTTIME)} {text}", len(hosts) // 2 + 1)
            saved = text

    return save


def transaction_on(get, put_many):
    own = {}
    return {"put": own.__setitem__, "delete": lambda key: own.update({key: None}),
            "get": lambda key: own.get(key) if key in own or WRONG == "begin" else get(key),
            "commit": {"first": lambda: WRONG != "commit" and put_many(own.items()),
                       "second": lambda: WRONG not in ("commit", "commit_way") and put_many(own.items())},
            "rollback": lambda: WRONG == "rollback" and put_many(own.items())}


def make(env=None):
    global WRONG
    if AFTER_RESTART:
        RESTARTED[env.folder] = "state" in os.listdir(env.folder) and RESTARTED.get(env.folder, True)
        WRONG = PLANTED if RESTARTED[env.folder] else "none"
    state, lock, known = new_state(), threading.RLock(), verbs_of(new_state())
    persistent = HOST == "folder" or "reopen" in ROWS
    save = keep_in_nodes(state) if HOST == "cluster" else keep_in(env.folder, state) if env and persistent else lambda: None
    is_drawn = "option" not in ROWS or not env or env.draw("mode", ["usual", "other"]) == "other"

    def method(name, space=""):
        assert name in known, f"add {name} to {__file__}"
        goes_astray = ("namespace" if space else name) == WRONG and is_drawn and name not in ("maintain", "sync", "ack")

        def call(*given):
            with lock:
                result = verbs_of(new_state() if goes_astray else state, space)[name](*given)
                save()
                return result

        return call

    def exchange(model, key, value):
        old, model[key] = model.get(key), value
        return old

    special = {"way": {"has": {"first": method("has"), "second": method("way")}},
               "begin": {"begin": lambda: transaction_on(method("get"), method("put_many"))},
               "option": {"has": method("option")},
               "reopen": {} if env else {"reopen": lambda: WRONG == "reopen" and state.spaces.clear()},
               "namespace": {"namespace": lambda space: {"put": method("put", space), "get": method("get", space)}},
               "operation": {"operations": {"exchange": {"args": ["key", "value"], "run": method("operation"), "model": exchange}}}}
    verbs = {}
    for row in ROWS:
        verbs.update(special[row] if row in special else {row: method(row)})
    if HOST == "lock-step":  # faults hit only gated calls
        storage = env.gated(types.SimpleNamespace(**verbs), reads=["get"], writes=["put"])
        verbs.update(get=storage.get, put=storage.put)
    contract = {"persistent": persistent, "duplicates": False, "watch": ["complete"], **({} if "enqueue" in ROWS else {"lag_ms": 20})}
    if LEVEL:
        contract["consistency"] = LEVEL
    if HOST == "cluster":
        contract["evicts"] = False  # to look for a capacity would take 6,000 writes
    return {**verbs, "contract": contract, **({"connect": lambda client: verbs} if HOST == "connect" else {})}


if HOST == "plain":
    from causalcheck import serve
    serve(lambda: types.SimpleNamespace(**make()))
elif HOST == "simulate":
    from causalcheck.simulation import simulate
    simulate(lambda: types.SimpleNamespace(**make()))
else:
    from causalcheck import api
    api.serve(make, clock=HOST != "lock-step", simulate=HOST == "lock-step", threads=HOST == "concurrent",
              **({"claims": [CLAIM]} if CLAIM else {}),
              folder=HOST == "folder", disposable=HOST != "shared")
