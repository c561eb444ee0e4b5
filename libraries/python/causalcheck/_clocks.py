"""The clocks and random numbers of `simulate` and of nodes. Clocks are replaced on import, and stay real outside a simulation."""

from __future__ import annotations

import asyncio
import datetime
import gc
import os
import random
import sys
import threading
import time
import types
from collections.abc import Callable
from typing import Any

from ._replace import Replacement, replace, set_in_builtin_class
from ._world import EPOCH_S, RESTARTED, UPTIME_S, Loop, active, is_standard, our_loop, owner, real_monotonic, real_sleep

_MONOTONIC_IDS = ("CLOCK_MONOTONIC", "CLOCK_MONOTONIC_RAW", "CLOCK_BOOTTIME")

real_time_ns = time.time_ns
_real_urandom = os.urandom


class _OutsideThread(threading.local):
    """A thread outside the simulation reads the virtual clock too, but its sleeps are real."""

    awake_ns = 0  # the end of its last sleep, before which its clock never is


_thread = _OutsideThread()


def _uptime_ns() -> int:
    if loop := our_loop():
        return loop.monotonic_ns()
    return max(active.loop.monotonic_ns() if active.loop else UPTIME_S * 10**9, _thread.awake_ns)


def _measures_a_real_wait() -> bool:
    """Whether the monotonic clock is read for a timeout that has to expire although virtual time stands still."""
    frame = sys._getframe(1)
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    if frame.f_globals.get("__package__") == "multiprocessing":
        return True
    return not our_loop() and (is_standard(frame.f_code.co_filename) or asyncio._get_running_loop() is not None)


def _monotonic_ns() -> int:
    return int(real_monotonic() * 1e9) if _measures_a_real_wait() else _uptime_ns()


def true_time_ns() -> int:
    """The time without any client's skew."""
    return (EPOCH_S - UPTIME_S) * 10**9 + _uptime_ns() if Replacement.is_on else real_time_ns()


def _time_ns() -> int:
    if loop := our_loop():
        return loop.time_ns()
    return true_time_ns() + (active.loop.skews_ms.get(owner.get()[0], 0) * 10**6 if isinstance(active.loop, Loop) else 0)


def _sleep(seconds: float) -> None:
    if loop := our_loop():
        loop.sleep(seconds)
    else:
        _thread.awake_ns = _uptime_ns() + round(seconds * 1e9)
        real_sleep(seconds)


def _clock_gettime_ns(clock: int) -> int:
    if clock == time.CLOCK_REALTIME:
        return _time_ns()
    is_monotonic = any(clock == getattr(time, name, None) for name in _MONOTONIC_IDS)
    return _monotonic_ns() if is_monotonic else int(vars(time)["clock_gettime_ns"].real(clock))


def _in_seconds(read: Callable[..., int]) -> Callable[..., float]:
    return lambda *arguments: read(*arguments) / (active.loop or Loop).ns_per_s


def _with_default(name: str, position: int, now: Callable[[], object]) -> Replacement:
    """For a function of `time` whose argument at `position` is by default the present."""

    def virtual(*arguments: Any) -> Any:
        is_given = len(arguments) > position and arguments[position] is not None
        return replacement.real(*(arguments if is_given else (*arguments[:position], now())))

    replacement = replace(time, name, virtual)
    return replacement


def _replace_clocks() -> list[Replacement]:
    clocks: dict[str, Callable[..., int]] = {
        "time": _time_ns, "monotonic": _monotonic_ns, "perf_counter": _monotonic_ns, "clock_gettime": _clock_gettime_ns}
    return [
        *(replace(time, name, _in_seconds(read)) for name, read in clocks.items()),
        *(replace(time, f"{name}_ns", read) for name, read in clocks.items()),
        *(_with_default(name, 0, time.time) for name in ("gmtime", "localtime", "ctime")),
        _with_default("asctime", 0, lambda: time.localtime()),
        _with_default("strftime", 1, lambda: time.localtime()),
        replace(time, "sleep", _sleep),
    ]


def _replace_date_method(kind: type, name: str, virtual: Callable[..., Any]) -> None:
    real = vars(kind)[name]

    def method(cls: type, /, *arguments: Any, **options: Any) -> Any:
        return (virtual if Replacement.is_on or our_loop() else real)(cls, *arguments, **options)

    method.__name__ = method.__qualname__ = name
    set_in_builtin_class(kind, name, classmethod(method))


def _bound_date_methods() -> list[Replacement]:
    """Each `datetime.now` that was taken before this import is an object of its own."""
    return [
        Replacement(one, getattr(one.__self__, one.__name__))
        for one in gc.get_referrers(datetime.datetime, datetime.date)
        if isinstance(one, types.BuiltinMethodType) and one.__name__ in ("now", "utcnow", "today")
    ]


_replacements = _replace_clocks()
_replace_date_method(datetime.date, "today", lambda cls: cls.fromtimestamp(time.time()))
_replace_date_method(datetime.datetime, "now", lambda cls, tz=None: cls.fromtimestamp(time.time(), tz))
_replace_date_method(datetime.datetime, "utcnow", lambda cls: cls.now(datetime.timezone.utc).replace(tzinfo=None))
Replacement.is_on = os.environ.pop(RESTARTED, None) is not None


def simulate_clocks() -> list[Replacement]:
    """Makes the clocks and random numbers those of the active loop. Returns all that has been replaced."""
    urandom = replace(os, "urandom", lambda size: loop.entropy().randbytes(size) if (loop := our_loop()) else _real_urandom(size))
    vars(random)["_urandom"] = urandom
    seed = random.Random.seed

    def seed_from_run(self: random.Random, a: Any = None, version: int = 2) -> None:
        loop = active.loop if Replacement.is_on else our_loop()
        seed(self, loop.entropy().getrandbits(64) if a is None and loop else a, version)

    random.Random.seed = seed_from_run  # type: ignore[assignment]
    return [*_replacements, *_bound_date_methods(), urandom]


def seed_run(loop: Loop, seed: str) -> None:
    random.seed(seed)
    loop.random.seed(f"entropy {seed}")
