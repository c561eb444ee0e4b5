"""What a failure shows, and that it stays caught. The plans are written out, so that no test depends on what a seed draws."""

import json
import re
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

API = f"const {{serve, Rejected}} = require('{SOURCE}/libraries/node/api');\n"
LEDGER, BROADCAST = (f"exec:node {SOURCE}/fixtures/kept/{name}.js" for name in ("ledger", "broadcast"))


def call(verb, *args, **more):
    return {"invoke": verb, "args": args, **more}


def kind_in(replay):
    return re.search(r"kind of failure (\w{8})", replay)[1]


class Failures(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def keep(self, backend, *script, kind="00000000", **judged_by):
        plan = {"format": "causalcheck-plan", "version": 2, "backend": backend, "store": "disposable", "script": script}
        (self.folder / "kept").mkdir(exist_ok=True)
        self.write("plan.json", json.dumps(plan))
        self.write("kept/one.json", json.dumps({"format": "causalcheck-corpus", "version": 1, "class": kind, "sentence": "",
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
        script = *puts[:3], puts[3] | {"faults": [{"inject": "crash"}], "draws": [96, 4]}, call("get", "a", reconnects=True)
        self.keep(LEDGER, *script)
        said = self.in_test(LEDGER, 1, BUG="empties-log-first")
        self.assertNotIn("other timing", said)
        self.keep(LEDGER, *script, kind=kind_in(said))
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

    def test_a_shrunk_failure_has_one_exact_delay_and_the_first_client_of_each_node(self):
        self.env["BUG"] = "skips-gaps"
        found = self.result(f"fuzz '{BROADCAST}' --seed 1 --runs 5000 --jobs 1 --shrink-time 10m --confirm-time 0", 1)["violations"][0]
        script = json.loads(self.read(f"{found['artifact']}/shrunk/plan.json"))["script"]
        self.assertEqual([entry.get("count") for entry in script if "network" in entry], [1], script)
        self.assertLessEqual({entry.get("client", "A") for entry in script}, set("ABC"))
        self.sh(f"causalcheck replay {found['artifact']}/shrunk/plan.json --times 1", 1, CHANGE="fourth-node")

    TWO_BUGS = API + """serve((env) => env.nodes(2, (node) => {
      let rows = new Map();
      const served = (verb) => (...args) => { if (node.id) throw new Rejected(); return verb(...args); };
      if (process.env.LOSES) node.after(Number(process.env.LOSES), () => { rows = new Map(); });
      return {put: served((key, value) => void rows.set(key, value)),
              get: served((key) => { if (node.monotonic() > 100 && rows.has(key) && process.env.THROWS) throw new Error('stale'); return rows.get(key); })};
    }, {consistency: 'linearizable'}), {disposable: true});"""

    def test_a_variation_prefers_the_saved_kind_of_failure(self):
        self.write("a.js", self.TWO_BUGS)
        store, script = "exec:node a.js", (call("put", "a", "v1"), call("get", "a", after_ms=90))
        self.keep(store, *script)
        self.keep(store, *script, kind=kind_in(self.in_test(store, 1, LOSES="50")))
        for run in (lambda **env: self.in_test(store, 1, **env), lambda **env: self.sh("causalcheck replay kept/one.json", 1, **env),
                    lambda **env: self.sh(f"causalcheck fuzz '{store}' --corpus kept --seed 1", 1, **env)):
            said = run(LOSES="300", THROWS="1")
            self.assertIn("still fail with other timing", said)
            self.assertNotIn("stale", said)
            said = run(THROWS="1")
            self.assertIn("may be another bug", said)
            self.assertIn("stale", said)


class Shrunk(Failures):
    # A close forgets the deletes. Once the path FOUND exists, it does so only in the first folder that a process writes.
    FOLDER = API + """const fs = require('node:fs');
    fs.appendFileSync(process.env.STARTS, '.');
    const folders = new Set();
    serve(({folder}) => {
      const file = `${folder}/data`, saved = fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : [], map = new Map(saved);
      const loses = () => !fs.existsSync(process.env.FOUND ?? '') || folders.size === 1;
      return {put(key, value) { folders.add(folder); map.set(key, value); }, get: (key) => map.get(key), delete: (key) => void map.delete(key),
              close: () => fs.writeFileSync(file, JSON.stringify([...(loses() ? saved : []), ...map])), contract: {keys: ['plain']}};
    }, {folder: true});"""

    def shrunk(self, store, flags="", **env):
        self.env |= env
        return self.result(f"fuzz 'exec:node {store}' --seed 1 --runs 400 --jobs 1 --confirm-time 0 {UNTIMED} {flags}", 1)["violations"][0]

    def test_candidates_without_faults_share_a_process(self):
        self.write("a.js", self.FOLDER)
        shrunk = self.shrunk("a.js", "--faults none", STARTS=f"{self.folder}/starts")["shrunk"]
        self.assertLessEqual(shrunk["calls"], 5)
        self.assertLess(2 * len(self.read("starts")), shrunk["runs"])

    def test_a_failure_of_only_the_first_store_of_a_process_shrinks(self):
        self.write("a.js", self.FOLDER)
        self.assertLessEqual(self.shrunk("a.js", "--events 12 --faults none", FOUND=f"{self.folder}/causalcheck-out", STARTS=f"{self.folder}/starts")["shrunk"]["calls"], 5)

    def test_a_bug_at_every_eleventh_write_shrinks(self):
        self.write("a.js", API + """// The file arms the bug, so that a long run finds it.
        serve(() => {
          const rows = new Map(), mark = `${__dirname}/armed`, fs = require('node:fs');
          let puts = 0;
          return {put(key, value) { rows.set(key, value); if (++puts === 150) fs.writeFileSync(mark, ''); }, get: (key) => rows.get(key),
                  maintain() { if (puts > 11 && puts % 11 === 0 && fs.existsSync(mark)) rows.clear(); }, contract: {keys: ['plain']}};
        }, {disposable: true});""")
        found = self.shrunk("a.js")
        self.assertEqual((found["shrunk"]["calls"], found["shrunk"]["finished"]), (24, True))
        self.assertIn(": 22 calls\n  maintain()", found["counterexample"])

    def test_a_bug_of_a_rewritten_log_shrinks_to_a_fill_and_overwrites(self):
        self.write("a.js", API + """// Once its log has 200 entries more than twice the keys, a store of at least 40 keys loses the last one.
        serve(() => {
          const rows = new Map();
          let logged = 0;
          const log = () => { if (++logged > 2 * rows.size + 200 && rows.size >= 40) rows.delete([...rows.keys()].sort().at(-1)); };
          return {put(key, value) { rows.set(key, value); log(); }, delete(key) { rows.delete(key); log(); }, get: (key) => rows.get(key),
                  contract: {keys: ['plain']}};
        }, {disposable: true});""")
        found = self.shrunk("a.js")
        self.assertEqual(found["shrunk"]["calls"], 2 * 40 + 201 + 1)
        self.assertRegex(found["counterexample"], r'put\("k01", "v1"\) ... put\("k40", "v40"\): 40 calls\n  put\("k01", "v41"\) ... .*: 241 calls\n')

    def test_a_failure_of_convergence_does_not_shrink_to_a_slow_repair(self):
        store = f"{SOURCE}/tests/network/last_writer.js eventual repairs-slowly"
        found = self.shrunk(f"{store} repairs-no-overwrites", "--faults loss --shrink-runs 60")
        self.assertLess(found["shrunk"]["calls"], 60)
        self.assertIn('"awaits":"lag"', self.read(f"{found['artifact']}/shrunk/plan.json"))
        replay = self.result(f"replay {found['artifact']}/shrunk --backend 'exec:node {store}' --times 1", 2)["replay"]
        self.assertEqual(replay["same_violation"] + replay["other_violation"], 0)

    def test_a_failed_test_says_how_many_runs_it_made(self):
        self.write("a.js", API + "serve(() => ({put() {}, get() {}, contract: {evicts: false}}), {disposable: true});")
        said = self.sh(f"causalcheck test --name t --again again --seed 1 --runs 9 --jobs 1 {FIND_ONLY} -- sh -c 'exec node a.js <&3 >&4'", 1)
        self.assertRegex(said, r"the test made [1-9] runs?\n")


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

    def test_an_ignored_error_needs_one_line_however_it_shows(self):
        self.write("a.js", API + """const fs = require('node:fs');
        serve(({folder}) => {
          const file = folder + '/7.log', log = fs.openSync(file, 'a+');
          const whole = (line) => { try { return [JSON.parse(line)]; } catch { return []; } };
          const rows = new Map(fs.readFileSync(file, 'utf8').split('\\n').flatMap(whole));
          const put = (key, value) => {
            try { fs.appendFileSync(log, '\\n' + JSON.stringify([key, value]) + '\\n'); } catch { if (process.env.BUG === 'write') return; process.exit(1); }
            try { fs.fsyncSync(log); } catch { if (process.env.BUG === 'sync') return; process.exit(1); }
            rows.set(key, value);
          };
          return {put, delete: (key) => put(key, null), get: (key) => rows.get(key) ?? undefined, close: () => fs.closeSync(log)};
        }, {folder: true});""")
        self.write("known", "")
        command = f"causalcheck fuzz 'exec:node a.js' --seed 3 --runs 6 --jobs 1 --faults io-error --vary none --events 60 --known known --keep-going {FIND_ONLY}"
        lines = re.findall(r"(?m)^\w{8} \d{4}-.*$", self.sh(command, 1, BUG="write"))
        self.assertEqual(len(lines), 1, lines)
        self.assertIn("a failed write of *.log", lines[0])
        self.write("known", lines[0])
        self.sh(command, 0, BUG="write")
        self.assertIn("a failed fsync of *.log", self.sh(command, 1, BUG="sync"))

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

    def test_the_written_history_is_of_the_run_that_was_judged(self):
        self.write("a.js", API + """// Only one process finds the file, and loses puts.
        const fs = require('node:fs'), loses = fs.existsSync(`${__dirname}/once`);
        if (loses) fs.unlinkSync(`${__dirname}/once`);
        serve(() => {
          const rows = new Map();
          return {put(key, value) { if (!loses) rows.set(key, value); }, get: (key) => rows.get(key), contract: {keys: ['plain']}};
        }, {disposable: true});""")
        for code in 1, 0:
            self.sh("touch once" if code else "true")
            self.sh(f"causalcheck fuzz 'exec:node a.js' --seed 1 --runs 1 --history first.jsonl {FIND_ONLY}", code)
            self.sh("causalcheck check first.jsonl", code)

    def test_long_rows_of_calls_are_folded_or_counted(self):
        self.write("a.js", API + "serve(() => ({put() {}, delete() {}, maintain() {}, get() {}}), {disposable: true});")
        mixed = [call("put", "b", "v2"), call("delete", "b")] * 50
        said = self.replay("node a.js", call("put", "a", "v1"), *mixed, *[call("maintain")] * 30, call("get", "a"))
        self.assertRegex(said, r"\.\.\. \d+ more \(\d+ delete, \d+ put\)\n(.*\n){1,12}  maintain\(\) ... maintain\(\): 30 calls\n")

    def test_a_debugger_stops_before_the_failing_call(self):
        self.write("a.py", "import sys\nfrom causalcheck.api import serve\nsys.breakpointhook = lambda: print('stops')\n"
                   "serve(lambda env: {'put': lambda key, _: print('puts', key), 'get': lambda key: print('gets', key)}, disposable=True)")
        self.keep("test:t", call("get", "a"), call("put", "a", "v1"), call("get", "a"))
        said = self.sh("setsid -w causalcheck test --name t --again again -- sh -c 'exec python3 -B a.py <&3 >&4'", 1, CAUSALCHECK_DEBUG="1",
                       CAUSALCHECK_STOP="1", CAUSALCHECK_REPLAY="kept/one.json", PYTHONPATH=f"{SOURCE}/libraries/python")
        self.assertIn("gets a\nputs a\nstops\ngets a\n", said)


class SavedReplay(ProgramTest):
    def test_it_leaves_the_recorded_run_and_its_shrunk_run_as_they_are(self):
        found = self.result("fuzz planted:stale-follower --seed 7 --events 20", 1)["violations"][0]["artifact"]
        listing = f"find {found} -type f | sort | xargs md5sum"
        before = self.sh(listing)
        self.assertIn("/shrunk/", before)
        saved = self.result(f"replay {found} --out causalcheck-out", 1)["replay"]["folder"]
        self.assertEqual(self.sh(listing), before)
        self.sh(f"causalcheck replay {saved}", 1)
