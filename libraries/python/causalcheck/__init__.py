"""Adapters and assertions for CausalCheck: `serve` a class with put and get, and `assert_holds` in a test."""

from __future__ import annotations

import inspect
import json
import operator
import os
import shlex
import shutil
import subprocess
import sys
import threading
import traceback
import warnings
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any, Protocol, Union

if TYPE_CHECKING:
    import asyncio

__all__ = ["Keys", "Log", "Rejected", "Undecodable", "assert_conforms", "assert_holds", "serve", "serve_async"]

_Json = dict[str, Any]
_Value = Union[str, bytes]
# A store is given strings only. Bytes that are no text stand behind this mark.
_BYTES = "causalcheck-base64:"


class Keys(Protocol):
    """A store in which a write replaces what was there. It may also have:

    delete(key): without it no run deletes.
    put_if(key, value, expected) -> bool: compare-and-set. None stands for no value, on either side.
    """

    def put(self, key: str, value: str, /) -> object: ...

    def get(self, key: str, /) -> _Value | None | Awaitable[_Value | None]: ...


class Log(Protocol):
    """A store in which every message stays."""

    def commit(self, topic: str, message: str, /) -> int | Awaitable[int]:
        """Appends, and returns the place of the message in its topic, counted from 0."""

    def read(self, topic: str, /) -> Sequence[_Value] | Awaitable[Sequence[_Value]]:
        """All messages of the topic, in order. Every position is checked."""


class Rejected(Exception):
    """Raise it where a call certainly did not happen and never will. Any other exception leaves that open."""


class Undecodable(Exception):
    """Raise it where the store reports damaged data, such as a wrong checksum. It breaks `integrity`."""


class _Caller:
    """Calls the methods of a store. All coroutines run in one event loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop | None, all_in_loop: bool) -> None:
        self.loop = loop
        self.all_in_loop = all_in_loop  # plain methods too: they may use tasks and queues of the loop
        self.is_driven = loop is not None and loop.is_running()
        self.lock = threading.Lock()

    def __call__(self, store: object, method: str, *arguments: object) -> Any:
        function = getattr(store, method)
        if self.all_in_loop:
            return self.in_loop(lambda: function(*arguments))
        result = function(*arguments)
        return self.in_loop(lambda: result) if inspect.isawaitable(result) else result

    def in_loop(self, function: Callable[[], object]) -> Any:
        import asyncio  # late, for it slows the start of every adapter

        async def call() -> object:
            result = function()
            return await result if inspect.isawaitable(result) else result

        with self.lock:
            loop = self.loop = self.loop or asyncio.new_event_loop()
            if not self.is_driven:
                threading.Thread(target=loop.run_forever, daemon=True).start()
                self.is_driven = True
        return asyncio.run_coroutine_threadsafe(call(), loop).result()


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


def _to_payload(value: object) -> str | dict[str, str]:
    text = str(value, "utf-8", "replace") if isinstance(value, (bytes, bytearray, memoryview)) else value
    if not isinstance(text, str):
        raise TypeError(f"a read gave a value of type {type(text).__name__}, not a string")
    return {"base64": text.removeprefix(_BYTES)} if text.startswith(_BYTES) else text


def _declared(store: object) -> _Json:
    """What the methods of a store tell of it."""
    if isinstance(store, type) or not (_has(store, "put", "get") or _has(store, "commit", "read")):
        raise TypeError("serve(MyStore()) needs an object with put and get, or with commit and read")
    powers = ["crash"] if _has(store, "crash", "restart") else []
    if not _has(store, "put"):
        return {"protocol": 2, "slots": "contiguous", "level": "total", "deletes": "none", "powers": powers}
    if _has(store, "put_if"):
        powers.append("commit_if")
    deletes = "nothing" if _has(store, "delete") else "none"
    return {"protocol": 2, "keeps": "latest", "deletes": deletes, "powers": powers}


def _is_async(store: object) -> bool:
    methods = ("put", "get", "commit", "read", "connect")
    return any(inspect.iscoroutinefunction(getattr(store, method, None)) for method in methods)


def _connect_arguments(store: Any, client: str, token: object) -> tuple[object, ...]:
    """`connect` may take the token, with or without a default, or the client alone."""
    choices = [(client,), (client, token)]
    for arguments in choices if token is None else reversed(choices):
        try:
            inspect.signature(store.connect).bind(*arguments)
        except (TypeError, ValueError):  # it does not fit, or there is no signature to look at
            continue
        return arguments
    return (client,)


def _write(call: _Caller, store: object, key: str, request: _Json) -> _Json:
    value = _to_value(request["payload"])
    if not _has(store, "put"):
        slot = call(store, "commit", key, value)
        return {"slot": operator.index(slot) if hasattr(slot, "__index__") else slot}
    if request["op"] == "commit_if":
        expected = request["if"] and _to_value(request["if"]["payload"])
        done = call(store, "put_if", key, None if request["delete"] else value, expected)
        if not isinstance(done, bool):
            raise TypeError("put_if has to return True or False")
        if not done:
            raise Rejected("something else is there")
    elif request["delete"]:
        call(store, "delete", key)
    else:
        call(store, "put", key, value)
    return {}


def _entries(call: _Caller, store: object, key: str) -> list[_Json]:
    if not _has(store, "put"):
        return [{"payload": _to_payload(value), "slot": slot} for slot, value in enumerate(call(store, "read", key))]
    value = call(store, "get", key)
    return [] if value is None else [{"payload": _to_payload(value)}]


class _Adapter:
    def __init__(self, store: object, call: _Caller, threads: bool, declaration: _Json) -> None:
        self.store = store
        self.call = call
        writes_async = any(inspect.iscoroutinefunction(getattr(store, method, None)) for method in ("put", "commit"))
        in_turn = not (threads or writes_async or _has(store, "connect"))
        self.hello = {**_declared(store), **declaration, "in_turn": in_turn}
        self.connections: dict[int, object] = {}  # by session
        self.keep_token: dict[int, Callable[[object], None]] = {}  # by session
        self.tokens: dict[str, object] = {}  # by client: what the `close` of its last connection returned
        self.reported: dict[str, dict[int, object]] = {}  # by key and slot: the payload that was last reported there
        self.threads: dict[int, ThreadPoolExecutor] = {}  # one for each session: a connection never changes threads
        self.written: set[str] = set()
        self.run = ""
        self.answers = os.fdopen(os.dup(1), "w", encoding="utf-8")
        self.answers_lock = threading.Lock()
        os.dup2(2, 1)
        sys.stdout = sys.stderr

    def serve(self) -> None:
        for line in sys.stdin.buffer:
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
        if self.hello["in_turn"] or session == 0:
            self.answer(request, key)
            return
        if session not in self.threads:
            self.threads[session] = ThreadPoolExecutor(1)
        self.threads[session].submit(self.answer, request, key)
        if request["op"] == "close":
            self.threads.pop(session).shutdown(wait=False)

    def answer(self, request: _Json, key: str) -> None:
        try:
            line = json.dumps({"id": request["id"], "outcome": "ok", **self.perform(request, key)})
        except Rejected as error:
            line = json.dumps({"id": request["id"], "outcome": "fail", "text": str(error)})
        except Exception as error:
            traceback.print_exc()
            answer: _Json = {"outcome": "info", "text": repr(error), "undecodable": isinstance(error, Undecodable)}
            if answer["undecodable"] and request["op"] == "drain":
                answer = {"outcome": "ok", "entries": [{"unreadable": True}]}
            line = json.dumps({"id": request["id"], **answer})
        with self.answers_lock:
            print(line, file=self.answers, flush=True)

    def perform(self, request: _Json, key: str) -> _Json:
        op, store = request["op"], self.connections.get(request["session"], self.store)
        if op == "hello":
            return self.hello
        if op in ("commit", "commit_if"):
            return _write(self.call, store, key, request)
        if op == "poll":
            return self.polled(key, _entries(self.call, store, key))
        if op == "drain":
            return {"entries": _entries(self.call, store, key)}
        if op == "close":
            self.close(request["session"])
            return {"resume": ""}
        if op == "open":
            if _has(store, "connect"):
                self.open(request["session"], request["client"])
        elif op == "reset":
            self.end_run()
            self.run, self.tokens, self.reported = request["run"], {}, {}
        elif op in ("crash", "restart"):
            self.call(store, op, request["node"])
        elif op == "shutdown":
            self.end_run()
            if _has(store, "close"):
                self.call(store, "close")
        else:
            raise Rejected(f"there is no {op}")
        return {}

    def polled(self, key: str, found: list[_Json]) -> _Json:
        """The newest entry, and those in front of it that differ from what was last reported in their slots."""
        entry = found.pop() if found else None
        reported = self.reported.setdefault(key, {})
        earlier = [one for one in found if reported.get(one["slot"]) != one["payload"]]
        reported.update((one["slot"], one["payload"]) for one in earlier)
        return {"entry": entry, "earlier": earlier} if earlier else {"entry": entry}

    def open(self, session: int, client: str) -> None:
        tokens = self.tokens  # of this run: a connection may be closed when the next one has begun
        arguments = _connect_arguments(self.store, client, tokens.get(client))
        self.connections[session] = self.call(self.store, "connect", *arguments)
        self.keep_token[session] = lambda token: tokens.update({client: token})

    def close(self, session: int) -> None:
        connection, keep_token = self.connections.pop(session, None), self.keep_token.pop(session, None)
        if keep_token and connection is not self.store and _has(connection, "close"):
            token = self.call(connection, "close")
            if token is not None:
                keep_token(token)

    def end_run(self) -> None:
        while self.threads:
            session, thread = self.threads.popitem()
            thread.submit(self.close, session)
            thread.shutdown(wait=False)
        written, self.written = self.written, set()
        try:
            for key in written if _has(self.store, "put", "delete") else ():
                self.call(self.store, "delete", key)
        except Exception:  # the next run has other keys, so it can begin all the same
            traceback.print_exc()


def _adapter_of(store: object, loop: asyncio.AbstractEventLoop | None, threads: bool, declaration: _Json) -> _Adapter:
    # Plain connections keep their threads, without which their calls would not overlap.
    wants_threads = threads or (_has(store, "connect") and not _is_async(store))
    all_in_loop = loop is not None and loop.is_running() and not wants_threads
    return _Adapter(store, _Caller(loop, all_in_loop), threads, declaration)


def serve(
    store: Keys | Log, *, threads: bool = False, loop: asyncio.AbstractEventLoop | None = None, **declaration: object
) -> Any:
    """Makes this process the adapter of `store`. From here on `print` goes to standard error.

    Either kind of store may also have:

    connect(client) or connect(client, token): returns a store that is a connection for this client alone. It is called
        again after a call of unknown outcome, with what `close` of the last connection returned: a session token.
    close(): of a connection, and at the end of the store itself.
    crash(node), restart(node): for `--faults crash`.

    Calls overlap if the store has `connect`, its methods are `async`, or `threads` allows several threads to call it.
    `declaration` is what it promises, as `hello` of the exec protocol has it: claims=["read-your-writes"], lag_ms=500.

    Coroutines run in `loop`, by default in the event loop of the calling thread. Inside a coroutine, `serve` keeps that
    loop running until the campaign ends, with or without `await`.
    """
    here = _loop_of_thread()
    loop = loop or here
    is_inside = loop is not None and loop is here and loop.is_running()
    if is_inside and not hasattr(loop, "_run_once"):
        raise RuntimeError("serve() would block this event loop; write `await causalcheck.serve_async(store)`")
    adapter = _adapter_of(store, loop, threads, declaration)
    if loop is None or not is_inside:
        adapter.serve()
        return None
    done = adapter.serve_beside(loop)
    _run_nested(loop, done)
    return done


async def serve_async(store: Keys | Log, *, threads: bool = False, **declaration: object) -> None:
    """`serve` as a coroutine. It works with every event loop, uvloop included."""
    import asyncio

    loop = asyncio.get_running_loop()
    await _adapter_of(store, loop, threads, declaration).serve_beside(loop)


def _program() -> str:
    return os.environ.get("CAUSALCHECK") or "causalcheck"


def _backend_of(adapter: str | os.PathLike[str]) -> str:
    name = os.fspath(adapter)
    if not name.endswith(".py") or name.startswith("exec:"):
        return name
    is_first = os.path.dirname(shutil.which("python3") or "") == os.path.dirname(sys.executable)
    return "exec:" + shlex.join(["python3" if is_first else sys.executable, os.path.relpath(name)])


def _causalcheck(*words: str) -> subprocess.CompletedProcess[str]:
    if not shutil.which(_program()):
        raise FileNotFoundError(f"{_program()} cannot be started: put it into PATH, or name it in CAUSALCHECK")
    return subprocess.run(
        [_program(), *words], stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace"
    )


def _told(violation: _Json) -> str:
    artifact, sentence = violation["artifact"], violation["sentence"]
    replay = f"Again: {shlex.quote(_program())}{violation['again'][0]['command'].removeprefix('causalcheck')}"
    if not artifact:
        return f"{sentence}\n{replay}"
    explained = _causalcheck("explain", artifact).stdout or sentence
    return f"{explained}\nPage: {os.path.abspath(artifact)}/report.html\n{replay}"


def assert_holds(adapter: str | os.PathLike[str], *flags: str) -> None:
    """Fuzzes, and fails unless the verdict is "holds": with sentence, picture and replay line.

    `adapter` is the file that calls `serve`, or a backend as the command line names it. `flags` are those of
    `causalcheck fuzz`: "--runs", "50".
    """
    __tracebackhide__ = True  # for pytest
    done = _causalcheck("fuzz", _backend_of(adapter), "--json", *flags)
    if done.returncode == 0:
        return
    result = json.loads(done.stdout or "{}")
    why = f", {result['why']}" if "why" in result else ""
    lines = [f"{result.get('backend', 'the adapter')}: {result.get('verdict', 'no verdict')}{why}"]
    for saved in result.get("corpus", []):
        if saved["outcome"] != "not seen":
            replay = shlex.join([_program(), "replay", saved["path"]])
            lines.append(f"{saved['outcome']}: {saved['text']}\nAgain: {replay}")
    lines += map(_told, result.get("violations", []))
    for call, tally in result.get("latency", {}).items():
        if "unknown" in tally:
            lines.append(f"The first error of a {call}: {tally['unknown']['first']}")
    if done.returncode != 1:
        lines.append(done.stderr)
    raise AssertionError("\n".join(lines))


def assert_conforms(adapter: str | os.PathLike[str], *flags: str) -> None:
    """The same with `causalcheck doctor`: what every adapter has to do."""
    __tracebackhide__ = True
    done = _causalcheck("doctor", _backend_of(adapter), *flags)
    if done.returncode != 0:
        raise AssertionError(done.stdout + done.stderr)
