"""The same steps give the same trace in every language (docs/spec/network-protocol.md).

The programs `gossip` beside this file are the same nodes. Node.js is the reference, and the first tests pin it to the specification.
"""

import json
import os
import random
import shutil
import subprocess
from typing import Any

from tests.program import SOURCE, ProgramTest

HERE = SOURCE / "tests/network"
NODES = range(3)
Step = list[Any]


def call(home: int, client: str, method: str, *args: object, tries: int = 1) -> Step:
    return ["call", home, tries, [client, method, {"get": "v", "reconnect": "b"}.get(method, "-"), list(args)]]


def run(ms: int, until: str = "", a: int = 0, b: int = 0) -> Step:
    return ["run", ms, until, a, b]


def drawn_steps(seed: int) -> list[Step]:
    draws, steps, down, calls = random.Random(seed), [], set(), 0
    for fault in range(1, 60):
        a, b = draws.sample(NODES, 2)
        client, kind = "ABC"[a], draws.choice(["put", "put", "get", "reconnect", "link", "link", "heal", "crash", "pause", "skew", "connect"])
        if kind in ("put", "get", "reconnect"):
            args = {"put": [f"n{b}" if draws.random() < 0.7 else f"n{a}", f"v{fault}"], "get": [draws.choice(["a", "token"])],
                    "reconnect": [client]}[kind]
            steps.append(call(a, client, kind, *args, tries=draws.choice([1, 3]) if kind != "reconnect" else 1))
            calls += 1
            steps += [run(20, "call", calls - 1)] * draws.randrange(2)
        elif kind == "link":
            steps.append(["link", a, b, draws.choice(["drop", "delay", "reorder", "copy"]), draws.choice([1, 7, 500]), draws.randrange(3), fault])
        elif kind == "heal":
            steps += [["heal", a, b], ["start" if a in down else "resume", a]]
            down.discard(a)
        elif kind == "crash" and a not in down:
            steps += [run(draws.choice([0, 30]), draws.choice(["crash", "crash", "receipt"]), a, draws.randint(1, 2)), ["crash", a, draws.random() < 0.5]]
            down.add(a)
        elif kind == "pause" and a not in down:
            steps.append(["pause", a])
        elif kind in ("skew", "connect"):
            steps.append([kind, a, b if kind == "connect" else draws.randint(-900, 900)])
        if draws.random() < 0.6:
            steps.append(run(draws.choice([0, 1, 3, 40]), draws.choice(["", "", "send", "receipt"]), b, draws.randint(1, 3)))
    return [*steps, run(600)]


def with_disks(seed: int) -> list[Step]:
    """For GOSSIP_DISK: syncs of several lengths, and of parts, overlap the other steps. Delays vary."""
    draws, steps = random.Random(seed), [["check", 0]]
    for step in drawn_steps(seed):
        node = draws.choice(NODES)
        if draws.random() < 0.4:
            steps += [["disk", node, draws.choice([1, 4, 60])], call(node, "DEF"[node], "maintain.poke", draws.choice(NODES))]
        if draws.random() < 0.2:
            steps.append(["points", 0, [[len(steps), "parts", draws.randrange(2), draws.choice(NODES)] if draws.random() < 0.9 else "disarm"]])
        more = {"start": [draws.random() < 0.8], "link": [[draws.randrange(9) for _ in range(3)]]}
        steps.append([*step, *more.get(step[0], [])])
    return steps


def neutral(told: dict[str, Any]) -> dict[str, Any]:
    """Without the texts of messages and errors, which each language prints in its own way."""
    ended = [[*one[:5], *(problem[:2] if problem[0] != "threw" else problem[:1] for problem in one[5:])] for one in told.get("ended") or []]
    # C++ skips the reconnect of a client without a session, which means the same as false.
    ended = [[*one[:4], False] if one[5:] and one[5][0] == "skipped" else one for one in ended]
    same = {name: told.get(name) or [] for name in ("at", "hits", "now", "timers", "receipts", "passed", "fired", "watched", "points")}
    return same | {"ended": ended, "depth": told["depth"], "storm": told.get("storm"), "failure": (told.get("failure") or [])[:2],
                   "sends": [one[:5] for one in told.get("sends") or []], "syncs": bool(told.get("syncs")), "broken": told.get("broken"),
                   "notes": [one if one[3] == "state" else one[:4] for one in told.get("notes") or []]}


class Conformance(ProgramTest):
    reference = ("node", str(HERE / "gossip.js"))

    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")

    def responses(self, program: Any, runs: list[list[list[Step]]], trace: bool = True, more: dict[str, Any] | None = None,
                  **variables: str) -> list[dict[str, Any]]:
        """Each run is a list of requests, and its seed is its place."""
        requests: list[dict[str, Any]] = [{"op": "hello", "protocol": 2}]
        for seed, parts in enumerate(runs):
            api = {"options": {}, "prefix": "", "seed": seed * 0x9E3779B1 % 2**32, "trace": trace, **(more or {})}
            requests += [{"op": "reset", "run": f"r{seed}", "topics": ["t0"], "api": api}, *({"op": "network", "steps": one} for one in parts)]
        requests.append({"op": "shutdown"})
        env = self.env | {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONPYCACHEPREFIX": str(self.folder),
                          "CAUSALCHECK_FOLDER": str(self.folder), **variables}
        told = []
        with subprocess.Popen(program, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env) as adapter:
            for number, request in enumerate(requests, 1):
                print(json.dumps({"id": number, "session": 0, "deadline_ms": 60000, **request}), file=adapter.stdin, flush=True)
                response = json.loads(adapter.stdout.readline())
                self.assertEqual(response["outcome"], "ok", response)
                if request["op"] in ("hello", "reset"):
                    self.assertEqual(response["api"]["network"], {"nodes": 3})
                elif request["op"] == "network":
                    told.append(response["api"])
        return told

    def of_reference(self, *steps: Step) -> dict[str, Any]:
        return self.responses(self.reference, [[list(steps)]])[0]

    def test_a_crash_at_a_send_loses_the_rest_of_the_handler(self):
        put, get = call(0, "A", "put", "a", "v1"), call(1, "B", "get", "a")
        logs = [self.of_reference(put, run(5, until, 1, 1), ["crash", 1, False], ["start", 1], get, run(0))["ended"][-1][4]
                for until in ("crash", "send")]
        self.assertEqual(logs, ["", "v1"])

    def test_only_reorder_lets_a_message_overtake(self):
        for mode, log in ("delay", "v1,v2"), ("reorder", "v2,v1"), ("drop", "v2"), ("copy", "v1,v2,v1"):
            told = self.of_reference(["link", 0, 1, mode, 500, 1, 7], call(0, "A", "put", "a", "v1"), call(0, "C", "put", "a", "v2"), run(5),
                                     ["heal", 0, 1], run(1), call(1, "B", "get", "a"), run(0))
            self.assertEqual((told["ended"][-1][4], told["hits"]), (log, [7]), mode)

    def test_a_rejected_call_tries_the_next_node(self):
        told = self.of_reference(["crash", 1, False], call(0, "A", "put", "n0", "v1", tries=3), call(0, "B", "put", "n0", "v2", tries=2), run(5))
        self.assertEqual([(one[0], *one[3:]) for one in told["ended"]], [(1, 1, None, ["rejected", "n1 is down"]), (0, 2, None)])
        self.assertEqual([(number, node) for number, _, node in told["passed"]], [(0, 1), (1, 1), (0, 2)])

    def test_a_crash_keeps_the_latest_copy_whose_sync_has_ended(self):
        slow, now = (call(1, "B", "maintain.poke", n) for n in (2, 0))
        cases = [([slow, run(9)], True, "0"), ([slow, run(10)], True, "3"), ([slow, run(10)], False, "103"),
                 ([slow, run(5), now, run(5)], True, "4"), ([slow, run(1), ["disk", 1, 1], slow, run(8)], True, "0")]
        runs = [[[["disk", 1, 10], *steps, ["crash", 1, False], ["start", 1, is_synced], run(20)]] for steps, is_synced, _ in cases]
        self.assertEqual([told["notes"][-1][2:] for told in self.responses(self.reference, runs, GOSSIP_DISK="1")],
                         [[1, "state", state] for _, _, state in cases])

    def test_an_armed_point_is_true_once_at_its_node_after_its_skips(self):
        pokes = [step for node in (0, 1, 1, 1) for step in (call(node, "ABC"[node], "maintain.poke", 2), run(1))]
        (told,) = self.responses(self.reference, [[[["points", 0, [[7, "parts", 1, 1]]], *pokes]]], GOSSIP_DISK="1")
        self.assertEqual([one[1:] for one in told["fired"]], [[2, 1, 7]])
        self.assertEqual(told["points"], [["sometimes", "pokes itself", False], ["buggify", "parts", False], ["buggify", "parts", True]])

    def test_a_sync_of_a_part_leaves_the_rest_as_it_was(self):
        arm, poke = ["points", 0, [[0, "parts", 0, 1]]], call(1, "B", "maintain.poke", 2)
        steps = [["disk", 1, 10], poke, run(1), arm, poke, run(20), ["crash", 1, False], ["start", 1, True]]
        self.assertEqual(self.responses(self.reference, [[steps]], GOSSIP_DISK="1")[0]["notes"][-1][2:], [1, "state", "6"])

    def assert_same(self, expected: list[dict[str, Any]], got: list[dict[str, Any]]) -> None:
        for number, (one, other) in enumerate(zip(map(neutral, expected), map(neutral, got), strict=True)):
            for name, value in one.items():
                self.assertEqual(value, other[name], f"{name} of request {number}")

    def agrees(self, program: list[str]) -> None:
        drawn = [drawn_steps(seed) for seed in range(60)]
        runs = [[steps[:40], steps[40:]] for steps in drawn]
        runs += [[[call(0, "A", "put", key, "v1"), run(50), ["pause", 1]]] for key in ("storm", "fail")]
        expected = self.responses(self.reference, runs)
        self.assertEqual([(told.get("storm") is None, "failure" in told) for told in expected[-2:]], [(False, False), (True, True)])
        got = self.responses(program, runs)
        self.assert_same(expected, got)
        self.assertIn("v1", got[0]["sends"][0][5] + "".join(one[5] for told in got for one in told.get("sends") or []))
        untraced = self.responses(program, runs[:3], trace=False)
        self.assertEqual([neutral(one) for one in untraced], [neutral(one) | {"sends": [], "receipts": []} for one in expected[:6]])
        runs = [[steps[:60], steps[60:]] for steps in map(with_disks, range(15))]
        self.assert_same(*(self.responses(one, runs, GOSSIP_DISK="1") for one in (self.reference, program)))
        # Go's bubble also inspects nodes without an event, so each reports its first state at a start.
        restarts = [step for node in NODES for step in (["crash", node, False], ["start", node])]
        runs = [[[["watch", 0, ["role", "term", "vote", "last_index"]], *restarts, *with_disks(seed)]] for seed in range(5)]
        expected, got = (self.responses(one, runs, trace=False, GOSSIP_DISK="1", GOSSIP_WATCH="1") for one in (self.reference, program))
        self.assertIn({"role": "Leader", "vote": None, "last_index": 1}, [one[3] for told in expected for one in told["watched"]])
        self.assert_same(expected, got)
        self.agrees_on_long_bursts(program)
        self.keeps_a_journal(program)

    def agrees_on_long_bursts(self, program: list[str]) -> None:
        """The sends double each millisecond, and those from 16,384 on add up."""
        storm = [[[call(0, "A", "put", "storm", "v1"), run(50)]]]
        expected, got = (self.responses(one, storm, trace=False, more={"burst": 20000}) for one in (self.reference, program))
        self.assert_same(expected, got)
        self.assertEqual((got[0]["depth"], got[0]["now"][0] < 60000), (14, True))

    def keeps_a_journal(self, program: list[str]) -> None:
        self.write("journal", "")
        (told,) = self.responses(program, [[[*with_disks(1)[:60]]]], more={"journal": str(self.folder / "journal")}, GOSSIP_DISK="1")
        lines = [json.loads(line) for line in self.read("journal").splitlines()]
        for name in "sends", "receipts", "notes":
            self.assertEqual([row for kind, row in lines if kind == name] or None, told[name], name)
        self.assertEqual({row[2] for kind, row in lines if kind == "node"}, set(NODES))

    def test_cpp(self):
        self.agrees([os.environ["GOSSIP"]])

    def test_python(self):
        self.agrees(["python3", str(HERE / "gossip.py")])
