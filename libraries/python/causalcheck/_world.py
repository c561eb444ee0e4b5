"""Event loops on virtual time, and the threads that take turns with them."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import itertools
import math
import os
import random
import selectors
import sys
import threading
import time
import traceback
import weakref
from collections import deque
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any

EPOCH_S = 1_767_225_600  # 2026: a date in the future would expire the user's data
UPTIME_S = 1000  # when a run begins
TURNS_PER_STEP = 1000  # a loop that is never idle spins, and waits for time to pass
BLOCKED_S = 10
# This variable marks the process that `simulate` starts in its own place, whose clocks are virtual while modules load.
RESTARTED = "CAUSALCHECK_SIMULATES"

# For whom the running code works: a client and its request.
owner: contextvars.ContextVar[tuple[str, int]] = contextvars.ContextVar("causalcheck_owner", default=("", 0))
real_monotonic, real_sleep = time.monotonic, time.sleep


class Abandoned(BaseException):
    """Ends a job whose run is over."""


def is_standard(file: str) -> bool:
    """Whether `file` belongs to the standard library or to this package."""
    is_installed = file.startswith((os.path.dirname(os.__file__) + os.sep, "<")) and "-packages" not in file
    return is_installed or os.path.dirname(file) == os.path.dirname(__file__)


def place_of(thread: threading.Thread) -> str:
    """The innermost file and line of the thread outside the standard library."""
    stack = traceback.walk_stack(sys._current_frames()[thread.ident or 0])
    places = [(frame.f_code.co_filename, line) for frame, line in stack]
    file, line = next((place for place in places if not is_standard(place[0])), places[0])
    return f"{os.path.relpath(file)}:{line}"


@dataclass
class Job:
    """One function that was given to an executor."""

    function: Callable[[], Any]
    future: asyncio.Future[Any] | concurrent.futures.Future[Any]
    context: contextvars.Context
    is_queued: bool  # it found all threads busy, so cancelling its future withdraws it

    def run(self, initialize: Callable[[], object]) -> None:
        future = self.future
        if isinstance(future, concurrent.futures.Future):
            if not future.set_running_or_notify_cancel():
                return
        elif self.is_queued and future.cancelled():
            return
        try:
            self.context.run(initialize)
            result = self.context.run(self.function)
            if not future.done():
                future.set_result(result)
        except (Abandoned, asyncio.CancelledError):
            future.cancel()
        except BaseException as error:
            if not future.done():
                future.set_exception(error)


class Worker(threading.Thread):
    """A thread that runs only while the event loop waits for it, so that plain functions can stop at gates."""

    def __init__(self, pool: Pool) -> None:
        super().__init__(daemon=True)
        self.pool, self.loop = pool, pool.loop
        self.job: Job | None = None
        self.jobs = 0
        self.is_initialized = self.is_abandoned = False
        self.go, self.back = threading.Lock(), threading.Lock()
        self.go.acquire()
        self.back.acquire()
        self.start()

    def run(self) -> None:
        while self.go.acquire() and self.job:
            self.job.run(self.initialize)
            self.job = None
            self.jobs += 1
            self.is_abandoned = False
            self.pool.take_back(self)
            self.back.release()

    def initialize(self) -> None:
        if not self.is_initialized:
            self.pool.initializer()
            self.is_initialized = True

    def resume(self) -> None:
        self.loop.last_resumed = self
        self.go.release()
        # Twice, because the process may have been suspended.
        patience = -1 if self.loop.is_debugged else self.loop.blocked_s / 2
        if not self.back.acquire(timeout=patience) and not self.back.acquire(timeout=patience):
            place = place_of(self.loop.last_resumed)
            self.loop.on_lost(f"a thread blocks at {place}. Do not hold a lock of `threading` across a gated call or a sleep")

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


class Pool:
    """The threads of one executor. Jobs start in the order of their arrival, and at most `size` are under way."""

    def __init__(self, loop: VirtualLoop, size: float = math.inf, initializer: Callable[[], object] = int) -> None:
        self.loop = loop
        self.size = size
        self.initializer = initializer
        self.waiting: deque[Job] = deque()
        self.idle: list[Worker] = []
        self.running = 0
        self.missed = 0  # starts that found all threads busy
        self.on_empty: list[Callable[[], None]] = []

    @classmethod
    def of(cls, loop: VirtualLoop, executor: Any) -> Pool:
        def initialize() -> None:
            if hasattr(executor, "_create_worker_context"):  # from Python 3.14 on
                executor._create_worker_context().initialize()
            elif isinstance(executor, concurrent.futures.ThreadPoolExecutor) and executor._initializer:
                executor._initializer(*executor._initargs)

        if executor not in loop.pools:
            loop.pools[executor] = cls(loop, executor._max_workers, initialize)
        return loop.pools[executor]

    def add(self, function: Callable[[], Any], future: asyncio.Future[Any] | concurrent.futures.Future[Any]) -> None:
        is_full = self.running + len(self.waiting) >= self.size
        self.waiting.append(Job(function, future, contextvars.copy_context(), is_full))
        self.loop.call_soon(self.start_next)

    def start_next(self) -> bool:
        """Runs the next job until it ends or waits. False if none can start."""
        if not self.waiting:
            return False
        if self.running >= self.size:
            self.missed += 1
            return False
        self.running += 1
        worker = self.idle.pop() if self.idle else Worker(self)
        self.loop.busy.append(worker)
        worker.job = self.waiting.popleft()
        worker.resume()
        return True

    def take_back(self, worker: Worker) -> None:
        self.running -= 1
        self.loop.busy.remove(worker)
        self.idle.append(worker)
        if self.missed:
            self.missed -= 1
            self.loop.call_soon(self.start_next)
        while self.on_empty and not (self.running or self.waiting):
            self.on_empty.pop()()

    def end_idle_threads(self) -> None:
        while self.idle:
            self.idle.pop().go.release()


class Task(asyncio.Task):  # type: ignore[type-arg]
    """Sets of tasks, as asyncio.wait returns them, have the same order in every process."""

    number = 0

    def __init__(self, coroutine: Any, *, loop: Any, **options: Any) -> None:
        self.made_in = loop.tasks
        if loop.lists_tasks:
            loop.tasks[id(self)] = self
        super().__init__(coroutine, loop=loop, **options)

    def __hash__(self) -> int:
        if not self.number:
            self.number = next(self.get_loop().task_numbers)  # type: ignore[attr-defined]
        return self.number


class OrderedLoop(asyncio.BaseEventLoop):
    """An event loop whose tasks are of the class Task."""

    lists_tasks = True

    def __init__(self, *selector: selectors.BaseSelector) -> None:
        super().__init__(*selector)
        self.set_debug(False)
        self.forget_tasks()

    def forget_tasks(self) -> None:
        self.task_numbers = itertools.count(1)
        self.tasks: weakref.WeakValueDictionary[int, Task] = weakref.WeakValueDictionary()
        self.set_task_factory(None)

    def set_task_factory(self, factory: Any) -> None:
        if factory is not None and factory is getattr(asyncio, "eager_task_factory", None):
            factory = vars(asyncio)["create_eager_task_factory"](Task)
        super().set_task_factory(factory or (lambda loop, coroutine, **options: Task(coroutine, loop=loop, **options)))


class VirtualLoop(OrderedLoop):
    """What `simulate` and the nodes of a network share. The replaced clocks, random numbers and executors ask `active.loop`.

    `on_lost` is told what the code does that cannot be simulated, and does not return.
    """

    blocked_s: float = BLOCKED_S
    ns_per_s: float = 1e9
    allows_threads = True
    is_debugged = is_forked = has_ended = False
    is_blocked = False  # a coroutine waits for a job without `await`

    def __init__(self, on_lost: Callable[[str], None], *selector: selectors.BaseSelector) -> None:
        self.on_lost = on_lost
        self.shared_pool = Pool(self)  # of the adapter, and the default executor unless the store sets one
        self.pools: dict[object, Pool] = {}  # by executor
        self.busy: list[Worker] = []
        self.thread = self.last_resumed = threading.current_thread()
        super().__init__(*selector)

    def time_ns(self) -> int:
        raise NotImplementedError

    def monotonic_ns(self) -> int:
        raise NotImplementedError

    def entropy(self) -> random.Random:
        """The source of os.urandom."""
        raise NotImplementedError

    def block(self, seconds: float) -> None:
        """time.sleep, while nothing else can run."""
        raise NotImplementedError

    def outside(self) -> str:
        return ""

    def is_ours(self) -> bool:
        return not (self.is_forked or self.has_ended) and (threading.current_thread() is self.thread or current_worker() is not None)

    def sleep(self, seconds: float) -> None:
        if (worker := current_worker()) and not self.is_blocked:
            worker.wait(self.own_task(asyncio.sleep(seconds)))
        else:
            self.block(seconds)

    def own_task(self, coroutine: Coroutine[Any, Any, Any]) -> Task:
        """A task that bypasses the store's task factory, which might start it at once and in a Worker."""
        return Task(coroutine, loop=self)

    def in_worker(self, function: Callable[[], Any], pool: Pool | None = None) -> asyncio.Future[Any]:
        future = self.create_future()
        (pool or self.shared_pool).add(function, future)
        return future

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        executor = executor or vars(self)["_default_executor"]
        if executor is None:
            return self.in_worker(lambda: func(*args))
        # An executor with a `submit` of its own decides for itself where its jobs run.
        defined_in = getattr(executor.submit, "__module__", "")
        is_plain = defined_in in ("concurrent.futures.process", f"{__package__}._threads")
        if not is_plain or getattr(executor, "_shutdown", False):
            return asyncio.wrap_future(executor.submit(func, *args), loop=self)
        return self.in_worker(lambda: func(*args), Pool.of(self, executor))

    def abandon_jobs(self) -> None:
        for pool in self.pools.values():
            pool.waiting.clear()
        for worker in list(self.busy):
            worker.is_abandoned = True
            worker.resume()


class _Active:
    def __init__(self) -> None:
        self.loop: VirtualLoop | None = None


active = _Active()


def our_loop() -> VirtualLoop | None:
    """The loop for which the calling thread works."""
    loop = active.loop
    return loop if loop and loop.is_ours() else None


class _Selector(selectors.DefaultSelector):
    """The loop is idle exactly when it would block here."""

    loop: Loop
    turns = 0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        self.turns += 1
        if timeout == 0 and self.turns < TURNS_PER_STEP:
            return []
        self.turns = 0
        loop = self.loop
        loop.timer_us = None if timeout is None else loop.now_us + (math.ceil(timeout * 1e6 - 1e-4) or 1000)
        loop.on_idle()
        events, loop.real_events = loop.real_events, []
        return events

    def select_really(self, timeout: float) -> list[tuple[selectors.SelectorKey, int]]:
        return super().select(timeout)


class Loop(VirtualLoop, asyncio.SelectorEventLoop):
    """The event loop of `simulate`. It calls `on_idle` when it has nothing to do."""

    def __init__(self, on_lost: Callable[[str], None]) -> None:
        self.now_us = 0
        self.slept_us = 0  # by time.sleep in the loop's own thread
        self.timer_us: int | None = None
        self.skews_ms: dict[str, int] = {}
        self.timers: list[asyncio.TimerHandle] = []
        self.random = random.Random(0)
        self.on_idle: Callable[[], None] = lambda: None
        self.real_events: list[tuple[selectors.SelectorKey, int]] = []
        self.selector = _Selector()
        self.selector.loop = self
        super().__init__(on_lost, self.selector)
        os.register_at_fork(after_in_child=lambda: setattr(self, "is_forked", True))

    def time(self) -> float:
        return UPTIME_S + self.now_us / 1e6

    def call_at(self, *arguments: Any, **options: Any) -> asyncio.TimerHandle:
        self.timers.append(super().call_at(*arguments, **options))
        return self.timers[-1]

    def outside(self) -> str:
        """What may do something that the simulation does not control; empty if there is nothing."""
        if len(self.selector.get_map()) > 1:  # the loop has a pipe of its own
            return "an open socket or pipe"
        if self.is_debugged:
            return ""
        if any(one is not self.thread and not isinstance(one, Worker) for one in threading.enumerate()):
            return "a thread"
        with contextlib.suppress(ChildProcessError):
            if os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
                return "a child process"
        return ""

    def poll_outside(self, timeout: float) -> bool:
        """Whether there is real input, which the loop then handles."""
        self.real_events = self.selector.select_really(timeout)
        return bool(self.real_events)

    def cancel_all(self) -> None:
        self.abandon_jobs()
        # In Python 3.15, all_tasks misses the tasks that a Worker has made.
        pending = {task for task in self.tasks.values() if not task.done()}
        for task in sorted(asyncio.all_tasks(self) | pending, key=hash):
            task.cancel()
        while self.timers:
            self.timers.pop().cancel()

    def begin_run(self) -> None:
        self.now_us = self.slept_us = 0
        self.skews_ms.clear()
        self.forget_tasks()
        vars(self)["_default_executor"] = None
        while self.pools:
            self.pools.popitem()[1].end_idle_threads()

    def time_ns(self) -> int:
        return (EPOCH_S - UPTIME_S) * 10**9 + self.monotonic_ns() + self.skews_ms.get(owner.get()[0], 0) * 10**6

    def entropy(self) -> random.Random:
        return self.random

    def monotonic_ns(self) -> int:
        return UPTIME_S * 10**9 + (self.now_us + self.slept_us) * 1000

    def block(self, seconds: float) -> None:
        self.slept_us += round(seconds * 1e6)
        if self.outside():  # the caller may be polling it
            real_sleep(seconds)
