"""What a simulated power loss takes, what it leaves, and what it cannot see."""

import json
import os
import pathlib

from tests.folder.folder_tests import FolderTest, store
from tests.program import FIND_ONLY, WITHOUT_SECCOMP

POSIX = "--faults power-loss --file-system posix"

READER = """
import os
from causalcheck.api import serve
serve(lambda env: {"model": list, "operations": {"count": {"args": [], "run": lambda: len(os.listdir(env.folder)), "model": len}}}, folder=True)
"""


class PowerLoss(FolderTest):
    def test_every_way_to_sync_holds_under_strict_posix(self) -> None:
        for words in ("Files nested", "Files staged-outside", "Log o-dsync", "Log rwf-dsync", "Log msync", "Log syncfs"):
            with self.subTest(words):
                self.assertGreaterEqual(self.cuts(self.fuzz(store(words), POSIX, 0, runs=2)), 2)

    def test_each_missing_sync_breaks(self) -> None:
        for words, lost in (("Log", r"bytes of log (dropped|zeroed)"), ("Log mmap", r"changed sectors? of log lost"),
                            ("Files no-file-sync", r"bytes? of \S+ (dropped|zeroed)"), ("Files no-directory-sync", r"rename to \S+ undone")):
            with self.subTest(words):
                result = self.fuzz(store(words), "--faults power-loss --clients 1", 1)
                self.assertRegex((self.artifact(result) / "report.txt").read_text(), rf"power-loss \[.*killed.*{lost}")

    def test_a_kill_alone_loses_nothing_that_was_written(self) -> None:
        self.fuzz(store("Log"), "--faults crash", 0)

    def test_a_kill_falls_between_the_calls_of_one_write(self) -> None:
        # With several clients, a kill that was aimed at no file call can fall there too.
        result = self.fuzz(store("Files in-place"), "--faults crash --clients 1", 1)
        self.assertIn("killed before write of", (self.artifact(result) / "report.txt").read_text())

    def test_a_cut_falls_inside_a_synchronous_write(self) -> None:
        result = self.fuzz(store("Log o-dsync trusts-tail"), "--faults power-loss --clients 1", 1)
        self.assertRegex((self.artifact(result) / "report.txt").read_text(), r"killed during pwritev2? of log: .*bytes? of log (dropped|zeroed)")

    def test_a_store_is_not_blamed_for_the_eintr_that_watching_causes(self) -> None:
        self.assertIn("SA_RESTART", self.fuzz(store("Signalled"), "--faults crash", 2, runs=1)["why"])
        self.fuzz(store("Signalled restarts-calls no-file-sync"), "--faults power-loss", 1)

    def test_an_interrupted_call_does_not_hide_lost_writes(self) -> None:
        result = self.fuzz(store("Ticking no-file-sync"), "--faults power-loss --clients 1 --jobs 1", 1)
        self.assertEqual(result["counts"]["cut_off"], 0)
        self.fuzz(store("Ticking"), "--faults power-loss", 0, runs=2)

    def test_a_power_loss_is_a_reboot(self) -> None:
        mine = pathlib.Path("/dev/shm", f"test-{os.getpid()}-{self.folder.name}")
        mine.write_text("mine")
        self.addCleanup(mine.unlink)
        self.env["SEGMENT"] = self.env["CAUSALCHECK_WRITABLE"] = str(mine)
        for mark in ("boot-id", "segment", "semaphore"):
            with self.subTest(mark):
                self.fuzz(store(f"Rebooting {mark}"), "--faults power-loss", 0, runs=2)
        self.fuzz(store("Rebooting trusts-copies"), "--faults power-loss", 1)
        self.assertEqual([file.read_text() for file in mine.parent.glob(f"{mine.name}*")], ["mine"])

    def test_operations_that_only_read_need_not_change_the_folder(self) -> None:
        self.write("reader.py", READER)
        self.fuzz("'exec:python3 -S reader.py'", "--faults power-loss", 0)

    def test_without_faults_the_daemon_of_a_store_is_killed(self) -> None:
        self.fuzz(store("Signalled daemon restarts-calls"), "", 0, runs=2)

    def test_a_store_is_not_blamed_for_the_eintr_that_the_guard_of_older_files_causes(self) -> None:
        self.assertIn("SA_RESTART", self.fuzz(store("Signalled"), "", 2, runs=1)["why"])

    def test_the_artifact_has_the_model_and_the_damaged_folder(self) -> None:
        # With one client no calls overlap, so the replay takes the same course.
        artifact = self.artifact(self.fuzz(store("Log"), POSIX + " --clients 1", 1))
        self.assertEqual(json.loads((artifact / "plan.json").read_text())["file_system"], "posix")
        self.assertIn("--file-system posix", (artifact / "report.txt").read_text())
        self.assertIn("cut-1/data/log\n", self.sh(f"tar tf {artifact}/folders/cut-1.tar"))
        self.assertRegex(self.sh(f"causalcheck check {artifact}/history.jsonl", 1),
                         r"power-loss \[.*killed.* of log (dropped|lost|zeroed).*\(cut-\d+, strict POSIX\)")
        self.sh(f"causalcheck replay {artifact} --times 1", 1)

    def test_links_and_modes_are_kept_and_nothing_outside_is_touched(self) -> None:
        (self.outside / "precious").write_text("mine")
        self.fuzz(store("Links"), POSIX + " --vary keys", 0)
        self.assertEqual(self.read("outside/*"), "mine")
        self.assertEqual(list((self.folder / "tmp").iterdir()), [])

    def test_data_outside_the_folder_is_unknown(self) -> None:
        result = self.fuzz(store("Files audit-outside"), "--faults power-loss", 2, runs=1)
        self.assertIn("outside/audit, which is outside its folder", result["why"])
        result = self.fuzz(store("Files outside no-file-sync"), "--faults power-loss", 2, runs=1)
        self.assertIn("changed no file in CAUSALCHECK_FOLDER", result["why"])

    def test_the_model_is_refused_where_it_cannot_apply(self) -> None:
        self.assertIn("not asked for", self.sh(f"causalcheck fuzz {store('Log')} --faults crash --file-system posix", 3))
        self.assertIn("journal or posix", self.sh(f"causalcheck fuzz {store('Log')} --faults power-loss --file-system xfs", 3))
        self.assertIn("made from a folder", self.sh(f"causalcheck fuzz 'fs?files=simulated' {POSIX}", 3))

    def test_without_seccomp_it_says_so_and_still_crashes(self) -> None:
        fuzz = f"{WITHOUT_SECCOMP} causalcheck fuzz --seed 1 {FIND_ONLY}"
        self.assertIn("no seccomp listener", self.sh(f"{fuzz} {store('Log')} --faults power-loss", 3))
        self.assertIn("no power loss", self.sh(f"{fuzz} {store('Locking')} --faults crash --runs 2"))
        self.sh(f"{fuzz} {store('Buffering')} --faults crash --runs 100", 1)
