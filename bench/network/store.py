"""The store of the benchmark of networks. Each language has the same one.

A node passes each new write on to its peers, which makes the store causal on FIFO links. It needs PYTHONPATH=libraries/python.
"""

from __future__ import annotations

from dataclasses import dataclass

from causalcheck.api import Node, serve


@dataclass
class Write:
    key: str
    value: str
    time: int
    origin: int


def start(node: Node) -> dict[str, object]:
    kept = node.kept
    kept.setdefault("clock", 0)
    data: dict[str, Write] = kept.setdefault("data", {})

    def apply(write: Write) -> None:
        old = data.get(write.key)
        if old and (old.time, old.origin) >= (write.time, write.origin):
            return
        kept["clock"] = max(kept["clock"], write.time)
        data[write.key] = write
        for peer in node.peers:
            node.send(peer, write)

    node.on_message(lambda _, write: apply(write))
    return {
        "put": lambda key, value: apply(Write(key, value, kept["clock"] + 1, node.id)),
        "get": lambda key: data[key].value if key in data else None,
    }


serve(lambda env: env.nodes(3, start, consistency="causal", links="fifo"), disposable=True)
