"""A primary that streams its writes to the other nodes, and with `adapter` its clients.

After a reset it sends all keys again. With TOY=forgets-in-flight it trusts what it has sent.
"""

import contextlib
import json
import os
import queue
import socket
import socketserver
import sys
import threading
import time

values: dict[str, str] = {}
lock = threading.Lock()
streams: list["queue.Queue[list[str]]"] = []


def line_of(*words: object) -> bytes:
    return json.dumps(words).encode() + b"\n"


def stream_to(peer: str, writes: "queue.Queue[list[str]]") -> None:
    while True:
        with contextlib.suppress(OSError), socket.create_connection((peer, 7000)) as connection:
            if os.environ.get("TOY") != "forgets-in-flight":
                with lock:
                    for pair in values.items():
                        writes.put([*pair])
            while True:
                try:
                    connection.sendall(line_of("copy", *writes.get(timeout=0.05)))
                except queue.Empty:
                    connection.sendall(line_of("beat"))
        time.sleep(0.01)


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError):
            for line in self.rfile:
                if not line.endswith(b"\n"):
                    return
                verb, *words = json.loads(line)
                with lock:
                    if verb in ("put", "copy"):
                        values[words[0]] = words[1]
                        for writes in streams:
                            writes.put(words)
                    if verb in ("put", "get"):
                        self.wfile.write(line_of(values.get(words[0])))


def serve_clients() -> None:
    from causalcheck import nodes
    from causalcheck.api import serve

    def ask(node: str, *words: str) -> object:
        with socket.create_connection((node.split(":")[0], 7000), timeout=5) as connection:
            connection.sendall(line_of(*words))
            return json.loads(connection.makefile().readline())[0]

    primary = nodes()[0]
    serve(lambda _env: {"put": lambda key, value: ask(primary, "put", key, value), "get": lambda key: ask(primary, "get", key),
                        "get_at": lambda node, key: ask(node, "get", key), "find_leader": lambda: primary, "contract": {"keys": ["plain"]}})


if sys.argv[1] == "adapter":
    serve_clients()
else:
    number, ip, *peers = sys.argv[1:]
    for peer in peers if number == "1" else []:
        streams.append(queue.Queue())
        threading.Thread(target=stream_to, args=(peer, streams[-1]), daemon=True).start()
    socketserver.ThreadingTCPServer((ip, 7000), Handler).serve_forever()
