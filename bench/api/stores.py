"""Widely used stores with their whole API. The first argument names one; scripts/whole-api installs them."""

from __future__ import annotations

import sys
from importlib import import_module
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "libraries/python"))
from causalcheck.api import Environment, from_mapping, serve


def of_cachetools(env: Environment) -> dict[str, Any]:
    size = env.draw("maxsize", [5000, 2, 5])
    kind = env.draw("kind", ["LRUCache", "LFUCache", "FIFOCache", "RRCache"])
    eviction = {"LRUCache": "lru", "FIFOCache": "fifo"}.get(kind)
    return from_mapping(getattr(import_module("cachetools"), kind)(size), capacity=size, eviction=eviction, values="json")


def of_diskcache(env: Environment) -> dict[str, Any]:
    cache = import_module("diskcache").Cache(env.folder, disk_min_file_size=env.draw("disk_min_file_size", [32768, 100]))
    return {**from_mapping(cache, values="json", persistent=True), "put_if_absent": cache.add, "increment": cache.incr,
            "put_expiring": lambda key, value, ms: cache.set(key, value, ms / 1000),
            "expire": lambda key, ms: cache.touch(key, ms / 1000), "maintain": cache.expire}


def of_sqlitedict(env: Environment) -> dict[str, Any]:
    return from_mapping(import_module("sqlitedict").SqliteDict(env.folder + "/db", autocommit=True), values="json", persistent=True)


def of_sortedcontainers(env: Environment) -> dict[str, Any]:
    data = import_module("sortedcontainers").SortedDict()

    def scan(bounds: dict[str, Any]) -> list[str]:
        keys = data.irange(bounds.get("gte", bounds.get("gt")), bounds.get("lte", bounds.get("lt")),
                           ("gt" not in bounds, "lt" not in bounds), bounds.get("reverse", False))
        return list(keys)[:bounds.get("limit")]

    return {**from_mapping(data, values="json", sorted=True), "scan": scan}


STORES = {"dict": lambda env: from_mapping({}, values="json"), "cachetools": of_cachetools, "diskcache": of_diskcache,
          "sqlitedict": of_sqlitedict, "sortedcontainers": of_sortedcontainers}
serve(STORES[sys.argv[1]], disposable=True, clock=sys.argv[1] == "diskcache")
