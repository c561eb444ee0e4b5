"""Stores with a planted bug, for scripts/shrinking. The argument names one. With `fixed` after it, the bug is gone."""

import json
import os
import pathlib
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "libraries/python"))
import causalcheck

IS_FIXED = sys.argv[2:] == ["fixed"]


class Tombstone:
    """A table of two keys becomes a segment. Of three segments the newer two merge, and drop their deletes."""

    def __init__(self):
        self.table, self.segments = {}, []

    def put(self, key, value):
        self.table[key] = value
        if len(self.table) == 2:
            self.table, self.segments = {}, [self.table, *self.segments]
        if len(self.segments) == 3:
            merged = self.segments[1] | self.segments[0]
            self.segments[:2] = [{name: kept for name, kept in merged.items() if kept is not None or IS_FIXED}]

    def delete(self, key):
        self.put(key, None)

    def get(self, key):
        return next((level[key] for level in [self.table, *self.segments] if key in level), None)


class Race:
    """A get fills the cache with what it read before a put."""

    def __init__(self):
        self.rows, self.cache, self.lock = {}, {}, threading.Lock()

    def put(self, key, value):
        with self.lock:
            self.rows[key] = value
            self.cache.pop(key, None)

    def get(self, key):
        with self.lock:
            if key in self.cache:
                return self.cache[key]
            row = self.rows.get(key)
        time.sleep(0.0005)
        with self.lock:
            if not IS_FIXED or self.rows.get(key) == row:
                self.cache[key] = row
        return row


class PowerLoss:
    """Every fourth put rewrites the log, and does not sync the new file before it renames it."""

    def __init__(self, folder):
        self.log, self.puts = pathlib.Path(folder, "log"), 0
        lines = self.log.read_bytes().split(b"\n")[:-1] if self.log.exists() else []
        self.rows = {}
        for line in lines:
            if line.endswith(b"]") and b"\0" not in line:
                self.rows.update([json.loads(line)])

    def write(self, path, mode, rows, syncs):
        with path.open(mode) as file:
            file.write("".join(f"\n{json.dumps(row)}\n" for row in rows))
            file.flush()
            if syncs:
                os.fsync(file.fileno())

    def put(self, key, value):
        self.rows[key] = value
        self.puts += 1
        if self.puts % 4 == 0:
            self.write(self.log.with_suffix(".new"), "w", self.rows.items(), IS_FIXED)
            self.log.with_suffix(".new").replace(self.log)
        else:
            self.write(self.log, "a", [(key, value)], True)
        folder = os.open(self.log.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def get(self, key):
        return self.rows.get(key)


if sys.argv[1] == "power-loss":
    causalcheck.serve_folder(PowerLoss)
else:
    causalcheck.serve({"tombstone": Tombstone, "race": Race}[sys.argv[1]], threads=sys.argv[1] == "race")
