"""Every verb, under every fault, scheduler and host, in every language: a wrong answer never passes in silence.

A row is a verb of the program's own table, a second way (also of a snapshot's verb, and of commit), a drawn option or a namespace.
The stores beside this file make it wrong by sending its calls to an empty store. A column is HOST/FAULT, HOST/SCHEDULER, or HOST/LEVEL+CLAIM with either part optional. A cell has to
break, unless not_breaking.txt says that it is refused or named as not tested. The control of a column has all rows, none of them wrong,
and has to hold. `Handles` does the same for the verbs of transactions and snapshots, and `Contract` for the fields of the contract.

By default a sample runs that has every row and column. MATRIX_SEED draws another one. MATRIX_CELLS runs all cells that match a pattern
like those of not_breaking.txt: '* * *', or 'has,scan folder/* node'. With MATRIX_PAIRWISE=1 the languages take turns among
those cells, so that every pair of row, column and language still runs. Five consecutive values of MATRIX_SEED then cover all cells.
"""

import fnmatch
import itertools
import json
import os
import random
import re
import shlex
import shutil
import subprocess
from typing import NamedTuple

from tests.compiled import built
from tests.program import FIND_ONLY, SOURCE, ProgramTest

HERE = SOURCE / "tests/matrix"
SEED = int(os.environ.get("MATRIX_SEED", "1"))
PAIRWISE = os.environ.get("MATRIX_PAIRWISE") == "1"
PROGRAMS = {"node": ["node", str(HERE / "store.js")], "python": ["python3", str(HERE / "store.py")], "c++": [os.environ["MATRIX_STORE"]]}
TOOLS = {"go": "go", "rust": "cargo"}  # these stores are built by the test
VERBS, *FAULTS = subprocess.check_output(PROGRAMS["c++"], text=True).splitlines()
ROWS = [*VERBS.split(), "option", "way", "handleWay", "commitWay", "namespace"]
HOSTS = ("table", "concurrent", "connect", "shared", "folder", "cluster", "lock-step", "plain", "simulate", "network")
SCHEDULERS = {"every-interleaving": "--every-interleaving --program=wr,r", "turns": "--env CAUSALCHECK_THREADS=turns"}
LEVELS = ("eventual", "session", "causal", "linearizable")
WITH_LEVELS = ("table", "connect", "network")
# No stronger claim may lose a bug. Where reads may be stale, at least a write that does nothing has to be found.
STRONG = ("table/+causal", "table/+linearizable", "table/+snapshot-isolation", "table/+serializable", "concurrent/+strict-serializable",
          "connect/eventual+linearizable", *(f"{host}/linearizable" for host in WITH_LEVELS))
WEAK = ("connect/session+strict-serializable", *(f"{host}/{level}" for host in WITH_LEVELS for level in LEVELS[:-1]))
WRITES = ("put", "delete", "remove", "take", "putIf", "putIfAbsent", "getOrPut", "increment", "append", "putExpiring", "expire", "putMany",
          "deleteMany", "batch", "transact", "clear", "deleteRange", "deletePrefix", "commit", "enqueue")
COLUMNS = [*(f"{host}/none" for host in HOSTS), *FAULTS, *STRONG, *WEAK,
           "table/heavy", "network/heavy", "connect/light", "cluster/crash", "folder/turns",
           "lock-step/light", "folder/every-interleaving", "simulate/every-interleaving"]
NOT_IN_CPP = ("connect", "cluster", "lock-step", "plain", "simulate")

QUEUE = ["enqueue", "dequeue", "ack", "nack", "length"]
# What a store offers for a row, if that is not the row alone; and how a summary may name it.
OFFERS = {**dict.fromkeys(QUEUE, QUEUE), **{move: ["cursor"] for move in ("next", "prev", "seek")},
          "timeToLive": ["timeToLive", "putExpiring"], "commit": ["begin"], "rollback": ["begin"], "handleWay": ["snapshot"],
          "commitWay": ["begin"]}
NAMES = {**dict.fromkeys(("next", "prev", "seek"), "cursor"), "way": "has", "option": "has|mode=other", "operation": "operations?",
         "expire": "expire|expiry", "putExpiring": "putExpiring|expiry", "putIf": "putIf|compare-and-set",
         "getMany": "getMany|multi-key-read", "transact": "transact(ion)?", "commit": "begin", "rollback": "begin", "handleWay": "snapshot",
         "commitWay": "begin"}

# The store in Python keeps its data in these nodes. For those of other languages they are only there to be hit.
NODE = (HERE / "node.py").read_text()
CLUSTER = {"start": "python3 -S node.py {ip} {data}", "port": 7411, "failover": "100ms", "leave": "true", "join": "true",
           "survives_disk_loss": True}


class Cell(NamedTuple):
    row: str
    column: str
    language: str

    def matches(self, patterns: list[str]) -> bool:
        return all(any(fnmatch.fnmatchcase(part, one) for one in pattern.split(",")) for part, pattern in zip(self, patterns, strict=True))

    def exists(self) -> bool:
        host, fault = self.column.split("/")
        if (self.column in WEAK and self.row not in WRITES) or (self.language == "rust" and fault.startswith(LEVELS)):
            return False
        if host == "network":  # tests/network shows that the other languages do the same
            return self.language == "node"
        if self.language in TOOLS:
            return host in ("table", "concurrent", "connect", "shared", "folder", "cluster") and fault not in SCHEDULERS
        return self.language != "c++" or not self.column.startswith(NOT_IN_CPP)

    def has_its_turn(self) -> bool:
        languages = [language for language in (*PROGRAMS, *TOOLS) if self._replace(language=language).exists()]
        return self.language == languages[(ROWS.index(self.row) + COLUMNS.index(self.column) + SEED) % len(languages)]

    def expected(self) -> str:
        return next((line[3] for line in NOT_BREAKING if self.matches(line[:3])), "breaks")


NOT_BREAKING = [line.split() for line in (HERE / "not_breaking.txt").read_text().splitlines() if line and not line.startswith("#")]


def chosen_cells(languages: tuple[str, ...] = (*PROGRAMS, *TOOLS), sampled: tuple[str, ...] = (*COLUMNS,), pairwise: bool = PAIRWISE) -> list[Cell]:
    cells = [cell for cell in map(Cell._make, itertools.product(ROWS, COLUMNS, languages)) if cell.exists()]
    if pattern := os.environ.get("MATRIX_CELLS"):
        return [cell for cell in cells if cell.matches(pattern.split()) and (not pairwise or cell.has_its_turn())]
    draws = random.Random(SEED)
    cells.sort(key=lambda _: draws.random())
    sample: list[Cell] = []
    for column in sampled:
        rows = {cell.row for cell in sample}
        sample.append(min((cell for cell in cells if cell.column == column),
                          key=lambda cell: (column.startswith("cluster") and cell.language != "python", cell.row in rows)))
    # Each row also has to break somewhere. These cells share the controls of the others.
    controlled = {cell[1:] for cell in sample if not cell.column.startswith("cluster")}
    for row in ROWS:
        if not any(cell.row == row and cell.expected() == "breaks" for cell in sample):
            sample.append(next(cell for cell in cells if cell.row == row and cell[1:] in controlled and cell.expected() == "breaks"))
    return sample


class Matrix(ProgramTest):
    rows = ROWS

    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONPYCACHEPREFIX": str(self.folder),
                     "NODE_PATH": str(SOURCE / "tests/simulation/node_modules")}

    def cells(self) -> list[Cell]:
        return chosen_cells((*PROGRAMS,))

    def program(self, language: str) -> list[str]:
        return PROGRAMS[language]

    def command(self, cell: Cell, rows: list[str], runs: int) -> str:
        host, fault = cell.column.split("/")
        offered = dict.fromkeys(["put", "get", "delete", *(one for row in rows for one in OFFERS.get(row, [row]))])
        program = shlex.join([*self.program(cell.language), host, cell.row, *offered])
        level = claim = ""
        if cell.column in STRONG + WEAK:
            (level, _, claim), fault = fault.partition("+"), "heavy" if host == "network" else "none"
        for name, word in ("MATRIX_LEVEL", level), ("MATRIX_CLAIM", claim):
            program = f"{name}={word} {program}" if word else program
        if cell.language == "c++" and host != "folder":
            return f"CAUSALCHECK_RUNS={runs} CAUSALCHECK_FAULTS={fault} {program}"
        if cell.language == "c++" and fault != "turns":
            program = f"CAUSALCHECK_THREADS=plain {program}"
        if cell.language == "node" and host in ("lock-step", "simulate"):
            self.needs(os.path.exists(self.env["NODE_PATH"]), "@sinonjs/fake-timers")
        backend, flags = shlex.quote(f"exec:{program}"), SCHEDULERS.get(fault, f"--faults {fault}")
        if host == "cluster":
            self.write("node.py", NODE)
            self.write("cluster.json", json.dumps({**CLUSTER, "adapter": program}))
            backend = "cluster:cluster.json" + (" --simulate" if fault.startswith("bad-") else "")
        if claim and cell.language in TOOLS:  # their libraries pass the flag
            flags += f" --claim {claim}"
        if fault == "upgrade":
            flags += f" --upgrade-from {shlex.quote(program)}"
        if fault != "every-interleaving":
            flags += f" --seed 1 --runs {runs} --topics 4 --events 30 {FIND_ONLY}"
        return f"causalcheck fuzz {backend} --jobs 1 --out '' {flags}"

    def outcome(self, cell: Cell, rows: list[str], runs: int) -> tuple[str, str]:
        command = self.command(cell, rows, runs)
        said, _, code = self.sh(f"{command} && echo @0 || echo @$?").rpartition("@")
        outcome = {0: "holds", 1: "breaks", 2: "unknown", 3: "refused"}.get(int(code), "fails")
        named = rf"^ *not tested [^:]*\b({NAMES.get(cell.row, cell.row)})\b"
        if outcome in ("holds", "unknown") and re.search(named, said.replace("_", ""), re.IGNORECASE | re.MULTILINE):
            outcome = "named"
        return outcome, f"\n{command}\n{said}"

    def test_each_cell_breaks_or_is_listed(self) -> None:
        for cell in self.cells():
            with self.subTest(" ".join(cell)):
                # A campaign ends at its first failure, which mostly comes within ten runs. Long faults leave out `reopen` and
                # `begin`, so there only the targeted runs at the end call those.
                has_long_faults = cell.column.startswith("cluster") and cell.column != "cluster/none"
                runs = 8 if has_long_faults else 600 if cell.expected() == "breaks" else 20
                outcome, said = self.outcome(cell, [cell.row], runs)
                self.assertEqual(outcome, cell.expected(), said)

    def test_no_control_breaks(self) -> None:
        runs = 60 if "MATRIX_CELLS" in os.environ else 8
        for control in sorted({cell._replace(row="none") for cell in self.cells() if cell.expected() != "refused"}):
            with self.subTest(" ".join(control)):
                outcome, said = self.outcome(control, self.rows, runs // 4 if control.column.startswith("cluster") else runs)
                self.assertEqual(outcome, "holds", said)

    def test_the_list_excuses_no_silent_cell(self) -> None:
        self.assertLessEqual({line[3] for line in NOT_BREAKING}, {"breaks", "named", "refused"})


class AfterTheFault(Matrix):
    """The cells above may break before their fault has hit. What follows a fault is the same in all languages, so one stands for them."""

    test_no_control_breaks = test_the_list_excuses_no_silent_cell = None

    @staticmethod
    def gap_of(cell: Cell) -> str:
        """What the summary has to name, if the verb cannot be checked after the fault."""
        if cell.row in ("ack", "length"):  # a queue may deliver any message again
            return "duplicates after a fault"
        if cell.matches(["begin,commit,commitWay,rollback", "*/late-request", "*"]):  # the request could join the transaction
            return "pairs of verb and fault: begin after late-request"
        return ""

    def cells(self) -> list[Cell]:
        # After corruption a store may lose any write, so an empty one is not wrong. A slow disk restarts nothing.
        columns = [column for column in FAULTS if column.startswith(("folder/", "table/")) and column not in ("folder/corruption", "folder/slow-disk")]
        cells = [cell for cell in chosen_cells(("python",), (*columns,), pairwise=False) if cell.column in columns and cell.expected() == "breaks"]
        if PAIRWISE:  # here the faults take turns
            cells = [cell for cell in cells if (ROWS.index(cell.row) + sorted(columns).index(cell.column) + SEED) % 4 == 0]
        return cells if "MATRIX_CELLS" in os.environ else [*{cell.column: cell for cell in reversed(cells)}.values()]

    def checked_cells(self, host: str) -> list[Cell]:
        return [cell for cell in self.cells() if cell.column.startswith(host) and not self.gap_of(cell)]

    def test_what_is_not_checked_after_a_fault_is_named(self) -> None:
        for cell in [cell for cell in self.cells() if self.gap_of(cell)] or [Cell("ack", "table/drop-answer", "python")]:
            with self.subTest(" ".join(cell)):
                self.assertRegex(self.sh(self.command(cell._replace(row="none"), [cell.row], 12)), f"not tested +{self.gap_of(cell)}")

    def test_each_cell_breaks_or_is_listed(self) -> None:
        """The verb is wrong only in a process that has found the files of an earlier one."""
        for cell in self.checked_cells("folder/"):
            with self.subTest(" ".join(cell)):
                command = self.command(cell, [cell.row], 600).removeprefix("causalcheck ").replace("--out ''", "--out out")
                self.env["MATRIX_AFTER_RESTART"] = "1"
                history = self.read(self.result(command, 1)["violations"][0]["artifact"] + "/history.jsonl")
                self.assertIn(f'"{cell.column.split("/")[1]}"', history.partition("\n")[2])

    def test_a_later_crash_does_not_excuse_a_silent_watch(self) -> None:
        script = [{"invoke": "watch", "args": ["a"], "handle": 1}, {"invoke": "put", "args": ["a", "v1"]},
                  {"invoke": "catchUp", "args": ["a"], "on": 1}, {"inject": "crash"}, {"invoke": "get", "args": ["a"]}]
        for row, code in ("none", 0), ("watch", 1):
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                                "backend": f"exec:node {HERE}/store.js folder {row} put get watch"}))
            self.sh("causalcheck replay plan.json --times 1", code)

    def test_a_restart_excuses_only_the_watches_before_it(self) -> None:
        watch, crash = {"invoke": "watch", "args": ["a"], "handle": 1}, {"inject": "crash"}
        for row, start, code in ("none", [crash, watch], 0), ("watch", [crash, watch], 1), ("watch", [watch, crash], 0):
            script = [*start, {"invoke": "put", "args": ["a", "v1"]}, {"invoke": "catchUp", "args": ["a"], "on": 1}, {"invoke": "get", "args": ["a"]}]
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                                "backend": f"exec:node {HERE}/store.js folder {row} put get watch"}))
            self.sh("causalcheck replay plan.json --times 1", code)

    def test_a_nack_is_checked_after_the_last_restart(self) -> None:
        self.sh("MATRIX_AFTER_RESTART=1 " + self.command(Cell("nack", "folder/crash", "python"), ["nack"], 100), 1)

    def test_each_verb_is_decided_after_each_fault_of_a_request(self) -> None:
        """A store cannot tell that such a fault has hit. A decided result is one that the checker could have rejected."""
        for cell in self.checked_cells("table/"):
            with self.subTest(" ".join(cell)):
                verb = {"way": "has", "handleWay": "snapshot", "commitWay": "commit", "option": "has", "namespace": "get"}.get(cell.row, cell.row)
                for runs in 60, 600:
                    command = self.command(cell._replace(row="none"), [cell.row], runs).removeprefix("causalcheck ")
                    verbs = self.result(command)["decided"]["after_faults"][cell.column.split("/")[1]]
                    if verb in verbs:
                        break
                self.assertIn(verb, verbs)


class Handles(Matrix):
    """The harness draws and checks these calls alike for all languages."""

    test_the_list_excuses_no_silent_cell = None
    READS = ("get", "has", "getMany", "hasMany", "list", "scan", "count", "size", "keys", "values", "entries", "keysWith", "iterate", "cursor", "way")
    STEPS = [f"begin.{verb}" for verb in WRITES if verb not in ("putExpiring", "expire", "commit", "enqueue")]
    VIEWS = [f"snapshot.{verb}" for verb in READS]
    OF_HANDLES = [*STEPS, *(f"begin.{verb}" for verb in READS), *VIEWS]
    rows = [*OF_HANDLES, "increment", "append", "scan"]

    def cells(self) -> list[Cell]:
        columns = {**dict.fromkeys(("table/none", "table/heavy", "folder/power-loss", "connect/linearizable"), self.OF_HANDLES),
                   "connect/causal": self.STEPS, "network/heavy": self.VIEWS}
        cells = [Cell(row, column, "node") for column, rows in columns.items() for row in rows]
        pattern = os.environ.get("MATRIX_CELLS")
        return [cell for cell in cells if cell.matches(pattern.split())] if pattern else cells[SEED % 13::13]


class Contract(ProgramTest):
    def fields(self) -> list[str]:
        self.needs(shutil.which("node"), "node")
        return self.sh(f"node {HERE}/contract.js").split()

    def test_each_field_has_a_store(self) -> None:
        known = re.findall(r'\{"(\w+)",\s+(?:true|false)', (SOURCE / "harness/workload/table/offer.cc").read_text())
        self.assertCountEqual([*self.fields(), "untested"], [*known, "state"])

    def test_each_field_has_a_bug_that_breaks_and_a_control_that_holds(self) -> None:
        for field, (bug, runs, code) in itertools.product(self.fields(), [("", 4, 0), ("bug", 2000, 1)]):
            with self.subTest(f"{field} {bug}"):
                faults = {"durability": "--faults crash", "detects_corruption": "--faults corruption"}.get(field, "")
                self.sh(f"causalcheck fuzz 'exec:node {HERE}/contract.js {field} {bug}' --jobs 1 --out '' --seed 1 --runs {runs} {faults} {FIND_ONLY}", code)


class GoAndRust(Matrix):
    """Their sample has every row in each language, and the columns in which a library has work of its own."""

    def cells(self) -> list[Cell]:
        columns = "concurrent/none", "table/restart-client", "connect/light", "shared/none", "folder/power-loss", "table/+serializable"
        return [cell for language in TOOLS for cell in chosen_cells((language,), columns)]

    def program(self, language: str) -> list[str]:
        self.needs(shutil.which(TOOLS[language]), TOOLS[language])
        return [built(f"tests/matrix/{language}")]
