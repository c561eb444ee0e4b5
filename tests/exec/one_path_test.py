"""A table runs scripts alone: they have the faults of clients, the reads of nodes and the checks of isolation."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

HEAD = f"const {{serve, Rejected}} = require('{SOURCE}/libraries/node/api');\nconst bug = process.argv[2];\n"
NODES = """
serve(() => {
  const data = {a: new Map(), b: new Map()};
  return {
    put(key, value) { data.a.set(key, value); if (bug !== 'behind' || !data.b.has(key)) data.b.set(key, value); },
    get: (key) => data.a.get(key), getAt: (node, key) => data[node].get(key), contract: {evicts: false},
  };
}, {disposable: true, nodes: ['a', 'b'], lag_ms: 20});
"""
TRANSACTIONS = """
const turn = () => new Promise((resolve) => setImmediate(resolve));
serve(() => {
  let data = new Map();
  const commit = (writes) => { data = new Map([...data, ...[...writes].map(([key, value]) => [key, {value}])]); };
  return {
    put: (key, value) => commit([[key, value]]), get: (key) => data.get(key)?.value,
    async transact(steps) {
      const snapshot = data, writes = new Map(), results = [];
      for (const {op, key, value} of steps) {
        await turn();
        if (op === 'put') writes.set(key, value);
        const seen = writes.has(key) ? writes.get(key) : (bug === 'no-snapshot' ? data : snapshot).get(key)?.value;
        results.push(op === 'put' ? null : seen);
      }
      if (bug !== 'lost-update' && [...writes.keys()].some((key) => data.get(key) !== snapshot.get(key))) throw new Rejected('conflict');
      commit(writes);
      return results;
    },
    contract: {evicts: false, steps: ['get', 'put'], values: 'bytes'},
  };
}, {disposable: true});
"""
SESSIONS = """
serve(() => {
  const map = new Map();
  const connect = (client) => {
    if (bug === 'forgets' && client >= 'D') map.clear();
    return {put: (key, value) => map.set(key, value), get: (key) => map.get(key)};
  };
  return {...connect(''), connect, contract: {evicts: false, values: 'bytes'}};
}, {disposable: true});
"""
PROCESSES = """
const fs = require('node:fs');
const path = (key) => `${bug === 'apart' ? process.pid : 'all'}-${require('node:crypto').hash('sha1', key)}`;
serve(() => ({
  put(key, value) { fs.writeFileSync(`new-${process.pid}`, value); fs.renameSync(`new-${process.pid}`, path(key)); },
  get: (key) => (fs.existsSync(path(key)) ? fs.readFileSync(path(key), 'utf8') : undefined),
  delete: (key) => fs.rmSync(path(key), {force: true}),
  contract: {evicts: false, consistency: 'eventual', keys: ['prefixes']},
}), {process_per_client: true, lag_ms: 20});
"""
FOLDER = """
const fs = require('node:fs'), globals = new Map();
fs.appendFileSync('starts', '.');
serve(({folder}) => {
  const file = `${folder}/data`;
  const map = globals.get(folder) ?? new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []);
  return {
    put: (key, value) => map.set(key, value), get: (key) => map.get(key), contract: {persistent: true},
    close: () => (bug === 'global' ? globals.set(folder, map) : fs.writeFileSync(file, JSON.stringify([...map]))),
  };
}, {folder: true});
"""
COUNTED = """
let calls = 0;
process.on('exit', () => require('node:fs').writeFileSync('calls', String(calls)));
serve(() => {
  const map = new Map();
  return {
    put(key, value) { calls += 1; if (value.length > 100) throw new Rejected('too long'); map.set(key, value); },
    get(key) { calls += 1; return map.get(key); },
  };
}, {disposable: true});
"""


class OnePathTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, table: str, bug: str, flags: str, code: int = 0) -> dict:
        self.write("table.js", HEAD + table)
        return self.result(f"fuzz 'exec:node table.js {bug}' --seed 1 --jobs 1 --out out {FIND_ONLY} {flags}", code)

    def breaks(self, table: str, bug: str, flags: str) -> dict:
        """The failure, which a script has to have found."""
        found = self.fuzz(table, bug, flags, 1)["violations"][0]
        script = json.loads(self.read(found["artifact"] + "/plan.json"))["script"]
        self.assertTrue(any("invoke" in entry for entry in script))
        return found


class Scripts(OnePathTest):
    def test_a_node_that_stays_behind_is_found(self) -> None:
        self.fuzz(NODES, "none", "--runs 40")
        self.assertIn("getAt", self.breaks(NODES, "behind", "--runs 40")["counterexample"])

    def test_snapshot_isolation_holds_where_serializability_breaks(self) -> None:
        result = self.fuzz(TRANSACTIONS, "none", "--runs 200 --claim snapshot-isolation")
        self.assertEqual(result["guarantees"]["snapshot-isolation"]["verdict"], "holds")
        self.breaks(TRANSACTIONS, "none", "--runs 2000 --claim serializable")

    def test_anomalies_of_snapshots_are_found(self) -> None:
        self.assertEqual(self.breaks(TRANSACTIONS, "lost-update", "--runs 2000 --claim snapshot-isolation")["guarantee"], "snapshot-isolation")
        self.assertEqual(self.breaks(TRANSACTIONS, "no-snapshot", "--runs 2000 --claim read-atomic")["guarantee"], "read-atomic")

    def test_clients_go_offline_and_restart(self) -> None:
        self.fuzz(SESSIONS, "none", "--runs 20 --clients 3 --faults offline,restart-client --strict")
        self.fuzz(SESSIONS, "forgets", "--runs 20 --clients 3")
        self.breaks(SESSIONS, "forgets", "--runs 100 --clients 3 --faults restart-client")

    def test_the_processes_of_clients_are_compared(self) -> None:
        self.fuzz(PROCESSES, "none", "--runs 8 --clients 2")
        self.assertEqual(self.breaks(PROCESSES, "apart", "--runs 100 --clients 2")["guarantee"], "convergence")

    def test_a_limit_of_values_holds_in_every_run(self) -> None:
        result = self.fuzz(COUNTED, "none", "--runs 300 --faults delay")
        self.assertIn(["long-values"], [line.get("gaps") for line in result["not_tested"]])


class Costs(OnePathTest):
    def test_reopening_keeps_the_process(self) -> None:
        self.fuzz(FOLDER, "none", "--runs 100 --faults none")
        self.assertLess(len(self.read("starts")), 15)

    def test_data_in_a_global_variable_are_missed_in_a_new_process(self) -> None:
        self.assertIn("inNewProcess", self.read(self.breaks(FOLDER, "global", "--runs 200 --faults none")["artifact"] + "/plan.json"))

    def test_the_first_run_does_not_wait_for_the_search_for_a_capacity(self) -> None:
        self.fuzz(COUNTED, "none", "--runs 1")
        self.assertLess(int(self.read("calls")), 2000)
