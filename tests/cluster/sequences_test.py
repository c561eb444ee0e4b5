"""Sequences of long faults on a cluster file: old data, overlaps, failing disks, changing members, roles and users."""

import json
import os
import shutil
from xml.etree import ElementTree

from tests.cluster.toy import QUICK, TOY, ClusterTest
from tests.program import FIND_ONLY, SOURCE, UNTIMED


class Sequences(ClusterTest):
    def test_old_keys_are_read_after_later_faults(self) -> None:
        flags = f"{self.toy(nodes=2)} --faults crash --seed 1 --vary keys"
        self.result(f"fuzz {flags} --runs 1")
        result = self.result(f"fuzz {flags} --env TOY=empties-log --runs 50 {UNTIMED} --shrink-runs 24 --confirm-time 0", 1)
        plan = json.loads(self.read(result["violations"][0]["artifact"] + "/plan.json"))
        self.assertTrue(plan["later_faults"])
        picture = ElementTree.fromstring(self.read(result["violations"][0]["artifact"] + "/timeline.svg"))
        bands = [text for text in picture.itertext() if text.startswith("crash of n")]
        self.assertEqual(len(bands), 1 + len(plan["later_faults"]))
        self.assertIn(self.read(result["violations"][0]["artifact"] + "/timeline.svg"), self.read(result["violations"][0]["artifact"] + "/report.html"))
        self.assertLessEqual(len(json.loads(self.read(result["violations"][0]["artifact"] + "/shrunk/plan.json"))["later_faults"]), 2)

    def test_a_lost_write_shrinks_in_a_few_runs(self) -> None:
        flags = f"--env TOY=no-fsync --faults power-loss --seed 1 --vary none --runs 50 {UNTIMED} --shrink-runs 12 --confirm-time 0"
        shrunk = self.result(f"fuzz {self.toy(nodes=1)} {flags}", 1)["violations"][0]["shrunk"]
        self.assertEqual((shrunk["calls"], shrunk["faults"]), (2, 1))

    def test_a_file_gets_its_faults_by_default_and_some_overlap(self) -> None:
        self.needs_namespaces()
        result = self.result(f"fuzz {self.toy(setup='touch {data}/settings')} --seed 1 --runs 3 {QUICK}")
        self.assertEqual(set(result["faults"]), {"partition", "pause", "crash", "power-loss", "io-error", "shutdown", "slow-disk", "delay", "reset", "truncate"})
        tally = result["long_faults"]
        self.assertGreater(tally["overlapping"], 0)
        self.assertNotIn(0, tally["targets"].values(), tally)
        result = self.result(f"fuzz {self.toy(nodes=2)} --faults crash --seed 1 --runs 1 {QUICK}")
        unreached = [target for target, count in result["long_faults"]["targets"].items() if count == 0]
        self.assertTrue(unreached)
        self.assertIn(unreached[0], json.dumps(result["not_tested"]))
        self.assertIn("--faults none", self.result(f"fuzz {self.toy()} --faults none --seed 1 --runs 2 {QUICK}")["command"])

    def test_a_node_that_ignores_disk_errors_loses_writes(self) -> None:
        result = self.result(f"fuzz {self.toy(nodes=2)} --env TOY=ignores-errors --faults io-error --seed 1 --runs 100 --vary keys {FIND_ONLY}", 1)
        self.assertRegex(self.read(result["violations"][0]["artifact"] + "/history.jsonl"), "n1: (write|fsync) of log")
        self.assertIn("only as a long fault", self.sh(f"causalcheck fuzz {self.toy()} --faults io-error --long-faults none", 3))


class Members(ClusterTest):
    def test_a_node_leaves_is_emptied_and_joins(self) -> None:
        toy = self.toy(leave="echo {name} leaves >>steps; touch {data}/old", join="echo {name} joins with $(ls {data}) >>steps",
                       setup="touch {data}/set-up")
        fault = {"kind": "membership", "target": "follower", "length_ms": 10, "recovery_ms": 10, "in_sequence": True}
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": toy, "events": 30,
                                            "faults": ["membership"], "long_fault": fault}))
        self.sh("causalcheck replay plan.json --times 1")
        self.assertEqual(self.read("steps"), "n2 leaves\nn2 joins with set-up\n")

    def test_a_store_without_replicas_does_not_survive_the_loss_of_a_disk(self) -> None:
        self.assertIn("survives_disk_loss", self.sh(f"causalcheck fuzz {self.toy()} --faults disk-loss", 3))
        result = self.result(f"fuzz {self.toy(survives_disk_loss=True)} --faults disk-loss --seed 1 --runs 50 --vary keys {FIND_ONLY}", 1)
        self.assertIn("disk-loss", self.read(result["violations"][0]["artifact"] + "/history.jsonl"))

    def test_a_rolling_upgrade(self) -> None:
        flags = f"--faults upgrade --seed 1 --vary keys {FIND_ONLY} --runs"
        self.result(f"fuzz {self.toy(nodes=2, upgrade='echo {name} >>new; ' + TOY['start'])} {flags} 1")
        self.assertEqual(self.read("new").split()[:2], ["n1", "n2"])
        self.result(f"fuzz {self.toy(nodes=2, upgrade='VERSION=forgets ' + TOY['start'])} {flags} 50", 1)

    def test_bad_members_are_refused(self) -> None:
        for members, expected in (
            ({"parallel": "yes"}, "parallel"),
            ({"join": "true"}, '"join" and "leave" need each other'),
            ({"roles": {"all": {"start": "true", "port": 1}}}, "is not all or others"),
            ({"roles": {"router": {"start": "true"}}}, "port"),
            ({"roles": {"router": {"start": "{router2}", "port": 1}}}, "there is no placeholder {router2}"),
        ):
            with self.subTest(members):
                self.assertIn(expected, self.sh(f"causalcheck fuzz {self.toy(**members)}", 3))

    def test_roles_have_their_own_commands_and_ports(self) -> None:
        router = {"nodes": 2, "port": 7001, "start": TOY["start"], "setup": "echo {name} {port} {all:{name}} {router:{name}} >>routers"}
        toy = self.toy(nodes=1, roles={"router": router}, adapter="echo $CAUSALCHECK_NODES_ROUTER >seen; " + TOY["adapter"])
        self.sh(f"causalcheck fuzz {toy} --faults none --seed 1 --runs 2 {QUICK}")
        self.assertEqual(self.read("routers"), "router1 7001 n1 router1,router2\nrouter2 7001 n1 router1,router2\n")
        self.assertRegex(self.read("seen"), r"^[0-9.]+:7001,[0-9.]+:7001\n$")

    def test_root_can_run_nodes_as_another_user(self) -> None:
        if os.geteuid() != 0 or os.system("setpriv --reuid=65534 true 2>/dev/null") != 0:
            self.skipTest("it needs root")
        self.sh("chmod -R a+rX .")
        toy = self.toy(nodes=1, user="nobody", setup="[ $(id -un) = nobody ] && touch {data}/mine", start="PATH=/usr/bin:$PATH " + TOY["start"])
        self.sh(f"causalcheck fuzz {toy} --faults none --seed 1 --runs 2 {QUICK}")


class Examples(ClusterTest):
    def test_a_sentinel_loses_writes_in_a_failover(self) -> None:
        self.needs_namespaces()
        self.needs(shutil.which("redis-server"), "redis-server")
        result = self.result(f"fuzz cluster:{SOURCE}/examples/cluster/sentinel/sentinel.json --faults partition --seed 1 --runs 40 "
                             f"{FIND_ONLY}", 1)
        self.assertNotEqual(result["violations"][0]["guarantee"], "availability")
