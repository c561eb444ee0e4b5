"""`simulate` in Node.js: each planted bug is found and replays, and its control holds."""

import shutil

from tests.simulation.simulation_case import HERE, SimulationCase


class NodeSimulation(SimulationCase):
    def setUp(self) -> None:
        super().setUp()
        self.install_node_library()
        shutil.copy(HERE / "stores.mjs", self.folder)

    def test_a_cache_race_is_found_by_search_and_shown_with_file_and_line(self) -> None:
        found = self.breaks("node stores.mjs cache bug")
        line = 1 + next(i for i, text in enumerate(self.read("stores.mjs").splitlines()) if "the read that fills" in text)
        self.assertRegex("\n".join(found["notes"]), rf"get\('run-t0'\) -> \S+  at stores.mjs:{line}\n")
        self.assertIn("gets the response to get(run-t0)", self.sh(f"causalcheck explain {found['artifact']}", 1))
        self.assert_replays(found["artifact"])
        self.holds("node stores.mjs cache", "--runs 40 --faults heavy")

    def test_a_lost_response_below_the_retries_is_found_and_shrunk(self) -> None:
        found = self.breaks("node stores.mjs s3Log bug", "--faults drop-answer --vary none --shrink-time 5m", small=False)
        shrunk = f"{found['artifact']}/shrunk"
        self.assertEqual(self.calls_of(shrunk), ["put"])
        self.assertIn("if-none-match v1 -> 200  [response lost]", self.read(f"{shrunk}/steps.txt"))
        self.assert_replays(shrunk)

    def test_faults_strike_a_correct_store_over_s3(self) -> None:
        kinds = "delay,drop-request,drop-answer,late-request,refuse,reset,truncate,partition,flip,throttle,conflict"
        result = self.holds("node stores.mjs s3Log", f"--runs 30 --events 8 --vary none --faults {kinds}")
        self.assertEqual(",".join(result["faults"]), kinds)
        heavy = self.sh("causalcheck fuzz 'exec:node stores.mjs s3Log' --seed 1 --events 2 --faults heavy", 2)
        self.assertRegex(heavy, r"^Again: .*,throttle,conflict\n")

    def test_stale_listings_come_on_request(self) -> None:
        found = self.breaks("node stores.mjs s3Log", "--faults stale-list")
        self.assertIn("[stale listing]", "\n".join(found["notes"]))
        said = self.sh("causalcheck fuzz 'exec:node stores.mjs plain' --faults throttle", 3)
        self.assertIn("not a simulation with a SimulatedS3", said)

    def test_clocks_differ_only_under_skew(self) -> None:
        self.holds("node stores.mjs lastWriter bug", "--runs 10 --vary none")
        self.breaks("node stores.mjs lastWriter bug", "--faults skew")
        self.holds("node stores.mjs lastWriter", "--runs 10 --vary none --faults skew")

    def test_pollers_run_in_the_background(self) -> None:
        self.holds("node stores.mjs poller", "--runs 6 --events 10 --vary none")
        found = self.breaks("node stores.mjs poller bug", "--faults delay --events 10 --vary none", small=False)
        self.assert_replays(found["artifact"], 1)

    def test_a_deadlock_is_a_finding(self) -> None:
        found = self.breaks("node stores.mjs lock bug", "--faults refuse")
        self.assertEqual(found["guarantee"], "availability")
        self.assertIn("deadlock", found["sentence"])
        self.assert_replays(found["artifact"], 1)
        self.holds("node stores.mjs lock", "--runs 15 --vary none --faults refuse,delay")

    def test_timers_random_numbers_and_the_thread_pool_are_deterministic(self) -> None:
        self.holds("node stores.mjs disorder", "--runs 1 --vary none --history first.jsonl")
        self.assertEqual(*(self.result("replay first.jsonl")["steps"] for _ in range(2)))

    def test_optional_methods(self) -> None:
        self.holds("node stores.mjs allMethods", "--runs 25")
        self.breaks("node stores.mjs allMethods bug", small=False)
        self.sh("causalcheck doctor 'exec:node stores.mjs allMethods'")

    def test_every_interleaving_needs_fewer_runs_if_clients_are_isolated(self) -> None:
        plain, isolated = (
            self.result(f"fuzz 'exec:node stores.mjs {name}' --every-interleaving --program=wr,w")["search"]
            for name in ("plain", "isolated")
        )
        self.assertEqual(plain["behaviours"], isolated["behaviours"])
        self.assertLess(3 * isolated["interleavings"], plain["interleavings"])

    def test_corpus_jobs_and_shards(self) -> None:
        self.breaks("node stores.mjs cache bug", "--corpus corpus")
        again = self.result("fuzz 'exec:node stores.mjs cache bug' --corpus corpus --runs 1", 1)
        self.assertEqual(again["corpus"][0]["outcome"], "fails still")
        for shard in (1, 2):
            self.holds("node stores.mjs cache", f"--runs 8 --jobs 2 --shard {shard}/2 --out shards")
        self.assertEqual(self.result("merge shards")["counts"]["runs"], 8)

    def test_module_state_is_named_and_the_violation_still_reported(self) -> None:
        leaks = self.result("fuzz 'exec:node stores.mjs moduleState' --seed 1 --runs 3", 2)
        self.assertRegex(leaks["why"], r"differ, first in step \d+ .*\n  first .*\n  second .*\nSomething escapes")
        breaks = self.result("fuzz 'exec:node stores.mjs moduleState bug' --seed 1 --runs 3000 --shrink-time 0", 1)
        self.assertRegex("\n".join(breaks["problems"]), r"differs?,? (first )?in step \d+")

    def test_a_store_that_keeps_its_data_is_not_accused(self) -> None:
        result = self.result("fuzz 'exec:node stores.mjs moduleData' --seed 1 --runs 8")
        self.assertIn("still has the data of the run before", result["problems"][0])

    def test_an_open_socket_is_named_and_the_violation_still_reported(self) -> None:
        result = self.result("fuzz 'exec:node stores.mjs socket bug' --every-interleaving --program=wr,r", 1)
        self.assertIn("an open Server keeps the event loop busy", result["problems"][0])

    def test_half_a_surrogate_pair_is_shown_as_a_wrong_value(self) -> None:
        self.write("half.cjs", r"require('causalcheck/simulation').simulate(() => ({put() {}, get: () => 'x\ud83d'}))")
        found = self.breaks("node half.cjs")
        self.assertIn('returns "x\ufffd"', self.read(f"{found['artifact']}/steps.txt"))

    def test_mistakes_are_explained(self) -> None:
        for code, expected in (
            ("simulate(new Map())", "needs a function that makes the store"),
            ("simulate(() => gated(new Map(), {reads: ['fetch']}))", "has no method fetch"),
            ("const store = {put() {}, get() {}, close() {}}; simulate(() => store)", "needs a new store for each run"),
        ):
            self.write("wrong.cjs", f"const {{simulate, gated}} = require('causalcheck/simulation'); {code}")
            self.assertIn(expected, self.sh("causalcheck fuzz 'exec:node wrong.cjs' --seed 1", 4))

    def test_the_skeleton_passes_under_node_test(self) -> None:
        self.sh("causalcheck new-adapter my-store --kind simulated && cd my-store && node --test")
