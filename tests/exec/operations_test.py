"""Operations of one's own: refusals, crashes, several outcomes, verbs beside them, and arguments that come from results or generators."""

import re
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

HEAD = f"""
const {{serve, fromMap, Rejected}} = require({str(SOURCE / "libraries/node/api")!r}), fs = require('node:fs');
const {{BUG, LINE = ''}} = process.env, declared = eval(`({{${{LINE}}}})`);
"""
# The store and its reference make up different ids.
LEDGER = """
let references = 0, closed = 0;
process.on('exit', () => fs.appendFileSync('references', `${references} ${closed}\\n`));
function ledger(bug) {
  const accounts = new Map();
  return {
    async open(owner) {
      const id = `${Math.random()}`;
      return accounts.set(id, {owner: bug === 'cuts' ? owner.slice(0, 7) : owner, balance: 5}), id;
    },
    async withdraw(id, amount) {
      if (amount > accounts.get(id).balance - (bug === 'refuses')) throw new Rejected('not enough money');
      return (accounts.get(id).balance -= amount);
    },
    all: async () => [...accounts].map(([id, {owner, balance}]) => [id, owner, balance]),
    close: () => ++closed,
  };
}
serve(() => {
  const store = ledger(BUG);
  return {
    operations: {
      open: {args: [(seed, size) => 'x'.repeat(size / 10) + seed % 10], run: store.open, makes_id: true},
      withdraw: {args: [{result_of: 'open'}, {min: 1, max: 5}], run: store.withdraw},
      all: {run: store.all, read_only: true},
    },
    reference: () => (++references, ledger()),
  };
}, {disposable: true});
"""
# With the bug, rename leaves the old key in the listing.
RENAME = """
function table(bug) {
  const rows = new Map();
  const rename = (from, to) => {
    const value = rows.get(from);
    if (value === undefined) throw new Rejected('there is no such key');
    if (bug) rows.set(from, undefined);
    else rows.delete(from);
    rows.set(to, value);
  };
  const {put, get, keys} = fromMap(rows);
  return {put, get, keys, operations: {rename: {args: ['key', 'key'], run: rename}}};
}
serve(() => {
  const own = table(BUG);
  if (declared.reference) return {...own, reference: () => table()};
  own.operations.rename.model = (rows, from, to) => {
    const value = rows.get(from);
    if (value === undefined) throw new Rejected('there is no such key');
    rows.delete(from), rows.set(to, value);
  };
  return own;
}, {disposable: true});
"""
# Any waiting job may be taken. With the bug, one is taken twice.
JOBS = """
serve(({choose}) => {
  const jobs = [];
  return {model: () => [], operations: {
    add: {args: ['value'], run: (job) => void (jobs.length < 3 && jobs.push(job)), model: (all, job) => void (all.length < 3 && all.push(job))},
    any: {run: () => (BUG && jobs.length === 3 ? jobs[1] : jobs.splice(jobs.length / 2, 1)[0]),
          model: (all) => (all.length > 0 ? all.splice(choose(all.length), 1)[0] : undefined)},
  }};
}, {disposable: true});
"""
# addTwo makes two writes. With 'drops', a recovery forgets everything if the end is not synced.
IN_FOLDER = """
serve(({folder, interrupted}) => {
  const path = `${folder}/log`, file = fs.openSync(path, 'a'), text = () => fs.readFileSync(path, 'utf8');
  if (BUG === 'drops' && !text().endsWith('.')) fs.ftruncateSync(file);
  const sync = () => (fs.writeSync(file, '.'), fs.fsyncSync(file));
  return {
    model: () => ({text: ''}), sync, close: () => (sync(), fs.closeSync(file)),
    operations: {
      addTwo: {
        run() { for (const letter of BUG === 'swaps' ? 'ba' : 'ab') fs.writeSync(file, letter); },
        model(log) {
          log.text += 'a';
          if (!declared.whole && interrupted()) return;
          log.text += 'b';
        },
      },
      count: {args: [['a', 'b']], run: (letter) => text().split(letter).length, model: (log, letter) => log.text.split(letter).length, read_only: true},
    },
    contract: {survives: ['crash'], durability: declared.durability, atomic: declared.atomic},
  };
}, {folder: true});
"""
OVER_S3 = """
serve(({s3}) => {
  const url = `${s3.endpoint}/${s3.bucket}/lock`;
  const tryLock = async () => (await fetch(url, {method: 'PUT', body: 'x', headers: BUG ? {} : {'if-none-match': '*'}})).ok;
  return {model: () => ({}), operations: {tryLock: {run: tryLock, model: (lock) => !lock.isHeld && (lock.isHeld = true)}}};
}, {s3: true});
"""
PYTHON = """
import os, uuid
from causalcheck.api import Rejected, serve

class Tickets:
    def __init__(self, choose, has_bug=False):
        self.left, self.choose, self.has_bug = {}, choose, has_bug
    def issue(self, rides):
        ticket = uuid.uuid4().hex
        self.left[ticket] = rides
        return ticket
    def ride(self, ticket):
        if self.left[ticket] <= self.has_bug:
            raise Rejected("used up")
        self.left[ticket] -= 1
        return ["bus", "tram"][self.choose(2)]
    def close(self):
        print("closed", file=open("references", "a"))

def make(env):
    store = Tickets(lambda count: count - 1, "BUG" in os.environ)
    return {"reference": lambda: Tickets(env.choose), "operations": {
        "issue": {"args": [lambda seed, size: seed % 3], "run": store.issue, "makes_id": True},
        "ride": {"args": [{"result_of": "issue"}], "run": store.ride}}}

serve(make, disposable=True)
"""


class Operations(ProgramTest):
    command = "node table.js"

    def use(self, table: str) -> None:
        self.needs(shutil.which("node"), "node")
        self.write("table.js", HEAD + table)

    def fuzz(self, flags: str, code: int, **variables: str) -> str:
        return self.sh(f"causalcheck fuzz 'exec:{self.command}' --seed 1 --jobs 1 {flags}", code, **variables)

    def test_a_reference_refuses_and_is_cheap_and_closed(self) -> None:
        self.use(LEDGER)
        self.fuzz("--runs 50 --strict", 0)
        counts = [[*map(int, line.split())] for line in self.read("references").splitlines()]
        self.assertTrue(all(made == closed for made, closed in counts), counts)
        self.assertIn(sum(made for made, _ in counts), range(50, 500))
        self.fuzz("--runs 30 --faults light", 0)

    def test_a_wrong_refusal_shrinks_and_replays_with_its_id(self) -> None:
        self.use(LEDGER)
        said = self.fuzz(f"--runs 100 {UNTIMED} --confirm-time 0", 1, BUG="refuses")
        self.assertRegex(said, r"withdraw\(#\d+, \d\).*not enough money")
        self.sh("causalcheck replay causalcheck-out/*/shrunk --times 1", 1, BUG="refuses")

    def test_a_generated_argument_shrinks(self) -> None:
        self.use(LEDGER)
        said = self.fuzz(f"--runs 100 {UNTIMED} --confirm-time 0", 1, BUG="cuts")
        self.assertEqual({len(owner) for owner in re.findall(r'generate.*"(x+\d)"', said)}, {8}, said)

    def test_verbs_follow_operations(self) -> None:
        self.use(RENAME)
        for line in "", "reference: true":
            self.fuzz("--runs 100", 0, LINE=line)
            self.assertIn("keys()", self.fuzz(f"--runs 100 {UNTIMED} --confirm-time 0", 1, BUG="1", LINE=line))

    def test_a_model_allows_several_outcomes(self) -> None:
        self.use(JOBS)
        self.fuzz("--runs 100", 0)
        self.fuzz(f"--runs 100 {FIND_ONLY}", 1, BUG="1")

    def test_a_crash_leaves_what_the_model_allows(self) -> None:
        self.use(IN_FOLDER)
        self.fuzz("--runs 10 --events 20", 0)
        for bug, line in ("swaps", ""), ("", "whole: true"):
            self.fuzz(f"--runs 100 --events 20 {FIND_ONLY}", 1, BUG=bug, LINE=line)
        self.assertIn("may have cut short", self.fuzz("--runs 10 --events 20 --verbose", 0, LINE="whole: true, atomic: false"))

    def test_synced_calls_survive_a_crash(self) -> None:
        self.use(IN_FOLDER)
        self.fuzz("--runs 10 --events 20", 0, LINE="durability: 'sync'")
        self.fuzz(f"--runs 100 --events 20 {FIND_ONLY}", 1, BUG="drops", LINE="durability: 'sync'")

    def test_over_s3(self) -> None:
        self.use(OVER_S3)
        self.fuzz("--runs 3 --events 8 --faults none", 0)
        self.fuzz(f"--runs 3 --events 8 --faults none {FIND_ONLY}", 1, BUG="1")

    def test_python(self) -> None:
        self.write("table.py", PYTHON)
        self.command, self.env["PYTHONPATH"] = "python3 -B table.py", str(SOURCE / "libraries/python")
        self.fuzz("--runs 50 --strict", 0)
        self.assertGreaterEqual(self.read("references").count("closed"), 50)
        self.assertIn("used up", self.fuzz(f"--runs 50 {FIND_ONLY}", 1, BUG="1"))
