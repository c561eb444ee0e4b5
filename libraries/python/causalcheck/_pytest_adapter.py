"""Runs pytest for one test, which then serves its table. CAUSALCHECK_PYTEST has the user's command line."""

from __future__ import annotations

import atexit
import json
import os
import sys
from collections.abc import Iterator
from typing import Any

# These would start more processes, stop at a prompt, end the test early or overwrite the user's reports.
_OVERRIDES = {"numprocesses": 0, "dist": "no", "tx": [], "forked": False, "looponfail": False, "usepdb": False, "trace": False,
              "lf": False, "stepwise": False, "cacheclear": False, "timeout": 0, "reruns": 0, "xmlpath": None, "htmlpath": None,
              "log_file": os.devnull, "pyargs": False, "verbose": -1, "tbstyle": "short", "color": "no", "runxfail": True,
              "json_report": False, "report_log": None, "allure_report_dir": None, "pastebin": None, "durations": None,
              "disable_warnings": True, "showcapture": "no", "store_durations": False}


def main(test: str) -> int:
    parent = json.loads(os.environ.pop("CAUSALCHECK_PYTEST"))
    sys.path[:] = parent["path"]
    sys.argv[1:] = parent["arguments"]
    pytest = __import__("pytest")
    from causalcheck._pytest_coverage import measuring

    def select(config: Any) -> Iterator[None]:
        config.args = [test]
        options = vars(config.option)
        options.update({name: value for name, value in _OVERRIDES.items() if name in options})
        options["basetemp"] = os.path.join(parent["folder"], str(os.getpid()))  # pytest empties it
        yield

    def keep_test(items: list[Any]) -> Iterator[None]:
        """The first pytest has selected it. A plugin for shards would deal it to another one."""
        collected = list(items)
        yield
        items[:] = items or collected

    def spare_cache(session: Any) -> None:
        plugins = session.config.pluginmanager
        for name in filter(plugins.has_plugin, ("lfplugin", "nfplugin")):
            plugins.unregister(name=name)

    class Plugin:
        pytest_cmdline_main = staticmethod(pytest.hookimpl(hookwrapper=True)(select))
        pytest_collection_modifyitems = staticmethod(pytest.hookimpl(hookwrapper=True)(keep_test))
        pytest_sessionstart = staticmethod(spare_cache)

    with measuring(parent["coverage"], parent["folder"]):
        return int(pytest.main([*parent["arguments"], "--capture=no"], [Plugin()]))


if __name__ == "__main__":
    status = main(sys.argv[1])
    atexit._run_exitfuncs()
    sys.stdout.flush()
    os._exit(status)  # threads of the store would keep the process alive
