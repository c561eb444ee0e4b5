"""I/O errors reach each site of a store's file calls, and the store has to be readable afterwards."""

import sys

from tests.folder.folder_tests import FolderTest
from tests.program import FIND_ONLY, SOURCE


class Sites(FolderTest):
    def campaign(self, bug, code, runs=100, faults="io-error", flags=FIND_ONLY, kind="sweep"):
        return self.result(f"fuzz 'exec:{sys.executable} -S {SOURCE}/tests/folder/sharded_store.py {bug}' --faults {faults} "
                           f"--seed 1 --kind {kind} --runs {runs} --events 16 {flags}", code)

    def found(self, bug):
        result = self.campaign(bug, 1)
        self.sh(f"causalcheck replay {self.artifact(result)} --times 1", 1)
        return result["violations"][0]["counterexample"]

    def test_a_correct_store_holds_with_an_error_at_each_site(self):
        result = self.campaign("", 0, runs=6, faults="io-error,power-loss")
        sites = result["faults_at_site"]["io-error"]
        self.assertLessEqual({"first open: write of *.new", "recovery: read of index", "close: rename to index", "open: read of index",
                              "get: read of *.rows", "put: fsync of *.new", "maintain: rename to index"}, set(sites))
        self.assertEqual([site for site, errors in sites.items() if errors == 0], [])
        self.assertNotIn("sites", [line["id"] for line in result["not_tested"]])

    def test_what_had_no_error_is_named_and_fails_no_strict_test(self):
        for faults, kind, untested in ("io-error", "sweep", "sites"), ("power-loss", "map", "io-errors"):
            with self.subTest(faults):
                lines = [line for line in self.campaign("", 0, 2 if faults == "io-error" else 12, faults, kind=kind)["not_tested"] if line["id"] == untested]
                self.assertEqual([line.get("gaps", []) for line in lines], [[]])

    def test_a_default_budget_goes_on_until_each_site_has_had_its_error(self):
        result = self.result(f"fuzz 'exec:{sys.executable} -S {SOURCE}/tests/folder/sharded_store.py' --faults io-error --seed 1 --events 16 "
                             f"--time 100ms --max-time 1h --jobs 2 {FIND_ONLY}")
        self.assertNotIn(0, result["faults_at_site"]["io-error"].values())

    def test_an_error_in_the_first_open(self):
        self.assertRegex(self.found("create-write"), r"in an empty folder.*write of index.new")

    def test_an_error_late_in_a_call(self):
        self.assertIn("fsync of index.new failed", self.found("index-sync"))

    def test_an_error_in_the_first_read_of_a_file(self):
        self.assertRegex(self.found("first-read"), r"of \d.rows failed")

    def test_the_first_error_at_a_site_is_followed_by_reads_before_the_restart(self):
        for bug, code in ("", 0), ("shows-early", 1):
            with self.subTest(bug):
                self.campaign(bug, code, runs=3, flags=f"--claim linearizable {FIND_ONLY}")

    def test_an_error_in_close(self):
        self.assertIn("write of index.new", self.found("close-write"))

    def test_acknowledged_data_have_to_be_readable_after_a_reopening(self):
        self.assertRegex(self.sentence(self.campaign("shard-write", 1)), r"after the last fault has ended, get\(")

    def test_a_test_that_keeps_going_reaches_each_site(self):
        result = self.result(f"fuzz 'exec:{sys.executable} -S {SOURCE}/tests/folder/sharded_store.py index-sync' --faults io-error --seed 1 "
                             f"--events 16 --time 100ms --max-time 1h --jobs 2 --keep-going {FIND_ONLY}", 1)
        self.assertNotIn(0, result["faults_at_site"]["io-error"].values())

    def test_a_crash_names_the_call_that_has_failed(self):
        self.assertRegex(self.campaign("crashes", 1)["violations"][0]["counterexample"], r"io-error: \w+ (of|to) ")


class Surveys(FolderTest):
    def sweep(self, words, code):
        return self.result(f"fuzz 'exec:{sys.executable} -S {SOURCE}/tests/folder/merging_store.py {words}' --faults io-error,power-loss "
                           f"--kind sweep --seed 1 {FIND_ONLY}", code)

    def found(self, words):
        return (self.artifact(self.sweep(words, 1)) / "history.jsonl").read_text()

    def test_a_correct_store_holds(self):
        sites = self.sweep("maintains", 0)["faults_at_site"]["io-error"]
        self.assertLessEqual({"put: fsync of *.merge", "recovery: write of *.repair"}, {site for site, errors in sites.items() if errors > 0})

    def test_an_error_that_only_an_old_store_meets(self):
        self.assertIn("fsync of next.merge failed", self.found("merge-sync"))

    def test_an_error_in_the_recovery_from_a_torn_write(self):
        self.assertIn("write of next.repair", self.found("repair-write"))

    def test_an_error_that_loses_only_later_writes(self):
        self.assertIn("openat of log failed", self.found("maintains stale-log"))

    def test_an_error_between_the_first_and_the_last_call_of_a_site(self):
        self.assertIn("write of log failed", self.found("middle-write"))

    def test_runs_without_faults_make_the_store_old_too(self):
        store = f"'exec:{sys.executable} -S {SOURCE}/tests/folder/merging_store.py merge-skips'"
        self.result(f"fuzz {store} --faults crash --kind no-faults --seed 1 --runs 40 {FIND_ONLY}", 1)
