"""node:test, Vitest, Jest and pytest."""

import functools
import pathlib
import shlex
import shutil

from tests.program import SOURCE
from tests.runners.conformance.runner import HERE, Runner
from tests.runners.journey import RUNNER_MODULES

NODE_TEST = """require('./store.cjs')({...require('causalcheck/node-test'), after: require('node:test').after,
  assertEqual: require('node:assert').equal});
"""
VITEST = """import {afterEach, expect} from 'vitest';
import * as library from 'causalcheck/vitest';
import declare from './store.cjs';
declare({...library, after: afterEach, assertEqual: (a, b) => expect(a).toBe(b), softEqual: (a, b) => expect.soft(a).toBe(b)});
"""
JEST = "require('./store.cjs')({...require('causalcheck/jest'), after: afterEach, assertEqual: (a, b) => expect(a).toBe(b)});"
NO_SOFT = {"soft-assertion": "every assertion throws"}


def prepare_node(file: str, text: str, command: str, project: pathlib.Path) -> str:
    shutil.copytree(SOURCE / "libraries/node", project / "node_modules/causalcheck")
    for name in ".bin", "@sinonjs", "jest", "vitest":
        (project / "node_modules" / name).symlink_to(RUNNER_MODULES / name)
    shutil.copy(HERE / "node/store.cjs", project)
    (project / "package.json").write_text('{"jest": {"transform": {}, "cacheDirectory": "node_modules/.cache"}}')
    (project / file).write_text(text)
    return command


def prepare_pytest(project: pathlib.Path) -> str:
    shutil.copy(HERE / "python/store.py", project)
    return f"PYTHONPATH={shlex.quote(str(SOURCE / 'libraries/python'))} pytest -s store.py"


def has_node() -> object:
    return shutil.which("node") and (RUNNER_MODULES / "jest").exists()


# These queues never wait, so no race is tested. A promise that nothing can settle is a provable deadlock, unlike a sleep.
OF_PYTHON = {"simulation queue": "unknown"}
OF_NODE = OF_PYTHON | {"simulation hang": "breaks"}

RUNNERS = [
    Runner("node", "store.cjs", has_node, functools.partial(prepare_node, "a.test.js", NODE_TEST, "node --test"),
           NO_SOFT, "skipped 1", 2, OF_NODE),
    Runner("vitest", "store.cjs", has_node, functools.partial(prepare_node, "a.test.mjs", VITEST, "node_modules/.bin/vitest run"),
           {}, "1 skipped", 12, OF_NODE),
    Runner("jest", "store.cjs", has_node, functools.partial(prepare_node, "a.test.js", JEST, "node_modules/.bin/jest"),
           NO_SOFT | {"skip": "a running test cannot be skipped"}, cost=8, verdicts=OF_NODE),
    Runner("pytest", "store.py", lambda: shutil.which("pytest"), prepare_pytest, NO_SOFT, "1 skipped", 4, OF_PYTHON),
]
