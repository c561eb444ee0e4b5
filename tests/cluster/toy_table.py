"""The clients of toy_node.py as a table. With WHOLE it also lists, counts and deletes, and has connections.

With COMPACTS it has `maintain`.
"""

import json
import os
import socket

from causalcheck import nodes
from causalcheck.api import serve


def ask(*words):
    host, port = nodes()[0].split(":")
    with socket.create_connection((host, int(port)), timeout=5) as connection:
        connection.sendall(json.dumps(words).encode() + b"\n")
        line = connection.makefile().readline()
    if not line.endswith("\n"):
        raise ConnectionResetError("the node hung up")
    return json.loads(line)


def keys(prefix=""):
    return [key.removeprefix("key-") for key, value in ask("all").items() if value is not None and key.startswith("key-" + prefix)]


verbs = {"put": lambda key, value: ask("key-" + key, value), "get": lambda key: ask("key-" + key)}
more = {}
if "COMPACTS" in os.environ:
    verbs["maintain"] = lambda: ask("compact")
if "WHOLE" in os.environ:
    verbs |= {"delete": lambda key: ask("key-" + key, None), "list": keys, "size": lambda: len(keys()),
              "delete_prefix": lambda prefix: [ask("key-" + key, None) for key in keys(prefix)]}
    more = {"connect": lambda _client: verbs}
serve(lambda _env: {**verbs, **more, "find_leader": lambda: nodes()[0], "contract": {"keys": ["plain"], "consistency": os.environ.get("LEVEL", "linearizable")}},
      threads="THREADS" in os.environ)
