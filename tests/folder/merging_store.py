"""A log that is merged into a base file after 300 records. Each word of the command line plants a bug."""

import contextlib
import json
import os
import sys
import zlib

from causalcheck.api import serve


def overlooked(bug):
    return contextlib.suppress(*[OSError] * (bug in sys.argv))


def line_of(row):
    text = json.dumps(row).encode()
    return b"%08x%s\n" % (zlib.crc32(text), text)


class Store:
    def __init__(self, folder):
        self.folder, self.rows, self.is_broken = folder, {}, False
        self.directory = os.open(folder, os.O_RDONLY)
        for line in self.lines("base"):
            self.rows.update([json.loads(line[8:])])
        kept = []
        for line in (lines := self.lines("log")):
            if line[:8] != b"%08x" % zlib.crc32(line[8:-1]):
                break
            kept.append(line)
            self.rows.update([json.loads(line[8:])])
        self.records = len(kept)
        # An earlier sync may have failed, so the log is written again.
        self.replace("log", b"".join(kept), "repair" if kept != lines else "copy")
        self.log = os.open(f"{folder}/log", os.O_WRONLY | os.O_APPEND)

    def lines(self, name):
        if not os.path.exists(f"{self.folder}/{name}"):
            return []
        with open(f"{self.folder}/{name}", "rb") as file:
            return file.readlines()

    def replace(self, name, data, why):
        file = os.open(f"{self.folder}/next.{why}", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        with overlooked(f"{why}-write"):
            while data:
                data = data[os.write(file, data):]
        with overlooked(f"{why}-sync"):
            os.fsync(file)
        os.close(file)
        os.rename(f"{self.folder}/next.{why}", f"{self.folder}/{name}")
        os.fsync(self.directory)

    def merge(self, why):
        rows = list(self.rows.items())[why == "merge" and "merge-skips" in sys.argv:]
        self.replace("base", b"".join(map(line_of, rows)), why)
        self.replace("log", b"", "empty")
        self.records = 0
        with overlooked("stale-log"):
            self.log = os.open(f"{self.folder}/log", os.O_WRONLY | os.O_APPEND)

    @contextlib.contextmanager
    def writing(self):
        if self.is_broken:
            raise OSError(5, "an earlier write has failed")
        self.is_broken = True
        yield
        self.is_broken = False

    def put(self, key, value):
        with self.writing():
            line = line_of([key, value])
            first, middle, last = line[:4], line[4:8], line[8:]
            written = os.write(self.log, first)
            with overlooked("middle-write"):
                written += len(middle)
                written += sum(map(os.write, [self.log], [middle])) - len(middle)  # deeper in the stack
            if written + os.write(self.log, last) < len(line):
                raise OSError(28, "a short write")
            os.fsync(self.log)
            self.rows[key] = value
            self.records += 1
            if self.records >= 300:
                self.merge("merge")

    def maintain(self):
        with self.writing():
            self.merge("checkpoint")


def make(env):
    store = Store(env.folder)
    table = {"put": store.put, "get": store.rows.get, "contract": {"keys": ["plain"]}}
    return table | ({"maintain": store.maintain} if "maintains" in sys.argv else {})


serve(make, folder=True)
