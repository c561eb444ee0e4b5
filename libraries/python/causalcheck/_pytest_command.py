"""Finds out how the user has started pytest, and writes commands that run one test in the same way."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# Options that select, distribute or report tests, by the name of their group or by their `dest`. All others may select the store.
_RUNNER_GROUPS = {"terminal reporting", "collect", "debugconfig", "logging", "xdist", "cov", "timeout", "rerunfailures", "forked",
                  "jsonreport", "reporting", "randomly", "pytest-randomly"}
_RUNNER_OPTIONS = {"keyword", "maxfail", "capture", "usepdb", "usepdb_cls", "trace", "lf", "failedfirst", "newfirst", "cacheclear",
                   "last_failed_no_failures", "stepwise", "stepwise_skip", "stepwise_reset", "continue_on_collection_errors"}
# Those of pytest-split. Its `--group` is too common a name to count without the plugin.
_SPLIT_OPTIONS = {"splits", "group", "store_durations", "durations_path", "splitting_algorithm", "clean_durations"}
# These may be needed to find or run the test, but do not change the store.
_NEEDED_OPTIONS = {"markexpr", "importmode", "plugins", "rootdir", "confcutdir", "noconftest", "pythonwarnings", "runxfail",
                   "disable_plugin_autoload"}
_CONFIGURING_OPTIONS = {"inifilename", "override_ini"}
_SECRET = re.compile(r"--[\w-]*(password|passwd|secret|token|(api|access)[-_]?key)=|--[\w-]+=.*://[^/]*:[^/]*@", re.IGNORECASE)
_PROJECT_MARKS = ("pyproject.toml", "setup.py", "setup.cfg", ".git", "causalcheck-corpus")


def _options_of(config: Any) -> dict[str, tuple[str, Any]]:
    """Each spelling of each option, with its group."""
    groups = [*config._parser._groups, config._parser._anonymous]
    return {name: (group.name, option) for group in groups for option in group.options for name in option.names()}


def _takes_one_value(option: Any) -> bool:
    attributes = option.attrs()
    return attributes.get("nargs") in (None, 1) and not re.match("store_|append_|count", str(attributes.get("action")))


def _given_options(config: Any) -> Iterator[tuple[str, list[str]]]:
    """The `dest` and the words of each option that the user has given and that a replay needs."""
    options = _options_of(config)
    words = [*shlex.split(os.environ.get("PYTEST_ADDOPTS", "")), *map(str, config.invocation_params.args)]
    while words and (word := words.pop(0)) != "--":
        if word.startswith("@"):  # a file with one argument on each line
            words[:0] = (config.invocation_params.dir / word[1:]).read_text().splitlines()
        flag = word.partition("=")[0] if word.startswith("--") else word[:2]
        if flag not in options:
            continue
        group, option = options[flag]
        given = [word]
        if _takes_one_value(option):
            value = words.pop(0) if word == flag and words else word[len(flag):].removeprefix("=")
            given = [f"{flag}={value}"] if flag.startswith("--") else [flag, value]
        elif word != flag and not word.startswith("--"):  # such as -xv
            given = [flag]
            words.insert(0, "-" + word[2:])
        elif option.attrs().get("nargs"):
            while words and not words[0].startswith("-") and words[0] not in config.option.file_or_dir:
                given.append(words.pop(0))
        if flag.startswith("--strict") and group == "general":  # pytest 9 stores these as overrides of the configuration
            continue
        if option.dest in _SPLIT_OPTIONS and hasattr(config.option, "splits"):
            continue
        if option.dest in _NEEDED_OPTIONS | _CONFIGURING_OPTIONS or not (group in _RUNNER_GROUPS or option.dest in _RUNNER_OPTIONS):
            yield option.dest, given


def _interpreter_flags() -> list[str]:
    return list(vars(subprocess)["_args_from_interpreter_flags"]())


class Invocation:
    """One test, as this pytest runs it."""

    def __init__(self, node: Any) -> None:
        self.node, self.config = node, node.config
        self.start: Path = self.config.invocation_params.dir  # a fixture may have left it
        self.root: Path = self.config.rootpath
        if not (self.config.inipath and self.root in node.path.parents):  # rootpath then depends on the working directory
            marked = (folder for folder in node.path.parents if any((folder / mark).exists() for mark in _PROJECT_MARKS))
            self.root = next(marked, self.root)
        self.options = list(_given_options(self.config))

    def name_from(self, folder: Path) -> str:
        """Not the node's id, to which xdist appends its group."""
        chain = self.node.listchain()
        inner = chain[chain.index(self.node.getparent(sys.modules["pytest"].File)) + 1:]
        return "::".join([os.path.relpath(self.node.path, folder), *(one.name for one in inner)])

    def adapter(self) -> list[str]:
        """The command that starts the test as an adapter."""
        script = os.path.join(os.path.dirname(__file__), "_pytest_adapter.py")
        return [sys.executable, *_interpreter_flags(), script, self.name_from(self.start)]

    def arguments(self) -> list[str]:
        """The adapter gets them through its environment, because its command is logged."""
        given = [str(word) for word in self.config.invocation_params.args if word != "--"]
        return [*given, *(["--no-cov"] if hasattr(self.config.option, "no_cov") else [])]

    def again(self) -> str:
        """The command that the user types to run the test alone. It takes secrets from variables."""
        def quoted(word: str) -> str:
            if not _SECRET.match(word):
                return shlex.quote(word.replace(f"{self.start}/", "./") if self.start.name else word)
            flag = word.partition("=")[0]
            return f'{flag}="${{{flag[2:].replace("-", "_").upper()}:?}}"'

        flags = [flag for flag in _interpreter_flags() if flag not in ("-B", "-s")]
        runner = ["python3", *flags, "-m", "pytest"] if flags or sys.argv[0].endswith("__main__.py") else ["pytest"]
        return " ".join(map(quoted, [*runner, self.name_from(self.start), *(word for _, words in self.options for word in words)]))

    def build_words(self) -> set[str]:
        """What may select the store, in a form that depends on neither the checkout nor the working directory."""
        def portable(word: str) -> str:
            flag, equals, value = word.rpartition("=")
            path = Path(os.path.normpath(self.start / value))
            is_path = bool(re.search("[./]", value)) and self.root in path.parents and os.path.exists(path)
            return flag + equals + os.path.relpath(path, self.root) if is_path else word

        chosen = {" ".join(map(portable, words)) for dest, words in self.options if dest not in _NEEDED_OPTIONS and not _SECRET.match(words[0])}
        return chosen | {"-O"} if sys.flags.optimize else chosen

    def test_flags(self) -> list[str]:
        """The flags of `causalcheck test` that identify the test."""
        return [f"--name={self.name_from(self.root)}", f"--root={self.root}", f"--again={self.again()}",
                *(f"--build={word}" for word in sorted(self.build_words()))]
