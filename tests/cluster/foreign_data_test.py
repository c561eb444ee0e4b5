"""A cluster is disposable only if it reaches no data that the test did not write."""

import json

from tests.cluster.toy import QUICK, TOY, ClusterTest

MINE = '\n["key-invoice", "private"]\n'
# It has no listing, so only a key that outlives its cluster can show where the data are.
UNLISTED = """
import os, toy_table_verbs as toy
from causalcheck.api import serve
def make(env):
    if not env.draw("users", [False, True]) or "USERS_FILE" not in os.environ:
        return {**toy.verbs, "clear": lambda: [toy.ask("key-" + key, None) for key in toy.keys()], "contract": {"keys": ["plain"]}}
    def name(key): return f"{os.environ['USERS_FILE']}/{key.encode().hex()}"
    def put(key, value):
        with open(name(key), "w") as file: file.write(value)
    return {"put": put, "get": lambda key: open(name(key)).read() if os.path.exists(name(key)) else None, "contract": {"keys": ["plain"]},
            "clear": lambda: [os.remove(entry) for entry in os.scandir(os.environ["USERS_FILE"])]}
serve(make)
"""
# It loads the user's rows, and saves them only at SIGTERM. After any other end it starts empty.
WARM = """
import json, os, signal, socket, sys
rows = {} if os.path.exists("users/running") else json.load(open("users/rows"))
def stop(*_):
    with open("users/rows", "w") as file: json.dump(rows, file)
    os.remove("users/running")
    os._exit(0)
signal.signal(signal.SIGTERM, stop)
open("users/running", "w").close()
listener = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    try:
        with listener.accept()[0] as connection:
            key, *value = json.loads(connection.makefile().readline())
            if value: rows[key] = value[0]
            connection.sendall(json.dumps(rows if key == "all" else rows.get(key)).encode() + b"\\n")
    except (OSError, ValueError): pass
"""


class ForeignData(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.write("toy_table_verbs.py", self.read("toy_table.py").rpartition("serve(")[0])
        self.write("unlisted.py", UNLISTED)
        (self.folder / "users").mkdir()
        self.env["CAUSALCHECK_WRITABLE"] = str(self.folder / "users")

    def cluster(self, adapter: str, data: str = "{data}") -> str:
        return self.toy(nodes=1, adapter=f"PYTHONPATH=. {adapter}", start=TOY["start"].replace("{data}", data))

    def gaps(self, cluster: str, flags: str = "") -> str:
        return json.dumps(self.result(f"fuzz {cluster} --seed 1 --runs 4 --events 60 --faults none {QUICK} {flags}")["not_tested"])

    def assert_spared(self, adapter: str, flags: str, reason: str) -> None:
        self.write("users/log", MINE)
        self.assertIn(reason, self.gaps(self.cluster(adapter, str(self.folder / "users")), flags))
        self.assertEqual(self.read("users/log").count("key-invoice"), 1)

    def test_listed_data_outside_the_folder_are_spared(self) -> None:
        self.assert_spared("WHOLE=1 python3 -B toy_table.py", "", "holds data that the test did not write")

    def test_unlisted_data_outside_the_folder_are_spared(self) -> None:
        self.assert_spared("python3 -B unlisted.py", "", "outlived the removal")

    def test_a_file_that_is_not_listed_as_writable_stops_the_test(self) -> None:
        del self.env["CAUSALCHECK_WRITABLE"]
        self.write("users/log", MINE)
        for members in {"start": TOY["start"].replace("{data}", "users")}, {"setup": "rm users/log"}:
            said = self.sh(f"causalcheck fuzz {self.toy(nodes=1, **members)} --seed 1", 4)
            self.assertIn(f"tried to change {self.folder.resolve()}/users/log,", said)
            self.assertEqual(self.read("users/log"), MINE)

    def test_a_server_with_rows_of_the_user_is_never_killed(self) -> None:
        del self.env["CAUSALCHECK_WRITABLE"]
        self.write("warm.py", WARM)
        for whole, flags, code, text in (("WHOLE=1", "", 0, "no node is killed, since a new cluster holds data"),
                                         ("WHOLE=1", "--faults crash", 3, "crash"), ("", "", 4, "changed, when it stopped, ")):
            with self.subTest(whole=whole, flags=flags):
                self.write("users/rows", '{"key-invoice": "private"}')
                toy = self.toy(nodes=1, start="exec python3 -S warm.py {ip} " + str(TOY["port"]), adapter=f"PYTHONPATH=. {whole} python3 -B toy_table.py")
                self.assertIn(text, self.sh(f"causalcheck fuzz {toy} --seed 1 --runs 1 --events 60 {QUICK} {flags}", code))
                self.assertEqual((json.loads(self.read("users/rows"))["key-invoice"], self.sh("ls users")), ("private", "rows\n"))

    def test_a_later_choice_is_probed_too(self) -> None:
        self.write("users/invoice", "private")
        self.assertIn("outlived the removal", self.gaps(self.cluster("USERS_FILE=users python3 -B unlisted.py")))
        self.assertEqual(self.read("users/invoice"), "private")

    def test_a_cluster_that_keeps_to_its_folder_is_disposable(self) -> None:
        for adapter in ("WHOLE=1 python3 -B toy_table.py", "python3 -B unlisted.py"):
            self.assertNotIn("disposable", self.gaps(self.cluster(adapter)))

    def test_in_virtual_time_data_are_spared_and_runs_do_not_meet(self) -> None:
        self.needs_namespaces()
        self.assert_spared("python3 -B unlisted.py", "--simulate", "outlived the removal")
        self.gaps(self.cluster("python3 -B toy_adapter.py", str(self.folder / "users")), "--simulate")
