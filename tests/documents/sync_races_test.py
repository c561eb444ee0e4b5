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
        for engine in "peers", "server", "server refuses", "server gives-up", "server opts-out", "peers opts-out":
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

    def test_accepting_lost_deletes_accepts_no_lost_puts(self) -> None:
        flags = "--runs 10 --shrink-time 0 --known"
        said = self.fuzz("peers keeps-deletes", f"--keep-going {flags} /dev/null", 1)
        self.write("known", "".join(f"{line} deletes\n" for line in set(re.findall(r"\b[0-9a-f]{8} \d{4}-\d\d-\d\d", said))))
        self.fuzz("peers keeps-deletes", f"{flags} known", 0)
        self.fuzz("peers keeps-puts", f"{flags} known", 1)
