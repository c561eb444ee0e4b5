"""`holds` needs decided results, and what goes wrong in the trial calls before the first run is a finding."""

import json
import re
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

TABLE = """
const {serve, Rejected} = require('%s/libraries/node/api');
const fail = (error) => { throw error; };
serve(({draw, now}) => {
  const map = new Map(), state = {};
  const keyed = (slot) => ({put: (k, v) => map.set(slot(k), v), get: (k) => map.get(slot(k))});
  const expiring = (clock) => ({put: (k, v) => map.set(k, [v, Infinity]), putExpiring: (k, v, ms) => map.set(k, [v, clock() + ms]),
                                get: (k) => (map.get(k)?.[1] > clock() ? map.get(k)[0] : null)});
  return {...keyed((k) => k), contract: {evicts: false}, %s};
}, {disposable: true, clock: true, %s});
"""


class EvidenceTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def fuzz(self, command: str, code: int, flags: str) -> dict:
        return self.result(f"fuzz 'exec:{command}' --seed 3 --jobs 1 --out out {FIND_ONLY} {flags}", code)

    def table(self, verbs: str, code: int, flags: str = "--runs 3", options: str = "") -> dict:
        self.write("table.js", TABLE % (SOURCE, verbs, options))
        return self.fuzz("node table.js", code, flags)

    def gaps(self, result: dict) -> list[str]:
        return [gap for line in result["not_tested"] for gap in line.get("gaps", [])]


class Trials(EvidenceTest):
    def test_what_goes_wrong_breaks_the_first_run(self) -> None:
        for verbs, shown in (
                ("put: (k, v) => map.set(k, v[0].concat(v.slice(1)))", "TypeError"),
                ("put: (k, v) => (v.length > 65536 ? fail(new RangeError('offset')) : map.set(k, v))", "RangeError"),
                ("...keyed((k) => decodeURIComponent(k) && k)", "URIError"),
                ("...keyed((k) => k.slice(0, 200))", 'get("aaa'),
                (r"...keyed((k) => k.replace(/[^ -~]/g, '?'))", "get("),
                ("put: (k, v) => k.includes(':') || map.set(k, v)", 'get("a:b")'),
                ("put: (k, v) => map.set(k.toLowerCase(), v)", "get("),
                ("put: (k, v) => (v ? map.set(k, v) : (map.delete(k), fail(new Rejected('empty'))))", 'get("a")'),
                ("...keyed((k) => k.normalize())", "get("),
                ("...keyed((k) => k.replace('/', ':'))", 'get("a:b")'),
                ("getMany: (keys) => keys[0].length && keys.map((k) => map.get(k))", "getMany([])"),
                ("increment: (k, n) => map.set(k, (map.get(k) ?? 0) + n).get(k)", '"51"'),
                ("...expiring(() => 0)", "has expired")):
            with self.subTest(verbs):
                self.assertIn(shown, self.table(verbs, 1, "--runs 1")["violations"][0]["counterexample"])

    def test_a_clean_refusal_or_another_clock_is_a_gap(self) -> None:
        for verbs, gap in (
                ("put: (k, v) => (v ? map.set(k, v) : fail(new Error('empty')))", "unusual-values"),
                ("...keyed((k) => (k.length > 250 ? fail(new Rejected('long')) : k))", "some-keys-of-the-family-long"),
                ("...expiring(() => 1000 * process.uptime())", "the-moment-of-expiry")):
            with self.subTest(verbs):
                self.assertIn(gap, self.gaps(self.table(verbs, 0)))

    def test_the_search_for_a_capacity_comes_within_sixteen_runs(self) -> None:
        loses_one = "contract: {}, put: (k, v) => map.set(k, v).size === 2048 && map.delete('k1')"
        self.assertIn('get("k1")', self.table(loses_one, 1, "--runs 16")["violations"][0]["counterexample"])
        evicts = "contract: {}, put: (k, v) => map.set(k, v).size > 2000 && map.delete(map.keys().next().value)"
        self.assertIn("  evicts: true", self.table(evicts, 1, "--runs 16")["violations"][0]["notes"])
        is_full = "contract: {}, put: (k, v) => (map.size < 2000 || map.has(k) ? map.set(k, v) : fail(new Error('full')))"
        self.assertIn("many-keys", self.gaps(self.table(is_full, 0, "--runs 16")))

    def test_an_exit_that_needs_a_refusal_before_it(self) -> None:
        for error in ("Rejected", "Error"):
            verbs = f"put: (k, v) => (state.held ? process.exit(9) : (state.held = !v) ? fail(new {error}('empty')) : map.set(k, v))"
            self.assertIn("exit code 9", json.dumps(self.table(verbs, 1)["violations"]))

    def test_a_store_that_fails_in_its_very_first_call(self) -> None:
        self.assertIn("put(", self.table("put: () => map.missing()", 1, "--runs 1")["violations"][0]["counterexample"])
        self.assertIn("exit code 9", self.table("put: () => process.exit(9)", 1, "--runs 1")["violations"][0]["counterexample"])
        hung = self.table("put: () => new Promise(() => {})", 2, "--runs 1 --call-timeout 1s")
        self.assertIn("never returns", hung["errors"][0]["counterexample"])

    def test_a_wrong_result_that_does_not_recur(self) -> None:
        verbs = "get: (k) => (k === 'Ab' && !global.hasErred ? (global.hasErred = 'junk') : map.get(k))"
        self.assertRegex(self.table(verbs, 2)["why"], "trial calls.*junk")

    def test_a_mistake_in_python(self) -> None:
        for error, code in (("ValueError", 0), ("IndexError", 1)):
            self.write("table.py", "from causalcheck.api import serve\ndef make(env):\n    data = {}\n    def put(key, value):\n"
                                   f"        if not value: raise {error}('empty')\n        data[key] = value\n"
                                   "    return dict(put=put, get=data.get, contract=dict(evicts=False))\nserve(make)")
            self.fuzz("python3 table.py", code, "--runs 2")


class Counts(EvidenceTest):
    def test_each_way_option_and_fault_is_counted_and_merged(self) -> None:
        verbs = "has: draw('page', [8, 1]) && {fast: (k) => map.has(k), slow: (k) => map.has(k)}"
        shards = [self.table(verbs, 0, f"--runs 40 --shard {shard}/2")["decided"] for shard in (1, 2)]
        merged = self.result("merge out")["decided"]
        for group, name in (("methods", "has.slow"), ("methods", "put"), ("options", "page=1"), ("options", "page=8")):
            self.assertGreater(merged[group][name], 0)
            self.assertEqual(merged[group][name], sum(shard[group][name] for shard in shards))
        self.assertGreater(self.table(verbs, 0, "--runs 6 --faults refuse")["faults"]["refuse"]["decided"], 0)

    def test_what_has_no_decided_result_is_named(self) -> None:
        verbs = "entries: () => map.keys(), snapshot: () => ({}), timeToLive: () => -1, namespace: () => ({})"
        self.assertCountEqual(self.gaps(self.table(verbs, 0, "--runs 40")), ["the-values-of-entries", "snapshot", "timeToLive", "namespace"])
        self.assertEqual(sum("page=" in gap for gap in self.gaps(self.table("...draw('page', [1, 2, 3])", 0, "--runs 1"))), 2)

    def test_a_verb_that_never_works(self) -> None:
        self.assertIn("putMany never succeeded", self.table("putMany: (all) => all.length && fail(new Rejected('no'))", 2, "--runs 40")["why"])

    def test_a_store_that_may_forget_has_to_remember_something(self) -> None:
        for contract in ("ttl_ms: 900", "evicts: true"):
            self.assertIn("no value was read back", self.table(f"put() {{}}, contract: {{{contract}}}", 2, "--runs 20")["why"])
        self.table("contract: {evicts: true}", 0, "--runs 20")

    def test_a_script_needs_its_calls(self) -> None:
        self.table("has: {fast: (k) => map.has(k)}", 0)
        for method, code in (("has", 0), ("has.fast", 0), ("has.slow", 2), ("take", 2)):
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:node table.js",
                                                "script": [{"invoke": method, "args": ["a"]}, {"invoke": "get", "args": ["a"]}]}))
            self.assertEqual("call 1 of the script" in self.sh("causalcheck replay plan.json --times 1", code), code == 2)

    def test_a_saved_failure_needs_its_failing_call(self) -> None:
        self.table("has: () => false", 1, "--runs 30 --corpus corpus")
        self.assertEqual(self.table("", 2, "--runs 1 --corpus corpus")["corpus"][0]["outcome"], "not replayed")
        self.table("has: (k) => map.has(k)", 0, "--runs 1 --corpus corpus")


class Strict(EvidenceTest):
    def test_the_printed_declaration_accepts_the_gaps(self) -> None:
        refuses = "...keyed((k) => (k.length > 250 ? fail(new Rejected('long')) : k))"
        self.table("", 0, "--runs 3 --strict")
        self.table(refuses, 2, options="strict: true")
        declaration, flag = re.findall(r"add (untested: .*\]).* pass (.*)", self.table(refuses, 2, "--runs 3 --strict")["why"])[0]
        self.table(f"{refuses}, contract: {{{declaration}}}", 0, "--runs 3 --strict")
        self.table(refuses, 0, f"--runs 3 --strict {flag}")

    def test_a_plain_adapter_names_the_methods_that_it_ignores(self) -> None:
        self.write("plain.js", f"const map = new Map();\nrequire('{SOURCE}/libraries/node').serve({{put: (k, v) => map.set(k, v), "
                               "get: (k) => map.get(k), has() {}, get size() { return 1; }, helper() {}}, {untested: ['size']});")
        self.write("plain.py", "import causalcheck\nclass Store:\n    data = {}\n    put, get = data.__setitem__, data.get\n"
                               "    def put_if_absent(self): pass\ncausalcheck.serve(Store())")
        self.assertEqual(self.gaps(self.fuzz("node plain.js", 0, "--runs 4")), ["has", "size"])
        self.assertIn("not tested: has;", self.fuzz("node plain.js", 2, "--runs 4 --strict")["why"])
        self.assertEqual(self.gaps(self.fuzz("python3 plain.py", 0, "--runs 4")), ["put_if_absent"])

    def test_turns_that_the_store_ignores(self) -> None:
        self.assertIn("threads-in-turns", self.gaps(self.table("", 0, "--runs 3 --env CAUSALCHECK_THREADS=turns")))
