"""What is printed after a find, and the regression tests that are written."""

import json
import re
import sys
from typing import Any

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

# The file `bug` names the bug. Without it the store is correct.
# In the race, a put and a get wait for each other, so it does not matter which of them arrives first.
NODE_STORE = """
const bug = fs.existsSync('bug') ? fs.readFileSync('bug', 'utf8') : '';
const tick = () => new Promise((wake) => setTimeout(wake, 10));
class Store {
  data = new Map();
  cache = new Map();
  puts = 0;
  async put(key, value) {
    ++this.puts;
    if (bug === 'race') await tick();
    this.data.set(key, bug === 'trims' ? value.trim() : value);
    this.cache.delete(key);
    --this.puts;
  }
  async get(key) {
    if (bug !== 'race') return this.data.get(key);
    if (this.cache.has(key)) return this.cache.get(key);
    const value = this.data.get(key);
    do await tick(); while (this.puts > 0);
    this.cache.set(key, value);
    return value;
  }
  async delete(key) {
    if (bug === 'throws' && !this.data.has(key)) throw new Error('no such key');
    if (bug !== 'undeletes') this.data.delete(key);
    this.cache.delete(key);
  }
  crash() { if (bug === 'forgets') this.data.clear(); }
  restart() {}
}
"""
SCRIPT = "const fs = require('node:fs');\nconst {serve} = require('causalcheck');\n" + NODE_STORE
MODULE = f"import fs from 'node:fs';\nimport {{serve}} from {json.dumps(str(SOURCE / 'libraries/node/causalcheck.js'))};\n" + NODE_STORE

PYTHON_STORE = """
import os, time
import causalcheck
bug = open("bug").read() if os.path.exists("bug") else ""
class Store:
    def __init__(self): self.data, self.cache, self.puts = {}, {}, []
    ASYNC def put(self, key, value):
        self.puts.append(key)
        if bug == "race":
            time.sleep(0.01)
        self.data[key] = value.replace("\\\\", "").encode("ascii", "replace").decode() if bug == "mangles" else value
        self.cache.pop(key, None)
        self.puts.pop()
    ASYNC def get(self, key):
        if bug != "race": return self.data.get(key)
        if key in self.cache: return self.cache.get(key, self.data.get(key))
        value = self.data.get(key)
        time.sleep(0.01)
        while self.puts:
            time.sleep(0.001)
        self.cache[key] = value
        return value
    ASYNC def delete(self, key):
        if bug != "undeletes": self.data.pop(key, None)
        self.cache.pop(key, None)
"""

PYTHON_TABLE = """
import os
from causalcheck.api import from_mapping, serve
class Store(dict):
    def clear(self):
        for key in list(self)[os.path.exists("bug"):]: del self[key]
async def make_async(env):
    data = {}
    async def put(key, value): data[key] = value
    async def get(key): return data.get(key)
    async def batch(steps):
        for op, key, value in steps[::-1] if os.path.exists("bug") else steps: data[key] = value
    return {"put": put, "get": get, "batch": batch}
"""

# With the bug, a store that is closed keeps nothing.
NODE_FOLDER = """
const fs = require('node:fs');
require('causalcheck').serveFolder((folder) => {
  const file = `${folder}/data`, data = new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []);
  return {put: (key, value) => data.set(key, value), get: (key) => data.get(key),
          close: () => fs.existsSync('bug') || fs.writeFileSync(file, JSON.stringify([...data]))};
});
"""
PYTHON_FOLDER = """
import causalcheck, json, os
class Store(dict):
    def __init__(self, folder):
        self.file = folder + "/data"
        if os.path.exists(self.file): self.update(json.load(open(self.file)))
    def put(self, key, value): self[key] = value
    def close(self):
        if not os.path.exists("bug"): json.dump(self, open(self.file, "w"))
causalcheck.serve_folder(Store)
"""

WRITE_SKEW = [
    {"format": "causalcheck-history", "version": 2,
     "backend": {"slots": "none", "reads": "latest", "level": "causal", "keeps": "latest", "claims": ["serializable"]}},
    {"client": "A", "op": "read", "topic": "y", "msg": None, "outcome": "ok", "start": 1, "end": 7, "txn": 1},
    {"client": "A", "op": "write", "topic": "x", "msg": "<A1>", "outcome": "ok", "start": 2, "end": 8, "txn": 1},
    {"client": "B", "op": "read", "topic": "x", "msg": None, "outcome": "ok", "start": 3, "end": 5, "txn": 2},
    {"client": "B", "op": "write", "topic": "y", "msg": "B1", "outcome": "ok", "start": 4, "end": 6, "txn": 2},
]


class Counterexamples(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "NODE_PATH": str(SOURCE / "libraries/node")}
        self.write("store.js", SCRIPT + "serve(Store);")

    def find(self, bug: str, command: str = "node store.js", flags: str = "", code: int = 1) -> Any:
        self.write("bug", bug)
        shrinking = "" if "--shrink" in flags else UNTIMED
        result = self.result(f"fuzz 'exec:{command}' --seed 1 --runs {200 if code == 1 else 5} {shrinking} {flags}", code)
        (found,) = result["violations"] or result["errors"]
        return found

    def expect_regression_test(self, found: Any, is_direct: bool = True) -> None:
        """It fails with the bug and passes without it. A direct one has no CausalCheck to call."""
        test = found["test"]
        self.assertEqual("replays the saved run" not in self.read(test), is_direct, self.read(test))
        self.assertTrue(self.read(test).isascii())
        run = f"node --test {test}" if test.endswith("js") else \
            f"{sys.executable} -c \"import runpy; runpy.run_path('{test}')['test_regression']()\""
        alone = {"NODE_PATH": "", "PYTHONPATH": "", "CAUSALCHECK": "false"} if is_direct else {}
        self.assertRegex(self.sh(run, 1, **alone), "AssertionError|ERR_ASSERTION|no such key")
        (self.folder / "bug").unlink()
        self.sh(run, 0, **alone)

    def test_the_last_screen_is_the_counterexample(self) -> None:
        self.write("bug", "undeletes")
        said = self.sh("causalcheck fuzz 'exec:node store.js' --seed 1 --runs 200 --junit junit.xml", 1)
        calls = '  put("k1", "v1")\n  delete("k1")\n  get("k1") -> "v1"   <- expected nothing\n'
        self.assertIn(calls, said)
        screen = said[said.index("exec:node store.js: breaks"):].splitlines()
        self.assertLessEqual(len(screen), 25)
        self.assertEqual([line for line in screen if "Again:" in line], screen[-2:-1])
        self.assertNotRegex(said, r"P1|breaks, too|monotonic-writes|\b(t|[A-C] ?)\d+\b")
        # The first words come before the failure is confirmed and shrunk.
        self.assertRegex(said, r"^Again: .*\n(.*\n)*?causalcheck: seed \d+: .* breaks: .*\n  saved in causalcheck-out/")
        replayed = self.sh(screen[-2].removeprefix("Again: "), 1)
        self.assertIn(calls, replayed)
        self.assertTrue(replayed.endswith("\nbreaks\n"), replayed)
        self.assertIn("P1", self.sh(screen[-2].removeprefix("Again: ") + " --verbose", 1))
        self.assertIn("expected nothing", self.read("junit.xml"))
        self.assertIn("expected nothing", self.read("causalcheck-out/*/report.html"))

    def test_a_run_that_is_not_shrunk_shows_parts_of_its_real_values(self) -> None:
        self.write("bug", "undeletes")
        said = self.sh(f"causalcheck fuzz 'exec:node store.js' --seed 1 --runs 200 --jobs 1 --vary keys {FIND_ONLY}", 1)
        parts = re.findall(r'"\.\.(.*?)\.\."', said)
        self.assertTrue(parts, said)
        for part in parts:
            self.assertIn(f" {part} ", self.read("causalcheck-out/*/history.jsonl"))

    def test_a_wrong_read_of_several_keys_is_not_shown_as_a_get(self) -> None:
        self.write("store.js", f"""
            const hasBug = require('fs').existsSync('bug'), rows = new Map();
            require('{SOURCE}/libraries/node/causalcheck.js').serve({{
              put: (key, value) => rows.set(key, value), get: (key) => rows.get(key),
              getMany: (keys) => keys.map((key) => (hasBug ? null : rows.get(key)))}});""")
        found = self.find("many")
        self.assertRegex(found["counterexample"], r'getMany\(\["k.", "k."\]\) -> \[nothing, nothing\]')
        self.expect_regression_test(found)

    def test_a_changed_value_is_shown_and_stays_text(self) -> None:
        found = self.find("trims")
        self.assertIn('get("k1") -> "v1"   <- expected " v1 \\n"', found["counterexample"])
        self.expect_regression_test(found)

    def test_a_race_has_a_column_for_each_client(self) -> None:
        found = self.find("race")
        self.assertRegex(found["counterexample"], "client A +client B")
        self.expect_regression_test(found)

    def test_a_crash_is_named_in_its_place_and_its_test_replays(self) -> None:
        found = self.find("forgets", flags="--faults crash --long-faults none")
        self.assertRegex(found["counterexample"], r'with a crash in between(.|\n)*put\(.*\n  fault: crash.*\n.*get\(.*expected "v1"')
        self.assertNotIn("session token", found["counterexample"])
        self.expect_regression_test(found, is_direct=False)

    def test_an_error_gets_a_test(self) -> None:
        self.expect_regression_test(self.find("throws", code=2))

    def test_tests_for_an_es_module_that_serves_one_store(self) -> None:
        self.write("store.mjs", MODULE + "serve(new Store());")
        self.expect_regression_test(self.find("undeletes", "node store.mjs"))

    def test_tests_for_python(self) -> None:
        for bug, prefix, serve in (("mangles", "", "Store()"), ("undeletes", "async ", "Store"), ("race", "", "Store, threads=True")):
            with self.subTest(bug):
                self.write("store.py", PYTHON_STORE.replace("ASYNC ", prefix) + f"causalcheck.serve({serve})")
                command = "python3 store.py"
                self.expect_regression_test(self.find(bug, command))

    def test_tests_of_the_whole_api(self) -> None:
        self.write("map.js", "const fs = require('node:fs');\n"
                   "process.argv[2] = fs.existsSync('bug') ? fs.readFileSync('bug', 'utf8') : 'none';\n"
                   f"require('{SOURCE}/fixtures/api/map.js');")
        for bug in ("has", "getMany", "scan", "iterate", "snapshot", "reopen", "namespace", "option", "race"):
            with self.subTest(bug):
                self.write("bug", bug)
                seed = {"scan": 11, "getMany": 48}.get(bug, 1)  # their failures of seed 1 keep an increment, and so need the model
                self.expect_regression_test(self.result(f"fuzz 'exec:node map.js' --seed {seed} --runs 3000", 1)["violations"][0],
                                            is_direct=bug not in ("iterate", "race"))

    def test_a_test_has_the_helper_that_the_adapter_uses(self) -> None:
        self.write("map.mjs", f"import fs from 'node:fs';\nimport {{serve, fromMap}} from '{SOURCE}/libraries/node/api.js';\n"
                   "const isFaulty = fs.existsSync('bug');\n"
                   "serve(() => fromMap(new class extends Map { delete(key) { return isFaulty || super.delete(key); } }()));")
        self.write("table.py", PYTHON_TABLE + "serve(lambda env: from_mapping(Store(), values='bytes'), disposable=True)")
        self.write("awaits.py", PYTHON_TABLE + "serve(make_async)")
        for command in ("node map.mjs", "python3 table.py", "python3 awaits.py"):
            with self.subTest(command):
                self.expect_regression_test(self.find("any", command))
        # This seed is aimed at a cascade.
        self.write("bug", "any")
        self.expect_regression_test(self.result("fuzz 'exec:node map.mjs' --seed 9001200000000002 --runs 1 --events 600", 1)["violations"][0])

    def test_an_error_in_a_race_of_the_whole_api_is_shrunk(self) -> None:
        self.write("busy.js", f"const {{serve, fromMap}} = require('{SOURCE}/libraries/node/api'), isFaulty = require('node:fs').existsSync('bug');"
                   """serve(() => {
                     const map = new Map(), verbs = fromMap(map, {values: 'number'});
                     let puts = 0;
                     return {...verbs, async put(key, value) { ++puts; await null; map.set(key, value); --puts; },
                             async get(key) { if (isFaulty && puts > 0) throw new Error('no such key'); return map.get(key); }};
                   }, {disposable: true});""")
        self.write("bug", "busy")
        (found,) = self.result("fuzz 'exec:node busy.js' --seed 1 --runs 60", 1)["violations"]
        self.assertEqual(found["shrunk"]["calls"], 2)
        self.assertRegex(found["counterexample"], r'put\(.* get\(".*"\) throws Error: no such key')
        self.assertIn("throws Error: no such key", self.sh(found["again"][0]["command"], 1))
        self.expect_regression_test(found)

    def test_tests_that_reopen_a_folder(self) -> None:
        self.write("folder.js", NODE_FOLDER)
        self.write("folder.py", PYTHON_FOLDER)
        for command in ("node folder.js", "python3 folder.py"):
            with self.subTest(command):
                self.expect_regression_test(self.find("any", command))

    def test_a_value_that_only_has_to_be_longer_is_short(self) -> None:
        self.write("store.js", SCRIPT + """serve(class extends Store {
          put(key, value) { return super.put(key, bug && value ? value + (this.data.get(key) ?? '').slice(value.length) : value); }
        });""")
        for flags in "", "--vary keys":  # then only the numbers inside the values differ in length
            with self.subTest(flags):
                found = self.find("keeps-the-tail", flags=flags)
                self.assertIn('\n\n  put("k1", "v1xx")\n  put("k1", "v2")\n  get("k1") -> "v2xx"', found["counterexample"])
                self.expect_regression_test(found)

    def test_half_a_surrogate_pair_is_a_wrong_value(self) -> None:
        self.write("store.js", SCRIPT + """serve(class extends Store {
          put(key, value) { return super.put(key, bug ? Array.from(value, (character) => character[0]).join('') : value); }
        });""")
        found = self.find("splits-pairs")
        self.assertIn("integrity breaks", found["counterexample"])
        self.expect_regression_test(found)

    def test_doctor_speaks_of_keys_and_values(self) -> None:
        self.write("bug", "undeletes")
        said = self.sh("causalcheck doctor 'exec:node store.js'", 1)
        self.assertIn("a get of that key returns nothing\n    came      B got 'A1' after a delete was acknowledged", said)
        self.assertNotRegex(said, r"\S (topic|session|offset|message|payload)")

    def test_confirming_can_be_turned_off(self) -> None:
        found = self.find("undeletes", flags="--confirm-time 0 --shrink-time 0")
        self.assertEqual({way["tries"] for way in found["again"]}, {0})
        self.assertIn("--confirm-time", self.sh("causalcheck fuzz memory --confirm-time soon", 3))

    def test_a_cycle_is_drawn_with_a_box_for_each_transaction(self) -> None:
        self.write("skew.jsonl", "\n".join(map(json.dumps, WRITE_SKEW)))
        self.sh("causalcheck report skew.jsonl --svg skew.svg", 1)
        picture = self.read("skew.svg")
        for text in ("transaction 1 of A", "&lt;A1&gt;", "rw: its read of y misses the write of transaction 2 of B"):
            self.assertIn(text, picture)

    def test_a_lost_update_is_blamed_on_the_writer(self) -> None:
        steps = [("B", "read", "x", None, 1, 7), ("B", "write", "x", "B1", 2, 8), ("A", "write", "x", "A1", 3, 5),
                 ("A", "write", "z", "A2", 4, 6), ("C", "read", "z", "A2", 9, 11), ("C", "read", "x", "B1", 10, 12)]
        lines = [{"client": client, "op": op, "topic": key, "msg": value, "outcome": "ok", "start": start, "end": end,
                  "txn": "BAC".index(client) + 1} for client, op, key, value, start, end in steps]
        self.write("lost.jsonl", "\n".join(map(json.dumps, [WRITE_SKEW[0], *lines])))
        said = self.sh("causalcheck check lost.jsonl --claim snapshot-isolation", 1)
        self.assertRegex(said, r"lost-update: transaction 1 of B and transaction 2 of A(.|\n)*\(assumed\)")
