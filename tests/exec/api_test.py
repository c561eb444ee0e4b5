"""Runs of a store's whole API: a planted bug for each verb, their controls, and what stores may legally do."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

MAP = f"node {SOURCE}/fixtures/api/map.js"
QUEUE = f"node {SOURCE}/fixtures/api/queue.js"
LOCK = f"node {SOURCE}/examples/api/lock.js"
FIXED = "--seed 1 --jobs 1 --out out"
VERBS = ("put get delete has remove take putIf putIfAbsent getOrPut increment append putExpiring expire timeToLive getMany "
         "hasMany putMany deleteMany batch transact list scan count size valuesVerb entries keysWith clear deleteRange "
         "deletePrefix iterate seek prev snapshot maintain invariant reopen namespace keys values many option race throws")

MAPPING = """
import sys
from causalcheck.api import from_mapping, serve
class Store(dict):
    def setdefault(self, key, value):
        if sys.argv[1] == "falsy" and not self.get(key): self[key] = value
        return super().setdefault(key, value)
serve(lambda env: from_mapping(Store(), values=env.draw("values", ["json", "bytes"]), stores_null=env.draw("null", [False, True])))
"""

# With "reference", a second implementation takes the place of the models.
DEQUE = """
import collections, sys
from causalcheck.api import serve
def verbs(items, is_faulty=False):
    return {"push": items.append, "items": lambda: list(items), "rotate": lambda n: items.rotate(min(n, 3) if is_faulty else n)}
def make(env):
    own, kinds = verbs(collections.deque(), sys.argv[1] == "faulty"), {"push": ["value"], "items": [], "rotate": [{"min": 0, "max": 9}]}
    operations = {name: {"args": kinds[name], "run": run} for name, run in own.items()}
    if sys.argv[2] == "reference": return {"operations": operations, "reference": lambda: verbs(collections.deque())}
    for name, operation in operations.items():
        operation["model"] = lambda state, *args, name=name: verbs(state)[name](*args)
    return {"operations": operations, "model": collections.deque}
serve(make, disposable=True)
"""

# It takes the verbs that refresh a key, the declared policy, and its real capacity.
CACHE = """() => {
  const map = new Map(), refreshing = %s;
  const use = (verb, k, v = map.get(k)) => (refreshing.includes(verb) && map.delete(k) ? map.set(k, v) : map);
  return {...fromMap(map, {capacity: 2, eviction: %s}), get: (k) => use('get', k).get(k), has: (k) => use('has', k).has(k),
          put: (k, v) => use('put', k).set(k, v).size > %d && map.delete(map.keys().next().value)};
}"""

# Each batch is one line of a log, or with "torn" one line for each step.
FOLDER = """
import json, os, sys
from causalcheck.api import serve
def make(env):
    data, path = {}, env.folder + "/log"
    log = open(path, "a+")
    os.fsync(os.open(env.folder, os.O_RDONLY))
    def apply(steps):
        for op, key, *value in steps: data.update({key: value[0]}) if op == "put" else data.pop(key, None)
    log.seek(0)
    for line in log:
        if line.endswith("]\\n") and "\\0" not in line and line.count("\\t") == 1: apply(json.loads(line))
    log.write("!\\n")
    def batch(steps):
        for part in [[step] for step in steps] if sys.argv[1] == "torn" else [steps]:
            log.write("\\t" + json.dumps(part) + "\\n")
            log.flush()
            os.fsync(log.fileno())
        apply(steps)
    return {"put": lambda key, value: batch([("put", key, value)]), "get": data.get, "batch": batch, "entries": data.items,
            "close": log.close, "contract": {"atomic": ["batch"], "keys": ["plain"]}}
serve(make, folder=True)
"""


class ApiTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def adapter(self, body: str, options: str = "{}") -> str:
        self.write("adapter.js", f"const {{serve, fromMap, Rejected}} = require('{SOURCE}/libraries/node/api');\n"
                                 f"const shared = new Map([['mine', 'keep']]);\nserve({body}, {{disposable: true, ...{options}}});\n")
        return "node adapter.js"

    def holds(self, command: str, flags: str = "--runs 300") -> dict:
        return self.result(f"fuzz 'exec:{command}' {FIXED} {flags}")

    def breaks(self, command: str, flags: str = f"--runs 3000 {UNTIMED}") -> dict:
        return self.result(f"fuzz 'exec:{command}' {FIXED} {flags}", 1)["violations"][0]

    def shrunk(self, command: str, flags: str = f"--runs 3000 {UNTIMED}") -> list[str]:
        """The lines of the calls of the counterexample."""
        return [line.strip() for line in self.breaks(command, flags)["counterexample"].split("\n\n")[1].splitlines()]

    def left_out(self, command: str, flags: str = "--runs 200") -> str:
        return json.dumps(self.holds(command, flags)["not_tested"])


class Verbs(ApiTest):
    def test_the_control_holds_and_every_verb_is_called(self) -> None:
        for arguments, claims in (("none", ""), ("none strict", " --claim linearizable,serializable")):
            result = self.holds(f"{MAP} {arguments}", "--runs 600" + claims)
            self.assertNotIn(0, result["decided"]["methods"].values(), result["decided"])

    def test_each_planted_bug_is_found(self) -> None:
        for bug in VERBS.split():
            with self.subTest(bug):
                self.breaks(f"{MAP} {bug}", f"--runs 3000 {FIND_ONLY}")

    def test_a_phantom_breaks_unless_a_weaker_level_is_claimed(self) -> None:
        self.holds(f"{MAP} phantom", "--runs 200 --claim read-atomic")
        self.assertIn("no order of the overlapping calls", self.breaks(f"{MAP} phantom", "--runs 3000")["counterexample"])
        self.assertIn("no order of the overlapping calls", self.breaks(f"{MAP} phantom", "--runs 3000 --claim serializable")["counterexample"])

    def test_a_failure_is_a_few_calls_that_replay(self) -> None:
        self.assertEqual(self.shrunk(f"{MAP} remove"), ['remove("a") -> true   <- expected false'])
        self.assertEqual(len(self.shrunk(f"{MAP} clear")), 3)
        self.assertEqual(self.shrunk(f"{MAP} option")[0], "options: {page: 2}")
        artifact = self.breaks(f"{MAP} take")["artifact"]
        self.assertIn('take("a") -> ', self.sh(f"causalcheck replay {artifact}/shrunk", 1))
        self.assertIn("model breaks", self.sh(f"causalcheck check {artifact}/shrunk/history.jsonl", 1))
        self.assertIn("take(", self.read(f"{artifact}/report.html"))

    def test_one_bug_does_not_hide_the_next(self) -> None:
        self.assertIn("--keep-going", self.sh(f"causalcheck fuzz 'exec:{MAP} two' {FIXED} --runs 100 {FIND_ONLY}", 1))
        result = self.result(f"fuzz 'exec:{MAP} two' {FIXED} --runs 300 --keep-going", 1)
        told = [violation["counterexample"] for violation in result["violations"]]
        self.assertTrue(any("has(" in one for one in told) and any("clear(" in one for one in told), told)
        self.assertLessEqual(len(told), 4, told)


class Queues(ApiTest):
    def test_planted_bugs_and_their_control(self) -> None:
        self.holds(f"{QUEUE} none", "--runs 500")
        self.holds(f"{QUEUE} none", "--runs 8 --events 30 --faults drop-answer")
        for bug in ("enqueue", "invents", "order", "dequeue", "ack", "nack", "redelivery", "length"):
            with self.subTest(bug):
                self.breaks(f"{QUEUE} {bug}", f"--runs 500 {FIND_ONLY}")


class OwnOperations(ApiTest):
    def test_a_lock(self) -> None:
        self.holds(LOCK)
        self.holds(LOCK, "--runs 8 --faults drop-answer")
        violation = self.breaks(f"{LOCK} racy")
        self.assertEqual(violation["counterexample"].split("\n\n")[1].count("tryLock("), 2)
        self.sh(f"causalcheck check {violation['artifact']}/shrunk/history.jsonl", 1)

    def test_models_and_references_in_python(self) -> None:
        self.write("deque.py", DEQUE)
        for kind in ("model", "reference"):
            self.holds(f"python3 deque.py right {kind}", "--runs 60")
            self.assertIn("rotate(4)", "".join(self.shrunk(f"python3 deque.py faulty {kind}")))


class Adapters(ApiTest):
    def test_a_mapping_in_python(self) -> None:
        self.write("mapping.py", MAPPING)
        self.holds("python3 mapping.py right")
        self.assertIn("getOrPut(", "".join(self.shrunk("python3 mapping.py falsy")))

    def test_a_batch_is_whole_or_absent_after_a_crash(self) -> None:
        self.write("folder.py", FOLDER)
        self.holds("python3 folder.py whole", "--runs 12 --events 30 --faults crash")
        self.breaks("python3 folder.py torn", f"--runs 400 --events 30 --faults crash {FIND_ONLY}")

    def test_a_shared_store_keeps_its_other_keys(self) -> None:
        command = self.adapter("() => ({...fromMap(shared), scan: ({gte, gt, lt, lte}) => [...shared].filter(([k]) => "
                               "!(k < gte || k <= gt || k >= lt || k > lte)).sort(([a], [b]) => (a < b ? -1 : 1)), "
                               "contract: {ranges: ['gt', 'gte', 'lt', 'lte']}, close: () => require('fs').writeFileSync('left', String([...shared]))})")
        self.assertRegex(self.left_out(command), "clear.*could touch keys of others")
        self.assertEqual(self.read("left"), "mine,keep")
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": f"exec:{command}",
                                            "script": [{"invoke": "clear"}, {"invoke": "get", "args": ["mine"]}]}))
        self.assertIn("clear was not called", self.sh("causalcheck replay plan.json", 2))
        self.assertEqual(self.read("left"), "mine,keep")

    def test_many_listings_of_a_large_store_do_not_overflow_a_response(self) -> None:
        puts = [{"invoke": "put", "args": [f"k{i}", "x" * 50_000]} for i in range(20)]
        command = self.adapter("(env, map = new Map()) => ({put: async (k, v) => map.set(k, v), get: async (k) => map.get(k), "
                               "values: () => new Promise((done) => setImmediate(done, map.values()))})")
        for listings in [{"invoke": "values"}] * 70, [{"invoke": "values", "client": client, "burst": 35} for client in "AB"]:
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": f"exec:{command}", "script": puts + listings}))
            self.assertIn("holds", self.sh("causalcheck replay plan.json --times 1"))

    def test_folded_keys_and_evictions_need_a_line_of_contract(self) -> None:
        folds = "(() => { const map = new Map(); return {put: (k, v) => map.set(k.toLowerCase(), v), get: (k) => map.get(k.toLowerCase())%s}; })"
        self.assertIn("model breaks", self.sh(f"causalcheck fuzz 'exec:{self.adapter(folds % '')}' --seed 1 --runs 1 {UNTIMED}", 1))
        self.holds(self.adapter(folds % ", contract: {keys: ['plain']}"), "--runs 20")
        evicts = ("() => { const map = new Map(); return {get: (k) => map.get(k), put(k, v) { map.set(k, v); "
                  "if (map.size > 500) map.delete(map.keys().next().value); }%s}; }")
        self.breaks(self.adapter(evicts % ""), f"--runs 20 --disposable {FIND_ONLY}")
        self.holds(self.adapter(evicts % ", contract: {capacity: 500}"), "--runs 20 --disposable")

    def test_a_cache_evicts_only_above_its_capacity(self) -> None:
        cache = ("() => { const map = new Map(), verbs = fromMap(map, {capacity: 3}); return {...verbs, put(k, v) { map.set(k, v); "
                 "if (map.size > %d) map.delete(map.keys().next().value); }}; }")
        self.holds(self.adapter(cache % 3))
        self.assertEqual(len(self.shrunk(self.adapter(cache % 2))), 4)

    def test_an_eviction_policy_is_checked_where_it_is_declared(self) -> None:
        def cache(refreshing: str, policy: str, size: int = 2) -> str:
            return self.adapter(CACHE % (json.dumps(refreshing.split()), policy, size))

        for refreshing, policy in (("put get", "'lru'"), ("put get has", "'lru'"), ("", "'fifo'"), ("put", "'fifo'")):
            self.assertNotIn("evicted", self.left_out(cache(refreshing, policy), "--runs 100"))
        for refreshing, policy, size in (("get", "'lru'", 2), ("put get", "'lru'", 3), ("get", "'fifo'", 2)):
            found = self.breaks(cache(refreshing, policy, size), f"--runs 100 {FIND_ONLY}")
            self.assertIn("cache of capacity 2", found["counterexample"])
        self.assertEqual(len(self.shrunk(cache("put", "'lru'"))), 5)
        self.assertIn("which keys are evicted", self.left_out(cache("put", "undefined"), "--runs 100"))
        self.assertIn('eviction: "lru"', self.sh(f"causalcheck doctor 'exec:{cache('put get', 'undefined')}'"))

    def test_a_store_grows_and_shrinks_within_a_run(self) -> None:
        table = ("() => { const map = new Map(); let most = 0; return {put: (k, v) => (most = Math.max(most, map.set(k, v).size)), "
                 "get: (k) => map.get(k), delete: (k) => (most > 64 && map.size === most >> 3 && %s) || map.delete(k)}; }")
        self.holds(self.adapter(table % "false"))
        self.breaks(self.adapter(table % "true"), f"--runs 1000 {FIND_ONLY}")

    def test_a_delete_may_pass_over_an_expired_key_only(self) -> None:
        lazy = ("({now}) => { const map = new Map(), live = (k) => map.get(k)?.until > now(); "
                "const put = (k, v, ms = Infinity) => map.set(k, {v, until: now() + ms}); return {put, putExpiring: put, size: () => map.size, "
                "get: (k) => (live(k) ? map.get(k).v : null), delete: (k) => live(k) && %s}; }")
        self.holds(self.adapter(lazy % "map.delete(k)", "{clock: true}"))
        self.breaks(self.adapter(lazy % "put(k, '', -1)", "{clock: true}"), f"--runs 300 {FIND_ONLY}")

    def test_a_put_renews_a_time_to_live_of_any_length(self) -> None:
        cache = ("({now}) => { const map = new Map(), ttl_ms = 864e5, get = (k) => (map.get(k)?.until > now() ? map.get(k).v : undefined); "
                 "return {get, put: (k, v) => %s || map.set(k, {v, until: now() + ttl_ms}), contract: {ttl_ms}}; }")
        self.holds(self.adapter(cache % "false", "{clock: true}"))
        self.breaks(self.adapter(cache % "get(k) === v", "{clock: true}"), f"--runs 300 {FIND_ONLY}")

    def test_the_invariant_follows_each_recovery(self) -> None:
        """The next write repairs this store. Seed 4 takes crash images."""
        store = ("({folder}) => { const fs = require('fs'), log = folder + '/log', lock = folder + '/lock'; let isTorn = fs.existsSync(lock); "
                 "const map = new Map(fs.readFileSync(log, {flag: 'a+'}).toString().split('\\n').slice(0, -1).map((line) => line.split('\\t'))"
                 ".map(([row, copy]) => (require('assert').equal(row, copy), JSON.parse(row)))); "
                 "fs.writeFileSync(lock, ''); return {get: (k) => map.get(k), close: () => fs.rmSync(lock), invariant: () => %s, "
                 "put(k, v) { isTorn = false; fs.appendFileSync(log, Array(2).fill(JSON.stringify([k, v])).join('\\t') + '\\n'); map.set(k, v); }}; }")
        for seed, faults in (1, "crash"), (4, "crash"), (4, "crash,corruption"):
            fuzz = f"causalcheck fuzz 'exec:node adapter.js' --faults {faults} --vary keys --events 8 --seed {seed} --runs 1 {FIND_ONLY}"
            self.adapter(store % "true", "{folder: true}")
            self.sh(fuzz)
            self.adapter(store % "!isTorn", "{folder: true}")
            self.assertIn("invariant()", self.sh(fuzz, 1))

    def test_a_wrong_contract_is_refused_without_its_protocol(self) -> None:
        command = self.adapter("() => fromMap(new Map(), {durability: 'sync'})")
        said = self.sh(f"causalcheck fuzz 'exec:{command}'", 4)
        self.assertIn("so the table needs sync", said)
        self.assertNotIn("outcome", said)

    def test_one_of_two_equal_snapshots_is_closed(self) -> None:
        for bug, code in ("unpins-all", 1), ("", 0):
            self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/tests/exec/pinned_versions.js {bug}' {FIXED} --runs 60 {FIND_ONLY}", code)

    def test_a_write_comes_between_a_snapshot_and_its_first_read(self) -> None:
        store = "(env, map = new Map()) => ({...fromMap(map), snapshot(view = %s) { return {get: (k) => (view ??= new Map(map)).get(k)}; }})"
        self.holds(self.adapter(store % "new Map(map)"), "--runs 2 --events 4")
        self.breaks(self.adapter(store % "null"), f"--runs 2 --events 4 {FIND_ONLY}")

    def test_a_listing_may_repeat_a_key_only_in_a_race(self) -> None:
        live = ("() => { const map = new Map(); return {put: async (k, v) => (map.delete(k), map.set(k, v)), get: async (k) => map.get(k), "
                "async *values() { for (const v of map.values()) yield v; }, async *keys() { for (const k of map.keys()) yield* %s; }}; }")
        self.holds(self.adapter(live % "[k]"), "--runs 150")
        self.assertIn("appears twice", self.breaks(self.adapter(live % "[k, k]"), f"--runs 150 {FIND_ONLY}")["counterexample"])

    def test_replicas_may_be_stale_only_if_the_contract_says_so(self) -> None:
        table, options = "() => ({...fromMap(new Map(), %s), connect: () => fromMap(new Map())})", "{waived: ['convergence', 'no-lost-writes']}"
        self.holds(self.adapter(table % "{consistency: 'session'}", options), "--runs 40")
        self.breaks(self.adapter(table % "{}", options), f"--runs 100 {FIND_ONLY}")

    def test_timers_follow_the_moved_clock(self) -> None:
        timers = ("() => { const map = new Map(), timers = new Map(); const put = (k, v) => { %s map.set(k, v); }; return {get: (k) => map.get(k), "
                  "put, putExpiring(k, v, ms) { %s put(k, v); timers.set(k, setTimeout(() => map.delete(k), ms).unref()); }}; }")
        clears, refuses = "clearTimeout(timers.get(k));", "if (ms >= 2 ** 31) throw new Error('too long');"
        self.assertIn("26 days", self.left_out(self.adapter(timers % (clears, refuses), "{clock: true}")))
        self.breaks(self.adapter(timers % (clears, ""), "{clock: true}"), f"--runs 3 {FIND_ONLY}")
        self.assertIn("wait(", "".join(self.shrunk(self.adapter(timers % ("", refuses), "{clock: true}"), "--runs 100")))

    def test_clients_share_a_process_only_if_declared(self) -> None:
        self.write("pids.js", f"const {{serve}} = require('{SOURCE}/libraries/node'), fs = require('fs');\n"
                   "const store = {put: (k, v) => fs.writeFileSync(k, v), get: (k) => (fs.existsSync(k) ? fs.readFileSync(k) : null)};\n"
                   "let open = 0;\n"
                   "const connect = () => (++open > 1 && fs.writeFileSync('shared', ''), {...store, close: () => void --open});\n"
                   "serve({...store, connect}, {process_per_client: true, pairs_clients: process.argv[2] && true});\n")
        for argument, is_shared in (("", False), (" pairs", True)):
            self.sh(f"causalcheck fuzz 'exec:node pids.js{argument}' {FIXED} --runs 4 --events 9 {FIND_ONLY} || true")
            self.assertEqual((self.folder / "shared").exists(), is_shared)

    def test_an_error_of_the_system_is_shrunk_but_breaks_nothing(self) -> None:
        command = self.adapter("() => ({...fromMap(new Map()), clear() { throw Object.assign(new Error('lock timeout'), {code: 'ETIMEDOUT'}); }})")
        result = self.result(f"fuzz 'exec:{command}' {FIXED} --runs 20", 2)
        self.assertIn("lock timeout", result["why"])
        self.assertIn("\n\n  clear() fails: Error: lock timeout\n\n", result["errors"][0]["counterexample"])

    def test_a_close_that_fails_breaks(self) -> None:
        self.write("closes.py", "from causalcheck.api import from_mapping, serve\n"
                   "def make(env):\n"
                   "    data = {}\n"
                   "    return {**from_mapping(data), 'close': lambda: 1 / (len(data) < 2)}\n"
                   "serve(make, disposable=True)")
        node = self.adapter("() => { const map = new Map(); return {...fromMap(map), close: () => map.size > 1 && map.free()}; }")
        for command, error in ((node, "TypeError"), ("python3 closes.py", "ZeroDivisionError")):
            said = self.sh(f"causalcheck fuzz 'exec:{command}' {FIXED} --runs 20", 1)
            self.assertIn(f"the store failed when it was closed: {error}", said)

    def test_a_store_that_cannot_be_made_has_its_options_named(self) -> None:
        command = self.adapter("({draw}) => fromMap(new Map(draw('rows', [null, 7])))")
        self.assertIn("with the options {rows: 7}", self.sh(f"causalcheck fuzz 'exec:{command}' {FIXED} --runs 50 --call-timeout 2s", 4))

    def test_mistakes_are_named(self) -> None:
        for body, told in (("() => ({...fromMap(new Map()), claer() {}})", r'no verb \\?"claer.*did you mean \\?"clear'),
                           ("() => fromMap(new Map(), {sortd: true})", "no field .*sortd"),
                           ("() => fromMap(new Map(), {values: 'JSON'})", "it takes text, json"),
                           ("() => new Map()", "plain object of verbs")):
            self.assertRegex(self.sh(f"causalcheck fuzz 'exec:{self.adapter(body)}' --runs 1 2>&1 || echo refused"), f"(?s){told}.*refused")

    def test_doctor_prints_the_declarations(self) -> None:
        self.assertRegex(self.sh(f"causalcheck doctor 'exec:{MAP}'"), r'sorted: true, cursors: "snapshot"')
        self.assertIn("whole-api                  FAILED", self.sh(f"causalcheck doctor 'exec:{QUEUE} length'", 1))
