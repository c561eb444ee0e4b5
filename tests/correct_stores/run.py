"""Runs default tests of correct stores on a busy machine: new seeds, the default budget, and four tests on each core. None may fail."""

import argparse
import concurrent.futures
import fnmatch
import json
import os
import pathlib
import queue
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from typing import NamedTuple

from tests.compiled import built
from tests.program import SOURCE

HERE = SOURCE / "tests/correct_stores"
BUILD = SOURCE / "build/release"
OUT = SOURCE / "build/correct-stores"
TESTS_PER_CORE = 4
TIMEOUT = "15m"
TREE = "put get delete has putIf increment batch scan count size clear deleteRange snapshot cursor way option"
LOG = "put get delete batch sync begin"

# Returns the shell command of a test, and builds its program if needed. The command gets its faults in CAUSALCHECK_FAULTS.
Command = Callable[[], str]


class Store(NamedTuple):
    name: str
    faults: str  # the settings that its tests take in turn
    command: Command


def node_test(name: str) -> Command:
    return lambda: f"env CORRECT_STORE={name} node --test stores.mjs"


def pytest_test(name: str) -> Command:
    return lambda: f"pytest -q stores.py::test_{name}"


def google_test(name: str) -> Command:
    return lambda: shlex.join([str(BUILD / "tests/correct_stores/correct_stores"), f"--gtest_filter={name}"])


def compiled_test(language: str, store: dict[str, object], contract: dict[str, object], **options: bool) -> Command:
    """The store of the conformance suite, in `go test` or `cargo test`."""
    values = {"STORE": store, "STORE_CONTRACT": contract, "STORE_OPTIONS": {"disposable": True, "strict": True, **options}}
    return lambda: shlex.join(["env", *(f"{name}={json.dumps(value)}" for name, value in values.items()),
                               built(f"tests/runners/conformance/{language}", tests=True)])


def fuzz(program: list[str], flags: str) -> str:
    return f'causalcheck fuzz {shlex.quote("exec:" + shlex.join(program))} --faults "$CAUSALCHECK_FAULTS" {flags}'


def fixture(words: str, flags: str = "") -> Command:
    file, *arguments = words.split()
    return lambda: fuzz(["node" if file.endswith(".js") else "python3", str(SOURCE / file), *arguments], flags)


def matrix(language: str, host: str, verbs: str, flags: str = "") -> Command:
    def program() -> str:
        return str(BUILD / "tests/matrix/matrix_store") if language == "cpp" else built(f"tests/matrix/{language}")

    return lambda: fuzz([program(), host, "none", *verbs.split()], flags)


STORES = [
    Store("node-map-5ms", "heavy light", node_test("map-5ms")),
    Store("node-map-20ms", "none light", node_test("map-20ms")),
    Store("node-log-replicas", "heavy none", node_test("replicas")),
    Store("node-follower", "none light", node_test("follower")),
    Store("node-siblings", "none", node_test("siblings")),
    Store("node-shelf", "crash,power-loss none", node_test("shelf")),
    Store("node-eventual", "none heavy", fixture("fixtures/api/replicas.js eventual")),
    Store("node-causal", "heavy none", fixture("fixtures/api/replicas.js causal")),
    Store("node-watches", "none light", fixture("fixtures/api/watched.js none", "--strict")),
    Store("node-lock", "light none", fixture("examples/api/lock.js")),
    Store("node-network-eventual", "heavy", fixture("tests/network/last_writer.js eventual repairs-slowly compacts")),
    Store("node-network-causal", "heavy none", fixture("tests/network/last_writer.js causal sweeps rejoins-late fills")),
    Store("node-network-primary", "heavy", fixture("tests/network/replicas.js map none", "--strict")),
    Store("node-network-queue", "heavy", fixture("tests/network/replicas.js jobs none")),
    Store("python-sqlite", "heavy crash,power-loss none", pytest_test("sqlite")),
    Store("python-simulated-counters", "light none", pytest_test("counters")),
    Store("python-journal", "crash,power-loss none", fixture("fixtures/api/journal.py")),
    Store("python-serializable", "none light", fixture("tests/matrix/store.py concurrent none put get transact", "--claim serializable")),
    Store("go-lru", "none heavy", compiled_test("go", {"capacity": 4}, {"capacity": 4, "eviction": "lru"})),
    Store("go-locking", "none heavy", matrix("go", "concurrent", TREE, "--strict --claim linearizable")),
    Store("go-connections", "light none", matrix("go", "connect", "put get delete scan")),
    Store("go-files", "heavy power-loss", matrix("go", "folder", LOG, "--strict")),
    Store("rust-queue", "light none", compiled_test("rust", {"queue": True}, {"queue": "fifo", "duplicates": False})),
    Store("rust-tree", "light none", matrix("rust", "table", TREE, "--strict")),
    Store("rust-files", "crash,power-loss,io-error corruption", matrix("rust", "folder", LOG)),
    Store("cpp-memory", "none heavy", google_test("Map.InMemory")),
    Store("cpp-simulated", "none", google_test("Map.Simulated")),
    Store("cpp-files", "power-loss heavy", matrix("cpp", "folder", "put get delete scan", "--strict")),
]


def run_test(folder: pathlib.Path, command: str, faults: str, cores: queue.SimpleQueue[int]) -> bool:
    """Runs one test in a new project, which stays if the test fails."""
    shutil.copytree(SOURCE / "libraries/node", folder / "node_modules/causalcheck", ignore=shutil.ignore_patterns("node_modules"))
    for name in ("stores.mjs", "stores.py"):
        shutil.copy(HERE / name, folder)
    for name, text in (("package.json", "{}"), ("pytest.ini", "[pytest]")):
        (folder / name).write_text(text)
    env = {name: value for name, value in os.environ.items() if not name.startswith("CAUSALCHECK")}
    env |= {"CAUSALCHECK_FAULTS": faults, "CAUSALCHECK_OUT": str(folder / "causalcheck-out"), "PATH": f"{BUILD}:{env['PATH']}",
            "PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONPYCACHEPREFIX": str(OUT / "bytecode")}
    core, began = cores.get(), time.monotonic()
    with (folder / "log").open("w") as log:
        code = subprocess.call(f"taskset -c {core} timeout --foreground -k 10 {TIMEOUT} {command}", shell=True, cwd=folder, env=env,
                               stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    cores.put(core)
    report = f"{'FAILED' if code else 'passed'} {time.monotonic() - began:4.0f} s  {folder.name}, faults {faults}"
    if code:
        lines = [f"exit {code} in {folder}: {command}", *(folder / "log").read_text(errors="replace").splitlines()[-50:]]
        report += "".join(f"\n    {line}" for line in lines)
    else:
        shutil.rmtree(folder)
    print(report, flush=True)
    return code == 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/correct-stores", description=__doc__)
    parser.add_argument("--tests", type=int, default=200, help="the number of tests (200)")
    parser.add_argument("stores", nargs="*", default=["*"], help="patterns for: " + ", ".join(store.name for store in STORES))
    arguments = parser.parse_args()
    stores = [store for store in STORES if any(fnmatch.fnmatch(store.name, pattern) for pattern in arguments.stores)]
    if not stores or arguments.tests < 1:
        parser.error("that selects no test")
    commands = [store.command() for store in stores]
    shutil.rmtree(OUT, ignore_errors=True)
    cores: queue.SimpleQueue[int] = queue.SimpleQueue()
    for core in sorted(os.sched_getaffinity(0)) * TESTS_PER_CORE:
        cores.put(core)

    def run(number: int) -> bool:
        turn, place = divmod(number, len(stores))
        faults = stores[place].faults.split()
        return run_test(OUT / f"{number + 1}-{stores[place].name}", commands[place], faults[turn % len(faults)], cores)

    with concurrent.futures.ThreadPoolExecutor(cores.qsize()) as pool:
        failed = list(pool.map(run, range(arguments.tests))).count(False)
    print(f"{failed} of {arguments.tests} tests failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
