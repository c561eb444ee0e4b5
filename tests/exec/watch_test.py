"""Every notification of a watch is checked: a planted bug for each guarantee, their controls, and the built-in servers."""

import json
import shutil
import subprocess

from tests.program import SOURCE, UNTIMED, ProgramTest

WATCHED = f"exec:node {SOURCE}/fixtures/api/watched.js"
FIXED = "--seed 1 --jobs 1 --out out --confirm-time 0"
# The arguments of the store, and a pattern for the sentence.
BUGS = {
    "garbage ,": "which nobody wrote",
    "empty ,": "got the delete of .*, which nobody wrote",
    "other-key ,": "a key that it does not watch",
    "reorder ordered": "which was written later|at revision",
    "reorder ordered-by-key": "which was written later|at revision",
    "twice unique": "twice",
    "gap": "but not .* before it|never got",
    "gap complete": "never got",
    "silent-clear": "(but not|never got) the delete",
    "keeps-first latest": "but the key has another value|never got",
    "after-close": "after it had been closed",
    "split": "of the same transaction",
    "early": "a read of the key then returned",
    "resume-skips": "but not .* before it|never got",
    "resume-repeats": "twice",
    "compaction": "(but not|never got) the delete",
}

# It notifies from a thread of its own, or with "async" from its event loop.
PYTHON = """
import asyncio, queue, sys, threading
from causalcheck.api import serve
BUG, IS_ASYNC = sys.argv[1], "async" in sys.argv
jobs = queue.Queue()
def work():
    while True: jobs.get()()
threading.Thread(target=work, daemon=True).start()
def make(env):
    values, log, watches, lock = {}, [], [], threading.RLock()
    def send(watch, change):
        def deliver():
            with lock:
                if watch in watches and change[0].startswith(watch[0]): watch[1](*change)
        asyncio.get_running_loop().call_soon(deliver) if IS_ASYNC else jobs.put(deliver)
    def put(key, value):
        values[key] = value
        log.append((key, value, len(log) + 1))
        for watch in watches: send(watch, log[-1])
    def watch_prefix(prefix, notify, after=None):
        own = (prefix, notify)
        watches.append(own)
        for change in [] if after is None else log[after + (BUG == "skips"):]: send(own, change)
        def stop():
            with lock: watches.remove(own)
        return stop
    def later(function):
        async def call(*arguments): return function(*arguments)
        return call if IS_ASYNC else function
    verbs = {"put": put, "delete": lambda key: put(key, None), "get": values.get, "watch_prefix": watch_prefix}
    return {**{name: later(one) for name, one in verbs.items()},
            "contract": {"keys": ["plain"], "evicts": False, "lag_ms": 200 if BUG == "skips" else 5000,
                         "watch": ["ordered", "unique", "complete", "stops", "resumable", "readable"]}}
serve(make, disposable=True)
"""

# Plain adapters. With an argument, some changes are first announced with another value.
PLAIN = {
    "node plain.js": f"""
const values = new Map(), handlers = new Set();
require('{SOURCE}/libraries/node/causalcheck').serve({{
  put(key, value) {{
    const other = process.argv[2] === 'cut' ? value.slice(1) : [...values].findLast(([one]) => one !== key)?.[1];
    values.set(key, value);
    for (const [own, handler] of handlers) {{
      if (own === key && process.argv[2] && other) handler(other);
      if (own === key) handler(value);
    }}
  }},
  get: (key) => values.get(key),
  subscribe(key, handler) {{ const own = [key, handler]; handlers.add(own); return () => handlers.delete(own); }},
}});
""",
    "python3 plain.py": """
import sys, threading, causalcheck
class Store:
    def __init__(self): self.values, self.handlers, self.lock = {}, {}, threading.Lock()
    def put(self, key, value):
        with self.lock:
            others = [value[1:]] if "cut" in sys.argv else [one for name, one in self.values.items() if name != key]
            self.values[key] = value
            for handler in self.handlers.get(key, []):
                for one in [*(others[-1:] if sys.argv[1:] else []), value]: handler(one)
    def get(self, key): return self.values.get(key)
    def subscribe(self, key, handler):
        with self.lock: self.handlers.setdefault(key, []).append(handler)
causalcheck.serve(Store())
""",
}


class WatchCase(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def holds(self, backend: str, flags: str) -> str:
        """What was not tested."""
        untested = json.dumps(self.result(f"fuzz '{backend}' {FIXED} {flags}")["not_tested"])
        self.assertNotRegex(untested, "watch[^\"]*no (call succeeded|notification came)")
        return untested

    def breaks(self, backend: str, flags: str = "--runs 2000 --shrink-time 0") -> dict:
        return self.result(f"fuzz '{backend}' {FIXED} {flags}", 1)["violations"][0]


class Libraries(WatchCase):
    def test_each_planted_bug_is_found(self) -> None:
        for arguments, sentence in BUGS.items():
            with self.subTest(arguments):
                self.assertRegex(self.breaks(f"{WATCHED} {arguments}")["counterexample"], f"watch #\\d.*({sentence})")

    def test_the_controls_hold(self) -> None:
        for name in ("none", "coalesces", "repeats", "lists"):
            with self.subTest(name):
                self.holds(f"{WATCHED} {name}", "--runs 60")
        self.holds(f"{WATCHED} none", "--runs 60 --events 40 --faults drop-answer,late-request,reset")

    def test_only_what_is_promised_is_checked(self) -> None:
        self.assertIn("order, gaps and duplicates", self.holds(f"{WATCHED} reorder ,", "--runs 10"))

    def test_a_failure_is_a_few_calls_that_replay(self) -> None:
        found = self.breaks(f"{WATCHED} twice unique", f"--runs 2000 {UNTIMED}")
        self.assertLessEqual(len(found["counterexample"].split("\n\n")[1].splitlines()), 6)
        self.assertIn("twice", self.sh(f"causalcheck replay {found['artifact']}", 1))

    def test_python(self) -> None:
        self.write("store.py", PYTHON)
        for how in ("thread", "async"):
            self.holds(f"exec:python3 store.py none {how}", "--runs 12")
        self.assertRegex(self.breaks("exec:python3 store.py skips")["counterexample"], "but not .* before it|never got")

    def test_a_plain_subscription_shows_only_what_was_written_to_its_key(self) -> None:
        for command, text in PLAIN.items():
            self.write(command.split()[1], text)
            self.holds(f"exec:{command}", "--runs 4")
            for bug in ("cut", "other"):
                with self.subTest(f"{command} {bug}"):
                    found = self.breaks(f"exec:{command} {bug}", "--runs 200 --shrink-time 0")
                    self.assertIn("integrity breaks", found["counterexample"])


class Servers(WatchCase):
    def needs_backend(self, name: str, program: str) -> None:
        self.needs(shutil.which(program), program)
        self.needs_adapter(name)

    def test_redis(self) -> None:
        self.needs_backend("redis", "redis-server")
        self.holds("redis?watches=on", "--runs 30")
        self.assertIn("replicas= does not apply", self.sh("causalcheck fuzz 'redis?watches=on&replicas=1'", 3))

    def test_postgres(self) -> None:
        self.needs_backend("postgres", "postgres")
        self.holds("postgres?watches=on", "--runs 8")

    def test_etcd_drops_a_delete_at_the_revision_of_a_compaction(self) -> None:
        self.needs_backend("etcd", "etcd")
        version = subprocess.run(["etcd", "--version"], capture_output=True, text=True, check=True).stdout
        if "Version: 3.4.23" not in version:
            self.skipTest("this etcd is not 3.4.23, which Debian 12 has")
        self.assertRegex(self.breaks("etcd?watches=on&nodes=1", "--runs 3000 --shrink-time 0")["counterexample"],
                         "(but not|never got) the delete")
