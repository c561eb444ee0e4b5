"""What `causalcheck test` does for every runner, tried under node:test and pytest."""

import json
import os
import pty
import re
import shutil
import subprocess
import threading

from tests.program import SOURCE
from tests.runners.journey import RUNNER_MODULES, ProjectTest, line_after

NODE_TEST = """const {test} = require('causalcheck/node-test');
const bug = process.env.BUG;
test('map', () => {
  const map = new Map();
  return {
    put(key, value) {
      if (bug === 'throws') throw new Error('no such table');
      map.set(key, value);
    },
    get: (key) => map.get(key),
    has(key) {
      debugger;
      if (process.env.PAUSE) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4500);
      return bug !== 'has' && map.has(key);
    },
  };
}, JSON.parse(process.env.OPTIONS ?? '{}'));
"""
PYTHON_TEST = """import os
from causalcheck.testing import store_test

def table(env):
    rows = {}
    def has(key):
        if os.environ.get("STOP"):
            breakpoint()
        return key in rows and not rows
    return {"put": rows.__setitem__, "get": rows.get, "has": has}

test_map = store_test(table)
"""
LOG_TEST = """import json, os
from causalcheck.testing import store_test

@store_test(folder=True, faults=["power-loss"], shrink_time="0", flags=["--confirm-time=0"])
def test_log(env):
    log = open(env.folder + "/log", "a+b", buffering=0)
    log.seek(0)
    rows = dict(json.loads(line) for line in log.read().split(b"\\n")[:-1])
    def put(key, value):
        log.write(json.dumps([key, value]).encode() + b"\\n")
        rows[key] = value
    return {"put": put, "get": rows.get, "close": log.close}
"""
INSPECTOR_CLIENT = """const socket = new WebSocket(process.argv[2]);
let id = 0;
const send = (method) => socket.send(JSON.stringify({id: ++id, method}));
socket.onopen = () => ['Debugger.enable', 'Runtime.runIfWaitingForDebugger'].forEach(send);
socket.onmessage = ({data}) => {
  const {method, params} = JSON.parse(data);
  if (method !== 'Debugger.paused') return;
  console.log('paused in', params.callFrames[0].functionName);
  send('Debugger.resume');
};
"""
VITEST_CRASH = """import {test} from 'causalcheck/vitest';
const has = () => new Promise(() => setImmediate(() => { throw new Error('out of pages'); }));
test('crash', () => {
  const map = new Map();
  return {put: (key, value) => map.set(key, value), get: (key) => map.get(key), has};
}, {seed: 1, runs: 3, shrinkTime: '0s', flags: ['--confirm-time=0']});
"""
NODE_RACE = """import {test} from 'causalcheck/RUNNER';
test('counter', (env) => {
  const map = new Map();
  const remote = env.gated({get: async (key) => map.get(key), set: async (key, value) => void map.set(key, value)},
                           {reads: ['get'], writes: ['set']});
  async function increment(key, amount) {
    const sum = (await remote.get(key) ?? 0) + amount;
    await remote.set(key, sum);
    return sum;
  }
  return {put: remote.set, get: remote.get, increment, contract: {values: 'number'}};
}, {simulate: true});
"""
PYTHON_RACE = """from causalcheck.testing import store_test

class Remote(dict):
    def set(self, key, value): self[key] = value

@store_test(simulate=True)
def test_counter(env):
    remote = env.gated(Remote(), reads=["get"], writes=["set"])
    async def increment(key, amount):
        total = (await remote.get(key) or 0) + amount
        await remote.set(key, total)
        return total
    return {"put": remote.set, "get": remote.get, "increment": increment, "contract": {"values": "number"}}
"""
UNTIL_IT_FAILS = {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "5000"}


class LibraryTest(ProjectTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "Node.js")
        self.sh(f"mkdir node_modules; cp -r '{SOURCE}/libraries/node' node_modules/causalcheck")
        self.env["PYTHONPATH"] = f"{SOURCE}/libraries/python"
        self.write("map.test.js", NODE_TEST)

    def replay_of(self, bug: str) -> str:
        return line_after("Again", self.sh("node --test", 1, BUG=bug, **UNTIL_IT_FAILS))


class Habits(LibraryTest):
    def test_seeds_are_new_and_the_environment_overrides_the_budget(self) -> None:
        self.env["OPTIONS"] = '{"time": "1h"}'
        lines = {line_after("Again", self.sh("node map.test.js || true", CAUSALCHECK_RUNS="1")) for _ in range(3)}
        self.assertGreater(len(lines), 1)
        self.assertRegex(lines.pop(), r"^CAUSALCHECK_SEED=\d+ CAUSALCHECK_RUNS=1 node --test ")

    def test_a_store_that_only_throws_does_not_pass_a_replay(self) -> None:
        replay = self.replay_of("has")
        self.assertIn("no such table", self.sh(replay, 1, BUG="throws"))
        self.assertIn("passes now", self.sh(replay))
        self.assertIn("CAUSALCHECK_REPLAY=DIR", self.sh("causalcheck replay causalcheck-out/test*/shrunk", 3))

    def test_an_error_is_saved_like_a_violation(self) -> None:
        self.sh("node --test", 1, BUG="throws", CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="5")
        self.assertRegex(self.sh("node --test", 1, BUG="throws"), "(?s)no such table.*no new seed ran")

    def test_a_kept_failure_that_cannot_be_read_fails(self) -> None:
        self.sh(line_after("Keep", self.sh("node --test", 1, BUG="has", **UNTIL_IT_FAILS)))
        self.assertIn("no verdict on causalcheck-corpus/", self.sh("truncate -s 9 *-corpus/*/*; node --test", 1))

    def test_a_saved_failure_can_be_accepted_as_known(self) -> None:
        self.write("known.txt", "")
        self.env |= {"BUG": "has", "OPTIONS": '{"known": "known.txt", "seed": 1, "runs": 60}'}
        new, saved = (re.findall(r"(?s)fingerprint (\w+).*add to known.txt:\s+\1", self.sh("node map.test.js", 1))[0] for _ in range(2))
        self.assertEqual(new, saved)
        self.write("known.txt", f"{saved} 2999-01-01 has is wrong\n")
        self.assertIn("it is a known failure", self.sh("node map.test.js"))

    def test_mistakes_are_named(self) -> None:
        for name, value, text in (("OPTIONS", '{"fault": ["crash"]}', "did you mean 'faults'"),
                                  ("OPTIONS", '{"faults": ["power-loss"]}', "--faults"),
                                  ("CAUSALCHECK_TIME", "soon", "CAUSALCHECK_TIME"),
                                  ("CAUSALCHECK_REPLAY", "absent", "no verdict on absent"),
                                  ("CAUSALCHECK_DEBUG", "1", "needs CAUSALCHECK_REPLAY"),
                                  ("CAUSALCHECK", "./absent", "npm install")):
            self.assertIn(text, self.sh("node map.test.js", 1, **{name: value}))
        for version in "99.0.0", "0.10.0":
            self.sh(f"""sed -i 's/"version": "[^"]*"/"version": "{version}"/' node_modules/causalcheck/package.json""")
            self.assertIn(f"library has version {version}", self.sh("node map.test.js", 1))

    def test_a_small_run_is_not_announced_by_its_seed_alone(self) -> None:
        said = self.sh("causalcheck fuzz planted:stale-follower --seed 1 --runs 5000 --small-first yes", 1)
        self.assertRegex(said, r"causalcheck: (program \S+|seed \d+ with --events \d+): ")

    def test_the_manifests_agree_with_the_program(self) -> None:
        version = self.sh("causalcheck --version").split()[0]
        for file in ("package.json", "pyproject.toml", "libraries/node/package.json", "libraries/python/pyproject.toml",
                     "libraries/python/causalcheck/__init__.py", "libraries/go/check.go", "libraries/rust/Cargo.toml"):
            self.assertRegex((SOURCE / file).read_text(), rf'[Vv]ersion\S* (= )?"{version}"')
        top, own = (json.loads((SOURCE / folder / "package.json").read_text()) for folder in (".", "libraries/node"))
        self.assertEqual(top["exports"], {name: "./libraries/node" + file[1:] for name, file in own["exports"].items()})
        self.assertEqual(top["peerDependencies"], own["peerDependencies"])

    def test_new_adapter_finds_the_language_and_overwrites_nothing(self) -> None:
        self.assertIn("--language", self.sh("causalcheck new-adapter kv --kind test", 3))
        self.sh("mkdir tests; touch pyproject.toml; causalcheck new-adapter kv --kind test")
        self.write("tests/test_kv_causalcheck.py", "mine")
        self.assertIn("already exists", self.sh("causalcheck new-adapter kv --kind test", 3))
        self.assertEqual(self.read("tests/*"), "mine")


class Options(LibraryTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("pytest") and RUNNER_MODULES.exists(), "pytest or Vitest")
        self.sh(f"rm map.test.js; ln -s '{RUNNER_MODULES}'/{{.bin,@sinonjs,vitest}} node_modules")

    def test_vitest_does_not_hide_the_cause_of_a_crash(self) -> None:
        self.write("crash.test.mjs", VITEST_CRASH)
        self.assertRegex(self.sh("npx vitest run", 1), " breaks: .*out of pages")

    def test_vitest_skips_the_regression_test_of_fuzz(self) -> None:
        self.write("adapter.js", "require('causalcheck/api').serve(() => ({put() {}, get() {}}));")
        self.sh("causalcheck fuzz 'exec:node adapter.js' --seed 1 --runs 100", 1)
        self.assertIn("AssertionError", self.sh("node --test causalcheck-out/*/shrunk/regression.test.cjs", 1))
        self.assertIn("1 skipped", self.sh("npx vitest run"))

    def test_a_simulated_race_replays_in_each_runner(self) -> None:
        for runner, file, text in (("node --test", "a.test.mjs", NODE_RACE.replace("RUNNER", "node-test")),
                                   ("npx vitest run", "b.test.mjs", NODE_RACE.replace("RUNNER", "vitest")),
                                   ("pytest", "test_c.py", PYTHON_RACE)):
            with self.subTest(runner):
                self.write(file, text)
                replay = line_after("Again", self.sh(f"{runner} {file}", 1, **UNTIL_IT_FAILS))
                self.assertRegex(self.sh(replay, 1), r"(?s)model breaks.*increment\(")

    def test_power_loss_under_pytest(self) -> None:
        self.write("test_log.py", LOG_TEST)
        self.assertRegex(self.sh("pytest", 1, **UNTIL_IT_FAILS), "(?s)breaks.*power.*CAUSALCHECK_REPLAY")
        self.sh("pytest", CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="4", CAUSALCHECK_FAULTS="none")


class Debuggers(LibraryTest):
    def at_terminal(self, command: str, prompt: str, typed: str) -> str:
        """Types at the first prompt, and returns the screen."""
        outer, inner = pty.openpty()
        self.addCleanup(os.close, outer)
        with subprocess.Popen(["setsid", "--ctty", "--wait", "bash", "-c", command], cwd=self.folder, env=self.env,
                              stdin=inner, stdout=inner, stderr=inner) as process:
            os.close(inner)
            limit = threading.Timer(300, process.kill)
            limit.start()
            self.addCleanup(limit.cancel)
            screen = ""
            try:
                while True:
                    screen += os.read(outer, 4096).decode(errors="replace")
                    if typed and prompt in screen:
                        typed = typed[os.write(outer, typed.encode()):]
            except OSError:  # nobody has the terminal any more
                return screen

    def test_pdb_in_a_test_and_in_an_adapter_program(self) -> None:
        self.needs(shutil.which("pytest"), "pytest")
        self.write("test_map.py", PYTHON_TEST)
        self.write("adapter.py", "import causalcheck.api, test_map\ncausalcheck.api.serve(test_map.table)")
        of_test = line_after("Again", self.sh("pytest", 1, **UNTIL_IT_FAILS))
        found = self.result("fuzz 'exec:python3 adapter.py' --seed 1 --runs 5000", 1)["violations"][0]
        of_program = found["again"][0]["command"]
        for replay in f"CAUSALCHECK_DEBUG=1 {of_test}", f"{of_program} --debug":
            screen = self.at_terminal(f"STOP=1 {replay}", "(Pdb)", "p 'stored', key in rows\n" + "c\n" * 9)
            self.assertRegex(screen, r"(?s)\('stored', True\).*has\(")
        self.assertNotRegex(self.sh(f"STOP=1 {of_program} --times 1 || true"), r"\(Pdb\) .*'op'")

    def test_gdb_gets_the_terminal(self) -> None:
        self.needs(shutil.which("gdb"), "gdb")
        replay = self.replay_of("has")
        gdb = 'gdb -q -nx -readnever -iex "set pagination off" -ex "tbreak main" -ex run --args'
        screen = self.at_terminal(f"BUG=has CAUSALCHECK_DEBUG='{gdb}' {replay}", "(gdb)", "print 6 * 7\ncontinue\n")
        self.assertRegex(screen, r"(?s)= 42.*has\(")

    def test_the_inspector_stops_in_the_store_and_no_timeout_runs(self) -> None:
        if subprocess.run(["node", "--experimental-websocket", "-e", "WebSocket"], capture_output=True).returncode:
            self.skipTest("this Node.js has no WebSocket; version 20.10 has")
        variable = self.replay_of("has").split()[0]
        self.env |= {"BUG": "has", "PAUSE": "1", "OPTIONS": '{"callTimeout": "100ms"}', "CAUSALCHECK_DEBUG": "1"}
        test = self.start(f"setsid --wait env {variable} node --inspect-port=0 map.test.js")
        self.wait_until(lambda: "For help" in self.read("said"))
        self.write("client.js", INSPECTOR_CLIENT)
        url = re.findall(r"ws://127\.0\.0\.1:\S+", self.read("said"))[0]
        self.assertIn("paused in has", self.sh(f"node --experimental-websocket client.js {url}"))
        self.assertEqual(test.wait(), 1)
        self.assertRegex(self.read("said"), r"has\(.*false")
