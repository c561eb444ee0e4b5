"""A log whose first line is written in place, so that a crash in its first open leaves a store that does not open.

With the argument `rewrites`, `maintain` has the same bug, and then loses a store that has data.
"""

import json
import os
import sys

from causalcheck.api import serve


def make(env):
    path = f"{env.folder}/log"

    def write(mode, *lines):
        with open(path, mode) as file:
            file.write("".join(json.dumps(line) + "\n" for line in lines))

    if not os.path.exists(path):
        write("w", "magic")
    with open(path) as file:
        lines = [json.loads(line) for line in file if line.endswith("\n")]
    if lines[:1] != ["magic"]:
        raise ValueError("bad magic")
    rows = dict(lines[1:])

    def put(key, value):
        write("a", [key, value])
        rows[key] = value

    def maintain():
        if "rewrites" in sys.argv and rows:
            write("w", "magic", *rows.items())

    return {"put": put, "get": rows.get, "maintain": maintain, "contract": {"keys": ["plain"]}}


serve(make, folder=True)
