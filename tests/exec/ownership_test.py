"""A store stays the user's unless it is declared disposable: in fuzz, doctor, replay and generated tests."""

import json
import shutil
import sqlite3
import sys

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

ROWS = {"a": "private-1", "b": "private-2", "~last": "private-3"}

# `saved` is a store over the file `rows`, which it writes when it closes. So two of them seem to share nothing.
NODE = f"""
const fs = require('node:fs'), {{serve, fromMap, Rejected}} = require('{SOURCE}/libraries/node/api');
const bug = fs.existsSync('bug') && fs.readFileSync('bug', 'utf8');
function saved(verbsOf = fromMap) {{
  const map = new Map(Object.entries(JSON.parse(fs.readFileSync('rows'))));
  return {{...verbsOf(map), close: () => fs.writeFileSync('rows', JSON.stringify(Object.fromEntries(map)))}};
}}
const unlisted = (map) => ({{put: (k, v) => map.set(k, v), get: (k) => map.get(k), remove: (k) => map.delete(k), clear: () => map.clear()}});
// A kill leaves the lock behind, and the user's next program cannot open the store.
function locked(verbsOf) {{
  if (fs.existsSync('lock')) fs.writeFileSync('twice', '');
  fs.mkdirSync('lock');
  const store = saved(verbsOf);
  return {{...store, close() {{ store.close(); fs.rmdirSync('lock'); }}}};
}}
function inFolder(folder) {{
  const file = `${{folder}}/rows`, map = new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []);
  const save = () => {{ fs.writeFileSync(`${{file}}.new`, JSON.stringify([...map])); fs.renameSync(`${{file}}.new`, file); }};
  return Object.fromEntries(Object.entries(unlisted(map)).map(([verb, call]) => [verb, (...args) => [call(...args), verb === 'get' || save()][0]]));
}}
const direct = () => Object.fromEntries(['put', 'get', 'remove', 'clear'].map((verb) => [verb, (...args) => {{
  const store = saved(unlisted), result = store[verb](...args);
  store.close();
  return result;
}}]));
const sorted = (map) => [...map].sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
"""

PYTHON = """
import json, os, time
from causalcheck.api import from_mapping, serve
began = time.time()
def make(env):
    rows = json.load(open("rows"))
    def close():
        with open("rows", "w") as file: json.dump({} if time.time() > began + 3000 else rows, file)
    return {**from_mapping(rows), "close": close, "has": lambda key: key in rows and not os.path.exists("bug"),
            "put_expiring": lambda key, value, ms: rows.update({key: value})}
serve(make, clock=True)
"""

# It speaks the protocol itself, without stretches. Its argument has further members of hello and of the offer.
RAW = """
import json, sys
more, offer = json.loads(sys.argv[1])
rows = json.load(open("rows"))
verbs = {"put": rows.__setitem__, "get": rows.get, "take": lambda key: rows.pop(key, None), "clear": rows.clear}
for request in map(json.loads, sys.stdin):
    answer = {"id": request["id"], "outcome": "ok"}
    if request["op"] == "hello":
        answer |= {"protocol": 1, "slots": "none", "reads": "latest", "level": "causal", "keeps": "latest", **more,
                   "api": {"verbs": list(verbs), "contract": {"keys": ["plain"], "evicts": False}, **offer}}
    if request["op"] == "calls":
        _, method, _, arguments, *_ = request["calls"][0]
        answer["api"] = {"results": [verbs[method](*arguments)]} if method in verbs else {"results": [None], "problems": [[0, "skipped", ""]]}
    if request["op"] == "shutdown":
        with open("rows", "w") as file: json.dump(rows, file)
    print(json.dumps(answer), flush=True)
    if request["op"] == "shutdown": break
"""

UNESCAPED_SQL = """
import causalcheck, sqlite3
db = sqlite3.connect("user.db", isolation_level=None)
db.execute("PRAGMA synchronous = off")
class Store:
    def put(self, key, value):
        try: db.executescript(f"INSERT OR IGNORE INTO kv VALUES ('{key}', ''); UPDATE kv SET v = '{value}' WHERE k = '{key}'")
        except (sqlite3.Error, ValueError) as error: raise causalcheck.Rejected(str(error))
    def get(self, key): return (db.execute("SELECT v FROM kv WHERE k = ?", (key,)).fetchone() or [None])[0]
    def delete(self, key): db.execute("DELETE FROM kv WHERE k = ?", (key,))
causalcheck.serve(Store())
"""


class OwnershipTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}
        self.env["CAUSALCHECK_WRITABLE"] = "rows"  # it stands for a server, which no guard of files protects
        self.write("rows", json.dumps(ROWS))

    def adapter(self, make: str, options: str = "{}") -> None:
        self.write("adapter.js", f"{NODE}serve({make}, {options});")

    def fuzz(self, flags: str = "--runs 20", code: int = 0, command: str = "node adapter.js") -> dict:
        return self.result(f"fuzz 'exec:{command}' --seed 1 --jobs 1 --out out {flags}", code)

    def expect_unharmed(self, said: object = "") -> None:
        self.assertEqual(json.loads(self.read("rows")), ROWS)
        self.assertNotIn("private-", str(said) + self.sh("grep -rs private- out || true"))

    def run_test(self, found: dict, code: int, **variables: str) -> str:
        test = found["test"]
        python = f"{sys.executable} -c \"import runpy; runpy.run_path('{test}')['test_regression']()\""
        return self.sh(f"node --test {test}" if test.endswith("js") else python, code, **variables)


class Campaigns(OwnershipTest):
    def test_a_store_that_looks_private_is_not_owned(self) -> None:
        self.adapter("() => saved(unlisted)")
        self.assertRegex(json.dumps(self.fuzz()["not_tested"]), "clear.*disposable")
        self.expect_unharmed()

    def test_a_store_that_keeps_its_data_is_never_open_twice(self) -> None:
        self.write("adapter.py", PYTHON.replace("def make(env):", "def make(env):\n    os.mkdir('lock') if not os.path.exists('lock') else os.mkdir('twice')")
                   .replace("def close():", "def close():\n        os.rmdir('lock')"))
        for options in "{}", "{disposable: true}":
            self.adapter("""() => {
              fs.mkdirSync(fs.existsSync('lock') ? 'twice' : 'lock');
              const store = saved();
              return {...store, close() { store.close(); fs.rmdirSync('lock'); }};
            }""", options)
            self.fuzz("--runs 3")
        self.fuzz("--runs 3", command="python3 adapter.py")
        self.assertFalse((self.folder / "twice").exists())
        self.expect_unharmed()

    def test_data_vetoes_the_declaration(self) -> None:
        for make in ("() => saved()", "({draw}) => (draw('file', [false, true]) ? saved() : fromMap(new Map()))",
                     "() => { const part = saved(); return {...fromMap(new Map()), close: part.close, "
                     "namespace: (name) => (name === 'b' ? part : fromMap(new Map()))}; }"):
            with self.subTest(make):
                self.adapter(make, "{disposable: true}")
                self.assertIn("shows data in a new store", json.dumps(self.fuzz()["not_tested"]))
                self.expect_unharmed()

    def test_runs_that_share_an_id_have_a_long_prefix_in_the_users_data(self) -> None:
        rows = ROWS | {"runm" + key: "private-5" for key in [*"abcdefgh", "ode"]}  # the id is "run"
        for make, options in (("() => saved()", "{folder: true}"),
                              ("({draw}) => (draw('file', [false, true]) ? direct() : unlisted(new Map()))", "{disposable: true, simulate: true}"),
                              ("() => saved()", "{simulate: true}")):
            with self.subTest(options):
                self.write("rows", json.dumps(rows))
                self.adapter(make, options)
                self.assertRegex(json.dumps(self.fuzz("--runs 12 --faults none")["not_tested"]), "clear.*disposable")
                self.assertLessEqual(rows.items(), json.loads(self.read("rows")).items())

    def test_each_choice_is_probed_for_data_that_outlive_its_store(self) -> None:
        rows = ROWS | {"runm" + key: "private-5" for key in "abcdefgh"}
        later = "({draw}) => (draw('a', [0, 1]) + draw('b', [0, 1]) === 2 ? %s : unlisted(new Map()))"
        for make, options in ((later % "direct()", "{folder: true}"),
                              (later % "saved(unlisted)", "{folder: true}"),
                              (later % "direct()", "{simulate: true}"),
                              (later % "saved(unlisted)", "{disposable: true}"),
                              ("() => saved(unlisted)", "{folder: true}"),
                              ("() => saved(unlisted)", "{disposable: true}")):
            with self.subTest(make=make, options=options):
                self.write("rows", json.dumps(mine := {key: value for key, value in rows.items() if len(key) > 1}))
                self.adapter(make, options)
                self.sh(f"causalcheck fuzz 'exec:node adapter.js' --seed 1 --jobs 1 --runs 25 --faults none {FIND_ONLY} || [ $? -lt 3 ]")
                self.assertLessEqual(mine.items(), json.loads(self.read("rows")).items())

    def test_a_store_outside_its_folder_is_closed_and_never_killed(self) -> None:
        later = "({draw, folder}) => (draw('file', [false, true]) ? locked(unlisted) : inFolder(folder))"
        for make, faults in (("() => locked()", "none"), ("() => locked()", "crash"), ("() => locked()", "io-error"),
                             ("() => locked(unlisted)", "power-loss"), ("() => locked(unlisted)", "heavy"), (later, "none"), (later, "crash")):
            with self.subTest(make=make, faults=faults):
                self.adapter(make, "{folder: true}")
                said = self.sh(f"causalcheck fuzz 'exec:node adapter.js' --seed 1 --jobs 1 --runs 12 --faults {faults}", 0 if faults == "none" else 4)
                self.assertEqual("a kill could damage them" in said, faults != "none")
                self.assertFalse((self.folder / "lock").exists())
                self.expect_unharmed(said)

    def test_jobs_never_open_a_store_outside_its_folder_twice(self) -> None:
        later = "({draw, folder}) => (draw('file', [false, true]) ? locked(unlisted) : inFolder(folder))"
        for make, flags, refusal in ((later, "--jobs 4 --runs 200 --faults none", "set jobs to 1"),
                                     (later, "--jobs 4 --runs 200 --faults crash", "outside its folder"),
                                     ("() => locked(unlisted)", "--time 100s --faults crash", "a kill could damage them")):
            with self.subTest(make=make, flags=flags):
                self.adapter(make, "{folder: true}")
                said = self.sh(f"causalcheck fuzz 'exec:node adapter.js' --seed 1 {flags}", 4)
                self.assertIn(refusal, said)
                self.assertEqual([name for name in ("lock", "twice") if (self.folder / name).exists()], [])
                self.expect_unharmed(said)

    def test_a_probe_that_could_not_open_the_store_is_repeated(self) -> None:
        self.adapter("""({draw, folder}) => {
          if (!draw('file', [false, true])) return inFolder(folder);
          fs.appendFileSync('opens', '.');
          if (fs.readFileSync('opens').length <= 2) throw new Error('another program has the lock');
          return locked(unlisted);
        }""", "{folder: true}")
        said = self.sh("causalcheck fuzz 'exec:node adapter.js' --seed 1 --jobs 1 --runs 12 --faults crash", 4)
        self.assertIn("a kill could damage them", said)
        self.expect_unharmed(said)

    def test_data_in_a_global_variable_are_killed_and_lost(self) -> None:
        self.adapter("((map) => () => unlisted(map))(new Map())", "{folder: true}")
        self.fuzz(f"--runs 100 --faults crash {FIND_ONLY}", 1)

    def test_a_choice_that_stays_in_its_folder_is_owned(self) -> None:
        self.adapter("({draw, folder}) => { const file = `${folder}/${draw('name', ['a', 'b'])}`; "
                     "const map = new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []); "
                     "return {...unlisted(map), close: () => fs.writeFileSync(file, JSON.stringify([...map]))}; }", "{folder: true}")
        self.assertNotIn("disposable", json.dumps(self.fuzz("--runs 10 --faults none")["not_tested"]))

    def test_foreign_rows_are_neither_blamed_nor_saved(self) -> None:
        self.adapter("() => saved((map) => ({...fromMap(map, {ranges: ['limit']}), scan: ({limit}) => sorted(map).slice(0, limit), "
                     "entries: () => [...map].slice(0, bug ? 4 : undefined)}))")
        self.fuzz()
        self.write("bug", "entries")
        self.expect_unharmed(self.fuzz(f"--runs 100 {FIND_ONLY}", 1))

    def test_rows_that_arrive_late_are_not_counted(self) -> None:
        self.adapter("() => { const map = new Map(); return {...fromMap(map), put: (k, v) => map.set(k, v).size > 2 && map.set('x', 'private-4')}; }")
        result = json.loads(self.sh("causalcheck fuzz 'exec:node adapter.js' --seed 1 --runs 20 --json 2>/dev/null || true"))
        self.assertEqual(result["violations"], [])

    def test_reads_of_the_whole_store_are_checked_without_the_word(self) -> None:
        for wrong in ("size: () => map.size + 1", "keys: () => [...map.keys()].slice(1)", "values: () => map.keys()"):
            with self.subTest(wrong):
                self.adapter(f"() => {{ const map = new Map(); return {{...fromMap(map), {wrong}}}; }}")
                self.assertIn(wrong.split(":")[0] + "()", self.fuzz(f"--runs 100 {FIND_ONLY}", 1)["violations"][0]["sentence"])

    def test_operations_get_prefixed_keys_or_are_left_out(self) -> None:
        self.adapter("() => saved((map) => ({...unlisted(map), operations: {wipe: {run: () => map.clear(), model: (state) => state.clear()}, "
                     "tag: {args: ['key'], run: (k) => map.set(k, 't') && [k], model: (state, k) => state.set(k, 't') && [k]}}}))")
        self.assertIn("operation.wipe", json.dumps(self.fuzz()["not_tested"]))
        self.expect_unharmed()

    def test_a_queue_needs_the_word(self) -> None:
        self.adapter("() => { const all = []; return {enqueue: (v) => all.push(v), dequeue: () => (fs.writeFileSync('taken', ''), all.shift())}; }")
        self.assertIn("--disposable", json.dumps(self.fuzz(code=2)))
        self.assertFalse((self.folder / "taken").exists())
        self.fuzz("--runs 5 --disposable")

    def test_the_clock_of_a_python_store_is_not_moved(self) -> None:
        self.write("adapter.py", PYTHON)
        self.assertIn("a moved clock", json.dumps(self.fuzz(command="python3 adapter.py")["not_tested"]))
        self.expect_unharmed()

    def test_a_raw_adapter(self) -> None:
        self.write("raw.py", RAW)
        for said in ([{}, {}], [{}, {"owned": True}]):
            self.write("said", json.dumps(said))
            result = self.fuzz("--runs 8 --events 30", command='python3 raw.py "$(cat said)"')
            self.assertIn("declare it disposable", json.dumps(result["not_tested"]))
            self.expect_unharmed()

    def test_a_library_of_another_release_is_refused(self) -> None:
        self.write("raw.py", RAW)
        for hello, version in (({"served_by": {"language": "python"}}, "an earlier version"), ({"library": "9.1.0"}, "version 9.1.0")):
            self.write("said", json.dumps([hello, {}]))
            said = self.sh("causalcheck fuzz 'exec:python3 raw.py \"$(cat said)\"' --runs 1", 4)
            self.assertRegex(said, f"the CausalCheck library has {version}, but this program has .* Upgrade")
            self.expect_unharmed()

    def test_doctor_sends_no_value_that_ends_a_statement(self) -> None:
        db = sqlite3.connect(self.folder / "user.db", isolation_level=None)
        self.addCleanup(db.close)
        db.executescript("CREATE TABLE kv (k PRIMARY KEY, v); INSERT INTO kv VALUES ('user', 'mine')")
        self.write("sql.py", UNESCAPED_SQL)
        self.assertIn("payloads", self.sh("causalcheck doctor 'exec:python3 sql.py' --check payloads || true"))
        self.assertEqual(db.execute("SELECT * FROM kv").fetchall(), [("user", "mine")])

    def test_secrets_stay_out_of_the_record(self) -> None:
        self.env["STORE_PASSWORD"] = "private-word"
        for verbs in ("get: () => secret", "invariant: () => `bad ${secret}`", "has: () => !draw('login', [{secret}])",
                      "operations: {login: {args: [[secret]], run: (given) => given === secret && given, model: () => false}}"):
            with self.subTest(verbs):
                self.adapter("({draw}) => { const secret = process.env.STORE_PASSWORD; draw('login', [{secret}]); "
                             f"return {{...fromMap(new Map()), {verbs}}}; }}", "{disposable: true}")
                self.expect_unharmed(self.fuzz(f"--runs 100 {FIND_ONLY}", 1))

    def test_secrets_in_the_nodes_and_values_of_a_plain_adapter(self) -> None:
        self.write("adapter.js", "const url = 'db://me:private-word@db.invalid';\n"
                   f"require('{SOURCE}/libraries/node').serve({{put() {{}}, get: () => url}}, {{nodes: [url]}});")
        self.expect_unharmed(self.fuzz(f"--runs 1 {FIND_ONLY}", 1))
        self.expect_unharmed(self.sh("causalcheck doctor 'exec:node adapter.js' --check payloads", 1))

    def test_a_password_that_is_also_a_drawn_value_accuses_nobody(self) -> None:
        self.env["STORE_PASSWORD"] = "xxxxxx"
        self.adapter("() => fromMap(new Map())")
        self.fuzz()


class SavedFailures(OwnershipTest):
    def test_the_flag_is_not_saved_with_a_failure(self) -> None:
        self.write("bug", "clear")
        self.adapter("() => { if (process.env.USERS) return saved(); const map = new Map(); return {...fromMap(map), clear: () => bug || map.clear()}; }")
        (found,) = self.fuzz(f"--runs 100 --disposable {UNTIMED}", 1)["violations"]
        again = found["again"][0]["command"]
        self.sh(again, 1)
        self.assertIn("clear was not called", self.sh(again.replace(" --disposable", ""), 2))
        self.assertIn("declare the store disposable", self.run_test(found, 1))
        self.expect_unharmed(self.sh(again, 2, USERS="1") + self.run_test(found, 1, USERS="1", CAUSALCHECK_DISPOSABLE="1"))

        (self.folder / "bug").unlink()
        self.run_test(found, 0, CAUSALCHECK_DISPOSABLE="1")

    def test_a_generated_test_has_its_own_keys_and_removes_them(self) -> None:
        self.adapter("() => saved((map) => ({...fromMap(map), has: (k) => map.has(k) && !bug}))")
        self.write("adapter.py", PYTHON)
        for command in ("node adapter.js", "python3 adapter.py"):
            self.write("bug", "has")
            (found,) = self.fuzz(f"--runs 100 {UNTIMED}", 1, command)["violations"]
            self.run_test(found, 1, CAUSALCHECK="false")
            (self.folder / "bug").unlink()
            self.expect_unharmed(self.run_test(found, 0, CAUSALCHECK="false"))

    def test_a_test_that_replays_needs_its_calls_to_succeed(self) -> None:
        self.adapter("() => saved((map) => ({...fromMap(map), keys() { if (bug === 'down') throw new Error('ECONNREFUSED'); "
                     "if (bug === 'refuses') throw new Rejected('no'); return [...map.keys()].slice(0, bug ? 3 : undefined); }}))")
        self.write("bug", "short")
        (found,) = self.fuzz(f"--runs 100 {UNTIMED}", 1)["violations"]
        for bug, told in (("short", "failed again"), ("down", "keys"), ("refuses", "keys")):
            self.write("bug", bug)
            self.assertIn(told, self.run_test(found, 1))
        (self.folder / "bug").unlink()
        self.expect_unharmed(self.run_test(found, 0))

    def test_a_call_that_no_longer_throws_needs_the_right_result(self) -> None:
        self.adapter("() => { const map = new Map(); return {...fromMap(map), has: (k) => map.has(k) && (bug === 'throws' ? map.x.y : !bug)}; }")
        self.write("bug", "throws")
        (found,) = self.fuzz(f"--runs 100 {UNTIMED}", 1)["violations"]
        self.write("bug", "wrong")
        self.run_test(found, 1)
        (self.folder / "bug").unlink()
        self.run_test(found, 0)
