"""Rules of docs/architecture.md that a search of the sources can check."""

import re
import unittest

from tests.program import SOURCE

SOURCES = {str(file.relative_to(SOURCE)): file.read_text()
           for top in ("checker", "harness", "adapters") for file in (SOURCE / top).rglob("*") if file.suffix in (".h", ".cc")}
BY_ORDER_OR_LETTER = r"verb *[<>]=? *(ApiVerb::)?k[A-Z]|\b(returns|arguments\[\w+\]) *[=!]= *'|row\w*(\([^()]*\))?\.arguments\b"
SETS_VERDICT = r"\breport_?\.verdict = "
# The checkers of documents and of imported keys have reports of other types.
OTHER_REPORTS = ("checker/documents/", "harness/cli/documents/commands.cc", "harness/cli/options/foreign_input.cc", "harness/report/keys/", "harness/sync/")


def files_with(pattern: str, sources: dict[str, str] = SOURCES) -> list[str]:
    return sorted(name for name, text in sources.items() if re.search(pattern, text))


class OneMechanism(unittest.TestCase):
    def test_properties_of_verbs_come_from_their_columns(self) -> None:
        self.assertEqual(set(files_with(BY_ORDER_OR_LETTER)) - {"checker/invocation.h"}, set())

    def test_one_function_sets_the_verdict_of_a_report(self) -> None:
        self.assertEqual([name for name in files_with(SETS_VERDICT) if not name.startswith(OTHER_REPORTS)], ["checker/verdict.cc"])

    def test_planted_lines_are_found(self) -> None:
        for line in ("verb <= ApiVerb::kHas", "row.returns == 'h'", "row_of(verb).arguments.starts_with('k')"):
            self.assertEqual(files_with(BY_ORDER_OR_LETTER, {"planted": line}), ["planted"])
        self.assertEqual(files_with(SETS_VERDICT, {"planted": "run.report.verdict = kHolds"}), ["planted"])
