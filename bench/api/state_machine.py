"""Hypothesis's stateful test of `dict` or `sqlite`, for so many seconds. It prints the store calls a processor second."""

import sys
import tempfile
import time
from importlib import import_module
from typing import Any

from tables import dict_table, sqlite_table

hypothesis, stateful, strategies = (import_module("hypothesis" + part) for part in ("", ".stateful", ".strategies"))
KEYS = strategies.sampled_from("abcdefgh")
calls = [0]


def begin(self: Any) -> None:
    self.folder = tempfile.TemporaryDirectory() if sys.argv[1] == "sqlite" else None
    self.store = sqlite_table(self.folder.name) if self.folder else dict_table()
    self.model = {}


def teardown(self: Any) -> None:
    if hasattr(self, "store"):
        self.store["close"]()
        if self.folder:
            self.folder.cleanup()


def put(self: Any, key: str, value: str) -> None:
    calls[0] += 1
    self.store["put"](key, value)
    self.model[key] = value


def get(self: Any, key: str) -> None:
    calls[0] += 1
    assert self.store["get"](key) == self.model.get(key)


def delete(self: Any, key: str) -> None:
    calls[0] += 1
    self.store["delete"](key)
    self.model.pop(key, None)


machine = type("Machine", (stateful.RuleBasedStateMachine,), {
    "begin": stateful.initialize()(begin), "teardown": teardown,
    "put": stateful.rule(key=KEYS, value=strategies.text())(put), "get": stateful.rule(key=KEYS)(get),
    "delete": stateful.rule(key=KEYS)(delete)})
settings = hypothesis.settings(max_examples=20, stateful_step_count=200, database=None, suppress_health_check=list(hypothesis.HealthCheck))
stateful.run_state_machine_as_test(machine, settings=settings)  # the first test builds tables of Unicode
calls[0] = 0
began, used = time.monotonic(), time.process_time()
while time.monotonic() - began < float(sys.argv[2]):
    stateful.run_state_machine_as_test(machine, settings=settings)
print(round(calls[0] / (time.process_time() - used)))
