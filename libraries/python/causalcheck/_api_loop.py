"""The asyncio event loop of one life of a node. It has no sockets and no threads, and its timers are events of the network."""

from __future__ import annotations

import asyncio
import concurrent.futures
import itertools
import types
import weakref
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from . import _is_awaitable

if TYPE_CHECKING:
    from ._api_host import Life

_TURNS_MAX = 1000  # a loop that is never idle spins, and waits for time to pass
_CANCELLATIONS_MAX = 10  # a task may catch its cancellation
_PLAIN = frozenset({type(None), bool, int, str, bytes, list, tuple, dict})


def _stable_hash(future: Any) -> int:
    """Sets of futures, as asyncio.wait returns them, have the same order in every replay."""
    if not future.causalcheck_number:
        future.causalcheck_number = next(future.get_loop().numbers)
    return int(future.causalcheck_number)


class Future(asyncio.Future):  # type: ignore[type-arg]
    causalcheck_number = 0
    __hash__ = _stable_hash


class Task(asyncio.Task):  # type: ignore[type-arg]
    causalcheck_number = 0
    __hash__ = _stable_hash


class NodeLoop(asyncio.AbstractEventLoop):
    """The network calls `drain` after each event of the node.

    An exception of a task is a failure once nothing will retrieve it. asyncio learns that from the garbage collector, which is late and
    does not repeat. Here a task can wait to be awaited only while the task that created it runs, and something refers to it.
    """

    def __init__(self, life: Life) -> None:
        self.life = life
        self.ready: deque[asyncio.Handle] = deque()
        self.numbers = itertools.count(1)
        self.creators: dict[Any, Any] = {}  # by unfinished task: the task that created it, or None
        self.raised: list[tuple[Any, Any]] = []  # tasks with an exception that has not been retrieved, and their creators
        self.is_spinning = self.has_ended = False

    def drain(self) -> None:
        """Runs callbacks until none is ready."""
        ready = self.ready
        for _ in range(_TURNS_MAX):
            if not ready:
                break
            for _ in range(len(ready)):
                handle = ready.popleft()
                if not handle.cancelled():
                    handle._run()
                del handle  # it may be the last reference to a task
        if ready and not self.is_spinning:
            self.is_spinning = True
            self.life.timer(1, lambda: setattr(self, "is_spinning", False), repeats=False)
        if self.raised:
            self._report_raised()

    def end(self) -> None:
        """Cancels the tasks now. Otherwise the garbage collector would run their `finally` blocks inside another node."""
        self.has_ended = True
        self.drain()
        for _ in range(_CANCELLATIONS_MAX):
            if not self.creators:
                break
            for task in list(self.creators):
                task.cancel()
            self.drain()

    def future_of(self, result: Any) -> asyncio.Future[Any] | None:
        """What to wait for, if the user's code has returned something that finishes later."""
        if type(result) in _PLAIN:
            return None
        if type(result) is types.CoroutineType:
            return self.create_task(result)
        if isinstance(result, concurrent.futures.Future):
            return asyncio.wrap_future(result, loop=self)
        return asyncio.ensure_future(result, loop=self) if _is_awaitable(result) else None

    def watch(self, result: Any) -> None:
        """Takes what a handler or a timer has returned."""
        future = self.future_of(result)
        if future is not None and future not in self.creators:
            future.add_done_callback(self._note_end)

    def _note_end(self, task: Any) -> None:
        creator = self.creators.pop(task, None)
        if task._log_traceback:  # `exception()` would count as retrieving it
            self.raised.append((task, creator))

    def _report_raised(self) -> None:
        raised, self.raised = deque(self.raised), []
        while raised:
            task, creator = raised.popleft()
            if not task._log_traceback:
                continue
            if creator is None or creator.done():
                self._fail(task.exception(), "unhandled")
                continue
            reference = weakref.ref(task)
            del task  # after its last reference, it calls `call_exception_handler`
            if reference() is not None:
                self.raised.append((reference(), creator))

    def _fail(self, error: BaseException, kind: str = "") -> None:
        if not self.has_ended:
            self.life.network.fail(self.life.host, error, kind)

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Only tasks and callbacks count, as outside a network."""
        error = context.get("exception")
        if error and not isinstance(error, asyncio.CancelledError) and ("handle" in context or isinstance(context.get("future"), Task)):
            self._fail(error, "unhandled")

    default_exception_handler = call_exception_handler

    def set_exception_handler(self, handler: Any) -> None:
        """The exceptions are failures all the same."""

    def get_exception_handler(self) -> None:
        return None

    def call_soon(self, callback: Callable[..., object], *args: Any, context: Any = None) -> asyncio.Handle:
        handle = asyncio.Handle(callback, args, self, context)
        self.ready.append(handle)
        return handle

    call_soon_threadsafe = call_soon

    def call_later(self, delay: float, callback: Callable[..., object], *args: Any, context: Any = None) -> asyncio.TimerHandle:
        handle = _Timer(self.time() + delay, callback, args, self, context)
        handle.unschedule = self.life.timer(round(delay * 1000, 6), handle._run, repeats=False)  # 1.1 * 1000 is above 1100
        return handle

    def call_at(self, when: float, callback: Callable[..., object], *args: Any, context: Any = None) -> asyncio.TimerHandle:
        return self.call_later(when - self.time(), callback, *args, context=context)

    def _timer_handle_cancelled(self, handle: _Timer) -> None:
        handle.unschedule()

    def time(self) -> float:
        return self.life.network.clock / 1000

    def create_future(self) -> asyncio.Future[Any]:
        return Future(loop=self)

    def create_task(self, coro: Any, **options: Any) -> asyncio.Task[Any]:
        task = Task(coro, loop=self, **options)
        self.creators[task] = asyncio.current_task(self)
        task.add_done_callback(self._note_end)
        return task

    def get_task_factory(self) -> None:
        return None

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        """In this thread, because another would not repeat."""

        async def job() -> Any:
            return func(*args)

        return self.create_task(job())

    def get_debug(self) -> bool:
        return False

    def is_running(self) -> bool:
        return True

    def is_closed(self) -> bool:
        return False


class _Timer(asyncio.TimerHandle):
    unschedule: Callable[[], None]
