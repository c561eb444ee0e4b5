"""Every kind of subject works with every flag of a campaign."""

import json
import shutil
from xml.etree import ElementTree

from tests.program import SOURCE, ProgramTest

RECORDS = SOURCE / "fixtures/release/e0d7f7b/records"

# A key-value store that forgets its writes while CAUSALCHECK_MODE is "forget". Plans have the value of such a variable.
KEYS = (SOURCE / "examples/exec/keys.py").read_text().replace(
    "    return store.get(key)",
    "    import os\n    return None if os.environ.get('CAUSALCHECK_MODE') == 'forget' else store.get(key)")


def sums(result):
    """What does not depend on how a campaign was divided."""
    found = [(one["fingerprint"], one["seed"], one["runs"]) for one in result["violations"]]
    return result["verdict"], result["counts"]["runs"], result["counts"]["broke"], found


class Subject:
    """`wrong` has a planted bug and `right` is its control. `few` is a small budget, `endless` a large one."""

    wrong = right = few = ""
    endless = "--seed 1 --time 1h --small-first no"
    repeats_exactly = True

    def setUp(self):
        super().setUp()
        self.write("keys.py", KEYS)
        self.fuzz = f"fuzz {self.wrong} {self.few} --shrink-runs 30"

    def assert_same(self, one, other):
        keep = 4 if self.repeats_exactly else 2
        self.assertEqual(sums(one)[:keep], sums(other)[:keep])

    def test_jobs_and_shards_give_the_result_of_one_job(self):
        for spec, code in (self.right, 0), (self.wrong, 1):
            campaign = f"fuzz {spec} {self.few} --keep-going --shrink-time 0"
            alone = self.result(campaign, code)
            self.assert_same(self.result(f"{campaign} --jobs 2", code), alone)
            self.sh(f"causalcheck {campaign} --shard 1/3 --out shards{code} || [ $? -le 2 ]")
            if code == 0:
                self.assertIn("shards 2 to 3 missing", self.result("merge shards0", 2)["why"])
            for shard in 2, 3:
                self.sh(f"causalcheck {campaign} --shard {shard}/3 --out shards{code} || [ $? -le 2 ]")
            self.assert_same(self.result(f"merge shards{code}", code), alone)

    def test_it_resumes_after_a_kill_and_keeps_its_findings(self):
        fuzz = f"causalcheck fuzz {self.wrong} {self.endless} --keep-going --resume --out out"
        for _ in range(2):
            before = self.recorded_runs("out")
            process = self.start(fuzz)
            self.wait_until(lambda runs=before: self.recorded_runs("out") > runs and self.state()["found"])
            process.kill()
            process.wait()
        self.assertRegex(self.read("said"), "resuming after [1-9]")
        state = self.state()
        if not state["position"]:
            self.assertEqual(state["summary"]["runs"], state["seeds_done"], "no seed counts twice")
        merged = self.result("merge out", 1)
        self.assertEqual(merged["shards"][0]["state"], "unfinished")
        self.sh(merged["violations"][0]["again"][0]["command"], 1)

    def state(self):
        return json.loads(self.read("out/campaign-*.json"))["state"]["result"]

    def test_a_saved_plan_fails_the_next_campaign(self):
        saved = self.result(f"{self.fuzz} --corpus corpus", 1)["saved"]
        self.assertEqual(len(saved), 1)
        self.sh(f"causalcheck replay {saved[0]}", 1)
        again = self.result(f"{self.fuzz} --corpus corpus", 1)
        self.assertEqual([one["outcome"] for one in again["corpus"]], ["fails still"])

    def test_known_failures_pass_until_their_day(self):
        self.write("known", "")
        fuzz = f"fuzz {self.wrong} {self.few} --keep-going --shrink-time 0 --known known"
        for _ in range(10):
            said = self.sh(f"causalcheck {fuzz} || [ $? -le 2 ]")
            lines = {line[:8]: line for line in said.split("with your reason:\n")[-1].splitlines()
                     if line[8:11] == " 20"}
            if not lines:
                break
            self.write("known", self.read("known") + "".join(f"{line}\n" for line in lines.values()))
        self.assertNotIn(": breaks", said)
        self.assertIn("known until", said)
        self.sh("sed -i -E 's/^(.{8}) 20../\\1 2001/' known")
        self.assertIn("expired, so it counts", self.sh(f"causalcheck {fuzz}", 1))

    def test_every_output_shows_the_finding(self):
        violations = self.result(f"{self.fuzz} --env COLOUR=red --junit j.xml --html page --prometheus m", 1)["violations"]
        found = next(one for one in violations if one["fingerprint"] in self.read("page/index.html"))
        junit = ElementTree.fromstring(self.read("j.xml"))
        self.assertIsNotNone(junit.find(f".//testcase[@name='{found['guarantee']}']/failure"))
        self.assertTrue(self.read("page/reports/*.html"))
        self.assertIn('verdict="breaks"} 1', self.read("m"))
        self.assertRegex(self.read("m"), f'guarantee_broken_total.*"{found["guarantee"]}"}} [1-9]')
        self.assertNotIn('"red"', self.read(f"{found['artifact']}/plan.json"))
        self.assertIn("needs the variable COLOUR", self.sh(f"causalcheck replay {found['artifact']}", 3))
        self.assertRegex(found["command"], "--env COLOUR( |$)")
        self.sh(found["command"], 1, COLOUR="red")


class Log(Subject, ProgramTest):
    wrong, right = "planted:stale-follower --events 20", "planted:stale-follower/twin --events 20"
    few = "--seeds 1..30"


class KeyValueStore(Subject, ProgramTest):
    right = "'exec:python3 keys.py' --events 20"
    wrong = f"{right} --env CAUSALCHECK_MODE=forget"
    few = "--seeds 1..24"
    repeats_exactly = False


class SyncEngine(Subject, ProgramTest):
    wrong, right = "planted:snapshot-gap", "sync"
    few = "--seeds 1..90"
    endless = "--seed 1 --time 1h"


class Search(Subject, ProgramTest):
    wrong = "planted:stale-follower --every-interleaving --clients 2"
    right = "planted:stale-follower/twin --every-interleaving --clients 2"
    few = "--calls 4"
    endless = "--calls 12"


class StaleRecords(ProgramTest):
    fuzz = "fuzz 'exec:python3 keys.py' --seeds 1..24 --events 20 --shrink-time 0 --out out"

    def setUp(self):
        super().setUp()
        self.write("keys.py", KEYS)

    def shard(self, number, code=0):
        self.sh(f"causalcheck {self.fuzz} --shard {number}/2", code)

    def test_a_shard_that_does_not_start_loses_its_old_verdict(self):
        self.shard(1)
        self.shard(2)
        self.sh("causalcheck merge out")
        self.write("keys.py", "raise SystemExit('no such module')")
        self.shard(1, 4)
        self.assertIn("shard 1 unfinished", self.result("merge out", 2)["why"])

    def test_shards_of_two_versions_of_the_code_give_no_verdict(self):
        self.shard(1)
        self.write("imported.py", "LIMIT = 2")
        self.shard(2)
        self.assertIn("different versions of the code", self.result("merge out", 2)["why"])
        self.shard(1)
        self.sh("causalcheck merge out")

    def test_a_finished_campaign_stands_until_the_code_changes(self):
        self.assertNotIn("resumed", self.result(f"{self.fuzz} --resume"))
        self.assertEqual(self.result(f"{self.fuzz} --resume")["resumed"], {"runs": 24, "finished": True})
        self.write("keys.py", KEYS.replace("== 'forget'", "!= 'forget'"))
        self.assertIn("the code under test has changed", self.sh(f"causalcheck {self.fuzz} --resume", 1))

    def test_a_finished_campaign_is_stale_when_its_known_failure_goes(self):
        fuzz = "causalcheck fuzz planted:stale-follower --events 20 --seeds 1..20 --shrink-time 0 --known known"
        self.write("known", "")
        self.sh(f"for _ in 1 2 3 4 5 6 7 8; do {fuzz} | grep -E '^[0-9a-f]{{8}} 20' | sort -uk1,1 >new; cat new >>known; done")
        self.sh(f"{fuzz} --resume")
        self.sh(f"{fuzz} --resume")
        self.write("known", "")
        self.assertIn("no longer accepted", self.sh(f"{fuzz} --resume", 1))

    def test_a_finished_campaign_replays_a_new_corpus_with_its_variables(self):
        self.sh(f"causalcheck {self.fuzz} --resume --corpus corpus")
        self.sh(f"causalcheck {self.fuzz} --env CAUSALCHECK_MODE=forget --corpus corpus", 1)
        resumed = self.result(f"{self.fuzz} --resume --corpus corpus", 1)
        self.assertEqual([one["outcome"] for one in resumed["corpus"]], ["fails still"])

    def test_the_variables_of_a_saved_plan_do_not_reach_the_seeds(self):
        self.sh(f"causalcheck {self.fuzz} --env CAUSALCHECK_MODE=forget --corpus corpus", 1)
        result = self.result(f"{self.fuzz} --corpus corpus --keep-going", 1)
        self.assertEqual((result["why"], result["counts"]["broke"]), ("a saved plan fails", 0))


class ReleasedRecords(ProgramTest):
    """Records of version 1, as e0d7f7b wrote them."""

    def setUp(self):
        super().setUp()
        shutil.copytree(RECORDS, self.folder, dirs_exist_ok=True)

    def test_shards_merge(self):
        merged = self.result("merge holds")
        self.assertEqual(merged["counts"]["runs"], 20)
        self.assertGreater(merged["latency"]["commit"]["calls"], 0)
        self.assertIn("--env MODE ", merged["command"])
        merged = self.result("merge breaks", 1)
        self.assertEqual(merged["counts"]["runs"], 12)
        self.assertIn("--strategy plain", merged["command"])
        self.write("known.txt", "")
        self.assertEqual(sums(merged)[:3], sums(self.result(merged["command"].split(" ", 1)[1], 1))[:3])
        self.sh(f"causalcheck replay {merged['saved'][0]}", 1)

    def test_a_checkpoint_resumes_with_its_counts_and_findings(self):
        before = self.recorded_runs("unfinished")
        campaign = "fuzz planted:stale-follower --seeds 1..1500 --events 20 --keep-going --shrink-time 0"
        said = self.sh(f"causalcheck {campaign} --resume --out unfinished", 1)
        self.assertRegex(said, f"after {before} runs? of causalcheck 0.1.0 .e0d7f7b.. Their counts and findings are kept")
        self.assertEqual(sums(self.result("merge unfinished", 1)), sums(self.result(f"{campaign} --strategy plain", 1)))

    def test_a_search_keeps_its_count_and_starts_its_programs_again(self):
        search = "fuzz memory --every-interleaving --clients 2 --calls 3"
        whole = self.result(search)
        resumed = self.result(f"{search} --out search")
        self.assertEqual(resumed["counts"]["runs"], whole["counts"]["runs"] + 9)
        self.assertEqual(resumed["search"], whole["search"])
        self.assertFalse(self.read("search/*"))
