"""Node programs for Maelstrom, in real time."""

import json
import shlex
from concurrent.futures import ThreadPoolExecutor

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest


class Maelstrom(ProgramTest):
    def fuzz(self, bug, settings, code, flags=FIND_ONLY):
        """A campaign that is to break ends at its failure. It has one job, and begins at an even seed, which has no long fault."""
        store = f"maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_node.py {shlex.quote(bug)}?failover_ms=20&workload={settings}"
        budget = "--jobs 1 --seed 2 --runs 400" if code else "--jobs 4 --seed 1 --runs 8"
        return self.sh(f"causalcheck fuzz {shlex.quote(store)} {budget} --events 24 {flags}", code)

    def fuzz_together(self, *campaigns):
        """They spend most of their time waiting for long faults to end."""
        with ThreadPoolExecutor() as pool:
            return list(pool.map(lambda arguments: self.fuzz(*arguments), campaigns))

    def test_correct_nodes_hold(self):
        for said in self.fuzz_together(("none", "lin-kv", 0), ("none", "g-set", 0), ("none", "broadcast&nodes=4", 0)):
            self.assertRegex(said, r"faults +delay, partition, pause, loss, reorder\n +messages +[0-9.]+ between")

    def test_doctor_tries_each_verb(self):
        said = self.sh(f"causalcheck doctor 'maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_node.py?workload=lin-kv&failover_ms=20'")
        self.assertRegex(said, r"whole-api +passed\n +verbs +get, put, putIf")

    def test_a_node_can_use_a_service(self):
        self.fuzz("service", "lin-kv", 0, "--faults pause")

    def test_planted_bugs_break(self):
        self.assertIn("breaks: ", self.fuzz("reads-locally", "lin-kv", 1, f"--faults none {FIND_ONLY}"))
        for workload in "g-set", "broadcast":
            self.assertRegex(self.fuzz("sends-once", workload + "&lag_ms=300", 1, f"--faults partition {FIND_ONLY}"),
                             "(convergence|no-lost-writes) breaks: ")

    def test_keys_values_and_elements_include_zero(self):
        self.fuzz_together(*((bug, settings + "&nodes=1&lag_ms=300", 1, f"--faults none {FIND_ONLY}") for bug, settings in (
            ("zero-key", "lin-kv"), ("zero-value", "lin-kv"), ("zero-value", "g-set"), ("zero-value", "broadcast"))))

    def test_only_a_definite_error_rules_out_an_effect(self):
        self.fuzz("indefinite-error", "lin-kv", 0, f"--faults delay {FIND_ONLY}")
        self.assertRegex(self.fuzz("definite-error", "lin-kv", 1, f"--faults none {FIND_ONLY}"), "(integrity|model) breaks: ")

    def test_nodes_restart_only_on_request(self):
        self.fuzz_together(("forgets", "g-set", 0, "--faults delay,pause"), ("none", "g-set", 0, "--faults crash"))
        self.fuzz("forgets", "g-set&nodes=2&lag_ms=300", 1, f"--faults crash,partition {FIND_ONLY}")

    def test_a_node_that_ends_breaks_the_test(self):
        said = self.fuzz("exits", "g-set", 1, "--shrink-time 2s --confirm-time 0")
        self.assertIn("n1 failed: its process ended with exit code 1: out of luck", said)
        self.assertNotIn("was not shrunk", said)

    def test_a_malformed_line_names_its_node(self):
        response = '{{"src":"n1","dest":"CLIENT","body":{}}}'.format
        for line, why in {
            "hello": "it is not a JSON object", "[" * 5000: "it is not a JSON object", '{"dest":"n0"}': "it needs the strings src and dest",
            '{"src":"n1","dest":"n9","body":{}}': "its dest is no node, client or service",
            response('{"type":"read_ok","in_reply_to":ID}'): "its type has to be topology_ok or error",
            response('{"type":"error","in_reply_to":ID}'): "topology has to succeed",
        }.items():
            with self.subTest(why):
                self.assertIn(f"n1 printed a malformed message: {why}", self.fuzz(f"prints:{line}", "broadcast", 4))

    def test_a_wrong_command_line_says_what_to_do(self):
        self.assertIn("it needs a command and a workload", self.sh("causalcheck fuzz maelstrom:./node", 3))
        self.assertRegex(self.sh("causalcheck fuzz 'maelstrom:./missing?workload=g-set'", 4), "n0 has not answered init: .*not found")

    def test_topologies(self):
        for topology, neighbours in {"grid": "n0,n2,n4", "line": "n0,n2", "tree": "n0,n3,n4", "tree3": "n0,n4"}.items():
            self.sh(f"causalcheck fuzz 'maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_node.py n1:{neighbours}"
                    f"?workload=broadcast&nodes=5&failover_ms=20&topology={topology}' --seed 1 --runs 1 --events 8 --faults none")


class Workloads(ProgramTest):
    def fuzz(self, bug, settings, code, flags=f"--faults none {FIND_ONLY}"):
        """Only a campaign that is to break has a short lag."""
        store = f"maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_requests_node.py {bug}?failover_ms=20&workload={settings}"
        store += ("" if "nodes=" in settings else "&nodes=2") + ("&lag_ms=500" if code == 1 else "")
        return self.sh(f"causalcheck fuzz {shlex.quote(store)} --seed 1 --events 40 --runs {400 if code == 1 else 2} --out out {flags}", code)

    def test_correct_nodes_hold(self):
        for bug, settings in (("none", "echo&nodes=1&rate=500"), ("none", "unique-ids&availability=total"), ("seq-kv", "g-counter"),
                              ("none", "pn-counter&latency_ms=2"), ("none", "txn-rw-register"), ("none", "txn-list-append"), ("none", "kafka"),
                              ("seq-kv", "txn-list-append&consistency=serializable"), ("local", "txn-rw-register&consistency=read-committed"),
                              ("dirty", "txn-rw-register&consistency=read-uncommitted"), ("times-out", "unique-ids")):
            with self.subTest(f"{bug} {settings}"):
                self.assertEqual("committed offsets" in self.fuzz(bug, settings, 0), settings == "kafka")

    def test_planted_bugs_break(self):
        for bug, settings, text in (
            ("shouts", "echo", "model breaks"), ("local", "unique-ids", "another call got the same id"),
            ("local", "g-counter", "deltas add up to"), ("unsigned", "pn-counter", "deltas add up to"),
            ("seq-kv", "txn-rw-register", "strict-serializable breaks"), ("lww-kv", "txn-list-append&consistency=serializable", "serializable breaks"),
            ("dirty", "txn-rw-register&consistency=read-committed", "read-committed breaks"),
            ("local", "kafka", "same offset|was acknowledged"), ("skips", "kafka", "was acknowledged"), ("hides", "kafka", "no-lost-writes breaks"),
            ("reverses", "kafka", "monotonic-reads|delivery"), ("wrong-client", "echo&nodes=1", "availability breaks|got no response"),
            ("times-out", "unique-ids&availability=total", "has to succeed, but generate got error 0"),
        ):
            with self.subTest(f"{bug} {settings}"):
                self.assertRegex(self.fuzz(bug, settings, 1), text)

    def test_clients_live_on_and_count_their_own_requests(self):
        for bug in "by-msg-id", "by-client":
            self.assertIn("another call got the same id", self.fuzz(bug, "unique-ids&nodes=1", 1))

    def test_a_client_is_replaced_after_a_timeout(self):
        self.write("node.py", """import json, sys
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    print(request["src"], body["msg_id"], file=open("seen", "a"))
    if body["msg_id"] != 2:
        print(json.dumps({"src": "n0", "dest": request["src"], "body": {"type": body["type"] + "_ok", "in_reply_to": 1, "id": line}}), flush=True)
""")
        script = [{"invoke": "operation.generate", "args": [], "wait_ms": ms} for ms in (60000, 1, 60000)]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                            "backend": "maelstrom:python3 -S node.py?workload=unique-ids&nodes=1"}))
        self.sh("causalcheck replay plan.json --times 1")
        self.assertEqual(self.read("seen").splitlines(), ["c0 1", "c1 1", "c1 2", "c2 1"])

    def test_transactions_write_zero(self):
        self.fuzz("zero-value", "txn-rw-register&nodes=1", 1)

    def test_only_lww_kv_ignores_create_if_not_exists(self):
        self.write("node.sh", """read -r init
for service in lin-kv lww-kv; do
  echo '{"src":"n0","dest":"'$service'","body":{"type":"cas","key":0,"from":0,"to":1,"create_if_not_exists":true}}'
  read -r response; echo "$response" >&2
done""")
        self.assertRegex(self.sh("causalcheck fuzz 'maelstrom:sh node.sh?workload=echo&nodes=1'", 4), '(?s)cas_ok.*lin-kv.*"code":20.*lww-kv')

    def test_a_starved_node_is_not_accused(self):
        for settings in "g-counter", "unique-ids&availability=total":
            said = self.sh(f"causalcheck fuzz 'maelstrom:python3 -S {SOURCE}/tests/network/maelstrom_requests_node.py starves"
                           f"?nodes=1&lag_ms=100&workload={settings}' --seed 1 --runs 1 --events 4 --faults none {FIND_ONLY}", 2)
            self.assertIn("the nodes were starved of processor time", said)

    def test_many_silent_nodes_need_no_fault_of_links(self):
        self.assertIn("none between nodes", self.fuzz("none", "unique-ids&nodes=25", 0, "--faults partition"))

    def test_a_failure_is_shrunk_and_has_the_logs(self):
        said = self.fuzz("shouts", "echo&nodes=1", 1, f"--faults none --jobs 2 --confirm-time 0 {UNTIMED}")
        self.assertRegex(said, r"shrunk from \d+ calls to 1\b")
        self.assertIn("n0 logged: serving echo", said)
        self.assertIn("serving init", self.sh("cat out/*/servers/n0.log"))
        self.assertIn("model breaks", self.sh("causalcheck replay $(ls -d out/*/shrunk)", 1))
