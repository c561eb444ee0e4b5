"""etcd through its JSON gateway. With SERIALIZABLE=1, reads ask one node alone and may be stale."""

import base64
import contextlib
import itertools
import os
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import causalcheck
from gateway import Gateway

turns = itertools.cycle(causalcheck.nodes())
pool = ThreadPoolExecutor()


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def read(gateway: Gateway, key: str, alone: bool) -> bytes | None:
    found = gateway.ask("kv/range", key=encoded(key), serializable=alone).get("kvs")
    return base64.b64decode(found[0].get("value", "")) if found else None


def status(node: str) -> Any:
    with contextlib.suppress(OSError):
        return Gateway(node, timeout=0.1).ask("maintenance/status")
    return {"header": {"member_id": None}, "leader": "", "raftTerm": 0}


class Etcd:
    """One client, at one node. After an error CausalCheck connects again, and so gets the next node."""

    def __init__(self, timeout: float = 5) -> None:
        self.gateway = Gateway(next(turns), timeout)
        self.node = self.gateway.node

    def connect(self, _client: str) -> "Etcd":
        return Etcd(timeout=0.3)

    def put(self, key: str, value: str) -> None:
        self.gateway.ask("kv/put", key=encoded(key), value=encoded(value))

    def get(self, key: str) -> bytes | None:
        return read(self.gateway, key, "SERIALIZABLE" in os.environ)

    def get_at(self, node: str, key: str) -> bytes | None:
        return read(Gateway(node, timeout=1), key, alone=True)

    def find_leader(self) -> str | None:
        """It is asked during faults too, when an old leader may still believe that it leads."""
        states = dict(zip(causalcheck.nodes(), pool.map(status, causalcheck.nodes()), strict=True))
        newest = max(states.values(), key=lambda state: int(state["raftTerm"]))
        return next((node for node, state in states.items() if state["header"]["member_id"] == newest.get("leader", "")), None)


causalcheck.serve(Etcd(), claims=["read-your-writes", "monotonic-reads", "real-time"])
