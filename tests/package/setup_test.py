"""scripts/setup and scripts/build where there is no apt or no root. Stand-ins replace every tool that installs or builds."""

import os
import shutil

from tests.program import SOURCE, ProgramTest

HINT = "micromamba create -y -f environment.yml"


class Setup(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        shutil.copytree(SOURCE / "scripts", self.folder / "scripts")
        (self.folder / "bin").mkdir()
        for name in "bash", "cat", "dirname", "env", "mkdir", "rm", "sed", "touch":
            (self.folder / "bin" / name).symlink_to(shutil.which(name) or name)
        self.env = {"PATH": str(self.folder / "bin")}
        self.with_version("g++", "16.2.0")
        self.with_version("cmake", "cmake version 4.4.0")

    def stand_in(self, name: str, body: str = "") -> None:
        self.write(f"bin/{name}", f'#!/bin/sh\necho "{name} $*" >>calls\n{body}\n')
        (self.folder / "bin" / name).chmod(0o755)

    def with_version(self, name: str, version: str) -> None:
        self.write(f"bin/{name}", f"#!/bin/sh\necho {version}\n")
        (self.folder / "bin" / name).chmod(0o755)

    def as_user_of_debian(self) -> None:
        self.stand_in("id", "echo 1000")
        for name in "apt-get", "apt-cache", "dpkg", "dpkg-query":
            self.stand_in(name)

    def make_conda_environment(self) -> None:
        (self.folder / "include/boost").mkdir(parents=True)
        self.write("include/xxhash.h", "")
        self.stand_in("micromamba")
        self.env["CONDA_PREFIX"] = str(self.folder)

    def test_without_apt(self) -> None:
        self.assertIn(HINT, self.sh("scripts/setup", 1))
        self.stand_in("ninja")
        self.sh("scripts/setup")  # the system's own packages may do

    def test_an_older_tool_is_refused_by_name(self) -> None:
        self.stand_in("ninja")
        self.assertIn("needs node 26.0 or later, and PATH has none", self.sh("scripts/setup s3", 1))
        for name, old, needed, newer in ("g++", "15.3", "16.0", "17.1"), ("cmake", "4.3", "4.4", "4.10"):
            self.with_version(name, old)
            said = self.sh("scripts/setup", 1)
            self.assertIn(f"needs {name} {needed} or later, and PATH has {old}", said)
            self.assertIn(HINT, said)
            self.with_version(name, newer)
            self.sh("scripts/setup")

    def test_another_system_is_refused_at_once(self) -> None:
        for script in "fuzz", "test", "setup", "build release":
            said = self.sh(f"scripts/{script}", 3, OSTYPE="darwin24")
            self.assertIn("runs only on Linux", said)
            self.assertNotIn(HINT, said)
        self.assertFalse((self.folder / "build").exists())

    def test_progress_follows_the_size_of_the_units(self) -> None:
        (self.folder / "build/release").mkdir(parents=True)
        self.write("large.cc", " " * 160_000)
        self.write("build/release/unit.cxx", '#include "large.cc"\n')
        self.stand_in("ninja", "echo '[1/2] Building CXX object unit.cxx.o'; echo '[2/2] Building CXX object small.cc.o'")
        self.write("scripts/build", "ninja")
        # Each line that is read seems to take a minute.
        said = self.sh('read() { SECONDS=$((SECONDS + 60)); builtin read "$@"; }; . scripts/progress.sh; start_log log; build_with_progress',
                       PATH=f"{self.env['PATH']}:{os.environ['PATH']}")
        self.assertRegex(said, r"Compiling: 89% .*\nCompiling: 99% ")

    def test_without_root(self) -> None:
        self.as_user_of_debian()
        self.assertIn(HINT, self.sh("scripts/setup", 1))
        self.assertIn(HINT, self.sh("scripts/setup", 1, CONDA_PREFIX=str(self.folder)), "in some other environment")
        self.stand_in("sudo", "exit 1")
        self.assertIn(HINT, self.sh("scripts/setup", 1))

    def test_conda_needs_no_apt(self) -> None:
        self.as_user_of_debian()
        self.make_conda_environment()
        self.sh("scripts/setup && scripts/setup postgres")
        self.assertRegex(self.read("calls"), rf"\Amicromamba install .*--prefix {self.folder} .* postgresql\n\Z")

    def test_a_build_is_configured_again_in_another_environment(self) -> None:
        self.stand_in("cmake", """[ "$1" != --version ] || { echo 4.4.0 && exit; }
            mkdir -p build/release; touch build/release/build.ninja; echo "$CMAKE_PREFIX_PATH" >prefix""")
        self.stand_in("ninja")
        self.make_conda_environment()
        self.sh("scripts/build release && scripts/build release", CONDA_PREFIX="")
        self.assertEqual(self.read("calls").count("--fresh"), 1)
        self.sh("scripts/build release && scripts/build release")
        self.assertEqual(self.read("calls").count("--fresh"), 2)
        self.assertEqual(self.read("prefix"), f"{self.folder}\n")

    def test_a_build_is_configured_again_after_a_package_was_installed(self) -> None:
        self.stand_in("cmake", "echo 4.4.0")
        self.stand_in("ninja")
        self.env["DPKG_ADMINDIR"] = "."
        self.sh("mkdir -p build/release; touch build/release/{build.ninja,conda-prefix}")
        for installed, configured in ("2000-01-01", False), ("2100-01-01", True):
            self.sh(f"touch -d {installed} status; scripts/build release")
            self.assertEqual("cmake --preset release\n" in self.read("calls"), configured)

    def test_a_build_is_configured_again_once_a_missing_interpreter_is_there(self) -> None:
        self.stand_in("cmake", "echo 4.4.0")
        self.stand_in("ninja")
        (self.folder / "bin/grep").symlink_to(shutil.which("grep") or "grep")
        self.sh("""mkdir -p build/release; touch build/release/{build.ninja,conda-prefix}
            echo NODE_PROGRAM:FILEPATH=NODE_PROGRAM-NOTFOUND >build/release/CMakeCache.txt; scripts/build release""", DPKG_ADMINDIR=".")
        self.assertNotIn("cmake --preset release\n", self.read("calls"))
        self.stand_in("node")
        self.sh("scripts/build release", DPKG_ADMINDIR=".")
        self.assertIn("cmake --preset release\n", self.read("calls"))
