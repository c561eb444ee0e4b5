"""What the tests of simulations share."""

import json
import shutil
from typing import Any

from tests.program import SOURCE, ProgramTest

HERE = SOURCE / "tests" / "simulation"


class SimulationCase(ProgramTest):
    """A folder in which both libraries can be imported."""

    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries" / "python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def install_node_library(self) -> None:
        self.needs(shutil.which("node") and (HERE / "node_modules").exists(), "node with @sinonjs/fake-timers")
        (self.folder / "node_modules").mkdir()
        (self.folder / "node_modules" / "causalcheck").symlink_to(SOURCE / "libraries" / "node")
        (self.folder / "node_modules" / "@sinonjs").symlink_to(HERE / "node_modules" / "@sinonjs")

    def holds(self, command: str, flags: str) -> Any:
        result = self.result(f"fuzz 'exec:{command}' --seed 1 {flags}")
        self.assertEqual(result.get("problems", []), [])
        return result

    def breaks(self, command: str, flags: str = "", small: bool = True) -> Any:
        """The first violation. Small programs come first, as by default."""
        shrinking = "" if "--shrink" in flags else "--shrink-time 0"
        first = f"--small-first {'yes' if small else 'no'}"
        result = self.result(f"fuzz 'exec:{command}' --seed 1 --runs 1500 {first} {shrinking} {flags}", 1)
        self.assertEqual(result.get("problems", []), [])
        return result["violations"][0]

    def calls_of(self, folder: str) -> list[str]:
        """The calls of clients in its script, or in the program of a search."""
        plan = json.loads(self.read(f"{folder}/plan.json"))
        if "program" in plan:
            return [letter for letter in plan["program"] if letter in "wrdc"]
        return [entry["call"] for entry in plan["script"] if "call" in entry and "client" in entry]

    def assert_replays(self, folder: str, times: int = 2) -> None:
        """Each time in a new process."""
        for _ in range(times):
            replayed = self.result(f"replay {folder}", 1)
            self.assertEqual(replayed["replay"]["grade"], "identical history")
            self.assertEqual(replayed["steps"], self.read(f"{folder}/steps.txt").splitlines())
