"""Deterministic simulation for asyncio code: `simulate` in place of `serve`, and `gated` around what lies below it."""

from __future__ import annotations

import asyncio
import inspect
import os
import sys
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable, Iterator
from typing import Any

from . import Keys, Log, Rejected, Undecodable, _check_options
from ._s3 import S3Response, SimulatedS3
from ._steps import Runs, StorageCall, network_error, shown, through_gates, through_gates_blocking
from ._world import RESTARTED, current_worker

__all__ = ["Rejected", "S3Response", "SimulatedS3", "Undecodable", "gated", "simulate"]


def simulate(
    make: Callable[[], Keys | Log | Awaitable[Keys | Log]], *, isolated: bool = False, **declaration: object
) -> None:
    """`serve` under the deterministic scheduler. `make` is called for each run and has to make all state anew.

    It runs an event loop of its own, so call it outside of any coroutine. Unless PYTHONHASHSEED is set, it first starts
    the program again with that set, because the order of a set of strings depends on it.

    `isolated` says that clients share nothing but gated objects, that a gated read or write touches only what its first
    argument names, and that no result depends on the time. `--every-interleaving` then skips orders that make no
    difference. `declaration` is that of `serve`.
    """
    if not callable(make):
        raise TypeError("simulate needs a function that makes the store: write simulate(MyStore)")
    warnings = _check_options("simulate", declaration, "isolated")
    _fix_hash_seed()
    runs = Runs(make, isolated, dict(declaration))
    for warning in warnings:
        runs.warn(warning)
    runs.run()


def _fix_hash_seed() -> None:
    if "PYTHONHASHSEED" not in os.environ and sys.gettrace() is None:
        arguments = getattr(sys, "orig_argv", [sys.executable, *sys.argv])
        environment = {**os.environ, "PYTHONHASHSEED": "0", RESTARTED: "1"}
        os.execve(sys.executable, [sys.executable, *arguments[1:]], environment)


async def _gathered(listing: Any) -> Any:
    """A listing is read as a whole when it takes effect."""
    listing = await listing if inspect.isawaitable(listing) else listing
    if isinstance(listing, AsyncIterable):
        return [item async for item in listing]
    return list(listing) if isinstance(listing, Iterator) else listing


class _Listing:
    """Whether a method returns an awaitable or an async iterable is not known before it is called."""

    def __init__(self, call: StorageCall) -> None:
        self.call = call

    def __await__(self) -> Any:
        return through_gates(self.call).__await__()

    async def __aiter__(self) -> AsyncIterator[Any]:
        for item in await self:
            yield item


def _is_in_plain_thread() -> bool:
    """Whether the caller is a thread that the store has started, with no event loop to await a result."""
    return bool(Runs.current and not Runs.current.loop.is_ours() and not asyncio._get_running_loop())


def _gated_method(method: Any, name: str, kind: str, error: Callable[[str], BaseException]) -> Callable[..., Any]:
    def described(arguments: tuple[Any, ...], options: dict[str, Any]) -> StorageCall:
        first = arguments[0] if arguments else None
        key = os.fsdecode(first) if isinstance(first, bytes) else str(first) if isinstance(first, (str, int)) else None

        def detail() -> str:
            named = [f"{option}={shown(value)}" for option, value in options.items()]
            return f"{name}({', '.join([*map(shown, arguments), *named])})"

        def effect(_: str | None) -> Any:
            result = method(*arguments, **options)
            return _gathered(result) if kind == "list" else result

        key = key and key.encode(errors="backslashreplace").decode()
        return StorageCall(kind, None if kind == "list" else key, f"{name}({key or ''})", detail, effect, error)

    async def coroutine(*arguments: Any, **options: Any) -> Any:
        return await through_gates(described(arguments, options))

    def plain(*arguments: Any, **options: Any) -> Any:
        if current_worker() or _is_in_plain_thread():
            return through_gates_blocking(described(arguments, options))
        return _Listing(described(arguments, options)) if kind == "list" else coroutine(*arguments, **options)

    return coroutine if inspect.iscoroutinefunction(method) else plain


class _Gated:
    def __init__(self, inner: object, methods: dict[str, Callable[..., Any]]) -> None:
        vars(self).update(methods, _causalcheck_inner=inner)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._causalcheck_inner, name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._causalcheck_inner, name, value)


def gated(
    inner: object,
    *,
    reads: Iterable[str] = (),
    writes: Iterable[str] = (),
    lists: Iterable[str] = (),
    error: Callable[[str], BaseException] = network_error,
) -> Any:
    """Stops each call of the named methods before its effect and before its result.

    The schedule decides when it goes on, and `--faults` strikes it: it then raises `error(fault)`, by default a
    ConnectionError. `lists` are reads of many keys, which may return an async iterable.

    In a coroutine, await these methods even if the object's own are plain. Under `asyncio.to_thread`, and in a store
    without coroutines, a plain one blocks.
    """
    methods = {}
    for kind, names in (("read", reads), ("write", writes), ("list", lists)):
        for name in names:
            method = getattr(inner, name, None)
            if not callable(method):
                raise TypeError(f"gated: the object has no method {name}")
            iterates = kind == "read" and inspect.isasyncgenfunction(method)
            methods[name] = _gated_method(method, name, "list" if iterates else kind, error)
    if not methods:
        raise TypeError('gated needs the names of methods, as in reads=["get"], writes=["put"]')
    return _Gated(inner, methods)
