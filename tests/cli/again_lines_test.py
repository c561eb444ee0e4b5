"""Each form of the line `Again:` is pasted into a shell, and gives the result that it stands under.

tests/runners/ does that for the lines of test runners, and page/test/browser/live.test.js for that of the live view.
"""

import html
import json
import re
import shutil
import xml.etree.ElementTree

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

CODES = {"holds": 0, "breaks": 1, "unknown": 2}
CHAT = [("B", "write", "B1"), ("C", "read", "B1"), ("C", "write", "C2"), ("A", "read", "C2"), ("A", "read", "B1")]
STORE = f"""
const bug = (name) => process.argv.includes(name);
require({str(SOURCE / "libraries/node/api")!r}).serve(() => {{
  const rows = new Map();
  return {{
    put: (key, value) => rows.set(key, value),
    get: (key) => rows.get(key),
    has: (key) => rows.has(key) && !(bug('has') && rows.size > 2),
    size: () => (bug('size') ? 0 : rows.size),
    clear: () => bug('clear') || rows.clear(),
    contract: {{keys: ['plain'], evicts: false}},
  }};
}});
"""


def lines_in(text: str) -> list[str]:
    return re.findall(r"(?m)^ *Again: (.*)$", text)


class Pasting(ProgramTest):
    def paste_page(self, path: str) -> list[str]:
        """Pastes each command of a page, and returns what they print."""
        page = self.read(path)
        verdict = re.findall(r'<header class="verdict (\w+)"', page)[0]
        section = re.findall(r'(?s)<section class="again">(.*?)</section>', page)[0]
        commands = [html.unescape(one) for one in re.findall(r"<code>(.*?)</code>", section)]
        self.assertTrue(commands, path)
        return [self.sh(command, CODES[verdict]) for command in commands]

    def pages(self, pattern: str) -> list[str]:
        pages = sorted(str(one.relative_to(self.folder)) for one in self.folder.glob(pattern))
        self.assertTrue(pages, pattern)
        return pages


class Report(Pasting):
    def test_it_repeats_the_flags_that_decide(self) -> None:
        lines = [{"client": client, "op": op, "topic": "chat", "msg": message, "outcome": "ok", "start": 2 * i + 1, "end": 2 * i + 2}
                 for i, (client, op, message) in enumerate(CHAT)]
        self.write("a chat.jsonl", "".join(json.dumps(line) + "\n" for line in lines))
        for flags, code in (("--reads feed", 1), ("--reads feed --level fifo --claim monotonic-writes", 0), ("--reads feed --level fifo --claim monotonic-writes,no-lost-updates", 2)):
            with self.subTest(flags=flags):
                self.sh(f"causalcheck report 'a chat.jsonl' -o page.html {flags}", code)
                self.paste_page("page.html")

    def test_it_repeats_those_for_another_tool(self) -> None:
        self.write("plume.txt", "r(1,7,1,1)\nw(1,8,2,2)\nr(1,8,1,3)\n")
        for flags, code in (("", 1), ("--initial 7", 0)):
            self.sh(f"causalcheck report plume.txt -o page.html {flags}", code)
            self.paste_page("page.html")

    def test_it_names_the_run_that_the_page_opens_with(self) -> None:
        (found,) = self.result(f"fuzz planted:stale-follower --seed 7 --events 20 {UNTIMED}", 1)["violations"]
        self.sh(f"causalcheck report {found['artifact']} -o page.html", 1)
        sentence = html.unescape(re.findall(r'<p class="sentence">.(.*)\.</p>', self.read("page.html"))[0])
        self.assertIn(sentence, self.paste_page("page.html")[0])

    def test_it_repeats_the_claim_of_a_sync_engine(self) -> None:
        found = self.result("fuzz planted:snapshot-gap --seed 1 --runs 100 --shrink-time 0", 1)["violations"][0]
        self.paste_page(f"{found['artifact']}/report.html")
        self.sh(f"causalcheck report {found['artifact']} --claim causal -o page.html", 1)
        self.assertIn("causal breaks", self.paste_page("page.html")[0])


class Campaign(Pasting):
    def test_the_terminal_the_pages_and_junit(self) -> None:
        said = self.sh(f"causalcheck fuzz planted:stale-follower --seed 7 --events 20 {UNTIMED} --verbose --html site --junit junit.xml", 1)
        junit = "\n".join(xml.etree.ElementTree.fromstring(self.read("junit.xml")).itertext())
        for line in set(lines_in(said) + lines_in(junit)):
            self.sh(line, 1)
        for page in self.pages("**/*.html"):
            self.paste_page(page)

    def test_a_campaign_that_holds_and_one_without_a_verdict(self) -> None:
        for flags, code in (("--runs 20", 0), ("--runs 2 --clients 1", 2), ("--runs 1 --claim serializable,no-lost-updates --events 4", 2)):
            said = self.sh(f"rm -rf causalcheck-out; causalcheck fuzz memory --seed 1 {flags} --html site", code)
            self.sh(lines_in(said)[-1], code)
            for page in self.pages("**/*.html"):
                self.paste_page(page)

    def test_each_guarantee_of_a_campaign_that_kept_going(self) -> None:
        self.sh(f"causalcheck fuzz 'replicated?read=any&claim=log' --seed 1 --runs 60 --faults light --keep-going {UNTIMED} --html site", 1)
        page = self.read("site/index.html")
        proofs = re.findall(r'(?s)<details id="([a-z-]+)">.*?<pre>(.*?)</pre>', page)
        self.assertIn("causal", dict(proofs))
        for guarantee, proof in proofs:
            for line in lines_in(html.unescape(proof)):
                self.sh(f"{line} --json >result" + (" --out ''" if " fuzz " in line else "") + " 2>/dev/null", 1)
                self.assertEqual(json.loads(self.read("result"))["guarantees"][guarantee]["verdict"], "breaks", line)
        links = re.findall(r'<th scope="row">([a-z-]+)</th>[^\n]*?<a href="([^"]*)"', page)
        self.assertGreater(len(links), 1)
        for guarantee, link in links:
            self.assertIn(f'<th scope="row">{guarantee}</th><td>breaks</td>', self.read(f"site/{link}"), link)

    def test_a_saved_replay_keeps_its_flags(self) -> None:
        (found,) = self.result(f"fuzz planted:stale-follower --seed 7 --events 20 {FIND_ONLY}", 1)["violations"]
        for out, flags, code in (("same", "", 1), ("fixed", "--backend planted:stale-follower/twin", 2)):
            self.sh(f"causalcheck replay {found['artifact']} --out {out} {flags}", code)
            self.paste_page(f"{out}/*/report.html")

    def test_a_saved_replay_keeps_the_values_of_our_own_variables_only(self) -> None:
        (found,) = self.result(f"fuzz planted:stale-follower --seed 7 --events 20 {FIND_ONLY}", 1)["violations"]
        self.sh(f"causalcheck replay {found['artifact']} --out again --env CAUSALCHECK_S3_TIME=real --env TOKEN=hunter22", 1)
        page = self.read(self.pages("again/*/report.html")[0])
        self.assertIn("--env CAUSALCHECK_S3_TIME=real --env TOKEN", page)
        self.assertNotIn("hunter22", page)


class Table(Pasting):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.write("store.js", STORE)

    def test_each_cause_after_keep_going(self) -> None:
        fuzz = "fuzz 'exec:node store.js has size' --disposable --seed 1 --jobs 1 --runs 60 --keep-going"
        causes = self.result(f"{fuzz} {FIND_ONLY}", 1)["violations"]
        self.assertGreater(len(causes), 1)
        for cause in causes:
            commands = {cause["command"], *(one["command"] for one in cause["again"])}
            for said in (*self.paste_page(f"{cause['artifact']}/report.html"), *(self.sh(one, 1) for one in commands)):
                self.assertIn(cause["sentence"], said)
        for cause in self.result(f"{fuzz} {FIND_ONLY} --out ''", 1)["violations"]:
            self.assertEqual(cause["again"], [])

    def test_a_failure_beside_a_known_one(self) -> None:
        fuzz = f"fuzz 'exec:node store.js has size' --disposable --seed 1 --jobs 1 --runs 60 --known known.txt {FIND_ONLY}"
        self.write("known.txt", "")
        (first,) = self.result(fuzz, 1)["violations"]
        self.write("known.txt", f"{first['fingerprint']} 2999-01-01 the first\n")
        (second,) = self.result(fuzz, 1)["violations"]
        self.assertNotEqual(second["fingerprint"], first["fingerprint"])
        for said in (*self.paste_page(f"{second['artifact']}/report.html"), *(self.sh(one, 1) for one in lines_in(self.sh(f"causalcheck {fuzz}", 1)))):
            self.assertIn(second["sentence"], said)

    def test_a_plan_of_the_corpus(self) -> None:
        fuzz = f"causalcheck fuzz 'exec:node store.js clear' --disposable --seed 1 --jobs 1 --runs 200 --corpus corpus {FIND_ONLY}"
        self.sh(fuzz, 1)
        (line,) = (one for one in lines_in(self.sh(fuzz, 1)) if " replay " in one)
        self.assertIn("clear()", self.sh(line, 1))
