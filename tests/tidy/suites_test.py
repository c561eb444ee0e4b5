"""No test is forgotten by the build, and the list of extended tests is current."""

import re
import unittest

from tests.program import SOURCE, is_chosen

TESTS = SOURCE / "tests"


class Suites(unittest.TestCase):
    def test_something_runs_each_python_test(self) -> None:
        runners = [*TESTS.glob("*/CMakeLists.txt"), TESTS / "package/nightly", SOURCE / "scripts/nightly"]
        text = "".join(runner.read_text() for runner in runners)
        self.assertEqual([test.name for test in TESTS.glob("*/*_test.py") if test.stem not in text], [])

    def test_each_pattern_names_cases_of_its_file(self) -> None:
        for entry, pattern in re.findall(r"^!?(\w+)\.(.*)", (TESTS / "extended_tests.txt").read_text(), re.MULTILINE):
            text = "".join(file.read_text() for folder in ("*", "runners/conformance") for file in TESTS.glob(f"{folder}/{entry}.*"))
            self.assertEqual([word for word in re.findall(r"\w+", pattern) if word not in text], [], entry)

    def test_a_case_is_in_exactly_one_suite(self) -> None:
        patterns = "a_test.*:b_test.Servers.*:!a_test.*.short"
        for case, is_extended in ("a_test.X.y", True), ("a_test.X.short", False), ("b_test.Servers.y", True), ("b_test.X.y", False):
            self.assertEqual([is_chosen(case, one) for one in ("", patterns, "-" + patterns)], [True, is_extended, not is_extended])
