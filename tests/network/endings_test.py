"""Nodes get the runs of any table, and enough time. After the faults, whatever failed has to work again."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

STAYS_BEHIND = "convergence breaks|the replicas had time to converge"  # the second if a node has missed a delete


class Endings(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, words, code, flags=FIND_ONLY, runs=40):
        return self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/tests/network/last_writer.js {words}' --jobs 1 --seed 1 "
                       f"--runs {3000 if code == 1 else runs} {flags}", code)

    def test_correct_replicas_hold_without_a_gap(self):
        for words in "eventual sweeps compacts", "causal rejoins-late fills rejects-long":
            with self.subTest(words):
                self.fuzz(words, 0)

    def test_each_bug_breaks(self):
        for words, text in {"eventual idle-delete": "no-lost-writes breaks", "eventual trims": '" x "', "causal fails-late": "no snapshot",
                            "causal sweeps sweeps-all": "breaks", "causal compacts compacts-all": "breaks"}.items():
            with self.subTest(words):
                self.assertIn(text, self.fuzz(words, 1))

    def test_a_few_runs_find_what_anti_entropy_soon_repairs(self):
        for bug, code in ("", 0), ("no-causes", 1), ("deletes-lack-causes", 1), ("snapshot-lacks-clock", 1):
            with self.subTest(bug):
                self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/tests/network/vectors.js {bug}' --jobs 1 --seed 1 "
                        f"--runs {600 if code else 60} {FIND_ONLY}", code)

    def test_some_runs_of_effects_restart_all_nodes_after_each_kind_of_write(self):
        for level in "causal", "session", "eventual":
            # The control makes the same runs singly, since a campaign of this kind alone leaves other things untested.
            for bug, seed, runs, code in ("saves-deletes-late", 1, 3, 1), *(("", seed, 1, 0) for seed in (1, 2, 3)):
                with self.subTest(f"{level} {bug} {seed}"):
                    self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/tests/network/last_writer.js {level} spreads-late {bug}' "
                            f"--kind effects --seed {seed} --runs {runs} --faults crash {FIND_ONLY}", code)

    def test_a_fault_outlasts_the_retries(self):
        self.assertRegex(self.fuzz("eventual gives-up", 1, f"--faults partition {FIND_ONLY}"), STAYS_BEHIND)

    def test_a_deleted_value_must_not_come_back(self):
        said = self.fuzz("eventual drops-tombstones", 1, f"--faults partition {UNTIMED}")
        self.assertRegex(said, r"(?s)no-lost-writes breaks.*wait\(\d+ ms\), for as long as replicas may lag.*delete\(")
        self.assertIn("byte for byte", self.sh("causalcheck replay causalcheck-out/*/shrunk", 1))

    def test_a_node_is_away_for_minutes_while_its_keys_change(self):
        self.fuzz("eventual drops-tombstones after-minutes", 1, f"--faults partition {FIND_ONLY}")
        self.assertRegex(self.fuzz("eventual gives-up after-minutes", 1, f"--faults partition {FIND_ONLY}"), STAYS_BEHIND)

    def test_a_limit_on_events_ends_a_wait_before_the_sweep(self):
        for limit, code in ({"or_after_events": 5000}, 0), ({}, 1):
            script = [{"invoke": "put", "args": ["a", "v"]}, {"invoke": "get", "args": ["a"], "after_ms": 1_000_000, **limit}]
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                                "backend": f"exec:node {SOURCE}/tests/network/last_writer.js causal sweeps sweeps-all"}))
            self.sh("causalcheck replay plan.json --times 1", code)

    def test_a_store_that_counts_ticks_gets_minutes(self):
        self.fuzz("eventual repairs-slowly", 0, "--faults loss,partition", runs=15)

    def test_a_verb_has_to_work_again_and_its_shrunk_plan_waits_as_long(self):
        said = self.fuzz("causal dead-delete", 1, UNTIMED)
        self.assertRegex(said, r"600,000 ms after the last fault has ended, delete\(.*the log of tombstones is closed")
        self.assertRegex(said, r"to [12] and 1 fault")
        self.assertIn("byte for byte", self.sh("causalcheck replay causalcheck-out/*/shrunk", 1))

    def test_what_was_excused_is_a_gap(self):
        self.assertIn("--untested replicas-that-reject-reads", self.fuzz("causal never-rejoins", 2, "--faults crash", runs=10))
        self.assertIn("--untested long-values", self.fuzz("causal throws-at-long", 2, runs=10))

    def test_a_verb_of_a_plain_table_has_to_work_again_too(self):
        self.write("store.js", f"""require('{SOURCE}/libraries/node/api').serve(() => {{
          const map = new Map();
          let errors = 0;
          return {{put: (key, value) => void map.set(key, value), get: (key) => map.get(key),
                  crash() {{}}, restart() {{ errors = Number(process.argv[2]); }},
                  delete(key) {{ if (errors-- > 0) throw new Error('not open yet'); map.delete(key); }}}};
        }}, {{disposable: true}});""")
        flags = f"--faults crash --jobs 1 --seed 1 --runs 20 {FIND_ONLY}"
        self.sh(f"causalcheck fuzz 'exec:node store.js 3' {flags}")
        self.assertRegex(self.sh(f"causalcheck fuzz 'exec:node store.js 1e9' {flags} --call-timeout 5s", 1), r"has ended, delete\(.*not open yet")
