"""Whatever a transaction, cursor, connection or namespace lists is called, or named as not tested."""

import itertools
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

NODE = f"const {{serve}} = require('{SOURCE}/libraries/node/api');" + """
const word = process.argv[2];
const ways = (name, right, wrong = () => {}) => ({a: right, b: right, c: word === name ? wrong : right});
const cursor = (map, of) => {
  const rows = [...map].sort(([a], [b]) => (a < b ? -1 : 1));
  let at;
  return {seek: ways(`${of}seek`, (key) => rows[at = rows.findIndex(([other]) => other >= key)]),
          next: ways(`${of}next`, () => rows[++at]), prev: ways(`${of}prev`, () => rows[--at])};
};
const table = (map, of = '') => ({put: (key, value) => map.set(key, value), get: (key) => map.get(key), cursor: () => cursor(map, of)});
serve((env, map = new Map(), spaces = {}) => ({
  ...table(map), contract: {sorted: true},
  ...(word === 'connect' ? {connect: () => ({...table(map), delete() {}})} : {begin(own = new Map(map)) {
    const commit = () => own.forEach((value, key) => map.set(key, value));
    return {...table(own, 'begin.'), commit: ways('commit', commit), rollback: ways('rollback', () => {}, commit), maintain() {}};
  }}),
  ...(word === 'namespace' && {namespace: (name) => ({...table(spaces[name] ??= new Map()), get: {a: (key) => spaces[name].get(key), b() {}}})}),
}), {disposable: true});
"""
PYTHON = """import sys
from causalcheck.api import serve
word = sys.argv[1]
def ways(name, right, wrong=lambda *_: None):
    return {"a": right, "b": right, "c": wrong if word == name else right}
def cursor(data, of):
    rows, at = sorted(data.items()), [0]
    def move(to):
        at[0] = to
        return rows[to] if 0 <= to < len(rows) else None
    return {"seek": ways(of + "seek", lambda key: move(sum(other < key for other, _ in rows))),
            "next": ways(of + "next", lambda: move(at[0] + 1)), "prev": ways(of + "prev", lambda: move(at[0] - 1))}
def table(data, of=""):
    return {"put": data.__setitem__, "get": data.get, "cursor": lambda: cursor(data, of)}
def make(env):
    data, spaces = {}, {}
    def begin():
        own = dict(data)
        commit = lambda: data.update(own)
        return {**table(own, "begin."), "commit": ways("commit", commit), "rollback": ways("rollback", list, commit), "maintain": list}
    more = {"connect": lambda _: {**table(data), "delete": id}} if word == "connect" else {"begin": begin}
    if word == "namespace":
        more["namespace"] = lambda name: {**table(spaces.setdefault(name, {})), "get": {"a": spaces[name].get, "b": id}}
    return {**table(data), **more, "contract": {"sorted": True}}
serve(make, disposable=True)
"""
STORES = "node store.js", "python3 store.py"


class InnerTables(ProgramTest):
    def fuzz(self, store, word, runs, code):
        self.needs(shutil.which("node"), "node")
        self.write("store.js", NODE)
        self.write("store.py", PYTHON)
        return self.sh(f"PYTHONPATH={SOURCE}/libraries/python causalcheck fuzz 'exec:{store} {word}' --strict --jobs 1 --seed 1 --runs {runs} {FIND_ONLY}", code)

    def test_the_control_holds_and_names_what_a_transaction_does_not_get(self):
        for store in STORES:
            self.assertIn("begin's other verbs: only the store itself gets maintain", self.fuzz(store, "none", 30, 0))

    def test_each_way_of_an_ending_or_move_is_called_even_by_one_short_run(self):
        for store, bug in itertools.product(STORES, ("commit", "rollback", "seek", "next", "prev", "begin.seek", "begin.next", "begin.prev")):
            with self.subTest(f"{store} {bug}"):
                self.assertIn("model breaks", self.fuzz(store, bug, "1 --events 2", 1))

    def test_a_method_that_the_store_does_not_list_is_a_gap(self):
        for store, (word, gap) in itertools.product(STORES, (("connect", "unlisted-delete"), ("namespace", "unlisted-get.b"))):
            with self.subTest(f"{store} {word}"):
                self.assertIn(f"--untested {gap}\n", self.fuzz(store, word, 10, 2))
