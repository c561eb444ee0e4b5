"""Each cause of a failure gets one report and one fingerprint, and a shrunk failure keeps its cause."""

from typing import Any

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

SIX_BUGS = """
const bug = (name) => process.env.BUGS.includes(name);
require('api').serve(() => {
  const rows = new Map(), sorted = () => [...rows].sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  const put = (key, value) => ((bug('key') && key in {}) || (bug('value') && value === 'a:b') ? rows.delete(key) : rows.set(key, value));
  return {
    put,
    putMany: (pairs) => pairs.forEach((pair) => put(...pair)),
    get: (key) => rows.get(key),
    delete: (key) => rows.delete(key),
    has: (key) => (bug('has') ? Boolean(rows.get(key)) : rows.has(key)),
    size: () => rows.size,
    clear: () => bug('clear') || rows.clear(),
    scan: ({reverse, limit = Infinity}) => (reverse && !bug('reverse') ? sorted().reverse() : sorted()).slice(0, limit + bug('limit')),
    contract: {keys: ['reserved'], ranges: ['reverse', 'limit'], evicts: false},
  };
}, {disposable: true});
"""
# With its default option, each store takes less than the failure needs, and fails in the same way if it gets more.
NARROW_DEFAULT = """
const {BUGS, FIELD} = process.env;
require('api').serve(({draw}) => {
  const rows = new Map(), isWide = draw('wide', [false, true]);
  const isOdd = (key, value) => ({values: value === true, stores_null: value === null, keys: key === ''})[FIELD];
  return {
    put: (key, value) => rows.set(key, isOdd(key, value) && (BUGS || !isWide) ? 'other' : value),
    get: (key) => rows.get(key),
    contract: isWide ? {[FIELD]: {values: 'json', stores_null: true, keys: ['empty']}[FIELD]} : {},
  };
}, {disposable: true});
"""
# `maintain` prints the file `words`, and exits if EXIT is set.
# Two verbs lead to the bug in `drop`. The one in `has` has the same message.
THROWS_IN_NODE = """
require('api').serve(() => {
  const rows = new Map();
  function drop(key) {
    if (process.env.BUGS && rows.size === 3) rows.none.size;
    return rows.delete(key);
  }
  const has = (key) => (process.env.BUGS && rows.size === 4 ? rows.none.size : rows.has(key));
  return {put: (key, value) => rows.set(key, value), get: (key) => rows.get(key), has, delete: drop,
          clear: () => [...rows.keys()].forEach(drop), contract: {stores_null: true, keys: ['plain'], evicts: false}};
}, {disposable: true});
"""

THROWS_IN_PYTHON = """
import os
from causalcheck.api import serve
def make(env):
    rows = {}
    def drop(key):
        if os.environ["BUGS"] and len(rows) == 3: rows.none
        rows.pop(key, None)
    def has(key):
        return rows.none if os.environ["BUGS"] and len(rows) == 4 else key in rows
    return {"put": rows.__setitem__, "get": rows.get, "has": has, "delete": drop, "clear": lambda: [*map(drop, [*rows])],
            "contract": {"values": "number", "keys": ["plain"], "evicts": False}}
serve(make, disposable=True)
"""

PRINTS = """
import os, pathlib
from causalcheck.api import serve
def maintain():
    os.write(2, pathlib.Path("words").read_bytes())
    if os.environ.get("EXIT"):
        os._exit(1)
def make(env):
    path = lambda key: pathlib.Path(env.folder, key.encode().hex())
    return {"put": lambda key, value: path(key).write_bytes(value.encode()), "maintain": maintain, "contract": {"keys": ["plain"]},
            "get": lambda key: path(key).read_bytes().decode() if path(key).exists() else None}
serve(make, folder=bool(os.environ.get("FOLDER")))
"""
FREED = """==41==ERROR: AddressSanitizer: heap-use-after-free on address 0x60 at pc 0x55
    #0 0x7f1 in __interceptor_memcpy ../libsanitizer/common.inc:827
    #1 0x551 in void Tree<int>::split(Node*, int) const /src/tree.cc:12:7
    #2 0x552 in put(char const*) /src/db.cc:40

freed by thread T0 here:
    #0 0x553 in drop() /src/db.cc:9
  Left alloca redzone:     ca
"""
REPORTS = {
    FREED: "AddressSanitizer: heap-use-after-free; stack: Tree::split (tree.cc:12:7) < put (db.cc:40)",
    "/src/db.cc:7:3: runtime error: division by zero\n": "db.cc:7:3: runtime error: division by zero",
    "WARNING: ThreadSanitizer: data race (pid=7)\n  Write of size 4:\n    #0 bump() /src/db.cc:3 (db+0x1)\n": "data race; stack: bump (db.cc:3)",
    "==7==WARNING: MemorySanitizer: use-of-uninitialized-value\n": "MemorySanitizer: use-of-uninitialized-value",
    "==7==ERROR: LeakSanitizer: detected memory leaks\n\nDirect leak:\n    #0 0x1 in malloc (db+0x1)\n    #1 0x2 in grow db.c:5\n": "leaks; stack: grow",
    "WARNING: DATA RACE\nRead at 0x1:\n  main.(*DB).Get()\n      /src/db.go:8 +0x3\n": "DATA RACE; stack: main.(*DB).Get (db.go:8)",
}
PANICS = {
    "panic: page 7 is free\n\ngoroutine 1:\nmain.spill(0x1)\n\t/db.go:8 +0x3\n\ngoroutine 2:\nmain.idle()\n\t/db.go:1\n": "7 is free; stack: main.spill (db.go:8)",
    "thread 'main' panicked at src/db.rs:4:5:\nno root\nnote: one\nnote: two\nnote: three\n": "src/db.rs:4:5: | no root",
    "db: db.cc:4: void split(): Assertion `n > 1' failed.\na\nb\nc\n": "Assertion `n > 1' failed",
    "Error: no such page\n    at get (db.js:1:2) {\n  a: 1,\n  b: 2\n}\n\nNode.js v18.0.0\n": "Error: no such page",
}


class CausesTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def node(self, source: str) -> str:
        self.write("store.js", source.replace("'api'", repr(f"{SOURCE}/libraries/node/api")))
        return "fuzz 'exec:node store.js' --seed 1 --jobs 1"


class WrongResults(CausesTest):
    def test_six_bugs_are_six_causes(self) -> None:
        fuzz = f"causalcheck {self.node(SIX_BUGS)} --runs 300 --keep-going {FIND_ONLY}"
        said = self.sh(fuzz, 1, BUGS="key value has clear reverse limit")
        self.assertIn("\n6 causes:\n", said)
        self.assertEqual(len(list(self.folder.glob("causalcheck-out/causes/reports/*.html"))), 6)
        self.sh(fuzz, BUGS="")

    def test_a_known_cause_does_not_accept_another_of_its_kind(self) -> None:
        fuzz = f"{self.node(SIX_BUGS)} --runs 200 {UNTIMED} --confirm-time 0"
        self.env["BUGS"] = "key"
        (found,) = self.result(f"{fuzz} --keep-going --corpus corpus", 1)["violations"]
        self.assertIn(f"fingerprint {found['fingerprint']}", found["counterexample"])
        self.write("known", f"{found['fingerprint']} 2999-01-01 reserved keys\n")
        self.assertIn("fails still", self.sh(f"causalcheck {fuzz} --known known --corpus corpus"))
        self.assertIn('put("a", "a:b")', self.sh(f"causalcheck {fuzz} --known known", 1, BUGS="key value"))

    def test_the_fingerprint_of_a_default_campaign_accepts_only_its_cause(self) -> None:
        fuzz = f"{self.node(SIX_BUGS)} --runs 200 {UNTIMED} --confirm-time 0"
        self.env["BUGS"] = "key"
        (found,) = self.result(fuzz, 1)["violations"]
        self.assertIn(f"fingerprint {found['fingerprint']}", found["counterexample"])
        self.write("known", f"{found['fingerprint']} 2999-01-01 reserved keys\n")
        self.sh(f"causalcheck {fuzz} --known known")
        said = self.sh(f"causalcheck {fuzz} --known known", 1, BUGS="key value")
        self.assertIn('put("a", "a:b")', said)
        self.assertNotRegex(said, "(shrunk from|still) 2 calls")

    def test_an_exception_has_one_report_for_its_statement(self) -> None:
        self.write("store.py", THROWS_IN_PYTHON)
        for fuzz in (self.node(THROWS_IN_NODE), "fuzz 'exec:python3 -S store.py' --seed 1 --jobs 1"):
            with self.subTest(fuzz):
                command = f"causalcheck {fuzz} --runs 100 --keep-going {FIND_ONLY}"
                said = self.sh(command, 1, BUGS="1")
                self.assertIn("\n2 causes:\n", said)
                self.assertRegex(said, r"thrown in \S*drop: if .*rows.none")
                self.sh(command, BUGS="")

    def test_a_shrunk_failure_stays_inside_the_contract(self) -> None:
        for field in ("values", "stores_null", "keys"):
            with self.subTest(field):
                self.env |= {"BUGS": "1", "FIELD": field}
                (found,) = self.result(f"{self.node(NARROW_DEFAULT)} --runs 2000 {UNTIMED} --confirm-time 0", 1)["violations"]
                self.sh(f"node {found['test']}", 1)
                self.sh(f"node {found['test']}", BUGS="")

    def test_a_misspelt_history_accuses_nobody(self) -> None:
        self.sh(f"causalcheck {self.node(SIX_BUGS)} --runs 1 --history right || true; causalcheck check right", BUGS="")
        for right, wrong in (("result", "results"), ("result", "Value"), ("args", "arg"), ("invoke", "invoked")):
            self.assertIn(f'"{right}"', self.sh(f"""sed '3,$s/"{right}"/"{wrong}"/' right >wrong; causalcheck check wrong""", 3))
        self.sh("""sed 's/"by"/"comment":"mine","by"/' right >mine; causalcheck check mine""")


class Crashes(CausesTest):
    def fuzz(self, words: str, code: int = 1, flags: str = FIND_ONLY) -> Any:
        self.write("store.py", PRINTS)
        self.write("words", words)
        result = self.result(f"fuzz 'exec:python3 -S store.py' --seed 1 --jobs 1 --runs {60 if code else 12} --events 30 --faults none {flags}", code)
        return result["violations"][0] if code == 1 else result

    def test_every_sanitizer_is_heard(self) -> None:
        for words, told in REPORTS.items():
            with self.subTest(told):
                self.assertIn(told, self.fuzz(words)["sentence"])
        self.fuzz("db.go:7: runtime error: recovered\n==7==WARNING: AddressSanitizer failed to allocate 0x10 bytes\n", 0)

    def test_a_report_is_shrunk_to_its_call(self) -> None:
        for self.env["FOLDER"] in ("", "1"):
            self.assertEqual(self.fuzz(FREED, flags=f"{UNTIMED} --confirm-time 0")["shrunk"]["calls"], 1)

    def test_a_known_crash_is_accepted_and_no_other(self) -> None:
        self.env |= {"FOLDER": "1", "EXIT": "1"}
        one, other, *_ = PANICS
        self.write("known", f"{self.fuzz(one)['fingerprint']} 2999-01-01 ticket 3\n")
        self.fuzz(other, 1, f"--known known {FIND_ONLY}")
        self.assertGreater(self.fuzz(one, 0, "--known known")["known"][0]["runs"], 0)

    def test_a_crash_shows_its_cause_and_has_its_fingerprint(self) -> None:
        self.env |= {"FOLDER": "1", "EXIT": "1"}
        fingerprints = {self.fuzz(FREED.replace(old, new))["fingerprint"] for old, new in (("0x", "0x9"), (":12", ":13"), ("split", "merge"))}
        self.assertEqual(len(fingerprints), 2)
        for words, told in PANICS.items():
            found = self.fuzz(words)
            self.assertIn(told, found["sentence"])
            fingerprints.add(found["fingerprint"])
        self.assertEqual(len(fingerprints), 2 + len(PANICS))
