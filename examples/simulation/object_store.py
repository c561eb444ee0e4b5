#!/usr/bin/env python3
"""A key-value store over S3 with a cache in front, under deterministic simulation.

    PYTHONPATH=libraries/python causalcheck fuzz 'exec:python3 examples/simulation/object_store.py' --faults heavy

It is correct. An argument plants one of three bugs:

    stale-fill       a read fills the cache with a value that a write has replaced meanwhile
    check-then-put   compare-and-set compares first, and then writes without a condition
    blind-retry      compare-and-set is repeated after a lost response, and takes its own write for another client's
"""

from __future__ import annotations

import asyncio
import random
import sys
from collections import Counter

from causalcheck.simulation import S3Response, SimulatedS3, simulate

BUG = sys.argv[1] if len(sys.argv) > 1 else ""


class Store:
    def __init__(self, s3: SimulatedS3) -> None:
        self.s3 = s3
        self.cache: dict[str, str | None] = {}
        self.writes_begun: Counter[str] = Counter()
        self.writes_open: Counter[str] = Counter()

    async def send(self, method: str, key: str, headers: dict[str, str], value: str = "", tries: int = 1) -> S3Response:
        while True:
            try:
                response = await self.s3.request(method, f"{self.s3.endpoint}/bucket/{key}", headers, value.encode())
                if response.status in (200, 404, 412):
                    return response
                raise ConnectionError(f"status {response.status}")
            except ConnectionError:
                if (tries := tries - 1) == 0:
                    raise
            await asyncio.sleep(random.uniform(0.01, 0.05))

    async def write(self, key: str, value: str, condition: dict[str, str], tries: int = 1) -> bool:
        self.cache.pop(key, None)
        self.writes_begun[key] += 1
        self.writes_open[key] += 1
        response = await self.send("PUT", key, condition, value, tries)
        self.writes_open[key] -= 1  # not after an error: that write may still land
        self.cache.pop(key, None)
        return response.status == 200

    async def put(self, key: str, value: str) -> None:
        await self.write(key, value, {})

    async def get(self, key: str) -> str | None:
        if key in self.cache:
            return self.cache[key]
        begun, was_quiet = self.writes_begun[key], self.writes_open[key] == 0
        response = await self.send("GET", key, {}, tries=5)
        value = response.body.decode() if response.status == 200 else None
        if (was_quiet and self.writes_begun[key] == begun) or BUG == "stale-fill":
            self.cache[key] = value
        return value

    async def put_if(self, key: str, value: str, expected: str | None) -> bool:
        found = await self.send("GET", key, {}, tries=5)
        if (found.body.decode() if found.status == 200 else None) != expected:
            return False
        condition = {"if-none-match": "*"} if expected is None else {"if-match": found.headers["etag"]}
        return await self.write(key, value, {} if BUG == "check-then-put" else condition, 3 if BUG == "blind-retry" else 1)


if __name__ == "__main__":
    simulate(lambda: Store(SimulatedS3()))
