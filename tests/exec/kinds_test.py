"""Kinds of run: how they are counted, named and chosen, and how a campaign goes on past a failure."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

LEDGER = f"'exec:node {SOURCE}/fixtures/kept/ledger.js'"
SLOW = """
const {serve} = require('%s/libraries/node/api');
serve(() => {
  const map = new Map();
  const slow = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  return {put: (k, v) => (slow(), map.set(k, v)), get: (k) => map.get(k), contract: {evicts: false, sorted: true}};
}, {disposable: true});
"""


class KindsTest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, backend, flags, code=0):
        return self.result(f"fuzz {backend} --seed 1 --jobs 1 {FIND_ONLY} {flags}", code)


class Counts(KindsTest):
    def test_each_run_is_counted_under_its_kind(self):
        result = self.fuzz(LEDGER, "--faults crash,power-loss --events 20 --runs 8")
        kinds = result["kinds"]
        self.assertLessEqual({"map", "crash-images", "no-faults"}, {kind for kind in kinds if kinds[kind]["runs"] > 0})
        self.assertEqual(sum(one["runs"] for one in kinds.values()), result["counts"]["runs"])
        self.assertEqual(sum(one["calls"] for one in kinds.values()), result["counts"]["events"])
        self.assertLessEqual({"map", "trial-calls"}, set(result["seconds_by_kind"]))

    def test_verbose_prints_them(self):
        said = self.sh(f"causalcheck fuzz {LEDGER} --seed 1 --runs 2 --kind map --verbose")
        self.assertRegex(said, r"kinds of run +runs +calls +seconds +share\n +map +2 +[\d,]+ +[\d.]+ +\d+ %\n +trial-calls ")

    def test_the_kinds_for_which_the_time_ended_are_named(self):
        result = self.fuzz(LEDGER, "--time 1ms --faults none")
        (line,) = [line for line in result["not_tested"] if line["id"] == "short-time"]
        self.assertRegex(line["text"], "generations.*soak")
        self.assertEqual(line.get("gaps", []), [])

    def test_a_soak_run_that_was_cut_short_is_named(self):
        self.write("slow.js", SLOW % SOURCE)
        result = self.fuzz("'exec:node slow.js'", "--kind soak --time 1ms --vary keys,events", 2)
        self.assertEqual(result["kinds"]["soak"]["shortened"], 1)
        self.assertIn("1 of 1 soak runs", str(result["not_tested"]))


class Choice(KindsTest):
    def test_a_plan_and_its_command_name_the_kind(self):
        result = self.fuzz("'exec:BUG=log-not-synced " + LEDGER[6:], "--faults power-loss --kind crash-images --runs 20", 1)
        self.assertEqual(list(result["kinds"]), ["crash-images"])
        self.assertIn("--kind crash-images", result["command"])
        folder = result["violations"][0]["artifact"]
        self.assertEqual(json.loads(self.read(f"{folder}/plan.json"))["kind"], "crash-images")
        self.sh(f"causalcheck replay {folder} --times 1", 1)

    def test_a_kind_that_cannot_apply_is_refused(self):
        self.assertIn("the kinds are map, queue", self.sh(f"causalcheck fuzz {LEDGER} --kind long", 3))
        self.assertRegex(self.sh(f"causalcheck fuzz {LEDGER} --kind crash-images", 3), "no run of the kind crash-images, but only map")
        self.assertIn("but only cascade", self.sh("causalcheck fuzz memory --kind soak", 3))
        self.assertIn("does not apply to sync engines", self.sh("causalcheck fuzz sync --kind map", 3))

    def test_a_seed_and_a_count_repeat_with_any_number_of_jobs(self):
        fuzz = f"fuzz 'exec:node {SOURCE}/fixtures/api/map.js none' --seed 5 --runs 40 --events 20"
        self.assertEqual(self.result(f"{fuzz} --jobs 1")["kinds"]["map"], self.result(f"{fuzz} --jobs 2")["kinds"]["map"])


class PastAFailure(KindsTest):
    def test_a_fault_that_keeps_ending_runs_is_drawn_less(self):
        flags = "--faults crash,power-loss --kind map --events 12 --runs 30 --keep-going"
        result = self.fuzz("'exec:BUG=log-not-synced " + LEDGER[6:], flags, 1)
        self.assertEqual(list(result["drawn_less"]), ["the fault power-loss"])
        self.assertGreater(result["faults"]["crash"]["hit"], 2 * result["faults"]["power-loss"]["hit"])
        self.assertNotIn("drawn_less", self.fuzz(LEDGER, flags.replace("30", "4")))

    def test_so_is_one_of_nodes_whose_failure_is_known(self):
        fuzz = f"causalcheck fuzz 'exec:node {SOURCE}/fixtures/kept/broadcast.js' --seed 1 --jobs 1 --runs 60 --known known {FIND_ONLY}"
        self.write("known", "")
        self.write("known", "\n".join(line for line in self.sh(f"{fuzz} --keep-going", 1, BUG="rows-not-kept").splitlines() if line[8:11] == " 20"))
        self.assertRegex(self.sh(fuzz, BUG="rows-not-kept"), r"drawn less +the fault crash \(left out of \d+ runs\)")
