"""The libraries for Node.js and Python, as `new-adapter` hands them out. The manual has the plain cases."""

import re
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest
from tests.users_folder import UsersFolder

# Every fifth put happens and then throws. With `racy`, compare-and-set is two steps.
NODE_STORE = """
import {serve, Rejected} from './causalcheck.js';
const how = process.argv[2], values = new Map();
let puts = 0;
class Store {
  connect() { return new Store(); }
  put(key, value) {
    console.log('noise');
    values.set(key, Buffer.from(value));
    if (++puts % 5 === 0) throw new (how === 'lies' ? Rejected : Error)('timed out');
  }
  get(key) { return values.get(key); }
  async putIf(key, value, expected) {
    if ((values.get(key)?.toString() ?? null) !== expected) return false;
    if (how === 'racy') await new Promise((done) => setTimeout(done, 2));
    values.set(key, value);
    return true;
  }
}
serve(new Store());
"""
PYTHON_STORE = """
import asyncio, itertools, sys
from causalcheck import Rejected, serve
how, values, puts = sys.argv[1], {}, itertools.count(1)
class Store:
    def connect(self, client): return Store()
    async def put(self, key, value):
        print("noise", flush=True)
        values[key] = value.encode()
        if next(puts) % 5 == 0: raise (Rejected if how == "lies" else OSError)("timed out")
    def get(self, key): return values.get(key)
    async def put_if(self, key, value, expected):
        if values.get(key) != (expected and expected.encode()): return False
        if how == "racy": await asyncio.sleep(0.002)
        values[key] = value.encode()
        return True
serve(Store())
"""

# What each client's read does to the messages in front of the newest one. `lags` and `plain` are correct.
NODE_LOG = """
import {serve, Undecodable} from './causalcheck.js';
const how = process.argv[2], logs = {};
const commit = (topic, message) => BigInt((logs[topic] ??= []).push(message) - 1);
const read = (topic) => logs[topic] ?? [];
let reads = 0;
const views = {
  plain: (log) => log,
  lags: (log) => (++reads % 3 ? log : log.slice(0, -2)),
  backwards: (log) => [...log.slice(0, -1).reverse(), ...log.slice(-1)],
  swapped: (log) => (log.length > 4 && ++reads % 5 === 0 ? [log[1], log[0], ...log.slice(2)] : log),
  doubled: (log) => (log.length > 3 ? [log[0], log[0], ...log.slice(2)] : log),
  damaged: (log) => { if (log.length > 3) throw new Undecodable('wrong checksum'); return log; },
};
const weak = {claims: [], level: 'fifo', waived: ['fifo']};
serve({commit, read, connect: () => ({commit, read: (topic) => views[how](read(topic))})},
      {retries: 'none', ...(how === 'lags' ? weak : {})});
"""
PYTHON_LOG = """
import collections, itertools, sys, threading
from causalcheck import Undecodable, serve
how, logs, reads, lock = sys.argv[1], collections.defaultdict(list), itertools.count(1), threading.Lock()
class Log:
    def commit(self, topic, message):
        with lock:
            logs[topic].append(message)
            return len(logs[topic]) - 1
    def read(self, topic): return list(logs[topic])
class View(Log):
    def read(self, topic):
        log = super().read(topic)
        if how == "lags" and next(reads) % 3 == 0: return log[:-2]
        if how == "backwards": return log[:-1][::-1] + log[-1:]
        if how == "swapped" and len(log) > 4 and next(reads) % 5 == 0: return [log[1], log[0], *log[2:]]
        if how == "doubled" and len(log) > 3: return [log[0], log[0], *log[2:]]
        if how == "damaged" and len(log) > 3: raise Undecodable("wrong checksum")
        return log
class Store(Log):
    def connect(self, client): return View()
serve(Store(), retries="none", **({"claims": [], "level": "fifo", "waived": ["fifo"]} if how == "lags" else {}))
"""
# A replica that is only as far as the session token demands, and so never converges. With `drops`, connect ignores the token.
NODE_SESSIONS = """
import {serve} from './causalcheck.js';
const how = process.argv[2], writes = [];
const at = (version, key) => writes.slice(0, version).findLast((write) => write.key === key)?.value;
function connect(_client, token) {
  let version = how === 'drops' ? 0 : token?.version ?? 0;
  return {put: (key, value) => (version = writes.push({key, value})), close: () => ({version}),
          get: (key) => at(version = Math.max(version, writes.length - 4), key)};
}
serve({put() {}, get: (key) => at(writes.length, key), connect}, {waived: ['convergence']});
"""
PYTHON_SESSIONS = """
import sys
from causalcheck import serve
how, writes = sys.argv[1], []
def at(version, key): return next((v for k, v in reversed(writes[:version]) if k == key), None)
class Connection:
    def __init__(self, version): self.version = version
    async def put(self, key, value):
        writes.append((key, value))
        self.version = len(writes)
    async def get(self, key):
        self.version = max(self.version, len(writes) - 4)
        return at(self.version, key)
    def close(self): return {"version": self.version}
class Store:
    def put(self, key, value): pass
    def get(self, key): return at(len(writes), key)
    def connect(self, client, token): return Connection(token["version"] if token and how != "drops" else 0)
serve(Store(), waived=["convergence"])
"""
# A store whose writes are applied by a task of the loop that made it. With `loses`, that task drops them.
PYTHON_TASKS = """
import asyncio, sys
from causalcheck import serve, serve_async
how = sys.argv[1]
class Store:
    def __init__(self):
        self.values, self.queue = {}, asyncio.Queue()
        self.task = asyncio.create_task(self.writer())
    async def writer(self):
        while True:
            key, value, done = await self.queue.get()
            if how != "loses": self.values[key] = value
            done.set_result(None)
    def put(self, key, value):
        done = self.task.get_loop().create_future()
        self.task.get_loop().call_soon_threadsafe(self.queue.put_nowait, (key, value, done))
        return done
    async def get(self, key): return self.values.get(key)
async def make(): return Store()
async def main():
    if how == "awaits": await serve(Store())
    elif how == "coroutine": await serve_async(Store())
    else: serve(Store())
    open("ended-" + how, "w").close()
if how == "stopped":
    asyncio.set_event_loop(asyncio.new_event_loop())
    serve(asyncio.get_event_loop().run_until_complete(make()))
    open("ended-" + how, "w").close()
else:
    asyncio.run(main())
"""


class Libraries(ProgramTest):
    def skeleton(self, language: str) -> None:
        self.needs(language == "python" or shutil.which("node"), "node")
        self.write("package.json", '{"type": "module"}')
        self.sh(f"causalcheck new-adapter my --kind keys --language {language} --dir 'a b'")

    def expect_true_outcomes(self, command: str) -> None:
        flags = f"--seed 1 --events 40 {FIND_ONLY}"
        honest = self.result(f"fuzz 'exec:{command} honest' {flags} --runs 20 --max-error-rate 50%")
        self.assertIn("timed out", honest["latency"]["commit"]["unknown"]["first"])
        for how, guarantee in ("lies", "outcome"), ("racy", "no-lost-updates"):
            result = self.result(f"fuzz 'exec:{command} {how}' {flags} --runs 500", 1)
            self.assertEqual(result["guarantees"][guarantee]["verdict"], "breaks")

    def expect_whole_failure(self, output: str) -> None:
        self.assertRegex(output, r"read-your-writes breaks.*: \w+ got nothing from key")
        self.assertRegex(output, r'get\("t0"\) -> nothing .*expected')
        self.assertRegex(output, r"Page: /.*/report\.html")
        replay = re.findall(r"Again: (causalcheck replay \S+)", output)[0]
        explained = self.sh(replay.replace("replay", "explain").removesuffix("/shrunk"), 1)
        for line in explained.partition("the conflict:")[2].splitlines():
            self.assertIn(line.strip(), output, "of the calls")
        self.sh(replay, 1)

    def test_a_table_in_python_starts_without_the_slow_modules(self) -> None:
        loaded = self.sh("python3 -S -B -c 'import sys, causalcheck.api; print(*sys.modules)'", PYTHONPATH=str(SOURCE / "libraries/python"))
        self.assertEqual({"asyncio", "inspect", "json"} & set(loaded.split()), {"json"})

    def test_outcomes_in_node(self) -> None:
        self.skeleton("node")
        self.write("a b/store.mjs", NODE_STORE)
        self.expect_true_outcomes('node "a b/store.mjs"')

    def test_outcomes_in_python(self) -> None:
        self.skeleton("python")
        self.write("a b/store.py", PYTHON_STORE)
        self.expect_true_outcomes('python3 "a b/store.py"')

    def expect_whole_reads(self, command: str) -> None:
        flags = f"--seed 1 --runs 5 --events 40 {FIND_ONLY}"
        for how in "plain", "lags":
            self.result(f"fuzz 'exec:{command} {how}' {flags}")
        for how in "backwards", "swapped", "doubled":
            result = self.result(f"fuzz 'exec:{command} {how}' {flags}", 1)
            self.assertEqual(result["guarantees"]["identity"]["verdict"], "breaks", how)
            for guarantee in "read-your-writes", "monotonic-reads", "no-lost-writes":
                self.assertEqual(result["guarantees"][guarantee]["verdict"], "holds", how)
        # With one client no calls overlap, so the replay takes the same course.
        artifact = self.result(f"fuzz 'exec:{command} doubled' {flags} --clients 1", 1)["violations"][0]["artifact"]
        self.assertIn("(a read by ", self.sh(f"causalcheck explain {artifact}", 1))
        self.sh(f"causalcheck replay {artifact} --times 1", 1)
        result = self.result(f"fuzz 'exec:{command} damaged' {flags}", 1)
        self.assertEqual(result["guarantees"]["integrity"]["verdict"], "breaks")

    def test_whole_reads_in_node(self) -> None:
        self.skeleton("node")
        self.write("a b/log.mjs", NODE_LOG)
        self.expect_whole_reads('node "a b/log.mjs"')

    def test_whole_reads_in_python(self) -> None:
        self.skeleton("python")
        self.write("a b/log.py", PYTHON_LOG)
        self.expect_whole_reads('python3 "a b/log.py"')

    def expect_tokens_survive(self, command: str) -> None:
        flags = f"--seed 1 --events 60 --faults drop-answer {FIND_ONLY}"
        self.result(f"fuzz 'exec:{command} keeps' {flags} --runs 15")
        dropped = self.sh(f"causalcheck fuzz 'exec:{command} drops' {flags} --runs 200", 1)
        self.assertIn("reconnected in between", dropped)

    def test_session_tokens_in_node(self) -> None:
        self.skeleton("node")
        self.write("a b/sessions.mjs", NODE_SESSIONS)
        self.expect_tokens_survive('node "a b/sessions.mjs"')

    def test_session_tokens_in_python(self) -> None:
        self.skeleton("python")
        self.write("a b/sessions.py", PYTHON_SESSIONS)
        self.expect_tokens_survive('python3 "a b/sessions.py"')

    def test_python_runs_the_event_loop_of_the_caller(self) -> None:
        self.skeleton("python")
        self.write("a b/tasks.py", PYTHON_TASKS)
        flags = f"--seed 1 --runs 3 --events 30 {FIND_ONLY}"
        for how in "blocks", "awaits", "coroutine", "stopped":
            self.result(f"""fuzz 'exec:python3 "a b/tasks.py" {how}' {flags}""")
            self.sh(f"test -e ended-{how}")
        self.result(f"""fuzz 'exec:python3 "a b/tasks.py" loses' {flags}""", 1)

    def test_node_test_fails_with_sentence_picture_and_replay_line(self) -> None:
        self.skeleton("node")
        self.sh("""sed -i "/values.set/d; /'conforms'/d; s/'--runs'/'--shrink-time', '0', '--events', '10', &/" 'a b'/my*""")
        self.expect_whole_failure(self.sh("node --test", 1))

    def test_pytest_fails_with_sentence_picture_and_replay_line(self) -> None:
        self.needs(shutil.which("pytest-3"), "pytest")
        self.skeleton("python")
        self.sh("""sed -i 's/self.values.key. = value/pass/; s/"--runs"/"--shrink-time", "0", "--events", "10", &/' 'a b'/*my*""")
        self.expect_whole_failure(self.sh("pytest-3 -k holds", 1))

    def test_no_answer_fails_too(self) -> None:
        self.skeleton("python")
        holds = """cd 'a b'; python3 -c 'import causalcheck, sys; causalcheck.assert_holds(*sys.argv[1:])' """
        self.assertIn("one client cannot contend", self.sh(holds + "memory --runs 3 --clients 1", 1))
        self.assertIn("can't open file", self.sh(holds + "none.py", 1))


class Folders(ProgramTest):
    def test_what_is_mounted_or_linked_into_one_is_not_removed(self) -> None:
        self.write("store.js", f"""require('{SOURCE}/libraries/node/api.js').serve((env) => {{
            require('node:child_process').execFileSync('sh', ['attach', env.folder]);
            const rows = new Map();
            return {{put: (key, value) => void rows.set(key, value), get: (key) => rows.get(key)}};
        }});""")
        self.write("store.py", """if True:
            import subprocess
            from causalcheck.api import serve
            def store(env):
                subprocess.run(["sh", "attach", env.folder], check=True)
                rows = {}
                return {"put": lambda key, value: rows.update({key: value}), "get": lambda key: rows.get(key)}
            serve(store)""")
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")
        mine = UsersFolder(self)
        for command in "node store.js", "python3 -B store.py":
            with self.subTest(command):
                mine.expect_spared_by(f"causalcheck fuzz 'exec:{command}' --seed 1 --runs 1 --events 20")
