"""The whole journey under node:test, Vitest and pytest, and what is special to each."""

import json
import shutil
import subprocess

from tests.program import SOURCE
from tests.runners.journey import RUNNER_MODULES, ProjectTest, Shared

CACHE = """export class Cache {
  private rows = new Map<string, string>();
  private puts = 0;
  set(key: string, value: string) { this.rows.set(key, value); this.puts++; }
  get(key: string) { return this.rows.get(key); }
  size() { return this.puts; }
}
"""
CACHE_TEST = """import {describe, it} from 'RUNNER';
import {test} from 'causalcheck/LIBRARY';
import {Cache} from 'SOURCES/cache.js';

console.log('output is not taken for a response');
it('stays out of the adapter', () => { if (process.env.CAUSALCHECK_SERVE) process.kill(process.pid); });
describe('a cache', () => {
  test('counts (keys)', () => {
    const cache = new Cache();
    return {put: (key, value) => cache.set(key, value), get: (key) => cache.get(key), size: () => cache.size()};
  }, {disposable: true});
});
"""
SHELF = """class Shelf:
    def __init__(self): self.rows, self.puts = {}, 0
    async def put(self, key, value):
        self.rows[key] = value
        self.puts += 1
    async def get(self, key): return self.rows.get(key)
    async def size(self): return self.puts
"""
SHELF_TEST = """import pytest
from causalcheck.testing import store_test
from shelf import Shelf

class TestShelf:
    @pytest.mark.parametrize("kind", [Shelf], ids=["in memory"])
    @store_test(disposable=True)
    async def test_counts(self, env, kind, tmp_path):
        print("output is not taken for a response", env.name, tmp_path)
        shelf = kind()
        return {"put": shelf.put, "get": shelf.get, "size": shelf.size}
"""


def cache_test(runner: str, library: str, sources: str) -> str:
    return CACHE_TEST.replace("RUNNER", runner).replace("LIBRARY", library).replace("SOURCES", sources)


def install_with_npm(test: ProjectTest, url: str) -> None:
    test.needs(RUNNER_MODULES.exists(), "Vitest")
    test.write("package.json", '{"type": "module"}')
    test.sh(f"""npm install --save-dev --no-audit 'git+{url}'
        ln -s '{RUNNER_MODULES}'/{{.bin,@types,tsx,vitest}} node_modules""")


def install_with_pip(test: ProjectTest, what: str) -> None:
    pythons = [python for python in ("python3", "/usr/bin/python3") if shutil.which(python) and
               subprocess.run([python, "-c", "import pytest, pip, wheel"], capture_output=True).returncode == 0]
    test.needs(pythons, "Python with pytest, pip and wheel")
    test.env["PATH"] = f".venv/bin:{test.env['PATH']}"
    test.sh(f"""{pythons[0]} -m venv --without-pip --system-site-packages .venv
        .venv/bin/python3 -m pip install --no-index --no-build-isolation --no-cache-dir {what}""")


class NodeTest(Shared.Journey):
    files = {"src/cache.ts": CACHE, "test/cache.test.ts": cache_test("node:test", "node-test", "../src")}
    fix = "src/cache.ts", "return this.puts", "return this.rows.size"
    suite = "node_modules/.bin/tsx --test test/*"
    language = "node"
    install = install_with_npm


class Vitest(Shared.Journey):
    files = {"src/cache.ts": CACHE, "test/cache.test.ts": cache_test("vitest", "vitest", "@"),
             "vitest.config.js": "export default {resolve: {alias: {'@': process.cwd() + '/src'}}};"}
    fix = NodeTest.fix
    suite = "npx vitest run"
    language = "typescript"

    def install(self, url: str) -> None:
        install_with_npm(self, url)
        self.write("package.json", json.dumps({"type": "module", "devDependencies": {"vitest": "*"}}))

    def test_options_are_typed(self) -> None:
        self.install(self.publish())
        self.write("options.ts", """import {test, fromMap} from 'causalcheck/vitest';
            import {test as nodeTest} from 'causalcheck/node-test';
            test('right', () => fromMap(new Map()), {time: '5s', folder: true, faults: ['power-loss'], claims: ['causal']});
            // @ts-expect-error
            test('fault', () => ({}), {faults: ['powerloss']});
            // @ts-expect-error
            nodeTest('time', () => ({}), {time: 5});
            import {test as jestTest, type MakeTable, type Verbs} from 'causalcheck/jest';
            const texts = new Map<string, string>(), numbers = new Map<number, number>();
            const put = (key: string, value: string) => texts.set(key, value), get = (key: string) => texts.get(key);
            const counters = {put: numbers.set.bind(numbers), get: numbers.get.bind(numbers)};
            jestTest('texts', async ({name}) => ({put, get: {get, peek: (key) => get(name + key)}, contract: {keys: ['case']}}));
            test('numbers', (env) => ({...counters, has: (key) => numbers.has(key), contract: {keys: 'number', values: 'number'}}));
            test('spread', (env, {skip}) => env.name ? {...fromMap(texts), scan: ({gt}) => [gt]} : skip('why'));
            test('either', ({draw}) => draw('has', [true, false]) ? {put, get} : {put, get, has: (key) => texts.has(key)});
            test('declared', (() => counters) as MakeTable);
            test('untyped', () => JSON.parse(''));
            // @ts-expect-error
            test('verb', () => ({put, get, delet: get}));
            // @ts-expect-error
            nodeTest('verb', async (env) => ({...fromMap(texts), has: (key) => texts.has(key), sise: () => 0}));
            // @ts-expect-error
            jestTest('field', () => ({put, get, contract: {sorted: true, sortd: true}}));
            // @ts-expect-error
            test('keys', () => counters);
            // @ts-expect-error
            test('values', (env) => ({put: (key, value: Date) => value.getTime(), get}));
            // @ts-expect-error
            test('named', (): Verbs<string, string> => ({put, get: (key) => numbers.get(key)}));""")
        self.sh("""causalcheck new-adapter kv --language typescript
            npx tsc --strict --noEmit --module nodenext --types node *.*ts""")


class Pytest(Shared.Journey):
    files = {"src/shelf.py": SHELF, "tests/test_shelf.py": SHELF_TEST, "pytest.ini": "[pytest]\npythonpath = src\n"}
    fix = "src/shelf.py", "return self.puts", "return len(self.rows)"
    suite = "python3 -m pytest -s"
    language = "python"

    def install(self, url: str) -> None:
        install_with_pip(self, f"'git+{url}'")

    def test_the_wheel_brings_the_program(self) -> None:
        self.write("archive/bin/causalcheck", f"#!/bin/sh\necho $1 >>used; exec '{shutil.which('causalcheck')}' \"$@\"")
        self.sh(f"""chmod +x archive/bin/causalcheck
            '{SOURCE}/packaging/make-wheel' '{SOURCE}/libraries/python/causalcheck' archive 0.4.0 .""")
        install_with_pip(self, "./causalcheck-*.whl")
        self.sh("causalcheck new-adapter kv --kind test --language python")
        self.sh(".venv/bin/python3 -m pytest", PATH="/usr/bin:/bin", CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="100")
        self.assertEqual(self.read("used"), "new-adapter\ntest\n")
