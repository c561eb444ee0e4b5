"""The default workload on adapter programs: each dimension finds its planted bug, and accuses no correct store."""

import json
from typing import Any

from tests.program import FIND_ONLY, UNTIMED, ProgramTest

# A key-value store. Its first argument names a bug or a habit, and the second one is added to hello.
STORE = """
import json, sys, time
how, declared = sys.argv[1], json.loads(sys.argv[2]) if sys.argv[2:] else {}

def put(session, key, value):
    if how == "limited" and (len(value) > 5000 or not value): raise ValueError("does not fit")
    if how == "flaky" and len(log) % 4 == 3: log.append(log[-1]); raise ValueError("busy")
    if how == "dies" and len(value) > 5000: sys.exit(1)
    if how == "no-truncate": value += values.get(key, "")[max(len(value), 2200):]
    if how == "latin-1": value = value.encode("latin-1", "replace").decode("latin-1")
    if how == "first-line": value = value.split("\\n")[0]
    values.pop(key, None)
    if how == "backlog" and unread.get(key, 0) >= 20: values[key] = log[-1][1]; return
    values[key], unread[key] = value, unread.get(key, 0) + 1
    log.append((key, value))
    if how.startswith("evicts") and len(values) > 2: del values[next(iter(values))]
    cached[session, key] = value, time.monotonic()

def get(session, key):
    unread[key] = 0
    if how == "collides" and int(key[1:]) >= 12: key = "t0"
    if how == "falsy": return values.get(key) or None
    if how == "evicts-stale" and key not in values: return next((v for k, v in log if k == key), None)
    value, since = cached.get((session, key), (None, 0))
    if value is not None and (how == "never" or how == "slow" and time.monotonic() < since + 0.3): return value
    return values.get(key)

for line in sys.stdin:
    r, answer = json.loads(line), {}
    if r["op"] == "hello":
        answer = {"protocol": 2, "deletes": "none", "in_turn": True, **declared}
    elif r["op"] == "reset":
        values, cached, unread, log = {}, {}, {}, []
    elif r["op"] == "commit":
        try: put(r["session"], r["topic"], r["payload"])
        except ValueError as error: answer = {"outcome": "info", "text": str(error)}
    elif r["op"] in ("poll", "drain"):
        value = get(r["session"], r["topic"])
        entries = [] if value is None else [{"payload": value}]
        answer = {"entries": entries} if r["op"] == "drain" else {"entry": entries[0] if entries else None}
    elif r["op"] == "close":
        answer = {"resume": ""}
    print(json.dumps({"id": r["id"], "outcome": "ok", **answer}), flush=True)
"""


class Workload(ProgramTest):
    def fuzz(self, how: str, flags: str, code: int = 0, **declared: Any) -> Any:
        self.write("store.py", STORE)
        self.write("hello", json.dumps(declared))
        shrinking = "" if "--shrink" in flags else FIND_ONLY
        return self.result(f"""fuzz 'exec:python3 store.py {how} "$(cat hello)"' --seed 1 {shrinking} {flags}""", code)

    def test_a_correct_store_holds_in_every_dimension(self) -> None:
        result = self.fuzz("right", "--runs 60")
        self.assertIn(" --vary keys,sizes,values,bursts,events", result["command"])
        self.assertEqual(result["guarantees"]["convergence"]["verdict"], "holds")
        self.assertNotIn("refused-values", [one["id"] for one in result["not_tested"]])

    def test_each_dimension_finds_its_bug(self) -> None:
        for how, others in (("collides", "sizes,values,bursts"), ("no-truncate", "keys,values,bursts"),
                            ("falsy", "keys,sizes,bursts"), ("latin-1", "keys,sizes,bursts"),
                            ("first-line", "keys,sizes,bursts"), ("backlog", "keys,sizes,values")):
            with self.subTest(how):
                # Only the shrunk run has no overlapping calls. A read that comes a moment earlier changes the count of unread writes.
                shrinks = how == "backlog"
                found = self.fuzz(how, "--runs 400" + shrinks * f" --shrink-runs 400 {UNTIMED}", 1)["violations"][0]
                self.sh(f"causalcheck replay {(found['shrunk'] if shrinks else found)['artifact']}", 1)
                self.fuzz(how, f"--runs 10 --vary {others}")

    def test_shrinking_keeps_only_the_value_that_matters(self) -> None:
        found = self.fuzz("falsy", "--runs 400 --shrink-runs 400", 1)["violations"][0]
        self.assertRegex(found["notes"][0], "the value of .* is the empty string")
        explained = self.sh(f"causalcheck explain {found['shrunk']['artifact']}", 1)
        self.assertRegex(explained, r"(?s)the whole run.*\* \w+ put\(k\d+, \w+\): acknowledged.* get\(k\d+\): nothing")
        self.assertNotRegex(explained.partition("fingerprint")[0], "publish|slot|durable log")
        calls = json.loads(self.read(f"{found['shrunk']['artifact']}/plan.json"))["script"]
        self.assertEqual([call.get("shape") for call in calls if call["call"] == "put"], ["empty"])
        self.sh(f"causalcheck replay {found['shrunk']['artifact']}", 1)

    def test_flags_fix_their_dimension_and_the_command_repeats_itself(self) -> None:
        command = self.fuzz("collides", "--runs 10 --topics 2 --events 30")["command"]
        self.assertIn("--events 30 --topics 2 --pipeline 1 --vary sizes,values,bursts", command)
        for first in command, self.fuzz("right", "--runs 3")["command"], self.fuzz("right", "--runs 3 --vary none")["command"]:
            self.assertEqual(self.result(first.removeprefix("causalcheck"))["command"], first)
        for flags in "--vary colours", "--vary keys --topics 2", "--vary events --events 9", "--vary all --every-interleaving":
            self.assertIn("--vary: ", self.sh(f"causalcheck fuzz memory {flags}", 3))

    def test_a_refused_value_is_a_limit_and_other_errors_are_not(self) -> None:
        limits = [one["text"] for one in self.fuzz("limited", "--runs 60")["not_tested"] if one["id"] == "refused-values"]
        self.assertEqual(len(limits), 2, limits)
        self.assertRegex(limits[0], "^empty values: a limit of the store.*does not fit")
        self.assertRegex(limits[1], r"^values of [5-9],\d{3} bytes or more: a limit of the store")
        self.assertIn("busy", self.fuzz("flaky", "--runs 10", 2)["why"])
        self.assertIn("--vary keys,bursts", self.fuzz("dies", "--runs 30", 2)["why"])

    def test_order_across_keys_decides_only_if_declared_or_asked_for(self) -> None:
        def scope(flags: str, **declared: Any) -> Any:
            self.fuzz("right", f"--runs 3 --history run.jsonl {flags}", **declared)
            return json.loads(self.read("run.jsonl").splitlines()[0])["backend"]["scope"]

        self.assertEqual([scope(""), scope("--topics 2"), scope("", scope="all")], ["topic", "all", "all"])

    def test_a_cache_may_forget_but_not_go_back(self) -> None:
        self.assertIn('keeps: "cache"', self.fuzz("evicts", "--runs 40", 1)["violations"][0]["notes"][-1])
        self.fuzz("evicts", "--runs 30", keeps="cache")
        self.fuzz("evicts", "--runs 30 --keeps cache --claim real-time,read-your-writes")
        found = self.fuzz("evicts-stale", "--runs 100", 1, keeps="cache")["violations"][0]
        self.sh(f"causalcheck check {found['artifact']}/history.jsonl", 1)
        self.fuzz("evicts", "--runs 3 --topics 8 --history run.jsonl", keeps="cache")
        self.sh("causalcheck check run.jsonl")
        self.sh("causalcheck check run.jsonl --keeps latest", 1)

    def test_clients_have_to_agree_in_the_end(self) -> None:
        flags = "--topics 1 --vary none --events 30"
        found = self.fuzz("never", f"{flags} --runs 20", 1, lag_ms=50)["violations"][0]
        self.assertEqual(found["guarantee"], "convergence")
        self.sh(f"causalcheck replay {found['artifact']} --times 1", 1)
        self.fuzz("never", "--vary keys --runs 8", waived=["convergence"])
        self.assertEqual(self.fuzz("slow", f"{flags} --runs 3")["guarantees"]["convergence"]["verdict"], "holds")

    def test_nobody_waits_once_they_agree(self) -> None:
        # A wait for the lag in each run would outlast the limit of `sh`.
        self.fuzz("right", "--runs 30 --events 20", lag_ms=60_000)
