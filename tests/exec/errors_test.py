"""The harness classifies errors and drains queues. The adapter here speaks the protocol itself, so no library has a say."""

import errno
import json
import textwrap

from tests.program import FIND_ONLY, UNTIMED, ProgramTest

ADAPTER = """
import json, os, sys, time
class Problem(Exception):
    pass
def fail(**facts):
    raise Problem({"kind": "error", "stack": ["split (tree.py:7)"], **facts})
def make():
    rows, offer = {}, {"contract": {"evicts": False}}
    put, get = rows.__setitem__, rows.get
%s
    return {name: verb for name, verb in locals().items() if callable(verb)}, offer
for line in sys.stdin:
    request, fields = json.loads(line), {"resume": ""}
    try:
        if request["op"] in ("hello", "reset"):
            verbs, offer = make()
        if request["op"] == "hello":
            api = {"verbs": [*verbs], "disposable": True, "stretches": "sequential", "drains": False, **offer}
            fields = {"protocol": 2, "in_turn": True, "claims": offer.get("claims", ["read-your-writes"]), "api": api}
    except Problem as problem:
        fields = {"outcome": "info", "text": "planted\\n    at split (tree.py:7)", "facts": problem.args[0]}
    for i, (_, method, _, args, *handles) in enumerate(request.get("calls", [])):
        assert method != "drain"
        api = fields.setdefault("api", {"results": [None] * len(request["calls"]), "problems": []})
        try:
            if method == "wait":
                time.sleep(args[0] / 1000)
            elif method in verbs:
                api["results"][i] = verbs[method](*args)
            else:
                api["problems"].append([i, "skipped", ""])
        except Problem as problem:
            api["problems"].append([i, "threw", "planted timeout", "", problem.args[0]])
    print(json.dumps({"id": request["id"], "outcome": "ok", **fields}), flush=True)
"""
THIRD_KEY = "len(rows) == 2 and k not in rows"


class Errors(ProgramTest):
    def fuzz(self, store: str, code: int, flags: str = f"--runs 3 {FIND_ONLY}") -> str:
        self.write("store.py", ADAPTER % textwrap.indent(textwrap.dedent(store), "    "))
        return self.sh(f"rm -rf out; causalcheck fuzz 'exec:python3 -S store.py' --seed 1 --jobs 1 --out out {flags}", code)

    def put(self, condition: str, action: str, code: int, *flags: str) -> str:
        return self.fuzz(f"def put(k, v):\n    if {condition}: {action}\n    rows[k] = v", code, *flags)

    def test_the_facts_decide_and_not_the_text(self) -> None:
        self.put("False", "fail()", 0)
        self.put(THIRD_KEY, "fail(types=['StoreError'])", 1)
        self.put(THIRD_KEY, f"fail(codes=[{errno.EHOSTUNREACH}])", 2)

    def test_a_panic_or_a_crash_is_shrunk_and_replays(self) -> None:
        dies = r"os.write(2, b'panic: torn\n\ngoroutine 1:\nsplit(0x1)\n\t/tree.go:7 +0x3\n'); os._exit(2)"
        for action, shown in (("fail(kind='panic')", "panicked: planted"), (dies, "the run breaks: the store crashed")):
            with self.subTest(shown):
                said = self.put(THIRD_KEY, action, 1, f"--runs 20 {UNTIMED} --confirm-time 0")
                self.assertLess(said.count("\n"), 30, said)
                self.assertEqual(len(json.loads(self.read("out/*/shrunk/plan.json"))["script"]), 3)
                for text in (said, self.sh("causalcheck replay out/*/shrunk --times 1", 1), self.sh("causalcheck check out/*/shrunk/history.jsonl", 1)):
                    self.assertIn(shown, text)
                    self.assertRegex(text, r"\n  at split \(tree\...:7\)\n")

    def test_a_fatal_signal_has_the_frames_that_python_prints(self) -> None:
        said = self.put(THIRD_KEY, "__import__('faulthandler').enable(); os.abort()", 1)
        self.assertRegex(said, r"(?s)signal 6: Fatal Python error: Aborted.\n.*\n  at put \(store.py:")

    def test_a_death_for_an_outside_reason_is_unknown(self) -> None:
        self.put(THIRD_KEY, "os.kill(os.getpid(), 9)", 2)
        self.put(THIRD_KEY, "sys.exit('Error: read ECONNRESET')", 2)

    def test_only_a_deliberate_refusal_is_a_limit(self) -> None:
        for facts, code in (("types=['ValueError']", 0), ("types=['struct.error']", 1), ("kind='assertion'", 1), ("kind='panic'", 1)):
            with self.subTest(facts):
                self.put("len(v) > 65535", f"fail({facts})", code)

    def test_pasted_sql_is_no_limit_whatever_the_error_is(self) -> None:
        self.put("chr(39) in v", "fail()", 0)
        self.assertIn("it's", self.put("v.count(chr(39)) % 2", "fail()", 1))

    def test_an_assertion_on_a_refused_key_counts(self) -> None:
        self.fuzz("""
            put = lambda k, v: fail() if len(k) > 250 else rows.update({k: v})
            get = lambda k: fail(kind="assertion") if len(k) > 250 else rows.get(k)
        """, 1)

    def test_an_error_of_setup_has_its_frames(self) -> None:
        for op in ("hello", "reset"):
            said = self.fuzz(f"if request['op'] == '{op}': fail()", 4)
            self.assertRegex(said, r"the store could not be made: planted\n +at split \(tree.py:7\)")

    def test_lag_is_allowed_but_folded_keys_are_not(self) -> None:
        store = """
            offer.update(connects=True, claims=[], contract={"consistency": "eventual", "evicts": False})
            late = []
            def put(k, v):
                late.append((%s, v))
            def get(k):
                value = rows.get(%s)
                rows.update(late)
                late.clear()
                return value
        """
        self.assertNotIn("family", self.fuzz(store % ("k", "k"), 0, "--runs 20"))
        self.assertIn("model breaks", self.fuzz(store % ("k.lower()", "k.lower()"), 1, "--runs 20"))

    def test_the_drain_waits_for_the_lag(self) -> None:
        queue = """
            del put, get
            offer.update(contract={"lag_ms": 40}, clock=%s)
            held = []
            def enqueue(v):
                if %s: held.append((time.monotonic() + 0.03, v))
            def dequeue():
                return held.pop(0)[1] if held and held[0][0] <= time.monotonic() else None
        """
        for clock in (False, True):
            self.fuzz(queue % (clock, True), 0)
        self.assertIn("drain()", self.fuzz(queue % (False, "len(held) != 2"), 1, f"--runs 100 {FIND_ONLY}"))
