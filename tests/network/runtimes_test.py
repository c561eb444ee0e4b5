"""The virtual runtimes of Node.js and Python, on nodes and under `simulate`, beside the real ones."""

import json
import shlex
import shutil
import subprocess
import sys

from tests.network import event_loops_test
from tests.network.event_loops_test import call, run
from tests.program import FIND_ONLY, SOURCE, ProgramTest

HERE = SOURCE / "tests/network"
HELLO = {"op": "hello", "protocol": 2}


class Runtime:
    def setUp(self):
        super().setUp()
        self.needs(shutil.which(self.program[0]), self.program[0])
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1", "CAUSALCHECK_FOLDER": str(self.folder)}

    def saved(self, mode):
        self.write("hello", json.dumps({"id": 1, "session": 0, "deadline_ms": 60000, **HELLO}) + "\n")
        self.sh(f"{shlex.join(self.program)} {mode} <hello")
        return json.loads(self.read(f"{mode}.json"))

    def on_nodes(self, names):
        """Each in a run of its own."""
        runs = [[[call(0, "A", "get", name), run(1000)]] for name in names]
        responses = event_loops_test.Conformance.responses(self, [*self.program, "nodes"], runs)
        return [told.get("failure") or (told["ended"] and told["ended"][0][-1]) for told in responses]

    def test_idioms_have_their_real_results(self):
        real = self.saved("real")
        self.maxDiff = None
        self.assertEqual(dict(zip(real, self.on_nodes(real), strict=True)), real)
        self.assertEqual(self.saved("simulate"), real)

    def test_ids_depend_only_on_the_seed(self):
        first, second = (self.on_nodes(["random"] * 2) for _ in range(2))
        self.assertEqual(first, second)
        self.assertEqual(len({drawn for result in first for drawn in json.loads(result)[0]}), 12)

    def test_what_cannot_be_simulated_is_unknown_by_name(self):
        for name in self.outside:
            store = shlex.quote(f"exec:{shlex.join(self.program)} nodes {name}")
            said = self.sh(f"causalcheck fuzz {store} --jobs 1 --seed 1 --runs 1 {FIND_ONLY}", 2)
            self.assertRegex(" ".join(said.split()), rf"cannot simulate n\d: it [\w .]*{name}.*idioms\.\w+:\d+")

    def test_slow_messages_are_a_storm_only_if_they_multiply(self):
        """A deadline that has passed already stands for slow handlers."""
        self.write("chain", self.chain)
        for copies, expected in (2, '"storm":'), (1, "need longer than --call-timeout"):
            requests = [HELLO, {"op": "reset", "run": "r", "topics": ["t0"], "api": {"options": {}, "prefix": ""}},
                        {"op": "network", "steps": [run(8)]}, {"op": "network", "steps": [run(1 if copies > 1 else 99)], "deadline_ms": -1}]
            with subprocess.Popen([self.program[0], "chain", str(copies)], cwd=self.folder, env=self.env, text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as adapter:
                for number, request in enumerate(requests, 1):
                    print(json.dumps({"id": number, "session": 0, "deadline_ms": 60000, **request}), file=adapter.stdin, flush=True)
                    self.assertEqual(expected in adapter.stdout.readline(), request is requests[-1])


class Node(Runtime, ProgramTest):
    program = ("node", str(HERE / "idioms.js"))
    outside = ("socket", "process", "thread")
    chain = f"""require('{SOURCE}/libraries/node/api').serve((env) => env.nodes(2, (node) => {{
      const tell = () => {{ for (let i = 0; i < process.argv[2]; ++i) node.send(node.id, i); }};
      node.onMessage(tell);
      tell();
      return {{get() {{}}}};
    }}), {{disposable: true}});"""

    def test_the_moved_clock_lets_promises_end_before_it_skips(self):
        self.write("wait.js", f"""const clock = require('{SOURCE}/libraries/node/api-clock.js');
          clock.install();
          (async () => {{ for (let i = 0; i < 9; ++i) await i; setTimeout(() => console.log('fired'), 60000); }})();
          clock.wait(90000, false).then(() => process.exit());""")
        self.assertEqual(self.sh("node wait.js"), "fired\n")


class Python(Runtime, ProgramTest):
    program = (sys.executable, "-X", "pycache_prefix=", str(HERE / "idioms.py"))
    outside = ("socket", "process", "thread", "sleep")
    chain = """import sys
from causalcheck.api import serve
def start(node):
    node.on_message(lambda *_: [node.send(node.id, i) for i in range(int(sys.argv[1]))])()
    return {"get": str}
serve(lambda env: env.nodes(2, start), disposable=True)
"""
