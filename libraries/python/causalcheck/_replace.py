"""Replacing built-in functions, also where a default argument, a closure or an object has bound them already."""

from __future__ import annotations

import contextlib
import ctypes
import functools
import gc
import pkgutil
import types
from collections.abc import Callable, Iterable
from typing import Any

from ._world import is_standard, our_loop


class Replacement:
    """Calls `real` outside a simulation. Like a built-in function, it does not bind as a member of a class."""

    __slots__ = ("real", "virtual")
    is_on = False  # for all threads, and not only for those of the active loop

    def __init__(self, real: Any, virtual: Callable[..., Any]) -> None:
        self.real, self.virtual = real, virtual

    def __call__(self, *arguments: Any, **options: Any) -> Any:
        return (self.virtual if Replacement.is_on or our_loop() else self.real)(*arguments, **options)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)

    def __reduce__(self) -> tuple[Any, ...]:
        return pkgutil.resolve_name, (f"{self.real.__module__ or 'datetime'}:{self.real.__qualname__}",)


def replace(module: types.ModuleType, name: str, virtual: Callable[..., Any]) -> Replacement:
    replacement = Replacement(getattr(module, name), virtual)
    setattr(module, name, replacement)
    return replacement


def _note_change(kind: type) -> None:
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(kind))


def set_in_builtin_class(kind: type, name: str, member: object) -> None:
    """setattr for an immutable class. A subclass in its place would break pickle and `type(x) is datetime`."""
    gc.get_referents(vars(kind))[0][name] = member
    _note_change(kind)


def _rebind_in(holder: Any, ours: dict[int, Replacement]) -> bool:
    """False if `holder` is of a kind that cannot be changed."""
    if isinstance(holder, dict):
        if not ("__spec__" in holder and is_standard(holder.get("__file__") or "<built-in>")):
            holder.update({key: ours[id(one)] for key, one in holder.items() if id(one) in ours})
    elif isinstance(holder, list):
        holder[:] = [ours.get(id(one), one) for one in holder]
    elif isinstance(holder, functools.partial):
        state: Any = holder.__reduce__()[2]
        vars(functools.partial)["__setstate__"](holder, (ours.get(id(state[0]), state[0]), *state[1:]))
    elif type(holder) in (staticmethod, classmethod):
        vars(type(holder))["__init__"](holder, ours.get(id(holder.__func__), holder.__func__))
    elif isinstance(holder, types.CellType):
        holder.cell_contents = ours[id(holder.cell_contents)]
    else:
        _rebind_in(getattr(holder, "__dict__", {}), ours)
        for slot in (one for kind in type(holder).__mro__ for one in vars(kind).values()):
            if isinstance(slot, types.MemberDescriptorType):
                with contextlib.suppress(AttributeError, KeyError):  # it is empty, read-only, or holds something else
                    slot.__set__(holder, ours[id(slot.__get__(holder))])
        return not any(id(one) in ours for one in gc.get_referents(holder))
    return True


def rebind(replacements: Iterable[Replacement]) -> list[str]:
    """Points the references to the real functions, outside the standard modules, at their replacements.

    Returns a sentence for each kind of object that keeps a real one.
    """
    ours = {id(one.real): one for one in replacements}
    holders = gc.get_referrers(*(one.real for one in ours.values()))
    kept = set()
    for holder in holders:
        is_passive = type(holder) in (Replacement, tuple, set, types.FrameType)
        if not is_passive and not _rebind_in(holder, ours):
            name = next(one.__qualname__ for one in gc.get_referents(holder) if id(one) in ours)
            kept.add(f"an object of the class {type(holder).__name__} keeps the real {name}()")
    for outer in gc.get_referrers(*(one for one in holders if isinstance(one, (tuple, dict)))):
        if isinstance(outer, types.FunctionType) and outer.__defaults__:
            outer.__defaults__ = tuple(ours.get(id(one), one) for one in outer.__defaults__)
        elif isinstance(outer, type):
            _note_change(outer)
    return sorted(kept)
