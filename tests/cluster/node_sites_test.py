"""Crashes, power losses and I/O errors reach each site of a server's file calls, in real and in virtual time."""

import json
import shutil

from tests.cluster.toy import HERE, VirtualTimeTest
from tests.program import FIND_ONLY, UNTIMED


class Sites(VirtualTimeTest):
    def setUp(self):
        super().setUp()
        shutil.copy(HERE / "toy_engine.py", self.folder)
        self.env["COMPACTS"] = "1"

    def engine(self, **members):
        return self.table(**{"start": "python3 -S toy_engine.py {ip} {port} {data}", "init": "true", "simulate": False, **members})

    def sweep(self, bug, faults, code, flags=FIND_ONLY, **members):
        return self.result(f"fuzz {self.engine(**members)} --kind sweep --seed 1 --vary keys --faults {faults} --env TOY={bug} {flags}", code)

    def found(self, bug, faults, **members):
        violation = self.sweep(bug, faults, 1, **members)["violations"][0]
        return (self.folder / violation["artifact"] / "history.jsonl").read_text() + violation["sentence"]

    def test_a_correct_server_holds_with_each_fault_at_each_site(self):
        for faults, simulate in ("crash,power-loss,shutdown", False), ("io-error", True):
            with self.subTest(faults):
                result = self.sweep("none", faults, 0, simulate=simulate)
                for fault in set(faults.split(",")) - {"shutdown"}:
                    sites = result["faults_at_site"][fault]
                    self.assertLessEqual({"serving: fsync of log", "serving: write of *.new", "maintain: write of *.new", "recovery: fsync of *.new",
                                          "recovery: read of log" if fault == "io-error" else "shutdown: write of *.new"}, set(sites))
                    self.assertEqual([site for site, hits in sites.items() if hits == 0], [])

    def test_a_kill_in_a_recovery(self):
        self.assertIn("first a kill and a restart", self.found("recovery-empties-log-first", "crash,slow-disk", simulate=True))

    def test_a_kill_in_a_shutdown(self):
        self.assertIn("first SIGTERM", self.found("exit-empties-log-first", "crash,slow-disk,shutdown"))

    def test_a_kill_in_rare_work(self):
        self.found("full-empties-log-first", "crash,slow-disk")

    def test_an_error_in_rare_work(self):
        self.assertIn("fsync of snapshot.new failed", self.found("full-sync", "io-error"))

    def test_an_error_in_a_read_of_the_recovery(self):
        self.assertRegex(self.found("log-read", "io-error"), "of log failed")

    def test_acknowledged_data_have_to_be_readable_after_a_restart(self):
        said = self.found("maintain-write", "io-error", simulate=True)
        self.assertIn("write of snapshot.new", said)
        self.assertIn("after the last fault has ended, get(", said)

    def test_a_failure_at_a_site_shrinks_to_one_fault_and_replays(self):
        violation = self.sweep("log-write", "io-error", 1, f"{UNTIMED} --shrink-runs 30 --confirm-time 0", simulate=True)["violations"][0]
        self.assertEqual(violation["shrunk"]["faults"], 1)
        self.assertIn("write of log", self.sh(f"causalcheck replay {violation['shrunk']['artifact']} --times 1 --env TOY=log-write", 1))

    def test_a_default_budget_goes_on_for_the_sites_and_a_count_names_the_rest(self):
        fuzz = f"fuzz {self.engine()} --seed 1 --vary keys --events 240 --faults power-loss,shutdown --jobs 1 {FIND_ONLY}"
        self.assertNotIn(0, self.result(f"{fuzz} --time 1s --max-time 1h")["faults_at_site"]["power-loss"].values())
        counted = self.result(f"{fuzz} --runs 8")
        self.assertNotIn(0, [hits for site, hits in counted["faults_at_site"]["power-loss"].items() if site.startswith("recovery")])
        self.assertEqual([line.get("gaps", []) for line in counted["not_tested"] if line["id"] == "sites"], [[]])

    def test_an_aim_needs_a_known_phase_and_a_call(self):
        for aim in {"phase": "serving"}, {"phase": "lunch", "call": "write of log"}:
            fault = {"kind": "crash", "target": "all", "aim": aim}
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": self.engine(), "long_fault": fault}))
            self.assertIn("both a phase and a call", self.sh("causalcheck replay plan.json", 3))
