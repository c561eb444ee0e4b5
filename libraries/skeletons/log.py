#!/usr/bin/env python3
"""An adapter for `causalcheck fuzz 'exec:python3 @name@_adapter.py'`. Let its methods talk to your store.

An exception means that nobody knows whether the call happened. Where it certainly did not, raise causalcheck.Rejected.
One call is made after another: `serve` in causalcheck/__init__.py says how to let them overlap.
"""

from __future__ import annotations

import causalcheck


class Store:
    def __init__(self) -> None:
        self.logs: dict[str, list[str]] = {}

    def commit(self, topic: str, message: str) -> int:
        """Returns the place of the message in its topic, counted from 0."""
        log = self.logs.setdefault(topic, [])
        log.append(message)
        return len(log) - 1

    def read(self, topic: str) -> list[str]:
        return self.logs.get(topic, [])

    # Add those that your store has. If commit cannot return a place, declare slots="none" below.
    # subscribe(topic, handler)    calls handler(message) for every message, from the first one on
    # reopen()                     closes the store cleanly and opens it again
    # maintain()                   compacts or vacuums


if __name__ == "__main__":
    causalcheck.serve(Store(), retries="none")  # no message enters a log twice
