"""Calls that hang or end the adapter: they are shrunk and replayed, and never pass for a limit of the store."""

import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

# `has` goes wrong after a `clear`. With a second argument, `size` has a bug of its own.
NODE = f"""
const {{serve, fromMap}} = require('{SOURCE}/libraries/node/api');
const never = () => new Promise(() => {{}});
const fail = {{
  none() {{}},
  waits: never,
  signal: () => process.kill(process.pid, 'SIGUSR2') && never(),
  deferred: () => void setImmediate(() => {{ throw new Error('boom'); }}),
}}[process.argv[2]];
serve(() => {{
  const map = new Map();
  let wasCleared = false;
  return {{...fromMap(map), clear() {{ wasCleared = true; map.clear(); }}, has: (key) => (wasCleared && fail()) || map.has(key),
          size: () => (process.argv[3] ? Math.min(map.size, 1) : map.size)}};
}}, {{disposable: true}});
"""

PYTHON = """
import os, sys, time
from causalcheck.api import serve
def make(env):
    data = {}
    def put(key, value):
        if sys.argv[1] == "empty" and value == "": os._exit(7)
        data[key] = value
    def size():
        if sys.argv[1] == "blocks": time.sleep(1000)
        if sys.argv[1] == "once" and not os.path.exists("ended"):
            open("ended", "w").close()
            os._exit(7)
        return len(data)
    return {"put": put, "get": data.get, "maintain": size}
serve(make, disposable=True)
"""

PLAIN = f"""
require('{SOURCE}/libraries/node').serve(() => {{
  const map = new Map(), deleted = new Set();
  return {{put: (key, value) => (deleted.has(key) ? process.exit(7) : map.set(key, value)), get: (key) => map.get(key),
          delete: (key) => deleted.add(key) && map.delete(key)}};
}});
"""


class FatalCalls(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}
        for name, text in (("store.js", NODE), ("store.py", PYTHON), ("plain.js", PLAIN)):
            self.write(name, text)

    def fuzz(self, command: str, flags: str, code: int = 2) -> dict:
        return self.result(f"fuzz 'exec:{command}' --seed 1 --out out --confirm-time 1s {UNTIMED} {flags}", code)

    def calls_of(self, result: dict) -> list[str]:
        return [line.strip() for line in (result["violations"] or result["errors"])[0]["counterexample"].split("\n\n")[1].splitlines()]

    def test_the_controls_hold(self) -> None:
        self.fuzz("node store.js none", "--runs 30", 0)
        self.fuzz("python3 store.py none", "--runs 30", 0)

    def test_a_long_assertion_is_shortened_since_a_response_has_a_size_limit(self) -> None:
        self.write("long.py", """from causalcheck.api import serve
def put(key, value):
    assert False, "planted " + "x" * 100_000
serve(lambda env: {"put": put, "get": lambda key: None}, disposable=True)""")
        self.write("long.js", f"""const put = () => require('node:assert').fail('planted ' + 'x'.repeat(100_000));
            require('{SOURCE}/libraries/node/api').serve(() => ({{put, get() {{}}}}), {{disposable: true}});""")
        for command in "python3 long.py", "node long.js":
            self.sh(f"causalcheck fuzz 'exec:{command} | tee responses' --seed 1 --events 4 {FIND_ONLY}", 1)
            self.assertRegex(self.read("responses"), r"planted x{1000,5000}\.\.\. \(100\d+ characters\)")

    def test_a_promise_that_never_settles(self) -> None:
        result = self.fuzz("node store.js waits", "--runs 1000 --call-timeout 2s")
        self.assertEqual(self.calls_of(result), ["clear()", 'has("a") never returns'])
        self.assertLess(result["counts"]["runs"], 1000)
        self.assertIn('has("a") did not return', self.sh("causalcheck replay out/*/shrunk --call-timeout 1s --times 1", 2))

    def test_a_call_that_blocks_the_process(self) -> None:
        result = self.fuzz("python3 store.py blocks", "--runs 1000 --events 8 --call-timeout 2s")
        self.assertEqual(self.calls_of(result), ["maintain() never returns"])

    def test_an_exit_is_shrunk(self) -> None:
        for how, error in (("signal", "was ended by signal 12"), ("deferred", "ended with exit code 1: Error: boom")):
            with self.subTest(how):
                result = self.fuzz(f"node store.js {how}", "--runs 100", 1)
                calls = [line for line in self.calls_of(result) if not line.startswith("| ")]  # without the store's output
                self.assertEqual(calls, ["clear()", 'has("a") crashes'])
                self.assertIn(error, result["violations"][0]["sentence"])
        self.assertRegex(result["violations"][0]["counterexample"], r"\n  at .* \(store.js:8:")

    def test_an_exit_of_a_plain_adapter_is_shrunk(self) -> None:
        calls = self.calls_of(self.fuzz("node plain.js", "--runs 8"))
        self.assertEqual(calls, ['delete("k1")', 'put("k1", "v1") fails: the adapter ended with exit code 7'])

    def test_an_exit_on_an_unusual_value_is_no_refusal(self) -> None:
        calls = self.calls_of(self.fuzz("python3 store.py empty", "--runs 3", 1))
        self.assertEqual(calls, ['put("a", "") crashes'])

    def test_an_exit_that_does_not_recur_still_counts(self) -> None:
        self.assertIn("exit code 7", self.fuzz("python3 store.py once", "--runs 30", 1)["violations"][0]["sentence"])

    def test_keep_going_avoids_an_exit_and_reports_both_bugs(self) -> None:
        result = self.fuzz("node store.js deferred size", "--runs 200 --keep-going", 1)
        for bug in ("size()", "boom"):
            self.assertIn(bug, "".join(found["counterexample"] for found in result["violations"]))
        self.assertLess(result["counts"]["cut_off"], 20)
