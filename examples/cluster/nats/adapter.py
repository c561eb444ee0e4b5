"""A JetStream stream with three replicas. A key is a subject, and its value the last message there."""

import base64
import itertools
import json
from typing import Any

import causalcheck
from jetstream import Connection, checked

NO_MESSAGE = 10037
turns = itertools.cycle(causalcheck.nodes())


def last_value(connection: Connection, key: str) -> bytes | None:
    reply = connection.request("$JS.API.STREAM.MSG.GET.keys", json.dumps({"last_by_subj": "keys." + key}).encode())
    if reply.get("error", {}).get("err_code") == NO_MESSAGE:
        return None
    return base64.b64decode(checked(reply)["message"].get("data", ""))


class Client:
    """After an error CausalCheck connects again, and so gets the next node."""

    def __init__(self) -> None:
        self.node = next(turns)
        self.connection = Connection(self.node)

    def put(self, key: str, value: str) -> None:
        checked(self.connection.request("keys." + key, value.encode()))

    def get(self, key: str) -> bytes | None:
        return last_value(self.connection, key)


class JetStream:
    def connect(self, _client: str) -> Client:
        return Client()

    def put(self, key: str, value: str) -> None:
        Client().put(key, value)

    def get(self, key: str) -> bytes | None:
        return Client().get(key)

    def find_leader(self) -> Any:
        reply = Connection(next(turns), timeout=0.2).request("$JS.API.STREAM.INFO.keys")
        return checked(reply)["cluster"].get("leader")


causalcheck.serve(JetStream())
