"""Node programs for Maelstrom, in real time."""

import shlex

from tests.program import FIND_ONLY, SOURCE, ProgramTest


class Maelstrom(ProgramTest):
    def fuzz(self, bug, settings, code, flags=FIND_ONLY):
        """A campaign that is to break ends at its failure."""
        store = f"maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_node.py {shlex.quote(bug)}?failover_ms=20&workload={settings}"
        return self.sh(f"causalcheck fuzz {shlex.quote(store)} --jobs 1 --seed 1 --events 24 --runs {400 if code == 1 else 8} {flags}", code)

    def test_correct_nodes_hold(self):
        for workload in "lin-kv", "g-set", "broadcast&nodes=4":
            with self.subTest(workload):
                self.assertRegex(self.fuzz("none", workload, 0), r"faults +delay, duplicate, partition, pause, loss, reorder\n")

    def test_doctor_tries_each_verb(self):
        said = self.sh(f"causalcheck doctor 'maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_node.py?workload=lin-kv&failover_ms=20'")
        self.assertRegex(said, r"whole-api +passed\n +verbs +get, put, putIf")

    def test_a_node_can_use_a_service(self):
        self.fuzz("service", "lin-kv", 0, "--faults pause")

    def test_planted_bugs_break(self):
        self.assertIn("breaks: ", self.fuzz("reads-locally", "lin-kv", 1))
        for workload in "g-set", "broadcast":
            self.assertRegex(self.fuzz("sends-once", workload + "&lag_ms=300", 1), "(convergence|no-lost-writes) breaks: ")

    def test_only_a_definite_error_rules_out_an_effect(self):
        self.fuzz("indefinite-error", "lin-kv", 0, f"--faults delay {FIND_ONLY}")
        self.fuzz("definite-error", "lin-kv", 1)

    def test_nodes_restart_only_on_request(self):
        self.fuzz("forgets", "g-set", 0, "--faults delay,pause")
        self.fuzz("none", "g-set", 0, "--faults crash")
        self.fuzz("forgets", "g-set&lag_ms=300", 1, f"--faults crash,partition {FIND_ONLY}")

    def test_a_node_that_ends_breaks_the_test(self):
        said = self.fuzz("exits", "g-set", 1, "--shrink-time 2s --confirm-time 0")
        self.assertIn("n1 failed: its process ended with exit code 1: out of luck", said)
        self.assertNotIn("was not shrunk", said)

    def test_a_malformed_line_names_its_node(self):
        response = '{{"src":"n1","dest":"c1","body":{}}}'.format
        for line, why in {
            "hello": "it is not a JSON object", "[" * 5000: "it is not a JSON object", '{"dest":"n0"}': "it needs the strings src and dest",
            '{"src":"n1","dest":"n9","body":{}}': "its dest is no node, client or service",
            response('{"type":"topology_ok"}'): "a response needs the integer in_reply_to",
            response('{"type":"error","in_reply_to":ID}'): "its type has to be topology_ok, or error with an integer code",
        }.items():
            with self.subTest(why):
                self.assertIn(f"n1 printed a malformed message: {why}", self.fuzz(f"prints:{line}", "broadcast", 4))

    def test_a_wrong_command_line_says_what_to_do(self):
        self.assertIn("it needs a command and a workload", self.sh("causalcheck fuzz maelstrom:./node", 3))
        self.assertRegex(self.sh("causalcheck fuzz 'maelstrom:./missing?workload=g-set'", 4), "n0 has not answered init: .*not found")
