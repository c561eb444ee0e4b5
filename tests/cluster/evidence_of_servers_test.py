"""What the author of a server gets to find the cause of a failure."""

import re

from tests.cluster.toy import FEW_CALLS, VirtualTimeTest
from tests.program import FIND_ONLY


class Evidence(VirtualTimeTest):
    def test_a_replay_from_elsewhere_keeps_the_new_log_beside_calls_and_losses(self) -> None:
        self.env["TOY"] = "no-fsync"
        found = self.result(f"fuzz {self.table()} {FEW_CALLS} --faults power-loss --seed 1 --runs 5 {FIND_ONLY}", 1)["violations"][0]["artifact"]
        recorded = self.read(found + "/servers/merged.log")
        logging = '        print("serves", key, value, file=sys.stderr, flush=True)\n'
        self.write("toy_node.py", self.read("toy_node.py").replace('        if bug == "shares-request":\n', logging + '        if bug == "shares-request":\n'))

        said = self.sh(f"mkdir elsewhere && cd elsewhere && causalcheck replay ../{found}", 1)
        self.assertIn("fault: power-loss of n1", said)
        folder = re.findall(r"its logs, history and page are in (.*/elsewhere/causalcheck-replay/.*)", said)[0]
        merged = self.sh(f"cat {folder}/servers/merged.log; test -s {folder}/report.html")
        self.assertRegex(merged, r'[A-Z] +calls put\("\w+", "(\w+)"\)\n.* n1 +serves .*\1.*\n.* [A-Z] +ends  put\(')
        self.assertRegex(merged, r"FAULT +power-loss of n1: .*log")
        self.assertEqual(self.read(found + "/servers/merged.log"), recorded)

    def test_a_server_that_needs_a_refused_call_gets_a_command_that_works(self) -> None:
        self.needs_namespaces()
        self.env["TOY"] = "needs-aio"
        flags = f"{FEW_CALLS} --seed 1 --runs 1"
        self.assertRegex(self.sh(f"causalcheck fuzz {self.table()} {flags}", 4), "AIO.*'cluster:toy.json\\?simulate=no' --faults crash")
        real = f"causalcheck fuzz 'cluster:toy.json?simulate=no' {flags}"
        self.assertIn("CausalCheck refused that", self.sh(f"{real} --faults power-loss", 4))
        self.sh(f"{real} --faults crash")
