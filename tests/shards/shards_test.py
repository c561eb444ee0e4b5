"""Shards that are merged, campaigns that are watched and go on, a corpus that is shared."""

import json
import signal
import zlib
from typing import Any
from xml.etree import ElementTree

from tests.program import SOURCE, ProgramTest, free_port

WRONG = "planted:stale-follower --events 20 --shrink-runs 50"


def sums(result: Any) -> Any:
    """What does not depend on how a campaign was divided."""
    found = [(one["fingerprint"], one["seed"], one["runs"]) for one in result["violations"]]
    return result["verdict"], result["counts"] | {"compared": 0}, result["guarantees"], result["faults"], found


class Merge(ProgramTest):
    def shards(self, campaign: str, numbers: str, code: int = 0) -> None:
        for number in numbers:
            self.sh(f"causalcheck fuzz {campaign} --shard {number}/3 --out shards/{number}", code)

    def test_shards_come_to_what_one_campaign_does(self) -> None:
        for campaign, code in ("memory --seeds 1..90 --faults delay", 0), (f"{WRONG} --seeds 1..30 --keep-going", 1):
            self.sh("rm -rf shards")
            self.shards(campaign, "123", code)
            self.assertEqual(sums(self.result("merge shards", code)), sums(self.result(f"fuzz {campaign}", code)))

    def test_nothing_holds_until_the_missing_shard_is_made_as_it_says(self) -> None:
        self.shards("memory --runs 90", "13")
        merged = self.result("merge shards/{1,2,3}", 2)
        self.assertEqual(merged["why"], "shard 2 missing")
        self.assertIn("shard 2 missing", self.read("causalcheck-merged/index.html"))
        junit = ElementTree.fromstring(self.read("causalcheck-merged/junit.xml"))
        self.assertIsNotNone(junit.find(".//testcase[@name='shard 2']/error"))
        self.sh(merged["shards"][1]["command"])
        self.assertEqual(self.result("merge shards")["counts"]["runs"], 90)

    def test_a_finding_stands_and_replays_where_its_folder_was_moved(self) -> None:
        self.shards(f"{WRONG} --seeds 1..30", "1", 1)
        self.sh("mv shards 'down loaded'")
        merged = self.result("merge 'down loaded'", 1)
        self.assertEqual([(one["first"], one["last"]) for one in merged["shards"]], [(1, 1), (2, 3)])
        self.assertIn("down loaded", merged["violations"][0]["again"][0]["command"])
        self.sh(merged["violations"][0]["again"][0]["command"], 1)
        self.assertIn("1 fails still", self.sh(f"causalcheck fuzz {WRONG} --corpus causalcheck-merged/corpus", 1))

    def test_a_second_try_counts_once_and_hides_nothing(self) -> None:
        fuzz = "causalcheck fuzz 'exec:sh store' --seeds 1..20 --events 30 --shard 1/1 --shrink-time 0"
        self.write("store", f"exec python3 '{SOURCE}/examples/exec/keys.py'")
        self.sh(f"{fuzz} --out tries/good")
        self.sh(f"sed 's/return store.get(key)/return None/' '{SOURCE}/examples/exec/keys.py' >wrong.py")
        self.write("store", "exec python3 wrong.py")
        self.sh(f"{fuzz} --out tries/bad", 1)
        merged = self.result("merge tries tries/good", 1)
        self.assertEqual(merged["counts"]["runs"], 20)
        self.assertGreater(merged["latency"]["commit"]["calls"], 0)
        self.assertIn("<failure", self.read("causalcheck-merged/junit.xml"))

    def test_what_is_no_campaign_is_refused(self) -> None:
        self.assertIn("no shard left a record", self.sh("causalcheck merge .", 3))
        self.shards("memory --seeds 1..90", "1")
        for other in "--seeds 2..91", "--seeds 1..90 --clients 4":
            self.shards(f"memory {other}", "2")
            self.assertIn("different campaigns", self.sh("causalcheck merge shards", 3))

    def test_a_damaged_record_is_named(self) -> None:
        self.shards("memory --seeds 1..90", "123")
        name = "shards/2/campaign-memory-2-of-3.json"
        record = json.loads(self.read(name))
        short = record["state"] | {"shards": "three"}
        checksum = zlib.crc32(json.dumps(short, separators=(",", ":")).encode())
        for text, why in (
            (self.read(name)[:500], "is damaged"),
            ("[]", "is not a campaign checkpoint"),
            (json.dumps(record | {"state": short}), "checksum"),
            (json.dumps(record | {"state": short, "checksum": checksum}), "of its state"),
            (json.dumps(record | {"version": 99}), "upgrade causalcheck"),
        ):
            self.write(name, text)
            self.assertRegex(self.result("merge shards", 2)["problems"][0], f"{name} .*{why}")


class LongCampaign(ProgramTest):
    def test_one_that_was_killed_comes_to_the_same_end(self) -> None:
        campaign = f"fuzz {WRONG} --seeds 1..10000 --keep-going --jobs 2"
        for how in signal.SIGKILL, signal.SIGTERM:
            before = self.recorded_runs("out")
            process = self.start(f"causalcheck {campaign} --resume --out out")
            self.wait_until(lambda: self.recorded_runs("out") > before or process.poll() is not None)
            process.send_signal(how)
            process.wait()
        whole = sums(self.result(campaign, 1))
        resumed = self.result(f"{campaign} --resume --out out", 1)
        self.assertEqual(sums(resumed), whole)
        self.sh(f"causalcheck replay {resumed['violations'][0]['shrunk']['artifact']}", 1)
        self.assertIn("This campaign has finished", self.sh(f"causalcheck {campaign} --resume --out out", 1))
        self.assertIn("another campaign", self.sh(f"causalcheck {campaign} --topics 2 --resume --out out", 3))

    def test_findings_show_while_it_runs_and_outlive_it(self) -> None:
        fuzz = f"causalcheck fuzz {WRONG} --time 1h --keep-going --resume --out out --html page --prometheus m.prom"
        process = self.start(fuzz)
        self.wait_until(lambda: 'verdict="breaks"} 1' in self.read("m.prom"))
        self.assertRegex(self.read("page/index.html"), '(?s)http-equiv="refresh".*What was found.*Interleavings')
        self.assertIn("still running", self.sh(fuzz, 3))
        process.kill()
        process.wait()
        merged = self.result("merge out", 1)
        self.assertEqual(merged["shards"][0]["state"], "unfinished")
        self.assertTrue(merged["saved"])
        self.start(fuzz)
        self.wait_until(lambda: self.read("said").count("Again:") == 2)
        self.assertIn("resuming after", self.read("said"))
        self.assertEqual(len({line for line in self.read("said").splitlines() if "Again:" in line}), 1, "its seed")

    def test_nothing_holds_before_the_end(self) -> None:
        process = self.start("causalcheck fuzz memory --time 1h --shard 1/1 --html page --prometheus m.prom")
        self.wait_until(lambda: "guarantee=" in self.read("m.prom"))
        self.assertIn("<h1>Running", self.read("page/index.html"))
        self.assertIn('verdict="unknown"} 1', self.read("m.prom"))
        process.terminate()
        self.assertEqual(process.wait(), 143)
        self.assertNotIn('"refresh"', self.read("page/index.html"))
        self.assertIn('causalcheck_running{shard="1/1",backend="memory"} 0', self.read("m.prom"))
        self.assertEqual(self.result("merge causalcheck-out", 2)["why"], "shard 1 unfinished")

    def test_a_run_that_the_shutdown_cut_off_is_made_again(self) -> None:
        self.write("store.py", (SOURCE / "examples/exec/keys.py").read_text().replace("    store[key] = value", """\
    import os, time
    if len(store) > 2 and os.path.exists("hang"):
        os.rename("hang", "hangs")
        while os.path.exists("hangs"): time.sleep(0.05)
        os._exit(1)
    store[key] = value"""))
        self.write("hang", "yes")
        campaign = "fuzz 'exec:python3 store.py' --seeds 1..20 --events 30 --resume"
        process = self.start(f"causalcheck {campaign}")
        self.wait_until(lambda: self.read("hangs"))
        process.terminate()
        self.sh("rm hangs")
        self.assertEqual(process.wait(), 143)
        self.assertEqual(self.result(campaign)["counts"]["runs"], 20)


class SharedCorpus(ProgramTest):
    def share(self, corpus: str) -> None:
        fuzz = f"fuzz {WRONG} --corpus {corpus}"
        shards = [self.start(f"causalcheck {fuzz} --seeds 1..40 --keep-going --shard {i}/4") for i in range(1, 5)]
        self.assertEqual([shard.wait() for shard in shards], [1] * 4, self.read("said"))
        found = {one["fingerprint"] for one in self.result("merge causalcheck-out", 1)["violations"]}
        saved = self.result(f"{fuzz} --out elsewhere", 1)["corpus"]
        self.assertEqual({one["path"].split("-")[-2] for one in saved if one["outcome"] == "fails still"}, found)

    def test_a_folder_loses_nothing(self) -> None:
        self.share("corpus")

    def test_a_bucket_loses_nothing(self) -> None:
        s3rver = SOURCE / "adapters/support/servers/npm/node_modules/s3rver/bin/s3rver.js"
        self.needs(s3rver.exists(), "s3rver")
        port = free_port()
        self.sh("mkdir data")
        self.start(f"node '{s3rver}' -d data -a 127.0.0.1 -p {port} --silent --configure-bucket team")
        self.wait_until(lambda: "listening" in self.read("said"))
        self.share(f"s3://127.0.0.1:{port}/team/our/corpus")
        refused = self.sh(f"causalcheck merge causalcheck-out --out kept --corpus s3://127.0.0.1:{port}/none", 1)
        self.assertIn("is kept in kept/corpus", refused)
        self.assertTrue(self.read("kept/corpus/*.json"))
