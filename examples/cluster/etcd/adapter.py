"""etcd through its JSON gateway. With SERIALIZABLE=1, reads ask one node alone and may be stale."""

import base64
import contextlib
import itertools
import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from causalcheck import nodes
from causalcheck.api import Environment, serve
from gateway import Gateway

turns = itertools.cycle(nodes())
pool = ThreadPoolExecutor()


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decoded(row: Any, member: str) -> str:
    return base64.b64decode(row.get(member, "")).decode()


def read(gateway: Gateway, key: str, alone: bool) -> str | None:
    found = gateway.ask("kv/range", key=encoded(key), serializable=alone).get("kvs")
    return decoded(found[0], "value") if found else None


def watch(node: str, key: str, notify: Callable[..., None], after: int | None = None) -> Callable[[], None]:
    def take(result: Any) -> None:
        for event in result.get("events", []):
            row = event["kv"]
            notify(decoded(row, "key"), None if event.get("type") == "DELETE" else decoded(row, "value"), int(row["mod_revision"]))

    request = {"key": encoded(key), "start_revision": 0 if after is None else after + 1}
    return Gateway(node, timeout=1).follow("watch", {"create_request": request}, take, notify)


def verbs(timeout: float) -> dict[str, Any]:
    """One client, at one node. After an error CausalCheck connects again, and so gets the next node."""
    gateway = Gateway(next(turns), timeout)
    return {"put": lambda key, value: gateway.ask("kv/put", key=encoded(key), value=encoded(value)),
            "get": lambda key: read(gateway, key, "SERIALIZABLE" in os.environ),
            "delete": lambda key: gateway.ask("kv/deleterange", key=encoded(key)),
            "watch": lambda *given: watch(gateway.node, *given),
            "close": gateway.connection.close}


def status(node: str) -> Any:
    with contextlib.suppress(OSError):
        return Gateway(node, timeout=0.1).ask("maintenance/status")
    return {"header": {"member_id": None}, "leader": "", "raftTerm": 0}


def find_leader() -> str | None:
    """It is asked during faults too, when an old leader may still believe that it leads."""
    states = dict(zip(nodes(), pool.map(status, nodes()), strict=True))
    newest = max(states.values(), key=lambda state: int(state.get("raftTerm", 0)))
    return next((node for node, state in states.items() if state["header"]["member_id"] == newest.get("leader", "")), None)


def make(_env: Environment) -> dict[str, Any]:
    return {**verbs(timeout=5), "connect": lambda _client: verbs(timeout=2), "find_leader": find_leader,
            "get_at": lambda node, key: read(Gateway(node, timeout=1), key, alone=True),
            "contract": {"consistency": "linearizable", "watch": ["ordered", "unique", "complete", "resumable"]}}


serve(make)
