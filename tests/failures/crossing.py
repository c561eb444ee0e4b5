"""Finds each planted bug of fixtures/kept, keeps its failure, and replays that after each harmless change of the store.

It fails unless 95 % of those replays break, and every store without the bug passes.
"""

import argparse
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile
from typing import Any, NamedTuple

from tests.program import SOURCE


class Store(NamedTuple):
    flags: str
    bugs: str
    changes: str


STORES = {
    "ledger": Store("--faults crash,power-loss --events 12",
                    "log-not-synced snapshot-not-synced overwrites unlinks-first empties-log-first trusts-torn-tail",
                    "log-file split-write other-names"),
    "broadcast": Store("", "ignores-causes skips-gaps no-tie-break applies-twice never-resends rows-not-kept clock-not-kept "
                       "waiting-not-kept outbox-not-kept", "later-send other-timeout fourth-node"),
}


def result(program: str, folder: str, arguments: str, bug: str = "", change: str = "") -> Any:
    done = subprocess.run([program, *shlex.split(arguments), "--json"], cwd=folder, env=os.environ | {"BUG": bug, "CHANGE": change},
                          capture_output=True, text=True, check=False)
    if done.returncode > 2:
        sys.exit(f"causalcheck {arguments}\n{done.stderr}")
    return json.loads(done.stdout)


def cross(program: str, name: str, bug: str, seed: int) -> list[tuple[str, bool]]:
    """For each change: how the bug was caught, and whether the fixed store passes."""
    backend = shlex.quote("exec:node " + shlex.quote(f"{SOURCE}/fixtures/kept/{name}.js"))
    cells = []
    with tempfile.TemporaryDirectory() as folder:
        fuzz = f"fuzz {backend} {STORES[name].flags} --seed {seed} --runs 5000 --jobs 1 --shrink-time 10m --confirm-time 0 --corpus kept"
        if result(program, folder, fuzz, bug)["verdict"] != "breaks":
            sys.exit(f"{bug} was not found")
        replay = f"replay kept/{min(pathlib.Path(folder).glob('kept/*.json')).name}"
        for change in STORES[name].changes.split():
            broken = result(program, folder, replay, bug, change)
            is_exact = broken["replay"]["same_violation"] + broken["replay"]["other_violation"] > 0
            how = "MISSED" if broken["verdict"] != "breaks" else "exact" if is_exact else "varied"
            passes = result(program, folder, replay, change=change)["replay"]["passed"]
            print(f"{name:10} {bug:20} {change:14} {how}{'' if passes else ', THE FIXED STORE FAILS'}", flush=True)
            cells.append((how, passes))
    return cells


def main() -> bool:
    parser = argparse.ArgumentParser(prog="scripts/kept-failures", description=__doc__)
    parser.add_argument("--program", type=os.path.abspath, default=str(SOURCE / "build/release/causalcheck"))
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--store", choices=STORES)
    asked = parser.parse_args()
    cells = [cell for name, store in STORES.items() if asked.store in (None, name)
             for bug in store.bugs.split() for cell in cross(asked.program, name, bug, asked.seed)]
    hows, passed = [how for how, _ in cells], sum(passes for _, passes in cells)
    caught = len(cells) - hows.count("MISSED")
    print(f"{caught} of {len(cells)} stay caught, {hows.count('exact')} by the exact plan; {passed} fixed stores pass")
    return caught >= 0.95 * len(cells) and passed == len(cells)


if __name__ == "__main__":
    sys.exit(not main())
