"""What a cluster file must not do: split a path, leak a password, take long over bad input, or claim an untested power loss."""

import os

from tests.cluster.toy import QUICK, TOY, ClusterTest
from tests.users_folder import WITH_MOUNTS, UsersFolder

ONE_RUN = f"--seed 1 --events 30 {QUICK}"


class Placeholders(ClusterTest):
    def test_data_stays_one_path_however_it_is_quoted(self) -> None:
        (self.folder / "work").mkdir()
        self.write("work/kept", "")
        place = self.folder / "work copy's \"$(touch ran)\" *,{n1}@é"
        place.mkdir()
        setup = "\n".join((
            "set -e; exec >paths",
            "printf '%s\\n' {data} '{data}' \"{data}\" \"$(printf %s '{data}')\"",
            "sh -c 'printf \"%s\\n\" {data}'",
            "cat <<END\n{data}\nEND",
            "cat <<'END'\n{data}\nEND",
            "cd '{data}'; pwd -P",
        ))
        toy = self.toy(nodes=1, setup=setup, start=TOY["start"].replace("{data}", '"{data}"'))
        said = self.sh(f"causalcheck fuzz {toy} --faults power-loss --runs 20 {ONE_RUN}", 1, TMPDIR=str(place), TOY="no-fsync")
        self.assertIn("power-loss", said)
        *paths, real = self.read("paths").splitlines()
        self.assertEqual(paths, [paths[0]] * 7)
        self.assertTrue(real.startswith(f"{place.resolve()}/causalcheck-cluster-"), real)
        self.assertFalse(os.path.lexists(os.path.dirname(paths[0])))
        self.assertEqual((os.listdir(place), os.listdir(self.folder / "work")), ([], ["kept"]))
        self.assertFalse((self.folder / "ran").exists())


class Limits(ClusterTest):
    def test_what_is_too_large_is_refused(self) -> None:
        for start in ("x" * 200_000, "{all:" * 12 + "{ip}" + "}" * 12, "x" + "{all:" * 30 + "}" * 30):
            self.assertRegex(self.sh(f"causalcheck fuzz {self.toy(start=start)}", 3), 'line 2: in "start": .* limit of 120 KiB')
        self.sh("truncate -s 3G large.json")
        for name in ("large.json", "/dev/zero"):
            self.assertIn("larger than 1 MiB", self.sh(f"causalcheck fuzz cluster:{name}", 3))

    def test_a_nul_cuts_no_command(self) -> None:
        cut = "touch ran\0-not"
        for members in {"start": cut}, {"start": ["true", "true", cut]}, {"init": cut}, {"roles": {"proxy": {"port": 1, "start": cut}}}:
            self.assertRegex(self.sh(f"causalcheck fuzz {self.toy(**members)}", 3), r"toy.json, line \d+: in .*\\u0000 after 9 bytes; remove it")
        for user in "root\0-not", "u" * 1000:
            self.assertIn('"user" must be the name of a user', self.sh(f"causalcheck fuzz {self.toy(user=user)}", 3))
        self.assertFalse((self.folder / "ran").exists())

    def test_nested_lists_within_the_limit_are_expanded(self) -> None:
        said = self.sh(f"causalcheck fuzz {self.toy(setup='echo {all:{all:{all:{number}}}}; false')}", 4)
        self.assertIn(",".join("123" * 9), said)


class Passwords(ClusterTest):
    def test_none_is_saved_or_printed(self) -> None:
        start = "printf 'requirepass sesame-one\\n' >{data}/conf; DB_PASSWORD='sesame \"two\"'; " \
                "echo got sesame-one $DB_PASSWORD; : --password sesame-{name}; echo got sesame-{name}; " + TOY["start"]
        adapter = "echo got sesame-four >&2; URL=db://app:sesame-four@{n1} " + TOY["adapter"]
        toy = self.toy(nodes=1, start=start, adapter=adapter)
        self.sh(f"causalcheck fuzz {toy} --faults crash --runs 20 {ONE_RUN} --html page --junit junit.xml >said 2>&1", 1, TOY="stale-lock")
        self.assertIn("got *** ***\ngot ***\n", self.read("causalcheck-out/*/servers/n1.log"))
        self.assertIn("got ***", self.read("causalcheck-out/*/servers/adapter.log"))
        self.assertIn("toy_node.py {name}", self.read("causalcheck-out/*/servers/cluster.log"))
        self.sh("grep -r sesame causalcheck-out page junit.xml said", 1)

    def test_none_is_in_the_reason_for_not_starting(self) -> None:
        leak = ": --token sesame; echo got sesame >&2; false"
        for member in ("setup", "start", "adapter"):
            with self.subTest(member):
                said = self.sh(f"causalcheck fuzz {self.toy(nodes=1, failover='1ms', start_timeout='5s', **{member: leak})}", 4)
                self.assertIn("got ***", said)
                self.assertNotIn("sesame", said)


class PowerLoss(ClusterTest):
    def test_data_elsewhere_is_unknown(self) -> None:
        for before, data, evidence in (
            ("echo $$ >{data}/pid", "{data}.db", "a write changed no file in {data}"),
            ("export ACCESS_LOG={data}/access", "db", "a value outlived the removal of {data}"),
            ("export ACCESS_LOG={data}/access", "{data}-db", "a value went to n1-db/log, outside {data}"),
        ):
            with self.subTest(data):
                toy = self.toy(nodes=1, start=f"{before}; mkdir -p {data}; " + TOY["start"].replace("{data}", data))
                result = self.result(f"fuzz {toy} --faults power-loss --runs 3 {ONE_RUN} --env TOY=no-fsync", 2)
                self.assertIn(evidence, result["why"])
                self.assertIn("n1 runs as user", self.read(result["unknown_artifacts"][0] + "/servers/n1.log"))

    def test_a_folder_that_is_mounted_or_linked_there_is_not_rebuilt(self) -> None:
        mine = UsersFolder(self)
        for members, why in (
            ({"setup": "sh attach {data}"}, "deep/mount is a mount point"),
            ({"start": "test -L {data} || (rmdir {data}; ln -s $PWD/mine {data}); " + TOY["start"]}, "the folder has become a symbolic link"),
        ):
            with self.subTest(why):
                said = self.sh(f"{WITH_MOUNTS} causalcheck fuzz {self.toy(nodes=1, **members)} --faults power-loss --runs 3 {ONE_RUN} --env TOY=no-fsync", 2)
                self.assertIn("a power loss could not be simulated: " + why, said)
                mine.expect_unchanged()

    def test_data_in_place_holds(self) -> None:
        toy = self.toy(nodes=1, start="export ACCESS_LOG={data}.access; " + TOY["start"])
        self.result(f"fuzz {toy} --faults power-loss --runs 3 {ONE_RUN}")
