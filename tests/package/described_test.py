"""Manual pages and completion know every command and flag."""

import re

from tests.program import SOURCE, ProgramTest


class Described(ProgramTest):
    def completed(self, words: str) -> list[str]:
        return self.sh(f""". '{SOURCE}/packaging/completion/causalcheck.bash'; COMP_WORDS=(causalcheck {words})
            COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _causalcheck causalcheck; echo "${{COMPREPLY[@]}}" """).split()

    def test_all_that_the_help_has(self) -> None:
        self.sh("causalcheck manual-pages .")
        listed = self.sh("causalcheck --help").split("Subcommands:")[1].split("\n\n")[0]
        commands = re.findall(r"(?m)^  (\S+)", listed)
        self.assertIn("merge", commands)
        self.assertEqual(self.completed("''"), commands)
        for command in commands:
            flags = set(re.findall(r"(?m)^  (?:-\w,)?(--[a-z0-9-]+)", self.sh(f"causalcheck {command} --help")))
            self.assertLessEqual(flags, set(self.completed(f"{command} --")))
            for flag in flags:
                self.assertIn(flag.replace("-", "\\-"), self.read(f"causalcheck-{command}.1"))

    def test_fuzz_lists_its_flags_in_groups(self) -> None:
        blocks = re.findall(r"(?m)^(\w[\w ]*):\n((?:  .*\n)+)", self.sh("causalcheck fuzz --help"))
        groups = {heading: re.findall(r"(?m)^  (?:-\w,)?(--[a-z0-9-]+)", rows) for heading, rows in blocks}
        self.assertEqual(groups["Options"], ["--help"])
        for heading, flag in (("Budget", "--time"), ("Workload and faults", "--faults"), ("Checks", "--claim"),
                              ("Failures", "--corpus"), ("Output", "--json"), ("Scheduling and model checking", "--calls")):
            self.assertIn(flag, groups[heading])

    def test_values(self) -> None:
        self.assertEqual(self.completed("fuzz --keep-going mem"), ["memory"])
        self.assertEqual(self.completed("fuzz memory --faults hea"), ["heavy"])
        self.assertEqual(self.completed("fuzz memory --junit ''"), [], "so that the shell offers files")
