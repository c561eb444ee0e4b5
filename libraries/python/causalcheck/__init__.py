"""Adapters and assertions for CausalCheck: `serve` a class with put and get, and `assert_holds` in a test."""

from __future__ import annotations

import contextlib
import json
import operator
import os
import re
import shlex
import sys
import threading
import time
import types
import warnings
from collections import deque
from collections.abc import AsyncIterable, Awaitable, Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, BinaryIO, Protocol, Union

# A store's process starts after every crash, so what it may not need is imported where it is used.
if TYPE_CHECKING:
    import asyncio
    import subprocess
    from concurrent.futures import Future, ThreadPoolExecutor
    from typing import TypeGuard

__all__ = ["Keys", "Log", "Rejected", "Undecodable", "assert_conforms", "assert_holds", "nodes", "serve", "serve_async",
           "serve_folder"]
__version__ = "0.4.0"

_Json = dict[str, Any]
_Value = Union[str, bytes]
_Found = Union[_Value, tuple[_Value, int], None]
# A store is given strings only. Bytes that are no text stand behind this mark.
_BYTES = "causalcheck-base64:"
_CO_COROUTINE, _CO_ITERABLE_COROUTINE = 0x80, 0x100


class Keys(Protocol):
    """A store in which a write replaces what was there. It may also have:

    delete(key): without it no run deletes.
    put_if(key, value, expected) -> bool: compare-and-set. None stands for no value, on either side.
    get_many(keys) -> list: one result for each key, in their order. They need not come from one snapshot.
    list(prefix): at least the keys that begin with `prefix`, alone, as (key, value) pairs or as a dict. It is held to
        the promises of `get`.
    transact(steps) -> list: runs ("get", key), ("put", key, value) and ("delete", key) in order as one transaction,
        and returns a result for each. Raise Rejected for a conflict.
    put_expiring(key, value, ms): a put whose value expires after `ms` milliseconds, unless a later write replaces it.
    subscribe(key, handler): calls handler(value) for the changes of the key from now on, with None for a delete. Only
        the last call is checked. It may return a function that ends the subscription.

    With slots="sparse", every write returns its revision, and every value that is read is (value, revision).
    """

    def put(self, key: str, value: str, /) -> object: ...

    def get(self, key: str, /) -> _Found | Awaitable[_Found]: ...


class Log(Protocol):
    """A store in which every message stays. It may also have:

    subscribe(topic, handler): calls handler(message) or handler(message, position) for every message from the first
        one on. It may return a function that ends the subscription.
    """

    def commit(self, topic: str, message: str, /) -> object:
        """Appends, and returns the place of the message in its topic, counted from 0. With slots="none", anything."""

    def read(self, topic: str, /) -> Sequence[_Value] | Awaitable[Sequence[_Value]]:
        """All messages of the topic, in order. Every position is checked."""


class Rejected(Exception):
    """Raise it where a call certainly did not happen and never will. Any other exception leaves that open."""


class Undecodable(Exception):
    """Raise it where the store reports damaged data, such as a wrong checksum. It breaks `integrity`."""


def _is_awaitable(value: object) -> TypeGuard[Awaitable[Any]]:
    """As `inspect` has it, which takes a third of an adapter's start to import."""
    if not isinstance(value, types.GeneratorType):
        return isinstance(value, Awaitable)
    return bool(value.gi_code.co_flags & _CO_ITERABLE_COROUTINE)


def _is_async_function(function: object) -> bool:
    """Likewise. Only a wrapped or marked function needs `inspect`."""
    plain = function.__func__ if isinstance(function, types.MethodType) else function
    if not callable(plain) or isinstance(plain, (type, types.BuiltinFunctionType, types.MethodWrapperType)):
        return False
    if isinstance(plain, types.FunctionType) and not vars(plain):
        return bool(plain.__code__.co_flags & _CO_COROUTINE)
    import inspect

    return inspect.iscoroutinefunction(function)


def _print_error() -> None:
    """Prints the exception that is being handled."""
    sys.__excepthook__(*sys.exc_info())


def _take_requests() -> BinaryIO:
    """Moves the requests away from standard input, where pdb would read them as its commands."""
    requests = os.fdopen(os.dup(0), "rb", closefd=False)
    with open(os.environ.get("CAUSALCHECK_DEBUG_INPUT", os.devnull), "rb", buffering=0) as commands:
        os.dup2(commands.fileno(), 0)
    return requests


class _Caller:
    """Calls the methods of a store. All coroutines run in one event loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop | None, all_in_loop: bool) -> None:
        self.loop = loop
        self.all_in_loop = all_in_loop  # plain methods too: they may use tasks and queues of the loop
        self.is_driven = loop is not None and loop.is_running()
        self.lock = threading.Lock()
        self.on_loop_error: Callable[[Any, _Json], None] | None = None

    def __call__(self, store: object, method: str, *arguments: object) -> Any:
        function = getattr(store, method)
        if self.all_in_loop:
            return self.in_loop(lambda: function(*arguments))
        result = function(*arguments)
        return self.in_loop(lambda: result) if _is_awaitable(result) else result

    def in_loop(self, function: Callable[[], object]) -> Any:
        import asyncio  # late, for it slows the start of every adapter

        async def call() -> object:
            result = function()
            return await result if _is_awaitable(result) else result

        with self.lock:
            loop = self.loop = self.loop or asyncio.new_event_loop()
            if not self.is_driven:
                loop.set_exception_handler(self.on_loop_error or loop.get_exception_handler())
                threading.Thread(target=loop.run_forever, daemon=True).start()
                self.is_driven = True
        return asyncio.run_coroutine_threadsafe(call(), loop).result()

    def sleep_in_loop(self, seconds: float) -> None:
        import asyncio

        self.in_loop(lambda: asyncio.sleep(seconds))


def _loop_of_thread() -> asyncio.AbstractEventLoop | None:
    """The loop that runs in this thread or was set for it: the tasks, locks and sockets of the store belong to it."""
    if "asyncio" not in sys.modules:
        return None
    import asyncio

    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        try:
            loop = asyncio.get_event_loop()
        except RuntimeError:  # there is none
            return None
    return None if loop.is_closed() else loop


def _run_nested(loop: Any, done: asyncio.Future[None]) -> None:
    """Keeps `loop` going until `done`, from inside one of its own callbacks. asyncio has no public way to do so."""
    import asyncio

    task, waiting = asyncio.current_task(), len(loop._ready)
    if task:
        asyncio.tasks._leave_task(loop, task)
    try:
        while not done.done():
            loop._run_once()
    finally:
        if task:
            asyncio.tasks._enter_task(loop, task)
        for _ in range(waiting):  # the interrupted round has counted on so many callbacks
            loop.call_soon(int)
    done.result()


def _has(store: object, *methods: str) -> bool:
    return all(callable(getattr(store, method, None)) for method in methods)


def _to_value(payload: str | dict[str, str]) -> str:
    return payload if isinstance(payload, str) else _BYTES + payload["base64"]


def _to_slot(position: Any) -> Any:
    return operator.index(position) if hasattr(position, "__index__") else position


_KEY_POWERS = {"put_if": "commit_if", "get_many": "poll_all", "transact": "transact_read_then_write", "list": "list",
               "subscribe": "subscribe", "put_expiring": "expiry"}
_GRACE_S = 0.5  # the protocol ignores no response that comes sooner


# The fields of `hello` in the exec protocol.
_FIELDS = ("consistency", "claims", "waived", "offers", "level", "scope", "retries", "slots", "reads", "keeps", "deletes", "revisions",
           "powers", "concurrency", "lag_ms", "nodes", "replicas", "failover_ms", "reads_nodes", "process_per_client",
           "in_turn", "push", "protocol", "folder", "closes", "turns", "lock_step", "pairs_clients", "remounts", "detects_corruption",
           "transact_any_order", "strict", "untested")
# Optional methods, each with the names that stores commonly have for it, as `_folded` returns them.
_OTHER_NAMES = {"delete": "del remove removeitem erase unset", "put_if": "cas compareandset compareandswap setif",
                "get_many": "mget multiget getmulti", "list": "listkeys", "transact": "transaction txn",
                "put_expiring": "setex putwithttl", "subscribe": "", "maintain": "compact vacuum", "reopen": "",
                "connect": "", "restart": "", "find_leader": "", "get_at": "", "read_at": ""}


def _folded(name: str) -> str:
    return name.lower().replace("_", "")


def _distance(one: str, other: str) -> int:
    """The edit distance of two names, ignoring case and underscores. A swap is one edit."""
    a, b = _folded(one), _folded(other)
    rows = [list(range(len(b) + 1))]
    for i in range(1, len(a) + 1):
        row = [i]
        for j in range(1, len(b) + 1):
            row.append(min(rows[-1][j] + 1, row[-1] + 1, rows[-1][j - 1] + (a[i - 1] != b[j - 1])))
            if i > 1 and j > 1 and (a[i - 1], a[i - 2]) == (b[j - 2], b[j - 1]):
                row[j] = min(row[j], rows[-2][j - 2] + 1)
        rows.append(row)
    return rows[-1][-1]


def _stem(name: str) -> str:
    return re.sub("(ies|ing|ed|es|s|y|e)$", "", _folded(name))


def _is_misspelling(name: str, known: str) -> bool:
    """Whether `name` may be meant as `known`. Short names get one edit, or `path` would be `push`."""
    given, right = _folded(name), _folded(known)
    edits = 2 if len(right) > 5 and given[:1] == right[0] else 1
    return _distance(name, known) <= edits or _stem(name) == _stem(known) or (len(given) > 2 and right.startswith(given))


def _check_options(caller: str, declaration: Mapping[str, object], *options: str) -> list[str]:
    """Raises if a name is a misspelling of an absent one, and returns a warning for any other that hello lacks.

    `options` are the other keywords of `caller`.
    """
    known = (*options, *_FIELDS)
    unknown = [name for name in declaration if name not in known]
    for name in unknown:
        meant = {one: _distance(name, one) for one in known if one not in declaration and _is_misspelling(name, one)}
        if meant:
            raise TypeError(f"{caller} has no option '{name}'; did you mean '{min(meant, key=meant.__getitem__)}'?")
    return [f"{caller} has no option '{name}', and ignores it" for name in unknown]


def _near_misses(store: object) -> _Json:
    """The optional methods that `store` lacks, each with a method of a similar name that it has."""
    names = {name: _folded(name) for name in dir(store) if not name.startswith("_")}
    misses = {}
    for method, others in _OTHER_NAMES.items():
        if _has(store, method):
            continue
        edits = int(len(_folded(method)) > 5)
        for name, folded in names.items():
            is_slip = abs(len(folded) - len(_folded(method))) <= edits and _distance(name, method) <= edits
            if (is_slip or folded in others.split()) and _has(store, name):
                misses[method] = name
    return {"near_misses": misses} if misses else {}


def _methods_of(store: object) -> list[str]:
    """The names of its methods, properties and dicts of ways. The summary names those that only a table would have called."""
    members = {name: getattr(type(store), name, None) for name in dir(store)}
    members.update(getattr(store, "__dict__", {}))
    names = [name for name, member in members.items() if callable(member) or isinstance(member, property)]
    for name, member in members.items():
        first = next(iter(member.values()), None) if type(member) is dict else None
        if callable(first) or (name == "operations" and type(first) is dict and "run" in first):
            names.append(name)
    return [name for name in names if not name.startswith("_")]


def _decoded(value: object) -> object:
    return str(value, "utf-8", "replace") if isinstance(value, (bytes, bytearray, memoryview)) else value


def _declared(store: object, declaration: _Json) -> _Json:
    """What the methods of a store tell of it."""
    if isinstance(store, type) or not (_has(store, "put", "get") or _has(store, "commit", "read")):
        raise TypeError("serve(MyStore()) needs an object with put and get, or with commit and read")
    powers = ["crash"] if _has(store, "crash", "restart") else []
    powers += [method for method in ("maintain", "reopen") if _has(store, method)]
    if not _has(store, "put"):
        # Topics are followed one by one, so a feed says nothing of the order across them.
        reads = declaration.get("reads", "feed" if _has(store, "subscribe") or declaration.get("slots") == "none" else "")
        feed = {"reads": reads, "scope": "topic"} if reads == "feed" else {}
        keeps = "latest" if reads == "latest" and declaration.get("slots") == "none" else "log"
        return {"protocol": 2, "library": __version__, "slots": "contiguous", "level": "total", "deletes": "none", "keeps": keeps,
                "powers": powers, **feed}
    powers += sorted({power for method, power in _KEY_POWERS.items() if _has(store, method)})
    deletes = "nothing" if _has(store, "delete") else "none"
    # What the protocol assumes of keys without revisions. The other two session guarantees need a whole log.
    claims = {"claims": ["read-your-writes", "monotonic-reads"]} if "slots" in declaration and "consistency" not in declaration else {}
    return {"protocol": 2, "library": __version__, "keeps": "latest", "deletes": deletes, "powers": powers, **claims}


def nodes(role: str = "") -> list[str]:
    """The addresses of the nodes of a cluster file, or of one of its roles, as "host:port". Empty without one."""
    variable = "CAUSALCHECK_NODES" + (role and "_" + role.upper())
    return [address for address in os.environ.get(variable, "").split(",") if address]


_NODE_POWERS = {"pause": ("pause", "resume"), "partition": ("cut", "heal"), "leader": ("find_leader",)}


def _replicated(store: object, declaration: _Json, powers: list[str]) -> _Json:
    """What a store with several nodes adds to hello."""
    names = declaration.get("nodes", nodes())
    if len(names) < 2:
        return {}
    more = [power for power, methods in _NODE_POWERS.items() if _has(store, *methods)]
    reads_nodes = _has(store, "get_at" if _has(store, "put") else "read_at")
    return {"nodes": names, "reads_nodes": reads_nodes, "powers": powers + more}


def _replica_of(store: Any, node: str) -> object:
    """A store whose reads ask `node` alone, if `store` can do that."""
    read = "get" if _has(store, "put") else "read"
    if not _has(store, read + "_at"):
        return store
    return types.SimpleNamespace(**{read: lambda key: getattr(store, read + "_at")(node, key)})


def _is_async(store: object) -> bool:
    methods = ("put", "get", "commit", "read", "connect")
    return any(_is_async_function(getattr(store, method, None)) for method in methods)


def _connect_arguments(store: Any, client: str, token: object) -> tuple[object, ...]:
    """`connect` may take the token, with or without a default, or the client alone."""
    import inspect

    choices = [(client,), (client, token)]
    for arguments in choices if token is None else reversed(choices):
        try:
            inspect.signature(store.connect).bind(*arguments)
        except (TypeError, ValueError):  # it does not fit, or there is no signature to look at
            continue
        return arguments
    return (client,)


def _one_for_each(method: str, results: object, asked: Sequence[object]) -> Sequence[Any]:
    if isinstance(results, (list, tuple)) and len(results) == len(asked):
        return results
    raise TypeError(f"{method} has to return a list with {len(asked)} elements, one for each that it was given")


async def _gathered(items: AsyncIterable[object]) -> list[object]:
    return [item async for item in items]


class _Watch:
    """One subscription. Its handler may be called from any thread."""

    def __init__(self, has_slots: bool, start: int) -> None:
        self.calls: deque[tuple[object, Any]] = deque()
        self.has_slots = has_slots
        self.start = start  # it begins at the first message, but the session was given all before this already
        self.count = 0
        self.stop: object = None
        self.lock = threading.Lock()

    def handle(self, value: object, position: object = None) -> None:
        with self.lock:
            self.calls.append((value, _to_slot(position) if self.has_slots and position is not None else self.count))
            self.count += 1


class _Session:
    def __init__(self, client: str, resume: str, tokens: dict[str, object]) -> None:
        self.client = client
        self.resume = resume
        self.tokens = tokens  # of its run: a connection may be closed when the next one has begun
        self.next: dict[str, int] = json.loads(resume or "{}")  # by topic: from where a log is still to be passed on
        self.connection: object = None
        self.watches: dict[str, _Watch] = {}
        self.restarts = 0  # of the store, when the subscriptions were made
        self.received = (float("inf"), time.monotonic())  # when its last two receives began


class _Adapter:
    def __init__(self, store: object, call: _Caller, threads: bool, declaration: _Json) -> None:
        self.call = call
        self.make: Callable[[], object] | None = None  # makes the store of every run but the first
        self.open_store_in: Callable[[str], object] | None = None  # of a store in a folder
        self.is_mounted = True
        self.adopt(store, threads, declaration)
        self.json: set[str] = set()  # the values of this run that are JSON text
        self.sessions: dict[int, _Session] = {}
        self.restarts = 0
        self.topics: list[str] = []
        self.tokens: dict[str, object] = {}  # by client: what the `close` of its last connection returned
        self.closing: dict[str, Future[None]] = {}  # by client: the last `close`, which may wait behind a slow call
        self.reported: dict[str, dict[int, object]] = {}  # by key and slot: the payload that was last reported there
        self.threads: dict[int, ThreadPoolExecutor] = {}  # one for each session: a connection never changes threads
        self.written: set[str] = set()
        self.run = ""
        self.answers = os.fdopen(os.dup(1), "w", encoding="utf-8")
        self.answers_lock = threading.Lock()
        os.dup2(2, 1)
        sys.stdout = sys.stderr

    def adopt(self, store: object, threads: bool, declaration: _Json) -> None:
        """Sets what follows from the methods of the store."""
        self.store = store
        writes_async = any(_is_async_function(getattr(store, method, None)) for method in ("put", "commit"))
        in_turn = not (threads or writes_async or _has(store, "connect"))
        own = _declared(store, declaration)
        found = {**own, **_replicated(store, declaration, own["powers"]), **_near_misses(store), "key_separator": "-",
                 "transact_any_order": True, "store_methods": _methods_of(store)}
        self.hello: _Json = {**found, **declaration, "in_turn": in_turn}
        self.is_log = not _has(store, "put")
        self.has_slots = self.hello.get("slots", "none") != "none"
        self.is_feed = self.hello.get("reads") == "feed"
        self.subscribes = self.is_feed and _has(store, "subscribe")
        self.connects = _has(store, "connect")

    def serve(self) -> None:
        for line in _take_requests():
            request = json.loads(line)
            self.take(request)
            if request["op"] == "shutdown":
                return

    def serve_beside(self, loop: asyncio.AbstractEventLoop) -> asyncio.Future[None]:
        """Serves from another thread, so that `loop` stays free for the store."""
        done: asyncio.Future[None] = loop.create_future()

        def run() -> None:
            try:
                self.serve()
                loop.call_soon_threadsafe(done.set_result, None)
            except Exception as error:
                loop.call_soon_threadsafe(done.set_exception, error)

        threading.Thread(target=run, daemon=True).start()
        return done

    def take(self, request: _Json) -> None:
        session, key = request["session"], f"{self.run}-{request.get('topic')}"
        if "payload" in request:
            self.written.add(key)
        for step in request.get("steps", ()):
            if "payload" in step:
                self.written.add(self.key(step["topic"]))
        if self.hello["in_turn"] or session == 0:
            self.answer(request, key)
            return
        if session not in self.threads:
            from concurrent.futures import ThreadPoolExecutor

            self.threads[session] = ThreadPoolExecutor(1)
        known = self.sessions.get(session)
        answered = self.threads[session].submit(self.answer, request, key)
        if request["op"] == "close":
            if known is not None and known.connection is not None:
                self.closing[known.client] = answered
            self.threads.pop(session).shutdown(wait=False)

    def answer(self, request: _Json, key: str) -> None:
        try:
            line = json.dumps({"id": request["id"], "outcome": "ok", **self.perform(request, key), **self.node(request)})
        except Rejected as error:
            line = json.dumps({"id": request["id"], "outcome": "fail", "text": str(error), **self.node(request)})
        except Exception as error:
            _print_error()
            answer: _Json = {"outcome": "info", "text": repr(error), "undecodable": isinstance(error, Undecodable)}
            if answer["undecodable"] and request["op"] == "drain":
                answer = {"outcome": "ok", "entries": [{"unreadable": True}]}
            line = json.dumps({"id": request["id"], **answer, **self.node(request)})
        with self.answers_lock:
            print(line, file=self.answers, flush=True)

    def node(self, request: _Json) -> _Json:
        """The node that the session's connection says it talks to."""
        session = self.sessions.get(request["session"])
        # Not getattr: on a proxy or a property that would be one more call of the store.
        node = getattr(session.connection, "__dict__", {}).get("node") if session else None
        return {"node": node} if isinstance(node, str) else {}

    def key(self, topic: str) -> str:
        return f"{self.run}-{topic}"

    def perform(self, request: _Json, key: str) -> _Json:
        op = request["op"]
        if op == "hello":
            return self.hello
        if op == "drain":
            return {"entries": self.entries(_replica_of(self.store, request.get("node", "")), key)}
        if op == "leader":
            return {"leader": self.call(self.store, "find_leader")}
        if op == "close":
            return {"resume": self.close(request["session"])}
        if op == "open":
            self.open(request)
        elif op == "reset":
            self.end_run()
            if self.make and self.run:
                if _has(self.store, "close"):
                    self.call(self.store, "close")
                self.store = self.call(self, "make")
            self.run, self.topics, self.tokens, self.reported = request["run"], request["topics"], {}, {}
            self.json, self.closing = set(), {}
        elif op in ("crash", "restart"):
            self.call(self.store, op, request["node"])
            self.restarts += 1
        elif op in ("pause", "resume", "cut", "heal"):
            self.call(self.store, op, request["node"])
        elif op in ("shutdown", "unmount"):
            threads = list(self.threads.values())
            self.end_run()
            for thread in threads if op == "unmount" else ():  # they close their connections
                thread.shutdown()
            was_mounted, self.is_mounted = self.is_mounted, False
            if was_mounted and _has(self.store, "close"):
                self.call(self.store, "close")
        elif op == "mount" and self.open_store_in:
            self.store, self.is_mounted = self.call(self, "open_store_in", request["folder"]), True
        else:
            return self.client_call(request, key)
        return {}

    def client_call(self, request: _Json, key: str) -> _Json:
        op, session = request["op"], self.sessions.get(request["session"])
        if session is None:
            raise Rejected(f"session {request['session']} is not open")
        store = self.connection(session)
        if op in ("commit", "commit_if"):
            return self.acknowledged(self.write(store, key, request))
        if op == "poll":
            return self.polled(key, self.entries(store, key))
        if op == "poll_all":
            keys = [self.key(topic) for topic in request["topics"]]
            return {"entries": [*map(self.entry, _one_for_each("get_many", self.call(store, "get_many", keys), keys))]}
        if op == "transact":
            return self.transact(store, request["steps"])
        if op == "receive":
            return {"entries": self.receive(session)}
        if op == "list":
            return self.listed(store, [self.key(topic) for topic in request["topics"]])
        if op == "notified":
            watch = session.watches.get(request["topic"])
            return {"entries": [self.entry(value) for value, _ in watch.calls.copy()] if watch else []}
        if op == "subscribe":
            for topic in request["topics"]:
                self.watch(session, topic)
        elif op == "maintain":
            self.call(store if _has(store, "maintain") else self.store, "maintain")
        elif op == "reopen":
            self.reopen(session)
        else:
            raise Rejected(f"there is no {op}")
        return {}

    def write(self, store: object, key: str, request: _Json) -> object:
        """Returns what the store returned."""
        value = _to_value(request["payload"])
        if value.startswith("{") or value in ("0", "false"):
            self.json.add(value)
        if self.is_log:
            return self.call(store, "commit", key, value)
        if request["op"] == "commit_if":
            expected = request["if"] and _to_value(request["if"]["payload"])
            done = self.call(store, "put_if", key, None if request["delete"] else value, expected)
            if done is False:
                raise Rejected("something else is there")
            if (done is True) == self.has_slots:
                raise TypeError(f"put_if has to return {'the revision' if self.has_slots else 'True'} or False")
            return done
        if request["delete"]:
            return self.call(store, "delete", key)
        if "ttl_ms" in request:
            return self.call(store, "put_expiring", key, value, request["ttl_ms"])
        return self.call(store, "put", key, value)

    def payload(self, value: object) -> str | dict[str, str]:
        """`value` is as a read returned it."""
        text = _decoded(value)
        if isinstance(text, str):
            return {"base64": text.removeprefix(_BYTES)} if text.startswith(_BYTES) else text
        problem = f"a read gave a value of type {type(text).__name__}, not a string"
        if json.dumps(text, separators=(",", ":"), default=repr) in self.json:
            raise Undecodable(f"{problem}: the store parsed the string that was put")
        raise TypeError(problem)

    def acknowledged(self, position: object) -> _Json:
        return {"slot": _to_slot(position)} if self.has_slots else {}

    def entry(self, found: object) -> _Json | None:
        """What a read of a key found."""
        if found is None:
            return None
        if not self.has_slots:
            return {"payload": self.payload(found)}
        if isinstance(found, (str, bytes)) or not isinstance(found, Sequence) or len(found) != 2:
            raise TypeError("with slots declared, a read has to return (value, revision)")
        return {"payload": self.payload(found[0]), "slot": _to_slot(found[1])}

    def entries(self, store: object, key: str) -> list[_Json]:
        if self.is_log:
            values = enumerate(self.call(store, "read", key))
            return [{"payload": self.payload(value), **self.acknowledged(slot)} for slot, value in values]
        entry = self.entry(self.call(store, "get", key))
        return [entry] if entry else []

    def listed(self, store: object, keys: list[str]) -> _Json:
        """What a listing has for each of `keys`, and the names in it."""
        prefix = self.key("")
        listing = self.call(store, "list", prefix)
        if isinstance(listing, AsyncIterable):
            items = self.call.in_loop(lambda: _gathered(listing))
        else:
            items = list(listing.items() if isinstance(listing, Mapping) else listing)
        items = [*map(_decoded, items)]
        if any(not isinstance(item, str) and len(item) < 2 for item in items):
            raise TypeError("list has to return keys, or (key, value) pairs")
        found = {_decoded(item[0]): item[1] for item in items if not isinstance(item, str)}
        names = [str(item if isinstance(item, str) else _decoded(item[0])) for item in items]
        return {"entries": [self.entry(self.call(store, "get", key) if key in items else found.get(key)) for key in keys],
                "listed": [name.removeprefix(prefix) for name in names if name.startswith(prefix)]}

    def transact(self, store: object, asked: list[_Json]) -> _Json:
        steps: list[tuple[str, ...]] = []
        for step in asked:
            key = self.key(step["topic"])
            if "payload" not in step:
                steps.append(("get", key))
            else:
                steps.append(("delete", key) if step["delete"] else ("put", key, _to_value(step["payload"])))
        done = self.call(store, "transact", steps)
        reads = [i for i, step in enumerate(steps) if step[0] == "get"]
        if not reads and not self.has_slots:
            return {"entries": []}
        results = _one_for_each("transact", done, steps)
        slots = [_to_slot(result) for i, result in enumerate(results) if self.has_slots and i not in reads]
        return {"entries": [self.entry(results[i]) for i in reads], "slots": slots}

    def watch(self, session: _Session, topic: str) -> _Watch:
        """The session's subscription to `topic`, made if there is none, or if the store has restarted since."""
        if session.restarts != self.restarts:
            session.restarts = self.restarts
            try:
                self.unsubscribe(session)
            except Exception:  # they may have ended with the crash
                _print_error()
        if topic not in session.watches:
            key, watch = self.key(topic), _Watch(self.has_slots, session.next.get(topic, 0))
            watch.stop = self.call(self.connection(session), "subscribe", key, watch.handle)
            session.watches[topic] = watch
        return session.watches[topic]

    def receive(self, session: _Session) -> list[_Json]:
        """The messages that the session has not been given yet."""
        session.received = (session.received[1], time.monotonic())
        entries, following = [], dict(session.next)
        taken: list[tuple[_Watch, int]] = []
        for topic in self.topics:
            if self.subscribes:
                watch = self.watch(session, topic)
                with watch.lock:
                    calls, start = list(watch.calls), watch.start
                taken.append((watch, len(calls)))
            else:
                values = self.call(self.connection(session), "read", self.key(topic))
                calls, start = [(value, slot) for slot, value in enumerate(values)], session.next.get(topic, 0)
            for value, slot in calls:
                if slot >= start:
                    entries.append({"topic": topic, "payload": self.payload(value), **self.acknowledged(slot)})
                    following[topic] = max(following.get(topic, 0), slot + 1)
        for watch, count in taken:
            for _ in range(count):
                watch.calls.popleft()
        session.next = following
        return entries

    def polled(self, key: str, found: list[_Json]) -> _Json:
        """The newest entry, and those in front of it that differ from what was last reported in their slots."""
        entry = found.pop() if found else None
        if not self.has_slots:
            return {"entry": entry}
        reported = self.reported.setdefault(key, {})
        earlier = [one for one in found if reported.get(one["slot"]) != one["payload"]]
        reported.update((one["slot"], one["payload"]) for one in earlier)
        return {"entry": entry, "earlier": earlier} if earlier else {"entry": entry}

    def open(self, request: _Json) -> None:
        session = self.sessions[request["session"]] = _Session(request["client"], request["resume"] or "", self.tokens)
        self.connection(session)
        for topic in self.topics if self.subscribes else ():
            self.watch(session, topic)

    def connection(self, session: _Session) -> object:
        """The session's connection, made if there is none."""
        if not self.connects:
            return self.store
        if session.connection is None:
            closing = self.closing.get(session.client)
            if closing and not closing.done() and len(_connect_arguments(self.store, session.client, "")) == 2:
                closing.result()  # without its token, the client could be shown less than it has seen
            arguments = _connect_arguments(self.store, session.client, session.tokens.get(session.client))
            session.connection = self.call(self.store, "connect", *arguments)
        return session.connection

    def unsubscribe(self, session: _Session) -> None:
        watches, session.watches = session.watches, {}
        for watch in watches.values():
            if callable(watch.stop):
                self.call(watch, "stop")

    def disconnect(self, session: _Session) -> None:
        connection, session.connection = session.connection, None
        self.unsubscribe(session)
        if connection is not self.store and _has(connection, "close"):
            token = self.call(connection, "close")
            if token is not None:
                session.tokens[session.client] = token

    def reopen(self, caller: _Session) -> None:
        for number, session in list(self.sessions.items()):
            if number in self.threads and session is not caller:
                self.threads[number].submit(self.disconnect, session).result()
            else:
                self.disconnect(session)
        self.call(self.store, "reopen")

    def close(self, number: int) -> str:
        """Returns where the client's next session goes on."""
        session = self.sessions.pop(number, None)
        if session is None:
            return ""
        # If the response to the last receive may have come too late, the next session repeats the messages of this one.
        missed = time.monotonic() - session.received[0] > _GRACE_S
        self.disconnect(session)
        return json.dumps(session.next) if self.is_feed and not missed else session.resume

    def remove_key(self, key: str) -> None:
        if _has(self.store, "put", "delete"):
            self.call(self.store, "delete", key)

    def end_run(self) -> None:
        sessions, self.sessions = self.sessions, {}
        while self.threads:
            number, thread = self.threads.popitem()
            if number in sessions:
                thread.submit(self.disconnect, sessions.pop(number))
            thread.shutdown(wait=False)
        written, self.written = self.written, set()
        if self.hello.get("folder"):
            written = set()  # the next process has to find the keys
        try:
            for session in sessions.values():
                self.disconnect(session)
            for key in written:
                self.remove_key(key)
        except Exception:  # the next run has other keys, so it can begin all the same
            _print_error()


def _is_factory(given: object) -> bool:
    """A class whose methods need no instance is itself a store, as is any other callable that has them."""
    if isinstance(given, type):
        methods = [next((vars(base)[name] for base in given.__mro__ if name in vars(base)), None) for name in ("put", "commit")]
        return not any(isinstance(method, (staticmethod, classmethod)) for method in methods)
    return callable(given) and not _has(given, "put") and not _has(given, "commit")


def _made(make: Callable[[], object]) -> object:
    """Standard output still belongs to the protocol, so what `make` prints goes to standard error."""
    with contextlib.redirect_stdout(sys.stderr):
        return make()


def _served_by(store: object, given: str, in_loop: bool) -> _Json:
    """How a regression test gets at the store. It cannot if only some methods are coroutines, or in the user's loop."""
    methods = [name for name in ("put", "get", "delete", "list", "get_many", "maintain", "reopen", "connect") if _has(store, name)]
    kinds = {_is_async_function(getattr(store, name)) for name in methods}
    is_async = kinds == {True}
    if len(kinds) != 1 or (in_loop and not is_async) or (given == "folder" and is_async):
        return {"language": "python"}
    return _served_as(given, _has(store, "connect"), is_async)


def _served_as(given: str, connects: bool, is_async: bool) -> _Json:
    how = {"file": os.path.abspath(sys.argv[0]), "arguments": sys.argv[1:], "given": given, "connects": connects, "async": is_async}
    return {"language": "python", **(how if os.path.isfile(sys.argv[0]) else {})}


def _adapter_of(store: object, loop: asyncio.AbstractEventLoop | None, threads: bool, declaration: _Json,
                make: Callable[[], object] | None) -> _Adapter:
    # Plain connections keep their threads, without which their calls would not overlap.
    wants_threads = threads or (_has(store, "connect") and not _is_async(store))
    all_in_loop = loop is not None and loop.is_running() and not wants_threads
    adapter = _Adapter(store, _Caller(loop, all_in_loop), threads, declaration)
    if make:
        adapter.make = make
        adapter.hello["new_store_each_run"] = True
    return adapter


def serve(
    store: Keys | Log | Callable[[], Keys | Log], *, threads: bool = False,
    loop: asyncio.AbstractEventLoop | None = None, **declaration: object
) -> Any:
    """Makes this process the adapter of `store`. From here on `print` goes to standard error.

    Given a class or a function, it makes a new store for each run and closes the one before. Runs then share no state,
    and shrinking needs no new processes. An `async` function needs `serve_async`.

    Either kind of store may also have:

    connect(client) or connect(client, token): returns a store that is a connection for this client alone. It is called
        again after a call of unknown outcome, with what `close` of the last connection returned: a session token.
    close(): of a connection, and at the end of the store itself.
    reopen(): closes the store cleanly and opens it again. No call is open, and all connections have been closed.
    maintain(): compacts, vacuums or checkpoints, while other clients go on.
    crash(node), restart(node): for `--faults crash`.

    With several `nodes`, or under a cluster file, which pauses and cuts off nodes for you:

    get_at(node, key) or read_at(node, topic): reads the data of one node alone, by which replicas are compared.
    find_leader(): the node that takes writes now, or None during an election. Long faults aim at it.
    pause(node), resume(node): for `--faults pause`.
    cut(node), heal(node): for `--faults partition`. They separate the node from the other nodes, but not from clients.

    Calls overlap if the store has `connect`, its methods are `async`, or `threads` allows several threads to call it.
    `declaration` is what it promises, as `hello` of the exec protocol has it: claims=["read-your-writes"], lag_ms=500.
    A misspelt keyword is refused.

    Coroutines run in `loop`, by default in the event loop of the calling thread. Inside a coroutine, `serve` keeps that
    loop running until the campaign ends, with or without `await`.
    """
    for warning in _check_options("serve", declaration, "threads", "loop"):
        print(warning, file=sys.stderr)
    here = _loop_of_thread()
    loop = loop or here
    is_inside = loop is not None and loop is here and loop.is_running()
    if is_inside and not hasattr(loop, "_run_once"):
        raise RuntimeError("serve() would block this event loop; write `await causalcheck.serve_async(store)`")
    make: Any = store if _is_factory(store) else None
    if _is_async_function(make):
        raise TypeError("serve() cannot await the function that makes the store; write `await causalcheck.serve_async(make)`")
    adapter = _adapter_of(_made(make) if make else store, loop, threads, declaration, make)
    if loop is None and "folder" not in declaration:
        adapter.hello["served_by"] = _served_by(adapter.store, "function" if make else "object", False)
    if loop is None or not is_inside:
        adapter.serve()
        return None
    done = adapter.serve_beside(loop)
    _run_nested(loop, done)
    return done


async def serve_async(store: Keys | Log | Callable[[], object], *, threads: bool = False, **declaration: object) -> None:
    """`serve` as a coroutine. It works with every event loop, uvloop included."""
    import asyncio

    for warning in _check_options("serve_async", declaration, "threads"):
        print(warning, file=sys.stderr)
    loop = asyncio.get_running_loop()
    make: Any = store if _is_factory(store) else None
    first = _made(make) if make else store
    if make and _is_awaitable(first):
        with contextlib.redirect_stdout(sys.stderr):
            first = await first
    adapter = _adapter_of(first, loop, threads, declaration, make)
    adapter.hello["served_by"] = _served_by(first, "function" if make else "object", True)
    await adapter.serve_beside(loop)


def serve_folder(
    open_store: Callable[[str], Keys | Log | Awaitable[Keys | Log]], *, threads: bool = False, **declaration: Any
) -> None:
    """`serve` for a store that keeps all its data in a folder, so that `--faults crash` and `--faults power-loss` work.

    `open_store` may be a class or a coroutine function. Its folder is empty at the start of a run, and later has what
    the last process left.
    """
    for warning in _check_options("serve_folder", declaration, "threads"):
        print(warning, file=sys.stderr)
    folder = os.environ.get("CAUSALCHECK_FOLDER")
    if not folder:
        sys.exit("CAUSALCHECK_FOLDER is not set: run this by causalcheck fuzz 'exec:python3 FILE'")
    answers, printed = os.dup(1), sys.stdout
    os.dup2(2, 1)
    loop = None
    try:
        store: Any = open_store(folder)
        if _is_awaitable(store):
            import asyncio

            loop = asyncio.new_event_loop()
            store = loop.run_until_complete(store)
    except Exception as error:
        _print_error()
        print(f"\n{error!r}", file=sys.stderr, flush=True)  # the report quotes the last paragraph
        os._exit(1)  # threads of the store would keep the process alive
    printed.flush()
    os.dup2(answers, 1)
    os.close(answers)
    closes = _has(store, "close")
    adapter = _adapter_of(store, loop or _loop_of_thread(), threads, {"remounts": closes, **declaration, "folder": True, "closes": closes}, None)
    adapter.open_store_in = open_store
    adapter.hello["served_by"] = _served_by(store, "folder", loop is not None)
    adapter.serve()


def _program() -> str:
    """The one that CAUSALCHECK names, the one that came with the wheel, or the one in PATH."""
    brought = os.path.join(os.path.dirname(__file__), "program", "bin", "causalcheck")
    return os.environ.get("CAUSALCHECK") or (brought if os.path.exists(brought) else "causalcheck")


def _installed_program() -> str:
    import shutil

    if not shutil.which(_program()):
        raise FileNotFoundError(f"{_program()} cannot be started: put it into PATH, or name it in CAUSALCHECK. "
                                "The release file brings it: pip install --force-reinstall ./causalcheck-*.whl")
    return _program()


def _backend_of(adapter: str | os.PathLike[str]) -> str:
    import shutil

    name = os.fspath(adapter)
    if not name.endswith(".py") or name.startswith(("exec:", "sync:")):
        return name
    is_first = os.path.dirname(shutil.which("python3") or "") == os.path.dirname(sys.executable)
    near = os.path.relpath(sys.executable)  # a virtual environment in the checkout moves with it
    python = "python3" if is_first else sys.executable if near.startswith("..") else os.path.join(".", near)
    return "exec:" + shlex.join([python, os.path.relpath(name)])


def _import_path(adapter: str | os.PathLike[str]) -> str:
    """PYTHONPATH with the folders of this checkout that a test runner has added to sys.path. Empty if it has added none."""
    inherited = [path for path in os.environ.get("PYTHONPATH", "").split(os.pathsep) if path]
    known = {os.path.abspath(path) for path in (*inherited, os.path.dirname(adapter))}
    added = [os.path.relpath(path) for path in (os.path.abspath(entry) for entry in sys.path)
             if path not in known and os.path.isdir(path) and not path.startswith(os.path.join(sys.prefix, "lib"))]
    own = [path for path in dict.fromkeys(added) if not path.startswith("..")]
    return os.pathsep.join(own + inherited) if own and _backend_of(adapter) != os.fspath(adapter) else ""


def _causalcheck(*words: str, path: str = "") -> subprocess.CompletedProcess[str]:
    import subprocess

    return subprocess.run(
        [_installed_program(), *words], stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace",
        env={**os.environ, "PYTHONPATH": path} if path else None,
    )


def _told(violation: _Json) -> str:
    artifact, sentence = violation["artifact"], violation["sentence"]
    replay = f"Again: {shlex.quote(_program())}{violation['again'][0]['command'].removeprefix('causalcheck')}"
    if not artifact:
        return f"{sentence}\n{replay}"
    failure = violation.get("counterexample") or _causalcheck("explain", artifact).stdout or sentence
    lines = [*(f"  {note}" for note in violation.get("notes", ())), f"Page: {os.path.abspath(artifact)}/report.html"]
    if "test" in violation:
        lines.append(f"Test: {os.path.abspath(violation['test'])}")
    return "\n".join([failure.rstrip(), *lines, replay])


def _warn(text: str) -> None:
    """Under `-W error` the warning is only shown, so that the verdict alone decides the test."""
    try:
        warnings.warn(text, stacklevel=3)
    except UserWarning as warning:
        caller = sys._getframe(2)
        warnings.showwarning(warning, UserWarning, caller.f_code.co_filename, caller.f_lineno)


def assert_holds(adapter: str | os.PathLike[str], *flags: str) -> None:
    """Fuzzes, and fails unless the verdict is "holds": with sentence, picture and replay line.

    `adapter` is the file that calls `serve`, or a backend as the command line names it. `flags` are those of
    `causalcheck fuzz`: "--runs", "50".
    """
    __tracebackhide__ = True  # for pytest
    path = _import_path(adapter)
    # A plan records it for replays, unless it would tie them to this machine.
    is_portable = path and not any(map(os.path.isabs, path.split(os.pathsep)))
    done = _causalcheck("fuzz", _backend_of(adapter), "--json", *(["--env", "PYTHONPATH"] if is_portable else []), *flags, path=path)
    result = json.loads(done.stdout or "{}")
    for skipped in result.get("corpus_skipped", []):
        _warn(f"causalcheck skipped {skipped['path']}: {skipped['text']}")
    if done.returncode == 0:
        return
    why = f", {result['why']}" if "why" in result else ""
    lines = [f"{result.get('backend', 'the adapter')}: {result.get('verdict', 'no verdict')}{why}"]
    for saved in result.get("corpus", []):
        if saved["outcome"] != "not seen":
            backend = ["--backend", saved["backend"]] if "backend" in saved else []
            replay = shlex.join([_program(), "replay", saved["path"], *backend])
            lines.append(f"{saved['outcome']}: {saved['text']}\nAgain: {replay}")
    lines += map(_told, result.get("violations", []))
    lines += [f"problem: {problem}" for problem in result.get("problems", [])]
    for call, tally in result.get("latency", {}).items():
        if "unknown" in tally:
            lines.append(f"The first error of a {call}: {tally['unknown']['first']}")
    if done.returncode != 1:
        lines.append(done.stderr)
    raise AssertionError("\n".join(lines))


def assert_conforms(adapter: str | os.PathLike[str], *flags: str) -> None:
    """The same with `causalcheck doctor`: what every adapter has to do."""
    __tracebackhide__ = True
    done = _causalcheck("doctor", _backend_of(adapter), *flags, path=_import_path(adapter))
    if done.returncode != 0:
        raise AssertionError(done.stdout + done.stderr)
