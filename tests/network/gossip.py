"""The nodes of the conformance test. Each language has the same ones: they use all that a node gets, and promise nothing."""

import asyncio
import enum
import os

from causalcheck.api import Rejected, serve

HAS_DISK = os.environ.get("GOSSIP_DISK") == "1"
IS_WATCHED = os.environ.get("GOSSIP_WATCH") == "1"
Role = enum.Enum("Role", ["Follower", "Leader"])


def start(node):
    kept, waiting = node.kept, {}
    kept["starts"] = kept.get("starts", 0) + 1
    log = kept.setdefault("log", [])
    kept.setdefault("counter", 0)
    save = node.sync_now if HAS_DISK else lambda: None
    save()

    def send_to_peers(kind, number, text=""):
        for peer in node.peers:
            node.send(peer, (kind, number, text))

    def tick():
        top = int(node.random() * 16)  # the highest four bits
        if top < 6:
            node.send(top % 3, ("tick", (node.now() + node.monotonic()) % 1000, ""))

    cancel = node.after(30, lambda: send_to_peers("late", kept["starts"]))
    node.every(17, tick)
    node.on_connect(lambda peer: node.send(peer, ("hello", len(log), "")))

    @node.on_message
    def receive(sender, message):
        nonlocal cancel
        kind, number, text = message
        if kind == "write":
            node.send(sender, ("ack", number, ""))
            log.append(text)
            save()
        elif kind == "ack" and number in waiting:
            waiting.pop(number).set_result(None)
        elif kind == "tick" and number % 2 == 0:
            cancel()
            cancel = node.after(5 + number % 20, lambda: send_to_peers("late", kept["starts"]))
        elif kind == "storm":
            send_to_peers(kind, number, text)
        elif kind == "fail":
            raise RuntimeError("told to fail")

    async def put(key, value):
        if key in ("storm", "fail"):
            send_to_peers(key, 0)
            return
        if key == f"n{node.id}":
            raise Rejected("not here")
        number = 100 * kept["starts"] + len(log)
        send_to_peers("write", number, value)
        log.append(value)
        save()
        waiting[number] = asyncio.Future()
        await waiting[number]

    def get(key):
        return ",".join(log)

    def poke(n):
        kept["counter"] += n + 1
        node.sometimes("pokes itself", n == node.id)
        in_parts = node.buggify("parts")
        node.sync(lambda: kept.update(counter=kept["counter"] + 100), part="log" if in_parts else None)
        if in_parts or n == 0:
            node.sync_now(part="counter" if in_parts else None)

    def state():
        watched = {"role": Role(kept["counter"] % 2 + 1), "vote": None if kept["starts"] % 2 else 1, "last_index": len(log)}
        return watched if IS_WATCHED else kept["counter"]

    maintain = {"poke": poke} if HAS_DISK else None

    def connect(client, token=""):
        """A session token is the ids of the nodes that the client has been at."""
        return {"put": put, "maintain": maintain, "get": lambda key: token if key == "token" else get(key), "close": lambda: f"{token}{node.id}"}

    return {"put": put, "get": get, "maintain": maintain, "connect": connect, "state": state if HAS_DISK else None}


of_disk = {"kept_needs_sync": True, "takes_node": ["poke"], "invariant": lambda states, before: True} if HAS_DISK else {}
serve(lambda env: env.nodes(3, start, consistency="eventual", **of_disk), disposable=True)
