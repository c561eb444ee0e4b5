"""The clock, the random numbers, the event loop and the threads of a simulation."""

from __future__ import annotations

import asyncio
import contextvars
import datetime
import itertools
import math
import os
import random
import selectors
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

_EPOCH_S = 1_893_456_000  # 2030
_UPTIME_S = 1000  # when a run begins
_TURNS_PER_STEP = 1000  # a loop that is never idle spins, and waits for time to pass
_BLOCKED_S = 10

# For whom the running code works: a client and its request.
owner: contextvars.ContextVar[tuple[str, int]] = contextvars.ContextVar("causalcheck_owner", default=("", 0))
real_monotonic = time.monotonic


class Abandoned(BaseException):
    """Ends a thread whose run is over."""


class LostControl(SystemExit):
    """A thread blocks where the simulation cannot see it. asyncio passes this kind of exception on."""


class Worker(threading.Thread):
    """A thread that runs only while the event loop waits for it, so that plain functions can stop at gates."""

    def __init__(self, loop: Loop) -> None:
        super().__init__(daemon=True)
        self.loop = loop
        self.job: Callable[[], None] = lambda: None
        self.jobs = 0
        self.is_abandoned = False
        self.go, self.back = threading.Lock(), threading.Lock()
        self.go.acquire()
        self.back.acquire()
        self.start()

    def run(self) -> None:
        while self.go.acquire():
            self.job()
            self.jobs += 1
            self.is_abandoned = False
            self.loop.busy.remove(self)
            self.loop.idle.append(self)
            self.back.release()

    def resume(self) -> None:
        self.go.release()
        # Twice, because the process may have been suspended.
        patience = -1 if self.loop.is_debugged else _BLOCKED_S / 2
        if not self.back.acquire(timeout=patience) and not self.back.acquire(timeout=patience):
            frame = sys._current_frames()[self.ident or 0]
            raise LostControl(
                f"a thread blocks at {os.path.relpath(frame.f_code.co_filename)}:{frame.f_lineno}. Do not hold a lock "
                "of `threading` across a gated call"
            )

    def wait(self, future: asyncio.Future[Any]) -> Any:
        if not self.is_abandoned:
            job = self.jobs
            future.add_done_callback(lambda _: self.resume() if self.jobs == job else None)
            self.back.release()
            self.go.acquire()
        if self.is_abandoned:
            raise Abandoned
        return future.result()


def current_worker() -> Worker | None:
    thread = threading.current_thread()
    return thread if isinstance(thread, Worker) else None


class _Task(asyncio.Task):  # type: ignore[type-arg]
    """Sets of tasks, as asyncio.wait returns them, have the same order in every process."""

    number = 0

    def __hash__(self) -> int:
        if not self.number:
            self.number = next(self.get_loop().task_numbers)  # type: ignore[attr-defined]
        return self.number


class _Selector(selectors.DefaultSelector):
    """The loop is idle exactly when it would block here."""

    loop: Loop
    turns = 0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        self.turns += 1
        if timeout == 0 and self.turns < _TURNS_PER_STEP:
            return []
        self.turns = 0
        loop = self.loop
        loop.timer_us = None if timeout is None else loop.now_us + (math.ceil(timeout * 1e6 - 1e-4) or 1000)
        loop.on_idle()
        events, loop.real_events = loop.real_events, []
        return events

    def select_really(self, timeout: float) -> list[tuple[selectors.SelectorKey, int]]:
        return super().select(timeout)


class Loop(asyncio.SelectorEventLoop):
    """An event loop on virtual time, which calls `on_idle` when it has nothing to do."""

    def __init__(self) -> None:
        self.now_us = 0
        self.slept_us = 0  # by time.sleep in the loop's own thread
        self.timer_us: int | None = None
        self.skews_ms: dict[str, int] = {}
        self.timers: list[asyncio.TimerHandle] = []
        self.task_numbers = itertools.count(1)
        self.idle: list[Worker] = []
        self.busy: list[Worker] = []
        self.is_debugged = False
        self.on_idle: Callable[[], None] = lambda: None
        self.real_events: list[tuple[selectors.SelectorKey, int]] = []
        self.thread = threading.current_thread()
        self.selector = _Selector()
        self.selector.loop = self
        super().__init__(self.selector)
        self.set_debug(False)
        self.set_task_factory(lambda loop, coroutine, **options: _Task(coroutine, loop=loop, **options))

    def time(self) -> float:
        return _UPTIME_S + self.now_us / 1e6

    def call_at(self, *arguments: Any, **options: Any) -> asyncio.TimerHandle:
        self.timers.append(super().call_at(*arguments, **options))
        return self.timers[-1]

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        future, context = self.create_future(), contextvars.copy_context()

        def job() -> None:
            try:
                result = context.run(func, *args)
                if not future.done():
                    future.set_result(result)
            except (Abandoned, asyncio.CancelledError):
                future.cancel()
            except Exception as error:
                if not future.done():
                    future.set_exception(error)

        self.call_soon(self.start_job, job)
        return future

    def start_job(self, job: Callable[[], None]) -> None:
        worker = self.idle.pop() if self.idle else Worker(self)
        self.busy.append(worker)
        worker.job = job
        worker.resume()

    def outside(self) -> str:
        """What may do something that the simulation does not control; empty if there is nothing."""
        if len(self.selector.get_map()) > 1:  # the loop has a pipe of its own
            return "an open socket or pipe"
        if threading.active_count() > 1 + len(self.idle) + len(self.busy) and not self.is_debugged:
            return "a thread"
        return ""

    def poll_outside(self, timeout: float) -> bool:
        """Whether there is real input, which the loop then handles."""
        self.real_events = self.selector.select_really(timeout)
        return bool(self.real_events)

    def cancel_all(self) -> None:
        for worker in list(self.busy):
            worker.is_abandoned = True
            worker.resume()
        for task in sorted(asyncio.all_tasks(self), key=hash):
            task.cancel()
        while self.timers:
            self.timers.pop().cancel()

    def begin_run(self, seed: str) -> None:
        self.now_us = self.slept_us = 0
        self.skews_ms.clear()
        self.task_numbers = itertools.count(1)
        random.seed(seed)
        _entropy.seed(f"entropy {seed}")

    def is_ours(self) -> bool:
        return threading.current_thread() is self.thread or current_worker() is not None

    def monotonic_ns(self) -> int:
        return _UPTIME_S * 10**9 + (self.now_us + self.slept_us) * 1000

    def time_ns(self) -> int:
        return (_EPOCH_S - _UPTIME_S) * 10**9 + self.monotonic_ns() + self.skews_ms.get(owner.get()[0], 0) * 10**6

    def sleep(self, seconds: float) -> None:
        if worker := current_worker():
            worker.wait(self.create_task(asyncio.sleep(seconds)))
        else:
            self.slept_us += round(seconds * 1e6)


_entropy = random.Random(0)


def _virtual_datetime() -> type:
    real: Any = datetime.datetime

    class Meta(type):
        def __instancecheck__(cls, instance: object) -> bool:
            return isinstance(instance, real)

    class VirtualDatetime(datetime.datetime, metaclass=Meta):
        def __new__(cls, *arguments: Any, **options: Any) -> Any:
            return real.__new__(real if cls is VirtualDatetime else cls, *arguments, **options)

        @classmethod
        def now(cls, tz: datetime.tzinfo | None = None) -> Any:
            return real.fromtimestamp(time.time(), tz)

        @classmethod
        def utcnow(cls) -> Any:
            return cls.now(datetime.timezone.utc).replace(tzinfo=None)

    return VirtualDatetime


def replace_the_world(loop: Loop) -> None:
    """Makes the clocks and random numbers virtual, also where a module has imported them by name."""

    def virtual(real: Callable[..., Any], ours: Callable[..., Any]) -> Callable[..., Any]:
        class Replacement:  # like a built-in function, it does not bind when it is a member of a class
            def __call__(self, *arguments: Any) -> Any:
                return (ours if loop.is_ours() else real)(*arguments)

        return Replacement()

    clocks = {"time": loop.time_ns, "monotonic": loop.monotonic_ns, "perf_counter": loop.monotonic_ns}
    pairs: list[tuple[Any, Any]] = [(datetime.datetime, _virtual_datetime())]
    for name, read in clocks.items():
        pairs.append((getattr(time, name), virtual(getattr(time, name), lambda read=read: read() / 1e9)))
        pairs.append((getattr(time, f"{name}_ns"), virtual(getattr(time, f"{name}_ns"), read)))
    pairs += [(time.sleep, virtual(time.sleep, loop.sleep)), (os.urandom, virtual(os.urandom, _entropy.randbytes))]
    replacements = {id(real): ours for real, ours in pairs}

    standard = os.path.dirname(os.__file__)
    for name, module in list(sys.modules.items()):
        members = getattr(module, "__dict__", {})
        file = members.get("__file__") or standard
        is_standard = file.startswith(standard) and "-packages" not in file
        if name in ("time", "os", "random", "datetime") or not (is_standard or name == __name__):
            members.update({key: replacements[id(one)] for key, one in members.items() if id(one) in replacements})

    seed = random.Random.seed

    def seed_from_run(self: random.Random, a: Any = None, version: int = 2) -> None:
        seed(self, _entropy.getrandbits(64) if a is None else a, version)

    random.Random.seed = seed_from_run  # type: ignore[assignment]
