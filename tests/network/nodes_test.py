"""Nodes on a simulated network, from the command line: what holds, what breaks, and how that is told."""

import json
import shlex
import shutil

from tests.network import event_loops_test
from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

HERE = SOURCE / "tests/network"
OVERTAKING = shlex.quote(f"exec:node {HERE}/overtaking.js")


def replicas(kind, bug="none", **contract):
    return shlex.quote(f"exec:node {HERE}/replicas.js {kind} {bug} {shlex.quote(json.dumps(contract))}")


class Nodes(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, store, code, flags=""):
        """A campaign that is to break ends at its failure."""
        budget = "--runs 3000" if code == 1 else "--runs 40"
        return self.sh(f"causalcheck fuzz {store} --jobs 1 --seed 1 {budget} {flags or FIND_ONLY}", code)

    def test_a_message_may_come_again_after_an_ack_that_was_too_late(self):
        script = [{"invoke": "enqueue", "args": ["v1"]}, {"invoke": "dequeue", "handle": 1},
                  {"invoke": "ack", "on": 1, "after_ms": 162}, {"invoke": "dequeue", "handle": 2}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script}))
        said = self.sh(f"causalcheck replay plan.json --backend {replicas('jobs')} --out out")
        self.assertEqual(self.read("out/*/history.jsonl").count('"result":"v1"'), 2, said)

    def test_each_kind_of_store_holds_and_breaks(self):
        for kind, bug in ("map", "applies-twice"), ("queue", "applies-twice"), ("lock", "forgets"), ("log", "ignores-token"):
            with self.subTest(kind):
                said = self.fuzz(replicas(kind), 0)
                self.assertRegex(said, r"faults +delay, duplicate, partition, pause, crash, skew, loss, reorder\n")
                self.assertNotIn("does not repeat", said)
                self.fuzz(replicas(kind, bug), 1)

    def test_no_fault_excuses_an_invariant_that_throws(self):
        self.write("node.js", f"""require('{SOURCE}/libraries/node/api').serve((env) => env.nodes(2, (node) => {{
          const rows = node.kept, isRestarted = Object.keys(rows).length > 0;
          const merge = (key, row) => {{ if (!(rows[key]?.[0] >= row[0])) rows[key] = row; }};
          node.onMessage((_, all) => Object.entries(all).forEach((entry) => merge(...entry)));
          node.every(50, () => node.send(node.peers[0], rows));
          return {{put: (key, value) => merge('$' + key, [Math.floor(rows['$' + key]?.[0] ?? 0) + 1 + node.id / 2, value]), get: (key) => rows['$' + key]?.[1],
                  invariant() {{ if (isRestarted && process.argv[2]) throw new Error('the index is gone'); }}}};
        }}, {{consistency: 'eventual'}}), {{disposable: true}});""")
        self.fuzz("'exec:node node.js'", 0, f"--faults crash {FIND_ONLY}")
        self.assertIn("the index is gone", self.fuzz("'exec:node node.js bug'", 1, f"--faults crash {FIND_ONLY}"))

    def inspected(self, members, contract="{}"):
        self.write("node.js", f"""console.error = () => {{}};
          require('{SOURCE}/libraries/node/api').serve((env) => env.nodes(3, (node) => ({{get: String, {members}}}), {contract}));""")
        steps = [["check", 0], ["crash", 2, False], event_loops_test.call(0, "A", "get", "a"), event_loops_test.run(9)]
        return event_loops_test.Conformance.responses(self, ["node", str(self.folder / "node.js")], [[steps]])[0]

    def test_only_an_invariant_that_finishes_alone_is_checked_after_events(self):
        for first, broken in ("await 0", [0, "no"]), ("await node.sync()", None), ("node.send(1, 0)", None):
            told = self.inspected(f"async invariant() {{ {first}; return 'no'; }}")
            self.assertEqual((told.get("broken"), told.get("failure")), (broken, None), first)

    def test_the_invariant_of_the_network_gets_copies_of_the_states(self):
        told = self.inspected("get: () => (node.kept.n = 1), state: () => node.kept", "{invariant: (...both) => !both[0][0].n || JSON.stringify(both)}")
        self.assertEqual(told["broken"], [0, '[[{"n":1},{},null],[{},{},null]]'])

    def test_an_invariant_that_could_not_fail_is_refused(self):
        for members, invariant, text in (("", "() => true", "needs the function state"), ("async state() {}", "() => true", "state has to return at once"),
                                         ("state: () => 1", "async () => false", "invariant has to return at once")):
            with self.assertRaisesRegex(AssertionError, text):
                self.inspected(members, f"{{invariant: {invariant}}}")

    def test_a_dequeue_has_to_finish_after_a_restart(self):
        self.write("queue.js", f"""const {{serve, Rejected}} = require('{SOURCE}/libraries/node/api');
        serve((env) => env.nodes(2, (node) => {{
          const hangs = node.kept.jobs && process.argv[2], jobs = node.kept.jobs ??= [];
          const served = (verb) => (value) => {{ if (node.id) throw new Rejected(); return verb(value); }};
          node.onMessage(() => {{}});
          return {{enqueue: served((value) => void jobs.push(value)), dequeue: served(() => (hangs ? new Promise(() => {{}}) : jobs.shift()))}};
        }}, {{consistency: 'linearizable'}}), {{disposable: true}});""")
        self.fuzz("'exec:node queue.js'", 0, f"--faults crash {FIND_ONLY}")
        self.assertIn("dequeue() at n0 does not finish", self.fuzz("'exec:node queue.js bug'", 1, f"--faults crash {FIND_ONLY}"))

    def test_a_queue_has_to_deliver_again_what_was_not_acknowledged(self):
        self.fuzz(replicas("jobs"), 0)
        for bug in "never-redelivers", "drops-nacked":
            self.assertIn("never came again", self.fuzz(replicas("jobs", bug), 1))

    def test_replicas_get_time_to_converge_also_if_the_final_reads_are_transactions(self):
        self.assertRegex(self.sh(f"causalcheck fuzz {replicas('counters')} --jobs 1 --seed 1 --runs 400"), "checked .*convergence")
        self.fuzz(replicas("counters", "never-gossips"), 1)

    def test_the_contract_limits_the_faults(self):
        for links, faults in {"ordered": "delay, partition, pause, loss", "tcp": "delay, reset, partition, pause",
                              "at-least-once": "delay, duplicate, partition, pause, reorder",
                              "reliable": "delay, partition, pause, reorder", "fifo": "delay, partition, pause"}.items():
            with self.subTest(links):
                self.assertRegex(self.fuzz(replicas("map", "forgets", links=links, restarts=False, skew_ms=0), 0), f"faults +{faults}\n")

    def test_a_fault_that_cannot_apply_is_refused(self):
        self.assertIn("its contract's links rule that out", self.fuzz(OVERTAKING, 3, "--faults loss"))
        self.assertIn("it is a set of nodes", self.fuzz(OVERTAKING, 3, "--faults power-loss"))
        self.assertIn("--every-interleaving", self.sh(f"causalcheck fuzz {OVERTAKING} --every-interleaving", 3))

    def test_a_wrong_table_is_refused(self):
        self.assertIn("nodes need the option disposable", self.fuzz(replicas("map", "precious"), 4))
        self.assertIn("it takes datagram, ordered", self.fuzz(replicas("map", links="udp"), 4))

    def test_a_campaign_without_faults_is_repeated_without_them(self):
        said = self.fuzz(OVERTAKING, 0, "--faults none")
        self.assertRegex(said, r"Again: .* --faults none")

    def test_a_failure_shows_the_message_that_was_overtaken(self):
        said = self.fuzz(OVERTAKING, 1, UNTIMED)
        self.assertRegex(said, r"fault: messages from n\d to n\d are")
        self.assertRegex(said, r"n\d -> n\d  \[ '<b>', '\w', 'v1', [\d.]+ \]   \((has not arrived|arrives later)\)")
        self.assertIn("P2 send before receive", said)
        self.assertRegex(said, r"shrunk from \d+ calls to [4-6] and 1 fault\n")
        self.assertIn("identical history, byte for byte (30 of 30)", self.sh("causalcheck replay causalcheck-out/*/shrunk --times 30", 1))
        self.assertRegex(self.sh("causalcheck explain causalcheck-out/*/shrunk/history.jsonl", 1), "has not arrived|arrives later")

    def test_a_handler_that_fails_breaks_the_test(self):
        said = self.fuzz(replicas("map", "throws"), 1)
        self.assertRegex(said, r"n\d failed: Error: a second response")
        self.assertRegex(said, r"at onMessage \(.*replicas.js:\d+\)")
        self.assertIn("the code of a node ends the process", self.fuzz(replicas("map", "exits"), 1))

    def test_a_process_that_dies_leaves_its_last_messages_and_states(self):
        self.write("node.js", f"""require('{SOURCE}/libraries/node/api').serve((env) => env.nodes(2, (node) => {{
          let last = 'none';
          node.onMessage((from, text) => {{ if (text === 'fatal') process.exit(7); node.send(from, (last = text) && 'fatal'); }});
          return {{get() {{}}, put() {{ node.after(700, () => node.send(1, 'greeting')); }}, state: () => last}};
        }}), {{disposable: true}});""")
        script = [{"invoke": "put", "args": ["a", "v1"]}, {"invoke": "get", "args": ["b"], "after_ms": 900}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script, "backend": "exec:node node.js"}))
        said = self.sh("causalcheck replay plan.json --times 1", 1)
        self.assertRegex(said, r"(?s)n0 -> n1  'greeting'.*n1 -> n0  'fatal'.*n1 is now 'greeting'.*702 ms [^\n]*ends the process")
        self.assertNotIn("does not repeat", said)

    def test_a_handler_that_never_returns_does_not_hold(self):
        said = self.fuzz(replicas("map", "spins"), 2, f"{FIND_ONLY} --call-timeout 1s --stall-timeout 2s")
        self.assertIn("the code of a node never returns", said)

    def test_calls_have_to_finish_after_the_faults(self):
        self.assertRegex(self.fuzz(replicas("map", "gives-up"), 1), r"after the last fault has ended, .* at n\d does not finish")

    def test_so_do_other_verbs_and_their_probes_lose_no_write(self):
        self.write("hangs.js", """
          require(process.argv[2]).serve((env) => env.nodes(3, (node) => {
            const restarted = Boolean(node.kept.rows), rows = node.kept.rows ??= new Map();
            const apply = (row) => rows.get(row.key)?.at >= row.at || rows.set(row.key, row);
            const put = (key, value) => void apply({key, value, at: Math.floor(rows.get(key)?.at ?? 0) + 1 + node.id / 4});
            node.onMessage((from, all) => all.forEach(apply));
            node.every(2000, () => node.peers.forEach((peer) => node.send(peer, [...rows.values()])));
            return {put, delete: (key) => put(key), get: (key) => rows.get(key)?.value,
                    ...(restarted && process.argv[3] && {[process.argv[3]]: () => new Promise(() => {})})};
          }, {consistency: 'eventual'}), {disposable: true});""")
        store = f"exec:node hangs.js {SOURCE}/libraries/node/api.js"
        self.fuzz(shlex.quote(store), 0, f"--faults crash {FIND_ONLY}")
        for verb in "delete", "put":
            said = self.sh(f"causalcheck fuzz '{store} {verb}' --seed 1 --runs 30 --faults crash --keep-going {FIND_ONLY}", 1)
            self.assertRegex(said, rf"has ended, {verb}\(.* does not finish")
            self.assertNotIn("no-lost-writes breaks", said)

    def test_a_storm_of_messages_breaks_the_test(self):
        self.assertIn("each of 2,000 in a row caused the next", self.fuzz(replicas("map", "echoes"), 1, f"--faults none {FIND_ONLY}"))
        self.assertIn("more and more of them", self.fuzz(replicas("map", "multiplies"), 1))

    def test_a_burst_that_ends_is_no_storm(self):
        """After ten hops there are WIDTH messages. Each then has FANOUT successors, for HOPS more hops."""
        self.write("node.js", f"""const [width, fanout, hops, endless] = process.argv.slice(2).map(Number);
        require('{SOURCE}/libraries/node/api').serve((env, map = new Map()) => env.nodes(2, (node) => {{
          if (node.id === 0) node.after(1, () => node.send(1, 1));
          node.onMessage((from, hop) => {{
            for (let left = hop < 10 ? 1 : hop === 10 ? width : hop <= 10 + hops ? fanout : 0; left > 0; --left) node.send(from, hop + 1);
          }});
          return {{get: (key) => map.get(key), put: (key, value) => void map.set(key, value)}};
        }}, {{endless_messages: endless === 1}}), {{disposable: true}});""")
        for shape, code in {"10500 1 3 0": 0, "1 2 15 0": 0, "10500 1 999 0": 1, "10500 1 60 1": 0, "1 2 999 0 late": 1, "100 100 999 1": 1}.items():
            script = [{"invoke": "get", "args": ["a"], "after_ms": 26 if "late" in shape else 50}]  # at 26 ms, the burst has just begun
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script, "backend": f"exec:node node.js {shape}"}))
            said = self.sh("causalcheck replay plan.json --times 1 --call-timeout 5m", code)
            self.assertEqual(("without end" in said, "endless_messages" in said), (code == 1, code == 1 and shape.split()[3] == "0"), said)

    def test_a_node_that_does_not_repeat_is_named(self):
        self.assertRegex(self.fuzz(replicas("map", "unrepeatable"), 0), r"not tested +exact replay: n\d does not repeat: at \d+ ms it sent")
