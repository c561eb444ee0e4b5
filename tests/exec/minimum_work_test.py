"""What a campaign has to do before it holds, and what it need not."""

import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

STORE = f"""const is = (word) => process.argv.includes(word), shared = new Map([['customer', 'precious']]);
require('{SOURCE}/libraries/node/api').serve(({{draw}}) => {{
  const map = is('shared') ? shared : new Map();
  const nested = () => {{ throw new Error('a transaction is open'); }};
  let puts = 0;
  draw('pages', [1, 2, 3]);
  return {{
    put(key, value) {{
      if (++puts > 600 && is('says-full')) throw Object.assign(new Error('the table is full'), is('code') && {{code: 'ERR_TABLE_FULL'}});
      map.set(key, value);
    }},
    get: (key) => map.get(key), delete: (key) => map.delete(key), size: () => map.size,
    has: (key) => (is('truthy') ? Boolean(map.get(key)) : map.has(is('splits') ? key.split('%').at(-1) : key)),
    ...(is('nests') && {{begin: (own = new Map()) => ({{
      put: (key, value) => own.set(key, value), batch: nested, transact: nested,
      commit: () => own.forEach((value, key) => map.set(key, value)), rollback() {{}}}})}}),
    contract: {{evicts: false, sorted: true}},
  }};
}}, {{disposable: !is('shared'), strict: true}});
"""
FOLDER = """import sqlite3
from causalcheck.api import serve
def make(env):
    db = sqlite3.connect(f"{env.folder}/db", isolation_level=None, check_same_thread=False)
    db.executescript("pragma journal_mode=wal; pragma synchronous=extra; create table if not exists rows(key text primary key, value text)")
    return {"put": lambda *row: db.execute("replace into rows values(?, ?)", row), "close": db.close,
            "get": lambda key: db.execute("select max(value) from rows where key = ?", [key]).fetchone()[0]}
serve(make, folder=True)
"""


class MinimumOfWork(ProgramTest):
    def fuzz(self, words, flags, code=0):
        self.needs(shutil.which("node"), "node")
        self.write("store.js", STORE)
        return self.sh(f"causalcheck fuzz 'exec:node store.js {words}' --jobs 1 --seed 1 {flags} {FIND_ONLY}", code)

    def test_every_read_meets_every_key_and_value_before_the_first_run(self):
        for bug in "truthy", "splits":
            self.assertIn("model breaks: has(", self.fuzz(bug, "--runs 1", 1))

    def test_one_seed_need_not_reach_every_option_and_fault(self):
        self.assertRegex(self.fuzz("", "--faults light"), "not tested .*pages=")

    def test_a_budget_that_may_go_on_reaches_the_minimum(self):
        self.assertNotIn("minimum", self.fuzz("", "--time 1ms --max-time 10m"))
        self.assertIn("the usual minimum of 30 runs", self.fuzz("", "--runs 5"))

    def test_the_minimum_of_a_folder_includes_crash_images(self):
        self.write("folder.py", FOLDER)
        said = self.sh(f"PYTHONPATH={SOURCE}/libraries/python causalcheck fuzz 'exec:python3 folder.py' --jobs 1 --seed 1 "
                       "--faults power-loss --time 1ms --max-time 10m --verbose")
        self.assertRegex(said, r"folders opened +([3-9]\d|[\d,]{3,}) after power-loss")

    def test_a_shared_store_passes_a_strict_test(self):
        self.assertRegex(self.fuzz("shared", "--runs 30"), "not tested +size")

    def test_only_a_code_says_that_a_store_is_full(self):
        self.assertIn("the table is full", self.fuzz("says-full", "--runs 40", 1))
        self.assertRegex(self.fuzz("says-full code", "--runs 40"), "not tested +a larger store")

    def test_a_write_that_a_transaction_refuses_is_a_gap(self):
        self.assertIn("--untested batch-inside-a-transaction\n", self.fuzz("nests", "--runs 20", 2))
