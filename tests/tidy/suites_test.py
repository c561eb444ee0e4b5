"""No test is forgotten by the build, the list of extended tests is current, and a change chooses the right ones."""

import re
import subprocess
import sys
import unittest

from tests.program import SOURCE, is_chosen

TESTS = SOURCE / "tests"


class Suites(unittest.TestCase):
    def test_something_runs_each_python_test(self) -> None:
        runners = [*TESTS.glob("*/CMakeLists.txt"), TESTS / "package/nightly", SOURCE / "scripts/nightly"]
        text = "".join(runner.read_text() for runner in runners)
        self.assertEqual([test.name for test in TESTS.glob("*/*_test.py") if test.stem not in text], [])

    def test_no_two_files_make_entries_of_one_name(self) -> None:
        """The lists of tests know an entry only by its name, so a line that is meant for one would apply to both."""
        names = [test.stem for test in TESTS.glob("*/*_test.*") if test.suffix in (".cc", ".py")]
        self.assertEqual({name for name in names if names.count(name) > 1}, set())

    def test_each_pattern_names_cases_of_its_file(self) -> None:
        for entry, pattern in re.findall(r"^!?(\w+)\.(.*)", (TESTS / "extended_tests.txt").read_text(), re.MULTILINE):
            text = "".join(file.read_text() for folder in ("*", "runners/conformance") for file in TESTS.glob(f"{folder}/{entry}.*"))
            self.assertEqual([word for word in re.findall(r"\w+", pattern) if word not in text], [], entry)

    def test_a_case_is_in_exactly_one_suite(self) -> None:
        patterns = "a_test.*:b_test.Servers.*:!a_test.*.short"
        for case, is_extended in ("a_test.X.y", True), ("a_test.X.short", False), ("b_test.Servers.y", True), ("b_test.X.y", False):
            self.assertEqual([is_chosen(case, one) for one in ("", patterns, "-" + patterns)], [True, is_extended, not is_extended])


class ChosenTests(unittest.TestCase):
    SAMPLE = ("redis_test", "page_browser_test", "virtual_time_test", "package_test", "watch_test", "manual_docs_guide_races")

    def chosen(self, *paths: str, among: tuple[str, ...] = SAMPLE) -> set[str]:
        return set(subprocess.check_output([sys.executable, "-B", SOURCE / "scripts/chosen-tests", *paths], input="\n".join(among), text=True).split())

    def test_a_path_chooses_the_tests_of_its_groups(self) -> None:
        self.assertEqual(self.chosen("adapters/stores/redis/redis_adapter.cc", "page/view/app.js"), {"redis_test", "page_browser_test"})
        self.assertEqual(self.chosen("harness/run/kept_connections.h"), {"virtual_time_test", "watch_test", "manual_docs_guide_races"})
        self.assertEqual(self.chosen("CHANGELOG.md"), set())
        self.assertEqual(self.chosen(), set())

    def test_an_unknown_path_or_a_common_header_chooses_all(self) -> None:
        for path in "CMakeLists.txt", "tests/program.py", "new/file", "harness/backend.h", "checker/datum.h":
            self.assertEqual(self.chosen(path), set(self.SAMPLE), path)

    def test_the_file_of_each_extended_test_chooses_it(self) -> None:
        entries = tuple({*re.findall(r"^(\w+)", (TESTS / "extended_tests.txt").read_text(), re.MULTILINE)})
        files = {file.stem: str(file.relative_to(SOURCE)) for file in TESTS.glob("*/*_test.*") if file.stem in entries}
        self.assertEqual(self.chosen(*files.values(), among=tuple(files)), files.keys())

    def test_each_pattern_of_a_path_matches_a_file(self) -> None:
        rules = (TESTS / "extended_paths.txt").read_text().replace("\n ", " ")
        for pattern in " ".join(re.findall(r"^([^#\n].*) ->", rules, re.MULTILINE)).split():
            self.assertTrue(any(SOURCE.glob(pattern)), pattern)
