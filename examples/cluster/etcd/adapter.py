"""etcd through its JSON gateway. With SERIALIZABLE=1, reads ask one node alone and may be stale."""

import base64
import http.client
import itertools
import json
import os
from typing import Any

import causalcheck


def ask(node: str, path: str, **request: object) -> Any:
    connection = http.client.HTTPConnection(node, timeout=1)
    try:
        connection.request("POST", "/v3/" + path, json.dumps(request))
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(response.read().decode())
        return json.load(response)
    finally:
        connection.close()


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Etcd:
    def __init__(self) -> None:
        self.nodes = itertools.cycle(causalcheck.nodes())

    def put(self, key: str, value: str) -> None:
        ask(next(self.nodes), "kv/put", key=encoded(key), value=encoded(value))

    def get(self, key: str) -> bytes | None:
        return self.get_at(next(self.nodes), key, "SERIALIZABLE" in os.environ)

    def get_at(self, node: str, key: str, alone: bool = True) -> bytes | None:
        found = ask(node, "kv/range", key=encoded(key), serializable=alone).get("kvs")
        return base64.b64decode(found[0].get("value", "")) if found else None

    def find_leader(self) -> str | None:
        states = {node: ask(node, "maintenance/status") for node in causalcheck.nodes()}
        leaders = [node for node, state in states.items() if state.get("leader") == state["header"]["member_id"]]
        return leaders[0] if len(leaders) == 1 else None


causalcheck.serve(Etcd(), threads=True, claims=["read-your-writes", "monotonic-reads", "real-time"])
