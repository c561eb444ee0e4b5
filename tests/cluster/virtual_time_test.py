"""Cluster files under --simulate. The seed decides each run, so none of this needs luck."""

import json
import os
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from tests.cluster.toy import FEW_CALLS, HERE, TOY, VirtualTimeTest
from tests.program import FIND_ONLY, SOURCE


class Replays(VirtualTimeTest):
    def test_a_failure_is_shrunk_and_replayed_exactly_until_an_input_changes(self) -> None:
        self.env["TOY"] = "no-fsync"
        found = self.result(f"fuzz {self.table()} {FEW_CALLS} --faults power-loss --seed 1 --runs 5 --shrink-runs 6", 1)["violations"][0]
        shrunk = found["artifact"] + "/shrunk"
        self.assertLessEqual(len(json.loads(self.read(shrunk + "/plan.json"))["script"]), 3)
        for run in found["artifact"], shrunk:
            self.assertIn("identical history, byte for byte (2 of 2)", self.sh(f"causalcheck replay {run} --times 2", 1))
        self.assertRegex(self.read(shrunk + "/servers/merged.log"), r"(?s)n1 +n1 runs as user .* FAULT +power-loss of n1 begins.* n1 +n1 runs as user")

        del self.env["TOY"]
        self.write("toy_node.py", self.read("toy_node.py") + "# mended\n")
        replay = self.result(f"replay {shrunk}", 2)["replay"]
        self.assertEqual(replay["changes"], [f"file {self.folder.resolve()}/toy_node.py has changed", "variable TOY is not used any more"])
        self.assertEqual((replay["passed"], replay["other_schedules"]), (True, 20))

    def test_a_failure_of_an_adapter_that_is_no_table_is_replayed_from_a_corpus(self) -> None:
        flags = f"{self.toy(nodes=1)} --simulate {FEW_CALLS} --env TOY=no-fsync --faults power-loss --seed 1 --runs 5 --shrink-runs 4 --corpus kept"
        found = self.result(f"fuzz {flags}", 1)["violations"][0]
        for run in found["artifact"], found["artifact"] + "/shrunk":
            self.assertIn("identical history", self.sh(f"causalcheck replay {run}", 1, TOY="no-fsync"))
        self.assertIn("1 fails still", self.sh(f"causalcheck fuzz {flags}", 1))

    def test_a_run_that_does_not_repeat_keeps_its_verdict_and_says_so(self) -> None:
        self.env["CAUSALCHECK_WRITABLE"] = str(self.folder / "starts")
        backend = self.table(setup="echo 1 >>starts; sleep $(wc -l <starts)")
        said = self.fuzz(backend, "--env TOY=no-fsync --faults power-loss --seed 1 --runs 5 --shrink-time 0 --confirm-time 10m", 1)
        self.assertIn("its replay is not exact", said)

    def test_sentinel_repeats_for_another_user_elsewhere_on_busy_cores(self) -> None:
        self.needs(shutil.which("redis-server"), "redis-server")
        shutil.copytree(SOURCE / "examples/cluster/sentinel", self.folder / "examples/cluster/sentinel")
        shutil.copytree(self.folder / "causalcheck", self.folder / "libraries/python/causalcheck")
        program = Path(shutil.which("causalcheck") or "").resolve()
        (self.folder / "bin").mkdir()
        for file in program, *program.parent.glob("**/causalcheck-supervisor"):
            shutil.copy(file, self.folder / "bin")
        self.sh("mkdir elsewhere && chmod -R a+rX . && chmod a+w elsewhere")
        command = f"{self.folder}/bin/causalcheck fuzz cluster:{self.folder}/examples/cluster/sentinel/sentinel.json --simulate {FEW_CALLS} --seed 3 {FIND_ONLY}"
        other = "setpriv --reuid=65534 --regid=65534 --clear-groups" if os.geteuid() == 0 else ""
        self.sh(f"{command} --history first.jsonl & (cd elsewhere; {other} {command} --history second.jsonl || test $? = 1); wait")
        self.assertIn('"fault":"power-loss"', self.read("first.jsonl"))
        self.assertEqual(self.read("first.jsonl"), self.read("elsewhere/second.jsonl"))


class Faults(VirtualTimeTest):
    def test_a_clock_that_steps_back_loses_a_write(self) -> None:
        flags = f"--seed 1 {FIND_ONLY} --faults"
        self.assertRegex(self.fuzz(self.table(), f"--env TOY=trusts-clock --runs 8 {flags} bad-clock", 1), "fault: bad-clock of n1.* wall clock was")
        self.fuzz(self.table(), f"--runs 3 {flags} bad-clock")
        self.assertNotIn("bad-clock", self.fuzz(self.table(), f"--env TOY=trusts-clock --runs 1 {flags} pause"))

    def test_a_reset_between_nodes_loses_what_was_in_flight(self) -> None:
        shutil.copy(HERE / "toy_replica.py", self.folder)
        backend = self.table(nodes=2, start="python3 -S toy_replica.py {number} {ip} {others:{ip} }", adapter="PYTHONPATH=. python3 -B toy_replica.py adapter")
        flags = f"--seed 1 {FIND_ONLY} --faults"
        self.assertIn("convergence breaks", self.fuzz(backend, f"--env TOY=forgets-in-flight --runs 20 {flags} bad-link", 1))
        self.fuzz(backend, f"--runs 4 {flags} bad-link")
        self.fuzz(backend, f"--env TOY=forgets-in-flight --runs 2 {flags} partition")

    def test_real_time_refuses_them(self) -> None:
        for fault in "bad-link", "bad-clock":
            self.assertRegex(self.fuzz(f"'{self.table()}?simulate=no'", f"--faults {fault}", 3), f"does not support {fault}: .* --simulate")


class Limits(VirtualTimeTest):
    def test_what_cannot_be_simulated_gets_its_reason_and_the_command_for_real_time(self) -> None:
        advice = r"in real time it runs with: causalcheck fuzz 'cluster:toy.json\?simulate=no'"
        self.assertRegex(self.fuzz(self.table(), "--env GAPS=gaps", 4), "listens on UDP port 7000, and only TCP is simulated; " + advice)
        self.assertRegex(self.fuzz(self.table(setup="mkfifo {data}/pipe; cat {data}/pipe"), "", 4), "cat blocks in system call 257, .*" + advice)
        # A user without a mapping may make no namespace.
        self.assertRegex(self.sh(f"unshare -U causalcheck fuzz {self.table()}", 4), "cannot make namespaces: .* needs user namespaces and ptrace.*" + advice)
        self.assertIn("--simulate: it needs a cluster file", self.sh("causalcheck fuzz memory --simulate", 3))

    def test_a_thread_that_counts_while_it_waits_is_preempted(self) -> None:
        self.write("spin.py", "import os, threading\nthreading.Timer(0.001, os._exit, [0]).start()\ncount = 0\nwhile True:\n    count += 1\n")
        said = self.sh(f"causalcheck virtual-time --keep {self.folder} -- env CAUSALCHECK_HOST=1 python3 {self.folder}/spin.py")
        self.assertIn("preempted in real time", said)

    def test_a_daemon_of_the_machine_is_out_of_reach(self) -> None:
        with socket.socket(socket.AF_UNIX) as daemon:
            daemon.bind(str(self.folder / "daemon"))
            daemon.listen()
            script = f"import socket; socket.socket(socket.AF_UNIX).connect('{self.folder}/daemon')"
            self.sh(f'python3 -c "{script}"')
            self.assertIn("ConnectionRefusedError", self.sh(f'causalcheck virtual-time --keep {self.folder} -- python3 -c "{script}"', 4))

    def test_the_data_are_not_on_the_device_that_servers_take_for_memory(self) -> None:
        self.fuzz(self.table(setup="test $(stat -c %d {data}) != $(stat -c %d /dev/shm)", start_timeout="1s"), "--faults pause --seed 1")

    def test_each_node_finds_its_own_address_among_the_devices(self) -> None:
        self.needs(shutil.which("ip"), "ip")
        self.write("device.py", "from fcntl import ioctl\nfrom socket import *\nSIOCGIFADDR = 0x8915\n"
                                "print(inet_ntoa(ioctl(socket(type=SOCK_DGRAM), SIOCGIFADDR, b'lo:0' + bytes(36))[20:24]))\n")
        by_netlink = "test $(ip -o -4 address | grep -o '10[.0-9]*/') = {ip}/"
        self.fuzz(self.toy(simulate=True, setup=by_netlink + " && sleep 0.1 && test $(python3 -S device.py) = {ip}"), "--faults pause --seed 1")

    def test_no_log_has_a_password(self) -> None:
        backend = self.table(setup="for i in 1; do DB_PASSWORD=hunter-{ip}; echo $DB_PASSWORD; done", start="echo it is hunter-{ip}; " + TOY["start"])
        self.fuzz(backend, f"--env TOY=no-fsync --faults power-loss --seed 1 --runs 5 {FIND_ONLY}", 1)
        self.assertIn("it is ***", self.read("causalcheck-out/*/servers/merged.log"))
        self.sh("! grep -r hunter-10 causalcheck-out/*/servers/{merged,simulation}.log")

    def test_an_interrupted_campaign_is_unknown(self) -> None:
        campaign = self.start(f"causalcheck fuzz {self.table()} --time 10m")
        self.wait_until(lambda: "left" in self.read("said"))
        campaign.send_signal(signal.SIGINT)
        self.assertEqual(campaign.wait(), 130, self.read("said"))

    def test_nothing_outlives_kill_9(self) -> None:
        def nodes() -> bytes:
            return subprocess.run(["pgrep", "-f", f"keep={self.folder}|mark-{self.folder.name}"], capture_output=True, check=False).stdout

        backend = self.table(start=f"touch started; python3 -c 'while True: pass' mark-{self.folder.name}")
        campaign = self.start(f"causalcheck fuzz {backend}")
        self.wait_until(lambda: (self.folder / "started").exists())
        self.assertTrue(nodes())
        campaign.send_signal(signal.SIGKILL)
        campaign.wait()
        self.wait_until(lambda: not nodes())
        self.assertEqual(os.listdir(self.folder / "tmp"), [])
