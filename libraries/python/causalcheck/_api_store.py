"""The store of one run of the whole API: its connections, its handles, and the calls on them."""

from __future__ import annotations

import itertools
import math
import re
import time
from collections.abc import AsyncIterable, Callable, Coroutine, Iterable, Iterator, Mapping
from functools import lru_cache
from types import SimpleNamespace
from typing import Any, TypeVar, cast

from . import _Caller, _connect_arguments, _gathered, _is_awaitable, _Json
from ._api_burst import Problem, burst
from ._api_errors import AdapterError, Outcomes, problem_of, take_unhandled, unhandled
from ._api_kept import KeptResults
from ._api_keys import has_byte_keys, key_as_text, with_byte_keys
from ._api_watch import Watch

Table = Mapping[str, Any]

SKIPPED = object()
_T = TypeVar("_T")
_UNDEFINED = {"$": "undefined"}
_STRETCH_S = 1.0
_ITEMS_MAX = 1_000_000
_DEPTH_MAX = 32
real_time, real_sleep = time.time, time.sleep


class _Missing:
    def __repr__(self) -> str:
        return "MISSING"


MISSING = _Missing()


class _Moved:
    """A function of `time` on the moved clock. It is no plain function, so a class that keeps it does not bind it."""

    def __init__(self, read: Callable[[], float], per_second: int) -> None:
        self.read, self.per_second = read, per_second

    def __call__(self) -> float:
        return self.read() + Clock.offset_ms * self.per_second // 1000


class Clock:
    """The clock that a test of expiry moves, in whole seconds. Real time goes on beside it."""

    behind_s = 0  # how far the date of a simulation is before that which its histories have
    offset_ms = 0
    is_installed = False

    @classmethod
    def install(cls) -> None:
        cls.is_installed = True
        for name in ("time", "monotonic", "perf_counter"):
            setattr(time, name, _Moved(getattr(time, name), 1))
            setattr(time, name + "_ns", _Moved(getattr(time, name + "_ns"), 10**9))

    @classmethod
    def now(cls) -> float:
        return real_time() + cls.offset_ms / 1000

    @classmethod
    def stamp_ms(cls) -> int:
        """The time as a history has it."""
        return int((cls.now() + cls.behind_s) * 1000)

    @classmethod
    def wait(cls, ms: float, may_move: bool) -> None:
        if cls.is_installed and may_move:
            cls.offset_ms += math.ceil(ms / 1000) * 1000
        else:
            real_sleep(ms / 1000)


@lru_cache(maxsize=None)
def _parts(method: str) -> tuple[str, str]:
    """"putIfAbsent.setnx" as ("put_if_absent", "setnx")."""
    verb, _, way = method.partition(".")
    return re.sub("[A-Z]", lambda capital: "_" + capital[0].lower(), verb), way


def camel_case(name: str) -> str:
    return re.sub("_([a-z])", lambda found: found[1].upper(), name)


def function_of(table: Any, method: str) -> Any:
    """The function of `table` for "get" or "get.peek", or None. A bare verb is its first way, and a dict may keep the camel case."""
    verb, way = _parts(method)
    if verb == "operation":
        return table.get("operations", {}).get(way, {}).get("run")
    if verb == "generate":
        place, _, name = way.partition(".")
        return table["operations"][name]["args"][int(place)]
    found = (table.get(verb) or table.get(method.partition(".")[0])) if type(table) is dict else getattr(table, verb, None)
    if type(found) is not dict:
        return None if way else found
    return found.get(way) if way else next(iter(found.values()))


def _ways_of(table: dict[str, Any]) -> list[str]:
    """Such as "put" and "get.peek"."""
    bare = [camel_case(verb) for verb, function in table.items() if callable(function)]
    return bare + [f"{camel_case(verb)}.{way}" for verb, ways in table.items() if type(ways) is dict for way in ways]


def with_bytes(value: Any) -> Any:
    """`value` with each {"$bytes": ...} as bytes."""
    if isinstance(value, list):
        return [with_bytes(item) for item in value]
    if not isinstance(value, dict):
        return value
    return bytes.fromhex(value["$bytes"]) if "$bytes" in value else {name: with_bytes(one) for name, one in value.items()}


def as_steps(steps: list[_Json]) -> list[tuple[Any, ...]]:
    """("put", key, value), ("get", key), ("scan", range) and so on."""
    return [(step["op"], *(step[name] for name in ("key", "range", "value") if name in step)) for step in steps]


class Encoder:
    """Turns what one store returns into JSON values."""

    def __init__(self, contract: Table) -> None:
        self.has_bytes = contract.get("values") == "bytes"
        self.has_byte_keys = has_byte_keys(contract)
        self.absent = _UNDEFINED if contract.get("stores_null") else None

    def value(self, value: Any, depth: int = 0) -> Any:
        if value is None or isinstance(value, (str, bool, int)):
            return value
        if value is MISSING:
            return self.absent
        if isinstance(value, float):
            return value if math.isfinite(value) else {"$": repr(value)}
        if isinstance(value, (bytes, bytearray, memoryview)):
            return {"$bytes": bytes(value).hex()} if self.has_bytes else self.row(value)
        if isinstance(value, Mapping) and depth < _DEPTH_MAX:
            return {str(name): self.value(one, depth + 1) for name, one in value.items()}
        if isinstance(value, (list, tuple)) and depth < _DEPTH_MAX:
            return [self.value(item, depth + 1) for item in value]
        return {"$": repr(value)}

    def row(self, row: Any) -> Any:
        """A key, or a (key, value) pair. Keys are text even where values are bytes."""
        if isinstance(row, (list, tuple)):
            return [self.row(row[0]), self.value(row[1])]
        if isinstance(row, (bytes, bytearray, memoryview)):
            return key_as_text(row) if self.has_byte_keys else str(row, "utf-8", "replace")
        return self.value(row)

    def rows(self, method: str, items: Any) -> list[Any]:
        if not isinstance(items, Iterable) or isinstance(items, (str, bytes)):
            raise AdapterError(f"{method} has to return a list or an iterator")
        encode: Any = self.value if method.startswith(("getMany", "hasMany", "values", "read")) else self.row
        rows = [*map(encode, itertools.islice(items.items() if isinstance(items, Mapping) else items, _ITEMS_MAX))]
        if len(rows) == _ITEMS_MAX:
            raise OverflowError("the listing does not end")
        return rows

    def result(self, method: str, returns: str, result: Any, arguments: list[Any]) -> Any:
        """`returns` is as the request has it."""
        if returns == "v":
            return self.row(result) if method in ("next", "prev", "seek") else self.value(result)
        if returns == "l":
            return self.rows(method, result)
        if returns == "f":
            return result is not False
        if returns == "b":
            if not isinstance(result, int):
                raise AdapterError(f"{method} has to return True or False, not {type(result).__name__}")
            return bool(result)
        if returns != "t":
            return None
        reads = {i: step[0] for i, step in enumerate(arguments[0]) if step[0] in ("get", "scan")}
        if reads and not (isinstance(result, (list, tuple)) and len(result) == len(arguments[0])):
            raise AdapterError("transact has to return a list with a result for each step")
        return [None if i not in reads else self.value(result[i]) if reads[i] == "get" else self.rows("scan", result[i])
                for i in range(len(arguments[0]))]


def connect_arguments(table: Table, client: str, token: object) -> tuple[object, ...]:
    return _connect_arguments(SimpleNamespace(connect=table["connect"]), client, token)


def advance(work: Coroutine[Any, Any, Any]) -> tuple[bool, Any]:
    """Runs a coroutine of OpenStore as far as it goes. Returns True and its result, or False and what it waits for."""
    try:
        return False, work.send(None)
    except StopIteration as end:
        return True, end.value
    except RuntimeError as error:  # Python wraps a StopIteration that a verb raises
        cause = error.__cause__
        if not (isinstance(cause, StopIteration) and cause.__traceback__ and cause.__traceback__.tb_frame.f_globals is globals()):
            raise
    raise cause


def blocking(work: Coroutine[Any, Any, _T]) -> _T:
    """The result of a coroutine of an OpenStore that is not a node's."""
    return cast("_T", advance(work)[1])


class _Handle:
    def __init__(self, target: Any, is_message: bool = False, can_move: bool = False, ending: str = "close") -> None:
        self.target, self.is_message, self.can_move = target, is_message, can_move
        self.ending = ending  # the verb that releases it


class OpenStore:
    """`open_table` makes `table` again. `prefix` is that of the run's keys, and empty if the store is disposable.

    The methods are coroutines so that a call can stay open on a node of a network. They wait only in `settled`. Here that blocks the
    thread and never suspends, so `blocking` runs them without an event loop.
    """

    def __init__(self, table: Any, open_table: Callable[[], Any], caller: _Caller, prefix: str) -> None:
        self.open_table, self.caller, self.prefix = open_table, caller, prefix
        self.table: Table = table
        if type(self.table) is not dict:
            raise TypeError("the function has to return a dict of verbs, such as from_mapping(store) or {'put': ..., 'get': ...}")
        self.contract: Table = self.table.get("contract") or {}
        self.encoder = Encoder(self.contract)
        self.is_timed = bool(self.table.get("put_expiring") or self.table.get("expire") or self.contract.get("ttl_ms"))
        self.connections: dict[str, Table] = {}
        self.tokens: dict[str, object] = {}  # by client: what the `close` of its last connection returned, if it has had one
        self.openers: dict[int, str] = {}  # the client of each snapshot and cursor
        self.namespaces: dict[tuple[str, str], Table] = {}
        self.handles: dict[int, _Handle] = {}
        self.watches: dict[int, Watch] = {}  # by handle; they outlast a reopening, to be resumed
        self.abandoned: list[object] = []  # what dead clients had; a finalizer must not clean up for them
        self.kept = KeptResults() if self.contract.get("stable_results") else None
        self.is_closed = False

    def awaited(self, result: Any) -> Any:
        if result is None or type(result) in (str, bool, int, list, dict):
            return result
        if _is_awaitable(result):
            return self.caller.in_loop(lambda: result)
        return result

    async def settled(self, result: Any) -> Any:
        return self.awaited(result)

    async def connect(self, client: str, token: object) -> Any:
        return await self.settled(self.table["connect"](*connect_arguments(self.table, client, token)))

    async def reconnect(self, client: str, giver: str) -> object:
        """Gives `client` a new connection with the token of `giver`, and says whether there is one."""
        if client != giver and client in self.tokens:
            return SKIPPED  # it would lose its own session
        await self.disconnect(giver)
        token = self.tokens.get(giver)
        if token is not None:
            self.tokens[client] = token
        return token is not None

    async def table_for(self, client: str, on: object) -> Table:
        table = self.table
        if table.get("connect"):
            if client not in self.connections:
                self.connections[client] = await self.connect(client, self.tokens.setdefault(client, None))
            table = self.connections[client]
        if not isinstance(on, str):
            return table
        name = (client if table is not self.table else "", on)
        if name not in self.namespaces:
            self.namespaces[name] = await self.settled(table["namespace"](on)) if table.get("namespace") else {}
        return self.namespaces[name]

    async def call(self, client: str, method: str, returns: str, arguments: list[Any], on: Any = None, handle: int = 0) -> Any:
        if self.encoder.has_bytes:
            arguments = with_bytes(arguments)
        if self.encoder.has_byte_keys:
            arguments = with_byte_keys(self.table, method, arguments)
        if on in self.watches:
            return await self.call_watch(self.watches[on], method, arguments)
        if _parts(method)[0] in ("watch", "watch_prefix", "subscribe"):
            return await self.subscribe(Watch(self, client, method, arguments[0]), handle)
        if returns == "h":
            self.openers[handle] = client
        if isinstance(on, int):
            return await self.call_handle(client, method, returns, arguments, on, handle)
        if method == "wait":
            Clock.wait(arguments[0], may_move=not self.prefix)
            if self.caller.is_driven and not arguments[1]:
                self.caller.sleep_in_loop(0.001)
            return None
        if method == "reconnect":
            return await self.reconnect(client, arguments[0])
        if method.startswith(("getAt", "generate")):
            return await self.call_table(self.table, method, returns, arguments)
        if method == "reopen":
            await self.close()
            self.table = await self.settled(self.open_table())
            return None
        if method == "close.store":
            return await self.close()
        if method == "close.whileBusy":
            return await self.close_while_busy()
        table = await self.table_for(client, on)
        return SKIPPED if method == "close" else await self.call_table(table, method, returns, arguments, handle)

    async def close_while_busy(self) -> object:
        if not self.contract.get("concurrent_close") or not self.table.get("close") or self.is_closed:
            return SKIPPED
        self.is_closed = True
        await self.close_of(self.table)
        return None

    async def call_table(self, table: Any, method: str, returns: str, arguments: list[Any], handle: int = 0) -> Any:
        if method == "invariant.$ways":
            return _ways_of(table) if type(table) is dict else []
        function = function_of(table, method)
        if function is None:
            return SKIPPED
        if method.startswith(("batch", "transact")):
            arguments = [as_steps(arguments[0])]
        result = await self.settled(function(*arguments))
        if returns == "-":
            return None
        if method.startswith("begin"):
            if not all(function_of(result, verb) for verb in ("put", "commit", "rollback")):
                raise AdapterError("begin has to return a dict or an object with put, commit and rollback")
            self.handles[handle] = _Handle(result, ending="rollback")
        elif returns == "h":
            iterates = method.startswith("iterate")
            self.handles[handle] = _Handle(self.cursor_over(result) if iterates else result, can_move=iterates)
        elif returns == "l" and isinstance(result, AsyncIterable):
            result = await self.settled(_gathered(result))
        elif result is not None and method.startswith("dequeue") and table.get("ack"):
            self.handles[handle] = _Handle(result, is_message=True)
            result = self.value_of(result)
        if self.kept and returns in "vlt":
            return self.keep(self.kept, method, returns, result, arguments)
        return self.encoder.result(method, returns, result, arguments)

    def keep(self, kept: KeptResults, method: str, returns: str, result: Any, arguments: list[Any]) -> Any:
        """An iterator cannot be read twice, and a view of a dict is meant to change. So their items are kept."""
        held = result
        if returns == "l" and isinstance(result, Iterable) and not isinstance(result, (list, tuple, str, bytes)):
            result, again = itertools.tee(result.items() if isinstance(result, Mapping) else result)
            encoded = self.encoder.result(method, returns, result, arguments)
            held = list(again)
        else:
            encoded = self.encoder.result(method, returns, result, arguments)
        has_iterator = returns == "t" and isinstance(held, (list, tuple)) and any(isinstance(one, Iterator) for one in held)
        if isinstance(held, (list, tuple, dict, bytearray, memoryview)) and not has_iterator:
            kept.keep(method, encoded, lambda: self.encoder.result(method, returns, held, arguments))
        return encoded

    @staticmethod
    def value_of(message: Any) -> Any:
        if not isinstance(message, tuple) or len(message) != 2:
            raise AdapterError("with ack, dequeue has to return (value, receipt), or None")
        return message[0]

    def cursor_over(self, rows: Any) -> Any:
        """A cursor that only goes on."""
        if isinstance(rows, AsyncIterable):
            source = rows.__aiter__()

            async def following() -> object:
                try:
                    return await source.__anext__()
                except StopAsyncIteration:
                    return None

            return {"next": following, "close": getattr(source, "aclose", None)}
        if type(rows) is dict or not isinstance(rows, Iterable):
            return rows
        iterator: Iterator[object] = iter(rows)
        return {"next": lambda: next(iterator, None), "close": getattr(iterator, "close", None)}

    async def call_handle(self, client: str, method: str, returns: str, arguments: list[Any], number: int, made: int = 0) -> Any:
        handle, verb = self.handles.get(number), _parts(method)[0]
        if handle is None or (verb in ("next", "prev") and not handle.can_move):
            return SKIPPED
        if handle.is_message or verb in ("close", "commit", "rollback"):
            del self.handles[number]
        if handle.is_message:
            return await self.call_table(await self.table_for(client, None), method, returns, [handle.target[1]])
        if verb not in ("next", "prev", "seek") or function_of(handle.target, method) is None:
            return await self.call_table(handle.target, handle.ending if method == "close" else method, returns, arguments, made)
        handle.can_move = False  # a cursor without a place must not be moved
        row = await self.call_table(handle.target, method, returns, arguments)
        handle.can_move = row is not None
        return row

    async def subscribe(self, watch: Watch, handle: int | None = None) -> Any:
        """`handle` is for a new one."""
        table = await self.table_for(watch.client, None)
        if function_of(table, watch.method) is None:
            return SKIPPED
        watch.subscribe(function_of(table, watch.method), function_of(table, "get"))
        if handle is not None:
            if handle in self.watches:
                self.watches[handle].close()
            self.watches[handle] = watch
        return None

    async def call_watch(self, watch: Watch, method: str, arguments: list[Any]) -> Any:
        if method == "notifications":
            return watch.notifications()
        if method == "catchUp":
            table = await self.table_for(watch.client, None)
            if not watch.is_of_log:
                return watch.catch_up(arguments[0], await self.settled(function_of(table, "get")(arguments[0])))
            last = [None, *await self.call_table(table, "read", "l", arguments)][-1]
            return watch.catch_up(arguments[0], last[1] if isinstance(last, list) else last)
        if method == "close":
            watch.close()
            return None
        return await self.subscribe(watch) if method == "resume" and watch.revision is not None else SKIPPED

    def outcome_of(self, call: list[Any]) -> tuple[Any, Problem]:
        """The result of a call, or None and its problem."""
        try:
            result = blocking(self.call(*call))
            problem: Problem = ("skipped", "") if result is SKIPPED else ()
            if self.kept and not problem:
                self.kept.check()
        except Outcomes.caught as error:
            result, problem = None, problem_of(error)
        if unhandled and result is not SKIPPED and (stray := take_unhandled()):
            problem = problem_of(stray, "unhandled")
        return None if problem else result, problem

    def stretch(self, calls: list[list[Any]], timeout_ms: float = math.inf, is_burst: bool = False) -> _Json:
        """Makes the calls of one request, one after another unless they are a burst."""
        until = real_time() + min(_STRETCH_S, timeout_ms / 1000)
        if is_burst:
            return burst(calls, self.outcome_of, lambda: real_time() > until)
        results: list[Any] = []
        problems: list[Any] = []
        times: list[int] = []
        for i, call in enumerate(calls):
            if self.is_timed:
                times.append(Clock.stamp_ms())
            result, problem = self.outcome_of(call)
            if problem:
                problems.append([i, *problem])
            results.append(result)
            if self.is_timed:
                times.append(Clock.stamp_ms() + 1)
            if real_time() > until:
                break
        return {"results": results, "problems": problems, "times": times}

    async def close_of(self, table: Any, verb: str = "close") -> object:
        close = function_of(table, verb)
        return await self.settled(close()) if close else None

    async def disconnect(self, client: str) -> None:
        for watch in self.watches.values():
            if watch.client == client and client in self.connections:
                watch.close()
        connection = self.connections.pop(client, None)
        self.namespaces = {name: table for name, table in self.namespaces.items() if name[0] != client}
        if connection is not None and connection is not self.table:
            for number in reversed(list(self.handles)):
                if self.openers.get(number) == client:
                    handle = self.handles.pop(number)
                    await self.close_of(handle.target, handle.ending)
            token = await self.close_of(connection)
            if token is not None:
                self.tokens[client] = token

    def abandon(self, client: str) -> None:
        """Forgets the connection of a client that has died, and closes nothing."""
        self.abandoned.append((self.connections.pop(client, None), self.namespaces, self.watches, self.handles))
        self.tokens.pop(client, None)
        self.namespaces = {name: table for name, table in self.namespaces.items() if name[0] != client}
        self.watches = {number: watch for number, watch in self.watches.items() if watch.client != client}
        self.handles = {number: handle for number, handle in self.handles.items() if self.openers.get(number) != client}

    async def close(self) -> None:
        for watch in self.watches.values():
            watch.close()
        while self.handles:
            _, handle = self.handles.popitem()
            if not handle.is_message:
                await self.close_of(handle.target, handle.ending)
        for client in list(self.connections):
            await self.disconnect(client)
        self.namespaces = {}
        table, self.table = self.table, {}
        was_closed, self.is_closed = self.is_closed, False
        if not was_closed:
            await self.close_of(table)
