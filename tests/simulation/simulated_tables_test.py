"""Tables in lock step: a race replays exactly, storage calls meet faults, and a search covers every interleaving."""

from tests.program import FIND_ONLY, SOURCE
from tests.simulation.simulation_case import HERE, SimulationCase


class Python(SimulationCase):
    COUNTER = f"python3 -S {SOURCE}/fixtures/api/counter.py"

    def test_a_racy_increment_replays_byte_for_byte(self):
        found = self.breaks(f"BUG=racy {self.COUNTER}", "--jobs 1")
        self.assertIn("increment(", found["counterexample"])
        self.assert_replays(found["artifact"], 30)

    def test_a_retried_increment_shows_only_with_a_lost_response(self):
        flags = "--jobs 1 --events 30 --vary none"
        self.holds(f"BUG=retried {self.COUNTER}", f"{flags} --runs 30")
        self.holds(self.COUNTER, f"{flags} --runs 30 --faults drop-answer")
        found = self.breaks(f"BUG=retried {self.COUNTER}", f"{flags} --faults drop-answer", small=False)
        self.assertIn("drop-answer", found["counterexample"])
        self.assert_replays(found["artifact"])

    def test_every_interleaving_of_two_increments(self):
        search = f"causalcheck fuzz 'exec:{self.COUNTER}' --jobs 1 --every-interleaving --program=new:increment,increment"
        self.sh(search)
        self.assertIn("model breaks", self.sh(search, 1, BUG="racy"))


class Commits(SimulationCase):
    COMMITS = f"python3 -S {SOURCE}/fixtures/api/commits.py"
    GENERATIONS, SIZES = "generations", "sizes"

    def run_seed(self, words, kind, code):
        return self.result(f"fuzz 'exec:{self.COMMITS} {words}' --kind {kind} --seed 1 --jobs 1 {FIND_ONLY}", code)

    def test_the_hundredth_commit(self):
        self.run_seed("", self.GENERATIONS, 0)
        self.assertIn('"v99" instead of "v100"', self.run_seed("two-digits", self.GENERATIONS, 1)["violations"][0]["sentence"])

    def test_a_huge_value(self):
        self.assertNotIn("large values", str(self.run_seed("", self.SIZES, 0)["not_tested"]))
        self.run_seed("one-part", self.SIZES, 1)
        self.assertIn("too many storage calls", str(self.run_seed("pieces", self.SIZES, 0)["not_tested"]))


class Node(Python):
    COUNTER = f"node {SOURCE}/fixtures/api/counter.js"

    def setUp(self):
        super().setUp()
        self.install_node_library()
        self.env["NODE_PATH"] = str(HERE / "node_modules")
