"""What scripts/package makes, used as docs/reference/install.md says. tests/package/nightly runs this, as root or in a namespace."""

import os
import re

from tests.cluster.toy import ClusterTest
from tests.program import FIND_ONLY, SOURCE, ProgramTest


def install_commands(word: str) -> str:
    """The block of commands that contains `word`."""
    blocks: list[str] = re.findall(r"(?m)(?:^    .*\n)+", (SOURCE / "docs/reference/install.md").read_text())
    return next(block for block in blocks if word in block)


class ReleaseTest(ProgramTest):
    """The release files lie in the folder, and no causalcheck is in PATH."""

    def setUp(self) -> None:
        super().setUp()
        self.sh(f"ln -s '{os.environ['RELEASE_FILES']}'/causalcheck* .")


class ReleaseFiles(ReleaseTest):
    def test_the_archive_needs_nothing_but_a_shell(self) -> None:
        self.sh("mkdir -p root/{bin,dev,proc,tmp,'a b'}; cp /bin/busybox root/bin/sh; tar -xf *.tar.gz -C 'root/a b'")
        self.write("root/try", """PATH='/a b/causalcheck/bin'
            for backend in memory fs sqlite rocksdb leveldb lmdb 'sqlite?process=child'; do
              causalcheck fuzz $backend --seed 1 --runs 10
            done
            causalcheck fuzz planted:stale-follower --seed 7 --events 20 || causalcheck replay causalcheck-out/*""")
        namespace = "unshare --mount" if os.geteuid() == 0 else "unshare --mount --map-root-user"
        said = self.sh(f"""touch root/dev/null; {namespace} sh -ec 'mount --rbind /proc root/proc
            mount --bind /dev/null root/dev/null; /usr/sbin/chroot root /bin/sh -e /try'""", 1, TMPDIR="/tmp")
        self.assertEqual(said.count(": holds\n"), 7, said)
        self.assertIn("replay:", said)

    def test_the_archive_starts_servers_with_its_own_supervisor(self) -> None:
        self.sh("tar -xf *.tar.gz; ln -s causalcheck/bin/causalcheck link; ./link fuzz redis --seed 1 --runs 5")
        self.sh("rm causalcheck/libexec/causalcheck-supervisor; ./link fuzz redis --seed 1", 4)

    def test_the_debian_packages(self) -> None:
        self.sh("apt-get install --simulate ./*.deb; for deb in *.deb; do dpkg-deb -x $deb root; done")
        usr = self.folder / "root/usr"
        self.assertNotRegex(self.sh("dpkg-deb --field causalcheck-dev_*.deb Depends"), "rocksdb|libpq|curl")
        self.assertIn("librocksdb-dev", self.sh("dpkg-deb --field causalcheck-dev_*.deb Recommends"))
        for program in "bin/causalcheck", "libexec/causalcheck/causalcheck-s3", "libexec/causalcheck/causalcheck-supervisor":
            self.assertIn(f"libstdc++.so.6 => {usr}/", self.sh(f"ldd {usr}/{program}"), "Debian's own is too old")
        self.env["PATH"] = f"{usr}/bin:{self.env['PATH']}"
        self.assertIn(": holds", self.sh(install_commands(".deb").split("\n", 1)[1]))
        self.assertIn("--shard I/N", self.sh(f"man -l {usr}/share/man/man1/causalcheck-fuzz.1.gz"))
        self.assertEqual(self.sh(f"for page in {usr}/share/man/man1/*; do man --warnings -l $page >page; done"), "")
        fish = f"source {usr}/share/fish/vendor_completions.d/*; complete -C 'causalcheck fuzz --resu'"
        self.assertEqual(self.sh(f'fish --no-config -c "{fish}"'), "--resume\n")
        self.sh("""python3 -c 'import causalcheck; causalcheck.assert_holds("memory", "--runs", "50")'""",
                PYTHONPATH=f"{usr}/lib/python3/dist-packages")
        self.sh(f"""cmake -G Ninja -S '{SOURCE}/tests/package/light' -B b -DCOMPONENT=harness -DCMAKE_PREFIX_PATH={usr}
            cmake --build b; b/light""")

    def test_a_project_in_node(self) -> None:
        self.write("package.json", '{"type": "module"}')
        self.assertIn("pass 1", self.sh(install_commands("npm"), npm_config_offline="true"))

    def test_a_project_in_python(self) -> None:
        self.sh("/usr/bin/python3 -m venv --without-pip --system-site-packages venv")
        self.assertIn("1 passed", self.sh(". venv/bin/activate\n" + install_commands(".whl"), PIP_NO_INDEX="1"))

    def test_npm_pack_brings_types(self) -> None:
        self.write("package.json", '{"type": "module"}')
        self.sh(f"npm install --offline ./$(npm pack --silent '{SOURCE}/libraries/node')")
        tsc = f"'{SOURCE}/tests/package/tools/node_modules/.bin/tsc' --strict --noEmit --module nodenext store.ts"
        for value, code in ("null", 0), ("7", 2):
            self.write("store.ts", f"import {{serve}} from 'causalcheck'; serve({{put() {{}}, get: () => {value}}});")
            self.sh(tsc, code)


class EachFile(ClusterTest):
    def programs(self):
        """Unpacks each release file that has the program into `here`, and yields its path there."""
        for file, unpack in (("*.tar.gz", "tar -xf $file -C here"), ("*.tgz", "tar -xf $file -C here"),
                             ("*.whl", "python3 -m zipfile -e $file here; chmod -R +x here"), ("_*.deb", "dpkg-deb -x $file here")):
            self.sh(f"rm -rf here 'far away' causalcheck-out; mkdir here; file=$(ls '{os.environ['RELEASE_FILES']}'/causalcheck{file}); {unpack}")
            yield self.sh("cd here; find . -path '*/bin/causalcheck'").strip()

    def test_it_serves_s3_to_a_table(self) -> None:
        for program in self.programs():
            with self.subTest(program):
                library = self.sh("dirname $PWD/$(find here -path '*/python/causalcheck')").strip()
                fuzz = f"here/{program} fuzz 'exec:python3 {SOURCE}/tests/s3_endpoint/probe.py flag retries' --s3 --seed 1 --jobs 1"
                self.sh(f"{fuzz} --runs 3", PYTHONPATH=library)
                self.assertIn("applied twice", self.sh(f"{fuzz} --runs 2000 --faults late-request --kind small-program {FIND_ONLY}", 1, PYTHONPATH=library))

    def test_it_simulates_a_server_and_replays_it_from_another_place(self) -> None:
        cluster = self.toy(nodes=1, adapter="PYTHONPATH=. python3 -B toy_table.py")
        self.env["TOY"] = "no-fsync"
        for program in self.programs():
            with self.subTest(program):
                self.sh(f"here/{program} fuzz {cluster} --simulate --vary none --events 240 --faults power-loss --seed 1 --runs 5 {FIND_ONLY}", 1)
                said = self.sh(f"mv here 'far away'; 'far away'/{program} replay causalcheck-out/cluster*", 1)
                self.assertIn("identical history, byte for byte", said)


class Fetched(ProgramTest):
    def test_from_a_git_address(self) -> None:
        said = self.sh(f"""time {{
            cmake -G Ninja -S '{SOURCE}/tests/package/light' -B b -DCOMPONENT=harness -DREPOSITORY='file://{SOURCE}'
            cmake --build b -j 2; }}""", TIMEFORMAT="FetchContent: %0R s; processor time %0U s + %0S s")
        print(said.splitlines()[-1])
        self.assertEqual(self.sh("b/light >log; cmake --install b --prefix p >log; find p -type f"), "p/bin/light\n")
