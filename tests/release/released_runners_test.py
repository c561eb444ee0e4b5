"""The tests and kept failures in fixtures/release/*/project, in each runner."""

import os
import shutil

from tests.compiled import ENV
from tests.program import SOURCE, ProgramTest
from tests.runners.journey import RUNNER_MODULES

RELEASES = SOURCE / "fixtures/release"


class Runners(ProgramTest):
    release, failure, cpp_test = "ff7145bf", "size() returned 0", "Rows.Hold"

    def expect_guarded(self, command: str, failure_code: int = 1) -> None:
        self.env |= ENV | {"NO_COLOR": "1", "PYTHONPATH": "../library/python", "CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "30"}
        shutil.copytree(SOURCE / "libraries", self.folder / "library", copy_function=shutil.copy)
        self.folder = shutil.copytree(RELEASES / self.release / "project", self.folder / "project", copy_function=shutil.copy)
        self.sh(f"mkdir node_modules; cp -r ../library/node node_modules/causalcheck; ln -s '{RUNNER_MODULES}'/{{.bin,vitest}} node_modules")
        said = self.sh(command, failure_code, BUG="1")
        self.assertIn(self.failure, said)
        self.assertIn("CAUSALCHECK_REPLAY=causalcheck-corpus/", said)
        said = self.sh(command)
        self.assertIn("passes now: causalcheck-corpus/", said)
        self.assertIn("upgraded from version 1", said)
        self.assertNotIn("warning: the kept failures", said)

    def test_googletest(self) -> None:
        self.expect_guarded(f"{os.environ['NAMED_STORE']} --gtest_filter={self.cpp_test}")

    def test_node(self) -> None:
        self.needs(shutil.which("node"), "node")
        self.expect_guarded("node --test store.node.mjs")

    def test_vitest(self) -> None:
        self.needs(RUNNER_MODULES.exists(), "Vitest")
        self.expect_guarded("node_modules/.bin/vitest run")

    def test_pytest(self) -> None:
        self.needs(not self.sh("python3 -c 'import pytest' || true"), "pytest")
        self.expect_guarded("python3 -m pytest -s")

    def test_go(self) -> None:
        self.needs(shutil.which("go"), "go")
        self.expect_guarded("go test -v")

    def test_cargo(self) -> None:
        self.needs(shutil.which("cargo"), "cargo")
        self.expect_guarded("cargo test --offline -- --nocapture", 101)


class StrictNodes(Runners):
    release, failure, cpp_test = "e4c68c1a", "happened before it", "Replicas.Hold"


class Points(Runners):
    release, failure, cpp_test = "8a5bf9c6", 'buggify("write fails")', "Points.Hold"
