"""File times on the virtual clock, as in libraries/node/simulation-files.js. The files themselves are not changed.

A real time is shown as the virtual time at which it was first seen. The files that a step has named are looked at when
it ends. The kernel's clock ticks too slowly to tell steps apart, so a call that certainly changes a time says so.
"""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Callable, Iterable
from typing import Any

from ._clocks import real_time_ns, true_time_ns
from ._replace import Replacement, replace, set_in_builtin_class

_ALL = ("atime", "mtime", "ctime")
_CONTENT = ("mtime", "ctime")
_WATCHED_MAX = 16
_SLACK_NS = 60 * 10**9

_real_stat, _real_entry_stat = os.stat, os.DirEntry.stat


class FileTimes:
    def __init__(self) -> None:
        self.since_ns = real_time_ns() - _SLACK_NS
        self.known: dict[tuple[int, int, str], tuple[object, int]] = {}  # by device, inode and field: real, virtual
        self.changed: dict[str, set[str]] = {}  # by path: the fields that this step has changed
        self.watched: dict[str, None] = {}  # the last paths that were opened for writing

    def install(self) -> list[Replacement]:
        names = ("stat", "lstat", "fstat")
        replacements = [replace(os, name, functools.partial(self.stat, getattr(os, name))) for name in names]
        for supported in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
            supported.update([one for one in replacements if one.real in supported])
        set_in_builtin_class(os.DirEntry, "stat", lambda entry, **named: self.stat(_real_entry_stat, entry, **named))
        sys.addaudithook(self.before)
        return replacements

    def stat(self, real: Callable[..., os.stat_result], /, *arguments: Any, **options: Any) -> os.stat_result:
        self.look(self.changed)
        return self.translated(real(*arguments, **options))

    def begin_run(self) -> None:
        self.known, self.changed, self.watched = {}, {}, {}

    def end_step(self) -> None:
        if self.changed or self.watched:
            self.look(dict.fromkeys([*self.watched, *self.changed]))
            self.changed = {}

    def look(self, paths: Iterable[str]) -> None:
        for path in list(paths):
            with contextlib.suppress(OSError, ValueError):  # it is gone, or never was a path
                found = _real_stat(path)
                for field in self.changed.get(path, ()):
                    self.known.pop((found.st_dev, found.st_ino, field), None)
                self.virtual_times(found)

    def virtual_times(self, found: os.stat_result) -> dict[str, int]:
        """Older times, and those that the store has set itself, are left out."""
        times, latest = {}, real_time_ns() + _SLACK_NS
        for field in _ALL:
            real, key = getattr(found, f"st_{field}_ns"), (found.st_dev, found.st_ino, field)
            if self.since_ns <= real <= latest:
                state, known = (real, found.st_size if field in _CONTENT else 0), self.known.get(key)
                if known is None or known[0] != state:
                    known = self.known[key] = (state, true_time_ns())
                times[field] = known[1]
        return times

    def translated(self, found: os.stat_result) -> os.stat_result:
        times = self.virtual_times(found)
        if not times:
            return found
        parts: Any = found.__reduce__()[1]
        members, named = list(parts[0]), parts[1]
        for field, virtual in times.items():
            members[len(members) - len(_ALL) + _ALL.index(field)] = virtual // 10**9
            named.update({f"st_{field}": virtual / 1e9, f"st_{field}_ns": virtual})
        return os.stat_result(members, named)

    def note(self, path: str, fields: Iterable[str]) -> None:
        self.changed.setdefault(path, set()).update(fields)

    def note_entry(self, path: str, fields: Iterable[str]) -> None:
        """The directory of `path` gains or loses it."""
        self.note(path, fields)
        self.note(os.path.dirname(path) or ".", _CONTENT)

    def before(self, event: str, arguments: tuple[Any, ...]) -> None:
        if not (event == "open" or event.startswith("os.")) or not arguments:
            return
        if not isinstance(arguments[0], (str, bytes, os.PathLike)) or "\0" in (path := os.fsdecode(arguments[0])):
            return
        if event == "open" and arguments[2] & (os.O_WRONLY | os.O_RDWR | os.O_CREAT):
            self.watched.pop(path, None)
            self.watched = dict.fromkeys([*self.watched, path][-_WATCHED_MAX:])
            if not os.access(path, os.F_OK):
                self.note_entry(path, _ALL)
            elif arguments[2] & os.O_TRUNC and not arguments[2] & os.O_EXCL:
                self.note(path, _CONTENT)
        elif event == "os.mkdir" and not os.access(path, os.F_OK):
            self.note_entry(path, _ALL)
        elif event in ("os.utime", "os.truncate"):
            self.note(path, _ALL if event == "os.utime" else _CONTENT)
        elif event in ("os.remove", "os.rmdir", "os.rename", "os.link") and os.access(path, os.F_OK):
            self.look([path])
            self.changed.pop(path, None)
            self.note_entry(path, ())
            if event in ("os.rename", "os.link"):
                self.changed.pop(target := os.fsdecode(arguments[1]), None)
                self.note_entry(target, ["ctime"])
