"""Crashes and power losses of a server that come before a chosen file call."""

import json

from tests.cluster.toy import VirtualTimeTest
from tests.program import FIND_ONLY, UNTIMED

SCRIPT = [{"invoke": "put", "args": ["a", "v1"]}, {"invoke": "maintain", "due_ms": 1},
          {"invoke": "get", "args": ["a"], "due_ms": 1, "due_fault": 1}]


class AimedKills(VirtualTimeTest):
    def setUp(self) -> None:
        super().setUp()
        self.env["COMPACTS"] = "1"

    def replay(self, bug: str, kind: str, aim: dict[str, object], code: int, **members: object) -> str:
        fault = {"kind": kind, "target": "all", "length_ms": 10, "recovery_ms": 10, "in_sequence": True, "aim": aim}
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": self.table(**members),
                                            "faults": [kind], "long_fault": fault, "script": SCRIPT}))
        return self.sh(f"TOY={bug} causalcheck replay plan.json --times 1", code)

    def test_a_plan_names_the_file_call_in_real_and_in_virtual_time(self) -> None:
        for simulate in False, True:
            with self.subTest(simulate=simulate):
                said = self.replay("removes-log-first", "crash", {"from": "rename", "calls": 1}, 1, simulate=simulate)
                self.assertRegex(said, "n1 was killed before rename\\w* to log")
                self.replay("removes-log-first", "crash", {"from": "rename", "calls": 2}, 0, simulate=simulate)
                said = self.replay("compacts-in-place", "crash", {"from": "creation", "calls": 1}, 1, simulate=simulate)
                self.assertIn("n1 was killed before write of log", said)

    def test_a_correct_server_survives_a_power_loss_before_each_call_and_after_the_last(self) -> None:
        for calls in range(6):
            with self.subTest(calls):
                self.replay("none", "power-loss", {"from": "trigger", "calls": calls}, 0)

    def test_only_a_kill_has_an_aim(self) -> None:
        self.assertIn("only a crash or a power-loss", self.replay("none", "shutdown", {"calls": 1}, 3))
        self.assertIn("trigger", self.replay("none", "crash", {"from": "sync"}, 3))

    def test_a_campaign_finds_a_gap_in_a_compaction_and_shrinks_it(self) -> None:
        fuzz = f"fuzz {self.table()} --vary keys --events 240 --faults crash,power-loss --seed 1 --runs"
        self.result(f"{fuzz} 4 {FIND_ONLY}")
        self.result(f"{fuzz} 60 --env TOY=compacts-in-place {FIND_ONLY}", 1)
        found = self.result(f"{fuzz} 60 --env TOY=removes-log-first {UNTIMED} --shrink-runs 30 --confirm-time 0", 1)["violations"][0]
        self.assertLessEqual(found["shrunk"]["calls"], 12)
        self.assertEqual(found["shrunk"]["faults"], 1)
