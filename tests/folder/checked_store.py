"""A log without checksums, which `maintain` moves into a table file that has one: python3 checked_store.py PATTERN [swallows]."""

import json
import os
import sys
import zlib
from pathlib import Path

from causalcheck.api import serve


def make(env):
    log, table, values = Path(env.folder, "log"), Path(env.folder, "1.sst"), {}

    def maintain():
        text = json.dumps(values).encode()
        table.write_bytes(b"%08x%s" % (zlib.crc32(text), text))
        log.write_bytes(b"")

    def put(key, value):
        with log.open("a") as file:
            print(json.dumps([key, value]), file=file)
        values[key] = value

    if not os.listdir(env.folder):
        maintain()
    content = table.read_bytes()
    if content[:8] == b"%08x" % zlib.crc32(content[8:]) and content[8:]:
        values |= json.loads(content[8:])
    elif "swallows" not in sys.argv:
        raise ValueError("the table is damaged")
    if log.exists():
        values.update(map(json.loads, log.read_bytes().split(b"\n")[:-1]))
    return {"put": put, "get": values.get, "maintain": maintain, "close": lambda: None,
            "contract": {"keys": ["plain"], "detects_corruption": [sys.argv[1]]}}


serve(make, folder=True)
