"""Compares the system calls of virtual time with those of the real kernel."""

import json
import os
import platform
import shlex
from typing import Any

from tests.program import ProgramTest

# Ends a probe that hangs.
LIMIT = "timeout -s KILL 30"


class SystemCallsTest(ProgramTest):
    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        self.needs(platform.machine() == "x86_64", "x86-64 processor")
        self.needs(os.system("unshare -Urpfm --mount-proc true 2>/dev/null") == 0, "user namespace with its own /proc")
        self.probes = shlex.quote(os.path.realpath(os.environ["VIRTUAL_TIME_PROBES"]))

    def simulate(self, probe: str, seed: int) -> tuple[str, Any]:
        output = self.sh(f"{LIMIT} causalcheck virtual-time --seed {seed} --keep {self.probes} -- "
                         f"env CAUSALCHECK_HOST=1 {self.probes} {probe} 2>said | cat")
        ending = self.read("said").strip().rpartition("\n")[2]
        self.assertTrue(ending.startswith("{"), f"no report with seed {seed}:\n{output}{self.read('said')}")
        return output, json.loads(ending)

    def test_probes_print_what_they_print_on_the_real_kernel(self) -> None:
        names = self.sh(self.probes).split()
        self.assertTrue(names)
        for probe in names:
            with self.subTest(probe):
                expected = self.sh(f"{LIMIT} {self.probes} {probe}", TMPDIR=str(self.folder))
                self.assertTrue(expected)
                digests: dict[int, int] = {}
                for seed in (1, 2, 1):
                    output, report = self.simulate(probe, seed)
                    context = f"seed {seed}, stopped: {report['stopped']!r}"
                    self.assertEqual(expected, output, context)
                    self.assertEqual((report["exit_code"], report["stopped"]), (0, ""), context)
                    self.assertEqual(report["digest"], digests.setdefault(seed, report["digest"]), context)

    def test_the_free_space_of_the_machine_stays_hidden(self) -> None:
        self.write("space.py", "import shutil\nprint(*(size >> 30 for size in shutil.disk_usage('/')))")
        said = self.sh(f"{LIMIT} causalcheck virtual-time --seed 1 -- env CAUSALCHECK_HOST=1 python3 -S - <space.py 2>said | cat")
        self.assertEqual(said, "8 2 6\n")

    def test_a_long_computation_that_reads_the_clock_is_not_preempted(self) -> None:
        self.write("busy.py", "import time\nfor _ in range(9000): time.monotonic(), sum(range(50_000))")
        self.sh("causalcheck virtual-time --seed 1 -- env CAUSALCHECK_HOST=1 python3 -S - <busy.py 2>said")
        report = json.loads(self.read("said").splitlines()[-1])
        self.assertEqual((report["exit_code"], report["deviations"]), (0, []))
