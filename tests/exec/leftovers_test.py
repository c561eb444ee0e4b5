"""A store that is the user's gets its keys back out, also when it is busy or the campaign is ended."""

import json
import signal
import sqlite3

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# A file for each key. The argument says what is unusual about it.
STORE = """
import itertools, os, sys
from causalcheck import Rejected, api
how, calls = sys.argv[1], itertools.count(1)
def path(key): return "rows/" + key.encode().hex()
def put(key, value):
    if len(key.encode()) > 120: raise Rejected("the key is too long")
    if how == "busy-puts" and next(calls) % 10 == 0: raise Rejected("busy")
    with open(path(key), "w", newline="") as file: file.write(value)
def get(key):
    if os.path.exists(path(key)):
        with open(path(key), newline="") as file: return file.read()
def delete(key):
    if how == "never-deletes" or how == "busy-deletes" and next(calls) % 3 == 0: raise Rejected("busy")
    if os.path.exists(path(key)): os.remove(path(key))
def transact(steps): return [{"put": put, "get": get, "delete": delete}[op](*rest) for op, *rest in steps]
def make(env):
    global calls
    calls = itertools.count(1)
    return {"put": put, "get": get, **({"transact": transact} if how == "transact" else {"delete": delete}), "contract": {"evicts": False}}
api.serve(make)
"""

# The same behind buffers, which reach the files at `close` or `sync`.
BUFFERED = STORE.replace("api.serve(make)", """
def buffered():
    waiting = {}
    def flush():
        for key, value in waiting.items(): delete(key) if value is None else put(key, value)
        waiting.clear()
    return {"put": waiting.__setitem__, "get": lambda key: waiting.get(key, get(key)), "delete": lambda key: waiting.update({key: None})}, flush
def connect(_):
    verbs, flush = buffered()
    return {**verbs, "close": flush}
one, flush = buffered()
api.serve(lambda env: {**one, "sync": flush, "contract": {"durability": "sync", "evicts": False}} if how == "sync" else
          {**one, "connect": connect, "contract": {"consistency": "eventual", "evicts": False}})
""")

# The second choice opens a store that has the user's row, and no verb lists it.
DRAWN = STORE.replace("api.serve(make)", """
def drawn(env):
    rows = {}
    if env.draw("where", ["memory", "files"]) == "memory":
        return {"put": rows.__setitem__, "get": rows.get, "delete": lambda key: rows.pop(key, None), "clear": rows.clear}
    return {**make(env), "clear": lambda: [os.remove("rows/" + name) for name in os.listdir("rows")]}
api.serve(drawn)
""")


class Leftovers(ProgramTest):
    def setUp(self):
        super().setUp()
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")
        self.write("store.py", STORE)
        (self.folder / "rows").mkdir()

    def fuzz(self, how, flags="--vary none"):
        return self.sh(f"causalcheck fuzz 'exec:python3 store.py {how}' --seed 1 --runs 6 --jobs 1 {flags} {FIND_ONLY} || [ $? = 2 ]")

    def rows(self):
        return [bytes.fromhex(row.name).decode() for row in (self.folder / "rows").iterdir()]

    def test_a_refused_delete_is_repeated(self):
        self.assertNotIn("may stay", self.fuzz("busy-deletes"))
        self.assertEqual(self.rows(), [])

    def test_keys_that_stay_are_named(self):
        self.assertRegex(self.fuzz("never-deletes"), "keys of the test may stay in the store.*refuses to delete")

    def test_a_transaction_can_delete_them(self):
        self.fuzz("transact")
        self.assertEqual(self.rows(), [])

    def test_a_buffer_brings_no_key_back(self):
        self.write("store.py", BUFFERED)
        for how in "connect", "sync":
            with self.subTest(how):
                self.fuzz(how, "--vary none")
                self.assertEqual(self.rows(), [])

    def test_each_choice_is_probed_for_shared_data(self):
        self.write("store.py", DRAWN)
        self.write("rows/" + b"mine".hex(), "1")
        self.assertIn("share their data", self.fuzz("plain", "--vary none --disposable"))
        self.assertEqual(self.rows(), ["mine"])

    def test_a_shared_cache_is_not_filled(self):
        self.write("cache.py", """
from causalcheck import api
rows = {"mine": "1"}
def put(key, value):
    rows[key] = value
    if len(rows) > 300: open("evicted", "w").close()
api.serve(lambda env: {"put": put, "get": rows.get, "delete": lambda key: rows.pop(key, None), "contract": {"capacity": 300}})
""")
        self.sh(f"causalcheck fuzz 'exec:python3 cache.py' --seed 1 --runs 400 --jobs 1 {FIND_ONLY}; test ! -e evicted")

    def test_a_link_that_is_down_leaves_no_transaction_open(self):
        self.write("sql.py", """
import sqlite3
from causalcheck import api
def make(env):
    db = sqlite3.connect("db", isolation_level=None, check_same_thread=False)
    def ask(text, *values): return db.execute(text, values).fetchall()
    ask("pragma synchronous = off"), ask("create table if not exists rows(k text primary key, v)")
    verbs = {"put": lambda k, v: ask("replace into rows values(?, ?)", k, v), "delete": lambda k: ask("delete from rows where k = ?", k),
             "get": lambda k: (ask("select v from rows where k = ?", k) or [[None]])[0][0]}
    def begin():
        ask("begin")
        return {**verbs, "commit": lambda: ask("commit"), "rollback": lambda: ask("rollback")}
    return {**verbs, "begin": begin, "close": db.close, "contract": {"persistent": True}}
api.serve(make)
""")
        self.sh(f"causalcheck fuzz 'exec:python3 sql.py' --seed 1 --runs 150 --jobs 1 --faults flip --vary none {FIND_ONLY}")
        self.assertEqual(sqlite3.connect(self.folder / "db").execute("select * from rows").fetchall(), [])

    def test_a_passing_refusal_is_no_limit(self):
        said = self.fuzz("busy-puts", "--vary keys,values")
        self.assertIn("the key is too long", said)
        self.assertNotIn("refused: busy", said)

    def test_a_signal_that_comes_twice_at_once_counts_once(self):
        campaign = self.start("causalcheck fuzz 'exec:python3 store.py plain' --time 10m --jobs 1 --vary none --json")
        self.wait_until(lambda: any("causalcheck" not in key for key in self.rows()))
        campaign.send_signal(signal.SIGSTOP)  # so that both are there when it goes on
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGCONT:
            campaign.send_signal(number)
        campaign.wait()
        said = self.read("said")
        self.assertIn("interrupted by", json.JSONDecoder().raw_decode(said[said.index("{"):])[0]["why"])
        self.assertEqual(self.rows(), [])
