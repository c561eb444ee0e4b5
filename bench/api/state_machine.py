"""Hypothesis's stateful test of a dict, for so many seconds. It prints the store calls a second."""

import sys
import time
from importlib import import_module

hypothesis, stateful, strategies = (import_module("hypothesis" + part) for part in ("", ".stateful", ".strategies"))
KEYS = strategies.sampled_from("abcdefgh")
store: dict[str, str] = {}
model: dict[str, str] = {}
calls = [0]


def put(self: object, key: str, value: str) -> None:
    calls[0] += 1
    store[key] = model[key] = value


def get(self: object, key: str) -> None:
    calls[0] += 1
    assert store.get(key) == model.get(key)


def delete(self: object, key: str) -> None:
    calls[0] += 1
    assert store.pop(key, None) == model.pop(key, None)


machine = type("Machine", (stateful.RuleBasedStateMachine,), {
    "put": stateful.rule(key=KEYS, value=strategies.text())(put), "get": stateful.rule(key=KEYS)(get),
    "delete": stateful.rule(key=KEYS)(delete)})
settings = hypothesis.settings(max_examples=20, stateful_step_count=200, database=None, suppress_health_check=list(hypothesis.HealthCheck))
stateful.run_state_machine_as_test(machine, settings=settings)  # the first test builds tables of Unicode
calls[0] = 0
began = time.monotonic()
while time.monotonic() - began < float(sys.argv[1]):
    stateful.run_state_machine_as_test(machine, settings=settings)
print(round(calls[0] / (time.monotonic() - began)))
