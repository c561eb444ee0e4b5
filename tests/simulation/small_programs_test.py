"""A call of a simulation stops at one of its storage calls, meets a fault there, and lets another client make whole calls."""

import json

from tests.program import FIND_ONLY, SOURCE, UNTIMED
from tests.simulation.simulation_case import SimulationCase

BLOBS = f"node {SOURCE}/fixtures/api/blobs.js"
# From this seed on, each one is a small program.
ONLY_SMALL = "--jobs 1 --seed 9007053000000000 --vary keys"
PUT = {"invoke": "put", "args": ["a", "v1"]}
GET = {"invoke": "get", "args": ["a"], "client": "C"}


def held(call, hold, *rivals, fault=None):
    """The entries of `call`, with the calls of client B inside its span."""
    first = {**call, "hold": hold, "span": [1, 2 + 2 * len(rivals)], "faults": [{"inject": fault}] if fault else []}
    return [first, *({**rival, "client": "B", "span": [2 + 2 * i, 3 + 2 * i]} for i, rival in enumerate(rivals))]


class Scripts(SimulationCase):
    def setUp(self):
        super().setUp()
        self.install_node_library()

    def steps(self, bug, script, code, program=BLOBS, **members):
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": f"exec:BUG={bug} {program}",
                                            "store": "disposable", "script": script, **members}))
        return self.sh("causalcheck replay plan.json --times 1", code)

    def expect_bug(self, bug, script):
        self.steps("none", script, 0)
        return self.steps(bug, script, 1)

    def test_a_fault_strikes_the_storage_call_that_it_names(self):
        script = [{"invoke": "putIfAbsent", "args": ["a", "v1"], "faults": [{"inject": "drop-answer", "request": 2}]}, GET]
        self.assertRegex(self.expect_bug("own-412", script), r"PUT bucket/index .*\[response lost")

    def test_other_calls_run_before_the_held_storage_call(self):
        said = self.expect_bug("first-index", [*held({**PUT, "args": ["b", "v0"]}, {"write": 1}, PUT), GET])
        self.assertRegex(said, r"(?s)B +returns.*A +PUT bucket/index .*\[held before this")

    def test_other_calls_run_after_it(self):
        rivals = {**PUT, "args": ["a", "v2"]}, {"invoke": "maintain.sweep"}
        said = self.expect_bug("lost-blob", [PUT, *held(GET, {"gate": 0, "after": True}, *rivals)])
        self.assertRegex(said, r"(?s)C +GET bucket/index .*\[held after this.*B +DELETE")

    def test_a_fault_outlasts_the_retries(self):
        self.steps("cleanup", [*held(PUT, {"write": 1}, fault="drop-answer"), GET], 0)
        said = self.expect_bug("cleanup", [*held(PUT, {"write": 1, "repeats": "retries"}, fault="drop-answer"), GET])
        self.assertIn("a blob of the index is gone", said)

    def test_the_clock_stands_still(self):
        def script(**hold):
            return [*held({**PUT, "args": ["b", "v0"]}, {"write": 0, **hold}, PUT), GET]
        self.steps("time-name", script(), 0)
        self.expect_bug("time-name", script(stops_clock=True))

    def test_a_pause_lasts_an_hour(self):
        self.steps("sweeps-old", [*held(PUT, {"write": 1}, {"invoke": "maintain.sweep"}), GET], 0)
        said = self.expect_bug("sweeps-old", [*held(PUT, {"write": 1}, {"invoke": "maintain.sweep"}, fault="pause"), GET])
        self.assertIn("sent after a pause of 3600 s", said)

    def test_a_call_goes_on_if_the_others_wait_for_it(self):
        put = {**PUT, "args": ["a", 1]}
        self.steps("unfenced", [*held(put, {"write": 1}, {**put, "args": ["b", 2]}), {**GET, "args": ["b"]}], 0,
                   f"node {SOURCE}/fixtures/api/leases.js")

    def test_a_hold_that_is_never_reached_changes_nothing(self):
        self.steps("first-index", [*held({**PUT, "args": ["b", "v0"]}, {"gate": 50}, PUT), GET], 0)

    def test_a_hold_needs_a_simulation(self):
        self.assertIn("needs a simulation", self.steps("none", held(PUT, {"gate": 0}), 4, f"node {SOURCE}/fixtures/api/map.js"))


class Campaigns(SimulationCase):
    def setUp(self):
        super().setUp()
        self.install_node_library()

    def test_each_bug_is_found(self):
        for bug in "first-index", "own-412", "cleanup", "time-name", "sweeps-old", "lost-blob":
            with self.subTest(bug):
                self.sh(f"causalcheck fuzz 'exec:BUG={bug} {BLOBS}' {ONLY_SMALL} --runs 3000 --faults heavy {FIND_ONLY}", 1)

    def test_the_first_programs_lose_the_response_to_each_conditional_write(self):
        for base in range(3):
            said = [self.sh(f"causalcheck fuzz 'exec:BUG=own-412 {BLOBS}' --jobs 1 --seed {9007000000000000 + turn * 10**9 + base} --vary keys "
                            f"--faults heavy {FIND_ONLY} || true") for turn in range(5)]
            self.assertIn(" breaks", "".join(said))

    def test_a_read_must_not_join_an_older_one(self):
        for bug, code in ("joins", 1), ("", 0):
            self.sh(f"causalcheck fuzz 'exec:node {SOURCE}/tests/simulation/shared_reads.js {bug}' {ONLY_SMALL} --runs 300 {FIND_ONLY}", code)

    def test_the_control_holds_and_its_summary_counts_the_points(self):
        small = self.result(f"fuzz 'exec:{BLOBS}' --seed 1 --runs 30 --jobs 1 --faults heavy --strict")["small_programs"]
        self.assertGreater(small["runs"], 50)
        self.assertTrue(10 < small["points_held"] <= small["points_seen"], small)
        self.assertNotIn("small_programs", self.result(f"fuzz 'exec:{BLOBS}' --seed 1 --runs 3 --jobs 1 --small-first no"))

    def test_a_failure_shrinks_replays_and_stays_failing_in_the_corpus(self):
        found = self.result(f"fuzz 'exec:BUG=first-index {BLOBS}' {ONLY_SMALL} --runs 3000 --corpus corpus {UNTIMED}", 1)["violations"][0]
        self.assert_replays(f"{found['artifact']}/shrunk", 1)
        self.assertLessEqual(len(json.loads(self.read(f"{found['artifact']}/shrunk/plan.json"))["script"]), 3)
        self.assertIn("fails still", self.sh(f"causalcheck fuzz 'exec:BUG=first-index {BLOBS}' --corpus corpus --seed 1 --runs 1", 1))

    def test_a_long_call_is_held_at_each_of_its_points(self):
        fuzz = f"fuzz 'exec:python3 -S {SOURCE}/tests/simulation/late_commit.py' {ONLY_SMALL} --runs 1600 --faults drop-answer {FIND_ONLY}"
        small = self.result(fuzz)["small_programs"]
        self.assertEqual((small["points_held"], small["points_seen"]), (26, 26))
        self.env["BUG"] = "1"
        seed = self.result(fuzz, 1)["violations"][0]["seed"]
        self.result(fuzz.replace(ONLY_SMALL, f"--seed {seed} --vary keys").replace("--runs 1600", "--runs 1"), 1)

    def test_gates_in_python_are_held_too(self):
        said = self.sh(f"causalcheck fuzz 'exec:BUG=racy python3 -S {SOURCE}/fixtures/api/counter.py' {ONLY_SMALL} --runs 3000 --shrink-time 0", 1)
        self.assertIn("increment(", said)
