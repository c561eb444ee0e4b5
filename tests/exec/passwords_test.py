"""Passwords reach the adapter and nothing else. What the adapter prints stays with its failing run."""

from tests.program import ProgramTest

# It needs its password, prints it as a careless client would, and loses every write unless told otherwise.
STORE = """
import os, sys, urllib.parse
from causalcheck import serve
assert "hunter2" in " ".join([*sys.argv, os.environ.get("DB_URL", ""), os.environ.get("DB_PASSWORD", ""), os.environ.get("LOGIN", "")]), "no login"
print(os.environ.get("LOGIN"), urllib.parse.unquote(urllib.parse.urlsplit(os.environ.get("DB_URL", "")).password or ""), file=sys.stderr)
class Store(dict):
    def put(self, key, value):
        if "keeps" in sys.argv: self[key] = value
        else: print("quota is used up", sys.argv, os.environ.get("DB_URL"), os.environ.get("DB_PASSWORD"))
serve(Store())
"""
FLAGS = "--seed 1 --runs 2 --events 20 --shrink-time 0 --out o"


class Secrets(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.sh("causalcheck new-adapter my --kind keys --language python --dir a")
        self.write("a/store.py", STORE)
        self.sh("mkdir o")

    def expect_no_secret(self, *outputs: str) -> None:
        for output in outputs:
            self.assertNotIn("hunter2", output)
        self.assertEqual(self.sh("find o | grep hunter2 || true; grep -rl hunter2 o || true"), "")

    def test_password_in_the_command(self) -> None:
        backend = "'exec:python3 a/store.py db://app:hunter2@localhost/x --password hunter2b'"
        files = "--corpus o/corpus --junit o/junit.xml --html o/page --prometheus o/metrics --history o/history"
        found = self.sh(f"causalcheck fuzz {backend} {FLAGS} {files}", 1)
        resumed = self.sh(f"causalcheck fuzz {backend} {FLAGS} --resume --shard 1/2 --json", 1)
        self.assertIn("db://app:${CAUSALCHECK_SECRET}@localhost/x --password ${CAUSALCHECK_SECRET_2}", found)
        replay = "causalcheck replay o/exec*-1 --times 1"
        self.assertIn("Set the environment variable CAUSALCHECK_SECRET to it", self.sh(replay, 3))
        by_variable = self.sh(f"CAUSALCHECK_SECRET=hunter2 CAUSALCHECK_SECRET_2=x {replay}", 1)
        by_flag = self.sh(f"{replay} --backend {backend}", 1)
        self.sh(f"{replay} --backend 'exec:python3 a/store.py hunter2 keeps'", 2)
        rotated = self.sh(f"causalcheck fuzz {backend.replace('hunter2b', 'other')} {FLAGS} --corpus o/corpus", 1)
        self.assertIn("fails still", rotated)
        self.expect_no_secret(found, resumed, by_variable, by_flag, rotated)

    def test_password_in_a_variable(self) -> None:
        for name, value in ("DB_URL", "db://app:hunter2@localhost"), ("DB_PASSWORD", "hunter2"), ("LOGIN", "hunter2-of-no-form"):
            self.sh("rm -rf o")
            found = self.sh(f"causalcheck fuzz 'exec:python3 a/store.py' --env {name}={value} {FLAGS}", 1)
            inherited = self.sh(f"{name}={value} causalcheck fuzz 'exec:python3 a/store.py' --env {name} {FLAGS}", 1)
            replay = "causalcheck replay o/exec*-1 --times 1"
            self.assertIn(f"--env {name}=VALUE", self.sh(replay, 3))
            by_flag = self.sh(f"{replay} --env {name}={value}", 1)
            self.expect_no_secret(found, inherited, by_flag, self.sh(f"{name}={value} {replay}", 1))

    def test_no_value_of_a_variable_is_saved(self) -> None:
        fuzz = f"causalcheck fuzz 'exec:python3 a/store.py' {FLAGS} --corpus o/corpus --junit o/junit.xml --html o/page"
        found = self.sh(f"{fuzz} --env MODE=hunter2", 1, DB_PASSWORD="hunter2!")
        self.assertIn("needs the variable MODE", self.sh(f"{fuzz} || true", DB_PASSWORD="hunter2!"))
        self.expect_no_secret(found, self.sh(f"{fuzz} --env MODE", 1, MODE="hunter2", DB_PASSWORD="hunter2!"))

    def test_the_password_of_an_inherited_url(self) -> None:
        for password in "hunter2", "hunter2%40x":
            self.expect_no_secret(self.sh(f"causalcheck fuzz 'exec:python3 a/store.py' {FLAGS}", 1, DB_URL=f"db://app:{password}@localhost/x"))

    def test_refusals(self) -> None:
        for words in (
            "fuzz s3://ID:hunter2/hunter2@127.0.0.1:1/bucket",
            "fuzz 'redis://:hunter2?hunter2@127.0.0.1:1'",
            "doctor nosuch://app:hunter2@127.0.0.1:1",
            "fuzz 'memory?password=hunter2&&'",
            "fuzz exec:python3 a/store.py db://app:hunter2@localhost",
            "fuzz memory --password=hunter2",
            "fuzz memory --corpus s3://ID:hunter2@127.0.0.1:1/bucket",
            "db://app:hunter2@localhost",
        ):
            self.assertNotIn("hunter2", self.sh("causalcheck " + words, 3))
        self.assertNotIn("hunter2", self.sh("causalcheck fuzz 'exec:echo --token hunter2 >&2'", 4))

    def test_standard_error_of_the_failing_run(self) -> None:
        found = self.sh(f"causalcheck fuzz 'exec:python3 a/store.py' {FLAGS}", 1, DB_PASSWORD="hunter2")
        self.assertIn("quota is used up", self.sh("cat o/exec*-1/servers/adapter.log"))
        replayed = self.sh("causalcheck replay o/exec*-1 --times 1", 1, DB_PASSWORD="hunter2")
        self.assertIn("quota is used up", replayed)
        self.expect_no_secret(found, replayed)
