"""What the page of a campaign and the page of a table say agrees with the program."""

import re
import shutil

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

FILES = "--html site --junit junit.xml --prometheus metrics"
LOSES_A_NEW_FILE = """
import json, os
from causalcheck.api import serve
def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)
def make(env):
    os.makedirs(env.folder + "/data", exist_ok=True)
    path = env.folder + "/data/rows"
    try:
        rows = json.load(open(path))
    except (OSError, ValueError):
        rows = {}
    def put(key, value):
        rows[key] = value
        with open(path, "w") as file: json.dump(rows, file)
        for folder in "/data", "": sync(env.folder + folder)
    return {"put": put, "get": rows.get}
serve(make, folder=True)
"""


class OldReports(ProgramTest):
    def test_no_verdict_outlives_a_campaign_that_did_not_start(self) -> None:
        for arguments, code in (("'exec:false'", 4), ("nonesuch", 3), ("memory --runs 0", 3), ("memory --nonesuch", 3),
                                ("memory --simulate", 3), ("planted:snapshot-gap --topics 2", 3)):
            with self.subTest(arguments=arguments):
                self.sh(f"causalcheck fuzz memory --seed 1 --runs 20 {FILES}")
                self.assertRegex(self.read("site/index.html"), r"(?s)</span> Holds</h1>.* written \d{4}-\d\d-\d\dT")
                before = {name: self.read(name) for name in ("site/index.html", "junit.xml", "metrics")}
                self.sh(f"causalcheck fuzz {arguments} {FILES}", code)
                self.assertNotIn("Holds</h1>", self.read("site/index.html"))
                for name, text in before.items():
                    self.assertNotEqual(self.read(name), text, name)

    def test_the_page_says_why_the_backend_did_not_start(self) -> None:
        self.sh("causalcheck fuzz 'exec:echo planted >&2; false' --html site", 4)
        self.assertRegex(self.read("site/index.html"), r"(?s)</span> Unknown</h1>.*<p>[^<]*planted")

    def test_none_outlives_a_merge_that_was_refused(self) -> None:
        self.sh("causalcheck fuzz memory --seeds 1..20 --shard 1/1 --out shard; causalcheck merge shard --out all")
        self.sh("rm -r shard/*; causalcheck merge shard --out all", 3)
        self.assertEqual(self.read("all/*.*ml"), "")

    def test_a_file_of_the_user_stays_and_so_does_any_after_help(self) -> None:
        self.sh(f"causalcheck fuzz memory --seed 1 --runs 20 {FILES}; causalcheck fuzz {FILES} --help")
        self.assertIn("Holds</h1>", self.read("site/index.html"))
        self.write("adapter.js", "require('causalcheck');")
        self.sh("causalcheck fuzz --junit adapter.js", 3)
        self.assertNotEqual(self.read("adapter.js"), "")


class CampaignPage(ProgramTest):
    def test_it_says_that_there_were_no_faults(self) -> None:
        for faults, says_so in (("none", True), ("delay", False)):
            self.sh(f"causalcheck fuzz memory --seed 1 --runs 20 --faults {faults} --html site")
            self.assertEqual("No faults were injected." in self.read("site/index.html"), says_so)

    def test_a_refresh_closes_no_proof(self) -> None:
        self.start(f"causalcheck fuzz planted:stale-follower --seed 1 --time 1h --small-first no --keep-going {FIND_ONLY} --html site")
        self.wait_until(lambda: "<details" in self.read("site/index.html"))
        page = self.read("site/index.html")
        self.assertIn('http-equiv="refresh"', page)
        self.assertNotRegex(page, r'<details id="[a-z-]+">')


class TablePage(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def test_a_sync_of_a_folder_is_not_that_of_a_file(self) -> None:
        self.write("store.py", LOSES_A_NEW_FILE)
        found = self.result(f"fuzz 'exec:python3 -S store.py' --faults power-loss --seed 1 --jobs 1 --runs 60 {FIND_ONLY}", 1)["violations"][0]
        losses = self.read(f"{found['artifact']}/power-losses.json")
        self.assertEqual(set(re.findall(r'"folder": ?"([^"]*)"', losses)), {".", "data"})
        self.assertNotRegex(losses, r'"call": ?"sync"')
        page = self.read(f"{found['artifact']}/report.html")
        for cell in "<td>sync of the folder</td>", "<td>sync of the subfolder data</td>":
            self.assertIn(cell, page)
        self.assertNotIn('<th scope="col">data</th>', page)

    def test_it_spells_a_method_as_the_user_does_and_claims_no_other_size_than_the_terminal(self) -> None:
        self.write("store.py", "from causalcheck.api import serve\nserve(lambda env: {'put': lambda k, v: None, 'get': lambda k: 1 / 0}, disposable=True)")
        fuzz = f"fuzz 'exec:python3 -S store.py' --seed 1 --jobs 1 --runs 5 --keep-going {UNTIMED} --confirm-time 0"
        page = self.read(self.result(fuzz, 1)["violations"][0]["artifact"] + "/report.html")
        self.assertIn('<p class="sentence">get(', page)
        self.assertNotIn("shrunk from", page)

    def test_each_run_of_a_network_has_its_messages(self) -> None:
        self.needs(shutil.which("node"), "node")
        fuzz = f"fuzz 'exec:node {SOURCE}/tests/network/overtaking.js' --seed 1 --jobs 1 --runs 3000 {UNTIMED} --confirm-time 0"
        page = self.read(self.result(fuzz, 1)["violations"][0]["artifact"] + "/report.html")
        tables = re.findall(r"(?s)<details[^>]*><summary>(?:shrunk|as recorded), up to the failure.*?</details>", page)
        self.assertEqual(len(tables), 2)
        for table in tables:
            self.assertRegex(table, r"n\d -&gt; n\d")
