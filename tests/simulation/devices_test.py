"""Local-first clients as a table: env.devices."""

import shutil

from tests.program import UNTIMED
from tests.simulation.simulation_case import HERE, SimulationCase

OUTBOX = f"node {HERE}/outbox.js"


class Devices(SimulationCase):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def test_a_correct_client_holds(self) -> None:
        for faults in "none", "heavy":
            with self.subTest(faults):
                self.holds(OUTBOX, f"--runs 100 --jobs 1 --faults {faults}")

    def test_a_write_during_a_sync_is_lost_and_that_replays(self) -> None:
        found = self.breaks(f"BUG=empties-outbox {OUTBOX}", f"--jobs 1 {UNTIMED}")
        self.assertLessEqual(len(self.read(f"{found['artifact']}/shrunk/plan.json").split('"invoke"')), 6)
        self.assert_replays(f"{found['artifact']}/shrunk")

    def test_a_failure_that_needs_its_schedule_is_shrunk(self) -> None:
        for seed in 200, 300, 400:
            found = self.result(f"fuzz 'exec:BUG=forgets-during-push {OUTBOX}' --seed {seed} --runs 1500 --small-first no --clients 1 --jobs 1 {UNTIMED}", 1)
            self.assertEqual(found.get("problems", []), [])
            self.assertLessEqual(len(self.read(f"{found['violations'][0]['artifact']}/shrunk/plan.json").split('"invoke"')), 6)

    def test_the_syncs_are_shown_although_the_replicas_get_minutes_to_agree(self) -> None:
        said = self.sh(f"causalcheck fuzz 'exec:BUG=idle-after-restart {OUTBOX}' --seed 1 --runs 1500 --small-first no --jobs 1 {UNTIMED}", 1)
        self.assertRegex(said, r"(?s)without repeats.*put\(.*pull\(")

    def test_a_close_that_waits_is_named(self) -> None:
        said = self.sh(f"causalcheck fuzz 'exec:BUG=close-waits RESTARTS=no {OUTBOX}' --seed 1 --runs 5 --jobs 1", 2)
        self.assertIn("close does not return", said)

    def test_a_restart_shows_what_was_not_stored_or_not_loaded_yet(self) -> None:
        for bug in "outbox-not-kept", "reads-before-load":
            with self.subTest(bug):
                self.breaks(f"BUG={bug} {OUTBOX}", "--jobs 1")
                self.holds(f"BUG={bug} RESTARTS=no {OUTBOX}", "--runs 50 --jobs 1")

    def test_small_programs_restart_a_device_too(self) -> None:
        self.sh(f"causalcheck fuzz 'exec:BUG=reads-before-load {OUTBOX}' --kind small-program --seed 1 --runs 200 --jobs 1 --shrink-time 0", 1)

    def test_a_restart_right_after_a_write_keeps_it_from_the_other_devices(self) -> None:
        found = self.breaks(f"BUG=idle-after-restart {OUTBOX}", f"--jobs 1 {UNTIMED}", small=False)
        self.assertRegex(self.read(f"{found['artifact']}/shrunk/report.txt"), r"(?s)breaks.*put\(.*reconnect\(\)")
        self.assert_replays(f"{found['artifact']}/shrunk")
        self.holds(f"BUG=idle-after-restart RESTARTS=no {OUTBOX}", "--runs 50 --jobs 1")

    def test_a_write_that_is_sent_again_undoes_a_newer_one(self) -> None:
        self.breaks(f"BUG=applies-twice {OUTBOX}", "--jobs 1 --faults drop-answer")

    def test_a_mistake_in_the_background_fails_the_test(self) -> None:
        self.assertIn("TypeError", self.sh(f"causalcheck fuzz 'exec:BUG=misspells {OUTBOX}' --seed 1 --runs 5 --shrink-time 0", 1))
