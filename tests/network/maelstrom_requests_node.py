"""A node for Maelstrom's workloads of ids, counters, transactions and logs. It serves one request at a time, and keeps shared
state in one value of a service. The argument plants a bug."""

import json
import os
import sys
import time

BUG = sys.argv[1]
SERVICE = BUG if BUG.endswith("-kv") else "lin-kv"
me, backlog, local, written, count, last_ids = "", [], {}, set(), 0, {}


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def receive():
    message = json.loads(sys.stdin.readline())
    assert "id" in message
    return message


def ask(**body):
    send(SERVICE, {"key": "state", "msg_id": 1, **body})
    while (message := receive())["src"] != SERVICE:
        backlog.append(message)
    return message["body"]


def update(change, body):
    if BUG in ("local", "dirty"):
        return change(local, body)
    while True:
        before = ask(type="read").get("value", "{}")
        state = json.loads(before)
        result = change(state, body)
        after = json.dumps(state)
        response = {} if after == before else ask(type="cas", to=after, create_if_not_exists=True, **{"from": before})
        if response.get("code") == 20:
            assert SERVICE == "lww-kv"
            response = ask(type="write", value=after)
        if response.get("type") != "error":
            return result


def add(state, body):
    state["sum"] = state.get("sum", 0) + (abs(body["delta"]) if BUG == "unsigned" else body["delta"])
    return {}


def transact(state, body):
    steps, keys = [], set()
    for function, key, value in body["txn"]:
        if BUG == "zero-value" and value == 0:
            pass
        elif function == "append":
            state[str(key)] = [*state.get(str(key), []), value]
        elif function == "w" and not (BUG == "dirty" and key in keys):
            state[str(key)] = value
            keys.add(key)
        steps.append([function, key, state.get(str(key)) if function == "r" else value])
    return {"txn": steps}


def append(state, body):
    log = state.setdefault(body["key"], [])
    log.append([10 * len(log), body["msg"]])
    return {"offset": log[-1][0]}


def poll(state, body):
    shown = {"skips": slice(1, None), "hides": slice(0)}.get(BUG, slice(5))
    logs = {key: [entry for entry in state.get(key, []) if entry[0] >= offset][shown] for key, offset in body["offsets"].items()}
    return {"msgs": {key: (log[::-1] if BUG == "reverses" else log) or None for key, log in logs.items()}}


def starve():
    """Keeps a worker from its processor for half a second."""
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    deadline, worker = time.monotonic() + 0.5, os.fork()
    if worker:
        os.sched_setscheduler(worker, os.SCHED_IDLE, os.sched_param(0))
    while not worker or time.monotonic() < deadline:
        pass
    os.kill(worker, 9)


def serve(body):
    kind = body["type"]
    if BUG == "starves" and (kind == "read" or (kind == "generate" and count == 3)):
        starve()
        return {"value": -1} if kind == "read" else {"type": "error"}  # what a node does on a timeout of its own
    for write in [("send", body["key"], body["msg"])] if kind == "send" else map(tuple, body.get("txn", [])):
        assert write[0] == "r" or write not in written
        written.add(write)
    if kind == "echo":
        return {"echo": body["echo"].upper() if BUG == "shouts" else body["echo"]}
    if kind == "generate":
        if BUG == "times-out" and count == 2:
            return {"type": "error"}  # as the Go library prints the code 0
        if BUG in ("by-msg-id", "by-client"):
            return {"id": [me, body["msg_id"] if BUG == "by-msg-id" else request["src"]]}
        return {"id": count if BUG == "local" else 2 ** (100 if count % 2 else 62) + 100 * count + int(me[1:])}
    if kind == "list_committed_offsets":
        return {"offsets": None}
    change = {"add": add, "read": lambda state, _: {"value": state.get("sum", 0)}, "txn": transact, "send": append, "poll": poll}.get(kind)
    return update(change, body) if change else {}


while True:
    request = backlog.pop(0) if backlog else receive()
    me, asked = request["dest"], request["body"]
    print("serving", asked["type"], file=sys.stderr)
    assert asked["msg_id"] == last_ids.get(request["src"], 0) + 1
    last_ids[request["src"]] = asked["msg_id"]
    client = "c0" if BUG == "wrong-client" and count else request["src"]
    send(client, {"type": asked["type"] + "_ok", "in_reply_to": asked["msg_id"], **serve(asked)})
    count += 1
