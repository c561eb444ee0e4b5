"""Thread pools, the waits for their jobs, and event loops inside plain functions, under simulation."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import queue
import selectors
import threading
from collections.abc import Callable
from typing import Any

from ._replace import Replacement, replace
from ._world import BLOCKED_S, TURNS_PER_STEP, OrderedLoop, Pool, VirtualLoop, Worker, current_worker, our_loop, place_of, real_monotonic

_REAL_POLL_S = 0.05


class _ThreadState(threading.local):
    starts_a_thread = False
    skipped_s = 0.0  # the timeouts that have expired in virtual time


_thread = _ThreadState()


class _Signal:
    """A wait in virtual time that any thread can end. It also serves as a waiter of a threading.Condition."""

    def __init__(self, loop: VirtualLoop) -> None:
        self.loop = loop
        self.future = loop.create_future()
        self.unset = threading.Lock()
        self.unset.acquire()

    def is_set(self) -> bool:
        return not self.unset.locked()

    def release(self) -> None:
        with contextlib.suppress(RuntimeError):  # it is set already
            self.unset.release()
        if self.loop.is_ours():
            self.wake()
        else:
            self.loop.call_soon_threadsafe(self.wake)

    def wake(self) -> None:
        if not self.future.done():
            self.future.set_result(None)

    def wait(self, timeout: float | None) -> bool:
        if self.is_set() or (timeout is not None and timeout <= 0):
            return self.is_set()
        worker = current_worker()
        if worker is None:
            if not (self.loop.outside() and self.unset.acquire(timeout=BLOCKED_S)):
                place = place_of(self.loop.thread)
                self.loop.on_lost(f"the event loop blocks at {place}, so the job that it waits for cannot go on")
            return True
        timer = None if timeout is None else self.loop.call_later(timeout, self.wake)
        worker.wait(self.future)
        if timer:
            timer.cancel()
        return self.is_set()

    def wait_for_jobs(self, timeout: float | None) -> bool:
        """Jobs that can start run first, so a job without gates or sleeps lets no other client in."""
        loop, was_blocked = self.loop, self.loop.is_blocked
        loop.is_blocked = was_blocked or current_worker() is None
        while not self.is_set() and any(pool.start_next() for pool in list(loop.pools.values())):
            pass
        loop.is_blocked = was_blocked
        return self.wait(timeout)


class _InnerSelector(selectors.DefaultSelector):
    """In a Worker it waits in virtual time, while the simulation goes on."""

    outer: VirtualLoop
    signal: _Signal | None = None
    turns = 0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if current_worker() is None:
            return super().select(timeout)
        self.turns += 1
        if timeout == 0 and self.turns < TURNS_PER_STEP:
            return super().select(0)
        self.turns = 0
        self.signal = _Signal(self.outer)
        has_real_input = len(self.get_map()) > 1  # the loop has a pipe of its own
        if has_real_input:  # virtual time must not pass faster than real time
            timeout = _REAL_POLL_S if timeout is None else min(timeout, _REAL_POLL_S)
        if events := super().select(timeout if has_real_input else 0):
            return events
        self.signal.wait(0.001 if timeout == 0 else timeout)
        return super().select(0)


class _InnerLoop(OrderedLoop, asyncio.SelectorEventLoop):
    """A loop that the store makes for itself, as asyncio.run in a plain method does."""

    def __init__(self, outer: VirtualLoop) -> None:
        self.selector = _InnerSelector()
        self.selector.outer = outer
        super().__init__(self.selector)

    def call_soon_threadsafe(self, *arguments: Any, **options: Any) -> asyncio.Handle:
        handle = super().call_soon_threadsafe(*arguments, **options)
        if self.selector.signal:
            self.selector.signal.release()
        return handle

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        if current_worker() and executor is None and vars(self)["_default_executor"] is None:
            return for_running_loop(self.selector.outer.in_worker(lambda: func(*args)))
        return super().run_in_executor(executor, func, *args)


def for_running_loop(future: asyncio.Future[Any]) -> asyncio.Future[Any]:
    """`future`, or one with the same outcome that the caller's loop can await."""
    running = asyncio.get_running_loop()
    if running is future.get_loop():
        return future
    copy = running.create_future()

    def settle() -> None:
        if copy.done() or future.cancelled():
            copy.cancel()
        elif error := future.exception():
            copy.set_exception(error)
        else:
            copy.set_result(future.result())

    future.add_done_callback(lambda _: running.is_closed() or running.call_soon_threadsafe(settle))
    copy.add_done_callback(lambda _: future.cancel())
    return copy


def _as_completed(fs: Any, **options: Any) -> Any:
    """asyncio would start the coroutines in the order of their addresses."""
    if asyncio._get_running_loop() and not asyncio.isfuture(fs):
        fs = [asyncio.ensure_future(one) for one in dict.fromkeys(fs)]
    return asyncio.tasks.as_completed(fs, **options)


def simulate_threads() -> list[Replacement]:
    """Runs the jobs of each ThreadPoolExecutor in Workers, and gives new event loops virtual time."""
    executors: Any = concurrent.futures.ThreadPoolExecutor
    real_submit, real_shutdown, real_new_loop = executors.submit, executors.shutdown, asyncio.new_event_loop
    real_wait, real_start = threading.Condition.wait, threading.Thread.start

    def submit(executor: Any, function: Callable[..., Any], /, *arguments: Any, **options: Any) -> Any:
        loop = our_loop()
        if not loop or executor._shutdown:
            return real_submit(executor, function, *arguments, **options)
        future: concurrent.futures.Future[Any] = concurrent.futures.Future()
        Pool.of(loop, executor).add(lambda: function(*arguments, **options), future)
        return future

    def shutdown(executor: Any, wait: bool = True, *, cancel_futures: bool = False) -> None:
        real_shutdown(executor, wait, cancel_futures=cancel_futures)
        loop = our_loop()
        pool = loop.pools.get(executor) if loop else None
        while pool and cancel_futures and pool.waiting:
            pool.waiting.popleft().future.cancel()
        while pool and wait and (pool.running or pool.waiting):
            pool.on_empty.append((signal := _Signal(pool.loop)).release)
            signal.wait_for_jobs(None)

    def has_submitted_jobs(loop: VirtualLoop) -> bool:
        jobs = [worker.job for worker in loop.busy] + [job for pool in loop.pools.values() for job in pool.waiting]
        return any(job and isinstance(job.future, concurrent.futures.Future) for job in jobs)

    # Future.result, concurrent.futures.wait, Event, Semaphore and Queue all wait here.
    def wait(condition: Any, timeout: float | None = None) -> bool:
        loop = our_loop()
        if _thread.starts_a_thread or not (loop and (has_submitted_jobs(loop) or not loop.allows_threads) and condition._is_owned()):
            return real_wait(condition, timeout)
        signal = _Signal(loop)
        condition._waiters.append(signal)
        held = condition._release_save()
        try:
            is_notified = signal.wait_for_jobs(timeout)
            _thread.skipped_s += 0 if is_notified else max(timeout or 0, 0)
            return is_notified
        finally:
            condition._acquire_restore(held)
            with contextlib.suppress(ValueError):  # notify has removed it
                condition._waiters.remove(signal)

    def start(thread: threading.Thread) -> None:
        loop = our_loop()
        if loop and not loop.allows_threads and not isinstance(thread, Worker):
            with contextlib.suppress(Exception):  # the run is lost, but a node that starts still has to return its table
                loop.on_lost(f"it starts a thread at {place_of(threading.current_thread())}")
        _thread.starts_a_thread = True
        try:
            real_start(thread)
        finally:
            _thread.starts_a_thread = False

    def new_event_loop() -> asyncio.AbstractEventLoop:
        return _InnerLoop(loop) if (loop := our_loop()) else real_new_loop()

    def clock_of_timeouts() -> float:
        return real_monotonic() + _thread.skipped_s

    for holder, name, replacement in (
        (executors, "submit", submit),
        (executors, "shutdown", shutdown),
        (threading.Condition, "wait", wait),
        (threading.Thread, "start", start),
        (threading, "_time", clock_of_timeouts),
        (queue, "time", clock_of_timeouts),
        (asyncio, "new_event_loop", new_event_loop),
        (asyncio.events, "new_event_loop", new_event_loop),
    ):
        setattr(holder, name, replacement)
    return [replace(asyncio, "as_completed", _as_completed)]
