"""A Redis list as a queue, behind a sentinel. Replication is asynchronous, so a failover loses acknowledged messages."""

from typing import Any

from causalcheck import nodes
from causalcheck.api import Environment, serve
from resp import Connection


def find_primary() -> str:
    return ":".join(Connection(nodes("sentinel")[0], timeout=2).ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"))


def make(env: Environment) -> dict[str, Any]:
    return {"enqueue": lambda value: Connection(find_primary()).ask("RPUSH", env.name, value),
            "dequeue": lambda: Connection(find_primary()).ask("LPOP", env.name),
            "find_leader": find_primary}


serve(make)
