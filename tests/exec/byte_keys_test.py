"""The family of keys `bytes`, in Python. The other languages have a case each beside their other tests."""

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

STORE = """
import os
from causalcheck.api import serve

BUG = os.environ.get("BUG")


def make(_):
    rows = {}

    def with_prefix(prefix):
        if BUG == "prefix":
            return [key for key in rows if prefix <= key < prefix + (b"\\xff" if type(prefix) is bytes else "\\U0010ffff")]
        return [key for key in rows if key.startswith(prefix)]

    def keys():
        return sorted(rows, key=lambda key: [byte - 256 * (byte > 127 and BUG == "signed") for byte in key])

    contract = {"sorted": True, "evicts": False} | ({} if os.environ.get("TEXT") else {"keys": ["bytes"]})
    verbs = {"put": rows.__setitem__, "get": rows.get, "put_many": rows.update, "list": lambda prefix: sorted(with_prefix(prefix))}
    return verbs | ({} if os.environ.get("TEXT") else {"keys": keys}) | {"contract": contract}


serve(make, disposable=True)
"""


class ByteKeys(ProgramTest):
    def setUp(self):
        super().setUp()
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1"}
        self.write("store.py", STORE)

    def fuzz(self, variables, flags, code):
        return self.result(f"fuzz 'exec:{variables} python3 -S store.py' --seed 1 --jobs 1 --runs 30 {flags}", code)

    def test_the_control_holds(self):
        self.assertNotIn("not UTF-8", str(self.fuzz("", "--strict", 0)))

    def test_a_signed_comparison_is_found(self):
        self.fuzz("BUG=signed", FIND_ONLY, 1)

    def test_a_wrong_end_of_a_prefix_is_shown_and_tested_with_its_bytes(self):
        found = self.fuzz("BUG=prefix", f"{UNTIMED} --confirm-time 0", 1)["violations"][0]
        self.assertIn(r"\xff", found["counterexample"])
        self.assertRegex(self.read(found["test"]), r"""b"[^"]*\\xff""")
        run = f"""python3 -c "import runpy; runpy.run_path('{found['test']}')['test_regression']()" """
        self.assertIn("AssertionError", self.sh(run, 1, BUG="prefix"))
        self.sh(run)

    def test_other_contracts_get_none(self):
        self.fuzz("BUG=prefix TEXT=1", "--strict", 0)

    def test_javascript_refuses_them(self):
        self.write("store.js", f"require('{SOURCE}/libraries/node/api').serve(() => ({{put() {{}}, get() {{}}, contract: {{keys: ['bytes']}}}}));")
        self.assertIn("this table's keys are text", self.sh("causalcheck fuzz 'exec:node store.js' --runs 1", 4))
