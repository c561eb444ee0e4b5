"""A store that keeps less than a silent contract breaks, prints the line that would allow that, and holds under it."""

import json
import re
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

HEAD = f"""
const {{serve}} = require({str(SOURCE / "libraries/node/api")!r}), fs = require('node:fs');
const {{BUG, LINE = ''}} = process.env, declared = eval(`({{${{LINE}}}})`);
"""
# A connection of `lags` applies only half of the writes that it has not seen.
CONNECTIONS = """
serve(() => {
  const log = [];
  const connect = () => {
    const rows = new Map();
    let applied = 0;
    const applyUpTo = (end) => { while (applied < end) rows.set(...log[applied++]); };
    return {put(key, value) { applyUpTo(log.push([key, value])); },
            get: (key) => (applyUpTo(BUG === 'lags' ? (applied + log.length) / 2 : log.length), rows.get(key))};
  };
  return {...connect(), connect, contract: declared};
}, {disposable: true});
"""
QUEUE = """
serve(() => {
  const waiting = [];
  return {enqueue: (value) => void waiting.push(...(BUG === 'doubles' && waiting.length === 2 ? [value, value] : [value])),
          dequeue: () => (BUG === 'reorders' ? waiting.pop() : waiting.shift()), contract: declared};
}, {disposable: true});
"""
MAP = """
serve(() => {
  const rows = new Map(), watches = new Set(), name = (key) => (BUG === 'folds' ? key.toLowerCase() : key);
  return {
    put(key, value) {
      rows.set(name(key), value);
      if (BUG === 'evicts' && rows.size > 3) rows.delete(rows.keys().next().value);
      for (const watch of watches) for (let i = 0; i < (BUG === 'repeats' ? 2 : 1); ++i) watch(key, value);
    },
    get: (key) => rows.get(name(key)),
    ...(process.argv[2] && {watch(watched, notify) {
      const watch = (key, value) => key === watched && notify(key, value);
      return watches.add(watch), () => watches.delete(watch);
    }}),
    contract: declared,
  };
}, {disposable: true});
"""
# A write goes to the log at once, unless the bug keeps it waiting for a later one or for `close`.
FOLDER = """
serve(({folder}) => {
  const file = `${folder}/log`, rows = new Map(), log = fs.openSync(file, 'a+'), directory = fs.openSync(folder);
  fs.fsyncSync(log), fs.fsyncSync(directory), fs.closeSync(directory);
  for (const line of fs.readFileSync(file, 'utf8').split('\\n')) try { rows.set(...JSON.parse(line)); } catch {}
  let waiting = BUG === 'consumes' ? fs.readFileSync(file, 'utf8') : '';
  if (waiting) fs.ftruncateSync(log);
  const flush = () => { fs.writeFileSync(log, waiting); if (BUG !== 'no-sync') fs.fsyncSync(log); waiting = ''; };
  return {
    put(key, value) {
      try {
        if (BUG === 'last') flush();
        waiting += `\\n${JSON.stringify([key, value])}\\n`;
        if (!['all', 'last', `key-${key}`].includes(BUG)) flush();
      } catch { process.exit(1); }
      rows.set(key, value);
    },
    get: (key) => rows.get(key),
    close() { flush(), fs.closeSync(log); },
    contract: {keys: ['plain'], ...declared},
  };
}, {folder: true});
"""


class Tables(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, flags: str, code: int, **variables: str) -> str:
        return self.sh(f"causalcheck fuzz 'exec:node table.js{self.arguments}' --seed 1 --jobs 1 {flags}", code, **variables)

    def use(self, table: str, arguments: str = "") -> None:
        self.write("table.js", HEAD + table)
        self.arguments = arguments


class Advice(Tables):
    def expect_line(self, bug: str, line: str, runs: str = "--runs 60") -> None:
        said = self.fuzz(f"{runs} {UNTIMED} --confirm-time 0", 1, BUG=bug)
        self.assertEqual(re.findall(r"add to its contract:\n +(.*)\n +it then admits that ", said), [line], said)
        self.fuzz(f"{runs} {FIND_ONLY}", 0, BUG=bug, LINE=line)

    def test_connections_are_linearizable(self) -> None:
        self.use(CONNECTIONS)
        self.assertIn("real-time", self.fuzz("--runs 60", 0))
        self.expect_line("lags", "consistency: 'causal'")

    def test_a_queue_keeps_its_order_and_delivers_once(self) -> None:
        self.use(QUEUE)
        self.fuzz("--runs 60", 0)
        self.expect_line("reorders", "queue: 'any'")
        self.expect_line("doubles", "duplicates: true")

    def test_a_watch_gets_each_change_once(self) -> None:
        self.use(MAP, " watch")
        self.fuzz("--runs 60", 0)
        self.expect_line("repeats", "watch: ['ordered', 'complete']")

    def test_the_line_is_in_the_language_of_the_test(self) -> None:
        lines = {
            "python": ('"queue": "any"', '"duplicates": True', '"watch": ["ordered", "complete"]'),
            "go": ('Queue: "any"', "Duplicates: causalcheck.Bool(true)", 'Watch: []string{"ordered", "complete"}'),
            "rust": (".queue(QueueOrder::Any)", ".duplicates(true)", '.watch(&["ordered", "complete"])'),
            "cpp": ('.contract("queue", "any")', '.contract("duplicates", true)', '.contract("watch", {"ordered", "complete"})'),
        }
        for language, expected in lines.items():
            for (table, bug), line in zip(((QUEUE, "reorders"), (QUEUE, "doubles"), (MAP, "repeats")), expected, strict=True):
                self.use(table)
                test = (f"causalcheck test --name {bug} --again run --language {language} --seed 1 --runs 60 {FIND_ONLY} "
                        "-- sh -c 'unset CAUSALCHECK_SERVE; exec node table.js watch <&3 >&4'")
                self.assertIn(f"\n    {line}\n", self.sh(test, 1, BUG=bug))

    def test_a_cache(self) -> None:
        self.use(MAP)
        self.expect_line("evicts", "evicts: true")

    def test_keys_that_are_folded(self) -> None:
        self.use(MAP)
        line = "keys: ['plain', 'prefixes', 'numeric', 'reserved', 'separators', 'paths', 'symbols', 'unicode', 'long']"
        self.expect_line("folds", line, "--runs 300")
        said = self.sh("causalcheck replay causalcheck-out/*/shrunk", 2, BUG="folds", LINE=line)
        self.assertIn("whose family the contract no longer lists", said)

    def test_a_folder_gets_faults_unless_none_are_asked_for(self) -> None:
        self.use(FOLDER)
        result = json.loads(self.fuzz("--runs 8 --events 20 --strict --json 2>/dev/null", 0))
        self.assertEqual({name for name, fault in result["faults"].items() if fault["hit"]}, {"crash", "power-loss", "io-error"})
        self.assertIn(" --faults none", self.fuzz("--runs 4 --events 20 --faults none", 0, BUG="all"))

    def test_a_store_that_never_syncs(self) -> None:
        self.use(FOLDER)
        self.expect_line("no-sync", "survives: ['crash', 'io-error']", "--runs 8 --events 20")
        line = "survives: ['crash']"
        self.assertIn("survives leaves out power-loss", self.fuzz("--runs 1 --faults power-loss", 3, LINE=line))
        saved = self.sh("causalcheck replay causalcheck-out/*/shrunk/plan.json --times 1 || true", BUG="no-sync", LINE=line)
        self.assertNotIn("breaks", saved)

    def test_a_store_that_saves_at_close(self) -> None:
        self.use(FOLDER)
        self.expect_line("all", "durability: 'close'", "--runs 8 --events 20 --faults crash")

    def test_what_was_closed_survives_a_kill(self) -> None:
        self.use(FOLDER)
        script = [{"invoke": "put", "args": ["a", "v1"]}, {"invoke": "reopen"}, {"inject": "crash"}, {"invoke": "get", "args": ["a"]}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:node table.js", "script": script}))
        for bug, code in ("all", 0), ("consumes", 1):
            self.sh("causalcheck replay plan.json --times 1", code, BUG=bug, LINE="durability: 'close'")

    def test_a_store_takes_writes_again_on_a_healthy_disk(self) -> None:
        self.use(FOLDER.replace("      try {\n", "      if (BUG && isTorn) throw new Error('read-only');\n      try {\n")
                 .replace("  let waiting", "  const isTorn = /[^\\n]$/.test(fs.readFileSync(file, 'utf8'));\n  let waiting"))
        said = self.fuzz(f"--runs 200 --events 20 --faults io-error {FIND_ONLY}", 1, BUG="stays-read-only")
        self.assertRegex(said, "availability breaks.*read-only")
        self.fuzz("--runs 8 --events 20 --faults io-error", 0)

    def test_the_trial_calls_reopen_the_store_with_each_unusual_value(self) -> None:
        self.use(FOLDER.replace("rows.set(...JSON.parse(line));", "const [key, value] = JSON.parse(line); rows.set(key, value || undefined);"))
        self.assertIn('instead of ""', self.fuzz(f"--runs 1 --events 4 --faults none {FIND_ONLY}", 1))

    def test_no_line_allows_a_value_that_nobody_wrote(self) -> None:
        self.use(MAP.replace("rows.get(name(key))", "rows.get(key)?.concat('!')"))
        self.assertNotIn("by design", self.fuzz(f"--runs 10 {UNTIMED} --confirm-time 0", 1))


class KnownLoss(Tables):
    FLAGS = f"--faults crash --runs 6 --events 20 {UNTIMED} --confirm-time 0 --known known.txt"

    def accept(self, bug: str) -> str:
        self.use(FOLDER)
        self.write("known.txt", "")
        lines = re.findall(r"(?m)^ *([0-9a-f]{8}) [0-9-]{10} (.*)", self.fuzz(f"{self.FLAGS} --keep-going", 1, BUG=bug))
        self.write("known.txt", "".join(f"{digits} 2999-01-01 {reason}\n" for digits, reason in dict(lines).items()))
        self.fuzz(self.FLAGS, 0, BUG=bug)
        return self.read("known.txt")

    def test_the_line_for_one_key_accepts_no_other_loss(self) -> None:
        self.assertIn('loses the key "b"', self.accept("key-b"))
        for bug in "all", "last", "key-a":
            self.fuzz(f"{self.FLAGS} --shrink-runs 1", 1, BUG=bug)

    def test_the_line_for_the_last_write_does_not_accept_all(self) -> None:
        self.assertIn("loses the last write", self.accept("last"))
        self.assertIn("loses every write", self.fuzz(f"{self.FLAGS} --shrink-runs 1", 1, BUG="all"))
