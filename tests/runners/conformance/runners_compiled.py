"""`go test` and `cargo test`. Each store is built once, and its test program runs in the project folder."""

import shlex
import shutil

from tests.compiled import built
from tests.runners.conformance.runner import Runner

LACKS = {"simulation": "the library has no simulation"}

RUNNERS = [
    Runner("go", "store_test.go", lambda: shutil.which("go"),
           lambda _: shlex.join([built("tests/runners/conformance/go", tests=True), "-test.v"]), LACKS, skipped="--- SKIP"),
]
