"""A client of etcd's JSON gateway. As a program it is the `leave` and `join` of the cluster file."""

import contextlib
import http.client
import json
import socket
import sys
import threading
from collections.abc import Callable
from typing import Any


class Gateway:
    def __init__(self, node: str, timeout: float = 0.3) -> None:
        self.node = node
        self.connection = http.client.HTTPConnection(node, timeout=timeout)

    def ask(self, path: str, **request: object) -> Any:
        try:
            self.connection.request("POST", "/v3/" + path, json.dumps(request).encode())
            response = self.connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise
        if response.status != 200:
            raise OSError(body.decode())
        return json.loads(body)

    def follow(self, path: str, request: object, take: Callable[[Any], None], end: Callable[[Exception], None]) -> Callable[[], None]:
        """Passes the results of a stream to `take`, from the second on, and the error that ends it to `end`. Returns what closes it."""
        self.connection.request("POST", "/v3/" + path, json.dumps(request).encode())
        stream = self.connection.sock
        response = self.connection.getresponse()

        def next_result() -> Any:
            result = json.loads(response.readline()).get("result")
            if not result or result.get("canceled"):
                raise OSError(f"the stream has ended: {result}")
            return result

        def take_all() -> None:
            try:
                while True:
                    take(next_result())
            except (OSError, ValueError, http.client.HTTPException) as error:
                end(error)

        def close() -> None:
            with contextlib.suppress(OSError):
                stream.shutdown(socket.SHUT_RDWR)

        next_result()
        stream.settimeout(None)
        threading.Thread(target=take_all, daemon=True).start()
        return close


def change_members(action: str, ip: str, other: str) -> None:
    """Removes or adds the member at `ip`, unless an earlier try has."""
    gateway, url = Gateway(other + ":2379", timeout=2), f"http://{ip}:2380"
    known = [member["ID"] for member in gateway.ask("cluster/member/list")["members"] if url in member["peerURLs"]]
    if action == "leave" and known:
        gateway.ask("cluster/member/remove", ID=known[0])
    if action == "join" and not known:
        gateway.ask("cluster/member/add", peerURLs=[url])


if __name__ == "__main__":
    change_members(*sys.argv[1:4])
