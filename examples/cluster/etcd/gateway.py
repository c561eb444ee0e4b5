"""A client of etcd's JSON gateway. As a program it is the `leave` and `join` of the cluster file."""

import http.client
import json
import sys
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
