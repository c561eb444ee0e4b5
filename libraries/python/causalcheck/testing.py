"""A store's test under pytest. It runs `causalcheck test`, which starts that test again to serve the table."""

from __future__ import annotations

import functools
import inspect
import json
import os
import subprocess
import sys
import tempfile
import warnings
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal

from . import _FIELDS, __version__, _check_options, _installed_program
from ._api_errors import Outcomes
from ._pytest_command import Invocation
from ._pytest_coverage import add_coverage, coverage_settings
from .api import MISSING, Environment, Node, Rejected, _check_table_options, _serve, from_mapping

__all__ = ["MISSING", "Environment", "Fault", "Node", "Rejected", "from_mapping", "store_test"]

Fault = Literal[
    "delay", "drop-request", "drop-answer", "late-request", "refuse", "reset", "truncate", "duplicate", "partition", "flip",
    "offline", "pause", "crash", "power-loss", "skew", "restart-client", "throttle", "conflict", "stale-list", "io-error",
    "corruption", "upgrade", "disk-loss", "membership", "shutdown", "slow-disk", "bad-link", "bad-clock"
]
_EXIT_SKIPPED = 77


def _flags_of(options: Mapping[str, object]) -> list[str]:
    flags = []
    for name, value in options.items():
        flag = "--" + name.replace("_", "-")
        text = ",".join(value) if isinstance(value, (list, tuple)) else str(value)
        if value is not None and value is not False and text:
            flags.append(flag if value is True else f"{flag}={text}")
    return flags


def _run_program(command: Sequence[str], directory: os.PathLike[str], parent: Mapping[str, object]) -> tuple[int, str, str]:
    """Its exit code, standard output and standard error."""
    is_debugged = bool(os.environ.get("CAUSALCHECK_DEBUG"))
    # A replay is exact only if sets of strings keep their order.
    environment = {"PYTHONHASHSEED": "0", **os.environ, "CAUSALCHECK_PYTEST": json.dumps(parent)}
    with subprocess.Popen(
        command, cwd=directory, encoding="utf-8", errors="replace", env=environment,
        stdin=None if is_debugged else subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=None if is_debugged else subprocess.PIPE,
    ) as program:
        try:
            message, errors = program.communicate()
        except BaseException:  # Ctrl-C, or the runner's timeout. The program removes its keys before it ends
            program.terminate()
            program.communicate()
            raise
    return program.returncode, message, errors or ""


def _run_campaign(node: Any, flags: Sequence[str]) -> tuple[int, str, str]:
    invocation, program = Invocation(node), _installed_program()
    words = ["test", *invocation.test_flags(), f"--library-version={__version__}", "--language=python", "--reports-verdict"]
    with tempfile.TemporaryDirectory(prefix="causalcheck-pytest-") as folder:
        parent = {"path": [*map(str, sys.path)], "arguments": invocation.arguments(), "folder": folder, "coverage": coverage_settings()}
        code, message, errors = _run_program([program, *words, *flags, "--", *invocation.adapter()], invocation.start, parent)
        add_coverage(folder)
    if code < 0:
        errors += f"{program} was ended by signal {-code}"
    return code, message, errors


def _show_warning(node: Any, text: str) -> None:
    """Under `-W error` it is only shown: the option `strict` decides whether a gap fails the test."""
    file, line = str(node.path), (node.location[1] or 0) + 1
    try:
        warnings.warn_explicit(text, UserWarning, file, line)
    except UserWarning as warning:
        warnings.showwarning(warning, UserWarning, file, line)


def _assert_passes(node: Any, flags: Sequence[str], options: Mapping[str, Any]) -> None:
    pytest = sys.modules["pytest"]
    try:
        _check_table_options(**options)
    except TypeError as mistake:
        raise pytest.fail.Exception(str(mistake), pytrace=False) from None
    code, message, errors = _run_campaign(node, flags)
    if code == _EXIT_SKIPPED:
        raise pytest.skip.Exception(message.strip(), _use_item_location=True)
    if code != 0:
        pytest.fail((message + errors).rstrip(), pytrace=False)
    if errors.strip():
        _show_warning(node, errors.rstrip())
    capture = node.config.pluginmanager.getplugin("capturemanager")
    if capture and os.environ.get("CAUSALCHECK_REPLAY"):  # pytest hides the output of a test that passes
        with capture.global_and_fixture_disabled():
            print("\n" + message.rstrip())
    else:
        print(message.rstrip())


def _serve_table(make: Callable[[Environment], object], options: Mapping[str, Any]) -> None:
    """`_serve` takes the protocol from the standard streams, and then gives them back to the store and its debugger."""
    from unittest import SkipTest

    pytest = sys.modules["pytest"]
    Outcomes.caught = (Exception, pytest.fail.Exception, pytest.skip.Exception)
    Outcomes.assertions = (AssertionError, pytest.fail.Exception)
    Outcomes.skips = (pytest.skip.Exception, SkipTest)
    sys.stdout.flush()
    for given, standard in ((3, 0), (4, 1)):
        os.dup2(given, standard)
        os.close(given)
    try:
        failure = _serve(make, **options).late_failure
    finally:
        os.dup2(2, 1)  # pytest's report is no response
    if failure:
        raise failure


def _request_of_caller() -> Any:
    """pytest passes no fixtures to a method of unittest.TestCase."""
    frame, pytest = inspect.currentframe(), sys.modules.get("pytest")
    while frame and pytest:
        if isinstance(item := frame.f_locals.get("self"), pytest.Function):
            return item._request
        frame = frame.f_back
    raise RuntimeError("store_test needs pytest, which also runs unittest's tests: python3 -m pytest")


def _as_test(make: Callable[..., object], flags: Sequence[str], options: Mapping[str, Any]) -> Callable[..., None]:
    parameters = inspect.signature(make).parameters

    @functools.wraps(make)
    def test(*instance: object, request: Any = None, **fixtures: object) -> None:
        request = request or _request_of_caller()

        def make_table(env: Environment) -> object:
            own = {"env": env, "request": request}
            return make(*instance, **fixtures, **{name: value for name, value in own.items() if name in parameters})

        if os.environ.get("CAUSALCHECK_SERVE"):
            _serve_table(make_table, options)
        else:
            _assert_passes(request.node, flags, options)

    fixtures = [one for name, one in parameters.items() if name not in ("env", "request")]
    vars(test)["__signature__"] = inspect.Signature([*fixtures, inspect.Parameter("request", inspect.Parameter.KEYWORD_ONLY)])
    return test


def store_test(
    make: Callable[..., object] | None = None, /, *,
    time: str | None = None, runs: int | None = None, seed: int | None = None, clients: int | None = None,
    jobs: int | Literal["auto"] | None = None,
    faults: Literal["none", "light", "heavy"] | Sequence[Fault] = (), file_system: Literal["journal", "posix"] | None = None,
    every_interleaving: bool = False, shrink_time: str | None = None, call_timeout: str | None = None,
    known: str | os.PathLike[str] | None = None, corpus: str | os.PathLike[str] | None = None, out: str | os.PathLike[str] | None = None,
    flags: Sequence[str] = (), claims: Sequence[str] | None = None,
    folder: bool = False, simulate: bool = False, threads: bool = False, clock: bool = False, disposable: bool = False, s3: bool = False,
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
                "known": known, "corpus": corpus, "out": out, "s3": s3}
    table = {"claims": claims, "folder": folder, "simulate": simulate, "threads": threads, "clock": clock, "disposable": disposable, "s3": s3}
    options = {**declaration, **{name: value for name, value in table.items() if value not in (None, False)}}
    if claims and not any(flag.split("=")[0] == "--claim" for flag in flags):
        campaign["claim"] = ",".join(claims)  # only a claim on the command line makes the verdict unknown if no run checks it
    if simulate:  # otherwise the adapter would restart itself to fix the order of sets
        campaign["env"] = "PYTHONHASHSEED=" + (os.environ.get("PYTHONHASHSEED") or "0")
    decorate: Callable[..., Callable[..., Any]] = functools.partial(_as_test, flags=[*_flags_of(campaign), *flags], options=options)
    return decorate if make is None else decorate(make)
