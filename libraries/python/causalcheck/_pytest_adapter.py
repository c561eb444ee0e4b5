"""Runs pytest for one test, which then serves its table. The arguments are that test and the user's own command line."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterator
from typing import Any

# These would start more processes, stop at a prompt, end the test early or overwrite the user's reports.
_OVERRIDES = {"numprocesses": 0, "dist": "no", "tx": [], "forked": False, "looponfail": False, "usepdb": False, "trace": False,
              "lf": False, "stepwise": False, "cacheclear": False, "timeout": 0, "reruns": 0, "xmlpath": None, "htmlpath": None,
              "log_file": os.devnull, "pyargs": False, "verbose": -1, "tbstyle": "short"}


def main(test: str, *arguments: str) -> int:
    parent = json.loads(os.environ.pop("CAUSALCHECK_PYTEST"))
    sys.path[:] = parent["path"]
    pytest = __import__("pytest")

    def select(config: Any) -> Iterator[None]:
        config.args = [test]
        options = vars(config.option)
        options.update({name: value for name, value in _OVERRIDES.items() if name in options})
        options["basetemp"] = os.path.join(parent["folder"], str(os.getpid()))  # pytest empties it
        yield

    def leave(exitstatus: int) -> None:
        if exitstatus == 0:
            os._exit(0)  # fixtures are torn down, and no plugin is to write a report

    class Plugin:
        pytest_cmdline_main = staticmethod(pytest.hookimpl(hookwrapper=True)(select))
        pytest_sessionfinish = staticmethod(pytest.hookimpl(tryfirst=True)(leave))

    return int(pytest.main([*(word for word in arguments if word != "--"), "--capture=no"], [Plugin()]))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
