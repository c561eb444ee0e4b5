"""A kept failure keeps guarding while the project around it changes."""

import shutil

from tests.program import FIND_ONLY, SOURCE
from tests.runners.journey import ProjectTest, line_after

TABLE = """({draw}) => {
  const map = new Map(), isWrong = draw('page', [4096, 64]) === 64 && !process.env.FIXED;
  return {put: (k, v) => map.set(k, v), get: (k) => map.get(k), has: (k) => map.has(k) && !isWrong, contract: {evicts: false}};
}, {disposable: true}"""
FILE = "packages/kv/test/kv.test.mjs"
RUN = f"node --test {FILE}"


class NodeProject(ProjectTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        shutil.copytree(SOURCE / "libraries/node", self.folder / "node_modules/causalcheck")


class InAWorkspace(NodeProject):
    def setUp(self) -> None:
        super().setUp()
        self.write("package.json", '{"workspaces": ["packages/*"]}')
        self.write("packages/kv/package.json", "{}")
        self.write(FILE, f"import {{test}} from 'causalcheck/node-test';\ntest('rows', {TABLE});")
        self.env |= {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "30"}
        said = self.sh("cd packages/kv/test; node --test kv.test.mjs", 1)
        self.sh(f"cd packages/kv/test; {line_after('Keep', said)}")
        self.sh("rm -r causalcheck-out; ls packages/kv/causalcheck-corpus")

    def edit(self, old: str, new: str) -> None:
        self.write(FILE, self.read(FILE).replace(old, new))

    def second_run(self) -> str:
        """Only then does a test know that the others have had their turn."""
        self.assertNotIn("warning: the kept", self.sh(RUN, FIXED="1"))
        return self.sh(RUN, FIXED="1")

    def test_it_runs_from_any_directory_and_with_edited_choices(self) -> None:
        self.assertIn("no new seed ran", self.sh("cd packages/kv; node --test test/kv.test.mjs", 1))
        self.assertIn("passes now", self.sh(RUN, FIXED="1"))
        for old, new in ("'page'", "'size'"), ("'size', [4096,", "'page', [4096, 512,"), ("4096, 512, 64", "64, 4096"):
            self.edit(old, new)
            self.assertIn("no new seed ran", self.sh(RUN, 1))
        self.edit("[64,", "[32,")
        self.assertIn("page = 64, which the store no longer draws", self.sh(RUN, 1))

    def test_it_passes_only_in_its_own_build(self) -> None:
        self.edit("disposable: true", "disposable: true, flags: ['--build=fast']")
        said = self.sh(RUN, FIXED="1")
        self.assertIn("this test runs with `fast`", said)
        self.assertNotIn("passes now", said)
        self.assertIn("no verdict", self.sh(f"CAUSALCHECK_REPLAY=$(ls packages/kv/*-corpus/*/*) {RUN}", 1, FIXED="1"))

    def test_it_is_named_once_its_test_is_gone(self) -> None:
        self.edit("test('rows'", f"test('other', {TABLE});\ntest('rows'")
        self.assertNotIn("the kept failures", self.second_run())
        self.edit("'rows'", "/* 'rows' */ 're' + 'named'")
        self.assertRegex(self.second_run(), r"warning: .* packages/kv/causalcheck-corpus/\S*rows\S* have not run")
        self.assertRegex(self.sh(f"rm -r causalcheck-out; {RUN}", FIXED="1"), r"note: .*rows\S* have not run here yet")

    def test_it_is_named_once_its_test_has_cases(self) -> None:
        whole = self.read(FILE) + "\n"
        self.write(FILE, f"{whole}test('rows again', {TABLE});")
        self.assertNotIn("warning: the kept", self.sh(RUN, FIXED="1"))
        for cases in ("for (const kind of ['memory']) test('rows ' + kind, %s);",
                      "import {describe} from 'node:test';\ndescribe('rows', () => test('hold', %s));"):
            self.write(FILE, whole.split("\n")[0] + cases % TABLE)
            self.assertRegex(self.second_run(), r"warning: the kept failures in \S*rows")

    def test_it_is_named_once_its_package_begins_further_down(self) -> None:
        self.write("packages/kv/test/package.json", "{}")
        self.assertRegex(self.sh(RUN, FIXED="1"), r"packages/kv/causalcheck-corpus/\S* lie outside the package")


class InPytest(ProjectTest):
    TEST = """
import pytest
from causalcheck.testing import store_test
def table(rows):
    return {"put": rows.__setitem__, "get": {"peek": lambda key: rows.get(key) and "wrong", "get": rows.get}, "contract": {"evicts": False}}
if True:
    @pytest.mark.parametrize("engine", ["disk", "memory"])
    @store_test(disposable=True, seed=1, runs=10)
    def test_rows(env, engine): return table({})
"""

    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("pytest"), "pytest")
        self.env["PYTHONPATH"] = str(SOURCE / "libraries/python")
        self.write("pyproject.toml", "")
        self.write("test_kv.py", self.TEST)
        self.sh(line_after("Keep", self.sh("pytest -k disk", 1)) + "; rm -r causalcheck-out")

    def test_it_keeps_the_way_that_failed(self) -> None:
        self.write("test_kv.py", self.TEST.replace('{"peek"', '{"get": None, "peek"'))
        self.assertIn("no new seed ran", self.sh("pytest -k disk", 1))

    def test_it_is_named_in_a_new_class_or_case(self) -> None:
        fixed = self.TEST.replace(' and "wrong"', "")
        for test, warns in ((fixed, False), (fixed.replace('"disk"', '"file"'), True),
                            (fixed.replace("if True", "class TestRows").replace("(env,", "(self, env,"), True)):
            self.write("test_kv.py", test)
            self.assertEqual("have not run since" in self.sh("pytest; pytest"), warns)

    def test_a_claim_that_no_run_checks_is_unknown(self) -> None:
        self.write("test_kv.py", self.TEST.replace(' and "wrong"', "").replace("runs=10", 'runs=10, claims=["serializable"]'))
        self.assertRegex(self.sh("pytest -k memory", 1), "unknown.*serializable")


class OnTheCommandLine(NodeProject):
    def test_a_corpus_follows_its_checkout_and_is_not_skipped_in_silence(self) -> None:
        self.write("a.js", f"require('causalcheck/api').serve({TABLE});")
        flags = f"--seed 1 --runs 30 --jobs 1 --corpus corpus {FIND_ONLY}"
        self.sh(f'causalcheck fuzz "exec:node $PWD/a.js" {flags}', 1)
        self.folder = self.folder.rename(self.home / "moved")
        self.sh("sed -i 's/4096, 64/4096, 512, 64/' a.js")
        self.assertIn("fails still", self.sh(f'causalcheck fuzz "exec:node $PWD/a.js" {flags}', 1))
        self.sh(f"causalcheck fuzz 'exec:node a.js' {flags} --strict", FIXED="1")
        self.sh(f"causalcheck fuzz 'exec:node --no-warnings a.js' {flags} --strict", 2, FIXED="1")

    def test_a_deeply_nested_file_is_refused(self) -> None:
        nested = "[" * 200_000 + "]" * 200_000
        self.write("deep.json", f'{{"format": "causalcheck-corpus", "plan": {nested}, "a": 1, "b": 2, "c": 3}}')
        self.assertIn("deep.json", self.sh("causalcheck replay deep.json", 3))
