"""What the user's code sees of a simulated network."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, TypeVar, overload

from ._api_points import points

if TYPE_CHECKING:
    from ._api_host import Life

Invariant = Callable[[list[Any], list[Any]], object]
_NODES_MAX = 16
_OnMessage = TypeVar("_OnMessage", bound=Callable[[int, Any], object])
_OnConnect = TypeVar("_OnConnect", bound=Callable[[int], object])


class Nodes:
    """What `env.nodes` returns."""

    def __init__(self, count: int, start: Callable[[Node], object], invariant: Invariant | None, contract: dict[str, object]) -> None:
        if not isinstance(count, int) or not 2 <= count <= _NODES_MAX or not callable(start):
            raise TypeError(f"nodes needs a number from 2 to {_NODES_MAX}, and a function that starts one node and returns its table")
        self.count, self.start, self.contract = count, start, contract
        self.invariant = None if invariant is None else _checked("invariant", invariant)


class Node:
    """What one node of a simulated network gets at each start. Handlers and timers may be coroutine functions.

    While the node runs, asyncio's event loop, the clocks, executors and random numbers are its own.
    """

    __slots__ = ("_life", "id", "peers")

    def __init__(self, life: Life, number: int, count: int) -> None:
        self._life = life
        self.id = number
        """Its number, from 0."""
        self.peers = [other for other in range(count) if other != number]
        """The numbers of the other nodes."""

    @property
    def kept(self) -> dict[Any, Any]:
        """Data that survives a restart. It is empty at first."""
        return self._life.kept

    @overload
    def sync(self, *, part: object = None) -> Awaitable[None]: ...

    @overload
    def sync(self, done: Callable[[], object], *, part: object = None) -> None: ...

    def sync(self, done: Callable[[], object] | None = None, *, part: object = None) -> Awaitable[None] | None:
        """Starts to make `kept`, or `kept[part]`, durable as it is now, and then calls `done`. Without `done`, await the result.

        Syncs end in order.
        """
        if done is not None:
            self._life.sync(part, _checked("sync", done))
            return None
        future = self._life.loop.create_future()
        self._life.sync(part, lambda: None if future.done() else future.set_result(None))
        return future

    def sync_now(self, *, part: object = None) -> None:
        """The same at once."""
        self._life.sync_now(part)

    def buggify(self, name: str) -> bool:
        """As that of the environment, and false after the node's crash."""
        return self._life.is_alive and points.buggify(name)

    def sometimes(self, name: str, condition: object) -> None:
        """As that of the environment."""
        if self._life.is_alive:
            points.sometimes(name, condition)

    def send(self, to: int, message: object) -> None:
        """Sends a copy of `message`."""
        life = self._life
        if life.is_alive:
            life.network.send(life.host, to, message)

    def on_message(self, handler: _OnMessage) -> _OnMessage:
        """Sets `handler(sender, message)`. It also works as a decorator."""
        self._life.on_message = _checked("on_message", handler)
        return handler

    def on_connect(self, handler: _OnConnect) -> _OnConnect:
        """With links="tcp", `handler(peer)` learns of a new connection. What was sent to that peer before may be lost."""
        self._life.on_connect = _checked("on_connect", handler)
        return handler

    def after(self, ms: float, fire: Callable[[], object]) -> Callable[[], None]:
        """Calls `fire` once, after `ms` milliseconds. Returns a function that cancels the timer."""
        return self._life.timer(ms, fire, repeats=False)

    def every(self, ms: float, fire: Callable[[], object]) -> Callable[[], None]:
        """Calls `fire` every `ms` milliseconds. Returns a function that cancels the timer."""
        return self._life.timer(ms, fire, repeats=True)

    def now(self) -> int:
        """The wall clock in milliseconds. It can be off, and can jump."""
        return self._life.host.now()

    def monotonic(self) -> int:
        """Milliseconds on a clock that never jumps."""
        return self._life.network.clock

    def random(self) -> float:
        """A number from 0 to below 1."""
        return self._life.host.random()


def _checked(name: str, handler: Callable[..., object]) -> Callable[..., object]:
    if not callable(handler):
        raise TypeError(f"{name} needs a function, not {type(handler).__name__}")
    return handler
