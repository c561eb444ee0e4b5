#!/usr/bin/env python3
"""An adapter for `causalcheck fuzz 'exec:python3 @name@_adapter.py' --faults heavy`, under deterministic simulation.

Timers, clocks and random numbers are virtual. causalcheck/__init__.py lists the other methods that a store may have.
"""

from __future__ import annotations

from typing import Any

from causalcheck.simulation import gated, simulate


class Store:
    """Replace this class with your own code. An exception means that nobody knows whether the call happened."""

    def __init__(self, table: Any) -> None:
        self.table = table

    async def put(self, key: str, value: str) -> None:
        await self.table.set(key, value)

    async def get(self, key: str) -> str | None:
        value: str | None = await self.table.get(key)
        return value


class Table:
    """What lies below your code."""

    def __init__(self) -> None:
        self.values: dict[str, str] = {}

    async def set(self, key: str, value: str) -> None:
        self.values[key] = value

    async def get(self, key: str) -> str | None:
        return self.values.get(key)


if __name__ == "__main__":
    # The function is called for each run. The schedule orders the gated calls, and faults strike them.
    simulate(lambda: Store(gated(Table(), reads=["get"], writes=["set"])))
