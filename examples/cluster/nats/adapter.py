"""A JetStream stream with three replicas. A key is a subject, and its value the last message there."""

import base64
import functools
import itertools
import json
from typing import Any

from causalcheck import nodes
from causalcheck.api import Environment, serve
from jetstream import Connection, checked

NO_MESSAGE = 10037
turns = itertools.cycle(nodes())


def subject_of(key: str) -> str:
    return "keys.k" + key.encode().hex()


def last_value(connection: Connection, key: str) -> str | None:
    reply = connection.request("$JS.API.STREAM.MSG.GET.keys", json.dumps({"last_by_subj": subject_of(key)}).encode())
    if reply.get("error", {}).get("err_code") == NO_MESSAGE:
        return None
    return base64.b64decode(checked(reply)["message"].get("data", "")).decode()


def verbs() -> dict[str, Any]:
    """One client, at one node. After an error CausalCheck connects again, and so gets the next node."""
    connection = functools.cache(lambda: Connection(next(turns)))
    return {"put": lambda key, value: checked(connection().request(subject_of(key), value.encode())),
            "get": lambda key: last_value(connection(), key)}


def find_leader() -> Any:
    reply = Connection(next(turns), timeout=0.2).request("$JS.API.STREAM.INFO.keys")
    return checked(reply)["cluster"].get("leader")


def make(_env: Environment) -> dict[str, Any]:
    return {**verbs(), "connect": lambda _client: verbs(), "find_leader": find_leader, "contract": {"keys": ["plain"]}}


serve(make)
