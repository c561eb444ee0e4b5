"""`go test` and `cargo test`. Each store is built once, and its test program runs in the project folder."""

import shlex
import shutil

from tests.compiled import built
from tests.runners.conformance.runner import Runner

LACKS = {"simulation": "the library has no simulation", "stores_null": "values are text or bytes"}

RUNNERS = [
    Runner("go", "store_test.go", lambda: shutil.which("go"),
           lambda _: shlex.join([built("tests/runners/conformance/go", tests=True), "-test.v"]), LACKS, skipped="--- SKIP"),
    Runner("cargo", "store.rs", lambda: shutil.which("cargo"),
           lambda _: shlex.join(["env", "-u", "RUST_BACKTRACE", built("tests/runners/conformance/rust", tests=True),
                                 "--nocapture", "--test-threads=2", "--exact", "store"]),
           LACKS | {"soft-assertion": "every assertion panics", "skip": "a running test cannot be skipped",
                    "stable_results": "the caller owns each result"}),
]
