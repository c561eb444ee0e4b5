"""Redis behind a sentinel. Replication is asynchronous, so a failover loses acknowledged writes."""

import functools
from typing import Any

from causalcheck import nodes
from causalcheck.api import Environment, serve
from resp import Connection


def find_primary() -> str:
    return ":".join(Connection(nodes("sentinel")[0], timeout=2).ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"))


def verbs() -> dict[str, Any]:
    """One client. It stays with its primary until a call fails, and then CausalCheck connects again."""
    primary = functools.cache(lambda: Connection(find_primary(), timeout=2))
    return {"put": lambda key, value: primary().ask("SET", key, value),
            "get": lambda key: primary().ask("GET", key),
            "delete": lambda key: primary().ask("DEL", key)}


def make(_env: Environment) -> dict[str, Any]:
    return {**verbs(), "connect": lambda _client: verbs(), "find_leader": find_primary,
            "get_at": lambda node, key: Connection(node, timeout=2).ask("GET", key)}


serve(make)
