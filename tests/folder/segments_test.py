"""Bugs of a recovery that need a power loss after a crash, many files, or a record of one size."""

import json
import shlex
import sys

from tests.folder.folder_tests import FolderTest
from tests.program import FIND_ONLY, SOURCE

GENERATIONS, BLOCK_ENDS, SIZES, IMAGES = "generations", "block-ends", "sizes", "crash-images"
CUTS = "--faults crash,power-loss"


class SegmentsTest(FolderTest):
    def run_seed(self, words, kind, code, flags="--faults none", seed=1):
        backend = shlex.quote(f"exec:{sys.executable} -S {SOURCE}/fixtures/api/segments.py {words}")
        return self.result(f"fuzz {backend} --kind {kind} --seed {seed} --jobs 1 {FIND_ONLY} {flags}", code)


class PageCache(SegmentsTest):
    def test_a_value_that_was_read_has_to_be_synced_only_under_linearizable(self):
        flags = f"{CUTS} --events 10 --claim linearizable"
        found = self.run_seed("unsynced-recovery", IMAGES, 1, f"{flags} --runs 50")
        plan = json.loads((self.artifact(found) / "plan.json").read_text())

        def replay(code, old="", new="", claim="--claim linearizable"):
            self.write("plan.json", json.dumps(plan).replace(old, new))
            return self.sh(f"causalcheck replay plan.json --times 1 {claim}", code)

        self.assertRegex(replay(1), r"(?s)crash.*power-loss")
        replay(0, "unsynced-recovery", "")
        replay(0, claim="")

    def test_an_acknowledged_write_needs_what_the_recovery_found(self):
        flags = f"{CUTS} --events 10 --file-system posix"
        found = self.run_seed("unsynced-name", IMAGES, 1, f"{flags} --runs 50")
        self.assertIn("creation of logs undone", (self.artifact(found) / "report.txt").read_text())
        self.run_seed("", IMAGES, 0, flags, found["violations"][0]["seed"])

    def test_one_seed_of_images_loses_power_after_each_kind_of_kill(self):
        for seed in 1, 2, 3:  # the third begins with an old store
            with self.subTest(seed):
                self.run_seed("unsynced-name", IMAGES, 1, f"{CUTS} --file-system posix --runs 1", seed)


class Scale(SegmentsTest):
    def test_the_control_holds(self):
        for kind in GENERATIONS, BLOCK_ENDS, SIZES:
            self.assertNotIn("large values", str(self.run_seed("", kind, 0)["not_tested"]))

    def test_the_hundredth_file(self):
        self.run_seed("two-digits", GENERATIONS, 1)

    def test_a_header_across_the_end_of_a_block(self):
        self.run_seed("split-header", BLOCK_ENDS, 1)

    def test_a_record_of_a_whole_block(self):
        self.assertIn("4080 bytes", self.sentence(self.run_seed("whole-block", SIZES, 1)))

    def test_a_huge_value_has_to_be_recovered(self):
        self.run_seed("huge-record", SIZES, 1)

    def test_the_other_bugs_are_found_across_crashes(self):
        for words, kind in ("text-order", GENERATIONS), ("split-header", BLOCK_ENDS), ("whole-buffer", SIZES), ("huge-record", SIZES):
            with self.subTest(words):
                self.assertIn("crash", (self.artifact(self.run_seed(words, kind, 1, "--faults crash")) / "report.txt").read_text())
                self.run_seed("", kind, 0, "--faults crash")

    def expect_hint(self, words):
        self.assertIn("large values: put(", str(self.run_seed(words, SIZES, 0, "--faults none --strict")["not_tested"]))

    def test_a_mistaken_error_for_a_huge_value_breaks(self):
        self.assertIn("TypeError", self.sentence(self.run_seed("raises", SIZES, 1)))

    def test_clean_refusals_are_hints(self):
        for words in "rejects", "disconnects", "fills":
            with self.subTest(words):
                self.expect_hint(words)

    def test_an_exit_at_a_huge_value_breaks(self):
        self.assertIn("signal 6", self.sentence(self.run_seed("exits", SIZES, 1)))
