"""The part of libclang's C interface that declarations.py needs."""

import ctypes
import functools
import shutil
import subprocess
from ctypes import c_char_p, c_int, c_uint, c_void_p
from pathlib import Path
from typing import Any


class Cursor(ctypes.Structure):
    _fields_ = (("kind", c_int), ("xdata", c_int), ("data", c_void_p * 3))


class Type(ctypes.Structure):
    _fields_ = (("kind", c_int), ("data", c_void_p * 2))


class Location(ctypes.Structure):
    _fields_ = (("data", c_void_p * 2), ("offset", c_uint))


class String(ctypes.Structure):
    _fields_ = (("data", c_void_p), ("flags", c_uint))


Visitor = ctypes.CFUNCTYPE(c_int, Cursor, Cursor, c_void_p)
RESULTS: dict[str, Any] = {  # of any other function it is an int
    **dict.fromkeys(("createIndex", "parseTranslationUnit", "getDiagnostic", "getIncludedFile"), c_void_p),
    **dict.fromkeys(("getTranslationUnitCursor", "getCursorSemanticParent", "Cursor_getVarDeclInitializer"), Cursor),
    **dict.fromkeys(("getCursorType", "getCanonicalType", "getArgType", "getResultType", "getTypedefDeclUnderlyingType"), Type),
    **dict.fromkeys(("getCursorSpelling", "getCursorKindSpelling", "getTypeSpelling", "getFileName", "formatDiagnostic"), String),
    "getCursorLocation": Location, "getCString": c_char_p}
RECORD_MACROS, SKIP_BODIES = 0x01, 0x40
SEVERITY_OF_ERRORS = 3


@functools.cache
def resource_folder() -> Path | None:
    """The folder of clang's own headers, PREFIX/lib/clang/VERSION."""
    clang = shutil.which("clang++-22")
    return Path(subprocess.check_output([clang, "-print-resource-dir"], text=True).strip()) if clang else None


@functools.cache
def library() -> Any:
    """The libclang of clang 22, or None."""
    folder = resource_folder()
    files = sorted(folder.parents[1].glob("libclang-22.so*")) if folder else []
    return ctypes.CDLL(str(files[0])) if files else None


def call(name: str, *arguments: Any) -> Any:
    """Calls clang_NAME. A string comes back as a str, and an address in a form that can be passed on."""
    function = getattr(library(), "clang_" + name)
    function.restype = RESULTS.get(name, c_int)
    result = function(*arguments)
    if function.restype is String:
        text = (call("getCString", result) or b"").decode()
        call("disposeString", result)
        return text
    return c_void_p(result) if function.restype is c_void_p else result


def children(parent: Cursor) -> list[Cursor]:
    found: list[Cursor] = []

    def visit(child: Cursor, _parent: Cursor, _data: None) -> int:
        found.append(Cursor.from_buffer_copy(child))
        return 1  # go on with the next sibling

    call("visitChildren", parent, Visitor(visit), None)
    return found


def file_of(cursor: Cursor) -> str:
    file = c_void_p()
    call("getExpansionLocation", call("getCursorLocation", cursor), ctypes.byref(file), None, None, None)
    return str(call("getFileName", file))


def parse(source: Path, flags: list[str]) -> Cursor:
    """Parses all but the bodies of functions. Raises SyntaxError with clang's errors."""
    gcc = Path(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True)).parent  # as scripts/clang++ does
    words = [word.encode() for word in (*flags, f"-resource-dir={resource_folder()}", f"--gcc-install-dir={gcc}")]
    unit = call("parseTranslationUnit", call("createIndex", 0, 0), bytes(source), (c_char_p * len(words))(*words), len(words),
                None, 0, RECORD_MACROS | SKIP_BODIES)
    if not unit:
        raise SyntaxError(f"libclang cannot parse {source}")
    diagnostics = [call("getDiagnostic", unit, number) for number in range(call("getNumDiagnostics", unit))]
    errors = [call("formatDiagnostic", one, 1) for one in diagnostics if call("getDiagnosticSeverity", one) >= SEVERITY_OF_ERRORS]
    if errors:
        raise SyntaxError("\n".join(errors))
    root: Cursor = call("getTranslationUnitCursor", unit)
    return root
