"""What the tests in Python share. `causalcheck` is what stands first in PATH."""

import fnmatch
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from typing import Any, NoReturn

SOURCE = pathlib.Path(__file__).resolve().parent.parent
# For a test of detection alone. To confirm a failure takes four more processes and a dozen more runs.
FIND_ONLY = "--shrink-time 0 --confirm-time 0"
# For a test of what shrinking reaches, which must not depend on the speed of the machine.
UNTIMED = "--shrink-time 10m"
WITHOUT_SECCOMP = f"python3 {SOURCE}/tests/no_seccomp.py"
COMMAND_SECONDS = 3600 if os.environ.get("CAUSALCHECK_LONG") else 1500


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def is_chosen(case: str, patterns: str) -> bool:
    """`patterns` are globs with colons between them. One with `!` is an exception to those before it. A leading minus chooses all other cases."""
    matches = False
    for pattern in patterns.removeprefix("-").split(":"):
        if fnmatch.fnmatchcase(case, pattern.removeprefix("!")):
            matches = not pattern.startswith("!")
    return not patterns or matches != patterns.startswith("-")


class ProgramTest(unittest.TestCase):
    """Commands of the shell, in an empty folder."""

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        case = ".".join(self.id().split(".")[-3:])
        return super().run(result) if is_chosen(case, os.environ.get("CAUSALCHECK_CASES", "")) else result

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        foreign = ("AWS_", "GITHUB_", "SBATCH_", "SLURM_", "CAUSALCHECK")
        self.env = {name: value for name, value in os.environ.items() if not name.startswith(foreign)}

    def sh(self, command: str, code: int = 0, **env: str) -> str:
        done = subprocess.run(["bash", "-ec", command], cwd=self.folder, env=self.env | env, text=True, timeout=COMMAND_SECONDS,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, f"{command}\n{done.stdout}")
        return done.stdout

    def result(self, arguments: str, code: int = 0) -> Any:
        self.sh(f"causalcheck {arguments} --json >result", code)
        return json.loads(self.read("result"))

    def start(self, command: str) -> "subprocess.Popen[bytes]":
        """It is killed at the latest with the end of the test. What it prints is in the file `said`."""
        process = subprocess.Popen(["bash", "-c", f"exec {command} >>said 2>&1"], cwd=self.folder, env=self.env)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def wait_until(self, holds: Callable[[], object]) -> None:
        until = time.monotonic() + 180
        while not holds():
            self.assertLess(time.monotonic(), until, self.read("said"))
            time.sleep(0.1)

    def read(self, pattern: str) -> str:
        return "".join(file.read_text() for file in self.folder.glob(pattern))

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text)

    def recorded_runs(self, out: str) -> int:
        return int(json.loads(self.read(f"{out}/campaign-*.json") or "{}").get("runs", 0))

    def skipTest(self, reason: Any) -> NoReturn:
        print(f"\nNOT RUN: {reason}", flush=True)  # scripts/test collects these lines
        super().skipTest(reason)

    def needs_adapter(self, name: str) -> None:
        # `causalcheck backends` would start every server.
        self.needs(name in self.sh("causalcheck complete fuzz ''").split(), f"adapter {name}")

    def needs(self, is_there: object, what: str) -> None:
        if not is_there:
            self.assertFalse(os.environ.get("CAUSALCHECK_CI"), f"there is no {what}")
            self.skipTest(f"there is no {what}; scripts/setup ci brings it")
