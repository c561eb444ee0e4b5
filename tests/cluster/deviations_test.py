"""Where virtual time follows Linux, a cluster gets the verdict of real time. Where it does not, the cluster is not accused."""

import json
import os
import platform

from tests.cluster.toy import TOY, ClusterTest
from tests.program import FIND_ONLY

SHORT = f"--vary none --events 240 --seed 1 --jobs 1 {FIND_ONLY}"


class DeviationsTest(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(platform.machine() == "x86_64" and os.system("unshare -Urpfm --mount-proc true 2>/dev/null") == 0, "user namespaces on x86-64")

    def fuzz(self, flags: str, code: int = 0, *, before: str = "") -> str:
        """`before` is Python that the node runs at each start."""
        self.write("node.py", f"import os, socket, sys, threading, time\n{before}\nexec(open('toy_node.py').read())\n")
        backend = self.toy(nodes=1, adapter="PYTHONPATH=. python3 -B toy_table.py", simulate=True, start=TOY["start"].replace("toy_node.py", "node.py"))
        return self.sh(f"causalcheck fuzz {backend} {SHORT} {flags}", code)

    def test_a_power_loss_does_not_age_files(self) -> None:
        drops_old_log = "log = sys.argv[4] + '/log'\nos.environ['ACCESS_LOG'] = log + '.reads'\nif os.path.exists(log) and time.time() - os.stat(log).st_mtime > {}: os.unlink(log)"
        self.fuzz("--faults power-loss --runs 1 --history history.jsonl", before=drops_old_log.format(3600))
        self.assertIn("log.reads", self.read("history.jsonl"))  # so the folder was rebuilt
        self.assertNotIn("deviation", self.read("history.jsonl"))
        self.fuzz("--faults power-loss --runs 1", 1, before=drops_old_log.format(0))

    def test_a_server_needs_so_reuseaddr_after_a_crash_but_not_after_a_power_loss(self) -> None:
        forgets = "import socketserver\nsocketserver.TCPServer.server_bind = lambda self: self.socket.bind(self.server_address)"
        self.assertIn("Address already in use", self.fuzz("--faults crash --runs 1", 1, before=forgets))
        self.fuzz("--faults power-loss --runs 1", before=forgets)

    def test_a_wrong_result_stands_unless_a_deviation_can_cause_one(self) -> None:
        flags = "--env VERSION=forgets --faults crash --runs 1"
        self.fuzz(flags, 1, before="os.system('cat /proc/net/tcp')")
        said = self.fuzz(flags, 2, before="socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 9)")
        self.assertIn("may be the fault of virtual time: socket option 18 of level 1 is not simulated", said)

    def test_an_exit_is_blamed_only_without_a_deviation(self) -> None:
        flags = "--env TOY=stale-lock --faults crash --runs 1"
        self.fuzz(flags, 1)
        self.assertIn("/proc/net/tcp is hidden", self.fuzz(flags, 2, before="os.system('cat /proc/net/tcp')"))

    def test_a_run_that_holds_notes_its_deviations(self) -> None:
        self.fuzz("--faults pause --runs 1 --history history.jsonl", before="os.system('cat /proc/net/tcp')")
        self.assertIn('{"note":"deviation","text":"/proc/net/tcp is hidden"}', self.read("history.jsonl"))

    def test_a_run_ends_with_the_time_of_its_campaign(self) -> None:
        never_waits = "import ctypes, signal\ndef scribble(*_):\n    while True: os.pwrite(file, b'x', 0)\nfile = ctypes.CDLL(None).memfd_create(b'', 0)\nsignal.signal(signal.SIGTERM, scribble)"
        self.assertIn("given up at the end of the campaign's time", self.fuzz("--faults shutdown --runs 1 --time 1s --max-time 1s", 2, before=never_waits))

    def test_no_fault_notes_a_deviation(self) -> None:
        for faults in "io-error", "slow-disk,shutdown,pause,bad-clock", "delay,reset,truncate":
            with self.subTest(faults):
                self.fuzz(f"--faults {faults} --runs 1 --history history.jsonl")
                self.assertNotIn("deviation", self.read("history.jsonl"))

    def test_ordinary_programs_note_no_deviation(self) -> None:
        self.write("server.js", "const server = require('http').createServer((_, reply) => reply.end(require('fs').statSync('/').size + ''))\n"
                                "server.listen(7000, () => fetch('http://localhost:7000').then(() => process.exit(0)))\n")
        self.write("server.py", "import asyncio, shutil, ssl, subprocess\nasync def main():\n"
                                "    await asyncio.start_server(lambda _, writer: writer.close(), 'localhost', 7000)\n"
                                "    await (await asyncio.open_connection('localhost', 7000))[0].read()\n"
                                "asyncio.run(main())\nshutil.copy2('server.py', '/dev/shm/copy')\n")
        for command in "node server.js", "python3 server.py", "mkdir /dev/shm/a && cp -a server.js /dev/shm/a && ls -l /dev/shm/a && id && rm -r /dev/shm/a":
            with self.subTest(command):
                self.sh(f"causalcheck virtual-time --keep {self.folder} -- env CAUSALCHECK_HOST=1 sh -c 'cd {self.folder} && {command}' 2>said | cat")
                report = json.loads(self.read("said").splitlines()[-1])
                self.assertEqual((report["exit_code"], report["deviations"]), (0, []), self.read("said"))
