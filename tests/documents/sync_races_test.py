"""Writes during a sync, the views that an engine publishes meanwhile, and failures that hide others."""

import json
import re
import shutil

from tests.program import SOURCE, UNTIMED, ProgramTest

FUZZ = "--seed 1 --jobs 1 --events 20"
PUT = {"do": "put", "replica": "A", "which": 0}


class SyncRaces(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        shutil.copy(SOURCE / "tests/documents/racing.mjs", self.folder)

    def fuzz(self, engine: str, flags: str, code: int) -> str:
        return self.sh(f"causalcheck fuzz 'sync:racing.mjs {engine}' {FUZZ} {flags}", code)

    def test_correct_engines_hold_also_if_they_refuse_or_give_up(self) -> None:
        for engine in "peers", "server", "server refuses", "server gives-up", "server opts-out", "peers opts-out", "peers lists":
            with self.subTest(engine):
                self.fuzz(engine, "--runs 4", 0)

    def test_a_write_between_the_messages_of_peers_is_lost(self) -> None:
        said = self.fuzz("peers restores", f"--runs 50 {UNTIMED} --out out", 1)
        self.assertRegex(said, r"1 +\w starts to sync with \w.*\n +2 +\w puts .*\n +3 +\w ends that sync .*<- read-your-writes")
        self.assertIn("identical history", self.sh("causalcheck replay out/*/shrunk", 1))

    def test_a_write_during_a_request_is_lost(self) -> None:
        self.fuzz("server restores", "--runs 200 --shrink-time 0 --out out", 1)
        self.assertIn('"during_sync":true', self.sh("cat out/*/history.jsonl"))
        self.assertIn("read-your-writes breaks", self.sh("causalcheck check out/*/history.jsonl", 1))

    def test_an_own_write_flickers(self) -> None:
        plan = {"sync_plan": 1, "document": "map", "replicas": 2, "engine": "sync:racing.mjs server flickers",
                "steps": [PUT, {"do": "sync", "replica": "A"}]}
        self.write("plan.json", json.dumps(plan))
        self.assertIn("During event 2, the change events of A show no k0", self.sh("causalcheck replay plan.json --times 1", 1))
        self.fuzz("server flickers", "--runs 5 --shrink-time 0 --out out", 1)
        self.assertIn("the change events of", self.sh("causalcheck check out/*/history.jsonl", 1))

    def test_an_exception_is_shrunk(self) -> None:
        said = self.fuzz("peers throws", f"--runs 50 {UNTIMED} --out out", 4)
        self.assertIn("This shorter run ends in the same error", said)
        self.assertLessEqual(len(json.loads(self.sh("cat out/*/shrunk/plan.json"))["steps"]), 5)
        self.assertIn("RangeError: no row 3", self.sh("causalcheck replay out/*/shrunk --times 1", 4))

    def test_keep_going_passes_exceptions_and_shrinks_one_of_each_kind(self) -> None:
        said = self.fuzz("peers has-three-bugs", f"--runs 30 --keep-going {UNTIMED} --shrink-runs 12 --out out", 1)
        self.assertEqual(said.count("This shorter run ends in the same error"), 2, said)
        self.assertRegex(said, r"deletes k\d")
        for error in "a long key", "a longer key":
            self.assertIn(error, said)
        self.assertEqual(self.result(f"fuzz 'sync:racing.mjs peers throws' {FUZZ} --runs 9 --keep-going --shrink-time 0", 4)["counts"]["runs"], 9)

    def test_an_engine_can_leave_out_deletes(self) -> None:
        self.assertRegex(self.fuzz("peers has-no-deletes", "--runs 4", 0), r"not tested +deletes")

    def test_a_strict_campaign_needs_every_fault_and_edit(self) -> None:
        self.assertRegex(self.fuzz("peers", "--runs 4", 0), r"not tested +partial-sync")
        self.assertIn("pass --untested partial-sync", self.fuzz("peers", "--runs 4 --strict", 2))
        self.fuzz("peers", "--runs 4 --strict --untested partial-sync", 0)
        self.fuzz("peers correct custom", "--runs 8 --strict --faults heavy", 0)

    def test_a_default_budget_goes_on_until_each_document_has_had_a_run(self) -> None:
        fuzz = f"causalcheck fuzz 'sync:{SOURCE}/tests/documents/log.mjs' {FUZZ}"
        self.assertRegex(self.sh(f"{fuzz} --runs 2"), r"not tested +document ")
        self.assertNotRegex(self.sh(f"{fuzz} --time 1ms --max-time 1h"), r"not tested +document ")

    def test_a_row_that_is_listed_twice(self) -> None:
        self.assertIn("no-duplicates breaks", self.fuzz("peers doubles", "--runs 10 --shrink-time 0 --out out", 1))
        self.assertIn("no-duplicates breaks", self.sh("causalcheck check out/*/history.jsonl", 1))

    def test_correct_custom_documents_hold(self) -> None:
        for engine in "peers correct", "server correct", "server refuses", "server gives-up":
            with self.subTest(engine):
                self.fuzz(f"{engine} custom", "--runs 8 --faults heavy", 0)

    def test_the_same_edits_have_to_give_the_same_view(self) -> None:
        for through in "peers", "server":
            with self.subTest(through):
                self.fuzz(f"{through} clears custom", f"--runs 50 {UNTIMED} --out {through}", 1)
                self.assertEqual(len(json.loads(self.sh(f"cat {through}/*/shrunk/plan.json"))["steps"]), 1)
                for command in f"replay {through}/*/shrunk", f"check {through}/*/shrunk/history.jsonl":
                    self.assertRegex(self.sh(f"causalcheck {command}", 1), r'but with the same edits \w showed \{"k0":"v\d+"\} at event 1')
        self.fuzz("peers restores custom", "--runs 50 --shrink-time 0", 1)

    def test_a_custom_document_has_to_reload_but_may_lose_what_a_kill_took(self) -> None:
        def check(code: int, *events: tuple[str, int]) -> str:
            lines = [{"sync_history": 1, "document": "custom", "replicas": ["A", "B"]},
                     *({"do": act, "replica": "A", "shows": {"A": view}} | ({"key": "grow"} if act == "edit" else {}) for act, view in events),
                     {"do": "quiet", "shows": dict.fromkeys("AB", events[-1][1])}]
            self.write("history.jsonl", "".join(json.dumps(line) + "\n" for line in lines))
            return self.sh("causalcheck check history.jsonl", code)

        check(0, ("restart", 7), ("edit", 8), ("restart", 8), ("edit", 9), ("crash", 8))
        self.assertIn("reload breaks", check(1, ("edit", 8), ("restart", 7)))
        self.assertIn("with the same edits", check(1, ("edit", 8), ("restart", 8), ("crash", 7)))

    def test_a_sync_and_a_write_overlap_a_load(self) -> None:
        shutil.copy(SOURCE / "tests/documents/loading.mjs", self.folder)
        fuzz = "causalcheck fuzz 'sync:loading.mjs {}' --seed 1 --jobs 1 --runs {} --out {}"
        self.sh(fuzz.format("waits", "20 --faults partial-sync,clock-back", "none"))
        for hasty, step in ("receive", "syncs with"), ("add", "adds"):
            with self.subTest(hasty):
                self.sh(fuzz.format(hasty, f"100 {UNTIMED}", hasty), 1)
                for command in f"replay {hasty}/*/shrunk --times 1", f"check {hasty}/*/shrunk/history.jsonl":
                    self.assertRegex(self.sh(f"causalcheck {command}", 1), rf"and while it loads *\n +\d +\w {step} ")

    def test_only_a_kill_or_a_clock_that_goes_back_needs_a_new_process(self) -> None:
        shutil.copy(SOURCE / "tests/documents/loading.mjs", self.folder)
        restart = {"do": "restart", "replica": "A"}
        for step, processes in (restart, 2), (restart | {"do": "crash"}, 3), (restart | {"clock_back_ms": 9000}, 3):
            steps = [{"do": "add", "replica": "A", "which": 0}, {"do": "flush", "replica": "A"}, step, restart]
            self.write("plan.json", json.dumps({"sync_plan": 1, "document": "set", "replicas": 2, "engine": "sync:loading.mjs counts", "steps": steps}))
            self.write("starts", "")
            self.sh("causalcheck replay plan.json --times 1")
            self.assertEqual(len(self.read("starts")), processes)

    def test_accepting_lost_deletes_accepts_no_lost_puts(self) -> None:
        flags = "--runs 10 --shrink-time 0 --known"
        said = self.fuzz("peers keeps-deletes", f"--keep-going {flags} /dev/null", 1)
        self.write("known", "".join(f"{line} deletes\n" for line in set(re.findall(r"\b[0-9a-f]{8} \d{4}-\d\d-\d\d", said))))
        self.fuzz("peers keeps-deletes", f"{flags} known", 0)
        self.fuzz("peers keeps-puts", f"{flags} known", 1)
