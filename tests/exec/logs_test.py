"""A table that is a log: each planted bug breaks under the right name, and the same log without it holds."""

import json
import re
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

HEAD = f"""
const {{serve}} = require({str(SOURCE / "libraries/node/api")!r}), fs = require('node:fs');
const {{BUG, LINE = ''}} = process.env, declared = eval(`({{${{LINE}}}})`);
"""
IN_MEMORY = """
serve(() => {
  const topics = new Map(), step = BUG === 'gaps' ? 3 : 1;
  const of = (name) => topics.get(name) ?? topics.set(name, {rows: [], next: 0}).get(name);
  function commit(topic, record) {
    const log = of(topic), offset = (log.next += step) - step;
    if (BUG !== 'loses' || offset !== 3) log.rows.push([offset, record]);
    if (BUG === 'doubles' && offset === 3) log.rows.push([log.next++, record]);
    if (BUG === 'forgets' && log.rows.length > 3) log.rows.shift();
    return BUG === 'offset' && offset === 3 ? 4 : offset;
  }
  return {
    commit,
    commitMany: (topic, records) => (BUG === 'reverses' ? records.toReversed() : records).map((record) => commit(topic, record))[0],
    read: (topic) => of(topic).rows,
    readFrom: (topic, from) => of(topic).rows.filter(([offset]) => offset >= from + (BUG === 'skips')),
    trim(topic, end) { of(topic).rows = of(topic).rows.filter(([offset]) => offset >= end + (BUG === 'trims')); },
    truncate(topic, from) {
      const log = of(topic), end = from + (BUG === 'truncates');
      Object.assign(log, {rows: log.rows.filter(([offset]) => offset < end), next: Math.min(log.next, end)});
    },
    commitOffset(topic, offset) { if (BUG !== 'position' || !('position' in of(topic))) of(topic).position = offset; },
    committedOffset: (topic) => of(topic).position,
    subscribe(topic, deliver) {
      let next = BUG === 'late' ? of(topic).next : 0;
      const timer = setInterval(() => {
        for (const [offset, record] of of(topic).rows) if (offset >= next) deliver(record, offset), (next = offset + 1);
      }, 1);
      return () => clearInterval(timer);
    },
    contract: declared,
  };
}, {disposable: true});
"""
# The writer learns no offset. With the bug, a connection reads a topic again only after it has committed to it.
CONNECTIONS = """
serve(() => {
  const all = [];
  const connect = () => {
    const cache = new Map();
    return {
      commit(topic, record) { cache.delete(topic), all.push({topic, record}); },
      read(topic) {
        if (!BUG || !cache.has(topic)) cache.set(topic, all.filter((one) => one.topic === topic).map(({record}) => record));
        return cache.get(topic);
      },
    };
  };
  return {...connect(), connect, contract: {offsets: 'none', ...declared}};
}, {disposable: true});
"""
# With 'tears', each record of a batch is a line of its own.
IN_FOLDER = """
serve(({folder}) => {
  const path = `${folder}/log`, file = fs.openSync(path, 'a'), text = fs.readFileSync(path, 'utf8');
  const whole = BUG === 'drops' && !text.endsWith('[]\\n') ? '' : text.slice(0, text.lastIndexOf('\\n') + 1);
  fs.ftruncateSync(file, Buffer.byteLength(whole));
  const records = whole.split('\\n').slice(0, -1).flatMap((line) => JSON.parse(line));
  function commitMany(topic, batch) {
    for (const part of BUG === 'tears' ? batch.map((one) => [one]) : [batch]) fs.writeFileSync(file, `${JSON.stringify(part)}\\n`);
    return records.push(...batch) - batch.length;
  }
  const sync = () => (commitMany('', []), fs.fsyncSync(file));
  return {commit: (topic, record) => commitMany(topic, [record]), commitMany, read: () => records, sync, close: () => (sync(), fs.closeSync(file)),
          contract: {single_topic: true, durability: 'sync', survives: ['crash']}};
}, {folder: true});
"""
ON_NODES = """
serve(({nodes}) => nodes(3, (node) => {
  const all = (node.kept.all ??= []), waiting = new Map();
  const of = (topic) => all.filter((one) => one.topic === topic).map(({record}) => record);
  function append(entry) {
    if (BUG || !all.some(({record}) => record === entry.record)) all.push(entry);
    for (const peer of node.peers) node.send(peer, all);
  }
  node.onMessage((from, message) => {
    if (node.id === 0) return append(message);
    all.push(...message.slice(all.length));
    for (const {record} of all) waiting.get(record)?.();
  });
  if (node.id === 0) node.every(200, () => node.peers.forEach((peer) => node.send(peer, all)));
  return {read: of, commit: (topic, record) => (node.id === 0 ? append({topic, record})
    : new Promise((resolve) => (waiting.set(record, resolve), node.send(0, {topic, record}))))};
}, {offsets: 'none', consistency: 'eventual'}), {disposable: true});
"""
PYTHON = """
import collections, os
from causalcheck.api import serve

def make(env):
    topics, readers = collections.defaultdict(list), []
    def commit(topic, record):
        topics[topic].append(record)
        for name, deliver in readers:
            if name == topic:
                deliver(record)
        return len(topics[topic]) - 1
    def subscribe(topic, deliver):
        for record in topics[topic]:
            deliver(record)
        readers.append((topic, deliver))
        return lambda: readers.remove((topic, deliver))
    return {"commit": commit, "read": lambda topic: topics[topic], "subscribe": subscribe,
            "read_from": lambda topic, offset: [*enumerate(topics[topic])][offset + ("BUG" in os.environ):]}

serve(make, disposable=True)
"""


class Logs(ProgramTest):
    command = "node log.js"

    def use(self, table: str) -> None:
        self.needs(shutil.which("node"), "node")
        self.write("log.js", HEAD + table)

    def fuzz(self, flags: str, code: int, **variables: str) -> str:
        return self.sh(f"causalcheck fuzz 'exec:{self.command}' --seed 1 --jobs 1 {flags}", code, **variables)

    def test_a_correct_log_holds_with_all_its_verbs(self) -> None:
        self.use(IN_MEMORY)
        self.assertRegex(self.fuzz("--runs 200 --strict", 0), "checked +no-lost-writes, read-your-writes, monotonic-reads")
        for line in "values: 'bytes'", "values: 'json'", "values: 'number'":
            self.fuzz("--runs 40", 0, LINE=line)
        self.fuzz("--runs 40 --faults light", 0)

    def test_a_bug_in_each_verb(self) -> None:
        self.use(IN_MEMORY)
        for bug, text in (("loses", "no-lost-writes breaks"), ("doubles", "is there twice"), ("offset", "offset"), ("reverses", "commitMany"),
                          ("skips", "readFrom"), ("trims", "trim"), ("truncates", "was cut off"), ("position", "committedOffset"),
                          ("late", "subscribe")):
            with self.subTest(bug):
                self.assertIn(text, self.fuzz(f"--runs 300 {UNTIMED} --confirm-time 0", 1, BUG=bug, LINE="lag_ms: 100" * (bug == "late")))

    def test_a_failure_names_the_line_that_allows_it(self) -> None:
        self.use(IN_MEMORY)
        for bug, line in ("gaps", "offsets: 'sparse'"), ("forgets", "retention: true"):
            said = self.fuzz(f"--runs 60 {UNTIMED} --confirm-time 0", 1, BUG=bug)
            self.assertEqual(re.findall(r"add to its contract:\n +(.*)\n", said), [line], said)
            self.fuzz("--runs 60", 0, BUG=bug, LINE=line)

    def test_a_log_that_takes_offsets_is_not_advised_to_have_none(self) -> None:
        self.use(IN_MEMORY)
        self.assertNotIn("offsets: 'none'", self.fuzz(f"--runs 300 {UNTIMED} --confirm-time 0", 1, BUG="skips"))

    def test_a_stale_read_is_shown_with_its_clauses(self) -> None:
        self.use(CONNECTIONS)
        self.assertRegex(self.fuzz("--runs 60", 0), "(?s)checked .*monotonic-reads.*causal")
        self.assertIn("causal breaks", self.fuzz(f"--runs 300 {UNTIMED} --confirm-time 0", 1, BUG="1", LINE="consistency: 'causal', lag_ms: 0"))
        said = self.sh("causalcheck explain --annotate causalcheck-out/*/shrunk", 1)
        for clause in "P1", "P2":
            self.assertIn(clause, said)
        self.sh("causalcheck export --format shiviz causalcheck-out/*/shrunk")

    def test_a_crash_leaves_a_prefix_of_whole_batches(self) -> None:
        self.use(IN_FOLDER)
        self.fuzz("--runs 10 --events 20", 0)
        self.assertIn("no-lost-writes breaks", self.fuzz(f"--runs 100 --events 20 {FIND_ONLY}", 1, BUG="drops"))
        self.assertIn("is not whole", self.fuzz(f"--runs 100 --events 20 {FIND_ONLY}", 1, BUG="tears"))

    def test_nodes_double_a_repeated_message(self) -> None:
        self.use(ON_NODES)
        self.fuzz("--runs 60", 0)
        self.assertIn("is there twice", self.fuzz(f"--runs 300 {FIND_ONLY}", 1, BUG="1"))

    def test_a_log_that_is_not_disposable_is_left_alone(self) -> None:
        self.use(IN_MEMORY.replace("{disposable: true}", "{}").replace("const log = of(topic), offset", "process.exit(9); const log = 0, offset"))
        self.assertIn("disposable", self.fuzz("--runs 5", 2))

    def test_a_lost_response_of_a_subscription_is_not_the_fault_of_the_log(self) -> None:
        self.use(IN_MEMORY)
        script = [{"invoke": "subscribe", "args": ["a"], "handle": 1}, {"invoke": "commit", "args": ["a", "v1"]},
                  {"invoke": "catchUp", "args": ["a"], "on": 1, "faults": [{"inject": "drop-answer"}]}, {"invoke": "commit", "args": ["a", "v2"]},
                  {"invoke": "catchUp", "args": ["a"], "on": 1}, {"invoke": "read", "args": ["a"]}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:node log.js", "script": script}))
        self.sh("causalcheck replay plan.json --times 1 --disposable")

    def test_an_offset_that_is_no_number_is_a_mistake_of_the_adapter(self) -> None:
        self.use(IN_MEMORY.replace("commit(topic, record))[0]", "commit(topic, record))"))
        for faults in "none", "light":
            self.assertIn("the offset of their first record as a number", self.fuzz(f"--runs 60 --faults {faults}", 4))

    def test_python(self) -> None:
        self.write("log.py", PYTHON)
        self.command, self.env["PYTHONPATH"] = "python3 -B log.py", str(SOURCE / "libraries/python")
        self.fuzz("--runs 60 --strict", 0)
        self.assertIn("readFrom", self.fuzz(f"--runs 60 {FIND_ONLY}", 1, BUG="1"))
