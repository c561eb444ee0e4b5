"""The store of points.js, on threads, simulated or as nodes."""

import os
import sys
import threading

from causalcheck.api import Rejected, serve

HOST = sys.argv[1]


def verbs(points, rows):
    lock = threading.Lock()

    def put(key, value):
        with lock:
            points.sometimes("overwrites", key in rows)
            fails = points.buggify("write fails")
            if not fails or os.environ.get("BUG"):
                rows[key] = value
        if fails:
            raise Rejected("the disk is full")

    return {"put": put, "get": rows.get, "contract": {"consistency": "linearizable", "keys": ["plain"], "evicts": False}}


def make(env):
    rows = {}
    return env.nodes(3, lambda node: verbs(node, rows)) if HOST == "network" else verbs(env, rows)


serve(make, disposable=True, threads=HOST == "threads", simulate=HOST == "simulated")
