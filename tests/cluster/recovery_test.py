"""A cluster that does not serve after its faults, and clients that connect during one."""

import concurrent.futures
import json
import os
import signal
from typing import Any

from tests.cluster.toy import QUICK, TOY, ClusterTest


class Recovery(ClusterTest):
    def plan(self, backend: str, length_ms: int = 200) -> None:
        fault = {"kind": "crash", "target": "leader", "after_events": 6, "length_ms": length_ms, "recovery_ms": 100}
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": backend, "events": 30,
                                            "faults": ["crash"], "long_fault": fault}))

    def test_who_is_blamed(self) -> None:
        # Each of these mostly waits, so they run together.
        def run(bug: str) -> Any:
            limits = "--call-timeout 5s" if bug == "loads" else "--call-timeout 1s --stall-timeout 2s"
            command = f"causalcheck replay plan.json --times 1 {limits} --json >{bug}.json 2>{bug}.log || true"
            self.sh(command, TOY=bug)
            return json.loads(self.read(f"{bug}.json"))

        self.plan(self.toy(nodes=2, start_timeout="6s"))
        expected = {
            "loads": ("holds", ""),
            "refuses": ("breaks", "the cluster did not serve again within 6 s"),
            "never-listens": ("breaks", "a node did not start again: n1 did not listen"),
            "never-reconnects": ("unknown", "make the adapter reconnect"),
        }
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for (bug, (verdict, text)), result in zip(expected.items(), pool.map(run, expected), strict=True):
                with self.subTest(bug):
                    self.assertEqual(result.get("verdict"), verdict, result)
                    self.assertIn(text, json.dumps(result))

    def test_a_starved_node_is_not_blamed(self) -> None:
        # After its restart, the node is eight loops on one processor.
        loops = f"taskset -pc {min(os.sched_getaffinity(0))} $$; for _ in $(seq 8); do while :; do :; done & done; wait"
        crowd = "if ! mkdir {data}/once; then " + loops + "; fi; "
        self.needs(os.path.exists("/proc/self/schedstat"), "schedstat")
        self.plan(self.toy(nodes=1, start=crowd + TOY["start"], start_timeout="3s"))
        self.assertIn("node n1 hardly got a processor", self.sh("causalcheck replay plan.json --times 1", 2))

    def test_a_node_that_exits_after_it_has_opened_its_port(self) -> None:
        self.plan(self.toy(nodes=2))
        replay = "causalcheck replay plan.json --env TOY=exits-later --times"
        self.assertIn("ended with exit code 3", self.sh(f"{replay} 1", 1, CODE="3"))
        self.sh(f"{replay} 2 --stall-timeout 4s", 2, CODE="137")  # as a shell reports SIGKILL
        # A server also exits with 0 when its user stops it.
        self.sh(f"{replay} 1", 2, CODE="0")
        self.assertIn("ended with exit code 0", self.sh(f"{replay} 2", 1, CODE="0"))

    def test_a_node_that_no_fault_has_hit_may_not_exit_either(self) -> None:
        first = "mkdir {data}/once || touch restarted; " + TOY["start"]
        second = TOY["start"] + " & until [ -e restarted ]; do sleep 0.02; done; echo 'lost its peer'; touch gone; exit 3"
        adapter = TOY["adapter"].replace("toy_adapter.py", "-c 'import patient, toy_adapter'")
        self.write("patient.py", "import os, sys, time\ndef wait(event, _):\n    while event == 'socket.connect' and os.path.exists('restarted') "
                                 "and not os.path.exists('gone'):\n        time.sleep(0.02)\nsys.addaudithook(wait)")
        self.plan(self.toy(nodes=2, start=[first, second], adapter=adapter))
        said = self.sh("causalcheck replay plan.json --times 1", 1)
        self.assertIn("node n2 went down after a fault, and ended with exit code 3: lost its peer", said)

    def test_ctrl_c_ends_the_wait_for_a_node_and_blames_nobody(self) -> None:
        start = "if [ -e {data}/ran ]; then touch waits; exec sleep 3000; fi; touch {data}/ran; " + TOY["start"]
        fuzz = self.start(f"causalcheck fuzz {self.toy(nodes=1, start=start, start_timeout='10m')} --faults crash --seed 1 --runs 9 {QUICK}")
        self.wait_until((self.folder / "waits").exists)
        fuzz.send_signal(signal.SIGINT)
        self.wait_until(lambda: fuzz.poll() is not None)
        self.assertEqual(fuzz.returncode, 130, self.read("said"))

    def test_a_replay_leaves_out_the_errors_that_faults_cause(self) -> None:
        self.plan(self.toy(nodes=2, adapter=TOY["adapter"].replace("toy_adapter.py", "-c 'import noisy, toy_adapter'")))
        self.write("noisy.py", "import socket, sys\nsys.addaudithook(lambda event, _: event == 'socket.connect' and print('connects', file=sys.stderr))")
        said = self.sh("causalcheck replay plan.json --times 1")
        self.assertEqual(("connects" in said, "--verbose prints them" in said), (False, True), said)
        self.assertIn("connects", self.sh("causalcheck replay plan.json --times 1 --verbose"))

    def test_a_sanitizer_report_of_a_node_is_a_finding(self) -> None:
        toy = self.toy(nodes=1, start="echo 'db.c:3:9: runtime error: division by zero'; " + TOY["start"])
        said = self.sh(f"causalcheck fuzz {toy} --faults none --seed 1 --runs 1 --events 10 {QUICK}", 1)
        self.assertIn("on n1, db.c:3:9: runtime error", said)

    def test_a_cluster_that_takes_no_writes_is_saved_and_fails_again(self) -> None:
        toy = self.toy(nodes=1, start_timeout="4s")
        flags = f"--faults crash --seed 1 --runs 20 --events 30 --call-timeout 500ms {QUICK}"
        (found,) = self.result(f"fuzz {toy} --env TOY=read-only {flags}", 1)["violations"]
        self.assertEqual(found["guarantee"], "availability")
        self.assertIn("n1 runs as user", self.read(found["artifact"] + "/servers/n1.log"))
        self.assertIn("a write failed", self.sh(f"causalcheck check {found['artifact']}/history.jsonl", 1))
