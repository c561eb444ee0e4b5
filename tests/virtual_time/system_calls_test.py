"""Compares the system calls of virtual time with those of the real kernel."""

import json
import os
import platform
import shlex
from typing import Any

from tests.program import ProgramTest

# Ends a probe that hangs. One that polls for ever is stopped 200,000 times first, which takes long on a busy machine.
LIMIT = "timeout -s KILL 150"
# The deviation that each of these probes has to note. All others note none.
JOB_CONTROL = dict.fromkeys(["stop_and_continue", "waits_after_a_stop", "handler_of_sigcont"], "job control")
SPOIL_RESULTS = JOB_CONTROL | {
    "unlike_unknown_call": "system call 69", "unlike_sigio": "SIGIO", "unlike_lease": "command 1024 of fcntl",
    "unlike_urgent_data": "flag 0x1 of a message", "unlike_discarding_read": "flag 0x20 of a message",
    "unlike_fast_open": "flag 0x20000000 of a message", "unlike_low_water": "socket option 18 of level 1",
    "unlike_deferred_accept": "socket option 9 of level 6", "unlike_timestamps": "socket option 29 of level 1",
    "unlike_path_mtu": "socket option 14 of level 0", "unlike_mark": "ioctl 0x8905", "unlike_ancillary_data": "ancillary data are not",
    "unlike_late_descriptor": "ancillary data in the middle", "unlike_peek_at_all": "MSG_PEEK with MSG_WAITALL",
    "unlike_input_after_shutdown": "after SHUT_RD", "unlike_disconnect": "AF_UNSPEC", "unlike_shared_reconnect": "second connect",
    "unlike_second_listen": "listening on a socket that has ended", "unlike_closed_listener": "closed its descriptor",
    "unlike_datagram": "UDP", "unlike_raw_socket": "other than TCP and UDP", "unlike_several_messages": "sendmmsg",
    "unlike_flag_of_a_stream": "preadv2", "unlike_random_source": "splice of random bytes", "unlike_random_file": "sendfile",
    "unlike_terminal": "/dev/ptmx", "unlike_nested_signalfd": "signalfd", "unlike_blocked_fault": "SIGSEGV",
    "unlike_semaphore_waiters": "semaphore", "unlike_newer_futex": "futexes", "unlike_namespace": "namespace",
}
ONLY_FAIL = {
    "unlike_ipv6": "IPv6", "unlike_packet_socket": "address family 17", "unlike_aio": "AIO", "unlike_io_uring": "io_uring",
    "unlike_hidden_file": "/proc/net/tcp is hidden", "unlike_profiler": "timer of processor time",
    "unlike_sleep_by_processor_time": "sleep by processor time", "unlike_adjtimex": "adjtimex",
    "unlike_collapse": "fallocate", "unlike_extents": "ioctl 0xc020660b", "unlike_unaligned_write": "O_DIRECT",
}
NOTED = SPOIL_RESULTS | ONLY_FAIL


class SystemCallsTest(ProgramTest):
    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        self.needs(platform.machine() == "x86_64", "x86-64 processor")
        self.needs(os.system("unshare -Urpfm --mount-proc true 2>/dev/null") == 0, "user namespace with its own /proc")
        self.probes = shlex.quote(os.path.realpath(os.environ["VIRTUAL_TIME_PROBES"]))

    def simulate(self, probe: str, seed: int, host: str = "CAUSALCHECK_HOST=1") -> tuple[str, Any]:
        output = self.sh(f"{LIMIT} causalcheck virtual-time --seed {seed} --keep {self.probes} -- "
                         f"env {host} {self.probes} {probe} 2>said | cat")
        ending = self.read("said").strip().rpartition("\n")[2]
        self.assertTrue(ending.startswith("{"), f"no report with seed {seed}:\n{output}{self.read('said')}")
        return output, json.loads(ending)

    def test_probes_print_what_they_print_on_the_real_kernel(self) -> None:
        names = [name for name in self.sh(self.probes).split() if not name.startswith(("unlike_", "endless_", "virtual_"))]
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
                    self.assertEqual(bool(report["deviations"]), probe in NOTED, report["deviations"])

    def test_what_is_unlike_linux_is_noted(self) -> None:
        self.assertEqual({name for name in self.sh(self.probes).split() if name.startswith("unlike_")}, NOTED.keys() - JOB_CONTROL)
        for probe, deviation in NOTED.items():
            with self.subTest(probe):
                report = self.simulate(probe, 1)[1]
                self.assertIn(deviation, "; ".join(report["deviations"]))
                self.assertEqual((report["exit_code"], report["spoils_results"]), (0, probe in SPOIL_RESULTS))
        self.assertRegex("; ".join(self.simulate("virtual_jump_and_shared_name", 1, host="")[1]["deviations"]), "CANCEL_ON_SET.*abstract name")

    def test_an_endless_simulation_ends_with_a_reason(self) -> None:
        for probe in [name for name in self.sh(self.probes).split() if name.startswith("endless_")]:
            with self.subTest(probe):
                self.assertRegex(self.simulate(probe, 1)[1]["stopped"], "every thread (spins or )?waits for ever")

    def test_polling_a_socket_takes_few_stops(self) -> None:
        output, report = self.simulate("virtual_polling_for_five_seconds", 1)
        self.assertEqual(output, "read: 1\n")
        self.assertLess(report["stops"], 100_000)

    def test_neither_real_time_nor_chance_enters_a_run(self) -> None:
        output = self.simulate("virtual_times_and_chance", 1)[0]
        self.assertEqual(output, self.simulate("virtual_times_and_chance", 1)[0])
        self.assertEqual(output.count("second: 1893456000\n"), 8, output)

    def test_a_cut_and_a_power_loss_are_silent(self) -> None:
        said = self.simulate("virtual_silent_peers", 1, host="")[0]
        self.assertEqual(said.splitlines(), [
            "keepalive: ETIMEDOUT", "keepalive waited long enough: yes", "user timeout: ETIMEDOUT", "user timeout waited long enough: yes",
            "a short cut: 1", "while its power is off: 0", "afterwards: ECONNRESET", "its port: 0"])

    def test_the_free_space_of_the_machine_stays_hidden(self) -> None:
        self.write("space.py", "import shutil\nprint(*(size >> 30 for size in shutil.disk_usage('/')))")
        said = self.sh(f"{LIMIT} causalcheck virtual-time --seed 1 -- env CAUSALCHECK_HOST=1 python3 -S - <space.py 2>said | cat")
        self.assertEqual(said, "8 2 6\n")

    def test_a_long_computation_that_reads_the_clock_is_not_preempted(self) -> None:
        self.write("busy.py", "import time\nfor _ in range(9000): time.monotonic(), sum(range(50_000))")
        self.sh("timeout -s KILL 300 causalcheck virtual-time --seed 1 -- env CAUSALCHECK_HOST=1 python3 -S - <busy.py 2>said")
        report = json.loads(self.read("said").splitlines()[-1])
        self.assertEqual((report["exit_code"], report["deviations"]), (0, []))
