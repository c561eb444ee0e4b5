"""Redis behind a sentinel. Replication is asynchronous, so a failover loses acknowledged writes."""

from typing import Any

import causalcheck
from resp import Connection


def find_primary() -> str:
    sentinel = Connection(causalcheck.nodes("sentinel")[0], timeout=2)
    return ":".join(sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"))


class Redis:
    """One client. It stays with its primary until a call fails, and then CausalCheck connects again."""

    def __init__(self) -> None:
        self.node = find_primary()
        self.connection: Connection | None = None

    def ask(self, *words: str) -> Any:
        self.connection = self.connection or Connection(self.node)
        return self.connection.ask(*words)

    def connect(self, _client: str) -> "Redis":
        return Redis()

    def put(self, key: str, value: str) -> None:
        self.ask("SET", key, value)

    def get(self, key: str) -> Any:
        return self.ask("GET", key)

    def get_at(self, node: str, key: str) -> Any:
        return Connection(node, timeout=2).ask("GET", key)

    def find_leader(self) -> str:
        return find_primary()


causalcheck.serve(Redis())
