"""Under --simulate the nodes keep the user's environment and rights, and a failure shows no secret."""

import json
import os
import pwd
import re
import tempfile

from tests.cluster.toy import TOY, VirtualTimeTest
from tests.program import FIND_ONLY

ONE_RUN = f"--seed 1 --faults crash --runs 1 --events 20 --vary none --jobs 1 {FIND_ONLY}"
FAILING = f"--seed 1 --env TOY=no-fsync --faults power-loss --runs 5 {FIND_ONLY}"
OF_A_JOB = {"GITHUB_RUN_ID": "17", "GITHUB_WORKSPACE": "/srv/job", "CI_PROJECT_DIR": "/srv/project", "RUNNER_TEMP": "/srv/temp",
            "XDG_DATA_HOME": "/srv/data", "USER": "ada", "LOGNAME": "ada", "HOSTNAME": "runner"}


class Environment(VirtualTimeTest):
    def test_only_variables_of_the_terminal_that_nothing_names_are_unset(self) -> None:
        self.sh("mkdir scripts")
        self.write("scripts/n1.sh", '. "$(dirname "$0")/inner.sh"; env >seen')
        self.write("scripts/inner.sh", ': "$TMUX_PANE" "$TMPDIR"')
        kept = OF_A_JOB | {"TMUX_PANE": "%1", "DISPLAY": ":0", "TMPDIR": self.env["TMPDIR"], "COLUMNS": "80"}
        self.env |= kept | {"SSH_TTY": "/dev/pts/1", "CAUSALCHECK_WRITABLE": str(self.folder / "seen")}
        self.sh(f"causalcheck fuzz {self.table(setup=': $DISPLAY; sh scripts/{name}.sh')} {ONE_RUN} --env COLUMNS")
        seen = dict(line.partition("=")[::2] for line in self.read("seen").splitlines())
        self.assertEqual({name: seen.get(name) for name in [*kept, "SSH_TTY"]}, kept | {"SSH_TTY": None})

    def test_a_path_in_tmp_that_a_script_builds_is_the_same_as_in_real_time(self) -> None:
        behind, link, hidden = (self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")) for _ in range(3))
        self.sh(f"touch {behind}/kept; ln -s {behind} {link}-ada; basename {hidden} >.name")
        self.addCleanup(os.unlink, f"{link}-ada")
        self.write("setup.sh", f'set -e; test -L "{link}-$USER"; test -f {link}-${{USER}}/kept; cd /tmp; test ! -e "$(cat "$OLDPWD/"[.]nam?)"')
        self.sh(f"causalcheck fuzz {self.table(setup='sh setup.sh')} {ONE_RUN}", USER="ada")


class User(VirtualTimeTest):
    def test_a_node_has_the_rights_of_its_user(self) -> None:
        self.needs(os.geteuid() == 0 and os.access("/usr/bin/python3", os.X_OK), "root, or /usr/bin/python3")
        self.sh("chmod -R a+rX .; echo mine >private; chmod 600 private")
        self.env["CAUSALCHECK_WRITABLE"] = str(self.folder / "private")  # so only its rights can keep the node out
        start = "echo theirs >private; cat /proc/sys/kernel/random/boot_id || exit; exec /usr/bin/" + TOY["start"]
        said = self.fuzz(self.table(user="daemon", start=start), FAILING, 1)
        self.assertEqual(self.read("private"), "mine\n", said)
        self.assertGreater(self.read("causalcheck-out/*/servers/n1.log").count(f"runs as user {pwd.getpwnam('daemon').pw_uid}\n"), 1)
        self.sh(f"causalcheck fuzz {self.table(user='daemon', start=start)} {ONE_RUN.replace('crash', 'power-loss')}")
        refused = self.sh(f"setpriv --bounding-set=-setuid causalcheck fuzz {self.table(user='daemon')}", 4)
        self.assertIn('cannot give the nodes their "user"', refused)


class Secrets(VirtualTimeTest):
    def test_a_failure_has_neither_a_secret_nor_its_hash_and_replay_names_what_it_can(self) -> None:
        self.write("pin", "481516")
        start = 'cat pin >/dev/null; echo "$TLS_PRIVATE_KEY" | while read -r line; do printf %.3s $line; echo $line | cut -c4-; done; ' \
                'echo "$TLS_PRIVATE_KEY"; echo "$TLS_PRIVATE_KEY" | head -n2 | sed "s/^/key: /"; echo $DB_PASSWORD_2; ' + TOY["start"]
        self.env |= {"TLS_PRIVATE_KEY": "madeup-a\nmadeup-b\nQ7Q", "DB_PASSWORD_2": "madeup-c", "PIN": "481516"}
        self.env |= OF_A_JOB
        self.fuzz(self.table(start=start), FAILING + " >said", 1)
        self.assertIn("key: ***", self.read("causalcheck-out/*/servers/merged.log"))
        self.sh("grep -r -e madeup -e Q7Q -e eec03ad4d023e524 said causalcheck-out", 1)  # the last is the XXH3 of 481516

        for name in OF_A_JOB:
            del self.env[name]
        self.assertIn("identical history", self.sh("cd tmp; causalcheck replay ../causalcheck-out/cluster* --backend cluster:../toy.json --env TOY=no-fsync", 1))

    def test_another_machine_cannot_check_the_hashes_of_what_may_be_secret(self) -> None:
        backend = self.table(setup="sleep $PAUSE")
        self.sh(f"PAUSE=1 causalcheck fuzz {backend} --vary none --events 240 {FAILING}", 1)
        replay = "PAUSE=2 causalcheck replay causalcheck-out/cluster* --env TOY=no-fsync --json"
        self.assertEqual(json.loads(self.sh(f"{replay} 2>said || true"))["replay"]["changes"], ["variable PAUSE has changed"])
        elsewhere = json.loads(self.sh(f"unshare -Urm sh -c 'mount -t tmpfs other /var/tmp; {replay} 2>said || true'"))["replay"]["changes"]
        self.assertRegex("\n".join(elsewhere), "^scripts, .* only the user and machine that saved the run can tell$")

    def test_the_saved_digest_does_not_depend_on_the_bytes_of_a_password(self) -> None:
        self.write("login.py", "import os, socket\nserver = socket.create_server(('127.0.0.1', 1))\n"
                               "socket.create_connection(('127.0.0.1', 1)).send(os.environ['PIN'].encode())\n")
        backend = self.table(setup="python3 -S login.py")
        for pin in "1111", "2222":
            self.sh(f"causalcheck fuzz {backend} {ONE_RUN} --history {pin}.jsonl", PIN=pin)
        self.assertEqual(*(re.search('"digest":"[0-9a-f]+"', self.read(f"{pin}.jsonl"))[0] for pin in ("1111", "2222")))
