"""A folder that stands for a user's data, which a store mounts or links into a folder of CausalCheck's."""

import os

from tests.program import ProgramTest

# The mounts end with this namespace, before the test's own folder is removed.
WITH_MOUNTS = "unshare -Urm"


class UsersFolder:
    def __init__(self, test: ProgramTest) -> None:
        test.needs(os.system(f"{WITH_MOUNTS} true 2>/dev/null") == 0, "user namespaces")
        self.test, self.path = test, test.folder / "mine"
        test.sh("mkdir -p mine/inner tmp; echo paid >mine/inner/invoice")
        test.env["TMPDIR"] = str(test.folder / "tmp")
        test.write("attach", f"""cd "$1" && mkdir -p deep/mount && touch deep/own && ln -s {self.path} link && mount --bind {self.path} deep/mount""")
        self.before = self.state()

    def state(self) -> str:
        return self.test.sh("cat mine/inner/invoice; stat -c '%i %a %z' mine/inner mine/inner/invoice")

    def expect_unchanged(self) -> None:
        self.test.assertEqual(self.state(), self.before)

    def expect_spared_by(self, command: str) -> None:
        """The store of `command` runs `sh attach FOLDER`. All else has to be removed."""
        self.test.sh(f"{WITH_MOUNTS} {command}")
        self.expect_unchanged()
        self.test.assertEqual(self.test.sh("find tmp -name mount -printf found -quit; find tmp -name own -o -name link"), "found")
