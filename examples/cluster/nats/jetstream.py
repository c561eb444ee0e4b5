"""Requests to NATS. As a program it is the `init` of the cluster file, and creates the stream."""

import json
import socket
import sys
import uuid
from typing import Any


class Connection:
    def __init__(self, node: str, timeout: float = 1) -> None:
        host, port = node.split(":")
        self.stream = socket.create_connection((host, int(port)), timeout).makefile("rwb")
        self.inbox = b"inbox." + uuid.uuid4().hex.encode()
        self.stream.write(b'CONNECT {"verbose":false}\r\nSUB %s 1\r\n' % self.inbox)

    def request(self, subject: str, body: bytes = b"") -> Any:
        """After an exception the connection is of no more use, since the reply may still come."""
        self.stream.write(b"PUB %s %s %d\r\n%s\r\n" % (subject.encode(), self.inbox, len(body), body))
        self.stream.flush()
        while not (line := self.stream.readline()).startswith(b"MSG "):
            if not line or line.startswith(b"-ERR"):
                raise ConnectionError(line.decode() or "the connection was closed")
            if line.startswith(b"PING"):
                self.stream.write(b"PONG\r\n")
        return json.loads(self.stream.read(int(line.split()[-1]) + 2))


def checked(reply: Any) -> Any:
    if "error" in reply:
        raise OSError(reply["error"]["description"])
    return reply


if __name__ == "__main__":
    config = {"name": "keys", "subjects": ["keys.>"], "num_replicas": 3, "storage": "file"}
    checked(Connection(sys.argv[1]).request("$JS.API.STREAM.CREATE.keys", json.dumps(config).encode()))
