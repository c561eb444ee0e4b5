"""Builds the Go and Rust programs of the tests, without a network."""

import functools
import json
import os
import subprocess

from tests.program import SOURCE

BUILD = SOURCE / "build/languages"
ENV = {"GOPROXY": "off", "GOFLAGS": "-buildvcs=false", "GOCACHE": str(BUILD / "go"), "CARGO_TARGET_DIR": str(BUILD / "rust")}


@functools.cache
def built(folder: str, *, tests: bool = False) -> str:
    """The path of the program, or of the test program, of a Go module or Cargo package."""
    def run(*command: str) -> str:
        return subprocess.check_output(command, cwd=SOURCE / folder, env=os.environ | ENV, text=True)

    if (SOURCE / folder / "go.mod").exists():
        program = str(BUILD / folder.replace("/", "-"))
        # Another test may be writing the same program.
        run("flock", ".", "go", *(("test", "-c") if tests else ("build",)), "-o", program)
        return program
    messages = run("cargo", "build", "--quiet", "--offline", "--message-format=json-render-diagnostics", "--tests" if tests else "--bins")
    return next(filter(None, (json.loads(line).get("executable") for line in messages.splitlines())))
