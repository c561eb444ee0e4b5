"""What the conformance suite has to know of a test runner."""

import dataclasses
import pathlib
from collections.abc import Callable, Mapping

HERE = pathlib.Path(__file__).resolve().parent


@dataclasses.dataclass(frozen=True)
class Runner:
    name: str
    store: str  # the name of the store's source file, which the stack of a failure has to show
    is_installed: Callable[[], object]
    # Sets up an empty project folder. Returns the shell command that runs the test there, and shows its output even if it passes.
    prepare: Callable[[pathlib.Path], str]
    # The modes, options and failures that cannot apply, each with the reason. A key may also be the name of a row,
    # and may begin with the one mode to which it applies: "memory hang".
    lacks: Mapping[str, str] = dataclasses.field(default_factory=dict)
    skipped: str = "(?i)skip"  # a pattern for the output of a skipped test
    cost: int = 1  # of one cell, relative to a compiled store; the sample gives a costly runner fewer rows
    # By "MODE ROW", where this runner's store behaves differently, and so deserves another verdict.
    verdicts: Mapping[str, str] = dataclasses.field(default_factory=dict)
