"""A script holds a call of a C++ table at one of its locks, while its threads take turns."""

import json
import os

from tests.program import ProgramTest


class HeldThreads(ProgramTest):
    def test_another_call_takes_the_lock_first(self):
        for gate, is_reached in (0, True), (50, False):
            script = [{"invoke": "put", "args": ["a", "v1"], "hold": {"gate": gate}, "span": [1, 4]},
                      {"invoke": "get", "args": ["a"], "client": "B", "span": [2, 3]}]
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                                "backend": f"exec:{os.environ['MATRIX_STORE']} folder none put get",
                                                "environment": {"CAUSALCHECK_THREADS": "turns"}}))
            check = self.assertRegex if is_reached else self.assertNotRegex
            check(self.sh("causalcheck replay plan.json --times 1 --verbose"), r"(?s)B +lock mutex.*A +lock mutex #1  \[held before this\]")
