"""The results of a store whose contract has stable_results."""

from __future__ import annotations

import json
import threading
from collections import deque
from collections.abc import Callable

# A result is read again after each of the next few calls, and then at doubling ages.
_AGES = frozenset({1, 2, 3, 4, 8, 16, 32, 64})
_TEXT_MAX = 80


class _Kept:
    def __init__(self, method: str, read: Callable[[], object], was: object) -> None:
        self.method, self.read, self.was = method, read, was
        self.age = 0


def _brief(result: object) -> str:
    text = json.dumps(result)
    return text if len(text) <= _TEXT_MAX else text[:_TEXT_MAX] + "..."


class KeptResults:
    def __init__(self) -> None:
        self.kept: deque[_Kept] = deque()
        self.lock = threading.Lock()

    def keep(self, method: str, result: object, read: Callable[[], object]) -> None:
        """`result` is as the protocol has it, and `read` encodes it again."""
        with self.lock:
            self.kept.append(_Kept(method, read, result))

    def check(self) -> None:
        """After each call. Raises AssertionError if an earlier result has changed."""
        with self.lock:
            while self.kept and self.kept[0].age > max(_AGES):
                self.kept.popleft()
            for one in self.kept:
                one.age += 1
                try:
                    now = one.read() if one.age - 1 in _AGES else one.was
                except ValueError as error:  # a memoryview that has been released
                    now = str(error)
                if now != one.was:
                    self.kept.clear()
                    raise AssertionError(f"an earlier result of {one.method} has changed from {_brief(one.was)} to {_brief(now)}")
