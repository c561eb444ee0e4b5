"""What the tests of stores in a folder share."""

import os
import pathlib
import shlex
import shutil
import sys
from typing import Any

from tests.program import FIND_ONLY, SOURCE, ProgramTest

IS_LONG = bool(os.environ.get("CAUSALCHECK_LONG"))


def store(words: str) -> str:
    """One of stores.py, as a backend."""
    return shlex.quote(f"exec:{sys.executable} -S {SOURCE}/tests/folder/stores.py {words}")


def built(variable: str) -> str:
    """A program that ctest names."""
    return os.environ[variable]


class FolderTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.outside = self.folder / "outside"
        self.outside.mkdir()
        (self.folder / "tmp").mkdir()
        # A store starts at every cut, and with a copy of the library it can keep the bytecode.
        shutil.copytree(SOURCE / "libraries/python/causalcheck", self.folder / "library/causalcheck")
        self.env |= {"PYTHONPATH": str(self.folder / "library"), "PYTHONDONTWRITEBYTECODE": ""}
        self.env |= {"OUTSIDE": str(self.outside), "CAUSALCHECK_WRITABLE": str(self.outside), "TMPDIR": str(self.folder / "tmp")}

    def fuzz(self, backend: str, flags: str, code: int, runs: int = 0, events: int = 16) -> Any:
        """Runs that are to hold are few; a campaign that is to break ends when it does."""
        runs = runs or (400 if code == 1 else 3)
        return self.result(f"fuzz {backend} --seed 1 --runs {runs} --events {events} {FIND_ONLY} {flags}", code)

    def sentence(self, result: Any) -> str:
        return str(result["violations"][0]["sentence"])

    def artifact(self, result: Any) -> pathlib.Path:
        return self.folder / str(result["violations"][0]["artifact"])

    def cuts(self, result: Any) -> int:
        return sum(int(fault["fired"]) for fault in result["faults"].values())
