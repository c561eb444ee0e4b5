"""Gives the same stores to every test runner, and demands the same verdicts. See README.md."""

import collections
import datetime
import importlib
import json
import os
import re
import subprocess
import unittest
from collections.abc import Iterator
from typing import Any, NamedTuple

from tests.program import SOURCE, ProgramTest, is_chosen
from tests.runners.conformance.rows import MODES, ROWS, Row
from tests.runners.conformance.runner import HERE, Runner

RUNNERS: list[Runner] = [runner for file in sorted(HERE.glob("runners_*.py"))
                         for runner in importlib.import_module(f"tests.runners.conformance.{file.stem}").RUNNERS]
DEFAULT_FIELDS = {"values": "text"}  # a library may leave these out of its offer


class Cell(NamedTuple):
    runner: Runner
    mode: str
    row: Row

    @property
    def name(self) -> str:
        return f"{self.runner.name} {self.mode} {self.row.name}"

    @property
    def applies(self) -> bool:
        needs = {self.row.name, self.row.store.get("failure"), *self.row.options}
        return self.mode not in self.runner.lacks and not any({need, f"{self.mode} {need}"} & set(self.runner.lacks) for need in needs)

    @property
    def options(self) -> dict[str, object]:
        # A campaign that is to break ends early.
        usual = {"seed": 1, "runs": 2000 if self.row.verdict == "breaks" else 12, "jobs": 1,
                 "shrink_time": "600000ms" if self.row.replays else "0ms", "flags": ["--confirm-time=0"]}
        options = {**usual, **MODES[self.mode], **self.row.options}
        return {name: value for name, value in options.items() if value is not None and name not in self.runner.lacks}


CELLS = [cell for row in ROWS for runner in RUNNERS for mode in row.modes if (cell := Cell(runner, mode, row)).applies]


def sample() -> list[Cell]:
    """Every row, and every mode of every runner. Each runner has a failure and its control; other rows go where they cost the least."""
    first = {"memory": "assertion-is-no-refusal", "folder": "control", "simulation": "control"}
    chosen = [cell for cell in CELLS if cell.row.name == first[cell.mode]]
    chosen += [cell for cell in CELLS if cell.name == "jest simulation hang"]  # Jest's own timers can hide a deadlock
    spent: collections.Counter[tuple[str, str]] = collections.Counter()

    def total(cell: Cell) -> int:
        return spent[cell.runner.name, cell.mode] + cell.runner.cost * (1 if cell.mode == "memory" else 3)

    for row in ROWS:
        if row.name not in first.values():
            chosen.append(cell := min((cell for cell in CELLS if cell.row is row), key=total))
            spent[cell.runner.name, cell.mode] = total(cell)
    return chosen


def contracts_in(value: Any) -> Iterator[dict[str, object]]:
    if isinstance(value, dict) and "contract" in value:
        yield value["contract"] or {}
    elif isinstance(value, dict | list):
        for item in value.values() if isinstance(value, dict) else value:
            yield from contracts_in(item)


class Cells(ProgramTest):
    """Has a generated test for each chosen cell."""

    def expect(self, cell: Cell, verdict: str, **env: str) -> str:
        done = subprocess.run(["bash", "-ec", f"ulimit -c 0; {self.command}"], cwd=self.folder, env=self.env | env, errors="replace",
                              timeout=900, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        said = done.stdout
        self.assertEqual(done.returncode == 0, verdict in ("holds", "skipped", "passes now"), f"expected: {verdict}\n{said}")
        if verdict in ("breaks", "unknown"):
            self.assertEqual(" breaks: " in said, verdict == "breaks", f"expected: {verdict}\n{said}")
        pattern = {"holds": "checked ", "skipped": cell.runner.skipped, "fails": "."}.get(verdict, verdict)
        self.assertTrue(re.search(pattern, said), f"expected: {verdict}\n{said}")
        return said

    def check(self, cell: Cell) -> None:
        runner, _, row = cell
        self.needs(runner.is_installed(), runner.name)
        self.command = runner.prepare(self.folder)
        self.env |= {"STORE": json.dumps(row.store), "STORE_OPTIONS": json.dumps(cell.options), "STORE_CONTRACT": json.dumps(row.contract),
                     "NO_COLOR": "1", "PYTHONDONTWRITEBYTECODE": "1"}
        self.write("known.txt", "")
        said = self.expect(cell, runner.verdicts.get(f"{cell.mode} {row.name}", row.verdict))
        for pattern in row.says:
            self.assertTrue(re.search(pattern.replace("@store@", re.escape(runner.store)), said), f"missing: {pattern}\n{said}")
        for pattern in row.omits:
            self.assertFalse(re.search(pattern, said), f"unexpected: {pattern}\n{said}")
        for files, pattern in row.files.items():
            self.assertTrue(re.search(pattern, self.read(files)), f"{files} lacks {pattern}\n{said}")
        if row.verdict == "breaks" and row.contract:
            self.check_contract(row)
        if row.replays:
            self.check_replay(cell, said)
        if "known" in row.options:
            self.check_acceptance(cell, said)

    def check_contract(self, row: Row) -> None:
        history = next(self.folder.glob("causalcheck-out/**/history.jsonl")).read_bytes()
        recorded = DEFAULT_FIELDS | next(contracts_in([json.loads(line) for line in history.splitlines()]))
        self.assertEqual({field: recorded.get(field) for field in row.contract}, row.contract)

    def check_replay(self, cell: Cell, said: str) -> None:
        self.assertTrue(self.read("causalcheck-out/**/saved/**/*.json"), f"nothing was saved\n{said}")
        artifact = re.findall(r"Again: CAUSALCHECK_REPLAY='?([^\s']+)", said)[0]
        script = json.loads((self.folder / artifact / "plan.json").read_text())["script"]
        self.assertLessEqual(len(script), 6, said)
        self.expect(cell, "breaks", CAUSALCHECK_REPLAY=artifact)
        self.expect(cell, "passes now", CAUSALCHECK_REPLAY=artifact, STORE="{}")

    def check_acceptance(self, cell: Cell, said: str) -> None:
        until = datetime.date.today() + datetime.timedelta(days=2)
        fingerprints = set(re.findall(r"\b([0-9a-f]{8}) \d{4}-\d\d-\d\d ", said))
        self.write("known.txt", "".join(f"{fingerprint} {until} accepted here\n" for fingerprint in fingerprints))
        self.assertIn("accepted here", self.expect(cell, "holds", STORE_OPTIONS=json.dumps(cell.options | {"runs": 12})))


def add_tests(patterns: str) -> None:
    cells = [cell for cell in CELLS if is_chosen(cell.name, patterns)] if patterns else sample()
    if not cells:
        raise ValueError(f"CONFORMANCE_CELLS={patterns} matches no cell")
    for cell in cells:
        setattr(Cells, "test_" + re.sub(r"\W", "_", cell.name), lambda self, cell=cell: self.check(cell))


add_tests(os.environ.get("CONFORMANCE_CELLS", ""))


def documented(page: str, heading: str) -> set[str]:
    """The names in the first column of the page's tables with that heading, in snake case."""
    tables = re.findall(rf"(?m)^\| {heading} \|.*\n((?:\|.*\n)+)", (SOURCE / "docs/reference" / page).read_text())
    names = [name for line in "".join(tables).splitlines() for name in re.findall(r"`(\w+)`", line.split("|")[1])]
    assert names, f"{page} has no table of {heading}s"
    return {re.sub("[A-Z]", r"_\g<0>", name).lower() for name in names}


class Coverage(unittest.TestCase):
    def test_every_documented_option_has_a_row(self) -> None:
        covered = {name for cell in CELLS for name in cell.options}
        self.assertEqual(documented("tests.md", "Node.js") - covered, set())

    def test_every_documented_field_of_the_contract_has_a_row(self) -> None:
        self.assertEqual(documented("tables.md", "field") - {field for cell in CELLS for field in cell.row.contract}, set())

    def test_the_sample_has_every_row_and_column(self) -> None:
        self.assertEqual(len(RUNNERS), 7, [runner.name for runner in RUNNERS])
        self.assertEqual({cell.row.name for cell in sample()}, {row.name for row in ROWS})
        self.assertEqual({(cell.runner.name, cell.mode) for cell in sample()}, {(cell.runner.name, cell.mode) for cell in CELLS})
