"""What a table breaks without any line of contract, and the line that then lets it hold."""

import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# The verb that BUG names lets another call in before it writes.
TABLE = """
const {serve} = require('%s/libraries/node/api');
const turn = () => new Promise(setImmediate), {BUG, CONTRACT = '{}'} = process.env;
serve(() => {
  const rows = new Map(), write = (key, value) => (value === undefined ? rows.delete(key) : rows.set(key, value));
  const update = (verb, change) => async (key, value) => {
    await turn();
    const old = rows.get(key), [next, result] = change(old, value);
    if (BUG === verb && next !== old) await turn();
    write(key, next);
    return result;
  };
  const steps = (verb) => async (all) => {
    const view = new Map(rows);
    if (BUG === verb) await turn();
    const results = all.map(({op, key, value}) => (op === 'get' ? view.get(key) : void view.set(key, value)));
    for (const {op, key, value} of all) {
      if (BUG === verb && verb === 'batch') await turn();
      if (op !== 'get') write(key, value);
    }
    return results;
  };
  const verbs = {getOrPut: update('getOrPut', (old, value) => [old ?? value, old ?? value]), take: update('take', (old) => [undefined, old]),
                 remove: update('remove', (old) => [undefined, old !== undefined]), batch: steps('batch'), transact: steps('transact')};
  return {put: update('put', (old, value) => [value]), get: async (key) => (await turn(), rows.get(key)), %s, contract: JSON.parse(CONTRACT)};
}, {disposable: true});
"""


class SilentContract(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, verbs: str, flags: str, code: int, **variables: str) -> str:
        self.write("table.js", TABLE % (SOURCE, verbs))
        return self.sh(f"causalcheck fuzz 'exec:node table.js' --seed 1 --jobs 1 {FIND_ONLY} {flags}", code, **variables)

    def test_verbs_that_read_and_write_are_atomic(self) -> None:
        for verb in "getOrPut", "take", "remove", "batch", "transact":
            with self.subTest(verb):
                verbs = f"{verb}: verbs.{verb}"
                self.fuzz(verbs, "--runs 40", 0)
                self.assertIn("  atomic: []\n", self.fuzz(verbs, "--runs 3000 --kind race", 1, BUG=verb))
                self.fuzz(verbs, "--runs 40 --kind race", 0, BUG=verb, CONTRACT='{"atomic": []}')

    def test_a_large_value_that_vanishes_breaks(self) -> None:
        put = "put: (key, value) => write(key, BUG && value.length > 100000 ? undefined : value)"
        self.fuzz(put, "--kind sizes --runs 2", 0)
        self.fuzz(put, "--kind sizes --runs 2", 1, BUG="1")

    def test_an_invariant_may_list_its_problems(self) -> None:
        invariant = "invariant: () => (BUG ? ['a page has leaked'] : [])"
        self.fuzz(invariant, "--runs 10", 0)
        self.assertIn("a page has leaked", self.fuzz(invariant, "--runs 10", 1, BUG="1"))

    def test_a_close_that_fails_breaks(self) -> None:
        close = "close() { if (BUG === 'throws') throw new Error('not flushed'); if (BUG === 'dies' && rows.size > 1) process.abort(); }"
        self.fuzz(close, "--runs 10", 0)
        self.assertIn("when it was closed: Error: not flushed", self.fuzz(close, "--runs 10", 1, BUG="throws"))
        self.assertIn("the run breaks", self.fuzz(close, "--runs 10", 1, BUG="dies"))

    def test_a_crash_at_the_exit_breaks(self) -> None:
        verbs = "...(process.once('exit', () => BUG && process.kill(process.pid, 'SIGSEGV')) && {})"
        self.assertIn("at its exit, the adapter was ended by signal 11", self.fuzz(verbs, "--runs 3", 1, BUG="1"))

    def test_the_most_calls_of_a_run_are_named(self) -> None:
        self.assertIn("at most 6,250 calls", self.fuzz("has: (key) => rows.has(key)", "--events 50000 --vary none", 0))
        self.assertNotIn("--events says", self.fuzz("has: (key) => rows.has(key)", "--events 500 --vary none", 0))
