"""Adds what the adapters of a test have run to the measurement of coverage.py or pytest-cov in the first process."""

from __future__ import annotations

import contextlib
import os
import sys
import warnings
from collections.abc import Iterator
from typing import Any


def _running() -> Any:
    kind = getattr(sys.modules.get("coverage"), "Coverage", None)
    return kind and kind.current()


def coverage_settings() -> dict[str, Any] | None:
    """The arguments for a measurement like the running one, if there is one."""
    if not (running := _running()):
        return None
    options = {name: running.get_option("run:" + name) for name in ("branch", "source", "include", "omit")}
    return {**options, "config_file": running.config.config_file or False}


@contextlib.contextmanager
def measuring(settings: dict[str, Any] | None, folder: str) -> Iterator[None]:
    """Measures this process, unless the user's own setup for subprocesses does."""
    if settings is None or _running():
        yield
        return
    file = os.path.join(folder, f"lines-{os.getpid()}")
    measurement = __import__("coverage").Coverage(data_file=file, **settings)
    measurement.start()
    yield
    measurement.stop()
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # one test need not reach every source
        measurement.save()
        written = measurement.get_data().data_filename()
    if os.path.exists(written):
        os.rename(written, file + ".coverage")  # an adapter may be killed while it writes


def add_coverage(folder: str) -> None:
    for name in os.listdir(folder):
        if name.endswith(".coverage"):
            data = sys.modules["coverage"].CoverageData(os.path.join(folder, name))
            data.read()
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")  # later tests may still reach a source
                _running().get_data().update(data)
