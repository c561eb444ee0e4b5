"""A client of Redis's protocol. As a program it is the `init` of the cluster file."""

import socket
import sys
from typing import Any


class Connection:
    def __init__(self, node: str, timeout: float = 0.3) -> None:
        host, port = node.split(":")
        self.stream = socket.create_connection((host, int(port)), timeout).makefile("rwb")

    def ask(self, *words: str) -> Any:
        parts = [word.encode() for word in words]
        self.stream.write(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
        self.stream.flush()
        return self.reply()

    def reply(self) -> Any:
        line = self.stream.readline()
        kind, rest = line[:1], line[1:-2].decode()
        if kind in (b"", b"-"):
            raise OSError(rest) if rest else ConnectionError("the connection was closed")
        if kind == b"*":
            return [self.reply() for _ in range(int(rest))]
        if kind == b"$":
            return None if rest == "-1" else self.stream.read(int(rest) + 2)[:-2].decode()
        return rest


if __name__ == "__main__":
    sentinel = Connection(sys.argv[1])
    # Shorter periods than the defaults, so that a minute has more failovers.
    sentinel.ask("SENTINEL", "DEBUG", "INFO-PERIOD", "200", "PING-PERIOD", "100", "PUBLISH-PERIOD", "100")
    sys.exit(0 if len(sentinel.ask("SENTINEL", "REPLICAS", "main")) == 2 else "the sentinel does not know both replicas yet")
