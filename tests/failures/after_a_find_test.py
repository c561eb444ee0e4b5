"""What a failure shows, and that it stays caught. The plans are written out, so that no test depends on what a seed draws."""

import json
import re
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

API = f"const {{serve, Rejected}} = require('{SOURCE}/libraries/node/api');\n"
LEDGER, BROADCAST = (f"exec:node {SOURCE}/fixtures/kept/{name}.js" for name in ("ledger", "broadcast"))


def call(verb, *args, **more):
    return {"invoke": verb, "args": args, **more}


class Failures(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def keep(self, backend, *script, **judged_by):
        plan = {"format": "causalcheck-plan", "version": 1, "backend": backend, "store": "disposable", "script": script}
        (self.folder / "kept").mkdir(exist_ok=True)
        self.write("plan.json", json.dumps(plan))
        self.write("kept/one.json", json.dumps({"format": "causalcheck-corpus", "version": 1, "class": "00000000", "sentence": "",
                                                "judged_by": {"claims": [], **judged_by}, "plan": plan}))

    def replay(self, program, *script, **env):
        self.keep(f"exec:{program}", *script)
        return self.sh("causalcheck replay plan.json --times 1", 1, **env)


class Kept(Failures):
    def in_test(self, backend, code, path="kept/one.json", **env):
        program = backend.removeprefix("exec:")
        return self.sh(f"causalcheck test --name t --again again -- sh -c 'exec {program} <&3 >&4'", code, CAUSALCHECK_REPLAY=path, **env)

    def test_a_crash_follows_the_file_call_that_has_moved(self):
        puts = [call("put", key, "v1") for key in "abcd"]
        self.keep(LEDGER, *puts[:3], puts[3] | {"faults": [{"inject": "crash"}], "draws": [96, 4]}, call("get", "a", reconnects=True))
        self.assertNotIn("other timing", self.in_test(LEDGER, 1, BUG="empties-log-first"))
        changed = {"BUG": "empties-log-first", "CHANGE": "log-file"}
        said = self.in_test(LEDGER, 1, **changed)
        self.assertIn("still fail with other timing", said)
        self.assertNotIn("other timing", self.in_test(LEDGER, 1, re.search(r"REPLAY=(\S+)", said)[1], **changed))
        self.assertRegex(self.in_test(LEDGER, 0, CHANGE="log-file"), r"passes now.* 2 replays and \d+ variations")

    def test_waits_follow_a_later_send(self):
        self.keep(BROADCAST, {"network": "delay", "from": [0], "to": [2], "ms": 1000000000}, call("put", "a", "v1"),
                  call("get", "a", client="B", after_ms=1), call("put", "b", "v2", client="B"),
                  call("get", "b", client="C", after_ms=1), call("get", "a", client="C"), level="causal", scope="all", claims=["causal"])
        self.assertNotIn("other timing", self.in_test(BROADCAST, 1, BUG="ignores-causes"))
        changed = {"BUG": "ignores-causes", "CHANGE": "later-send"}
        self.assertIn("other timing", self.in_test(BROADCAST, 1, **changed))
        for command in "replay kept/one.json", f"fuzz '{BROADCAST}' --corpus kept --seed 1":
            self.assertIn("other timing", self.sh(f"causalcheck {command}", 1, **changed))
        self.assertIn("passes now", self.in_test(BROADCAST, 0, CHANGE="later-send"))


class Known(Failures):
    STORE = API + """serve((env) => env.nodes(2, ({id, kept}) => {
      const rows = kept.rows ??= new Map(), served = (verb) => (...args) => { if (id) throw new Rejected(); return verb(...args); };
      if (process.env.BUG === 'restart') rows.clear();
      return {put: served((key, value) => void (process.env.BUG === 'always' || rows.set(key, value))), get: served((key) => rows.get(key))};
    }, {consistency: 'linearizable'}), {disposable: true});"""

    def fuzz(self, bug, code, runs):
        return self.sh(f"causalcheck fuzz 'exec:node a.js' --seed 1 --runs {runs} --jobs 1 --faults crash --known known {FIND_ONLY}", code, BUG=bug)

    def test_a_line_accepts_only_what_needs_its_faults(self):
        self.write("a.js", self.STORE)
        self.write("known", "")
        line = re.search(r"(?m)^\w{8} \d{4}-.* \(needs crash\)$", self.fuzz("restart", 1, 30))[0]
        self.write("known", line)
        self.assertRegex(self.fuzz("restart", 0, 30), rf"the line {line[:8]} is broad.*\n  model: get\(.* returned nothing")
        self.assertIn("(needs no fault)", self.fuzz("always", 1, 30))

    def test_a_released_line_still_matches(self):
        self.write("a.js", self.STORE)
        self.write("known", "66a8fd56 2999-01-01 a get after a put")
        self.assertIn("the line 66a8fd56 is broad", self.fuzz("restart", 0, 30))


class Shown(Failures):
    NODES = API + """serve((env) => env.nodes(3, (node) => {
      let rows = new Map(), beats = 0;
      const lead = () => { if (node.id !== 2) throw new Rejected(); };
      if (node.id === 0) node.every(10, () => node.send(1, `beat${process.env.NUMBERED ? ++beats : ''}`));
      if (node.id === 1) node.after(505, () => node.send(2, 'purge'));
      node.onMessage((from, text) => { if (text === 'purge') { console.log('purging', rows.size); rows = new Map(); } });
      return {put: (key, value) => (lead(), key === 'slow' ? new Promise(() => {}) : void rows.set(key, value)), get: (key) => (lead(), rows.get(key))};
    }, {consistency: 'linearizable'}), {disposable: true});"""

    def test_messages_output_and_waiting_calls_of_nodes(self):
        self.write("a.js", self.NODES)
        script = ({"network": "loss", "from": [0], "to": [1], "count": 1}, call("put", "a", "v1"),
                  call("put", "slow", "v2", client="B", wait_ms=5), call("get", "a", after_ms=1000))
        said = self.replay("node a.js", *script)
        self.assertRegex(said, r"n0 -> n1  'beat'   \(lost\)\n.*'beat'   \(99 times, the last at 1000 ms\)\n"
                               r" +505 ms +n1 -> n2  'purge'\n +506 ms +n2 \| purging 1\n")
        self.assertIn('B at n2: put("slow"', said)
        self.assertEqual((said.count("purging"), said.count("links")), (1, 0))
        self.assertRegex(self.replay("node a.js", *script, NUMBERED="1"), "(?s)'purge'.*51 lines of messages are left out")

    def test_output_stands_between_the_calls(self):
        self.write("a.js", API + """serve(() => (console.log('opens'), {put: (key) => console.log('puts', key),
          get: () => console.error('gets \\x1b[2J', process.env.DB_PASSWORD)}), {disposable: true});""")
        self.write("a.py", "import os\nfrom causalcheck.api import serve\nserve(lambda env: print('opens') or {'put': lambda key, _: print('puts', key),"
                   "'get': lambda _: print('gets \\x1b[2J', os.environ['DB_PASSWORD'])}, disposable=True)")
        for program in "node a.js", "python3 -B a.py":
            self.keep(f"exec:{program}", call("put", "a", "v1"), call("put", "b", "v2"), call("get", "a"))
            said = self.sh(f"causalcheck replay plan.json --backend 'exec:DB_PASSWORD=hunter2x {program}'", 1, PYTHONPATH=f"{SOURCE}/libraries/python")
            self.assertRegex(said, r'\n\n +\| opens\n  put\("a".*\n +\| puts a\n  put\("b".*\n +\| puts b\n  get.*\n +\| gets <U\+001B>\[2J \*\*\*\n\n')

    def test_much_output_is_cut_and_stays_text_on_the_page(self):
        self.write("a.js", API + "serve(() => ({put() { console.log('<i>\\n'.repeat(150)); }, get() {}, contract: {evicts: false}}), {disposable: true});")
        said = self.sh(f"causalcheck fuzz 'exec:node a.js' --seed 1 --runs 100 --jobs 1 {UNTIMED}", 1)
        self.assertIn("... 50 more lines of output", said)
        self.assertEqual((said.count("| <i>"), self.read("causalcheck-out/*/report.html").count("| &lt;i&gt;")), (100, 100))

    def test_long_keys_that_differ_in_the_middle_look_different(self):
        self.write("a.js", API + "serve(() => ({put() {}, get() {}}), {disposable: true});")
        keys = [f"{'k' * 100}{middle}{'k' * 100}" for middle in "ab"]
        said = self.replay("node a.js", *(call("put", key, "v1") for key in keys), call("get", keys[0]))
        self.assertEqual(len(set(re.findall(r"(?m)^  put.*", said))), 2, said)

    def test_a_debugger_stops_before_the_failing_call(self):
        self.write("a.py", "import sys\nfrom causalcheck.api import serve\nsys.breakpointhook = lambda: print('stops')\n"
                   "serve(lambda env: {'put': lambda key, _: print('puts', key), 'get': lambda key: print('gets', key)}, disposable=True)")
        self.keep("test:t", call("get", "a"), call("put", "a", "v1"), call("get", "a"))
        said = self.sh("setsid -w causalcheck test --name t --again again -- sh -c 'exec python3 -B a.py <&3 >&4'", 1, CAUSALCHECK_DEBUG="1",
                       CAUSALCHECK_STOP="1", CAUSALCHECK_REPLAY="kept/one.json", PYTHONPATH=f"{SOURCE}/libraries/python")
        self.assertIn("gets a\nputs a\nstops\ngets a\n", said)
