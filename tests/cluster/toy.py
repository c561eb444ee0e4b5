"""Runs the toy server from a cluster file, in a scratch folder."""

import json
import os
import platform
import shutil
from typing import Any

from tests.program import FIND_ONLY, SOURCE, ProgramTest

HERE = SOURCE / "tests" / "cluster"
TOY = {
    **json.loads((HERE / "toy.json").read_text()),
    "adapter": "PYTHONPATH=. python3 -B toy_adapter.py",
}
QUICK = f"--vary none {FIND_ONLY}"
FEW_CALLS = "--vary none --events 240"


class ClusterTest(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        for name in ("toy_node.py", "toy_adapter.py", "toy_table.py"):
            shutil.copy(HERE / name, self.folder)
        shutil.copytree(SOURCE / "libraries/python/causalcheck", self.folder / "causalcheck")
        (self.folder / "tmp").mkdir()
        self.env["TMPDIR"] = str(self.folder / "tmp")

    def toy(self, **members: Any) -> str:
        self.write("toy.json", json.dumps(TOY | members, indent=1))
        return "cluster:toy.json"

    def needs_namespaces(self) -> None:
        self.needs(os.system("unshare -Urn ip link add type veth 2>/dev/null") == 0, "user namespace with veth")


class VirtualTimeTest(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(platform.machine() == "x86_64" and os.system("unshare -Urpfm --mount-proc true 2>/dev/null") == 0, "user namespaces on x86-64")

    def table(self, **members: object) -> str:
        return self.toy(**{"nodes": 1, "adapter": "PYTHONPATH=. python3 -B toy_table.py", "simulate": True, **members})

    def fuzz(self, backend: str, flags: str, code: int = 0) -> str:
        return self.sh(f"causalcheck fuzz {backend} {FEW_CALLS} {flags}", code)
