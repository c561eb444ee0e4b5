"""A store that is not disposable gets few keys and bytes, one job, and keys that fit it."""

import json
import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# All its stores show one map. It notes the most that the map has held, and each process.
TABLE = """
const fs = require('node:fs'), {serve} = require('%s/libraries/node/api');
const rows = new Map(), most = {keys: 0, bytes: 0}, limit = Number(process.env.LIMIT ?? 1000);
fs.appendFileSync('processes', '.');
function put(key, value) {
  if (Buffer.byteLength(key) > limit) throw new Error('the key is too long');
  rows.set(key, value);
  most.keys = Math.max(most.keys, rows.size), most.bytes = Math.max(most.bytes, Buffer.byteLength(value));
}
serve(() => ({put, get: (key) => rows.get(key), close: () => fs.writeFileSync('most', JSON.stringify(most)), %s}));
"""
DELETE = "delete: (key) => rows.delete(key)"


class UsersStore(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def fuzz(self, verbs: str, flags: str, code: int = 0, **variables: str) -> str:
        self.write("table.js", TABLE % (SOURCE, verbs))
        return self.sh(f"causalcheck fuzz 'exec:node table.js' --seed 1 {FIND_ONLY} {flags}", code, **variables)

    def most(self) -> dict:
        return json.loads(self.read("most"))

    def test_few_keys_and_bytes(self) -> None:
        verbs = DELETE + ", putMany: (pairs) => pairs.forEach((pair) => put(...pair)), keys: () => rows.keys()"
        self.assertIn("at most 128 keys", self.fuzz(verbs, "--runs 100"))
        self.assertLessEqual(self.most()["keys"], 128)
        self.assertLessEqual(self.most()["bytes"], 5000)
        self.fuzz(verbs, "--runs 20 --disposable")
        self.assertGreater(self.most()["keys"], 1000)
        self.assertGreater(self.most()["bytes"], 5000)

    def test_a_saved_plan_gets_no_more(self) -> None:
        self.write("table.js", TABLE % (SOURCE, DELETE))
        script = [{"invoke": "put", "args": [f"k{i}", "x" * (9000 if i == 3 else 1)]} for i in range(300)]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:node table.js",
                                            "store": "disposable", "script": script}))
        self.sh("causalcheck replay plan.json --times 1", 2)
        self.assertEqual(self.most()["keys"], 128)
        self.assertLess(self.most()["bytes"], 5000)

    def test_keys_that_nothing_deletes_end_the_test(self) -> None:
        self.assertIn("has no delete, so the test stops", self.fuzz("", "--runs 1000", 4))
        self.assertLess(self.most()["keys"], 650)

    def test_one_job(self) -> None:
        self.fuzz(DELETE, "--runs 20 --jobs 3")
        self.assertEqual(self.read("processes"), ".")

    def test_the_prefix_fits_short_keys(self) -> None:
        for limit in 12, 32, 40:
            with self.subTest(limit):
                self.fuzz(DELETE, "--runs 100", LIMIT=str(limit))
        self.assertIn("refuses keys of 9 bytes", self.fuzz(DELETE, "--runs 3", 4, LIMIT="8"))
        self.fuzz("delete() {}", "--runs 30", 1, LIMIT="32")
