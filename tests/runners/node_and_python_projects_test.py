"""The second process and a replay are the same test as the user's, under node:test, Vitest, Jest and pytest.

The class `CurrentRunners` needs newer versions and plugins, which `scripts/nightly runners` installs into CURRENT_RUNNERS.
"""

import os
import shutil
import signal

from tests.program import SOURCE
from tests.runners.journey import RUNNER_MODULES, ProjectTest, line_after

NODE_STORE = """function table(isBroken) {
  const map = new Map();
  function size() {
    return isBroken ? -1 : map.size;
  }
  return {put: (key, value) => map.set(key, value), get: (key) => map.get(key), size};
}
const options = {disposable: true, seed: 1, runs: 12, jobs: 1, shrinkTime: '0s', flags: ['--confirm-time=0']};
"""
NODE_HEAD = """const runner = require('node:test');
const {test} = require('causalcheck/node-test');
const {table, options} = require('../store.js');
"""
VITEST_HEAD = "import {test} from 'causalcheck/vitest';\nimport {table, options} from '../store.mjs';\n"
JEST_HEAD = "const {test} = require('causalcheck/jest');\nconst {table, options} = require('../store.js');\n"
PYTHON_STORE = """def table(is_broken=False):
    rows = {}
    def size():
        return -1 if is_broken else len(rows)
    return {"put": rows.__setitem__, "get": rows.get, "size": size}
"""
PYTHON_HEAD = """import asyncio, os, pathlib, time, unittest, pytest
from causalcheck.testing import Rejected, store_test
from store import table
OPTIONS = dict(disposable=True, seed=1, runs=12, jobs=1, shrink_time="0", flags=["--confirm-time=0"])
"""
ENDLESS_TEST = """
@store_test(time="1h", jobs=1)
def test_files():
    def file(key): return pathlib.Path("rows", __import__("hashlib").md5(key.encode()).hexdigest())
    def put(key, value):
        file(key).write_bytes(value.encode())
        if len(os.listdir("rows")) > 2: pathlib.Path("busy").write_text("yes")
    return {"put": put, "get": lambda key: file(key).read_bytes() if file(key).exists() else None,
            "delete": lambda key: file(key).unlink(missing_ok=True)}
"""


class StoreProject(ProjectTest):
    modules = str(RUNNER_MODULES)

    def setUp(self) -> None:
        super().setUp()
        self.sh(f"""mkdir node_modules; cp -r '{SOURCE}/libraries/node' node_modules/causalcheck
            ln -s '{self.modules}'/{{.bin,@sinonjs,@vitest,jest,vitest}} node_modules; touch setup.py""")
        self.env["PYTHONPATH"] = f"{SOURCE}/libraries/python"
        self.write("package.json", '{"jest": {"transform": {}, "cacheDirectory": "node_modules/.cache"}}')
        self.write("store.js", NODE_STORE + "module.exports = {table, options};")
        self.write("store.mjs", NODE_STORE + "export {table, options};")
        self.write("tests/store.py", PYTHON_STORE)

    def breaks_again(self, command: str) -> str:
        """Returns the message of a failure, whose line `Again:` has to fail too."""
        said = self.sh(command, 1)
        self.assertIn(" breaks: ", said)
        failure = said.partition(" breaks: ")[2]  # a test that passes prints such a line too
        self.assertIn(" breaks: ", self.sh(line_after("Again", failure), 1))
        return said


class NodeTest(StoreProject):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "Node.js")

    def test_a_nested_test_keeps_its_flags_and_is_located_in_its_file(self) -> None:
        self.write("tests/[id].test.js", NODE_HEAD + "runner('outer', () => test('map', () => table(globalThis.gc), options));")
        said = self.breaks_again("node --expose-gc --test --test-reporter=spec")
        self.assertIn("test at tests/[id].test.js:4", said)
        self.sh(line_after("Keep", said) + "; rm -r causalcheck-out")
        self.assertRegex(self.sh("cd tests; node --expose-gc --test", 1), "causalcheck-corpus(?s:.*)no new seed ran")

    def test_arguments_and_the_starting_folder_are_kept(self) -> None:
        self.write("tests/a.js", NODE_HEAD + "process.chdir('tests'); test('map', () => table(process.argv[2] === 'bad'), options);")
        self.breaks_again("node tests/a.js bad")

    def test_a_forgotten_only_is_ignored_as_by_the_runner(self) -> None:
        for file in "tests/a.test.js", "tests/[id].test.js":
            with self.subTest(file=file):
                self.sh("rm -rf tests/*.js causalcheck-out")
                self.write(file, NODE_HEAD + """runner.only('other', () => {});
                    runner('outer', () => test('map', () => table(true), options));""")
                self.breaks_again("node --test")

    def test_again_keeps_the_global_setup_and_the_config_file(self) -> None:
        self.write("setup.mjs", "export function globalSetup() { process.env.IS_BROKEN = 'yes'; }")
        self.write("broken.mjs", "process.env.IS_BROKEN = 'yes';")
        self.write("broken.json", '{"nodeOptions": {"import": ["./broken.mjs"]}}')
        self.write("tests/a.test.js", NODE_HEAD + "test('map', () => table(process.env.IS_BROKEN), options);")
        for flags in ("--test --test-global-setup ./setup.mjs", "--test-global-setup=./setup.mjs tests/a.test.js",
                      "--test --experimental-config-file=broken.json"):
            with self.subTest(flags=flags):
                self.breaks_again(f"rm -rf causalcheck-out; node {flags}")

    def test_again_selects_a_title_with_line_breaks(self) -> None:
        self.write("tests/a.test.js", NODE_HEAD + r"test('a\n  map\r\t\u2028\u202e\u{e0041}', () => table(true), options);")
        self.breaks_again("node --test")

    def test_hooks_run_but_no_sibling_and_an_open_handle_does_no_harm(self) -> None:
        self.write("tests/a.test.js", NODE_HEAD + """const note = (text) => require('node:fs').appendFileSync('notes', text);
            runner.before(() => note('<'));
            runner.after(() => new Promise((done) => setTimeout(done, 200)).then(() => note('>')));
            runner.describe('map', () => {
              runner.it('sibling', () => note('s'));
              test('map', () => setInterval(() => {}, 1000) && table(), options);
            });""")
        self.sh("node --test")
        notes = self.read("notes")
        self.assertEqual((notes.count("s"), notes.count("<")), (1, notes.count(">")), notes)

    def test_a_failed_hook_fails_the_test_with_or_without_an_open_handle(self) -> None:
        self.write("tests/a.test.js", NODE_HEAD + """let hasOpened = false;
            const hook = (name) => () => require('node:assert').ok(!hasOpened || name !== process.env.HOOK, `planted in ${name}`);
            runner.after(hook('file'));
            runner.describe('suite', () => {
              runner.after(hook('suite'));
              runner.afterEach(hook('each'));
              test('map', () => {
                hasOpened = true;
                if (process.env.HANDLE === 'open') setInterval(() => {}, 1000);
                return table();
              }, options);
            });""")
        for handle in "open", "none":
            self.sh("node --test", HANDLE=handle)
            for hook in "file", "suite", "each":
                with self.subTest(handle=handle, hook=hook):
                    self.assertIn(f"planted in {hook}", self.sh("node --test", 1, HANDLE=handle, HOOK=hook))

    def test_a_rejection_in_a_simulation_has_its_frames(self) -> None:
        self.needs(RUNNER_MODULES.exists(), "@sinonjs/fake-timers")
        self.write("tests/a.test.js", NODE_HEAD + """const maintain = () => void Promise.reject(new Error('late'));
            test('map', () => ({...table(), maintain}), {...options, runs: 500, simulate: true});""")
        self.assertIn("at maintain (tests/a.test.js:4)", self.sh("node --test", 1))

    def test_what_fuzz_has_left_runs_only_if_it_is_named(self) -> None:
        self.write("adapter.js", "require('causalcheck/api').serve(() => ({put() {}, get() {}}));")
        self.sh("causalcheck fuzz 'exec:node adapter.js' --seed 1 --runs 100", 1)
        self.sh("node --test causalcheck-out/*/shrunk/regression.test.cjs", 1)
        self.sh("node --test")
        self.sh("cp causalcheck-out/*/shrunk/regression.test.cjs tests; node --test", 1)


class VitestAndJest(StoreProject):
    def setUp(self) -> None:
        super().setUp()
        self.needs((RUNNER_MODULES / "jest").exists(), "Vitest or Jest")

    def test_vitest_keeps_its_mode_and_configuration(self) -> None:
        self.write("bad.mjs", "export default {define: {BAD: true}};")
        self.write("tests/a.test.mjs", VITEST_HEAD + "test('map', () => table(globalThis.BAD && import.meta.env.MODE === 'x'), options);")
        self.assertRegex(self.sh("node_modules/.bin/vitest run --mode x -c bad.mjs", 1), "(?s) breaks: .*Again: .* --mode=x --config=bad.mjs")
        self.sh("rm -r causalcheck-out; node_modules/.bin/vitest run --mode x --pool=threads")

    def test_vitest_keeps_the_flags_of_another_pool(self) -> None:
        self.write("tests/a.test.mjs", VITEST_HEAD + "test('map', () => table(process.execArgv.includes('--conditions=other')), options);")
        self.write("vitest.config.mjs", "export default {test: {pool: 'threads', execArgv: ['--conditions=other']}};")
        self.breaks_again("npx vitest run")

    def test_vitest_keeps_excluded_files_out_and_may_demand_assertions(self) -> None:
        self.write("vitest.config.mjs", "export default {test: {expect: {requireAssertions: true}}};")
        self.write("a.test.mjs", VITEST_HEAD.replace("../", "./") + "test('map', () => table(), options);")
        self.write("tests/a.test.mjs", "throw new Error('excluded');")
        self.sh("npx vitest run --exclude 'tests/**'")

    def test_jest_runs_global_hooks_once_and_may_demand_assertions(self) -> None:
        self.write("hook.js", "module.exports = () => require('node:fs').appendFileSync('notes', 'x');")
        self.write("tests/a.test.js", JEST_HEAD + "beforeEach(() => { expect.hasAssertions(); }); test('map', () => table(), options);")
        self.sh("node_modules/.bin/jest --globalSetup ./hook.js --globalTeardown ./hook.js")
        self.assertEqual(self.read("notes"), "xx")

    def test_jest_keeps_its_configuration(self) -> None:
        self.write("tests/a.test.js", JEST_HEAD + "describe('a (b)', () => test('map', () => table(globalThis.BAD), options));")
        self.assertIn("tests/a.test.js:3", self.breaks_again("""node_modules/.bin/jest --globals '{"BAD": true}' tests"""))

    def test_jest_runs_the_skeleton_and_gets_the_coverage(self) -> None:
        self.write("tests/a.test.js", JEST_HEAD + "test('map', () => table(), options);")
        said = self.sh("causalcheck new-adapter kv --kind test --language node; node_modules/.bin/jest --coverage -w 2",
                       CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="40")
        self.assertRegex(said, r"store.js +\| +100 ")
        self.assertIn("2 passed", said)


class Vitest3(StoreProject):
    modules = str(SOURCE / "tests/runners/vitest3/node_modules")

    def setUp(self) -> None:
        super().setUp()
        self.needs(os.path.exists(self.modules), "Vitest 3")

    def test_vitest_keeps_its_mode_and_configuration_or_refuses(self) -> None:
        self.write("bad.mjs", "export default {define: {BAD: true}};")
        self.write("tests/a.test.mjs", VITEST_HEAD + "test('map', () => table(globalThis.BAD && import.meta.env.MODE === 'x'), options);")
        self.assertRegex(self.sh("npx vitest run --mode x -c bad.mjs", 1), "(?s) breaks: .*Again: .* --mode=x --config=bad.mjs")
        self.assertIn("vitestFlags", self.sh("node_modules/.bin/vitest run --mode x -c bad.mjs", 1))
        self.sh("rm -r causalcheck-out; node_modules/.bin/vitest run --mode x --pool=threads")

    def test_vitest_refuses_flags_of_another_pool(self) -> None:
        self.write("tests/a.test.mjs", VITEST_HEAD + "test('map', () => table(), options);")
        for pools, code in (["threads"], 1), (["threads", "forks"], 0):
            flags = ", ".join(f"{pool}: {{execArgv: ['--conditions=other']}}" for pool in pools)
            self.write("vitest.config.mjs", f"export default {{test: {{pool: 'threads', poolOptions: {{{flags}}}}}}};")
            self.assertIn("poolOptions.forks.execArgv" if code else "holds in", self.sh("npx vitest run", code))


class Pytest(StoreProject):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("pytest"), "pytest")

    def test_again_keeps_the_users_options_and_no_secret(self) -> None:
        self.write("conftest.py", "def pytest_addoption(parser): parser.addoption('--engine'); parser.addoption('--db-password')")
        self.write("tests/test_a.py", PYTHON_HEAD + "@store_test(**OPTIONS)\ndef test_a(request): return table(request.config.option.engine)")
        self.env["DB_PASSWORD"] = "other"
        said = self.breaks_again("pytest -xk test_a --engine bad --tb short --db-password hunter2 tests")
        self.assertRegex(line_after("Again", said), r" pytest tests/test_a.py::test_a --engine=bad --db-password=\S+$")
        self.sh(line_after("Keep", said) + "; ! grep -r hunter2 causalcheck-* || exit 1; rm -r causalcheck-out")
        self.assertIn("no new seed ran", self.sh("cd tests; pytest --engine=bad", 1))

    def test_a_shard_runs_its_test_and_again_has_no_shard(self) -> None:
        self.write("conftest.py", """def pytest_addoption(parser): parser.addoption('--splits', type=int); parser.addoption('--group', type=int)
def pytest_collection_modifyitems(config, items):
    if config.option.splits: items[:] = items[config.option.group - 1::config.option.splits]""")
        self.write("tests/test_a.py", PYTHON_HEAD + "def test_first(): pass\n@store_test(**OPTIONS)\ndef test_a(): return table(True)")
        self.breaks_again("pytest --splits 2 --group 2")

    def test_a_skip_after_the_failure_does_not_hide_it(self) -> None:
        self.write("tests/test_a.py", PYTHON_HEAD + """is_down = os.path.exists("down")
@store_test(**{**OPTIONS, "shrink_time": "5s", "flags": []})
def test_a():
    if is_down: pytest.skip("the server is down")
    return {**table(), "size": lambda: pathlib.Path("down").touch() or -1}""")
        self.assertIn(" breaks: ", self.sh("pytest", 1))

    def test_pytests_own_outcomes_in_a_unittest_case(self) -> None:
        self.write("tests/test_a.py", PYTHON_HEAD + """class Case(unittest.TestCase):
    @store_test(**OPTIONS)
    def test_fails(self): return {**table(), "size": lambda: pytest.fail("no size")}
    @store_test(**OPTIONS)
    def test_skips(self): pytest.importorskip("absent_driver")
    @store_test(simulate=True, clock=True)
    def test_mistake(self): return table()""")
        self.assertRegex(self.sh("pytest", 1), "(?s) breaks: .*no size.*test_a.py:7.*cannot be combined with clock.*2 failed, 1 skipped")

    def test_a_gap_is_shown_and_a_simulation_ends_before_the_teardown(self) -> None:
        self.write("tests/test_a.py", PYTHON_HEAD + """@pytest.fixture
def clock():
    year = time.gmtime().tm_year
    yield
    asyncio.run(asyncio.sleep(0.01))
    assert time.gmtime().tm_year - year in (0, 1)
@store_test(**OPTIONS, simulate=True)
def test_a(clock):
    verbs = table()
    def put(key, value):
        if "'" in value: raise Rejected("no quotes")
        verbs["put"](key, value)
    return {**verbs, "put": put}""")
        self.assertRegex(self.sh("pytest -W error"), "(?s)warnings summary.*unusual-values")

    def test_an_interrupt_leaves_no_keys(self) -> None:
        self.write("tests/test_a.py", PYTHON_HEAD + ENDLESS_TEST)
        (self.folder / "rows").mkdir()
        runner = self.start("env --default-signal=INT pytest")
        self.wait_until(lambda: self.read("busy"))
        runner.send_signal(signal.SIGINT)
        self.assertEqual((runner.wait(), os.listdir(self.folder / "rows")), (2, []))


if CURRENT := os.environ.get("CURRENT_RUNNERS"):

    class CurrentRunners(StoreProject):
        modules = f"{CURRENT}/node_modules"

        def test_node_without_isolation(self) -> None:
            for name, is_broken in ("a", "true"), ("b", "false"):
                self.write(f"tests/{name}.test.js", NODE_HEAD + f"test('map', () => table({is_broken}), options);")
            self.assertIn("pass 1", self.breaks_again("node --test --test-isolation=none"))

        def test_vitest_with_a_mode_and_with_coverage(self) -> None:
            self.write("tests/a.test.mjs", VITEST_HEAD + "test('map', () => table(import.meta.env.MODE === 'x'), options);")
            self.assertRegex(self.sh("node_modules/.bin/vitest run --coverage"), r"store.mjs +\| +100 ")
            self.breaks_again("node_modules/.bin/vitest run --mode x")

        def test_xdist_groups_and_coverage(self) -> None:
            self.write("tests/test_a.py", PYTHON_HEAD + "@pytest.mark.xdist_group('g')\n@store_test(**OPTIONS)\ndef test_a(): return table()")
            self.assertRegex(self.sh("pytest -n 1 --dist loadgroup --cov=tests --cov-branch"), "store.py .* 100%")

        def test_a_timeout_leaves_no_keys(self) -> None:
            self.write("tests/test_a.py", PYTHON_HEAD + ENDLESS_TEST)
            self.assertIn("Timeout", self.sh("mkdir rows; pytest --timeout 5", 1))
            self.assertEqual(os.listdir(self.folder / "rows"), [])
