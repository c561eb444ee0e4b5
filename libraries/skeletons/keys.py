#!/usr/bin/env python3
"""An adapter for `causalcheck fuzz 'exec:python3 @name@_adapter.py'`. Let its methods talk to your store.

An exception means that nobody knows whether the call happened. Where it certainly did not, raise causalcheck.Rejected.
Where a read meets damaged data, raise causalcheck.Undecodable.
One call is made after another: `serve` in causalcheck/__init__.py says how to let them overlap.
"""

from __future__ import annotations

import causalcheck


class Store:
    def __init__(self) -> None:
        self.values: dict[str, str] = {}

    def put(self, key: str, value: str) -> None:
        self.values[key] = value

    def get(self, key: str) -> str | None:
        return self.values.get(key)

    def delete(self, key: str) -> None:
        self.values.pop(key, None)

    # Add those that your store has. Each finds bugs that the others miss.
    # put_if(key, value, expected)    compare-and-set
    # get_many(keys)                  one value for each key
    # list(prefix)                    keys, or (key, value) pairs
    # transact(steps)                 several gets, puts and deletes as one transaction
    # put_expiring(key, value, ms)    a put with a time to live
    # subscribe(key, handler)         calls handler(value) for each change of the key
    # reopen()                        closes the store cleanly and opens it again
    # maintain()                      compacts or vacuums


if __name__ == "__main__":
    causalcheck.serve(Store(), scope="all")  # causal order holds across keys
