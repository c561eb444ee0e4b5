"""`holds` claims only what was tested: declarations are spelt right, and the summary names what was left out."""

import json
import re
from typing import Any

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# Its first argument is an expression for more methods, and its second one the declaration.
NODE_STORE = """
const rows = new Map();
const remove = (key) => rows.delete(key);
const putIf = (key, value, expected) => {
  if ((rows.get(key) ?? null) !== expected) return false;
  if (value === null) rows.delete(key); else rows.set(key, value);
  return true;
};
const transactWith = (wait) => async (steps) => {
  const found = steps.map(({key}) => rows.get(key));
  if (wait) await new Promise(setImmediate).then(() => new Promise((done) => setTimeout(done, 1)));
  for (const {op, key, value} of steps) if (op === 'put') rows.set(key, value); else if (op === 'delete') rows.delete(key);
  return found;
};
const store = {put: (key, value) => rows.set(key, value), get: (key) => rows.get(key), ...eval(`(${process.argv[2]})`)};
require('causalcheck').serve(store, JSON.parse(process.argv[3] ?? '{}'));
"""

PYTHON_STORE = """
import causalcheck, sys
rows = {}
class Store:
    def put(self, key, value): rows[key.encode()] = value.encode()
    def get(self, key): return rows.get(key.encode())
for name, method in eval(sys.argv[1]).items(): setattr(Store, name, staticmethod(method))
causalcheck.serve(Store())
"""

RAW_STORE = """
import json, sys
rows = {}
for line in sys.stdin:
    request, answer = json.loads(line), {}
    op, key = request["op"], request.get("topic")
    if op == "hello": answer = {"protocol": 1, **json.loads(sys.argv[1])}
    if op == "reset": rows = {}
    if op == "commit": rows[key] = {"payload": request["payload"], "delete": request["delete"]}
    if op == "poll": answer = {"entry": rows.get(key)}
    if op == "drain": answer = {"entries": [rows[key]] if key in rows else []}
    print(json.dumps({"id": request["id"], "outcome": "ok", **answer}), flush=True)
"""


class Claims(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"NODE_PATH": f"{SOURCE}/libraries/node", "PYTHONPATH": f"{SOURCE}/libraries/python",
                     "PYTHONDONTWRITEBYTECODE": "1"}
        for name, text in ("store.cjs", NODE_STORE), ("store.py", PYTHON_STORE), ("raw.py", RAW_STORE):
            self.write(name, text)

    def command(self, program: str, argument: str, flags: str) -> str:
        self.write("argument", argument)
        return f"""fuzz 'exec:{program} "$(cat argument)"' --seed 1 --events 40 {FIND_ONLY} {flags}"""

    def untested(self, result: Any, kind: str) -> str:
        return "\n".join(one["text"] for one in result["not_tested"] if one["id"] == kind)

    def node(self, methods: str, flags: str, code: int = 0) -> Any:
        return self.result(self.command("node store.cjs", methods, flags), code)

    def test_an_option_of_the_program_gets_one_warning(self) -> None:
        own = {name: 1 for name in ("name", "path", "state", "mode", "label", "keys", "port", "host", "region", "lag")}
        declaration = json.dumps({**own, "lag_ms": 0})
        self.write("folder.cjs", f"require('causalcheck').serveFolder(() => ({{put() {{}}, get() {{}}}}), {declaration});")
        self.write("folder.py", "import causalcheck\nclass Store(dict): put = print\n"
                                f"causalcheck.serve_folder(lambda _: Store(), **{declaration})")
        for command in (f"node store.cjs '{{}}' '{declaration}'", "node folder.cjs", "python3 -W error folder.py"):
            said = self.sh(command, CAUSALCHECK_FOLDER=".")
            self.assertEqual(re.findall(r"has no option '(\w+)', and ignores it", said), [*own])
        self.result(self.command("node store.cjs {}", declaration, "--runs 2"))

    def test_both_libraries_refuse_the_same_misspellings(self) -> None:
        meant = {"claim": "claims", "Claims": "claims", "cliam": "claims", "claimed": "claims", "lagMs": "lag_ms",
                 "lag": "lag_ms", "retry": "retries", "waivers": "waived", "procesPerClinet": "process_per_client"}
        node = "try { require('causalcheck').serve({}, {[name]: 1}); } catch (error) { console.log(error.message); }"
        self.write("all.cjs", f"for (const name of {[*meant]}) {node}")
        self.write("all.py", f"import causalcheck\nfor name in {[*meant]}:\n"
                             "    try: causalcheck.serve(None, **{name: 1})\n    except TypeError as error: print(error)")
        for command in "node all.cjs", "python3 all.py":
            self.assertEqual(dict(re.findall(r"serve has no option '(\w+)'; did you mean '(\w+)'", self.sh(command))), meant)

    def test_node_refuses_a_misspelt_option(self) -> None:
        self.sh("""node store.cjs '{}' '{"claims": [], "lag_ms": 1}'""")
        folder = "require('causalcheck').serveFolder(() => ({}), {keep: 'cache'})"
        self.assertIn("did you mean 'keeps'", self.sh(f'node -e "{folder}"', 1, CAUSALCHECK_FOLDER="."))

    def test_python_refuses_a_misspelt_option(self) -> None:
        for call, meant in (("serve(None, thread=True)", "threads"), ("serve_folder(dict, waive=[])", "waived"),
                            ("serve_async(None, lagMs=1).send(None)", "lag_ms"),
                            ("simulation.simulate(dict, isolate=True)", "isolated")):
            said = self.sh(f"python3 -c 'import causalcheck.simulation; causalcheck.{call}'", 1)
            self.assertIn(f"did you mean '{meant}'?", said)

    def test_python_calls_a_verb_that_is_spelt_as_in_the_manual(self) -> None:
        self.write("table.py", "import sys\nfrom causalcheck.api import serve\ndef make(env):\n    rows = {}\n"
                   "    return {'put': rows.__setitem__, 'get': rows.get, 'putMany': eval(sys.argv[1])}\nserve(make)")
        self.sh("causalcheck fuzz 'exec:python3 table.py rows.update' --seed 1 --runs 40")
        self.assertIn("putMany", self.sh(f"causalcheck fuzz 'exec:python3 table.py len' --seed 1 --runs 40 {FIND_ONLY}", 1))

    def test_a_misspelt_field_of_hello_is_refused_and_a_field_of_its_own_is_not(self) -> None:
        for hello, meant in (({"claim": ["real-time"]}, "claims"), ({"claim": "real-time"}, "claims"),
                             ({"lagMs": 5}, "lag_ms")):
            said = self.sh("causalcheck " + self.command("python3 raw.py", json.dumps(hello), "--runs 2"), 4)
            self.assertIn(f'did you mean "{meant}"?', said)
        own = {"name": "mine", "node": "v20", "slot": 0, "version": 3, "claims": ["read-your-writes"]}
        self.result(self.command("python3 raw.py", json.dumps(own), "--runs 2"))

    def test_list_may_return_keys_as_bytes(self) -> None:
        for program, listing, code in (
                ("node store.cjs", "{list: () => [...rows.keys()].map((key) => Buffer.from(key))}", 0),
                ("node store.cjs", "{list: () => [...rows].map(([key, value]) => [Buffer.from(key), value])}", 0),
                ("node store.cjs", "{list: () => [...rows].map(([key, value]) => [new TextEncoder().encode(key).buffer, value])}", 0),
                ("node store.cjs", "{list: () => [...rows.keys()].slice(0, -1).map((key) => Buffer.from(key))}", 1),
                ("python3 store.py", "{'list': lambda prefix: [*rows]}", 0),
                ("python3 store.py", "{'list': lambda prefix: rows}", 0),
                ("python3 store.py", "{'list': lambda prefix: [*rows][:-1]}", 1)):
            with self.subTest(listing):
                result = self.result(self.command(program, listing, "--runs 16 --topics 2"), code)
                self.assertGreater(result["calls"]["list"]["succeeded"], 0)

    def test_rows_without_values_are_no_missing_keys(self) -> None:
        for program, listing in (("node store.cjs", "{list: () => [...rows.keys()].map((key) => [key])}"),
                                 ("python3 store.py", "{'list': lambda prefix: [(key,) for key in rows]}")):
            said = self.sh(f"causalcheck {self.command(program, listing, '--runs 16 --topics 2')} || test $? = 2")
            self.assertRegex(said, r"list\s+has\s+to\s+return\s+keys")

    def test_lost_updates_in_transactions_are_checked_or_named(self) -> None:
        correct = "{delete: remove, putIf, transact: transactWith(false)}"
        said = self.sh("causalcheck " + self.command("node store.cjs", correct, "--runs 6 --topics 2 --junit junit"))
        self.assertNotIn("no-lost-updates", re.findall("^  checked .*", said, re.MULTILINE)[0])
        self.assertRegex(said, "not tested +lost updates in transactions: .*--claim snapshot-isolation")
        self.assertRegex(self.read("junit"), r'name="no-lost-updates"[^>]*>\s*<skipped')
        self.node("{transact: transactWith(true)}", "--runs 500 --claim snapshot-isolation", 1)
        without = self.sh("causalcheck " + self.command("node store.cjs", "{delete: remove, putIf}", "--runs 6"))
        self.assertRegex(without, "\n  checked .*no-lost-updates")
        checked = self.result("fuzz 'memory?keeps=latest' --seed 1 --runs 5 --claim snapshot-isolation")
        self.assertEqual(self.untested(checked, "transaction-lost-updates"), "")

    def test_a_named_guarantee_does_not_hold_while_transactions_go_unchecked(self) -> None:
        result = self.node("{putIf, transact: transactWith(true)}", "--runs 12 --topics 2 --claim no-lost-updates --vary none", 2)
        self.assertIn("not checked for transactions; claim snapshot-isolation too", result["why"])
        self.assertEqual(result["guarantees"]["no-lost-updates"]["verdict"], "unknown")
        for flags in "--topics 2 --claim no-lost-updates,snapshot-isolation", "--topics 1 --claim no-lost-updates":
            control = self.result(f"fuzz 'memory?keeps=latest' --seed 1 --runs 30 {flags}")
            self.assertEqual(control["guarantees"]["no-lost-updates"]["verdict"], "holds")

    def test_methods_that_were_never_called_are_named(self) -> None:
        methods = "{getMany: (keys) => keys.map((key) => rows.get(key)), subscribe(key, handler) {}, crash() {}, restart() {}}"
        never = self.untested(self.node(methods, "--runs 4 --topics 1 --faults drop-answer"), "never-called")
        self.assertIn("subscribe: offered, but never called; fuzz without --faults", never)
        self.assertIn("multi-key-read: offered, but never called; that needs --topics 2", never)
        self.assertIn("crash: offered, but never injected; add --faults crash", never)
        called = self.node("{getMany: (keys) => keys.map((key) => rows.get(key))}", "--runs 16 --topics 2")
        self.assertEqual(self.untested(called, "never-called"), "")

    def test_a_missing_delete_is_named_with_its_near_miss(self) -> None:
        self.assertIn("nothing was deleted", self.untested(self.node("{}", "--runs 2"), "missing-method"))
        self.assertEqual(self.untested(self.node("{delete: remove, del: remove}", "--runs 2"), "missing-method"), "")
        self.assertRegex(self.untested(self.node("{del: remove, put_if: putIf}", "--runs 2"), "missing-method"),
                         "^delete: .* its del does .*\nputIf: .* its put_if does ")
        python = self.result(self.command("python3 store.py", "{'remove': rows.pop}", "--runs 2"))
        self.assertIn(" its remove does ", self.untested(python, "missing-method"))

    def test_one_client_tests_nothing_across_clients(self) -> None:
        self.assertIn("anything across clients", self.untested(self.node("{}", "--runs 1 --clients 1", 2), "one-client"))
        self.assertEqual(self.untested(self.node("{}", "--runs 1 --clients 2"), "one-client"), "")

    def test_every_output_has_the_lines_also_after_a_merge(self) -> None:
        lines = ["more than 3 keys: no run had more", "if its del does that"]
        for shard in 1, 2:
            flags = f"--runs 4 --topics 3 --shard {shard}/2 --out shards --junit junit"
            outputs = [self.sh("causalcheck " + self.command("node store.cjs", "{del: remove}", flags))]
        outputs += [self.read("junit"), self.sh("causalcheck merge shards --out merged"),
                    self.read("merged/junit.xml"), self.read("merged/index.html")]
        for output in outputs:
            for line in lines:
                self.assertIn(line, output)
