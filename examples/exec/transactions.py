#!/usr/bin/env python3
"""Keys with transactions, for `causalcheck fuzz 'exec:python3 examples/exec/transactions.py' --topics 3`.

Because hello offers it, some requests are `transact`: several reads and writes that belong together.
Nobody comes between them here, for one request is answered before the next one is read.
"""
import json
import sys

store = {}


def put(request):
    if request["delete"]:
        store.pop(request["topic"], None)
    else:
        store[request["topic"]] = {"payload": request["payload"]}


def get(request):
    return store.get(request["topic"])


def transact(steps):
    found = []
    for step in steps:
        if "payload" in step:
            put(step)
        else:
            found.append(get(step))
    return {"entries": found}


def answer(request):
    if request["op"] == "hello":
        powers = ["transact", "transact_read_then_write"]
        return {"protocol": 1, "level": "total", "in_turn": True, "powers": powers}
    if request["op"] == "reset":
        store.clear()
    elif request["op"] == "commit":
        put(request)
    elif request["op"] == "transact":
        return transact(request["steps"])
    elif request["op"] in ("poll", "drain"):
        entry = get(request)
        return {"entry": entry, "entries": [entry] if entry else []}
    return {}


def main():
    for line in sys.stdin:
        asked = json.loads(line)
        print(json.dumps({"id": asked["id"], "outcome": "ok", **answer(asked)}), flush=True)


if __name__ == "__main__":
    main()
