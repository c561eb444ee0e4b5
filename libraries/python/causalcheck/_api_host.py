"""One node of a simulated network: its lives, its table, and the clocks and random numbers that follow it."""

from __future__ import annotations

import asyncio
import contextlib
import enum
import functools
import math
import random
import sys
import threading
import time
from collections import defaultdict, deque
from collections.abc import Callable, Coroutine, Iterator
from typing import TYPE_CHECKING, Any

from . import _api_store
from ._api_copy import copy_of
from ._api_errors import Outcomes
from ._api_loop import NodeLoop
from ._api_node import Node
from ._api_store import OpenStore, Table, advance
from ._clocks import simulate_clocks
from ._replace import rebind, replace
from ._threads import simulate_threads
from ._world import EPOCH_S, active

if TYPE_CHECKING:
    from ._api_network import Event, Network

_TIMER_MS_MAX = 2**31
_MASK = 0xFFFFFFFF
_Write = tuple[object, dict[Any, Any]]  # a part of `kept` or None, and a copy that has at least that part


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
        self.direct = () if self.connects or self.encoder.has_bytes or self.encoder.has_byte_keys else ("get", "put")  # a short cut for most calls
        self.turns: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)  # by client

    def call(self, client: str, method: str, returns: str, arguments: list[Any], on: Any = None, handle: int = 0) -> Coroutine[Any, Any, Any]:
        if on is None and method in self.direct:
            return self.call_table(self.table, method, returns, arguments, handle)
        return super().call(client, method, returns, arguments, on, handle)

    async def settled(self, result: Any) -> Any:
        future = self.loop.future_of(result)
        try:
            return result if future is None else await future
        finally:
            del future, result  # with the traceback of a rejection, they would be a cycle for the garbage collector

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

    def __init__(self, host: Host) -> None:
        self.host = host
        self.network: Network = host.network
        self.kept: dict[Any, Any] = host.kept
        self.is_alive: bool = False
        self.loop: NodeLoop = NodeLoop(self)
        self.store: NodeStore | None = None
        self.on_message: Callable[..., object] | None = None
        self.on_connect: Callable[..., object] | None = None
        self.state: Callable[[], object] | None = None
        self.state_text: str | None = None  # the last one that was traced
        self.watched: dict[str, object] | None = None  # the last fields that were reported
        self.sync_due = 0  # of its last sync
        self.syncing: deque[list[_Write]] = deque()  # of each sync that has not ended: its write, and then those that have overtaken it

    def sync(self, part: object, done: Callable[[], object]) -> None:
        def end() -> object:
            self.host.make_durable(self.syncing.popleft())
            return done()

        if self.is_alive:
            self.syncing.append([self.host.write_of(part)])
            self.network.note(self.host, "sync")
            self.sync_due = max(self.sync_due, self.network.clock + self.host.sync_ms)
            self.network.schedule(self, self.sync_due, end)

    def sync_now(self, part: object) -> None:
        if self.is_alive:
            write = self.host.write_of(part)
            self.host.make_durable([write])
            for writes in self.syncing:
                writes.append(write)

    def watch(self, state: Any, names: list[str]) -> bool:
        """Takes those of `names` that `state` has. Returns whether they have changed."""
        given = state if isinstance(state, dict) else {name: getattr(state, name) for name in names if hasattr(state, name)}
        last = self.watched
        self.watched = {name: given[name].name if isinstance(given[name], enum.Enum) else given[name] for name in names if name in given}
        return self.watched != last

    def timer(self, ms: float, fire: Callable[[], object], repeats: bool) -> Callable[[], None]:
        """Returns what cancels it."""
        if not isinstance(ms, (int, float)) or not callable(fire):
            raise TypeError("a timer needs milliseconds, and then a function")
        if not self.is_alive:
            return lambda: None
        whole = math.ceil(min(ms, _TIMER_MS_MAX)) if ms >= 1 else 1
        return self.network.set_timer(self, whole, fire, repeats).cancel


class Host:
    """What outlasts the lives of a node."""

    def __init__(self, network: Network, number: int) -> None:
        self.network = network
        self.id = number
        self.kept: dict[Any, Any] = {}  # for the next life
        self.life = Life(self)
        self.inbox: list[tuple[int, int, Event]] = []
        self.is_paused = self.keeps_messages = False
        self.skew = 0
        self.sync_ms: int = 1
        self.durable: dict[Any, Any] = {}
        self.drawn_at = self.draws = 0
        self.seeded: tuple[int, random.Random] | None = None  # a time, and the entropy of that time

    def start(self, is_synced: bool = False) -> Table:
        """Begins a life, and returns its table. Raises what the user's function raises."""
        network, nodes = self.network, self.network.nodes
        if is_synced:
            self.kept = copy_of(self.durable, "node.kept")
        else:
            self.durable = copy_of(self.kept, "node.kept")
        if self.life.loop.is_ending:
            self.life = Life(self)
        life = self.life
        life.is_alive = True
        network.enter(life)
        table = nodes.start(Node(life, self.id, nodes.count))
        starting = life.loop.future_of(table)
        if starting is not None:
            starting.add_done_callback(lambda done: done.cancelled() or done.exception())  # it is raised below
            life.loop.drain()
            if not starting.done():
                life.loop.lose("the function that starts a node cannot wait for time or for a message; do that in asyncio.create_task")
            table = starting.result()
        if type(table) is not dict:
            raise TypeError("the function that starts a node has to return its table, such as {'put': ..., 'get': ...}")
        life.state = table.get("state")
        if life.state is not None and not callable(life.state):
            raise TypeError("state has to be a function")
        life.store = NodeStore({**table, "state": None, "contract": {**(table.get("contract") or {}), **nodes.contract}}, life)
        life.loop.drain()
        network.inspect(life)
        return life.store.table

    def write_of(self, part: object) -> _Write:
        self.network.has_syncs = True
        return part, copy_of(self.kept if part is None else {name: one for name, one in self.kept.items() if name == part}, "node.kept")

    def make_durable(self, writes: list[_Write]) -> None:
        for part, copy in writes:
            self.durable = copy if part is None else {**{name: one for name, one in self.durable.items() if name != part}, **copy}
        self.network.note(self, "synced")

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
        return EPOCH_S * 1000 + self.network.clock + self.skew

    def entropy(self) -> random.Random:
        """Apart from `random_bits`, so that a library's ids do not shift those."""
        clock = self.network.clock
        if not self.seeded or self.seeded[0] != clock:
            self.seeded = clock, random.Random((clock << 8 | self.id) << 32 | self.network.seed)
        return self.seeded[1]

    def random_bits(self) -> int:
        """64 of them."""
        clock = self.network.clock
        if self.drawn_at != clock:
            self.drawn_at, self.draws = clock, 0
        a, b = clock & _MASK, self.id << 24 | self.draws
        self.draws += 1
        for key in self.network.seed, 0x9E3779B9, 0x3C6EF372, 0xDAA66D2B:
            x = b + key & _MASK
            x = (x ^ x >> 16) * 0x21F0AAAD & _MASK
            x = (x ^ x >> 15) * 0x735A2D97 & _MASK
            a, b = b, a ^ x ^ x >> 15
        return a << 32 | b

    def random(self) -> float:
        bits = self.random_bits()
        return (bits >> 43 << 32 | bits & _MASK) / 2**53

    def getrandbits(self, count: int) -> int:
        bits = 0
        for _ in range(0, count, 64):
            bits = bits << 64 | self.random_bits()
        return bits >> -count % 64


def _current_host() -> Host:
    assert isinstance(active.loop, NodeLoop)
    return active.loop.life.host


def _run_in_new_loop(main: Any, **options: Any) -> Any:
    """A synchronous verb could call asyncio.run in production, but here its node's loop is running."""
    loop = asyncio._get_running_loop()
    return loop.run_until_complete(main) if isinstance(loop, NodeLoop) else asyncio.runners.run(main, **options)


@functools.cache
def _install() -> None:
    for kept in rebind([*simulate_threads(), *simulate_clocks(), replace(asyncio, "run", _run_in_new_loop)]):
        print(f"causalcheck: {kept}, which may cause a false failure", file=sys.stderr)
    _api_store.real_time = time.time  # for env.now
    # The other functions of `random` are methods of one generator, which call these two.
    for owner in random, vars(random)["_inst"]:
        replace(owner, "random", lambda: _current_host().random())
        replace(owner, "getrandbits", lambda count: _current_host().getrandbits(count))


@contextlib.contextmanager
def globals_of(network: Network) -> Iterator[None]:
    """Gives the clocks, the random numbers and asyncio's running loop to `network.current`."""
    _install()
    loop, hooks, state = asyncio._get_running_loop(), sys.get_asyncgen_hooks(), random.getstate()
    random.seed(network.clock << 32 | network.seed)  # for `from random import random`, which no replacement reaches
    for host in network.hosts:
        host.life.loop.thread = threading.current_thread()
    sys.set_asyncgen_hooks(network.note_generator, network.close_generator)
    network.enter(network.current)
    try:
        yield
    finally:
        active.loop = None
        random.setstate(state)
        sys.set_asyncgen_hooks(*hooks)
        asyncio._set_running_loop(loop)
