"""A failure that `fuzz` saved fails again under `replay` and `--corpus`, and a skipped one is reported."""

import json
import re
import shutil
import sys

from tests.program import SOURCE, UNTIMED, ProgramTest

# The file `bug` names the planted bug, so that the command stays the same when the store is repaired.
STORE = """
import os, pathlib
from causalcheck import serve
bug, values = pathlib.Path("bug").read_text(), {}
class Store:
    def __init__(self): self.own = {}
    def connect(self, client): return Store()
    def put(self, key, value):
        if bug == "diverges": self.own[key] = value
        if bug == "descending" and key not in values and any(key < other for other in values): return
        if bug == "one key" and key.endswith("-t2"): return
        if bug == "length" and len(key) == int(os.environ["BAD_LENGTH"]): return
        if bug == "lengths": print(len(key), file=open("lengths", "a"))
        values[key] = value
    def get(self, key): return self.own.get(key, values.get(key))
    def delete(self, key):
        values.pop(key, None)
        if bug == "diverges": self.own[key] = None
serve(Store())
"""
# Only every 200th store of a process loses writes, like a race that hardly ever comes back.
RARE_STORE = """
let stores = 0;
require('%s/libraries/node').serve(() => {
  const values = new Map(), loses = ++stores %% 200 === 0, later = () => new Promise(setImmediate);
  return {put: (key, value) => later().then(() => loses || values.set(key, value)), get: (key) => later().then(() => values.get(key))};
});
"""
FUZZ = "fuzz 'exec:python3 store.py' --seed 1 --vary none --events 16 --out out --corpus corpus"
FIND = FUZZ + " --topics 4 --runs 20 --shrink-runs 25"
# One key shows none of the bugs that need several, so only the corpus can fail.
CORPUS_ONLY = FUZZ + " --topics 1 --runs 3"


class SavedFailures(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}
        self.write("store.py", STORE)

    def find(self, bug: str, flags: str = "") -> dict:
        self.write("bug", bug)
        return self.result(f"{FIND} {flags}", 1)["violations"][0]

    def calls(self, folder: str) -> list:
        lines = map(json.loads, self.read(f"{folder}/history.jsonl").splitlines())
        return [line["topic"] for line in lines if line.get("client", "_drain") != "_drain"]

    def expect_to_fail_until_repaired(self, bug: str) -> None:
        found = self.find(bug, f"--clients 1 {UNTIMED}")  # no calls overlap, so every replay takes the same course
        folders = [str(plan.parent.relative_to(self.folder)) for plan in self.folder.glob("out/**/plan.json")]
        self.assertEqual(len(folders), 2, found)
        for folder in folders:
            replayed = self.result(f"replay {folder} --times 2", 1)
            self.assertEqual(replayed["replay"]["same_violation"], 2, folder)
            self.assertLessEqual(set(re.findall(r"\bt\d+\b", replayed["violations"][0]["sentence"])), set(self.calls(folder)))
        self.assertEqual(self.result(CORPUS_ONLY, 1)["corpus"][0]["outcome"], "fails still")
        self.write("bug", "none")
        self.assertEqual(self.result(CORPUS_ONLY)["corpus"][0]["outcome"], "not seen")
        self.sh(f"causalcheck replay {folders[0]} --times 2", 2)

    def test_bug_that_depends_on_the_order_of_keys(self) -> None:
        self.expect_to_fail_until_repaired("descending")

    def test_bug_in_one_key(self) -> None:
        self.expect_to_fail_until_repaired("one key")

    def test_entry_is_checked_for_the_convergence_that_its_plan_claims(self) -> None:
        self.assertEqual(self.find("diverges", "--level fifo --shrink-time 0")["guarantee"], "convergence")
        self.assertEqual(self.result(CORPUS_ONLY, 1)["corpus"][0]["outcome"], "fails still")
        self.write("bug", "none")
        self.assertEqual(self.result(CORPUS_ONLY)["corpus"][0]["outcome"], "not seen")

    def test_keys_have_one_length_in_every_command(self) -> None:
        self.write("bug", "lengths")
        self.sh(f"causalcheck {FUZZ} --topics 1 --runs 12")
        (self.env["BAD_LENGTH"],) = set(self.read("lengths").split())
        found = self.find("length", "--clients 1 --shrink-time 0")
        self.assertEqual(self.result(f"replay {found['artifact']} --times 11", 1)["replay"]["same_violation"], 11)
        self.assertEqual(self.result(CORPUS_ONLY, 1)["corpus"][0]["outcome"], "fails still")

    def test_failure_without_a_final_read(self) -> None:
        artifact = self.find("one key", "--clients 1 --shrink-time 0")["artifact"]
        self.sh(f"sed -i /_drain/d {artifact}/history.jsonl")
        self.assertEqual(self.result(f"replay {artifact} --times 2", 1)["replay"]["same_violation"], 2)

    def test_the_script_decides_and_not_the_history_beside_it(self) -> None:
        artifact = self.find("one key", "--clients 1 --shrink-time 0")["artifact"]
        self.sh(f"sed -i 's/\"t2\"/\"t9\"/' {artifact}/history.jsonl")
        self.assertIn("from key t2", self.sh(f"causalcheck replay {artifact} --times 1", 1))

    def test_entry_of_another_interpreter(self) -> None:
        self.write("bug", "one key")
        self.sh(f"mkdir 'old env' && ln -s {sys.executable} 'old env/python3.99'")
        self.sh("causalcheck " + FIND.replace("python3", '"$PWD/old env/python3.99"') + " --shrink-time 0", 1)
        self.sh("rm -r 'old env'")
        said = self.sh(f"causalcheck {CORPUS_ONLY}", 1)
        self.assertIn("1 fails still", said)
        self.sh(re.search("Again: (causalcheck replay .*)", said)[1] + " --times 1", 1)
        said = self.sh("""python3 -c 'import causalcheck; causalcheck.assert_holds("store.py", "--corpus", "corpus")'""", 1)
        self.sh(re.search("Again: (causalcheck replay .*)", said)[1] + " --times 1", 1)

    def test_a_rare_failure_is_replayed_often_enough(self) -> None:
        self.needs(shutil.which("node"), "node")
        self.write("rare.js", RARE_STORE % SOURCE)
        flags = "--seed 1 --vary none --events 16 --clients 6 --runs 300 --small-first no --shrink-time 600s --shrink-runs 1500 --confirm-time 120s"
        found = self.result(f"fuzz 'exec:node rare.js' {flags}", 1)["violations"][0]
        self.assertGreater(json.loads(self.read(found["artifact"] + "/shrunk/plan.json"))["tries"], 200)

    def test_entry_of_another_backend(self) -> None:
        self.find("one key", "--shrink-time 0")
        (entry,) = (f"corpus/{path.name}" for path in self.folder.glob("corpus/*"))
        other = "fuzz memory --seed 1 --runs 5 --small-first no --corpus corpus"
        self.assertRegex(self.sh(f"causalcheck {other} --junit junit.xml"), f"skipped +{entry}\n.*exec:python3 store.py")
        self.assertRegex(self.read("junit.xml"), f"{entry}[^>]*>\\s*<skipped")
        self.assertIn("::warning title=memory", self.sh(f"causalcheck {other}", GITHUB_ACTIONS="true"))
        for shard in 1, 2:
            self.sh(f"causalcheck {other} --shard {shard}/2 --out shards/{shard}")
        for result in self.result(other), self.result("merge shards"):
            self.assertEqual([(one["path"], one["backend"]) for one in result["corpus_skipped"]],
                             [(entry, "exec:python3 store.py")])
        arguments = json.dumps(other.split()[1:])
        for flags in "", "-W error":
            said = self.sh(f"python3 {flags} -c 'import causalcheck; causalcheck.assert_holds(*{arguments})'")
            self.assertIn(f"UserWarning: causalcheck skipped {entry}", said)
        self.needs(shutil.which("node"), "node")
        self.assertIn(f"skipped {entry}", self.sh(f"node -e 'require(\"{SOURCE}/libraries/node\").assertHolds(...{arguments})'"))
