"""A store's test under pytest. It runs `causalcheck test`, which starts that test again to serve the table."""

from __future__ import annotations

import functools
import inspect
import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal

from . import _FIELDS, __version__, _check_options, _installed_program
from .api import MISSING, Environment, Rejected, from_mapping, serve

__all__ = ["MISSING", "Environment", "Fault", "Rejected", "from_mapping", "store_test"]

Fault = Literal[
    "delay", "drop-request", "drop-answer", "late-request", "refuse", "reset", "truncate", "duplicate", "partition", "flip",
    "offline", "pause", "crash", "power-loss", "skew", "restart-client", "throttle", "conflict", "stale-list", "io-error",
    "corruption", "upgrade", "disk-loss", "membership"
]


def _flags_of(options: Mapping[str, object]) -> list[str]:
    flags = []
    for name, value in options.items():
        flag = "--" + name.replace("_", "-")
        text = ",".join(value) if isinstance(value, (list, tuple)) else str(value)
        if value is not None and value is not False and text:
            flags.append(flag if value is True else f"{flag}={text}")
    return flags


def _again(config: Any, test: str) -> str:
    """The command that the user types to run `test` alone."""
    words = ["python3", "-m", "pytest"] if sys.argv[0].endswith("__main__.py") else ["pytest"]
    if config.option.inifilename:
        words += ["-c", os.path.relpath(config.inipath, config.invocation_params.dir)]
    for setting in config.option.override_ini or ():
        words += ["-o", setting]
    if config.option.importmode != "prepend":
        words.append(f"--import-mode={config.option.importmode}")
    return shlex.join([*words, test])


def _run_campaign(node: Any, flags: Sequence[str]) -> tuple[bool, str]:
    """Whether the test passes, and its message."""
    config, program = node.config, _installed_program()
    directory = config.invocation_params.dir  # a fixture may have left it
    test = f"{os.path.relpath(node.path, directory)}::{node.nodeid.partition('::')[2]}"
    adapter = [sys.executable, os.path.join(os.path.dirname(__file__), "_pytest_adapter.py"), test, *config.invocation_params.args]
    if hasattr(config.option, "no_cov"):
        adapter.append("--no-cov")
    words = ["test", f"--name={node.nodeid}", f"--again={_again(config, test)}", f"--library-version={__version__}"]
    is_debugged = bool(os.environ.get("CAUSALCHECK_DEBUG"))
    with tempfile.TemporaryDirectory(prefix="causalcheck-pytest-") as folder:
        done = subprocess.run(
            [program, *words, *flags, "--", *adapter], cwd=directory, encoding="utf-8", errors="replace", check=False,
            stdin=None if is_debugged else subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=None if is_debugged else subprocess.PIPE,
            env={**os.environ, "CAUSALCHECK_PYTEST": json.dumps({"path": [*map(str, sys.path)], "folder": folder})})
    errors = done.stderr or ""
    if "unknown command 'test'" in errors:
        errors = f"{program} is older than this library, {__version__}. Install both from one release"
    if done.returncode < 0:
        errors += f"{program} was ended by signal {-done.returncode}"
    return done.returncode == 0, (done.stdout + errors).rstrip()


def _assert_passes(node: Any, flags: Sequence[str]) -> None:
    passes, message = _run_campaign(node, flags)
    if not passes:
        sys.modules["pytest"].fail(message, pytrace=False)
    capture = node.config.pluginmanager.getplugin("capturemanager")
    if capture and os.environ.get("CAUSALCHECK_REPLAY"):  # pytest hides the output of a test that passes
        with capture.global_and_fixture_disabled():
            print("\n" + message)
    else:
        print(message)


def _serve_table(make: Callable[[Environment], object], options: Mapping[str, Any]) -> None:
    """`serve` takes the protocol from the standard streams, and then gives them back to the store and its debugger."""
    sys.stdout.flush()
    for given, standard in ((3, 0), (4, 1)):
        os.dup2(given, standard)
        os.close(given)
    serve(make, **options)


def _as_test(make: Callable[..., object], flags: Sequence[str], options: Mapping[str, Any]) -> Callable[..., None]:
    parameters = inspect.signature(make).parameters

    @functools.wraps(make)
    def test(*instance: object, request: Any, **fixtures: object) -> None:
        def make_table(env: Environment) -> object:
            own = {"env": env, "request": request}
            return make(*instance, **fixtures, **{name: value for name, value in own.items() if name in parameters})

        if os.environ.get("CAUSALCHECK_SERVE"):
            _serve_table(make_table, options)
        else:
            _assert_passes(request.node, flags)

    fixtures = [one for name, one in parameters.items() if name not in ("env", "request")]
    vars(test)["__signature__"] = inspect.Signature([*fixtures, inspect.Parameter("request", inspect.Parameter.KEYWORD_ONLY)])
    return test


def store_test(
    make: Callable[..., object] | None = None, /, *,
    time: str | None = None, runs: int | None = None, seed: int | None = None, clients: int | None = None, jobs: int | None = None,
    faults: Literal["none", "light", "heavy"] | Sequence[Fault] = (), file_system: Literal["journal", "posix"] | None = None,
    every_interleaving: bool = False, shrink_time: str | None = None, call_timeout: str | None = None,
    known: str | os.PathLike[str] | None = None, corpus: str | os.PathLike[str] | None = None, out: str | os.PathLike[str] | None = None,
    flags: Sequence[str] = (), claims: Sequence[str] | None = None,
    folder: bool = False, simulate: bool = False, threads: bool = False, clock: bool = False, disposable: bool = False,
    **declaration: object,
) -> Callable[..., Any]:
    """Turns a function that returns a table of verbs into a test. It is called for each run, and may be async.

    A parameter named `env` gets the Environment, and the others are fixtures. The options up to `out` are flags of
    `causalcheck fuzz`, and `flags` takes any other. Those from `claims` on are options of `causalcheck.api.serve`.
    """
    if unknown := [name for name in declaration if name not in _FIELDS]:
        _check_options("store_test", declaration, *inspect.signature(store_test).parameters)
        raise TypeError(f"store_test has no option '{unknown[0]}'")
    campaign = {"time": time, "runs": runs, "seed": seed, "clients": clients, "jobs": jobs, "faults": faults, "file_system": file_system,
                "every_interleaving": every_interleaving, "shrink_time": shrink_time, "call_timeout": call_timeout,
                "known": known, "corpus": corpus, "out": out}
    table = {"claims": claims, "folder": folder, "simulate": simulate, "threads": threads, "clock": clock, "disposable": disposable}
    options = {**declaration, **{name: value for name, value in table.items() if value not in (None, False)}}
    if simulate:  # otherwise the adapter would restart itself to fix the order of sets
        campaign["env"] = "PYTHONHASHSEED=" + (os.environ.get("PYTHONHASHSEED") or "0")
    decorate: Callable[..., Callable[..., Any]] = functools.partial(_as_test, flags=[*_flags_of(campaign), *flags], options=options)
    return decorate if make is None else decorate(make)
