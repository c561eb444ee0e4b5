"""One node of a simulated network: its lives, its table, and the clocks and random numbers that follow it."""

from __future__ import annotations

import asyncio
import contextlib
import math
import random
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Coroutine, Iterator
from typing import TYPE_CHECKING, Any

from ._api_copy import copy_of
from ._api_errors import Outcomes
from ._api_loop import NodeLoop
from ._api_node import Node
from ._api_store import OpenStore, Table, advance

if TYPE_CHECKING:
    from ._api_network import Event, Network

_WALL_CLOCK_START = 1_767_225_600_000
_TIMER_MS_MAX = 2**31
_MASK = 0xFFFFFFFF


def errors_of_nodes() -> tuple[type[BaseException], ...]:
    return (*Outcomes.caught, asyncio.CancelledError)


def drive(work: Coroutine[Any, Any, Any], finish: Callable[[Any, BaseException | None], object]) -> None:
    """Runs a coroutine of a NodeStore, and passes on its result or error. It needs no task, so a plain verb runs at once."""
    try:
        has_ended, result = advance(work)
    except errors_of_nodes() as error:
        finish(None, error)
        return
    if has_ended:
        finish(result, None)
    else:
        result.add_done_callback(lambda _: drive(work, finish))


class NodeStore(OpenStore):
    """The table of one life. Its calls overlap, so they take turns in opening and closing a connection."""

    def __init__(self, table: Table, life: Life) -> None:
        super().__init__(table, lambda: table, life.network.caller, "")
        self.loop, self.tokens = life.loop, life.network.tokens
        self.connects = bool(table.get("connect"))
        self.turns: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)  # by client

    async def settled(self, result: Any) -> Any:
        future = self.loop.future_of(result)
        return result if future is None else await future

    async def table_for(self, client: str, on: object) -> Table:
        if not self.connects and not isinstance(on, str):
            return self.table
        async with self.turns[client if self.connects else ""]:
            return await super().table_for(client, on)

    async def disconnect(self, client: str) -> None:
        async with self.turns[client]:
            await super().disconnect(client)


class Life:
    """A node from a start to its crash."""

    def __init__(self, host: Host, kept: dict[Any, Any], is_alive: bool) -> None:
        self.host = host
        self.network: Network = host.network
        self.kept: dict[Any, Any] = kept
        self.is_alive: bool = is_alive
        self.loop: NodeLoop = NodeLoop(self)  # type: ignore[abstract]
        self.store: NodeStore | None = None
        self.on_message: Callable[..., object] | None = None
        self.on_connect: Callable[..., object] | None = None

    def timer(self, ms: float, fire: Callable[[], object], repeats: bool) -> Callable[[], None]:
        """Returns what cancels it."""
        if not isinstance(ms, (int, float)) or not callable(fire):
            raise TypeError("a timer needs milliseconds, and then a function")
        if not self.is_alive:
            return lambda: None
        whole = math.ceil(min(ms, _TIMER_MS_MAX)) if ms >= 1 else 1
        event: Event

        def again() -> object:
            nonlocal event
            event = self.network.schedule(self, whole, again)
            return fire()

        def cancel() -> None:
            event.is_cancelled = True

        event = self.network.schedule(self, whole, again if repeats else fire)
        return cancel


def _mix(x: int) -> int:
    x &= _MASK
    x = (x ^ x >> 16) * 0x21F0AAAD & _MASK
    x = (x ^ x >> 15) * 0x735A2D97 & _MASK
    return x ^ x >> 15


class Host:
    """What outlasts the lives of a node."""

    def __init__(self, network: Network, number: int) -> None:
        self.network = network
        self.id = number
        self.kept: dict[Any, Any] = {}  # for the next life
        self.life = Life(self, {}, is_alive=False)
        self.inbox: list[tuple[int, int, Event]] = []
        self.is_paused = self.keeps_messages = False
        self.skew = 0
        self.drawn_at = self.draws = 0

    def start(self) -> Table:
        """Begins a life, and returns its table. Raises what the user's function raises."""
        network, nodes = self.network, self.network.nodes
        life = self.life = Life(self, self.kept, is_alive=True)
        network.enter(life)
        table = nodes.start(Node(life, self.id, nodes.count))
        starting = life.loop.future_of(table)
        if starting is not None:
            starting.add_done_callback(lambda done: done.cancelled() or done.exception())  # it is raised below
            life.loop.drain()
            if not starting.done():
                raise TypeError("the function that starts a node cannot wait for time or for a message; do that in asyncio.create_task")
            table = starting.result()
        if type(table) is not dict:
            raise TypeError("the function that starts a node has to return its table, such as {'put': ..., 'get': ...}")
        life.store = NodeStore({**table, "contract": {**(table.get("contract") or {}), **nodes.contract}}, life)
        life.loop.drain()
        return life.store.table

    def die(self) -> None:
        """What its code writes from now on is lost."""
        if self.life.is_alive:
            self.life.is_alive = False
            try:
                self.kept = copy_of(self.kept, "node.kept")
            except Outcomes.caught as error:
                self.network.fail(self, error)

    def close(self) -> None:
        """Frees what the table holds. A dead node's `close` may wait for ever, or fail."""
        life = self.life
        store, life.store, life.is_alive = life.store, None, False
        self.network.enter(life)
        if store:
            drive(store.close(), lambda *_: None)
        life.loop.end()

    def now(self) -> int:
        return _WALL_CLOCK_START + self.network.clock + self.skew

    def random_bits(self) -> int:
        """64 of them."""
        clock = self.network.clock
        if self.drawn_at != clock:
            self.drawn_at, self.draws = clock, 0
        a, b = clock & _MASK, self.id << 24 | self.draws
        self.draws += 1
        a ^= _mix(b + self.network.seed)
        b ^= _mix(a + 0x9E3779B9)
        a ^= _mix(b + 0x3C6EF372)
        b ^= _mix(a + 0xDAA66D2B)
        return a << 32 | b

    def random(self) -> float:
        bits = self.random_bits()
        return (bits >> 43 << 32 | bits & _MASK) / 2**53

    def getrandbits(self, count: int) -> int:
        bits = 0
        for _ in range(0, count, 64):
            bits = bits << 64 | self.random_bits()
        return bits >> -count % 64


class _Running(threading.local):
    network: Network | None = None


_running = _Running()


class _OfNode:
    """Stands in for a built-in function, and like one does not bind in a class. Whoever keeps it gets the real one outside a node."""

    def __init__(self, real: Callable[..., Any], virtual: Callable[..., Any]) -> None:
        self.real, self.virtual = real, virtual

    def __call__(self, *arguments: Any) -> Any:
        network = _running.network
        return self.virtual(network.current.host, *arguments) if network else self.real(*arguments)


def _stand_ins() -> list[tuple[Any, str, _OfNode]]:
    clocks: dict[str, Callable[[Host], float]] = {"time": lambda host: host.now() / 1000, "time_ns": lambda host: host.now() * 10**6}
    for name in ("monotonic", "perf_counter"):
        clocks[name] = lambda host: host.network.clock / 1000
        clocks[name + "_ns"] = lambda host: host.network.clock * 10**6
    # The other functions of `random` are methods of one generator, which call these two.
    owners = (random, vars(random)["_inst"])
    return [*((time, name, _OfNode(getattr(time, name), read)) for name, read in clocks.items()),
            *((owner, name, _OfNode(getattr(owner, name), getattr(Host, name))) for owner in owners for name in ("random", "getrandbits"))]


_STAND_INS = _stand_ins()


@contextlib.contextmanager
def globals_of(network: Network) -> Iterator[None]:
    """Gives the clocks of `time`, the functions of `random` and asyncio's running loop to `network.current`."""
    loop, state = asyncio._get_running_loop(), random.getstate()
    replaced = [(owner, name, getattr(owner, name)) for owner, name, _ in _STAND_INS]
    for owner, name, stand_in in _STAND_INS:
        setattr(owner, name, stand_in)
    random.seed(network.clock << 32 | network.seed)  # for `from random import random`, which no replacement reaches
    _running.network = network
    network.enter(network.current)
    try:
        yield
    finally:
        _running.network = None
        for owner, name, real in replaced:
            setattr(owner, name, real)
        random.setstate(state)
        asyncio._set_running_loop(loop)
