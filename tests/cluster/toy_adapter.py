"""Clients of toy_node.py. The first node has all keys."""

import json
import os
import socket
from typing import Any

import causalcheck

errors: list[OSError] = []


def ask(node: str, key: str, *value: str) -> Any:
    if errors and os.environ.get("TOY") == "never-reconnects":
        raise errors[0]
    host, port = node.split(":")
    try:
        with socket.create_connection((host, int(port)), timeout=5) as connection:
            connection.sendall(json.dumps(["key-" + key, *value]).encode() + b"\n")
            return json.loads(connection.makefile().readline())
    except OSError as error:
        errors.append(error)
        raise


class Toy:
    def find_leader(self) -> str:
        return causalcheck.nodes()[0]

    def put(self, key: str, value: str) -> None:
        ask(self.find_leader(), key, value)

    def get(self, key: str) -> Any:
        return ask(self.find_leader(), key)

    def get_at(self, node: str, key: str) -> Any:
        return ask(node, key)


causalcheck.serve(Toy(), threads=True, replicas="partial")
