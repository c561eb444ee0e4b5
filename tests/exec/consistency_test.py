"""Tables of replicated stores: each level holds for its own store and breaks at the next, and each verb is a link of causal chains."""

import html
import json

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

REPLICAS = f"node {SOURCE}/fixtures/api/replicas.js"
FIXED = "--seed 1 --jobs 1 --out out"

# A grow-only set whose replicas fetch the others' adds in every third call.
SET = """
import sys
from causalcheck.api import serve
def make(env):
    log, replicas = [], {}
    def replica():
        known, calls = set(), [0]
        def fetch():
            calls[0] += 1
            if calls[0] % 3 == 0: known.update(log)
        def add(key):
            fetch()
            log.append(key)
            if sys.argv[2] != "late": known.add(key)
        def contains(key):
            fetch()
            return key in known or sys.argv[2] == "invents"
        return {"model": set, "operations": {"add": {"args": ["key"], "run": add, "model": set.add},
                                             "contains": {"args": ["key"], "run": contains, "model": set.__contains__}}}
    return {**replica(), "connect": lambda client: replicas.setdefault(client, replica()), "contract": {"consistency": sys.argv[1]}}
serve(make, disposable=True)
"""

# Reads lag behind a log by two writes while it is busy, but never behind the session's token.
LOG = """
import sys
from causalcheck.api import serve
bug = sys.argv[1]
def make(env):
    log, reads = [], [0]
    def connect(client, token=0):
        seen = 0 if bug == "token" else token
        def put(key, value):
            nonlocal seen
            log.append((key, value))
            seen, reads[0] = len(log), 0
            return 10**6 - seen if bug == "revisions" else seen
        def get(key):
            nonlocal seen
            reads[0] += 1
            seen = max(seen, len(log) - (2 if reads[0] < 9 else 0))
            return dict(log[:seen]).get(key)
        return {"put": put, "get": get, "close": lambda: seen}
    return {**connect(""), "connect": connect, "contract": {"consistency": "session", "values": "number", "evicts": False}}
serve(make, disposable=True, slots="sparse", lag_ms=2000)
"""

# getOrPut is the method of a dict that the argument names.
MEMO = """
import sys
from causalcheck.api import serve
def make(env):
    data = {}
    return {"put": data.__setitem__, "get": data.get, "delete": lambda key: data.pop(key, None), "getOrPut": getattr(data, sys.argv[1]),
            "contract": {"consistency": "eventual"}}
serve(make, disposable=True, lag_ms=20)
"""

# With "lags", every second read of a key other than the first is stale.
PLAIN = """
require('%s/libraries/node').serve(() => {
  const logs = new Map(), log = (key) => logs.get(key) ?? logs.set(key, []).get(key);
  const session = (isLate) => {
    const seen = new Map(), asked = new Set();
    return {put: (key, value) => void seen.set(key, log(key).push(value)),
            get(key) {
              if (!isLate || key.endsWith('0') || asked.delete(key)) seen.set(key, log(key).length); else asked.add(key);
              return log(key)[seen.get(key) - 1];
            }};
  };
  return {...session(false), connect: () => session(process.argv[2] === 'lags')};
}, JSON.parse(process.env.OPTIONS ?? '{}'));
"""


class Levels(ProgramTest):
    def test_each_store_holds_at_its_level_and_the_summary_names_the_next(self):
        for store, gives, lacks in (("eventual", "eventual", "session"), ("key", "causal for each key", "causal across keys"),
                                    ("causal", "causal across keys", "linearizable")):
            with self.subTest(store):
                levels = self.result(f"fuzz 'exec:{REPLICAS} {store}' {FIXED} --runs 100")["consistency"]
                self.assertEqual((levels["strongest"], levels["next"]), (gives, lacks))
                self.sh(f"causalcheck check {levels['counterexample']}/history.jsonl", 1)

    def test_each_store_holds_under_faults(self):
        for store in ("eventual", "key", "causal"):
            with self.subTest(store):
                self.sh(f"causalcheck fuzz 'exec:{REPLICAS} {store}' {FIXED} --runs 30 --faults drop-answer,late-request,refuse")

    def test_each_store_breaks_at_the_next_level(self):
        for store, level in (("eventual", "session"), ("key", "causal"), ("causal", "linearizable")):
            with self.subTest(store):
                self.sh(f"causalcheck fuzz 'exec:{REPLICAS} {store}' {FIXED} --runs 300 {FIND_ONLY}", 1,
                        CONTRACT=f'{{"consistency": "{level}"}}')

    def test_a_store_that_claims_nothing_is_held_to_each_key(self):
        self.write("plain.js", PLAIN % SOURCE)
        for adapter in (f"{REPLICAS} key", "node plain.js lags"):
            with self.subTest(adapter):
                said = self.sh(f"causalcheck fuzz 'exec:{adapter}' {FIXED} --runs 60", CONTRACT="{}")
                self.assertIn("causal (for each key)", said)
                self.assertRegex(said, r"does not give +causal across keys: out/levels/")
                self.sh(f"causalcheck fuzz 'exec:{adapter}' {FIXED} --runs 300 --claim causal {FIND_ONLY}", 1, CONTRACT="{}")

    def test_a_plain_adapter_declares_its_level_and_scope(self):
        self.write("plain.js", PLAIN % SOURCE)
        fuzz = f"causalcheck fuzz 'exec:node plain.js lags' {FIXED} --runs 60 {FIND_ONLY}"
        self.sh(fuzz, 1, OPTIONS='{"consistency": "causal"}')
        self.sh(fuzz + " --claim causal", OPTIONS='{"consistency": "causal", "scope": "key"}')

    def test_the_order_of_writes_needs_no_revisions(self):
        self.write("plain.js", PLAIN % SOURCE)
        for store, code in (("prompt", 0), ("lags", 1)):
            self.sh(f"causalcheck fuzz 'exec:node plain.js {store}' {FIXED} --runs 60 {FIND_ONLY} "
                    "--claim monotonic-writes,writes-follow-reads", code)

    def test_own_operations_are_held_to_the_declared_level(self):
        self.write("set.py", SET)
        for level, bug, code in (("causal", "none", 0), ("linearizable", "none", 1), ("session", "late", 1), ("eventual", "late", 0),
                                 ("eventual", "invents", 1)):
            with self.subTest(level=level, bug=bug):
                self.sh(f"causalcheck fuzz 'exec:python3 set.py {level} {bug}' {FIXED} --runs 40 {FIND_ONLY}", code,
                        PYTHONPATH=f"{SOURCE}/libraries/python")


class Chains(ProgramTest):
    def breaks(self, bug, flags=FIND_ONLY, **env):
        return self.sh(f"causalcheck fuzz 'exec:{REPLICAS}' {FIXED} --runs 3000 {flags}", 1, BUG=bug, **env)

    def test_a_stale_read_is_found_through_every_verb_way_and_option(self):
        for bug in ("peek", "has", "scan", "keysWith", "values", "size", "iterate", "snapshot", "option"):
            with self.subTest(bug):
                self.assertIn("happened before it", self.breaks(bug))

    def test_also_with_bytes_and_under_faults(self):
        self.assertIn("happened before it", self.breaks("get", VALUES="bytes"))
        self.breaks("scan", f"{FIND_ONLY} --faults drop-answer")

    def test_a_bulk_write_that_overtakes_its_cause_is_told_as_a_chain(self):
        said = self.breaks("overtakes", UNTIMED)
        self.assertRegex(said, r"(?s)the cause: .*P1 client order: +\w then calls putMany.*P2 send before receive: .*P3 observed order")
        self.assertIn(">P2</text>", self.read("out/exec*/report.html"))

    def test_a_history_of_puts_and_gets_is_told_as_a_chain_too(self):
        calls = (("A", "write", "x", "A1"), ("B", "read", "x", "A1"), ("B", "write", "y", "B1"), ("C", "read", "y", "B1"), ("C", "read", "x", None))
        lines = [{"format": "causalcheck-history", "version": 2, "payloads": "checked",
                  "backend": {"slots": "none", "reads": "latest", "level": "causal", "scope": "all", "keeps": "latest"}}]
        lines += [{"client": client, "op": op, "topic": key, "msg": value, "outcome": "ok", "start": 2 * i + 1, "end": 2 * i + 2}
                  for i, (client, op, key, value) in enumerate(calls)]
        self.write("history.jsonl", "\n".join(map(json.dumps, lines)))
        self.sh("causalcheck report history.jsonl -o page.html", 1)
        self.assertRegex(html.unescape(self.read("page.html")),
                         r'cause: A.s put."x".*\n  P2.*B sees.*\n  P1.*put."y".*\n  P2.*C sees.*\n  P1.*get."x".*\n  P3')

    def test_a_bulk_write_has_to_reach_the_other_clients(self):
        self.assertIn("convergence breaks", self.breaks("unsent", CONTRACT='{"consistency": "eventual"}'))

    def test_chains_pass_through_notifications_and_tokens(self):
        self.assertIn("is notified of that write", self.breaks("notification"))
        self.assertIn("connects with the session token of", self.breaks("handover"))
        self.breaks("reconnect")

    def test_atomic_verbs_lose_no_update_unless_the_level_allows_it(self):
        self.assertIn("no-lost-updates breaks", self.breaks("putIfAbsent", CONTRACT='{"atomic": ["putIfAbsent"]}'))
        self.assertIn("add up to", self.breaks("increment", CONTRACT="{}"))
        control = f"causalcheck fuzz 'exec:{REPLICAS}' {FIXED} --runs 100"
        self.sh(control, CONTRACT='{"atomic": ["putIfAbsent", "increment", "putMany", "scan"], "scope": "all"}')
        self.assertRegex(self.sh(control, BUG="increment"), "not tested .*atomicity of increment")

    def test_python_carries_tokens_and_revisions(self):
        self.write("log.py", LOG)
        for bug, code in (("none", 0), ("token", 1), ("revisions", 1)):
            with self.subTest(bug):
                self.sh(f"causalcheck fuzz 'exec:python3 log.py {bug}' {FIXED} --runs 100 {FIND_ONLY}", code,
                        PYTHONPATH=f"{SOURCE}/libraries/python")


class Lag(ProgramTest):
    def fuzz(self, store, flags, code, options=None, **contract):
        return self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/fixtures/api/lagging.js {store}' {FIXED} {flags}", code,
                       CONTRACT=json.dumps(contract), OPTIONS=json.dumps(options or {}))

    def test_a_link_waits_until_its_write_shows(self):
        causal = {"consistency": "causal", "values": "number"}
        self.assertIn("after polling", self.fuzz("slow untracked", f"--runs 300 {UNTIMED}", 1, **causal))
        self.assertIn('"awaits"', self.read("out/exec*/plan.json"))
        self.assertRegex(self.fuzz("slow", "--runs 30", 0, **causal), "gives +causal across keys")

    def test_a_campaign_without_a_completed_chain_is_not_causal(self):
        said = self.fuzz("slow never", "--runs 40", 2, {"lag_ms": 5, "waived": ["convergence", "no-lost-writes"]}, consistency="causal")
        self.assertIn("complete a causal chain", said)
        self.assertNotRegex(said, "gives +causal")

    def test_a_write_that_does_nothing_is_found_under_eventual_consistency(self):
        for verb in ("clear", "take", "deleteRange", "batch", "append", "commit"):
            with self.subTest(verb):
                self.fuzz(f"idle {verb}", f"--runs 300 {FIND_ONLY}", 1, {"lag_ms": 20}, consistency="eventual")
        self.fuzz("idle clear", f"--runs 300 {FIND_ONLY}", 1, {"lag_ms": 20}, consistency="eventual", evicts=True)
        self.fuzz("idle", "--runs 60", 0, consistency="eventual")

    def test_a_get_or_put_that_stores_nothing_is_found_under_eventual_consistency(self):
        self.write("memo.py", MEMO)
        for method, code in ("get", 1), ("setdefault", 0):
            with self.subTest(method):
                self.sh(f"causalcheck fuzz 'exec:python3 memo.py {method}' {FIXED} --runs 60 --topics 2 {FIND_ONLY}", code,
                        PYTHONPATH=f"{SOURCE}/libraries/python")

    def test_a_cache_may_miss_but_not_keep_a_cleared_value(self):
        cache = {"consistency": "eventual", "evicts": True}
        self.assertIn("convergence breaks", self.fuzz("cached local", f"--runs 600 {FIND_ONLY}", 1, {"lag_ms": 20}, **cache))
        self.fuzz("cached", "--runs 40", 0, {"lag_ms": 20}, **cache)

    def test_a_write_in_flight_is_not_lost(self):
        for contract in ({}, {"consistency": "session"}):
            with self.subTest(contract):
                said = self.fuzz("late", f"--runs 12 --keep-going {FIND_ONLY}", 1, **contract)
                self.assertNotIn("no-lost-writes breaks", said)

    def test_a_reconnect_that_matters_is_shown(self):
        causal = {"consistency": "causal", "values": "number"}
        said = self.fuzz("follower tokenless", f"--runs 300 --faults drop-answer {UNTIMED}", 1, **causal)
        self.assertRegex(said, r"(?s)gets a new connection.*session token")
        self.fuzz("follower", "--runs 30 --faults drop-answer", 0, **causal)
