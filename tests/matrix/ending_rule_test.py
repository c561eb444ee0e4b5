"""Every host ends a run by one rule: what has failed under a fault has to work again, at every client, and gets enough time."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

HERE = SOURCE / "tests/matrix"
REAL_TIME = "--call-timeout 300ms --stall-timeout 1s"
# A host is a column of the matrix, with a fault that its store notices.
FLAGS = {"real": f"--faults partition --long-faults none {REAL_TIME}", "simulated": "--faults partition --long-faults none",
         "storage": "--faults drop-request", "network": "--faults crash", "cluster": "--faults crash --events 30"}
VIRTUAL = ("simulated", "storage", "network")


class Endings(ProgramTest):
    hosts: tuple[str, ...] = ("real", *VIRTUAL)

    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, host, row, code):
        program = f"node {HERE}/endings.js {host} {row}"
        backend = f"'exec:{program}'"
        if host == "cluster":
            start = f"python3 -S {HERE}/node.py {{ip}} {{data}}"
            self.write("cluster.json", json.dumps({"start": start, "port": 7411, "failover": "100ms", "adapter": program}))
            backend = "cluster:cluster.json"
        runs = 200 if code == 1 else 2 if host == "cluster" else 12
        flags = "--faults none" if row.endswith("repair") else FLAGS[host]
        # A control must not depend on the load.
        flags = flags if code == 1 else flags.replace(REAL_TIME, "")
        return self.sh(f"causalcheck fuzz {backend} --seed 1 --runs {runs} --jobs 1 --out '' {flags} {FIND_ONLY}", code)

    def expect(self, row, code, text="", hosts=None):
        for host in self.hosts:
            if hosts is None or host in hosts:
                with self.subTest(host):
                    self.assertRegex(self.fuzz(host, row, code), text or "holds")

    def test_a_correct_store_holds(self):
        self.expect("none", 0)

    def test_a_verb_that_keeps_failing_breaks(self):
        self.expect("delete", 1, r"after the last fault has ended, delete\(")

    def test_a_second_client_that_keeps_failing_breaks(self):
        self.expect("client", 1, r"after the last fault has ended, \S+\(.*\) (of B|at n1)")

    def test_a_second_client_that_keeps_hanging_breaks(self):
        self.expect("hang", 1, "availability breaks", ("real", *VIRTUAL))

    def test_a_follower_need_not_write(self):
        self.expect("follower", 0, "not tested +writes at every connection", ("real", "simulated"))
        self.expect("follower", 0, hosts=("network",))

    def test_a_client_that_takes_puts_is_no_follower(self):
        self.expect("delete-fails", 1, r"after the last fault has ended, delete\(.*\) of B", ("real", "simulated"))
        self.expect("delete-hangs", 1, "of B never returns", ("real", "simulated"))

    def test_a_node_may_follow_for_some_keys(self):
        self.expect("shards", 0, hosts=("real", "simulated"))

    def test_without_a_fault_of_a_node_no_connection_is_a_follower(self):
        self.expect("follower", 1, r"after the last fault has ended, \S+\(.*\) of A", ("storage",))

    def test_virtual_time_allows_minutes_to_recover(self):
        self.expect("slow-recovery", 0, hosts=VIRTUAL)

    def test_virtual_time_allows_a_slow_repair(self):
        self.expect("slow-repair", 0, hosts=("simulated", "network"))
        self.expect("no-repair", 1, "convergence breaks|no-lost-writes breaks", ("simulated", "network"))


class Stall(ProgramTest):
    """The others wait for the turn of a client that hangs. With these limits, one such call stalls the run."""

    def fuzz(self, row, code):
        self.needs(shutil.which("node"), "node")
        return self.sh(f"causalcheck fuzz 'exec:node {HERE}/endings.js real {row}' --seed 3 --runs 1 --out '' {FIND_ONLY}"
                       " --faults partition --long-faults none --call-timeout 2s --stall-timeout 1500ms", code)

    def test_a_client_that_still_hangs_in_the_end_breaks(self):
        self.assertRegex(self.fuzz("hang", 1), r"after the last fault has ended, \S+\(.*\) of B never returns")

    def test_a_run_that_was_cut_short_does_not_hold(self):
        self.assertIn("no call succeeded for", self.fuzz("hang-once", 2))


class Cluster(Endings):
    hosts = ("cluster",)
    test_a_second_client_that_keeps_hanging_breaks = test_a_follower_need_not_write = None
    test_without_a_fault_of_a_node_no_connection_is_a_follower = None
    test_a_client_that_takes_puts_is_no_follower = test_a_node_may_follow_for_some_keys = None
    test_virtual_time_allows_minutes_to_recover = test_virtual_time_allows_a_slow_repair = None
