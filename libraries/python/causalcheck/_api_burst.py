"""Makes the calls of a burst, with a thread for each client (docs/spec/table-protocol.md#bursts)."""

from __future__ import annotations

import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from . import _Json

Problem = tuple[object, ...]

# By default a thread keeps the interpreter for 5 ms, which is longer than most bursts.
_SWITCH_INTERVAL_S = 1e-6
# A client that is so many calls ahead of the list yields, but only a few times: it should also meet the middle of a long call.
_LEAD_MAX = 32
_YIELDS_MAX = 4


def burst(calls: list[list[Any]], make: Callable[[list[Any]], tuple[Any, Problem]], is_late: Callable[[], bool]) -> _Json:
    """`make` returns the result of a call and its problem, which may be empty."""
    results: list[Any] = [None] * len(calls)
    problems: list[Any] = []
    order: list[int] = []
    loops: dict[str, list[int]] = {}
    for i, call in enumerate(calls):
        loops.setdefault(call[0], []).append(i)
    all_ready = threading.Barrier(len(loops))

    def work(own: list[int]) -> None:
        all_ready.wait()
        for i in own:
            for _ in range(_YIELDS_MAX):
                if i > len(order) // 2 + _LEAD_MAX:
                    time.sleep(0)
            order.append(i + 1)
            results[i], problem = make(calls[i])
            order.append(-i - 1)
            if problem:
                problems.append([i, *problem])
            if is_late() or problem[:1] in (("threw",), ("failed",)):
                break

    threads = [threading.Thread(target=work, args=(own,), daemon=True) for own in loops.values()]
    interval = sys.getswitchinterval()
    sys.setswitchinterval(_SWITCH_INTERVAL_S)
    try:
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    finally:
        sys.setswitchinterval(interval)
    return {"results": results, "problems": problems, "order": order}
