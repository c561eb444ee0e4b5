"""The user's own model, whose states the harness knows by their numbers."""

from __future__ import annotations

import pickle
from collections.abc import Callable
from typing import Any

from ._api_keys import with_byte_keys
from ._api_store import OpenStore, Table, with_bytes

_MAP_STEPS: dict[str, Callable[..., object]] = {
    "put": dict.__setitem__, "get": dict.get, "delete": lambda state, key: state.pop(key, None)}


def has_map(table: Table) -> bool:
    """Whether put, get and delete have a model beside the operations."""
    return bool(table.get("put") and table.get("get") and not table.get("model"))


class OwnModel:
    def __init__(self, store: OpenStore) -> None:
        self.store, self.table = store, store.table
        self.reference = self.table.get("reference")
        # Of a model: the pickled states. Of a reference: the state before each, and the call from there.
        self.states: list[Any] = []
        self.numbers: dict[bytes, int] = {}
        if self.reference:
            self.states.append(None)
        else:
            self.number_of(self.table.get("model", dict)())

    def number_of(self, state: object) -> int:
        pickled = pickle.dumps(state)
        if pickled not in self.numbers:
            self.numbers[pickled] = len(self.states)
            self.states.append(pickled)
        return self.numbers[pickled]

    def state_at(self, number: int) -> Any:
        if not self.reference:
            return pickle.loads(self.states[number])
        calls = []
        while number != 0:
            number, call = self.states[number]
            calls.append(call)
        reference = self.store.awaited(self.reference())
        for call in reversed(calls):
            self.apply(reference, call)
        return reference

    def steps(self, at: int, calls: list[list[Any]]) -> list[Any]:
        """For each of `calls` from the state `at` on: the next state, and the expected result."""
        state, steps = self.state_at(at), []
        for call in calls:
            expected = self.apply(state, call)
            if self.reference:
                self.states.append((at, call))
            at = len(self.states) - 1 if self.reference else self.number_of(state)
            steps.append([at, None if call[2] == "-" else self.store.encoder.value(expected)])
        return steps

    def apply(self, state: Any, call: list[Any]) -> object:
        verb, _, way = call[1].partition(".")
        name, arguments = way if verb == "operation" else verb, with_bytes(call[3])
        if self.store.encoder.has_byte_keys:
            arguments = with_byte_keys(self.table, call[1], arguments)
        if self.reference:
            return self.store.awaited((state[name] if type(state) is dict else getattr(state, name))(*arguments))
        return (self.table["operations"][name]["model"] if verb == "operation" else _MAP_STEPS[name])(state, *arguments)
