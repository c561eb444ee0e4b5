"""The clocks and random numbers of a simulation. Clocks are replaced on import, and stay real until it begins."""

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
from ._world import RESTARTED, UPTIME_S, Loop, is_standard, owner, real_monotonic, real_sleep

_EPOCH_S = 1_767_225_600  # 2026: a date in the future would expire the user's data
_MONOTONIC_IDS = ("CLOCK_MONOTONIC", "CLOCK_MONOTONIC_RAW", "CLOCK_BOOTTIME")

real_time_ns = time.time_ns
_real_urandom = os.urandom
_entropy = random.Random(0)
_loop: Loop | None = None


class _OutsideThread(threading.local):
    """A thread outside the simulation reads the virtual clock too, but its sleeps are real."""

    awake_ns = 0  # the end of its last sleep, before which its clock never is


_thread = _OutsideThread()


def _our_loop() -> Loop | None:
    return _loop if _loop and _loop.is_ours() else None


def _uptime_ns() -> int:
    if loop := _our_loop():
        return loop.monotonic_ns()
    return max(_loop.monotonic_ns() if _loop else UPTIME_S * 10**9, _thread.awake_ns)


def _measures_a_real_wait() -> bool:
    """Whether the monotonic clock is read for a timeout that has to expire although virtual time stands still."""
    frame = sys._getframe(1)
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    if frame.f_globals.get("__package__") == "multiprocessing":
        return True
    return not _our_loop() and (is_standard(frame.f_code.co_filename) or asyncio._get_running_loop() is not None)


def _monotonic_ns() -> int:
    return int(real_monotonic() * 1e9) if _measures_a_real_wait() else _uptime_ns()


def true_time_ns() -> int:
    """The time without any client's skew."""
    return (_EPOCH_S - UPTIME_S) * 10**9 + _uptime_ns() if Replacement.is_on else real_time_ns()


def _time_ns() -> int:
    return true_time_ns() + (_loop.skews_ms.get(owner.get()[0], 0) * 10**6 if _loop else 0)


def _sleep(seconds: float) -> None:
    if loop := _our_loop():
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
    return lambda *arguments: read(*arguments) / 1e9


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
        return (virtual if Replacement.is_on else real)(cls, *arguments, **options)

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


def simulate_clocks(loop: Loop) -> list[Replacement]:
    """Makes the clocks and random numbers those of `loop`. Returns all that has been replaced."""
    global _loop
    _loop, Replacement.is_on = loop, True
    urandom = replace(os, "urandom", lambda size: _entropy.randbytes(size) if loop.is_ours() else _real_urandom(size))
    vars(random)["_urandom"] = urandom
    seed = random.Random.seed

    def seed_from_run(self: random.Random, a: Any = None, version: int = 2) -> None:
        seed(self, _entropy.getrandbits(64) if a is None else a, version)

    random.Random.seed = seed_from_run  # type: ignore[assignment]
    return [*_replacements, *_bound_date_methods(), urandom]


def seed_run(seed: str) -> None:
    random.seed(seed)
    _entropy.seed(f"entropy {seed}")
