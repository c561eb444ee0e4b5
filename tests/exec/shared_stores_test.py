"""A disposable store gets every verb although its runs share it, and no option harms a store that is not disposable."""

import json
import time

from tests.exec.ownership_test import NODE, ROWS, OwnershipTest
from tests.program import FIND_ONLY, SOURCE

SHARED = """
const fixture = new Map(), queue = [];
const table = (map) => ({...fromMap(map, {evicts: false}), clear: () => bug === 'clear' || map.clear(), size: () => (bug === 'size' ? 0 : map.size)});
const only = (all, ...names) => Object.fromEntries(['contract', 'put', 'get', ...names].map((name) => [name, all[name]]));
// Each call loads and saves the file, as if it were a server.
const remote = () => ({contract: {evicts: false}, ...Object.fromEntries(['put', 'get', 'delete', 'size', 'clear'].map((verb) => [verb, (...given) => {
  const store = saved(table), result = store[verb](...given);
  store.close();
  return result;
}]))});
"""

# Each entry expires at its time, by a timer or when the store closes.
NODE_CACHE = """
function cache() {
  const store = saved((map) => {
    const sweep = () => Date.now() > EXPIRY && map.clear(), timer = setTimeout(() => map.clear(), EXPIRY - Date.now());
    return {...fromMap(map, {evicts: false}), maintain: () => void sweep(), invariant: () => void (sweep(), clearTimeout(timer))};
  });
  return {...store, close: () => (store.invariant(), store.close())};
}
"""
PYTHON_CACHE = """
import json, os, time
from causalcheck.api import from_mapping, serve
def make(env):
    rows = json.load(open("rows"))
    def close():
        with open("rows", "w") as file: json.dump({} if time.time() > EXPIRY else rows, file)
    return {**from_mapping(rows, evicts=False), "close": close}
serve(make, **json.loads(os.environ["OPTIONS"]))
"""


class Disposable(OwnershipTest):
    def share(self, make: str) -> None:
        self.write("adapter.js", f"{NODE}{SHARED}serve(() => {make}, {{disposable: true}});")

    def expect_tested(self, make: str, *bugs: str) -> None:
        self.share(make)
        for bug in "", *bugs:
            self.write("rows", "{}")
            self.write("bug", bug)
            result = self.fuzz(f"--runs {200 if bug else 12} {FIND_ONLY}", 1 if bug else 0)
            self.assertNotIn("disposable", json.dumps(result["not_tested"]))

    def test_a_fixture(self) -> None:
        self.expect_tested("table(fixture)", "clear", "size")

    def test_a_fixture_without_delete(self) -> None:
        self.expect_tested("only(table(fixture), 'size', 'clear')", "clear", "size")

    def test_a_fixture_with_connections(self) -> None:
        self.expect_tested("({...table(fixture), connect: () => table(fixture)})", "clear")

    def test_a_file_that_is_saved_at_the_close(self) -> None:
        self.expect_tested("saved(table)", "clear")

    def test_a_queue_beside_the_keys(self) -> None:
        self.expect_tested("({...table(fixture), enqueue: (v) => (bug && queue.length === 2) || queue.push(v), dequeue: () => queue.shift(), "
                           "length: () => queue.length})", "enqueue")

    def test_jobs_take_turns_on_one_server(self) -> None:
        self.write("rows", "{}")
        self.share("remote()")
        result = self.result("fuzz 'exec:node adapter.js' --seed 1 --runs 12 --events 20 --jobs 2")
        self.assertNotIn("disposable", json.dumps(result["not_tested"]))
        self.assertEqual(self.read("rows"), "{}")

    def test_other_data_or_no_way_to_see_any_keeps_the_veto(self) -> None:
        self.write("rows", json.dumps({"mine": "private-1"}))
        for make, why in ("remote()", "size shows data"), ("only(remote(), 'delete', 'clear')", "no verb shows"):
            self.share(make)
            self.assertIn(why, json.dumps(self.fuzz("--runs 6 --events 20")["not_tested"]))
            self.assertEqual(json.loads(self.read("rows")), {"mine": "private-1"})


class EveryOption(OwnershipTest):
    def test_entries_with_a_day_left_survive(self) -> None:
        self.env["NODE_PATH"] = str(SOURCE / "tests/simulation/node_modules")
        expiry = int(time.time()) + 86_400
        self.write("adapter.js", f"{NODE}{NODE_CACHE.replace('EXPIRY', f'{expiry}000')}serve(cache, JSON.parse(process.env.OPTIONS));")
        self.write("adapter.py", PYTHON_CACHE.replace("EXPIRY", str(expiry)))
        runs = "--seed 1 --runs 4 --events 30"
        cases = [({"clock": True}, runs), ({"simulate": True}, runs), ({"simulate": True}, f"{runs} --faults heavy"),
                 ({"simulate": True}, "--every-interleaving --program=w,r"), ({"strict": True, "lag_ms": 10}, f"{runs} --faults heavy"),
                 ({"claims": ["linearizable"]}, f"{runs} --keep-going --clients 5"), ({"disposable": True, "clock": True}, runs),
                 ({"disposable": True, "simulate": True}, runs)]
        for command in "node adapter.js", "python3 adapter.py":
            for options, flags in cases:
                with self.subTest(f"{command} {options} {flags}"):
                    self.write("rows", json.dumps(ROWS))
                    said = self.sh(f"causalcheck fuzz 'exec:{command}' --jobs 1 --out out {flags} || [ $? = 2 ]", OPTIONS=json.dumps(options))
                    self.expect_unharmed(said)
