"""What `fuzz` and `doctor` call a limit of the store, and the advice that other errors get."""

from typing import Any

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# Its argument names a habit.
STORE = """
import causalcheck, random, sys
how, rows, gone, chance = sys.argv[1], {}, set(), random.Random(1)
FOLDS = {"case": str.lower, "cuts": lambda key: key[:250], "slash": lambda key: key.replace("/", "_"),
         "accent": lambda key: key.encode("ascii", "replace"), "one": lambda key: key.rpartition("-")[0][:12]}
name = FOLDS.get(how, str)

class Store:
    puts = 0
    def put(self, key, value):
        self.puts += 1
        if how == "second" and self.puts % 2 == 0 or how == "chance" and chance.random() < 0.4:
            raise causalcheck.Rejected("conflict")
        if how == "deleted" and key in gone: raise LookupError("no such row")
        if how == "size" and len(value.encode()) > 2500 or how == "ascii" and not value.isascii():
            raise ValueError("does not fit")
        if how == "names" and ("/" in key or len(key) > 250): raise ValueError("bad name")
        if how == "damages" and "\\0" in value: rows[key] = ""
        if how in ("nul", "damages") and "\\0" in value: raise ValueError("no NUL")
        if how == "once" and "\\0" in value and not gone & {0}: gone.add(0); raise ValueError("busy")
        rows[name(key)] = value
    def get(self, key):
        if how == "broken-get" and key in rows and chance.random() < 0.2: raise OSError("bad block")
        return rows[key] if how == "missing" else rows.get(name(key))
    def delete(self, key):
        if rows.pop(name(key), None): gone.add(key)

causalcheck.serve(Store())
"""


class StoreLimits(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.env |= {"PYTHONPATH": f"{SOURCE}/libraries/python", "PYTHONDONTWRITEBYTECODE": "1"}
        self.write("store.py", STORE)

    def fuzz(self, how: str, flags: str, code: int = 0) -> Any:
        return self.result(f"fuzz 'exec:python3 store.py {how}' --seed 1 --events 40 {FIND_ONLY} {flags}", code)

    def limits(self, result: Any) -> list[str]:
        return [one["text"].partition(":")[0] for one in result["not_tested"] if one["id"] == "refused-values"]

    def doctor(self, how: str, check: str, code: int = 0) -> str:
        return self.sh(f"causalcheck doctor 'exec:python3 store.py {how}' --check {check}", code)

    def test_a_value_that_is_always_refused_is_a_limit(self) -> None:
        self.assertEqual(self.limits(self.fuzz("ascii", "--runs 12 --max-error-rate 0%")), ["non-ASCII values"])
        (size,) = self.limits(self.fuzz("size", "--runs 12 --max-error-rate 0%"))
        self.assertRegex(size, "^values of .* bytes or more$")

    def test_an_error_that_plain_values_meet_too_is_no_limit(self) -> None:
        for how in "second", "chance":
            result = self.fuzz(how, "--runs 12", 2)
            self.assertEqual(self.limits(result), [])
            self.assertIn("if they are conflicts, let the adapter retry them", result["why"])
        result = self.fuzz("deleted", "--runs 12", 2)
        self.assertEqual(self.limits(result), [])
        self.assertNotIn("conflicts", result["why"])

    def test_a_get_that_throws_for_a_missing_key_gets_advice(self) -> None:
        for flags in "--runs 12", "--runs 12 --topics 1":
            why = self.fuzz("missing", f"{flags} --call-timeout 300ms", 2)["why"]
            self.assertIn("if get throws for a key without a value", why)
            self.assertNotIn("log", why)
        self.assertNotIn("without a value", self.fuzz("broken-get", "--runs 4 --topics 1", 2)["why"])

    def test_doctor_takes_a_clean_refusal_as_a_limit(self) -> None:
        self.assertNotIn("a limit", self.doctor("correct", "payloads"))
        self.assertRegex(self.doctor("nul", "payloads"), "a limit of the store, .*no NUL")
        self.assertRegex(self.doctor("names", "topics-apart"), "a limit of the store, .*'x/y'.*bad name")
        self.assertRegex(self.sh("causalcheck doctor fs --check topics-apart"), r"a limit of the store, .*\(300 bytes\)")
        self.assertIn("but afterwards", self.doctor("damages", "payloads", 1))
        self.assertIn("busy", self.doctor("once", "payloads", 1))

    def test_doctor_fails_a_store_that_folds_keys_together(self) -> None:
        self.assertNotIn("a limit", self.doctor("correct", "topics-apart"))
        for how in "case", "cuts", "slash", "accent", "one":
            with self.subTest(how):
                self.assertIn("shows what was written to '", self.doctor(how, "topics-apart", 1))
