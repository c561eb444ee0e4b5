"""Evidence is planned: targeted runs, a budget that runs on, and what a test says if something stays untested."""

import json
import re
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

TABLE = """
const {serve, Rejected} = require('%s/libraries/node/api');
const refuse = () => { throw new Rejected('too long'); };
serve(({draw}) => {
  const map = new Map();
  return {put: (k, v) => map.set(k, v), get: (k) => map.get(k), contract: {evicts: false}, %s};
}, {disposable: true});
"""
# A put that swallows the error of its write leaves a name without data.
SEGMENTS = """
import sys
from causalcheck.api import serve
class Disk(dict):
    async def write(self, key, value): self[key] = value
def make(env):
    rows, names = Disk(), set()
    disk = env.gated(rows, writes=["write"])
    async def put(key, value):
        try: await disk.write(key, value)
        except Exception:
            if sys.argv[1] == "raises": raise
            rows.pop(key, None)
        names.add(key)
    async def get(key):
        if key in names and key not in rows: raise RuntimeError("no such segment")
        return rows.get(key)
    return {"put": put, "get": get, "contract": {"evicts": False}}
serve(make, disposable=True, simulate=True)
"""
LIMITED = "put: (k, v) => (Buffer.byteLength(v) > %d ? refuse() : map.set(k, v))"
OF_MAP = ("delete has remove take putIf putIfAbsent getOrPut append putExpiring expire timeToLive getMany hasMany putMany deleteMany batch "
          "transact list scan count size keys values entries keysWith clear deleteRange deletePrefix snapshot iterate cursor maintain "
          "invariant sync begin reopen way")
OTHERS = "increment enqueue dequeue ack nack length watch watchPrefix operation namespace option"
NO_TIME = "--time 1ms"  # it is over before the store has answered its trial calls


class TargetedRunsTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, program: str, flags: str, code: int = 0, seed: int = 1) -> dict:
        return self.result(f"fuzz 'exec:node {program}' --seed {seed} --jobs 1 --out out {FIND_ONLY} {flags}", code)

    def table(self, verbs: str = "") -> str:
        self.write("table.js", TABLE % (SOURCE, verbs))
        return "table.js"

    def matrix(self, wrong: str, rows: str) -> str:
        return f"{SOURCE}/tests/matrix/store.js table {wrong} put get {rows}"


class Targets(TargetedRunsTest):
    def test_the_first_run_finds_a_wrong_verb_and_its_seed_repeats_it(self) -> None:
        for verb in ("way", "expire", "deleteRange", "commit"):
            with self.subTest(verb):
                store = self.matrix(verb, f"delete has {'begin' if verb == 'commit' else verb}")
                result = self.fuzz(store, NO_TIME, 1)
                self.assertEqual(result["counts"]["runs"], 1)
        found = result["violations"][0]
        self.assertEqual(self.fuzz(store, "", 1, found["seed"])["violations"][0]["counterexample"], found["counterexample"])

    def test_a_budget_runs_on_until_each_method_and_option_is_decided(self) -> None:
        result = self.fuzz(self.matrix("none", f"{OTHERS} {OF_MAP}"), f"{NO_TIME} --max-time 1h --strict --topics 4")
        self.assertEqual(result["counts"]["runs"], 30)  # the minimum
        counted = self.fuzz(self.matrix("none", f"{OTHERS} {OF_MAP}"), "--runs 2 --strict --topics 4")
        self.assertLess(counted["counts"]["runs"], 15)
        self.assertIn("--max-time 3600s", result["command"])

    def test_each_fault_hits_and_each_choice_is_taken(self) -> None:
        store = self.table("...draw('page', [1, 2, 3, 4, 5, 6, 7])")
        for seed, budget in enumerate((f"{NO_TIME} --max-time 1h", "--runs 2")):
            self.fuzz(store, f"{budget} --faults heavy --strict", seed=seed)

    def test_a_default_budget_goes_on_until_each_write_has_met_each_fault(self) -> None:
        store = self.matrix("none", "delete putIf putIfAbsent append putMany deleteMany take")
        def unmet(budget: str) -> str:
            return str([line["text"] for line in self.fuzz(store, f"{budget} --faults drop-answer --events 4")["not_tested"] if line["id"] == "never-met"])
        writes = "put|delete|append|take"
        self.assertRegex(unmet("--runs 4"), writes)
        self.assertNotRegex(unmet(f"{NO_TIME} --max-time 1h"), writes)

    def test_keys_are_nested_paths(self) -> None:
        for depth, code in (9, 0), (2, 1):
            self.fuzz(self.table(f"keys: () => [...map.keys()].filter((k) => k.split('/').length <= {depth}).sort(), "
                                 "contract: {evicts: false, keys: ['plain', 'paths']}"), "--runs 40", code)

    def test_a_time_that_ends_too_early_says_what_it_needs(self) -> None:
        for store, flags in ((self.matrix("none", OTHERS), "--topics 4"), (self.table(), "--faults heavy")):
            self.assertRegex(self.fuzz(store, f"{NO_TIME} {flags}", 2)["why"], r"needs about \d+ s more, so use --time \d+s")

    def test_a_method_that_cannot_be_decided_does_not_use_up_the_cap(self) -> None:
        result = self.fuzz(self.table("snapshot: () => ({})"), f"{NO_TIME} --max-time 1h")
        self.assertIn(["snapshot"], [line.get("gaps") for line in result["not_tested"]])

    def test_a_sync_engine_takes_the_flags_of_a_default_budget(self) -> None:
        self.result(f"fuzz sync --seed 1 {NO_TIME} --max-time 1h")

    def test_one_seed_and_counted_shards_get_no_more_runs(self) -> None:
        self.assertEqual(self.fuzz(self.table("snapshot: () => ({})"), "")["counts"]["runs"], 1)
        self.assertEqual(self.fuzz("table.js", "--runs 4 --shard 1/2")["counts"]["runs"], 2)


class Folders(TargetedRunsTest):
    JOURNAL = f"exec:python3 -B {SOURCE}/fixtures/api/journal.py"

    def setUp(self) -> None:
        super().setUp()
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")

    def test_an_aimed_power_loss_has_a_synced_write_to_lose(self) -> None:
        first = 9_000_600_000_000_001
        for bug, runs, code in (("", 2, 0), (" no-fsync", 30, 1)):
            self.result(f"fuzz '{self.JOURNAL}{bug}' --faults power-loss --seed {first} --runs {runs} {FIND_ONLY}", code)

    def test_an_unsynced_write_need_not_change_a_file(self) -> None:
        script = [{"invoke": "put", "args": ["a", "1"]}, {"inject": "power-loss"}, {"invoke": "get", "args": ["a"]}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": self.JOURNAL, "script": script}))
        self.sh("causalcheck replay plan.json --times 1")


class Gaps(TargetedRunsTest):
    def test_an_id_does_not_depend_on_the_limit(self) -> None:
        for limit, declared, code in ((32, "long-values", 0), (300, "long-values", 0), (5000, "long-values", 0), (5000, "unusual-values", 2)):
            self.fuzz(self.table(LIMITED % limit), f"--runs 2 --strict --untested {declared}", code)

    def test_a_promise_that_no_script_reaches_is_a_gap(self) -> None:
        queue = ("enqueue: (v) => map.set(v), dequeue: () => [...map.keys()].slice(0, 1).map((value) => map.delete(value) && {value})[0], "
                 "ack() {}, put: undefined, get: undefined, contract: {redelivery_ms: 30}")
        watch = "watch: () => () => {}, contract: {evicts: false, lag_ms: 1, watch: ['resumable']}"
        for verbs, gap in (queue, "redelivery_ms"), ("contract: {capacity: 5000, eviction: 'lru'}", "a-full-cache"), (watch, "resume"), (
                "invariant: () => ({index: 'wrong'})", "the-result-of-invariant"):
            with self.subTest(gap):
                self.assertIn(f'"{gap}"', self.fuzz(self.table(verbs), "--runs 20 --strict", 2)["why"])

    def test_writes_that_never_commit_are_a_gap(self) -> None:
        transact = ("async transact(steps) { await null; if (%s && steps.some((one) => one.op !== 'get')) refuse(); "
                    "return steps.map(({op, key, value}) => (op === 'get' ? map.get(key) : void (op === 'put' ? map.set(key, value) : map.delete(key)))); }")
        self.fuzz(self.table(transact % "false"), "--runs 40 --claim serializable --strict")
        self.assertIn("transactions-that-write", self.fuzz(self.table(transact % "true"), "--runs 40 --claim serializable --strict", 2)["why"])

    def test_a_key_that_stays_unreadable_after_a_fault_breaks(self) -> None:
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")
        self.write("segments.py", SEGMENTS)
        command = f"fuzz 'exec:python3 -B segments.py %s' --seed 1 --jobs 1 --runs 40 --faults drop-request --strict {FIND_ONLY}"
        self.result(command % "raises", 0)
        self.assertIn("no such segment", self.result(command % "swallows", 1)["violations"][0]["sentence"])


class Advice(TargetedRunsTest):
    def said(self, language: str, flags: str, code: int, variables: str = "", streams: str = "") -> str:
        return self.sh(f"{variables} causalcheck test --name t --again run --language {language} --seed 1 {FIND_ONLY} {flags} "
                       f"-- sh -c 'unset CAUSALCHECK_SERVE; exec node table.js <&3 >&4' {streams}", code)

    def test_a_strict_failure_has_the_line_to_paste(self) -> None:
        self.table(LIMITED % 5000)
        for language, line in (("node", "untested: ['has', 'long-values']"), ("python", 'untested=["has", "long-values"]'),
                               ("go", 'Untested: []string{"has", "long-values"}'), ("rust", '.untested(&["has", "long-values"])')):
            self.assertIn(f"\n  {line}\n", self.said(language, "--runs 2 --strict --untested has", 2))

    def test_long_values_that_look_alike_are_told_apart(self) -> None:
        store = self.table("put: (k, v) => map.set(k, v.length > 200 ? v.slice(0, 200) + v.slice(200).toUpperCase() : v)")
        self.assertIn("they first differ at offset 200", self.fuzz(store, "--runs 100", 1)["violations"][0]["sentence"])

    def test_a_late_sweep_is_named(self) -> None:
        self.write("sweep.js", f"""require('{SOURCE}/libraries/node/api').serve(() => {{
          const map = new Map(), sweep = setInterval(() => map.forEach(([, end], k) => end <= Date.now() && map.delete(k)), Number(process.argv[2]));
          return {{put: (k, v) => map.set(k, [v, Infinity]), putExpiring: (k, v, ms) => map.set(k, [v, Date.now() + ms]),
                  get: (k) => map.get(k)?.[0], close: () => clearInterval(sweep)}};
        }}, {{disposable: true, clock: true}});""")
        self.assertIn("if the store sweeps less often", self.fuzz("sweep.js 60000", "--runs 300", 1)["violations"][0]["counterexample"])
        self.fuzz("sweep.js 500", "--runs 100")

    def test_an_undeclared_gap_is_a_warning(self) -> None:
        self.table(LIMITED % 5000)
        self.assertIn("untested: ['long-values']", self.said("node", "--runs 2", 0, streams="2>&1 >/dev/null"))
        self.assertEqual("", self.said("node", "--runs 2 --untested long-values", 0, streams="2>&1 >/dev/null"))

    def test_unknown_is_short_and_names_an_option(self) -> None:
        self.table()
        for language, flags, advice in (("go", f"{NO_TIME} --faults heavy", r"Set Time: \d+ \* time.Second"),
                                        ("rust", f"{NO_TIME} --faults heavy", r"Set \.time\(.*from_secs\(\d+\)"),
                                        ("python", "--runs 2 --claim serializable", "the option claims")):
            said = self.said(language, flags, 2)
            self.assertRegex(said, advice)
            self.assertEqual(re.findall(r" --\w+", said), [])
            self.assertLessEqual(len(said.splitlines()), 6, said)

    def test_one_seed_names_the_faults_that_it_left_out(self) -> None:
        self.table()
        self.assertRegex(self.said("node", "--runs 1 --faults heavy", 0), "not tested +the faults .*partition.*: they hit nothing")

    def test_a_passing_test_names_options_too(self) -> None:
        self.table()
        self.assertIn("use clients=2 or more", self.said("python", "--runs 2 --clients 1", 0))

    def test_the_default_budget_can_be_named(self) -> None:
        self.table("has: () => false")
        self.assertIn("CAUSALCHECK_SEED=7 CAUSALCHECK_TIME=default run",
                      self.said("node", "--out ''", 1, "CAUSALCHECK_SEED=7 CAUSALCHECK_TIME=default"))
