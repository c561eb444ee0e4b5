"""A process that is ended from outside is never accused. Each sends itself the signal, and its control exits at the same place."""

import json

from tests.cluster.toy import QUICK, TOY, ClusterTest
from tests.program import FIND_ONLY

# The variable END is "exit", or the name of a signal.
END = """import os, signal, time
def end():
    if os.environ["END"] == "exit":
        os._exit(3)
    signal.signal(signal.SIGINT, signal.SIG_DFL), signal.signal(signal.SIGHUP, signal.SIG_DFL), signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    os.kill(os.getpid(), getattr(signal, os.environ["END"]))
    time.sleep(1000)
"""
NODE = END + """import json, sys
mark = os.environ["CAUSALCHECK_FOLDER"] + "/started"
if sys.argv[1] == "restart" and os.path.exists(mark):
    end()
open(mark, "w").close()
for count, line in enumerate(sys.stdin):
    request = json.loads(line)
    body = request["body"]
    if body.get("echo") == "last":
        print('{"src":' * (sys.argv[1] == "mid-line"), end="", flush=True)
        end()
    if count == 15 and sys.argv[1] == "service" and not os.path.exists("stopped"):
        open("stopped", "w").close()
        os.kill(os.getppid(), signal.SIGTERM)
        time.sleep(1)
        sys.exit(0)  # as after a handler of SIGTERM
    print(json.dumps({"src": "n0", "dest": request["src"], "body": body | {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}}), flush=True)
"""
LOG = END + """import json, sys
has_restarted = False
for line in sys.stdin:
    request = json.loads(line)
    op, answer = request["op"], {}
    if has_restarted:
        end()
    has_restarted = op == "restart"
    if op == "hello":
        answer = {"protocol": 2, "slots": "contiguous", "retries": "none", "deletes": "none", "powers": ["crash"], "in_turn": True}
    elif op == "reset":
        log = []
    elif op == "commit":
        answer = {"slot": len(log)}
        log.append({"payload": request["payload"], "slot": len(log)})
    elif op in ("poll", "drain", "close"):
        answer = {"entry": log[-1] if log else None, "entries": log, "resume": ""}
    print(json.dumps({"id": request["id"], "outcome": "ok", **answer}), flush=True)
"""


class OutsideEnds(ClusterTest):
    def replay_node(self, where: str, code: int, end: str) -> str:
        self.write("node.py", NODE)
        echo = {"invoke": "operation.echo", "args": ["first"]}
        middle = {"network": "crash", "to": [0]} if where == "restart" else echo | {"args": ["last"]}
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "script": [echo, middle, echo],
                                            "backend": f"maelstrom:python3 -S node.py {where}?workload=echo&nodes=1"}))
        return self.sh("ulimit -c 0; causalcheck replay plan.json --times 1", code, END=end)

    def test_a_node_of_maelstrom(self) -> None:
        for where, ends in {"call": ("SIGTERM", "SIGKILL", "SIGINT", "SIGHUP", "SIGXCPU", "SIGXFSZ"), "restart": ("SIGKILL",)}.items():
            self.assertIn("exit code 3", self.replay_node(where, 1, "exit"))
            for end in ends:
                self.assertIn("n0 was ended from outside", self.replay_node(where, 2, end))

    def test_a_line_that_a_kill_cuts_off_is_not_malformed(self) -> None:
        self.assertIn("malformed", self.replay_node("mid-line", 4, "exit"))
        self.replay_node("mid-line", 2, "SIGKILL")

    def test_a_campaign_that_is_stopped_with_its_nodes_resumes(self) -> None:
        self.write("node.py", NODE)
        fuzz = f"causalcheck fuzz 'maelstrom:python3 -S node.py service?workload=echo&nodes=1' --seed 1 --runs 3 --faults none --resume {FIND_ONLY}"
        self.sh(fuzz, 143)
        self.sh(fuzz, 0)

    def test_an_adapter_after_a_restart(self) -> None:
        self.write("log.py", LOG)
        fuzz = f"causalcheck fuzz 'exec:python3 -S log.py' --faults crash --seed 1 --runs 3 {QUICK}"
        self.assertIn("availability breaks", self.sh(fuzz, 1, END="exit"))
        self.sh(fuzz, 2, END="SIGKILL")

    def test_a_node_of_a_cluster_in_its_restart(self) -> None:
        fault = {"kind": "crash", "target": "leader", "after_events": 6, "length_ms": 50, "recovery_ms": 100}
        for end, code in ("exit 3", 1), ("kill -KILL $$", 2):
            toy = self.toy(nodes=2, start=f"if [ -e {{data}}/ran ]; then {end}; fi; touch {{data}}/ran; " + TOY["start"])
            self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": toy, "events": 30,
                                                "faults": ["crash"], "long_fault": fault}))
            self.sh("causalcheck replay plan.json --times 1 --call-timeout 1s --stall-timeout 2s", code)


class Signals(ClusterTest):
    """A signal ends a campaign with its exit code, although the store never starts."""

    def expect_end(self, backend: str) -> None:
        campaign = self.start(f"causalcheck fuzz {backend} --time 10m")
        self.wait_until((self.folder / "began").exists)
        campaign.terminate()
        self.assertEqual(campaign.wait(), 143, self.read("said"))
        self.assertIn("interrupted", self.read("said"))

    def test_an_adapter_that_hangs(self) -> None:
        self.expect_end("'exec:touch began; sleep 1000'")

    def test_a_node_that_does_not_listen(self) -> None:
        self.expect_end(self.toy(nodes=1, start="touch began; exec sleep 1000", start_timeout="10m"))
