"""GoogleTest. The build compiles its store into the program `store_suite`."""

import os
import shlex

from tests.runners.conformance.runner import Runner

SUITE = os.environ.get("STORE_SUITE", "")
LACKS = {"flags": "the test runs no command line", "error-in-close": "an exception in a destructor ends the process"}

RUNNERS = [
    Runner("googletest", "store_test.cc", lambda: SUITE, lambda _: shlex.join([SUITE, "--gtest_filter=Conformance.Store"]), LACKS,
           skipped="SKIPPED"),
]
