"""What the tests of the S3 endpoint share."""

import json
import pathlib
import shutil
import subprocess
from typing import Any

from tests.program import SOURCE
from tests.simulation.simulation_case import SimulationCase

PROBE = f"python3 {SOURCE}/tests/s3_endpoint/probe.py"


class EndpointCase(SimulationCase):
    def plain_endpoint(self) -> str:
        """The URL of a new S3 without faults, which ends with the test."""
        build = pathlib.Path(str(shutil.which("causalcheck"))).resolve().parents[2]  # it is in harness/cli
        command = [str(build / "adapters/hosts/s3_endpoint/causalcheck-s3"), "--serve"]
        self.server = server = self.enterContext(subprocess.Popen(command, env=self.env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert server.stdin and server.stdout
        self.addCleanup(server.stdin.close)
        return str(server.stdout.readline().strip())

    def replay(self, program: str, script: list[Any], code: int = 0, flags: str = "", **members: object) -> str:
        script = [*script, {"invoke": "get", "args": ["z"]}]  # a run without a result has no verdict
        self.write("plan.json", json.dumps({"format": "causalcheck-plan", "version": 2, "backend": f"exec:{program}",
                                            "store": "disposable", "script": script, **members}))
        return self.sh(f"causalcheck replay plan.json --times 1 {flags}", code)

    def facts(self) -> list[Any]:
        """What probe.py has noted. A replay may make its run twice."""
        return [json.loads(line) for line in self.read("facts").splitlines()]
