"""Some runs keep a connection after a network error. Only a wrong result counts against it."""

import json

from tests.program import FIND_ONLY, UNTIMED
from tests.simulation.simulation_case import SimulationCase

# AFTER_ERROR says what a connection does once a request of it has met a network error.
STORE = """
import assert from 'node:assert';
import {serve, Rejected} from 'causalcheck/api';
import {SimulatedS3} from 'causalcheck/simulation';
const afterError = {
  throws() { throw new TypeError('the socket is null'); },
  rejects() { throw new Rejected('not connected'); },
  asserts() { assert.fail('the socket is closed'); },
  exits() { process.exit(3); },
  hangs: () => new Promise(() => {}),
}[process.env.AFTER_ERROR];
serve(() => {
  const s3 = new SimulatedS3();
  const connect = () => {
    const pending = new Map();
    let isBroken = false;
    const request = async (method, key, body) => {
      if (isBroken) await afterError?.();
      const response = await s3.fetch(`${s3.endpoint}/bucket/${key}`, {method, body}).catch((error) => { isBroken = true; throw error; });
      if (response.status >= 500 || response.status === 409) { pending.delete(key); throw new Error('try again'); }
      return response.ok ? response.text() : undefined;
    };
    return {
      async put(key, value) {
        if (process.env.AFTER_ERROR === 'serves-pending') pending.set(key, value);
        await request('PUT', key, value);
        pending.delete(key);
      },
      get: async (key) => (isBroken && pending.has(key) ? pending.get(key) : request('GET', key)),
    };
  };
  return {...connect(), connect, contract: {consistency: 'linearizable', keys: ['plain']}};
}, {simulate: true, disposable: true});
"""

# On real threads its first put fails with the error that ERROR names.
REAL = """
from causalcheck.api import serve
import builtins, os
def make(env):
    rows, errors = {}, [getattr(builtins, os.environ["ERROR"])()]
    def connect(client=None):
        late = []
        def put(key, value):
            if errors:
                late.append("the response to an earlier call")
                raise errors.pop()
            rows[key] = value
        return {"put": put, "get": lambda key: late.pop() if late else rows.get(key)}
    return {**connect(), "connect": connect, "contract": {"consistency": "linearizable", "keys": ["plain"]}}
serve(make, disposable=True)
"""


class Simulated(SimulationCase):
    FAULTS = "--faults drop-request,drop-answer,reset --jobs 1"

    def setUp(self):
        super().setUp()
        self.install_node_library()
        self.write("store.mjs", STORE)

    def test_what_a_failed_call_leaves_in_its_connection_is_found(self):
        found = self.breaks("AFTER_ERROR=serves-pending node store.mjs", f"{self.FAULTS} {UNTIMED}", small=False)
        self.assertIn("keeps its connection", found["counterexample"])
        self.assertIn('"kept_connection":true', self.read(f"{found['artifact']}/shrunk/history.jsonl"))
        self.assert_replays(f"{found['artifact']}/shrunk")
        plan = json.loads(self.read(f"{found['artifact']}/shrunk/plan.json"))
        del plan["keeps_connections"]  # as in the plans of earlier releases
        self.write("older.json", json.dumps(plan))
        self.sh("causalcheck replay older.json")

    def test_a_client_that_needs_a_new_connection_holds(self):
        for after_error in ("works", "throws", "rejects", "asserts", "exits", "hangs"):
            with self.subTest(after_error):
                self.holds(f"AFTER_ERROR={after_error} node store.mjs", f"{self.FAULTS} --runs 12 --events 40 --vary none {FIND_ONLY}")


class Real(SimulationCase):
    def test_a_connection_is_not_kept_after_a_timeout(self):
        self.write("store.py", REAL)
        script = [{"invoke": "put", "args": ["a", "v1"]}, {"invoke": "get", "args": ["a"], "faults": [{"inject": "delay"}]}]
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": "exec:python3 store.py", "clients": 1,
                                            "faults": ["delay"], "keeps_connections": True, "script": script[1:] + script}))
        self.assertIn("an earlier call", self.sh("causalcheck replay plan.json", 1, ERROR="ConnectionResetError"))
        self.sh("causalcheck replay plan.json", ERROR="TimeoutError")
