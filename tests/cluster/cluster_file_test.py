"""`cluster:FILE`: bad files, the network, faults on etcd and on a toy server, and what is left behind."""

import json
import os
import pathlib
import shutil

from tests.cluster.toy import QUICK, TOY, ClusterTest
from tests.program import SOURCE

ETCD = f"cluster:{SOURCE}/examples/cluster/etcd/etcd.json"


class Files(ClusterTest):
    def test_a_bad_file_gets_its_line_and_cause(self) -> None:
        for members, expected in (
            ({"prot": 1}, 'toy.json, line 6: there is no field "prot"'),
            ({"port": "7000"}, "toy.json, line 3: "),
            ({"start": "server {dat}"}, 'line 2: in "start": there is no placeholder {dat}'),
            ({"start": "server {all:{ip}"}, "{all: has no closing brace"),
            ({"start": ["one", "two"]}, "a list of 3, one for each node"),
            ({"adapter": "client {ip}"}, 'line 4: in "adapter": {ip} needs a node'),
            ({"failover": 3}, 'a time such as "3s"'),
            ({"nodes": 0}, "line 6: "),
        ):
            with self.subTest(members):
                self.assertIn(expected, self.sh(f"causalcheck fuzz {self.toy(**members)}", 3))
        for text, expected in (('{"port": 1}', '"start" is missing'), ('{\n"port": 1,}', "line 2, column"), ("[]", "JSON object")):
            self.write("bad.json", text)
            self.assertIn(expected, self.sh("causalcheck fuzz cluster:bad.json", 3))

    def test_placeholders_setup_and_init(self) -> None:
        setup = "echo {name} {number} {port} {others:{name}} '{{ip}}' '{\"a\":{number}}' ${TMPDIR:+set} >{name}.txt"
        init = "echo {all:{name}:{port} }>>init.txt; [ $(wc -l <init.txt) = 2 ]"
        self.sh(f"causalcheck fuzz {self.toy(setup=setup, init=init)} --faults none --seed 1 --runs 2 {QUICK}")
        self.assertEqual(self.read("n2.txt"), 'n2 2 7000 n1,n3 {ip} {"a":2} set\n')
        self.assertEqual(self.read("init.txt"), "n1:7000 n2:7000 n3:7000\n" * 2)

    def test_a_cluster_that_does_not_start_says_why(self) -> None:
        for members, expected in (
            ({"start": "echo no such flag; exit 2"}, "(?s)n1 ended with exit code 2 before it listened.*no such flag"),
            ({"start": "true"}, "in the foreground"),
            ({"start": "sleep 100", "start_timeout": "200ms"}, 'did not listen on .*:7000 within "start_timeout"'),
            ({"setup": "echo full; false"}, '"setup" of n1 ended with exit code 1: full'),
        ):
            with self.subTest(members):
                self.assertRegex(self.sh(f"causalcheck fuzz {self.toy(nodes=1, **members)}", 4), expected)
        self.assertEqual(os.listdir(self.folder / "tmp"), [])


class Network(ClusterTest):
    def lost_links(self, nodes: int, target: str, pick: int) -> set[str]:
        fault = {"kind": "partition", "target": target, "pick": pick, "length_ms": 500, "recovery_ms": 500}
        # A gap shows only on a link that has carried a heartbeat before the cut.
        self.write("heard", "")
        self.env["CAUSALCHECK_WRITABLE"] = f"{self.folder}/heard:{self.folder}/gaps"
        toy = self.toy(nodes=nodes, init=f"until [ $(wc -l <heard) = {nodes * (nodes - 1)} ]; do sleep 0.02; done")
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": toy,
                                            "events": 30, "faults": ["partition"], "long_fault": fault}))
        self.write("gaps", "")
        self.sh("causalcheck replay plan.json --times 1", GAPS="gaps")
        return set(self.read("gaps").split())

    def test_each_partition_cuts_its_links_and_no_others(self) -> None:
        self.needs_namespaces()
        self.assertEqual(self.lost_links(3, "leader", 0), {"n1>n2", "n1>n3", "n2>n1", "n3>n1"})
        self.assertEqual(self.lost_links(3, "one-way", 0), {"n1>n2", "n1>n3"})
        self.assertEqual(self.lost_links(3, "bridge", 1), {"n1>n3", "n3>n1"})
        cut = {f"n{a}>n{b}" for inside in (2, 3) for outside in (1, 4, 5) for a, b in ((inside, outside), (outside, inside))}
        self.assertEqual(self.lost_links(5, "minority", 0), cut)

    def test_an_ordinary_user_gets_partitions_and_no_route_out(self) -> None:
        self.needs_namespaces()
        # In this namespace the program is user 1000 and has no capabilities, whoever runs the test.
        toy = self.toy(setup="id -u >{name}.id; PATH=$PATH:/usr/sbin ip route >{name}.routes")
        self.sh(f"unshare --map-user=1000 --map-group=1000 causalcheck fuzz {toy} --faults partition --seed 1 {QUICK} --json >result")
        self.assertEqual(json.loads(self.read("result"))["long_faults"]["count"], 3)
        self.assertEqual(self.read("n1.id"), "1000\n")
        self.assertEqual([line.split()[0] for line in self.read("n1.routes").splitlines()], ["10.77.0.0/16", "10.77.1.0/24"])

    def test_without_namespaces_there_are_crashes_and_pauses(self) -> None:
        self.write("unshare", "#!/bin/sh\necho 'unshare failed: Operation not permitted' >&2; exit 1\n")
        (self.folder / "unshare").chmod(0o755)
        self.env["PATH"] = f"{self.folder}:{self.env['PATH']}"
        refusal = self.sh(f"causalcheck fuzz {self.toy()} --faults partition", 3)
        self.assertRegex(refusal, "Operation not permitted; allow user namespaces .* it supports .*pause, crash")
        said = self.sh(f"causalcheck fuzz {self.toy()} --faults crash,pause --seed 1 --runs 2 {QUICK}")
        self.assertRegex(said, r"long faults +[6-9], ")
        self.assertRegex(said, r"limit +no partitions, since")
        self.assertNotIn("this machine forbids", said)
        by_default = f"causalcheck fuzz {self.toy()} --seed 1 --runs 2 {QUICK} --strict --junit junit.xml"
        self.assertRegex(self.sh(by_default, 2), "--untested .*the-fault-partition")
        self.assertRegex(self.read("junit.xml"), "the fault partition.*this machine forbids it")

    def test_nothing_is_left_after_kill_9(self) -> None:
        def processes() -> list[str]:
            found = []
            for process in pathlib.Path("/proc").glob("[0-9]*"):
                try:
                    if f"TMPDIR={self.env['TMPDIR']}".encode() in (process / "environ").read_bytes():
                        found.append(process.name)
                except OSError:  # it has ended, or is somebody else's
                    pass
            return found

        fuzz = self.start(f"causalcheck fuzz {self.toy(failover='1m')} --faults pause --seed 1 --time 10m")
        self.wait_until(lambda: len(self.read("tmp/*/n1/log").splitlines()) > 3)
        self.assertGreater(len(processes()), 4)
        fuzz.kill()
        self.wait_until(lambda: not processes() and not os.listdir(self.folder / "tmp"))


class Faults(ClusterTest):
    def test_a_node_that_does_not_start_again_is_a_finding(self) -> None:
        result = self.result(f"fuzz {self.toy()} --env TOY=stale-lock --faults crash --seed 1 {QUICK}", 1)
        self.assertRegex(json.dumps(result["violations"]), "node n. did not start again.*the folder is locked")

    def test_a_panic_is_quoted_and_not_its_stack_trace(self) -> None:
        panics = "mkdir {data}/once || { echo 'panic: torn state'; echo ' main.go:7'; exit 2; }; "
        toy = self.toy(nodes=1, start=panics + TOY["start"])
        result = self.result(f"fuzz {toy} --faults crash --seed 1 {QUICK}", 1)
        self.assertIn("exit code 2: panic: torn state", result["violations"][0]["sentence"])

    def test_a_power_loss_takes_what_was_not_synced(self) -> None:
        fuzz = f"causalcheck fuzz {self.toy()} --faults power-loss --seed 1 {QUICK}"
        self.assertRegex(self.sh(f"{fuzz} --runs 20 --env TOY=no-fsync", 1), "power-loss of n1.*n1: .*log")
        self.assertRegex(self.sh(f"{fuzz} --runs 2"), "long faults +([6-9]|10), ")

    def test_a_server_that_does_not_sync_in_shared_memory_is_not_accused(self) -> None:
        toy = self.toy(nodes=1, start="test $(stat -c %d {data}) != $(stat -c %d /dev/shm) || export TOY=no-fsync; " + TOY["start"])
        said = self.sh(f"causalcheck fuzz {toy} --faults power-loss --seed 1 {QUICK} --runs 2", TMPDIR="/dev/shm")
        self.assertNotIn("device of /dev/shm", said)

    def test_data_that_have_to_stay_in_shared_memory_are_a_limit(self) -> None:
        self.needs_namespaces()
        # These mounts are private to the command, and its working directory stays writable.
        self.write("inside", "for place in /tmp /var/tmp; do mount -o bind,ro $place $place; done\n"
                   f"causalcheck fuzz {self.toy(nodes=1)} --faults power-loss --seed 1 {QUICK} --runs 1")
        said = self.sh("unshare -Urm sh -e inside", TMPDIR="/dev/shm")
        self.assertRegex(said, "limit .*the data are on the device of /dev/shm")

    def test_etcd_holds_through_failovers(self) -> None:
        self.needs_namespaces()
        self.needs(shutil.which("etcd"), "etcd")
        result = self.result(f"fuzz {ETCD} --faults partition,crash,pause,membership --seed 3 {QUICK}")
        self.assertGreater(result["faults"]["membership"]["hit"], 0)
        self.assertGreater(result["long_faults"]["leader_changes"], 0)

    def test_stale_reads_of_etcd_are_saved_with_logs_and_version(self) -> None:
        self.needs_namespaces()
        self.needs(shutil.which("etcd"), "etcd")
        result = self.result(f"fuzz {ETCD} --env SERIALIZABLE=1 --faults partition --seed 1 --runs 50 {QUICK}", 1)
        servers = result["violations"][0]["artifact"] + "/servers"
        self.assertIn("elected leader", self.read(f"{servers}/n?.log"))
        self.assertRegex(self.read(f"{servers}/cluster.log"), '(?s)version: etcd Version: 3.*"failover"')
