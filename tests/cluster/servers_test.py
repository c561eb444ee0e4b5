"""Tables on real servers: one node, shutdowns, slow disks, cut requests, old clusters, and the wait for a replay."""

import json
import signal

from tests.cluster.toy import TOY, ClusterTest
from tests.program import FIND_ONLY, UNTIMED


class ServerTest(ClusterTest):
    def table(self, **members) -> str:
        return self.toy(**{"nodes": 1, "adapter": TOY["adapter"].replace("toy_adapter", "toy_table"), **members})

    def plan_of(self, result: dict) -> dict:
        return json.loads(self.read(result["violations"][0]["artifact"] + "/plan.json"))


class OneNode(ServerTest):
    def test_it_gets_every_fault_by_default(self) -> None:
        self.needs_namespaces()
        flags = f"{self.table()} --seed 2 --vary keys {FIND_ONLY}"
        result = self.result(f"fuzz {flags} --runs 2")
        self.assertEqual({kind for kind, tally in result["faults"].items() if tally["hit"]},
                         {"pause", "crash", "power-loss", "io-error", "shutdown", "slow-disk", "delay", "reset", "truncate"})
        self.assertFalse({"failovers", "adapter-retries"} & {one["id"] for one in result["not_tested"]})
        self.assertRegex(self.sh(f"causalcheck fuzz {flags} --runs 20 --env VERSION=forgets", 1), r"breaks\n.*\n +long faults +\d")

    def test_a_power_loss_says_what_it_took_and_the_shrunk_run_has_logs(self) -> None:
        flags = f"--env TOY=no-fsync --faults power-loss --seed 1 --vary none --runs 50 {UNTIMED} --shrink-runs 12"
        (found,) = self.result(f"fuzz {self.table()} {flags}", 1)["violations"]
        artifact = found["artifact"]
        self.assertLessEqual(found["shrunk"]["calls"], 3)
        self.assertRegex(self.read(f"{artifact}/history.jsonl"), "n1: .*bytes of log")
        self.assertNotIn("session token", self.read(f"{artifact}/report.txt"))
        self.assertIn("n1 runs as user", self.read(f"{artifact}/shrunk/servers/n1.log"))

    def test_the_whole_run_is_not_repeated_once_the_time_for_shrinking_is_used(self) -> None:
        flags = "--env VERSION=forgets --faults crash --seed 1 --vary none --runs 20 --shrink-time 1ms --confirm-time 0"
        said = self.sh(f"causalcheck fuzz {self.table()} {flags}", 1)
        # One guess may have begun. It has at most 32 writes and the read.
        self.assertRegex(said, r"was not shrunk: no smaller run failed in time|shrunk from \d{3} calls to ([12]?\d|3[0-3]) ")

    def test_shrinking_names_the_limit_that_it_reached(self) -> None:
        # The bug is gone once the failure has been saved.
        table = self.table(start=f"[ -e {self.folder}/out/*/plan.json ] || export VERSION=forgets; {TOY['start']}")
        flags = "--faults crash --seed 1 --vary none --runs 20 --out out --shrink-time 1h --shrink-runs 1 --confirm-time 0"
        self.assertIn("was not shrunk: no smaller run failed within --shrink-runs\n", self.sh(f"causalcheck fuzz {table} {flags}", 1))

    def test_a_run_with_a_wrong_result_and_a_lost_node_is_filed_as_it_is_printed(self) -> None:
        flags = f"--env VERSION=forgets --env TOY=locks-after-a-miss --faults crash --vary none --runs 20 {FIND_ONLY}"
        results = (self.result(f"fuzz {self.table()} {flags} --seed {seed}", 1) for seed in range(1, 400, 20))
        result = next(one for one in results
                      if {name for name, tally in one["guarantees"].items() if tally["verdict"] == "breaks"} == {"availability", "model"})
        (found,) = result["violations"]
        self.assertEqual(found["guarantee"], "model")
        self.assertIn(f"fingerprint {found['fingerprint']}", found["counterexample"])


class Faults(ServerTest):
    def test_only_a_shutdown_runs_the_code_of_a_shutdown(self) -> None:
        flags = f"--env TOY=compacts-at-exit --seed 2 --vary keys {FIND_ONLY}"
        self.result(f"fuzz {self.table()} {flags} --faults crash,power-loss --runs 1")
        self.assertIn("shutdown of n1", self.sh(f"causalcheck fuzz {self.table()} {flags} --faults shutdown --runs 20", 1))
        self.result(f"fuzz {self.table(upgrade=TOY['start'])} {flags} --faults upgrade --runs 20", 1)

    def test_nodes_are_shut_down_one_after_another(self) -> None:
        toy = self.table(nodes=3, start="trap 'echo {name} down >>steps' TERM; echo {name} up >>steps; " + TOY["start"] + " & wait")
        fault = {"kind": "shutdown", "target": "all", "length_ms": 10, "recovery_ms": 10, "in_sequence": True}
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": toy, "faults": ["shutdown"], "long_fault": fault,
                                            "script": [{"invoke": "put", "args": ["a", "v1"]}, {"invoke": "get", "args": ["a"]}]}))
        self.sh("causalcheck replay plan.json --times 1")
        # The probe has started and stopped the three nodes once before.
        self.assertEqual(self.read("steps").splitlines()[9:], [f"n{node} {step}" for node in (1, 2, 3) for step in ("down", "up")])

    def test_a_node_that_ignores_sigterm_is_not_killed_unless_crashes_are_asked_for(self) -> None:
        flags = f"--env TOY=ignores-sigterm --env VERSION=forgets --faults shutdown --seed 2 --runs 1 --vary none {FIND_ONLY}"
        self.assertIn("did not exit within 3 s of SIGTERM", self.sh(f"causalcheck fuzz {self.table(start_timeout='3s')} {flags}", 4))

    def test_a_kill_on_a_slow_disk_falls_between_a_reply_and_its_write(self) -> None:
        flags = f"{self.table()} --faults slow-disk,crash --seed 2 --vary none {FIND_ONLY}"
        self.result(f"fuzz {flags} --runs 2")
        found = self.result(f"fuzz {flags} --runs 150 --env TOY=replies-when-slow", 1)["violations"][0]
        self.sh(f"causalcheck replay {found['artifact']} --env TOY=replies-when-slow --times 1 || test $? -le 2")  # the timing may differ, but the file has to open

    def test_an_upload_is_cut_midway(self) -> None:
        self.needs_namespaces()
        flags = f"{self.table()} --seed 1 --vary keys,values {FIND_ONLY}"
        self.result(f"fuzz {flags} --faults delay,reset,truncate,drop-request,drop-answer --runs 15")
        self.result(f"fuzz {flags} --env TOY=keeps-partial-upload --faults drop-request,drop-answer --runs 5")
        self.assertIn("truncate of a connection", self.sh(f"causalcheck fuzz {flags} --env TOY=keeps-partial-upload --faults truncate --runs 500", 1))


class Age(ServerTest):
    def test_thousands_of_writes_are_made_while_a_node_is_away(self) -> None:
        result = self.result(f"fuzz {self.table(nodes=2)} --env TOY=fills-up --faults pause --seed 2 --runs 20 {FIND_ONLY}", 1)
        plan = self.plan_of(result)
        bulk = [call for call in plan["script"] if call.get("bulk")]
        self.assertGreater(len(bulk), 500)
        self.assertEqual({call["due_ms"] for call in bulk}, {2})

    def test_the_summary_counts_bulk_writes_that_were_too_slow(self) -> None:
        result = self.result(f"fuzz {self.table()} --env TOY=slow-writes --faults crash --seed 2 --runs 1 {FIND_ONLY}")
        self.assertRegex(json.dumps(result["not_tested"]), r"all of the bulk writes: a run made only [\d,]+ of [\d,]+ in their time")

    def test_unanswered_writes_cost_no_cluster_and_some_clients_only_read(self) -> None:
        flags = f"--env WHOLE=1 --faults crash --seed 1 --vary keys {FIND_ONLY}"
        self.result(f"fuzz {self.table(nodes=2, setup='echo {name} >>set-up')} {flags} --runs 4")
        self.assertEqual(self.read("set-up").split(), ["n1", "n2"])
        plans = (self.plan_of(self.result(f"fuzz {self.table(nodes=2)} {flags.replace('seed 1', f'seed {seed}')} --runs 20 --env VERSION=forgets", 1))
                 for seed in range(1, 20))
        self.assertTrue(any({call["invoke"] for call in plan["script"] if call.get("client") == "D"} == {"get"} for plan in plans))


class Overlap(ServerTest):
    def test_calls_overlap_at_a_weak_level(self) -> None:
        flags = f"{self.table()} --env LEVEL=causal --env WHOLE=1 --env THREADS=1 --faults pause --seed 1 --vary keys {FIND_ONLY}"
        self.assertNotIn("no two calls overlapped", self.sh(f"causalcheck fuzz {flags} --runs 2"))
        self.sh(f"causalcheck fuzz {flags} --env TOY=shares-request --runs 10", 1)


class Waiting(ServerTest):
    def test_a_replay_shows_progress_and_ctrl_c_prints_its_tally(self) -> None:
        result = self.result(f"fuzz {self.table()} --env VERSION=forgets --faults crash --seed 1 --runs 20 --vary none {FIND_ONLY}", 1)
        replay = self.start(f"causalcheck replay {result['violations'][0]['artifact']} --env VERSION=forgets --times 1000")
        self.wait_until(lambda: " of 1000, " in self.read("said") and " 0 failed so far" not in self.read("said").splitlines()[-1])
        replay.send_signal(signal.SIGINT)
        self.wait_until(lambda: replay.poll() is not None)
        self.assertRegex(self.read("said"), r"same violation \(\d+ of \d+\).*interrupted by SIGINT")
