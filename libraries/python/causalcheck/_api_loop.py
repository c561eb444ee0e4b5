"""The asyncio event loop of one life of a node. It has no sockets, and its timers are events of the network."""

from __future__ import annotations

import asyncio
import concurrent.futures
import random
import threading
import types
import weakref
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NoReturn

from . import Rejected, _is_awaitable
from ._api_errors import LANGUAGE_ERRORS, Outcomes
from ._world import TURNS_PER_STEP, Task, VirtualLoop, our_loop, place_of

if TYPE_CHECKING:
    from ._api_host import Life

_BLOCKED_NS_MAX = 100_000_000
# A task that nobody waits for any more may end with these, such as the slower request of a quorum.
_ERRORS_OF_REQUESTS = (TimeoutError, asyncio.TimeoutError, ConnectionError, Rejected)
_CANCELLATIONS_MAX = 10  # a task may catch its cancellation
PLAIN = frozenset({type(None), bool, int, str, bytes, list, tuple, dict})


class NotSimulated(Exception):
    """Stops code that a network cannot simulate. The run has no verdict, even if the code catches this."""


class Future(asyncio.Future):  # type: ignore[type-arg]
    number = 0
    __hash__ = vars(Task)["__hash__"]


class _Finalizer(Task):
    """Closes an async generator. The garbage collector may start it at any time, so it takes no number from other tasks."""

    number = -1


def _refusal(what: str) -> Any:
    def refuse(loop: NodeLoop, *_: object, **__: object) -> NoReturn:
        loop.lose(f"it uses {what} at {place_of(threading.current_thread())}")

    return refuse


class NodeLoop(VirtualLoop):
    """The network calls `drain` after each event of the node.

    An exception of a task is a failure once nothing will retrieve it. asyncio learns that from the garbage collector, which is late and
    does not repeat. Here a task can wait to be awaited only while the task that created it runs, and something refers to it.
    """

    __slots__ = ("creators", "life", "raised", "ready")  # for speed: each event reads them
    ns_per_s = 10**9  # an integer, so that whole milliseconds divide exactly
    allows_threads = lists_tasks = False

    create_connection = create_server = create_datagram_endpoint = create_unix_connection = create_unix_server = _refusal("a socket")
    sock_connect = sock_accept = sock_recv = sock_recv_into = sock_recvfrom = sock_sendall = sock_sendto = _refusal("a socket")
    add_reader = add_writer = connect_read_pipe = connect_write_pipe = connect_accepted_socket = _refusal("a socket or a pipe")
    getaddrinfo = getnameinfo = _refusal("DNS")
    subprocess_exec = subprocess_shell = _refusal("a child process")
    run_until_complete = run_forever = _refusal("an event loop inside its own")

    def __init__(self, life: Life) -> None:
        super().__init__(self.lose)
        self.life = life
        self.ready: deque[asyncio.Handle] = deque()
        self.awake_ns = 0  # the end of its last time.sleep, before which its clocks never are
        self.signals: set[int] = set()
        self.creators: dict[Any, Any] = {}  # by unfinished task: the task that created it, or None
        self.raised: list[tuple[Any, Any]] = []  # tasks with an exception that has not been retrieved, and their creators
        self.is_spinning = self.is_ending = False

    def __del__(self) -> None:
        """It has nothing to close."""

    def lose(self, why: str) -> NoReturn:
        verdict = self.life.network.verdict if self.life.is_alive else {}  # a dead node's code only unwinds
        raise NotSimulated(verdict.setdefault("lost", f"the network cannot simulate n{self.life.host.id}: {why}"))

    def drain(self) -> None:
        """Runs callbacks until none is ready."""
        ready = self.ready
        for _ in range(TURNS_PER_STEP):
            if not ready or (self.busy and "lost" in self.life.network.verdict):
                break
            for _ in range(len(ready)):
                handle = ready.popleft()
                if not handle._cancelled:
                    handle._run()
                del handle  # it may be the last reference to a task
        if ready and not self.is_spinning:
            self.is_spinning = True
            self.life.timer(1, lambda: setattr(self, "is_spinning", False), repeats=False)
        if self.raised:
            self._report_raised()

    def end(self) -> None:
        """Cancels the tasks now. Otherwise the garbage collector would run their `finally` blocks inside another node."""
        self.is_ending = True
        self._end_jobs()
        self.drain()
        for _ in range(_CANCELLATIONS_MAX):
            if not self.creators:
                break
            for task in list(self.creators):
                task.cancel()
            self.drain()
        self._end_jobs()

    def _end_jobs(self) -> None:
        if "lost" not in self.life.network.verdict:  # otherwise a thread may be blocked
            self.abandon_jobs()
        for pool in self.shared_pool, *self.pools.values():
            pool.end_idle_threads()

    def future_of(self, result: Any) -> asyncio.Future[Any] | None:
        """What to wait for, if the user's code has returned something that finishes later."""
        if type(result) in PLAIN:
            return None
        if type(result) is types.CoroutineType:
            return self.create_task(result)
        if isinstance(result, concurrent.futures.Future):
            return asyncio.wrap_future(result, loop=self)
        return asyncio.ensure_future(result, loop=self) if _is_awaitable(result) else None

    def watch(self, result: Any) -> None:
        """Takes what a handler or a timer has returned."""
        future = self.future_of(result)
        if future is not None and type(result) is types.CoroutineType:
            future.add_done_callback(self._note_end_of_handler)
        elif future is not None and future not in self.creators:
            future.add_done_callback(self._note_end)

    def _note_end_of_handler(self, task: Any) -> None:
        if task._log_traceback:
            self._fail(task.exception())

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
                self.call_exception_handler({"message": "Task exception was never retrieved", "exception": task.exception(), "task": task, "future": task})
                continue
            reference = weakref.ref(task)
            del task  # after its last reference, it calls `call_exception_handler`
            if reference() is not None:
                self.raised.append((reference(), creator))

    def _fail(self, error: BaseException) -> None:
        if not self.is_ending:
            self.life.network.fail(self.life.host, error, "unhandled")

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """The node's own handler cannot excuse an assertion or a programming mistake."""
        if self.is_ending or isinstance(context.get("exception"), (*Outcomes.assertions, *LANGUAGE_ERRORS)):
            self.default_exception_handler(context)
        else:
            super().call_exception_handler(context)

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        """Only tasks and callbacks count, as outside a network."""
        error = context.get("exception")
        is_of_task = "task" in context or isinstance(context.get("future"), Task)
        counts = "handle" in context or (is_of_task and not isinstance(error, _ERRORS_OF_REQUESTS))
        if error and counts and not isinstance(error, asyncio.CancelledError):
            self._fail(error)

    def add_signal_handler(self, sig: int, *_: Any) -> None:
        """No signal ever comes."""
        self.signals.add(sig)

    def remove_signal_handler(self, sig: int) -> bool:
        was_set = sig in self.signals
        self.signals.discard(sig)
        return was_set

    def close_generator(self, generator: Any) -> None:
        if not self.is_ending:
            self._track(_Finalizer(generator.aclose(), loop=self))

    def call_soon(self, callback: Callable[..., object], *args: Any, context: Any = None) -> asyncio.Handle:
        handle = asyncio.Handle(callback, args, self, context)
        self.ready.append(handle)
        return handle

    def call_soon_threadsafe(self, callback: Callable[..., object], *args: Any, context: Any = None) -> asyncio.Handle:
        if not our_loop():
            self.lose("a thread outside the simulation calls its event loop")
        return self.call_soon(callback, *args, context=context)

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

    def monotonic_ns(self) -> int:
        return max(self.life.network.clock * 10**6, self.awake_ns)

    def time_ns(self) -> int:
        return (self.life.host.now() - self.life.network.clock) * 10**6 + self.monotonic_ns()

    def entropy(self) -> random.Random:
        return self.life.host.entropy()

    def block(self, seconds: float) -> None:
        """The other nodes cannot run meanwhile, so this one's clocks run ahead."""
        self.awake_ns = self.monotonic_ns() + round(seconds * 1e9)
        if self.awake_ns - self.life.network.clock * 10**6 > _BLOCKED_NS_MAX:
            self.lose(f"it blocks its event loop with time.sleep at {place_of(threading.current_thread())}")

    def create_future(self) -> asyncio.Future[Any]:
        return Future(loop=self)

    def create_task(self, coro: Any, **options: Any) -> asyncio.Task[Any]:
        return self._track(super().create_task(coro, **options))

    def own_task(self, coroutine: Any) -> Any:
        return self._track(super().own_task(coroutine))

    def _track(self, task: asyncio.Task[Any]) -> asyncio.Task[Any]:
        self.creators[task] = asyncio.current_task(self)
        task.add_done_callback(self._note_end)
        return task

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        """A job that does not wait takes one turn of the loop, as saved failures expect."""

        async def job() -> Any:
            future = VirtualLoop.run_in_executor(self, executor, func, *args)
            for pool in self.shared_pool, *self.pools.values():
                pool.start_next()
            return await future

        return self.create_task(job())

    def set_debug(self, enabled: bool) -> None:
        self._debug = False

    def is_running(self) -> bool:
        return True


class _Timer(asyncio.TimerHandle):
    unschedule: Callable[[], None]
