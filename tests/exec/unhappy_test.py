"""Adapter programs that die, stay down, answer too much or give no verdict."""

import json
from typing import Any

from tests.program import FIND_ONLY, ProgramTest

# One log, served by two nodes. The first argument names what goes wrong.
STORE = """
import json, os, signal, sys, time
bug, logs, down, crashes, opens = sys.argv[1], {}, False, 0, 0
def answer(q):
    global down, crashes, opens
    op, log = q["op"], logs.setdefault(q.get("topic"), [])
    if op == "hello":
        powers = ["crash"] + ["reopen"] * bug.endswith("reopen")
        return {"protocol": 1, "slots": "contiguous", "deletes": "none", "powers": powers, "nodes": ["n1", "n2"], "failover_ms": 700}
    if op == "reset": logs.clear(); print("a new run", file=sys.stderr)
    if op == "crash": down, crashes = True, crashes + 1
    if op == "restart": down = False
    if bug == "exits-in-" + op: sys.exit("cannot replay the journal")
    if op == "open" and bug == "connects-late" and down: return {"outcome": "fail", "text": "down"}
    if op == "close": return {"resume": ""}
    if op not in ("commit", "poll", "drain"): return {}
    if bug == "exits-after-restart" and crashes and not down: sys.exit("cannot replay the journal")
    if down or (bug == "stays-down" and crashes): return {"outcome": "fail", "text": "down"}
    if bug == "unreadable" and op == "drain": return {"outcome": "fail", "text": "a\\u202eb\\u2066c\\x1b[2Jd"}
    if bug == "flaky" and op == "poll" and q["id"] % 2: return {"outcome": "fail", "text": "busy"}
    if bug == "starves" and op == "commit":
        harness = int(open("pid").read())
        os.kill(harness, signal.SIGSTOP)
        time.sleep(1)
        os.kill(harness, signal.SIGCONT)
        return {"outcome": "fail", "text": "too late"}
    if bug == "suspends" and op == "commit" and os.path.exists("pid"):
        harness = int(open("pid").read())
        os.remove("pid")
        os.kill(harness, signal.SIGSTOP)
        time.sleep(22)  # a call of doctor has 20 seconds
        os.kill(harness, signal.SIGCONT)
    if op == "commit":
        log.append({"payload": q["payload"], "slot": len(log)})
        return {"slot": len(log) - 1}
    if bug == "endless":
        while True: sys.stdout.write(" " * 2**20)
    return {"entries": log} if op == "drain" else {"entry": log[-1] if log else None}
waiting = []
for line in sys.stdin:
    waiting.insert(0, json.loads(line))
    for q in list(waiting):
        if bug == "connects-late" and q.get("client") == "C" and not crashes: continue
        waiting.remove(q)
        if bug == "hangs-in-restart" and q["op"] == "restart": sys.stdin.read()
        print(json.dumps({"id": q["id"], "outcome": "ok", **answer(q)}), flush=True)
"""
CRASHES = "--faults crash --long-faults none --runs 10"


class Unhappy(ProgramTest):
    def arguments(self, bug: str, flags: str) -> str:
        self.write("store.py", STORE)
        return f"fuzz 'exec:python3 -S store.py {bug}' --seed 1 --events 40 --vary none {FIND_ONLY} {flags}"

    def finding(self, bug: str, flags: str, text: str) -> Any:
        (found,) = self.result(self.arguments(bug, flags), 1)["violations"]
        self.assertEqual(found["guarantee"], "availability")
        self.assertRegex(json.dumps(found), text)
        return found

    def test_the_control_holds_and_saves_nothing(self) -> None:
        self.assertNotIn("unknown_artifacts", self.result(self.arguments("can-reopen", CRASHES)))
        self.assertFalse((self.folder / "causalcheck-out").exists())

    def test_an_exit_around_a_restart_breaks_availability(self) -> None:
        found = self.finding("exits-in-restart", CRASHES, "after a crash: the adapter ended with exit code 1.*the journal")
        self.sh(f"causalcheck replay {found['artifact']} --times 3", 1)
        self.finding("exits-after-restart", CRASHES, "answered no call after its restart.*the journal")
        self.finding("exits-in-reopen", "--runs 50", "after a clean shutdown.*the journal")

    def test_a_restart_without_an_answer_breaks_availability(self) -> None:
        fault = {"kind": "crash", "target": "leader", "after_events": 6, "length_ms": 50, "recovery_ms": 50}
        self.write("store.py", STORE)
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "events": 30, "faults": ["crash"],
                                            "backend": "exec:python3 -S store.py hangs-in-restart", "long_fault": fault}))
        said = self.sh("causalcheck replay plan.json --times 1 --call-timeout 1s", 1)
        self.assertRegex(said, "availability breaks.*did not open again after a crash")

    def test_a_store_that_stays_down_breaks_availability(self) -> None:
        self.finding("stays-down", CRASHES + " --call-timeout 300ms", "the store did not serve again.*a write failed: down")

    def test_a_client_waits_for_the_end_of_our_outage(self) -> None:
        result = self.result(self.arguments("connects-late", "--faults crash --long-faults all --call-timeout 1s"))
        self.assertGreater(result["long_faults"]["longest_ms"], 1000)

    def test_unknown_runs_are_kept_up_to_a_limit(self) -> None:
        said = self.sh("causalcheck " + self.arguments("unreadable", "--runs 7 --call-timeout 300ms"), 2)
        self.assertIn("a<U+202E>b<U+2066>c [2Jd", said)
        kept = [line.split()[-1] for line in said.splitlines() if line.startswith("  history and logs")]
        self.assertEqual(sorted(kept), sorted(str(one.relative_to(self.folder)) for one in self.folder.glob("*/unknown/*")))
        self.assertEqual(len(kept), 5)
        self.assertIn("a new run", self.read(f"{kept[0]}/servers/adapter.log"))
        self.sh(f"causalcheck check {kept[0]}/history.jsonl", 2)
        self.sh(f"causalcheck replay {kept[0]} --times 1 --call-timeout 300ms", 2)

    def test_a_campaign_without_a_verdict_keeps_its_last_run(self) -> None:
        for arguments in (self.arguments("flaky", "--runs 2"), "fuzz memory --seed 1 --runs 2 --clients 1"):
            (kept,) = self.result(arguments, 2)["unknown_artifacts"]
            self.assertEqual(json.loads(self.read(f"{kept}/plan.json"))["seed"], 2)

    def test_a_response_has_a_size_limit(self) -> None:
        self.assertIn("longer than 64 MiB", self.sh("causalcheck " + self.arguments("endless", ""), 4))

    def test_doctor_repeats_a_check_during_which_it_was_suspended(self) -> None:
        self.write("store.py", STORE)
        self.sh("echo $$ >pid; exec causalcheck doctor 'exec:python3 -S store.py suspends' --check reset-isolates")
        self.assertFalse((self.folder / "pid").exists())

    def test_doctor_accuses_nobody_if_it_was_suspended_each_time(self) -> None:
        self.write("store.py", STORE)
        said = self.sh("echo $$ >pid; exec causalcheck doctor 'exec:python3 -S store.py starves' --check reset-isolates", 2)
        self.assertIn("suspended or starved in each of 10 tries", said)
