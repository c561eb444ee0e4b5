"""Which C++ files include which. Paths are relative to the top folder, which has to be the current directory."""

import functools
import os
import pathlib
import re
import sys


@functools.cache
def includes_of(file: str, *, only_leading: bool = False) -> dict[str, int]:
    """The file and all that it includes, each with its distance. Leading includes come before any condition or macro."""
    text = pathlib.Path(file).read_text() if os.path.isfile(file) else ""
    if only_leading:
        text = re.split(r"(?m)^#(?:if|define)", text)[0]
    distances = {file: 0}
    for opening, name in re.findall(r'(?m)^#include (["<])(.+?)[">]', text):
        beside = os.path.join(os.path.dirname(file), name)
        for header, distance in includes_of(beside if opening == '"' and os.path.isfile(beside) else name, only_leading=only_leading).items():
            distances[header] = min(distance + 1, distances.get(header, sys.maxsize))
    return distances


def includers(files: set[str], sources: set[str]) -> list[str]:
    """The sources that are or include one of the files, the nearest first."""
    pairs = sorted((includes_of(source)[file], source) for source in sources for file in files & includes_of(source).keys())
    return list(dict.fromkeys(source for _, source in pairs))
