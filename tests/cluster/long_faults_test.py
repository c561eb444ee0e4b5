"""Faults that outlast an election, and the check of each replica, on adapter programs."""

import json
import shutil
from typing import Any

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# Three replicas in one process. A leader that is away for 100 ms is replaced. The first argument names a bug.
STORE = """
import json, sys, time
import causalcheck
bug, shape, declared = sys.argv[1], sys.argv[2], json.load(open("declared"))
NODES = ["n1", "n2", "n3"]

class Replicas:
    def __init__(self):
        self.logs, self.leader, self.away, self.since, self.written, self.failovers = {}, "n1", None, 0, 0, 0
    def leave(self, node):
        self.away, self.since, self.written = node, time.monotonic(), 0
    def come_back(self, node):
        self.elect()
        if node != self.leader and self.written: print(self.written, file=open("written", "a"))
        self.away = None
    crash = pause = cut = leave
    restart = resume = heal = come_back
    def elect(self):
        if self.away == self.leader and time.monotonic() > self.since + 0.1 and bug != "no-elections":
            self.leader = NODES[NODES.index(self.leader) - 1]
            if bug == "rolls-back":
                for log in self.logs.values(): del log[-2:]
    def find_leader(self):
        return "somebody" if bug == "wrong-name" else self.leader
    def append(self, topic, message):
        self.elect()
        if self.away == self.leader: raise causalcheck.Rejected("no leader")
        self.written += 1
        self.logs.setdefault(topic, []).append(message)
        self.last_write = time.monotonic()
        return len(self.logs[topic]) - 1
    def at(self, node, topic):
        log = self.logs.get(topic, [])
        if node != "n3" or not log: return log
        if bug == "slow" and time.monotonic() < self.last_write + 0.1: return log[:1]
        return {"empty": [], "behind": log[:1], "hole": log[:1] + log[2:]}.get(bug, log)

class Log(Replicas):
    commit, read_at = Replicas.append, Replicas.at
    def read(self, topic): return self.at("n1", topic)

class Keys(Replicas):
    put = Replicas.append
    def get(self, key): return self.get_at("n1", key)
    def get_at(self, node, key): return (self.at(node, key) or [None])[-1]

store = Keys() if shape == "keys" else Log()
if bug == "blind": store.read_at = store.find_leader = None
causalcheck.serve(store, nodes=NODES, failover_ms=150, **({"slots": "none"} if shape == "feed" else {}), **declared)
"""

NODE_STORE = """
const logs = {}, asked = require('node:fs').openSync('asked', 'a');
const note = (op) => (node) => require('node:fs').writeSync(asked, `${op} ${node}\\n`);
require(process.argv[2]).serve({
  commit: (topic, message) => (logs[topic] ??= []).push(message) - 1,
  read: (topic) => logs[topic] ?? [],
  readAt: (node, topic) => (node === process.argv[3] ? [] : logs[topic] ?? []),
  findLeader: () => 'b',
  pause: note('pause'), resume: note('resume'), cut: note('cut'), heal: note('heal'),
}, {nodes: ['a', 'b'], failover_ms: 20, lag_ms: 50});
"""


class StoreTest(ProgramTest):
    def command(self, bug: str, flags: str, shape: str = "log", **declared: Any) -> str:
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")
        self.write("store.py", STORE)
        self.write("declared", json.dumps(declared))
        shrinking = "" if "--shrink" in flags else FIND_ONLY
        return f"fuzz 'exec:python3 -B store.py {bug} {shape}' --seed 1 --vary none {shrinking} {flags}"


class LongFaults(StoreTest):
    def test_a_correct_store_holds_and_is_used_during_the_failover(self) -> None:
        result = self.result(self.command("none", "--faults partition,pause,crash --long-faults all --runs 6"))
        tally = result["long_faults"]
        self.assertEqual((tally["count"], tally["leader_known"]), (6, 6))
        self.assertEqual(tally["leader_changes"], tally["at_leader"])
        self.assertGreater(tally["leader_changes"], 0)
        self.assertGreaterEqual(tally["longest_ms"], 225)
        self.assertTrue(self.read("written"), "nothing was written while a node was away")
        self.assertNotIn("failovers", [one["id"] for one in result["not_tested"]])

    def test_a_loss_at_failover_is_found_by_default_and_replays(self) -> None:
        result = self.result(self.command("rolls-back", "--faults pause --runs 64 --shrink-runs 10"), 1)
        artifact = result["violations"][0]["artifact"]
        plan = json.loads(self.read(f"{artifact}/plan.json"))
        self.assertEqual((plan["long_fault"]["kind"], plan["long_fault"]["target"]), ("pause", "leader"))
        self.assertTrue(any(call.get("due_ms", 0) > 100 for call in plan["script"]))
        self.sh(f"causalcheck replay {artifact} --times 2", 1)
        self.assertRegex(self.read(f"{artifact}/report.txt"), r"pause of (n.) .*: for [0-9.]+ s, when \1 was the leader")

    def test_the_summary_says_when_no_failover_was_tested(self) -> None:
        for bug, flags, expected in (
            ("none", "--long-faults none", "no fault of a node outlasted an election"),
            ("no-elections", "--long-faults all", "(?s)the leader never changed. If.*no leader change"),
            ("blind", "--long-faults all", "(?s)the nodes were not compared.*no leader was known"),
        ):
            with self.subTest(bug):
                self.assertRegex(self.sh("causalcheck " + self.command(bug, f"--faults pause --runs 3 --verbose {flags}")), expected)

    def test_what_cannot_apply_is_refused(self) -> None:
        self.assertIn("need several nodes", self.sh("causalcheck fuzz memory --faults pause --long-faults all", 3))
        self.assertIn("use none, some or all", self.sh("causalcheck fuzz memory --long-faults 3s", 3))
        self.assertIn("--faults has to name one of", self.sh("causalcheck " + self.command("none", "--long-faults all"), 3))
        said = self.sh("causalcheck " + self.command("wrong-name", "--faults pause --long-faults all"), 4)
        self.assertIn("'somebody' as leader, which is not one of its nodes: n1, n2, n3", said)

    def test_the_node_library(self) -> None:
        self.needs(shutil.which("node"), "node")
        self.write("store.js", NODE_STORE)
        fuzz = f"causalcheck fuzz 'exec:node store.js {SOURCE}/libraries/node/causalcheck.js %s' --seed 1 {FIND_ONLY}"
        self.sh(fuzz % "none" + " --faults pause,partition --long-faults all --runs 8")
        self.assertLessEqual({"pause b", "resume b", "cut b", "heal b"}, set(self.read("asked").splitlines()))
        self.assertIn("node b lacks the acknowledged", self.sh(fuzz % "b", 1))

    def test_built_in_servers_fail_over(self) -> None:
        self.needs(shutil.which("etcd") and shutil.which("redis-server"), "etcd or redis-server")
        flags = f"--long-faults all --seed 1 {FIND_ONLY}"
        self.assertGreater(self.result(f"fuzz etcd --faults crash --runs 2 {flags}")["long_faults"]["leader_changes"], 0)
        lossy = self.result(f"fuzz 'redis?replicas=1&failover=promote&lag=20' --faults crash --runs 100 {flags}", 1)
        self.assertGreater(lossy["long_faults"]["leader_changes"], 0)


class Replicas(StoreTest):
    def test_a_replica_that_lacks_a_write_is_named(self) -> None:
        for bug, shape, expected in (
            ("empty", "log", "node n3 lacks the acknowledged"),
            ("behind", "log", "node n3 lacks the acknowledged"),
            ("hole", "feed", "node n3 lacks the acknowledged"),
            ("behind", "keys", "for node n3"),
        ):
            with self.subTest(bug=bug, shape=shape):
                said = self.sh("causalcheck " + self.command(bug, "--events 30", shape, lag_ms=20), 1)
                self.assertRegex(said, "convergence +breaks")
                self.assertIn(expected, said)
                self.assertIn('declare replicas: "partial"', said)

    def test_partial_replicas_hold_also_in_the_saved_history(self) -> None:
        for shape in ("log", "feed", "keys"):
            with self.subTest(shape):
                self.result(self.command("empty", "--runs 2 --history history.jsonl", shape, replicas="partial"))
                self.sh("causalcheck check history.jsonl")
                self.sh("""sed -i 's/,"replicas":"partial"//' history.jsonl; causalcheck check history.jsonl""", 1)

    def test_a_slow_replica_is_waited_for(self) -> None:
        for shape in ("log", "feed", "keys"):
            with self.subTest(shape):
                said = self.sh("causalcheck " + self.command("slow", "--runs 2 --verbose", shape))
                self.assertRegex(said, "convergence +holds")
