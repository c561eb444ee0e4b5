"""States, syncs, changes of members and tolerated failures, all in one store."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest


class Protocols(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, words, code, flags=FIND_ONLY, runs=60, **contract):
        return self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/tests/network/majority.js {words}' --jobs 1 --seed 1 "
                       f"--runs {3000 if code == 1 else runs} {flags}", code, CONTRACT=json.dumps(contract))

    def shrunk(self, words):
        said = self.fuzz(words, 1, UNTIMED)
        self.assertIn("byte for byte", self.sh("causalcheck replay causalcheck-out/*/shrunk", 1))
        return said

    def test_the_correct_store_holds_without_a_gap(self):
        for words in "linearizable", "eventual asks-in-invariant":
            with self.subTest(words):
                self.assertNotIn("progress without a node", self.fuzz(words, 0))

    def test_a_crash_loses_what_was_not_synced(self):
        self.assertRegex(self.shrunk("linearizable acks-early"), r"(?s)n\d starts a sync.*crash")

    def test_a_broken_invariant_shows_the_states(self):
        said = self.shrunk("linearizable miscounts")
        self.assertIn("an invariant breaks: a count went back", said)
        self.assertRegex(said, r"(?s)(n\d) is now \{ merges: 1 \}.*\1 is now \{ merges: \d \}\s+the invariant fails")
        self.assertIn("is now { merges: 1 }", self.sh("cat causalcheck-out/*/shrunk/report.html"))
        self.assertIn("is now { merges: 1 }", self.sh("cat causalcheck-out/*/messages.txt"))
        self.assertIn("a count went back", self.sh("causalcheck check causalcheck-out/*/shrunk/history.jsonl", 1))

    def test_the_verb_is_checked_between_two_events(self):
        self.assertIn("an invariant breaks", self.shrunk("linearizable tears"))

    def test_the_others_have_to_serve(self):
        self.assertRegex(self.shrunk("linearizable needs-all"), r"without n\d, which the contract tolerates")
        for fault in "crash", "partition", "pause":
            with self.subTest(fault):
                self.assertIn("which the contract tolerates", self.fuzz("eventual needs-all", 1, f"--faults {fault} {FIND_ONLY}"))

    def test_only_what_is_promised_and_can_be_reached_is_demanded(self):
        self.assertIn("progress without a node", self.fuzz("linearizable needs-all", 0, runs=10, tolerates=None))
        self.assertIn("tolerates needs one of the faults", self.fuzz("linearizable needs-all", 0, "--faults loss", runs=10))

    def test_a_script_that_reads_only_at_the_absent_node_accuses_nobody(self):
        script = [{"invoke": "put", "args": ["a", "v1"]}, {"network": "pause", "to": [0], "target": "ending"},
                  {"invoke": "settle", "awaits": "link"}, {"invoke": "get", "args": ["a"]}]
        for bug, code in ("", 0), ("needs-all", 1):
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                                "backend": f"exec:node {SOURCE}/tests/network/majority.js linearizable {bug}"}))
            self.sh("causalcheck replay plan.json", code)

    def test_messages_that_a_fault_holds_are_no_storm(self):
        self.write("store.js", f"""require('{SOURCE}/libraries/node/api').serve((env, map = new Map()) => env.nodes(2, (node) => {{
          const resend = () => {{ for (let i = 0; i < 1000; ++i) node.send(1, 0); }};
          node.onMessage((from, hops) => hops > 0 && node.send(from, hops - 1));
          node.after(1, () => node.send(1, 12));
          return {{get: (key) => map.get(key), put(key, value) {{ map.set(key, value); node.every(1, resend); }}}};
        }}), {{disposable: true}});""")
        script = [{"network": "delay", "ms": 10**9, "after_ms": 50}, {"invoke": "put", "args": ["a", "v1"]}, {"network": "heal", "after_ms": 1100}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script, "backend": "exec:node store.js"}))
        self.assertIn("piled up behind a fault", self.sh("causalcheck replay plan.json --times 1", 2))

    def test_only_the_removed_node_is_excused(self):
        self.assertRegex(self.shrunk("linearizable removes-another"), r"maintain\.remove\(n\d\)")

    def test_a_way_that_takes_a_node_has_to_work_again(self):
        self.fuzz("linearizable warms-up", 0, "--faults crash")
        for way in "ping", "remove":
            with self.subTest(way):
                self.assertRegex(self.fuzz(f"linearizable {way}-stays-broken", 1, f"--faults crash {FIND_ONLY}"),
                                 rf"after the last fault has ended, maintain\.{way}\(n\d\)")

    def test_a_retry_does_not_hide_a_rejected_write(self):
        self.assertIn("not now", self.fuzz("linearizable rejects-late", 1))

    def test_shrinking_stays_at_its_assertion(self):
        """Once five deletes have failed, one fails too if no put precedes it. Only the line can tell these failures apart."""
        for between, deletes in ("\n", 5), (" ", 1):
            self.write("store.js", f"""const fs = require('node:fs');
              require('{SOURCE}/libraries/node/api').serve((env, map = new Map(), deletes = 0, puts = 0) => env.nodes(3, (node) => {{
                function check() {{
                  if (deletes >= 5) fs.writeFileSync('found', '');
                  const isEarly = deletes > 0 && puts === 0 && fs.existsSync('found');
                  if (deletes >= 5) throw new Error('broken');{between}if (isEarly) throw new Error('broken');
                }}
                const checked = () => (node.after(1, check), node.sleep(2));
                return {{get: (key) => map.get(key), put: (key, value) => (map.set(key, value), ++puts, checked()),
                        delete: (key) => (map.delete(key), ++deletes, checked())}};
              }}), {{disposable: true}});""")
            said = self.sh(f"rm -f found; causalcheck fuzz 'exec:node store.js' --jobs 1 --seed 1 --runs 500 --faults none {UNTIMED}", 1)
            self.assertEqual(said.count(": delete("), deletes, said)

    def test_terms_that_cannot_apply_are_refused(self):
        for text, contract in {"a whole number below": {"tolerates": 3}, "has no such way": {"removes_node": ["evict"]},
                               "only a restart": {"restarts": False}, "add kept_needs_sync": {"kept_needs_sync": False}}.items():
            with self.subTest(text):
                self.assertIn(text, self.fuzz("linearizable", 4, **contract))
