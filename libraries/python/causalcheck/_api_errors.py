"""Describes the errors of the user's code. CausalCheck decides what they mean."""

from __future__ import annotations

import os
import re
import sys
import threading
from collections import deque
from typing import Any

from . import Rejected, _Json

LANGUAGE_ERRORS = (TypeError, AttributeError, IndexError, NameError, ArithmeticError)
_FRAMES_MAX = 8
_CAUSES_MAX = 8
_TEXT_MAX = 4000
_LIBRARY = os.path.dirname(__file__)
_START = os.path.join(os.getcwd(), "")
_HIDDEN_PACKAGES = (__package__, "_pytest", "pluggy", "unittest", "asyncio", "concurrent", "threading", "importlib")


class AdapterError(TypeError):
    """An adapter's mistake, for which the store is not blamed."""


class Outcomes:
    """The exceptions that a test's code may raise. pytest's own do not derive from Exception."""

    caught: tuple[type[BaseException], ...] = (Exception,)
    assertions: tuple[type[BaseException], ...] = (AssertionError,)
    skips: tuple[type[BaseException], ...] = ()


def _shortened(text: str) -> str:
    return text if len(text) <= _TEXT_MAX else f"{text[:_TEXT_MAX]}... ({len(text)} characters)"


def text_of(error: BaseException | None) -> str:
    """An assertion may quote whole values, and a response has a size limit."""
    message = error.args[0] if error is not None and len(error.args) == 1 else None
    if isinstance(message, str) and len(message) > _TEXT_MAX:  # the repr of all of it would be slow
        return f"{type(error).__name__}({_shortened(message)!r})"
    return _shortened(repr(error))


def stack_of(error: BaseException) -> list[str]:
    """The frames outside this library and the test runner, innermost first."""
    frames: list[str] = []
    entry = error.__traceback__
    while entry:
        code = entry.tb_frame.f_code
        if str(entry.tb_frame.f_globals.get("__name__")).partition(".")[0] not in _HIDDEN_PACKAGES:
            frames.append(f"{code.co_name} ({code.co_filename.removeprefix(_START)}:{entry.tb_lineno})")
        entry = entry.tb_next
    frames.reverse()
    own = next((i for i, frame in enumerate(frames) if "-packages/" not in frame), 0)
    return frames[:_FRAMES_MAX] if own < _FRAMES_MAX else [*frames[:_FRAMES_MAX - 1], frames[own]]


def _with_causes(error: BaseException) -> list[BaseException]:
    chain = [error]
    for one in chain:
        grouped = getattr(one, "exceptions", ())
        causes = [one.__cause__ if one.__suppress_context__ else one.__context__, *(grouped if isinstance(grouped, tuple) else ())]
        chain.extend([cause for cause in causes if isinstance(cause, BaseException)][:_CAUSES_MAX - len(chain)])
    return chain


def _codes_of(error: BaseException) -> list[object]:
    names = [getattr(error, name, None) for name in ("sqlite_errorname", "sqlstate", "pgcode", "code")]
    # These two modules put numbers of their own into errno.
    number = error.errno if isinstance(error, OSError) and type(error).__module__ not in ("ssl", "socket") else None
    return [*([number] if isinstance(number, int) else []), *(name for name in names if isinstance(name, str))]


def facts_of(error: BaseException, kind: str = "") -> _Json:
    chain = _with_causes(error)
    types = [f"{base.__module__}.{base.__name__}".removeprefix("builtins.")
             for one in chain for base in type(one).__mro__ if base not in (BaseException, object)]
    return {"kind": kind or ("assertion" if isinstance(error, Outcomes.assertions) else "error"), "types": [*dict.fromkeys(types)],
            "codes": [*dict.fromkeys(code for one in chain for code in _codes_of(one))], "stack": stack_of(error)}


def _place_of(error: BaseException) -> str:
    """The function and statement of the store in which the language has raised `error`. Several causes may share a `raise`."""
    import traceback  # late, for it slows the start of every adapter

    if not isinstance(error, LANGUAGE_ERRORS) or not error.__traceback__:
        return ""
    frame = traceback.extract_tb(error.__traceback__, -1)[0]
    if not frame.line or os.path.dirname(frame.filename) == _LIBRARY or re.search(r"\braise\b", frame.line):
        return ""
    return f"{frame.name}: {frame.line}"


def problem_of(error: BaseException, kind: str = "") -> tuple[object, ...]:
    """What a call that ended with `error` reports."""
    if isinstance(error, Rejected) and not kind:
        return "rejected", _shortened(str(error))
    if isinstance(error, AdapterError):
        return "failed", text_of(error)
    return "threw", text_of(error), _place_of(error), facts_of(error, kind)


def error_fields(error: BaseException, kind: str = "") -> _Json:
    """The fields of a response for an error outside a call."""
    facts = facts_of(error, kind)
    return {"text": "\n    at ".join([text_of(error), *facts["stack"]]), "facts": facts}


unhandled: deque[BaseException] = deque(maxlen=1)
"""An exception that has ended a thread or a task. The next call that ends reports it."""


def take_unhandled() -> BaseException | None:
    try:
        return unhandled.popleft() if unhandled else None
    except IndexError:  # a call in another thread was quicker
        return None


def _note_unhandled(error: BaseException) -> None:
    if not unhandled:
        unhandled.append(error)
    sys.__excepthook__(type(error), error, error.__traceback__)


def note_thread_error(failure: threading.ExceptHookArgs) -> None:
    if failure.exc_value is not None and not isinstance(failure.exc_value, SystemExit):
        _note_unhandled(failure.exc_value)


def note_loop_error(loop: Any, context: _Json) -> None:
    """Only tasks and callbacks count. A transport also passes its error to the store."""
    if context.get("exception") and ("handle" in context or hasattr(context.get("future"), "get_coro")):
        _note_unhandled(context["exception"])
    else:
        loop.default_exception_handler(context)
