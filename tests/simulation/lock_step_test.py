"""The parts of docs/spec/lock-step-protocol.md that the libraries do not use, with a program that speaks it by hand."""

from tests.simulation.simulation_case import SimulationCase

# Every request waits at one gate. A strand is always ready, and its gate is withdrawn and replaced at each step.
PROGRAM = """
import itertools, json, sys, time
how, ids = sys.argv[1], itertools.count(1)

def perform(r):
    if r["op"] == "commit": values[r["topic"]] = {"payload": r["payload"]}
    entry = values.get(r.get("topic"))
    return {"id": r["id"], "outcome": "ok", "entry": entry, "entries": [entry] if entry else []}

for line in sys.stdin:
    step, report = json.loads(line), {"gates": []}
    if step.get("op") == "shutdown": break
    if step.get("op") == "hello":
        lock_step = {"version": 1, "step_us": 1, "max_wait_us": 50}
        print(json.dumps({"id": step["id"], "outcome": "ok", "protocol": 1, "deletes": "none", "lock_step": lock_step}), flush=True)
        continue
    if "seed" in step: values, waiting, spinner, seed = {}, {}, None, step["seed"]
    if "request" in step:
        waiting[gate := next(ids)] = step["request"]
        report["gates"].append({"id": gate, "request": step["request"]["id"], "text": f"seed {seed}"})
    elif step["open"] in waiting:
        print(json.dumps(perform(waiting.pop(step["open"]))))
    report["closed"] = [spinner] if spinner else []
    report["gates"].append({"id": (spinner := next(ids)), "strand": "spinner", "text": "spins"})
    if values and how == "lost": report["lost"] = "thread 1 waits in system call 7"
    if values and how == "malformed": report["gates"].append({"id": "one"})
    if values and how == "exits": sys.exit(7)
    print(json.dumps(report), flush=True)
"""


class LockStep(SimulationCase):
    def setUp(self) -> None:
        super().setUp()
        self.write("program.py", PROGRAM)

    def test_a_strand_that_is_always_ready_starves_nobody(self) -> None:
        self.holds("python3 program.py plain", "--runs 4 --events 8 --vary none --strategy priorities")
        self.result("fuzz 'exec:python3 program.py plain' --seed 77 --events 8 --vary none --history first.jsonl")
        steps = "\n".join(self.result("replay first.jsonl --debug")["steps"])
        self.assertIn("seed 77", steps)
        self.assertRegex(steps, r"spinner +spins")

    def test_lost_control_is_unknown(self) -> None:
        result = self.result("fuzz 'exec:python3 program.py lost' --seed 1 --runs 2", 2)
        self.assertIn("2 of 2 runs", result["why"])
        self.assertIn("lost control: thread 1 waits in system call 7", result["why"])

    def test_an_exit_is_unknown(self) -> None:
        self.assertIn("exit code 7", self.result("fuzz 'exec:python3 program.py exits' --seed 1 --runs 2", 2)["why"])

    def test_a_malformed_report_is_shown(self) -> None:
        self.assertIn('{"id": "one"}', self.sh("causalcheck fuzz 'exec:python3 program.py malformed' --seed 1", 4))

    def test_flags_that_cannot_apply_are_refused(self) -> None:
        said = self.sh("causalcheck fuzz 'exec:python3 program.py plain' --faults drop-answer", 3)
        self.assertIn("no storage call", said)
        self.sh("causalcheck fuzz memory --seed 1 --history first.jsonl || test $? = 2")
        self.assertIn("--debug applies only", self.sh("causalcheck replay first.jsonl --debug", 3))
