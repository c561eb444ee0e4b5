"""Lists the public declarations of the installed headers, and compares them with those of the releases.

    python3 -m tests.tidy.declarations COMMIT

writes fixtures/release/COMMIT/declarations.txt, with the lines that no other release has. Each line follows the name of its header:

    function Scope::name(int; bool =) const -> string | virtual defined

`=` marks a parameter with a default, and the words after `|` say what else a user may rely on. Types are canonical, so an alias
changes nothing, and they lack `std::` and `causalcheck::`. Not compared are values, the lengths of arrays, the constraints of
templates, and the template arguments of a dependent type.
"""

import functools
import re
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from tests.tidy.libclang import Cursor, Type, call, children, file_of, parse

ROOT = Path(__file__).resolve().parents[2]
RELEASES = ROOT / "fixtures/release"

CLASSES = {"StructDecl", "ClassDecl", "UnionDecl", "ClassTemplate", "ClassTemplatePartialSpecialization"}
FUNCTIONS = {"FunctionDecl", "FunctionTemplate", "CXXMethod", "CXXConstructor", "CXXDestructor", "CXXConversion"}
GROUPS = {"Namespace", "LinkageSpec", "FriendDecl"}
# libclang does not expose a variable template.
ONLY_NAMED = {"UnexposedDecl", "ConceptDecl", "TypeAliasTemplateDecl", "UsingDeclaration", "NamespaceAlias"}
PROTECTED, PRIVATE = 2, 3
DELETED = 2
# These depend on the versions of clang and of the libraries, or only take room.
SPELLINGS = (
    (r"\b(std|causalcheck|__cxx11|_V2|v\d+|json_abi\w*)::", ""),
    (r"\bbasic_(string|string_view)<char>", r"\1"),
    (r", 18446744073709551615(UL)?>", ">"),
    (r"\b(\d+)(U|L|UL)\b", r"\1"),
    (r"\b(array<[\w: ]+), \d+>", r"\1>"),  # most grow with an enumeration
    (r"\bchrono::duration<long, ratio<1, 1000000000>>", "nanoseconds"),
    (r"\((lambda|unnamed)[^)]*\)", r"(\1)"),
    (r"type-parameter-(\d+)-(\d+)", r"T\1\2"),
    (r"\bless<>", "less<void>"),
    (r"\bfstring<(.*?)>::t\b", r"basic_format_string<\1>"),
    (r"\bboost::system::result\b", "result"),
)

Lines = dict[str, list[str]]  # by header


@dataclass
class Headers:
    lines: Lines = field(default_factory=lambda: defaultdict(list))
    includes: Lines = field(default_factory=lambda: defaultdict(list))

    def visible_in(self, header: str) -> list[str]:
        """The header and all that it includes."""
        reached = [header]
        for one in reached:
            reached += [name for name in dict.fromkeys(self.includes[one]) if name not in reached]
        return reached


def kind_of(cursor: Cursor) -> str:
    return str(call("getCursorKindSpelling", cursor.kind))


def spelt(of: Type) -> str:
    text: str = call("getTypeSpelling", call("getCanonicalType", of))
    for pattern, replacement in SPELLINGS:
        text = re.sub(pattern, replacement, text)
    if re.search(r"\bT\d\d\b|\.\.\.", text):  # each version of clang spells a dependent type in its own way
        text = re.sub(r"typename |\b[a-z_]+::", "", re.sub(r"<.*>", "<>", text))
    return text


def name_of(cursor: Cursor) -> str:
    parent = call("getCursorSemanticParent", cursor)
    own = re.sub(r"(?<=\w)<.*|^\(.*", "", call("getCursorSpelling", cursor)).replace("operator ", "operator-")
    if kind_of(cursor) == "CXXConversion":
        own = "operator"  # its result tells which
    scope = name_of(parent) if call("isDeclaration", parent.kind) else ""
    return "::".join(filter(None, (scope, own)))


def function_line(cursor: Cursor, name: str) -> str:
    signature = call("getCanonicalType", call("getCursorType", cursor))
    count = call("getNumArgTypes", signature)
    # A result such as std::function<void(int)> has parameters too, which come first.
    declared = [child for child in children(cursor) if kind_of(child) == "ParmDecl"]
    parameters = [spelt(call("getArgType", signature, i)) + ("" if call("Cursor_isNull", call("Cursor_getVarDeclInitializer", one)) else " =")
                  for i, one in enumerate(declared[len(declared) - count:])]
    is_virtual = call("CXXMethod_isVirtual", cursor)
    is_deduced = kind_of(cursor) == "CXXDestructor" or call("CXXMethod_isDefaulted", cursor)
    qualifiers = {" const": call("CXXMethod_isConst", cursor), " static": call("CXXMethod_isStatic", cursor),
                  " " + "&" * call("Type_getCXXRefQualifier", signature): call("Type_getCXXRefQualifier", signature),
                  " protected": call("getCXXAccessSpecifier", cursor) == PROTECTED}
    promises = {"virtual": is_virtual, "defined": is_virtual and not call("CXXMethod_isPureVirtual", cursor),
                "implicit": call("CXXConstructor_isConvertingConstructor", cursor) and count > 0,
                "noexcept": call("getTypeSpelling", signature).endswith(" noexcept") and not is_deduced}
    is_constructor = "CXXConstructor" in (kind_of(cursor), call("getCursorKindSpelling", call("getTemplateCursorKind", cursor) or cursor.kind))
    line = f"{'constructor' if is_constructor else 'function'} {name}({'; '.join(parameters)})"
    line += "".join(word for word, applies in qualifiers.items() if applies)
    line += "" if is_constructor else " -> " + spelt(call("getResultType", signature))
    return " | ".join(filter(None, (line, " ".join(word for word, applies in promises.items() if applies))))


def lines_of(cursor: Cursor) -> Iterator[str]:
    """The declaration and those inside it."""
    kind = kind_of(cursor)
    is_private = call("getCXXAccessSpecifier", cursor) == PRIVATE and kind != "FriendDecl"
    if not call("isDeclaration", cursor.kind) or is_private or call("getCursorAvailability", cursor) == DELETED:
        return
    name = name_of(cursor).removeprefix("causalcheck::")
    if kind in GROUPS or (kind == "UnexposedDecl" and not call("getCursorSpelling", cursor)):
        for child in children(cursor):
            yield from lines_of(child)
    elif (kind in CLASSES or kind == "EnumDecl") and call("isCursorDefinition", cursor):
        yield f"type {name}"
        for child in children(cursor):
            if kind_of(child) == "C++ base class specifier" and call("getCXXAccessSpecifier", child) != PRIVATE:
                yield f"base {name}: {spelt(call('getCursorType', child))}"
            yield from lines_of(child)
    elif kind in FUNCTIONS:
        yield function_line(cursor, name)
    elif kind in ("FieldDecl", "VarDecl"):
        yield f"{'field' if kind == 'FieldDecl' else 'variable'} {name}: {spelt(call('getCursorType', cursor))}"
    elif kind in ("TypeAliasDecl", "TypedefDecl"):
        yield f"alias {name}: {spelt(call('getTypedefDeclUnderlyingType', cursor))}"
    elif kind == "EnumConstantDecl":
        yield f"enumerator {name}"
    elif kind in ONLY_NAMED:
        yield f"name {name}"


def read_headers(root: Path, names: list[str]) -> Headers:
    libpq = subprocess.run(["pkg-config", "--cflags", "libpq"], capture_output=True, text=True, check=False).stdout.split()
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder, "all.cc")
        source.write_text("".join(f'#include "{name}"\n' for name in names))
        unit = parse(source, ["-std=c++20", f"-I{root}", *libpq])
    headers = Headers()
    for cursor in children(unit):
        header = file_of(cursor).removeprefix(f"{root}/")
        if header not in names:
            continue
        if kind_of(cursor) == "inclusion directive":
            headers.includes[header].append(call("getCursorSpelling", cursor))
        elif kind_of(cursor) == "macro definition":
            macro = call("getCursorSpelling", cursor)
            if f"#undef {macro}" not in (root / header).read_text().splitlines():
                headers.lines[header].append(f"macro {macro}")
        else:
            headers.lines[header] += lines_of(cursor)
    return headers


def read_installed(root: Path) -> Headers:
    listed = (root / "cmake/installed_headers.txt").read_text().splitlines()
    headers = read_headers(root, [name for name in listed if name and not name.startswith("#")])
    for moves in root.glob("harness/compat/moved_*.txt"):
        for old, new in re.findall(r"^([^#\s]+) (\S+)$", moves.read_text(), re.MULTILINE):
            headers.includes[old].append(new)
    return headers


@functools.cache
def uses_of(line: str) -> frozenset[str]:
    """What a program may do with the declaration. Overloads can take over the uses of a function with defaults."""
    function = re.fullmatch(r"(function|constructor) (\S+?(?:\(\))??)\((.*?)\)((?: [a-z&]+)*(?: -> .*?)?)(?: \| (.*))?", line)
    if not function:
        return frozenset([line])
    kind, name, listed, rest, promises = function.groups("")
    parameters = listed.replace(" =", "").split("; ") if listed else []
    calls = [f"call {name}({'; '.join(parameters[:count])}){rest}" for count in range(len(parameters) - listed.count(" ="), len(parameters) + 1)]
    address = [f"address of {calls[-1]}"] if kind == "function" else []
    return frozenset(calls + address + [f"{promise} {calls[0]}" for promise in promises.split()])


def broken(released: Lines, now: Headers) -> list[str]:
    """A sentence for each released declaration that a program can no longer use as before."""
    found = []
    for header, lines in released.items():
        current = list(dict.fromkeys(line for one in now.visible_in(header) for line in now.lines[one]))
        uses = Counter(use for line in current for use in uses_of(line))
        last_field: dict[str, int] = {}
        for line in lines:
            if any(use not in uses for use in uses_of(line)):
                found.append(f"{header}: removed or changed: {line}")
            elif any(uses[use] > 1 for use in uses_of(line) if use.startswith("call ")):
                found.append(f"{header}: a call has become ambiguous: {line}")
            elif line.startswith("field "):  # designated initialisers depend on the order
                owner = line.partition(": ")[0].rpartition("::")[0]
                if current.index(line) < last_field.get(owner, 0):
                    found.append(f"{header}: moved before an earlier field: {line}")
                last_field[owner] = current.index(line)
    return found


def read_list(file: Path) -> Lines:
    lines: Lines = {}
    for line in file.read_text().splitlines():
        if line.startswith("["):
            of_header = lines.setdefault(line[1:-1], [])
        elif line and not line.startswith("#"):
            of_header.append(line)
    return lines


def record(commit: str) -> None:
    file = RELEASES / commit / "declarations.txt"
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.check_output(["git", "archive", commit, "adapters", "checker", "cmake", "fixtures", "harness"], cwd=ROOT)
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        headers = read_installed(Path(folder))
    others = [read_list(other) for other in RELEASES.glob("*/declarations.txt") if other != file]
    text = f"# What the installed headers of {commit} declare, beyond the other lists. Written by tests/tidy/declarations.py.\n"
    for header, lines in sorted(headers.lines.items()):
        new = [line for line in dict.fromkeys(lines) if not any(line in other.get(header, ()) for other in others)]
        text += "".join(f"{line}\n" for line in (f"[{header}]", *new)) if new else ""
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    print(file)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    record(sys.argv[1])
