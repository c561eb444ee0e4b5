"""A user's whole way with one test, in a project outside the checkout. Each runner has a subclass of `Shared.Journey`."""

import re

from tests.program import SOURCE, ProgramTest

RUNNER_MODULES = SOURCE / "tests/runners/node_modules"


def line_after(label: str, said: str) -> str:
    """The command in the first line of a message that begins with `label`."""
    found = re.search(rf"{label}: (.*)", said)
    assert found, said
    return found[1]


class ProjectTest(ProgramTest):
    """`folder` is a project, and `home` has what lies outside it."""

    def setUp(self) -> None:
        super().setUp()
        self.home, self.folder = self.folder, self.folder / "ci"
        self.folder.mkdir()
        for name in "NODE_PATH", "PYTHONPATH":
            self.env.pop(name, None)
        self.env |= {"NO_COLOR": "1", "PYTHONDONTWRITEBYTECODE": "1", "npm_config_offline": "true"}

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        super().write(name, text)


class Shared:
    """Keeps unittest from running the base class."""

    class Journey(ProjectTest):
        files: dict[str, str]  # the project: a store whose size() is wrong, and its test
        fix: tuple[str, str, str]  # a file, the bug, and what replaces it
        suite: str  # runs all tests, and shows the output of those that pass
        language: str  # for new-adapter
        failure_code = 1
        published = "libraries ':(glob)*'"  # the part of this repository that `install` needs, as pathspecs

        def install(self, url: str) -> None:
            """Installs the library from a Git URL, with the ecosystem's own command."""
            raise NotImplementedError

        def build(self) -> None:
            """For a runner that does not build by itself. Called after each change or move of the project."""

        def publish(self) -> str:
            """The URL of a repository with the working tree, so that uncommitted changes are tested."""
            self.sh(f"""mkdir ../causalcheck.git; cd ../causalcheck.git
                git -C '{SOURCE}' ls-files -z --cached --others --exclude-standard {self.published} |
                  tar -c -C '{SOURCE}' --null --ignore-failed-read -T - | tar -x
                git init -q -b main; git add .; git -c user.name=test -c user.email=test@example.com commit -qm release""")
            return f"file://{self.home}/causalcheck.git"

        def expect_counterexample(self, command: str, **env: str) -> str:
            said = self.sh(command, self.failure_code, **env)
            self.assertIn("size()", said)
            self.assertIn("Again: CAUSALCHECK_REPLAY=", said)
            return said

        def test_install_fail_move_replay_fix_pass(self) -> None:
            for name, text in self.files.items():
                self.write(name, text)
            self.sh("git init -q")
            self.install(self.publish())
            self.build()
            failure = self.expect_counterexample(self.suite, CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="5000")
            self.assertNotIn("causalcheck-out", self.sh("git status --short"))

            self.folder = self.folder.rename(self.home / "my laptop")
            self.build()
            replay = line_after("Again", failure)
            self.expect_counterexample(replay)
            self.assertIn("no new seed ran", self.expect_counterexample(self.suite))
            self.sh(line_after("Keep", failure))
            self.assertIn("causalcheck-corpus/", self.expect_counterexample(self.suite, CAUSALCHECK_OUT="empty"))

            file, bug, fix = self.fix
            self.write(file, self.read(file).replace(bug, fix))
            self.build()
            self.assertIn("passes now", self.sh(replay))
            self.sh(f"causalcheck new-adapter my-store --kind test --language {self.language}")
            self.build()
            passed = self.sh(self.suite, CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="100")
            self.assertEqual(passed.count("Again: CAUSALCHECK_SEED=1 "), 2, passed)
