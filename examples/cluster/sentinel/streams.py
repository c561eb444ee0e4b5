"""Redis Streams as a log. The first node takes all commits and is never replaced, and each client reads at a node of its own."""

import functools
from typing import Any

from causalcheck import nodes
from causalcheck.api import Environment, serve
from resp import Connection


def offset_of(entry_id: str) -> int:
    return int(entry_id.removeprefix("0-"))


def make(env: Environment) -> dict[str, Any]:
    def verbs(client: str) -> dict[str, Any]:
        primary = functools.cache(lambda: Connection(nodes()[0], timeout=2))
        replica = functools.cache(lambda: Connection(nodes()[ord(client[0]) % len(nodes())], timeout=2))

        def read_from(topic: str, offset: int = 0) -> list[tuple[int, str]]:
            return [(offset_of(entry), fields[1]) for entry, fields in replica().ask("XRANGE", env.name + topic, f"0-{offset}", "+")]

        return {"commit": lambda topic, record: offset_of(primary().ask("XADD", env.name + topic, "0-*", "record", record)),
                "read": read_from, "read_from": read_from,
                "trim": lambda topic, offset: primary().ask("XTRIM", env.name + topic, "MINID", f"0-{offset}")}

    return {**verbs("A"), "connect": verbs, "find_leader": lambda: nodes()[0], "contract": {"consistency": "eventual"}}


serve(make)
