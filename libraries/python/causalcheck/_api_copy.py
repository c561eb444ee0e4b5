"""Copies and prints the messages of a network. `copy.deepcopy` would take most of a run's time."""

from __future__ import annotations

import copy
import enum
import re
import types
from collections.abc import Callable
from functools import lru_cache
from typing import Any

_IMMUTABLE = frozenset({type(None), bool, int, float, str, bytes})


def copy_of(value: Any, what: str) -> Any:
    """A deep copy, in which parts that `value` shares may be separate. `what` names it in an error."""
    try:
        try:
            return _copy(value)
        except RecursionError:  # it has a cycle
            return copy.deepcopy(value)
    except (TypeError, RecursionError, copy.Error) as error:
        raise TypeError(f"{what} has to be data that can be copied: {error}") from None


def _copy(value: Any) -> Any:
    kind: Any = type(value)
    if kind is dict:
        copied = value.copy()
        for key, item in value.items():
            if type(item) not in _IMMUTABLE:
                copied[key] = _copy(item)
        return copied
    if kind is list or kind is tuple:
        for item in value:
            if type(item) is tuple:  # such as the entries of a log, which are shared if they cannot change
                for part in item:
                    if type(part) not in _IMMUTABLE:
                        return kind(map(_copy, value))
            elif type(item) not in _IMMUTABLE:
                return kind([item if type(item) in _IMMUTABLE else _copy(item) for item in value])
        return value[:]
    return value if kind in _IMMUTABLE else _copier_of(kind)(value)


@lru_cache(maxsize=256)
def _copier_of(kind: Any) -> Callable[[Any], Any]:
    if kind is set or kind is frozenset:
        return lambda value: kind(map(_copy, value))
    if issubclass(kind, enum.Enum):
        return lambda value: value
    if hasattr(kind, "__deepcopy__"):
        return copy.deepcopy
    if issubclass(kind, tuple) and hasattr(kind, "_make") and not kind.__dictoffset__:
        return lambda value: tuple.__new__(kind, map(_copy, value))
    if hasattr(kind, "__dataclass_fields__") and kind.__new__ is object.__new__:
        return _dataclass_copier(kind)
    return copy.deepcopy


def _dataclass_copier(kind: type) -> Callable[[Any], Any]:
    """It bypasses `__init__` and `__setattr__`, so frozen classes work too."""
    slots = [one for base in kind.__mro__ for one in vars(base).values() if isinstance(one, types.MemberDescriptorType)]
    has_dict = kind.__dictoffset__ != 0

    def copier(value: Any) -> Any:
        copied: Any = object.__new__(kind)
        if has_dict:
            copied.__dict__.update(_copy(value.__dict__))
        for slot in slots:
            if hasattr(value, slot.__name__):
                slot.__set__(copied, _copy(slot.__get__(value)))
        return copied

    return copier


def text_of(message: Any) -> str:
    """Without addresses, which differ between replays. It never raises: only a traced run calls it, and that has to repeat the others."""
    kind: Any = type(message)
    try:
        if kind.__repr__ is object.__repr__ and hasattr(message, "__dict__"):
            text = f"{kind.__name__}({', '.join(f'{name}={one!r}' for name, one in vars(message).items())})"
        else:
            text = repr(message)
    except Exception:
        return str(kind.__name__)
    return re.sub(" at 0x[0-9a-fA-F]+>", ">", text).replace(kind.__qualname__, kind.__name__)
