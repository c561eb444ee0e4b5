"""The optional methods of the libraries. A store has the one that its first argument names, and with `bug` a bug in it."""

import glob
import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

NODE_STORE = """
const {serve} = require('causalcheck');
const fs = require('node:fs');
const method = process.argv[2], bug = process.argv[3] === 'bug';
const values = new Map(), first = new Map(), handlers = new Map(), timers = new Map(), logs = {};
const pause = () => new Promise((done) => setTimeout(done, 1));
let revision = 0, connections = 0;
function write(key, value) {
  if (!(bug && method === 'old-timer')) clearTimeout(timers.get(key));
  if (!first.has(key)) first.set(key, value);
  if (value === undefined) values.delete(key); else values.set(key, value);
  if (!(bug && value === undefined)) for (const handler of handlers.get(key) ?? []) setImmediate(handler, value);
}
const keys = {put: write, get: (key) => values.get(key), delete: (key) => write(key)};
function subscribe(key, handler) {
  handlers.set(key, (handlers.get(key) ?? new Set()).add(handler));
  return () => handlers.get(key).delete(handler);
}
function putExpiring(key, value, ms) {
  write(key, value);
  if (!(bug && method === 'expiry')) timers.set(key, setTimeout(() => values.delete(key), ms));
}
const read = (topic) => logs[topic] ?? [];
function commit(topic, message) {
  const position = (logs[topic] ??= []).push(message) - 1;
  if (!(bug && position === 2)) for (const handler of handlers.get(topic) ?? []) handler(message, position);
  return position;
}
const stores = {
  'get-many': [{...keys, getMany: (asked) => asked.map((key) => (bug ? first : values).get(key))}],
  list: [{...keys, list: () => (bug ? first : values)}],
  'list-keys': [{...keys, async *list() { if (!bug) yield* [...values.keys()]; }}],
  transact: [{...keys, async transact(steps) {
    const results = [];
    for (const {op, key, value} of steps) {
      results.push(keys[op](key, value));
      if (bug) await pause();
    }
    return results;
  }}],
  subscribe: [{...keys, subscribe}, {lag_ms: 500}],
  parses: [{...keys, get: (key) => (bug && values.get(key)?.[0] === '{' ? JSON.parse(values.get(key)) : values.get(key))}],
  unrelated: [{...keys, list: () => [{name: 'a'}], subscribe: (listener) => listener, maintain() { throw new Error('no'); }}],
  processes: [{
    put(key, value) {
      fs.writeFileSync(`${process.pid}.new`, value);
      fs.renameSync(`${process.pid}.new`, key);
      write(key, value);
    },
    get: (key) => (bug && values.get(key)) || (fs.existsSync(key) ? fs.readFileSync(key) : null),
  }, {process_per_client: true, lag_ms: 20}],
  expiry: [{...keys, putExpiring}],
  'old-timer': [{...keys, putExpiring}],
  reopen: [{...keys, connect: () => (++connections, {...keys, close: () => void --connections}), async reopen() {
    if (connections !== 0) throw new Error('a connection is open');
    const saved = [...values];
    values.clear();
    await pause();
    if (!bug) for (const [key, value] of saved) values.set(key, value);
  }}],
  maintain: [{...keys, async maintain() {
    const copy = [...values];
    await pause();
    if (bug) for (const [key, value] of copy) values.set(key, value);
  }}],
  revisions: [{
    put: (key, value) => (write(key, {value, revision: bug ? 1e6 - ++revision : ++revision}), values.get(key).revision),
    get: keys.get,
  }, {slots: 'sparse'}],
  feed: [{commit, read, reopen() {}, subscribe(topic, handler) {
    read(topic).forEach((message, position) => handler(message, position));
    return subscribe(topic, handler);
  }}],
  'no-positions': [{commit: (topic, message) => void commit(topic, message),
                    read: (topic) => (bug ? [...read(topic)].reverse() : read(topic))}, {slots: 'none'}],
};
serve(...stores[method]);
"""
PYTHON_STORE = """
import collections, itertools, json, os, sys, threading, time
from causalcheck import serve
method, bug = sys.argv[1], sys.argv[2] == "bug"
values, first, ends, revisions = {}, {}, {}, itertools.count(1)
handlers, logs, lock = collections.defaultdict(list), collections.defaultdict(list), threading.RLock()
class Keys:
    def put(self, key, value):
        with lock:
            if not (bug and method == "old-timer"): ends.pop(key, None)
            values[key] = value
            first.setdefault(key, value)
    def get(self, key):
        with lock: return values.get(key) if ends.get(key, float("inf")) > time.time() else None
    def delete(self, key): Keys.put(self, key, None)
class GetMany(Keys):
    def get_many(self, keys): return [(first if bug else values).get(key) for key in keys]
class List(Keys):
    def list(self, prefix): return {key: value for key, value in (first if bug else values).copy().items() if key.startswith(prefix) and value is not None}
class ListKeys(Keys):
    async def list(self, prefix):
        for key in [] if bug else [key for key, value in values.copy().items() if value is not None]: yield key
class Transact(Keys):
    def transact(self, steps):
        if bug: return [(getattr(self, op)(*given), time.sleep(0.001))[0] for op, *given in steps]
        with lock: return [getattr(self, op)(*given) for op, *given in steps]
class Subscribe(Keys):
    def put(self, key, value):
        with lock:
            values[key] = value
            for handler in [] if bug and value is None else handlers[key]: handler(value)
    def delete(self, key): self.put(key, None)
    def subscribe(self, key, handler):
        with lock: handlers[key].append(handler)
class Parses(Keys):
    def get(self, key):
        value = values.get(key)
        return json.loads(value) if bug and value and value[0] == "{" else value
class Unrelated(Keys):
    def list(self): return []
    def subscribe(self, listener): pass
    def maintain(self): raise ValueError("no")
class Processes:
    def put(self, key, value):
        with open(f"{os.getpid()}.new", "wb") as file: file.write(value.encode())
        os.rename(file.name, key)
        values[key] = value
    def get(self, key):
        if bug and key in values: return values[key]
        if os.path.exists(key):
            with open(key, "rb") as file: return file.read()
class Expiry(Keys):
    def put_expiring(self, key, value, ms):
        with lock:
            self.put(key, value)
            if not (bug and method == "expiry"): ends[key] = time.time() + ms / 1000
class Connection(Keys):
    def __init__(self, store): store.open.add(self); self.store = store; self.thread = threading.get_ident()
    def close(self): assert self.thread == threading.get_ident(); self.store.open.remove(self)
class Reopen(Keys):
    open = set()
    def connect(self, client): return Connection(self)
    def reopen(self):
        assert not self.open
        saved = dict(values)
        values.clear()
        time.sleep(0.001)
        if not bug: values.update(saved)
class Maintain(Keys):
    def maintain(self):
        with lock: copy = dict(values)
        time.sleep(0.001)
        if bug: values.update(copy)
class Revisions:
    def put(self, key, value):
        with lock:
            values[key] = value, 10**6 - next(revisions) if bug else next(revisions)
            return values[key][1]
    def get(self, key): return values.get(key)
class NoPositions:
    def commit(self, topic, message): logs[topic].append(message)
    def read(self, topic): return logs[topic][::-1 if bug else 1]
class Feed:
    def commit(self, topic, message):
        with lock:
            position = len(logs[topic])
            logs[topic].append(message)
            for handler in [] if bug and position == 2 else handlers[topic][:]: handler(message, position)
            return position
    def read(self, topic): return logs[topic][:]
    def reopen(self): pass
    def subscribe(self, topic, handler):
        with lock:
            for message in logs[topic]: handler(message)
            handlers[topic].append(handler)
            return lambda: handlers[topic].remove(handler)
store = Expiry if method == "old-timer" else globals()[method.title().replace("-", "")]
declared = {"revisions": {"slots": "sparse"}, "no-positions": {"slots": "none"}, "subscribe": {"lag_ms": 500},
            "processes": {"process_per_client": True, "lag_ms": 20}}
serve(store(), threads=True, **declared.get(method, {}))
"""

SLOW_TOKENS = """
import time
from causalcheck import serve
class Store:
    def connect(self, client, token):
        print("connected with", token)
        return Store()
    def put(self, key, value): time.sleep(0.5)
    def get(self, key): pass
    def close(self): return "written"
serve(Store())
"""


class Methods(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.write("store.cjs", NODE_STORE)
        self.write("store.py", PYTHON_STORE)
        (self.folder / "node_modules").mkdir()
        (self.folder / "node_modules" / "causalcheck").symlink_to(SOURCE / "libraries" / "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries" / "python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def expect_found(self, method: str, guarantee: str = "", control: str = "", note: str = "") -> None:
        """The store holds without its bug, and no call fails. With it, it breaks: `guarantee`, if one is named.
        A failure that is explained with `note` also replays."""
        flags = f"--seed 1 --topics 3 --events 60 {FIND_ONLY}"
        for program in "node store.cjs", "python3 store.py":
            with self.subTest(program):
                correct = self.result(f"fuzz 'exec:{program} {method} correct' {flags} --runs 6 {control}")
                self.assertEqual([call for call in correct["calls"].values() if "unexplained" in call], [])
                faulty = self.result(f"fuzz 'exec:{program} {method} bug' {flags} --runs 500", 1)
                if guarantee:
                    self.assertEqual(faulty["guarantees"][guarantee]["verdict"], "breaks")
                if note:
                    (found,) = faulty["violations"]
                    self.assertIn(note, "\n".join([found["counterexample"], *found.get("notes", [])]))
                    self.assertIn(note, self.read(f"{found['artifact']}/report.txt"))
                    # A replay does not fix which of two overlapping calls takes effect first.
                    alone = self.result(f"fuzz 'exec:{program} {method} bug' {flags} --runs 500 --clients 1", 1)
                    self.assertIn("same violation", self.sh(f"causalcheck replay {alone['violations'][0]['artifact']}", 1))

    def test_get_many(self) -> None:
        self.expect_found("get-many")

    def test_list(self) -> None:
        self.expect_found("list", note='list("") -> [')
        self.expect_found("list-keys")

    def test_transact(self) -> None:
        self.expect_found("transact", control="--claim serializable")

    def test_subscribe_to_a_log(self) -> None:
        self.expect_found("feed", "delivery", control="--faults drop-answer")

    def test_log_without_positions(self) -> None:
        self.expect_found("no-positions", control="--faults drop-answer")

    def test_revisions(self) -> None:
        self.expect_found("revisions")

    def test_value_that_never_expires(self) -> None:
        self.expect_found("expiry")

    def test_expiry_that_removes_a_newer_value(self) -> None:
        self.expect_found("old-timer")

    def test_maintain(self) -> None:
        self.expect_found("maintain")

    def test_reopen(self) -> None:
        self.expect_found("reopen", note="reopen()")

    def test_subscribe_to_keys(self) -> None:
        self.expect_found("subscribe", note="the last notification of a subscription")

    def test_a_process_for_each_client(self) -> None:
        self.expect_found("processes")

    def test_a_string_that_comes_back_parsed(self) -> None:
        self.expect_found("parses", "integrity", note="is JSON text")

    def test_built_in_servers_scan_vacuum_and_compact(self) -> None:
        initdb = shutil.which("initdb") or glob.glob("/usr/lib/postgresql/*/bin/initdb")
        for server, program, method in (("redis", shutil.which("redis-server"), "list"), ("postgres", initdb, "maintain"),
                                        ("etcd", shutil.which("etcd"), "maintain")):
            with self.subTest(server):
                self.needs(program, server)
                calls = self.result(f"fuzz '{server}?keeps=latest' --seed 1 --runs 8 --events 40")["calls"][method]
                self.assertGreater(calls["succeeded"], 0)
                self.assertNotIn("unexplained", calls)

    def test_methods_with_another_meaning_are_not_tested(self) -> None:
        for program in "node store.cjs", "python3 store.py":
            result = self.result(f"fuzz 'exec:{program} unrelated correct' --seed 1 --runs 12")
            self.assertRegex("\n".join(one["text"] for one in result["not_tested"]),
                             r"(?s)list: no success in .*maintain: no success in .*the first error: .*no")

    def test_doctor_says_what_the_missing_methods_would_find(self) -> None:
        missing = self.result("doctor 'exec:node store.cjs list correct'")["missing_methods"]
        self.assertEqual(missing["reopen"], "data that a clean close and open loses")
        self.assertNotIn("list", missing)
        self.assertNotIn("delete", missing)

    def test_a_new_connection_waits_for_the_token_of_a_slow_one(self) -> None:
        self.write("slow.py", SLOW_TOKENS)
        requests = [{"session": 0, "op": "reset", "run": "r", "topics": ["t0"]},
                    {"session": 1, "op": "open", "client": "A", "resume": None}, "opened",
                    {"session": 1, "op": "commit", "topic": "t0", "payload": "x", "delete": False},
                    {"session": 1, "op": "close"},
                    {"session": 2, "op": "open", "client": "A", "resume": None}]
        wait = """until grep -sqE '"id": ?1[,}]' said; do sleep 0.05; done"""
        script = "; ".join(wait if one == "opened" else f"echo '{json.dumps({'id': i, **one})}'" for i, one in enumerate(requests))
        self.assertIn("connected with written", self.sh(f"({script}) | python3 slow.py >said 2>&1; cat said"))
