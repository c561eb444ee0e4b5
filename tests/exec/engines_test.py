"""What storage engines have: sync, open transactions, and bugs that need many keys or large values."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

SHRUNK = f"{UNTIMED} --confirm-time 0"

# Each bug needs several dimensions of the workload at once.
SIZES = f"""
const bug = process.env.BUG;
require('{SOURCE}/libraries/node/api').serve(() => {{
  const rows = new Map();
  let large = 0;
  const put = (key, value) => {{
    large += value.length > 150 && rows.size > 16 && !rows.has(key);
    const isLost = {{binary: key.includes('\\0'), prefixes: /^[a-c]{{3}}$/.test(key), large: large > 10}}[bug] && rows.size > 60 - 2 * large;
    if (!isLost) rows.set(key, value);
  }};
  return {{put, get: (key) => rows.get(key), delete: (key) => rows.delete(key), contract: {{keys: ['binary', 'prefixes'], evicts: false}},
          maintain: () => bug === 'count' && rows.size > 128 && rows.delete([...rows.keys()].sort()[rows.size >> 1])}};
}}, {{disposable: true}});
"""

# One store for all runs, which is the user's. A read in a transaction misses its writes if BUG is set.
SHARED = f"""
const rows = new Map([['mine', '1']]);
let own;
const put = (key, value) => (own ? own.set(key, value) : value === undefined ? rows.delete(key) : rows.set(key, value));
const get = (key) => (own?.has(key) && !process.env.BUG ? own : rows).get(key);
const end = (writes) => ((own = undefined), writes.forEach((value, key) => put(key, value)));
const begin = () => ((own = new Map()), {{put, get, delete: put, commit: () => end(own), rollback: () => end([])}});
process.on('exit', () => require('fs').appendFileSync('left', `${{[...rows.keys()]}}\\n`));
require('{SOURCE}/libraries/node/api').serve(() => ({{put, get, delete: put, begin, contract: {{evicts: false}}}}));
"""


class JournalTest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONPYCACHEPREFIX": str(self.folder), "PYTHONDONTWRITEBYTECODE": ""}
        shutil.copy(SOURCE / "fixtures/api/journal.py", self.folder)

    def fuzz(self, words, flags, code):
        words += "" if "--faults" in flags else " no-faults"
        result = self.result(f"fuzz 'exec:python3 -S journal.py {words}' --seed 1 --jobs 1 --events 40 {flags}", code)
        return result["violations"][0] if code == 1 else result


class Transactions(JournalTest):
    def test_legal_stores_hold(self):
        for words in ("", "one-connection", "poisoned", "connect"):
            with self.subTest(words):
                self.fuzz(words, "--runs 40", 0)

    def test_each_bug_is_shrunk_to_its_calls(self):
        for bug, calls, shown in (("kept-delete", 5, "#1.rollback()"), ("blind", 4, "#1.get("), ("dirty-read", 4, "#1 = begin()"),
                                  ("failed-step", 6, "is refused")):
            with self.subTest(bug):
                found = self.fuzz(bug, f"--runs 2000 {SHRUNK}", 1)
                self.assertIn(shown, found["counterexample"])
                self.assertLessEqual(found["shrunk"]["calls"], calls, found["counterexample"])

    def test_a_long_transaction_spills(self):
        self.fuzz("spill", f"--runs 5000 {FIND_ONLY}", 1)

    def test_the_generated_test_ends_its_transaction(self):
        test = self.fuzz("blind", f"--runs 2000 {SHRUNK}", 1)["test"]
        run = f"""python3 -c "import runpy; runpy.run_path('{test}')['test_regression']()" """
        self.assertNotIn("for ever", self.sh(run, 1))
        self.sh(f"sed -i 's/^WORDS = .*/WORDS = []/' journal.py; {run}")

    def test_a_call_beside_a_transaction_accuses_nobody(self):
        self.fuzz("dirty-read", f"--runs 2000 {SHRUNK}", 1)
        plan = json.loads(self.read("causalcheck-out/*/shrunk/plan.json"))
        self.write("plan.json", json.dumps(plan).replace("dirty-read", "one-connection"))
        self.assertIn("while a transaction was open", self.sh("causalcheck replay plan.json", 2))

    def test_a_cut_at_any_call_ends_the_transaction(self):
        put, get = {"invoke": "put", "args": ["a", "v"]}, {"invoke": "get", "args": ["a"]}
        script = [{"invoke": "begin", "handle": 1, "faults": [{"inject": "power-loss"}]}, put,
                  {"invoke": "begin", "handle": 2}, {**get, "on": 2, "faults": [{"inject": "crash"}]}, put, get]
        plan = {"format": "causalcheck-plan", "version": 2, "backend": "exec:python3 -S journal.py", "store": "disposable"}
        self.write("plan.json", json.dumps({**plan, "script": script}))
        self.sh("causalcheck replay plan.json --times 1")

    def test_a_shared_store_keeps_no_key_of_a_transaction(self):
        self.needs(shutil.which("node"), "node")
        self.write("store.js", SHARED)
        self.sh("causalcheck fuzz 'exec:node store.js' --seed 1 --jobs 1 --runs 30")
        self.env["BUG"] = "1"
        (found,) = self.result(f"fuzz 'exec:node store.js' --seed 1 --jobs 1 --runs 500 {SHRUNK}", 1)["violations"]
        self.sh(f"node {found['test']}", 1)
        self.sh(f"node {found['test']}", BUG="")
        self.assertEqual(set(self.read("left").split()), {"mine"})


class Sync(JournalTest):
    def test_unsynced_writes_may_be_lost(self):
        for words, faults in (("", "crash,power-loss"), ("connect", "crash"), ("counter", "crash")):
            with self.subTest(words):
                self.fuzz(words, f"--faults {faults} --runs 7", 0)

    def test_synced_writes_may_not(self):
        self.fuzz("no-fsync", f"--faults power-loss --runs 300 {FIND_ONLY}", 1)

    def test_an_atomic_call_is_lost_only_as_a_whole(self):
        self.fuzz("torn-commit", f"--faults crash --runs 1000 {FIND_ONLY}", 1)

    def test_without_the_declaration_every_write_is_durable(self):
        self.sh("""sed -i 's/"durability": "sync", //' journal.py""")
        self.fuzz("", f"--faults crash --runs 100 {FIND_ONLY}", 1)


class Sizes(ProgramTest):
    def fuzz(self, bug, flags, code=1):
        self.needs(shutil.which("node"), "node")
        self.write("store.js", SIZES)
        return self.sh(f"causalcheck fuzz 'exec:node store.js' --seed 1 --jobs 1 {flags}", code, BUG=bug)

    def test_many_keys_combine_with_unusual_keys_and_large_values(self):
        self.fuzz("none", "--runs 150", 0)
        for bug in ("binary", "prefixes", "large"):
            with self.subTest(bug):
                self.fuzz(bug, f"--runs 10000 {FIND_ONLY}")

    def test_a_fill_is_shrunk_by_its_count_and_takes_one_line(self):
        said = self.fuzz("count", f"--runs 10000 {SHRUNK} --shrink-runs 150")
        self.assertIn('\n\n  put("k001", "v1") ... put("k129", "v129"): 129 calls\n  maintain()\n  get("k065")', said)
