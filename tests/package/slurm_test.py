"""recipes/slurm on a Slurm of one node, started here on loopback. tests/package/nightly runs this."""

import getpass
import socket

from tests.package.release_files_test import ReleaseTest, install_commands
from tests.program import free_port


class Slurm(ReleaseTest):
    def setUp(self) -> None:
        super().setUp()
        # The daemons listen on the address of the host's name, and ask nobody who they are.
        address = socket.gethostbyname(socket.gethostname())
        self.assertRegex(address, r"^127\.", "the name of this host has to mean loopback")
        self.env["SLURM_CONF"] = str(self.folder / "slurm.conf")
        self.env["PATH"] += ":/usr/sbin"
        self.write("slurm.conf", f"""
ClusterName=test
SlurmctldHost={socket.gethostname().split(".")[0]}({address})
SlurmctldPort={free_port()}
SlurmdPort={free_port()}
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
SlurmUser={getpass.getuser()}
SlurmdUser={getpass.getuser()}
AuthType=auth/none
CredType=cred/none
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_interval=1
SlurmdParameters=config_overrides
StateSaveLocation={self.folder}/state
SlurmdSpoolDir={self.folder}/spool
SlurmctldPidFile={self.folder}/slurmctld.pid
SlurmdPidFile={self.folder}/slurmd.pid
NodeName=node NodeHostname=localhost NodeAddr={address} CPUs=3
PartitionName=all Nodes=node Default=YES State=UP
""")
        self.sh("mkdir state spool")
        for daemon in "slurmctld-wlm -D", "slurmd-wlm -D -N node":
            process = self.start(daemon)
            self.addCleanup(process.wait, 60)
            self.addCleanup(process.terminate)
        self.wait_until(lambda: self.sh("sinfo -h -o %t || true") == "idle\n")
        self.addCleanup(self.wait_until, lambda: not self.sh("scancel --quiet --partition=all; squeue -h"))

    def test_the_commands_of_the_install_page(self) -> None:
        said = self.sh(install_commands("slurm").replace(" 100 ", " 3 ").replace("--time 1m", "--runs 60"))
        self.assertRegex(said, "3 of 3 shards finished\n\nsqlite: holds")
        self.assertIn("sqlite", self.sh("causalcheck/bin/causalcheck-slurm 1 other sqlit", 3))

    def test_a_killed_task_is_missed_and_a_requeued_one_goes_on(self) -> None:
        self.sh("tar -xf *.tar.gz")
        self.write("slow.py", """
import causalcheck, os, time
class Store(dict):
    def put(self, key, value):
        if os.path.exists("slow"): time.sleep(0.1)
        self[key] = value
causalcheck.serve(Store())""")
        self.write("slow", "")
        self.env["PYTHONPATH"] = "causalcheck/share/causalcheck/python"
        campaign = "causalcheck/bin/causalcheck-slurm 3 night 'exec:python3 slow.py' --runs 900 --events 30"
        submitter = self.start(campaign)
        self.wait_until(lambda: all(self.recorded_runs(f"night/shards/{task}") for task in (2, 3)))
        self.sh("scancel --full --signal=KILL 1_2; scontrol requeue 1_3")
        self.wait_until(lambda: self.sh("squeue -h -j 1_2,1_3 -o %t") == "PD\n")
        self.sh("rm slow")
        self.assertEqual(submitter.wait(600), 2, self.read("said"))  # a requeued task waits for two minutes
        self.assertIn("unknown, shard 2 unfinished\n", self.read("night/verdict.txt"))
        self.assertIn("resuming after", self.read("night/logs/3.txt"))
        self.assertIn(": holds\n  900 runs", self.sh(campaign))
