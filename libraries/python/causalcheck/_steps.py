"""The program's side of docs/spec/lock-step-protocol.md: read a line, run until nothing more can happen, write a report."""

from __future__ import annotations

import asyncio
import functools
import gc
import inspect
import io
import json
import os
import reprlib
import sys
import threading
import traceback
from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any

from . import _Adapter, _Caller, _has, _is_async, _take_requests
from ._api_errors import stack_of, text_of
from ._clocks import seed_run, simulate_clocks
from ._files import FileTimes
from ._replace import Replacement, rebind
from ._threads import for_running_loop, simulate_threads
from ._world import Loop, Task, active, current_worker, owner, real_monotonic

_Json = dict[str, Any]
_FREE_PASSES = 1000
_REAL_WAIT_S = 2.0  # for a storage call that waits for a socket,
_REAL_WAIT_BESIDE_TIMERS_S = 0.05  # or perhaps for a virtual timer

# Those that can strike.
faults = ["delay", "drop-request", "drop-answer", "late-request", "refuse", "reset", "partition", "flip"]

# A thread outside the simulation passes no gates, but its storage calls must not overlap others.
_one_effect = threading.RLock()

_brief = reprlib.Repr()
_brief.maxstring = _brief.maxother = 4000
shown = _brief.repr


@dataclass
class StorageCall:
    """One call of what lies below the code under test."""

    kind: str  # read, write or list
    key: str | None  # the one thing that it touches, if there is only one
    text: str
    detail: Callable[[], str]  # `text` with all arguments
    effect: Callable[[str | None], Any]  # given the fault
    error: Callable[[str], BaseException]
    told: Callable[[Any], str] = shown
    s3: bool = False

    def perform(self, fault: str | None = None) -> Any:
        with _one_effect:
            return self.effect(fault)


def _call_site() -> str:
    """The place that makes a storage call, and the nearest one outside installed packages."""
    ours, standard = os.path.dirname(__file__) + os.sep, os.path.dirname(os.__file__) + os.sep
    places = []
    for frame, line in traceback.walk_stack(sys._getframe()):
        file = frame.f_code.co_filename
        if "-packages/" in file and not file.startswith(ours):
            places.append((False, f"{file.rpartition('-packages/')[2]}:{line}"))
        elif not file.startswith((ours, standard, "<")):
            places.append((True, f"{os.path.relpath(file)}:{line}"))
    own = next((place for is_own, place in places if is_own), "")
    return own if not places or places[0][0] else places[0][1] + (own and f", from {own}")


async def _resolved(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


def _is_call(request: _Json) -> bool:
    methods = (call[1].partition(".")[0] for call in request.get("calls", ()))
    return request["op"] not in ("open", "close") and not {"reopen", "reconnect"}.intersection(methods)


class _TurnCaller(_Caller):
    """The adapter runs in a Worker, which waits while the loop runs the store's coroutines."""

    def in_loop(self, function: Callable[[], object]) -> Any:
        async def call() -> object:
            return await _resolved(function())

        worker = current_worker()
        assert worker is not None
        return worker.wait(worker.loop.own_task(call()))


class Runs:
    """Answers the requests of a campaign, with a new store for each run."""

    current: Runs | None = None

    def __init__(self, make: Callable[[], Any], isolated: bool, declaration: _Json) -> None:
        self.make = make
        self.isolated = isolated
        self.declaration = declaration
        self.loop = Loop(self.lose_control)
        self.file_times = FileTimes()
        self.input = _take_requests()
        self.output = os.dup(1)
        self.adapter: _Adapter | None = None
        self.closed: object = None
        self.responses = io.StringIO()
        self.report: _Json = {"gates": []}
        self.gates: dict[int, asyncio.Future[_Json]] = {}
        self.tasks: set[asyncio.Task[Any]] = set()  # the loop keeps only weak references
        self.last_gate = 0
        self.requests_of: dict[str, set[int]] = {}  # by client, since it last died
        self.calls: set[int] = set()  # the requests that neither open nor close a connection or the store
        self.dead: set[int] = set()  # the requests of clients that have died since
        self.frozen: list[asyncio.Future[Any]] = []  # what those wait for; a collected coroutine would run its `finally`
        self.effects = 0  # under way
        self.requests = 0  # open
        self.free_passes = 100 * _FREE_PASSES  # outside a run, so many storage calls may still pass without a gate
        self.tracing = False
        self.variation = ""  # the seed of a run in which simulated services vary
        self.warned_of = ""
        self.has_faults = False  # in this run so far
        self.unhandled: list[tuple[str, list[str]]] = []  # the exceptions of this step that nobody can catch any more, with their frames

    def warn(self, text: str) -> None:
        self.report.setdefault("warnings", []).append(text)

    def run(self) -> None:
        Runs.current = self
        os.dup2(2, 1)
        sys.stdout = sys.stderr
        active.loop, Replacement.is_on = self.loop, True
        for kept in rebind([*simulate_threads(), *simulate_clocks(), *self.file_times.install()]):
            self.warn(f"{kept}, which may cause a false failure. Import causalcheck.simulation before the store")
        asyncio.set_event_loop(self.loop)
        control = self.serve()
        self.loop.on_idle = lambda: next(control)
        self.loop.set_exception_handler(self.note_exception)
        self.loop.run_forever()

    def lose_control(self, why: str) -> None:
        self.write(json.dumps({"gates": [], "lost": why}))
        self.input.read()
        os._exit(1)

    def note_exception(self, _: object, context: _Json) -> None:
        """An exception that ends a task or callback is a failure, unless a fault or virtual time may be its cause."""
        error, task = context.get("exception"), context.get("future")
        if error is None or self.free_passes:
            return
        traceback.print_exception(None, error, error.__traceback__)
        is_of_run = task.made_in is self.loop.tasks if isinstance(task, Task) else "handle" in context
        if is_of_run and not self.has_faults and not isinstance(error, (TimeoutError, asyncio.TimeoutError)):
            self.unhandled.append((f"unhandled exception in the background: {text_of(error)}", stack_of(error)))
        else:
            self.warn(f"unhandled exception in the background: {error!r}")

    def failed_tasks(self) -> list[Task]:
        """The tasks of this run whose exception nobody has asked for yet."""
        return [task for task in self.loop.tasks.values() if getattr(task, "_log_traceback", False)]

    def write(self, line: str) -> None:
        data = f"{line}\n".encode()
        while data:
            data = data[os.write(self.output, data) :]

    def spawn(self, coroutine: Any) -> asyncio.Task[Any]:
        task = self.loop.own_task(coroutine)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)
        return task

    def serve(self) -> Generator[None, None, None]:
        """Yields whenever the loop is to run until it is idle."""
        for text in self.input:
            line = json.loads(text)
            if line.get("op") == "shutdown":
                break
            if "op" in line:
                yield from self.answer_plainly(line)
                continue
            if "seed" in line:
                yield from self.reset(line)
            self.apply(line)
            yield
            yield from self.wait_for_outside()
            self.send_report()
        yield from self.end_run()
        self.loop.stop()
        yield

    def freely(self, future: asyncio.Future[Any]) -> Generator[None, None, asyncio.Future[Any]]:
        """Completes `future` outside a run: gates are open, and timers fire at once."""
        yield
        for _ in range(_FREE_PASSES):
            if future.done() or (self.loop.timer_us is None and not self.loop.outside()):
                break
            if not (self.loop.outside() and self.loop.poll_outside(0.01)):
                self.loop.now_us = self.loop.timer_us or self.loop.now_us
            yield
        return future

    def answer_plainly(self, request: _Json) -> Generator[None, None, None]:
        answer: _Json = {"outcome": "fail", "text": "this adapter calls simulate, which needs a newer causalcheck"}
        if request["op"] == "hello":
            made = yield from self.freely(self.loop.own_task(self.make_adapter()))
            if not made.done():
                sys.exit("the function that was given to simulate does not return")
            gc.freeze()  # the collections of send_report need not look at modules
            lock_step = {"version": 1, "isolated": self.isolated, "faults": faults, "answers_500": True}
            answer = {"outcome": "ok", **made.result().hello, "in_turn": False, "lock_step": lock_step}
        self.write(json.dumps({"id": request["id"], **answer}))

    async def make_adapter(self) -> _Adapter:
        store = await _resolved(self.make())
        if store is self.closed and store is not None:
            raise TypeError("simulate needs a new store for each run: write simulate(MyStore)")
        adapter = self.adapter = _Adapter(store, _TurnCaller(None, _is_async(store)), False, self.declaration)
        adapter.hello["in_turn"] = True  # it answers in the thread that calls it
        adapter.answers.close()
        adapter.answers = self.responses
        return adapter

    def end_run(self) -> Generator[None, None, None]:
        """Cancels all tasks. Then the close methods are called, for files and their locks."""
        adapter, self.adapter = self.adapter, None
        for task in self.failed_tasks() if not self.free_passes else ():
            self.warn(f"unhandled exception in the background: {task.exception()!r}")
        self.free_passes = _FREE_PASSES
        self.loop.cancel_all()
        yield
        if adapter is None or not (_has(adapter.store, "close") or _has(adapter.store, "connect")):
            return

        def close(adapter: _Adapter) -> None:
            for session in adapter.sessions.values():
                adapter.disconnect(session)
            if _has(adapter.store, "close"):
                self.closed = adapter.store
                adapter.call(adapter.store, "close")

        closed = yield from self.freely(self.loop.in_worker(functools.partial(close, adapter)))
        if closed.done() and not closed.cancelled() and closed.exception():
            self.warn(f"close failed at the end of a run: {closed.exception()!r}")
        self.loop.cancel_all()
        yield

    def reset(self, line: _Json) -> Generator[None, None, None]:
        yield from self.end_run()
        while self.loop.timers:
            self.loop.timers.pop().cancel()
        self.loop.begin_run()
        self.loop.set_exception_handler(self.note_exception)
        self.file_times.begin_run()
        seed_run(self.loop, line["seed"])
        self.has_faults = False
        self.loop.is_debugged = line["debug"]
        self.responses = io.StringIO()
        self.report = {"gates": [], "warnings": self.report.get("warnings")}
        self.gates, self.requests_of, self.calls, self.dead, self.frozen = {}, {}, set(), set(), []
        self.last_gate = self.effects = self.requests = self.free_passes = 0
        self.tracing = line["trace"]
        self.variation = line["seed"] if line.get("vary") else ""

    def apply(self, line: _Json) -> None:
        self.loop.now_us = max(self.loop.now_us, line["now_us"])
        if "open" in line:
            gate = self.gates.pop(line["open"])
            if not gate.done():
                gate.set_result(line)
        elif "request" in line:
            client = line.get("client", "")
            self.loop.skews_ms[client] = line.get("skew_ms", 0)
            self.requests_of.setdefault(client, set()).add(line["request"]["id"])
            if _is_call(line["request"]):
                self.calls.add(line["request"]["id"])
            token = owner.set((client, line["request"]["id"]))
            self.spawn(self.answer(line["request"]))
            owner.reset(token)

    async def answer(self, request: _Json) -> None:
        self.requests += 1
        try:
            adapter = await self.make_adapter() if request["op"] == "reset" else self.adapter
            assert adapter is not None
            await self.loop.in_worker(functools.partial(adapter.take, request))
        except Exception as error:
            traceback.print_exc()
            print(json.dumps({"id": request["id"], "outcome": "info", "text": repr(error)}), file=self.responses)
        self.requests -= 1

    def wait_for_outside(self) -> Generator[None, None, None]:
        outside = self.loop.outside()
        if not outside:
            return
        if outside != self.warned_of:
            self.warned_of = outside
            self.warn(
                f"{outside} is outside the simulation, so runs may not replay exactly, and a virtual timeout may "
                "expire before it answers. Confirm a failure with serve in place of simulate"
            )
        began = real_monotonic()
        while real_monotonic() - began < (_REAL_WAIT_S if self.loop.timer_us is None else _REAL_WAIT_BESIDE_TIMERS_S):
            awaits_effect = self.effects > 0 and not self.report["gates"]
            if not self.loop.poll_outside(0.01 if awaits_effect else 0) and not awaits_effect:
                break
            yield
        if self.requests and not self.gates:
            # The request may wait for real input, so it is not deadlocked.
            self.last_gate += 1
            waited = self.stop_at({"id": self.last_gate, "text": "waits for real input"})
            waited.add_done_callback(lambda _: self.loop.selector.select_really(0.001))

    def send_report(self) -> None:
        self.file_times.end_step()
        if self.failed_tasks():
            gc.collect()  # asyncio reports such a task when it is collected: in a replay, in the same step
        report, self.report = self.report, {"gates": []}
        if self.unhandled:
            report["crash"], report["stack"] = min(self.unhandled)
            report["notes"], self.unhandled = sorted(text for text, _ in self.unhandled), []
        if self.loop.timer_us is not None:
            report["timer_us"] = self.loop.timer_us
        self.write(self.responses.getvalue() + json.dumps(report, separators=(",", ":")))
        self.responses.seek(0)
        self.responses.truncate()

    def stop_at(self, gate: _Json) -> asyncio.Future[_Json]:
        self.report["gates"].append(gate)
        self.gates[gate["id"]] = self.loop.create_future()
        return self.gates[gate["id"]]

    def send(self, call: StorageCall) -> asyncio.Future[Any]:
        """The result of `call`. A caller that is cancelled does not take the call back."""
        if self.free_passes:
            self.free_passes -= 1
            return self.spawn(self.take_effect(call, 0, None))
        client, request = owner.get()
        result = self.loop.create_future()
        if request in self.dead:
            self.frozen.append(result)
            return result
        self.last_gate += 1
        gate = {"id": self.last_gate, "request": request, "client": client, "kind": call.kind, "key": call.key}
        gate.update(text=call.text, s3=call.s3, in_call=request in self.calls)
        if self.tracing:
            gate.update(detail=call.detail(), where=_call_site())
        self.spawn(self.pass_gates(call, self.last_gate, self.stop_at(gate), result))
        return result

    def die(self, client: str) -> None:
        """No storage call of the client's connection returns any more, so that it cannot clean up."""
        self.dead |= self.requests_of.pop(client)

    async def take_effect(self, call: StorageCall, number: int, fault: str | None) -> Any:
        self.effects += 1
        told = ""
        try:
            value = await _resolved(call.perform(fault))
            told = call.told(value) if self.tracing else ""
            return value
        except Exception as error:
            told = f"raises {error!r}"
            raise
        finally:
            self.effects -= 1
            if self.tracing and number:
                self.report.setdefault("results", []).append({"id": number, "text": told})

    async def pass_gates(
        self, call: StorageCall, number: int, first: asyncio.Future[_Json], result: asyncio.Future[Any]
    ) -> None:
        opening = await first
        fault = opening.get("fault")
        self.has_faults = self.has_faults or fault is not None
        client, request = owner.get()
        if fault == "restart-client":
            self.frozen.append(result)
            self.die(client)
            return
        if fault in ("refuse", "drop-request", "late-request"):
            if not result.done():
                result.set_exception(call.error(fault))
            if fault != "late-request":
                return
            await self.stop_at({"id": number})
        value, error = None, None
        try:
            value = await self.take_effect(call, number, fault)
        except Exception as raised:
            error = raised
        if request in self.dead:
            self.frozen.append(result)
            return
        if fault != "late-request" and not opening.get("through"):
            await self.stop_at({"id": number})
        if result.done():
            return
        if fault in ("drop-answer", "reset"):
            result.set_exception(call.error(fault))
        elif error is not None:
            result.set_exception(error)
        else:
            result.set_result(value)


async def through_gates(call: StorageCall) -> Any:
    """Stops `call` before its effect and before its response, and acts out the fault that strikes it."""
    if Runs.current and Runs.current.loop.is_ours():
        return await for_running_loop(Runs.current.send(call))
    return await _resolved(call.perform())


def through_gates_blocking(call: StorageCall) -> Any:
    """The same in a plain function that runs in a thread of the simulation. Elsewhere there are no gates."""
    worker = current_worker()
    if worker and Runs.current and not worker.loop.is_blocked:
        return worker.wait(Runs.current.send(call))
    result = call.perform()
    return _finished(result) if inspect.iscoroutine(result) else result


def _finished(coroutine: Any) -> Any:
    """The result of a coroutine that never waits, such as the listing of a plain method."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise RuntimeError("a gated method that waits has to be called from a coroutine, or through an executor")


def network_error(fault: str) -> OSError:
    kinds = {"refuse": ConnectionRefusedError, "reset": ConnectionResetError, "truncate": ConnectionResetError}
    return kinds.get(fault, ConnectionAbortedError)(f"injected: {fault}")
