"""The user's own model or reference. docs/spec/table-protocol.md has the request `model`."""

from __future__ import annotations

import pickle
from collections.abc import Callable
from typing import Any, ClassVar

from . import Rejected
from ._api_keys import with_byte_keys
from ._api_store import OpenStore, as_steps, blocking, function_of, with_bytes

_MAP_STEPS: dict[str, Callable[..., object]] = {
    "put": dict.__setitem__, "get": dict.get, "delete": lambda state, key: state.pop(key, None), "has": dict.__contains__,
    "remove": lambda state, key: state.pop(key, state) is not state, "clear": dict.clear, "size": len, "keys": list,
    "values": dict.values, "entries": dict.items}


class Choices:
    """Of the call that a model is making."""

    given: ClassVar[list[int]] = []  # by the harness
    counts: ClassVar[list[int]] = []  # that it has asked with

    @classmethod
    def choose(cls, count: int) -> int:
        cls.counts.append(count)
        return cls.given[len(cls.counts) - 1] if len(cls.counts) <= len(cls.given) else 0


class OwnModel:
    def __init__(self, store: OpenStore) -> None:
        self.store, self.table = store, store.table
        self.reference: Any = None
        self.states: list[bytes] = []  # of a model, by their numbers
        self.numbers: dict[bytes, int] = {}
        if not self.table.get("reference"):
            self.number_of(self.table.get("model", dict)())

    def number_of(self, state: object) -> int:
        pickled = pickle.dumps(state)
        if pickled not in self.numbers:
            self.numbers[pickled] = len(self.states)
            self.states.append(pickled)
        return self.numbers[pickled]

    def begin(self) -> None:
        self.close()
        if self.table.get("reference"):
            self.reference = self.store.awaited(self.table["reference"]())

    def close(self) -> None:
        reference, self.reference = self.reference, None
        blocking(self.store.close_of(reference))

    def verbs(self, methods: list[str]) -> list[str]:
        """Those of `methods` that it has too."""
        self.begin()
        has_map = self.table.get("put") and self.table.get("get") and not self.table.get("model")
        own = self.reference if self.reference is not None else _MAP_STEPS if has_map else {}
        return [verb for verb in dict.fromkeys(method.partition(".")[0] for method in methods) if callable(function_of(own, verb))]

    def steps(self, at: int, calls: list[list[Any]], chosen: list[list[int]]) -> list[Any]:
        """A step for each of `calls`, from the state `at` on."""
        if at == 0:
            self.begin()
        steps, is_model = [], self.reference is None
        for i, call in enumerate(calls):
            state = pickle.loads(self.states[at]) if is_model else self.reference
            Choices.given, Choices.counts = chosen[i], []
            try:
                expected = self.apply(state, *call[1:4])
                at = self.number_of(state) if is_model else 1
                steps.append([at, expected, Choices.counts, False])
            except Rejected:
                at = at if is_model else 1
                steps.append([at, None, Choices.counts, True])
        return steps

    def apply(self, state: Any, method: str, returns: str, given: list[Any]) -> object:
        verb, _, way = method.partition(".")
        arguments = with_bytes(given)
        if self.store.encoder.has_byte_keys:
            arguments = with_byte_keys(self.table, method, arguments)
        if verb in ("batch", "transact"):
            arguments = [as_steps(arguments[0])]
        if self.reference is None:
            result = (self.table["operations"][way]["model"] if verb == "operation" else _MAP_STEPS[verb])(state, *arguments)
        elif verb != "operation":
            result = function_of(state, verb)(*arguments)
        else:
            result = ((function_of(state, method) or state[way]) if type(state) is dict else getattr(state, way))(*arguments)
        return self.store.encoder.result(method, returns, self.store.awaited(result), arguments)
