"""Calls as values: what a history records of them, scripts, their shrinking, and errors as counterexamples."""

import itertools
import json
from typing import Any

from tests.program import SOURCE, UNTIMED, ProgramTest

# The first argument names the bug. With "object" as the second, one store serves all runs.
STORE = """
import sys, threading, time
import causalcheck
bug = sys.argv[1]
class Store:
    def __init__(self):
        self.data, self.cache, self.lock, self.puts = {}, {}, threading.Lock(), []
        if sys.argv[2:] != ["object"]: print("a new store")
        with open("made", "a") as made: made.write("x")
    def put(self, key, value):
        if bug == "throws" and self.data.get(key, "") is None: raise KeyError("buried " + key)
        self.puts.append(key)
        if bug.startswith("race"):
            time.sleep(0.01)
        with self.lock:
            self.data[key] = value
            self.cache.pop(key, None)
        self.puts.pop()
    def get(self, key):
        if not bug.startswith("race"): return self.data.get(key)
        with self.lock:
            if key in self.cache: return self.cache[key]
            value = self.data.get(key)
        time.sleep(0.01)
        while self.puts:  # so the race does not depend on which call arrived first
            time.sleep(0.001)
        with self.lock:
            if bug == "race" or self.data.get(key) == value: self.cache[key] = value
        return value
    def delete(self, key):
        if bug == "keeps-third" and len(self.data) > 2: return
        self.put(key, None) if bug != "throws" else self.data.update({key: None})
    def list(self, prefix):
        return [key for key, value in list(self.data.items()) if value is not None or bug == "lists-deleted"]
if bug.startswith("race"): del Store.list
causalcheck.serve(Store() if sys.argv[2:] == ["object"] else Store, threads=bug.startswith("race"))
"""

NODES = """
const {serve} = require('causalcheck');
const data = new Map();
const methods = {put: (key, value) => void data.set(key, value), get: (key) => data.get(key)};
serve({...methods, connect: (client) => ({...methods, node: `node-of-${client}`})});
"""


class Scripts(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "NODE_PATH": str(SOURCE / "libraries/node")}
        self.write("store.py", STORE)

    def fuzz(self, bug: str, code: int, flags: str = f"--runs 200 {UNTIMED}") -> Any:
        return self.result(f"fuzz 'exec:python3 store.py {bug}' --seed 1 {flags}", code)

    def script_of(self, found: Any) -> Any:
        return json.loads(self.read(found["shrunk"]["artifact"] + "/plan.json"))["script"]

    def calls_in(self, history: str) -> list[Any]:
        return [line for line in map(json.loads, self.read(history).splitlines()) if line.get("note") == "call"]

    def write_plan(self, bug: str, script: list[Any]) -> None:
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": script,
                                            "backend": f"exec:python3 store.py {bug}"}))

    def test_the_controls_hold_and_each_run_has_a_new_store(self) -> None:
        self.assertNotIn("errors", self.fuzz("none", 0, "--runs 8"))
        self.assertEqual(self.read("made"), "x" * 8)
        self.fuzz("race-fixed", 0, "--runs 3")

    def test_a_sequential_bug_shrinks_to_its_calls(self) -> None:
        for how in ("", " object"):
            (found,) = self.fuzz("keeps-third" + how, 1)["violations"]
            script = self.script_of(found)
            self.assertEqual((found["shrunk"]["calls"], found["shrunk"]["faults"]), (len(script), 0))
            self.assertLessEqual(len(script), 5, script)
            self.assertEqual({entry.get("value", "v")[0] for entry in script}, {"v"})
            self.assertEqual(self.result(f"replay {found['shrunk']['artifact']} --times 1", 1)["replay"]["same_violation"], 1)

    def test_a_race_shrinks_and_keeps_its_overlap(self) -> None:
        (found,) = self.fuzz("race", 1)["violations"]
        script = self.script_of(found)
        self.assertLessEqual(len(script), 6, script)
        self.assertTrue(any("span" in entry for entry in script), script)

    def test_a_listing_is_recorded_as_the_store_gave_it(self) -> None:
        (found,) = self.fuzz("lists-deleted", 1)["violations"]
        last = self.calls_in(found["shrunk"]["artifact"] + "/history.jsonl")[-1]
        self.assertEqual(last["method"], "list")
        self.assertRegex(last["listed"][0], "-k1$")

    def test_an_error_without_a_fault_is_a_counterexample(self) -> None:
        result = self.fuzz("throws", 2, "--runs 10")
        (error,) = result["errors"]
        self.assertEqual([entry["call"] for entry in self.script_of(error)], ["delete", "put"])
        self.assertIn("buried", self.calls_in(error["shrunk"]["artifact"] + "/history.jsonl")[-1]["error"])
        self.assertIn("same error (1 of 1)", self.sh(f"causalcheck replay {error['shrunk']['artifact']} --times 1", 2))
        # The verdict goes by the rate.
        self.assertEqual(len(self.fuzz("throws", 0, "--runs 10 --max-error-rate 100% --shrink-time 0")["errors"]), 1)

    def test_a_script_can_be_written_by_hand_and_every_sublist_runs(self) -> None:
        script = [{"call": "put", "key": "a", "value": "1"}, {"call": "delete", "key": "a"},
                  {"call": "list", "keys": ["a"]}, {"call": "finalRead", "key": "a"}]
        self.write_plan("lists-deleted", script)
        self.assertRegex(self.sh("causalcheck replay plan.json --times 1", 1), r'list\(""\) -> \["a"\]')
        for size in range(1, len(script) + 1):
            for sublist in itertools.combinations(script, size):
                self.write_plan("none", list(sublist))
                said = self.sh("causalcheck replay plan.json --times 1 --json || true")
                self.assertIn(json.loads(said[said.index("{"):])["verdict"], ("holds", "unknown"), said)
                self.assertIn('"replay"', said)

    def test_a_bad_entry_is_refused_with_its_place(self) -> None:
        for entry, text in (({"call": "frob"}, "frob"), ({"call": "get"}, "key"), ({"call": "get", "key": "a", "kye": 1}, "kye")):
            self.write_plan("none", [{"call": "get", "key": "a"}, entry])
            said = self.sh("causalcheck replay plan.json", 3)
            self.assertIn("script[1]", said)
            self.assertIn(text, said)

    def test_listings_meet_request_faults(self) -> None:
        listing = {"call": "list", "keys": ["a"], "faults": [{"inject": "refuse"}]}
        self.write_plan("lists-deleted", [{"call": "put", "key": "a"}, {"call": "delete", "key": "a"}, listing,
                                          {"call": "list", "keys": ["a"]}])
        self.assertRegex(self.sh("causalcheck replay plan.json --times 1", 1), r'list\(""\) is refused.*\n  fault: refuse')

    def test_the_history_has_the_node_that_answered(self) -> None:
        self.write("nodes.js", NODES)
        self.sh("causalcheck fuzz 'exec:node nodes.js' --seed 1 --runs 1 --vary none --history history.jsonl || [ $? = 2 ]")
        calls = [call for call in self.calls_in("history.jsonl") if "by" in call]
        self.assertEqual({call["node"] for call in calls}, {f"node-of-{call['by']}" for call in calls})
