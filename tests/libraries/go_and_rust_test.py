"""What the matrix does not show of the Go and Rust libraries. The folders go and rust have the same stores."""

import os
import shlex
import shutil

from tests.compiled import built
from tests.program import FIND_ONLY, SOURCE, ProgramTest
from tests.users_folder import UsersFolder


class Shared:
    """Keeps unittest from running the base class."""

    class Library(ProgramTest):
        tool: str
        failure_code: int

        def command(self, store: str) -> str:
            raise NotImplementedError

        def setUp(self) -> None:
            super().setUp()
            self.needs(shutil.which(self.tool), self.tool)
            self.env |= {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "20"}
            self.use_program(f'shift; exec causalcheck test {FIND_ONLY} --jobs 1 "$@"')

        def use_program(self, script: str) -> None:
            self.write("program", f"#!/bin/sh\n{script}")
            (self.folder / "program").chmod(0o700)
            self.env["CAUSALCHECK"] = "./program"

        def expect(self, store: str) -> None:
            self.sh(self.command(store))
            self.assertIn(" breaks: ", self.sh(self.command(store), self.failure_code, BUG="1", CAUSALCHECK_RUNS="5000"))

        def test_calls_overlap(self) -> None:
            self.expect("race")

        def test_a_rejected_call_has_no_effect(self) -> None:
            self.expect("rejected")

        def test_a_panic_is_no_limit_of_the_store(self) -> None:
            self.sh(self.command("panic"))
            said = self.sh(self.command("panic"), self.failure_code, BUG="1")
            self.assertRegex(said, r"(?s) breaks: .*an empty value.*cases(_test.go|.rs):\d+")
            self.assertNotIn("testing.tRunner", said)

        def test_values_may_be_any_bytes(self) -> None:
            self.expect("binary")

        def test_keys_may_be_any_bytes(self) -> None:
            self.expect("prefix")

        def test_a_connection_gets_its_token(self) -> None:
            self.expect("token")

        def test_a_watch_resumes_behind_its_revision(self) -> None:
            self.expect("resume")

        def test_a_log(self) -> None:
            self.expect("topics")

        def test_operations_with_ids_refusals_and_choices(self) -> None:
            self.expect("tickets")

        def test_other_data_are_left_alone(self) -> None:
            self.sh("mkdir data; echo mine >data/a")
            for env, reason in ({}, "declare it disposable"), ({"BUG": "1"}, "not taken as disposable"):
                self.assertIn(reason, self.sh(self.command("shared"), CAUSALCHECK_FAULTS="restart-client", **env))
                self.assertEqual(self.sh("ls data; cat data/a"), "a\nmine\n")
            # This seed is aimed at a cascade, whose keys the library removes.
            self.sh(self.command("shared"), CAUSALCHECK_SEED="9001200000000002")
            self.assertEqual(self.sh("ls data; cat data/a"), "a\nmine\n")

        def test_what_is_mounted_or_linked_into_its_folder_is_not_removed(self) -> None:
            self.env["CAUSALCHECK_RUNS"] = "1"
            UsersFolder(self).expect_spared_by(self.command("attached"))

        def test_a_second_store_needs_its_own_name(self) -> None:
            said = self.sh(self.command("twice"))
            self.assertRegex(said, "checked .*real-time")
            self.assertRegex(said, "faults .*drop-answer")
            self.assertIn("only once", self.sh(self.command("twice"), self.failure_code, BUG="1"))

        def test_a_missing_program_is_named(self) -> None:
            self.assertIn("release archive", self.sh(self.command("binary"), self.failure_code, CAUSALCHECK="./missing"))


class Go(Shared.Library):
    tool, failure_code = "go", 1

    def command(self, store: str) -> str:
        return shlex.join([built("tests/libraries/go", tests=True), "-test.v", f"-test.run=Test{store.title()}"])

    def test_bbolt_survives_power_loss_only_if_it_syncs(self) -> None:
        self.needs(os.path.isdir("/usr/share/gocode/src/go.etcd.io/bbolt"), "bbolt")
        self.assertLessEqual((SOURCE / "examples/bbolt/bbolt_test.go").read_text().count("\n"), 60)
        command = shlex.join([built("examples/bbolt", tests=True), "-test.v"])
        self.assertRegex(self.sh(command, CAUSALCHECK_RUNS="12"), "faults .*power-loss")
        self.assertIn(" breaks: ", self.sh(command, 1, NO_SYNC="1", CAUSALCHECK_RUNS="500"))


class Rust(Shared.Library):
    tool, failure_code = "cargo", 101

    def command(self, store: str) -> str:
        return shlex.join([built("tests/libraries/rust", tests=True), "--nocapture", "--test-threads=2", store])

    def test_a_table_of_text_refuses_byte_keys(self) -> None:
        self.assertIn("this table's keys are text", self.sh(self.command("text_keys"), self.failure_code))

    def test_its_unit_tests(self) -> None:
        self.assertIn("json::tests::", self.sh(shlex.quote(built("libraries/rust", tests=True))))
