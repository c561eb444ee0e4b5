"""On nodes that may lag, clients read between deliveries, and a conflict meets a long outage, in any style of run."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest


class Lagging(ProgramTest):
    def fuzz(self, bug, runs, code):
        self.needs(shutil.which("node"), "node")
        return self.result(f"fuzz 'exec:node {SOURCE}/tests/network/lagging.js {bug}' --seed 10001 --runs {runs} --jobs 1 --strict {FIND_ONLY}", code)

    def script_of(self, result):
        return json.loads(self.read(result["violations"][0]["artifact"] + "/plan.json"))["script"]

    def test_the_control_holds_and_says_that_no_client_moved(self):
        self.assertIn("clients that change their node", json.dumps(self.fuzz("", 200, 0)["not_tested"]))

    def test_an_effect_that_shows_only_until_the_next_delivery(self):
        script = self.script_of(self.fuzz("releases-early", 1000, 1))
        self.assertTrue(any(entry.get("invoke") == "get" and "receipt" in json.dumps(entry) for entry in script), script)

    def test_a_delete_that_is_forgotten_during_an_outage(self):
        self.fuzz("drops-tombstones", 1000, 1)
