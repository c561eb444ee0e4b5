"""Stores in C++: their whole API in a folder, the built-in ones, and the regression tests that are written for them."""

import json
import os
import re

from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

STORES = os.environ.get("SMALL_STORES")
HEAD = '#include "adapters/folder/folder_store.h"\n#include "tests/folder/small_stores.h"\nnamespace stores = causalcheck::small_stores;\n'
COMPILE = f"{os.environ.get('COMPILER')} -std=c++23 -Wall -Wextra -Werror $CXXFLAGS -O0 -I{SOURCE} user.cc"


class CppStores(ProgramTest):
    def fuzz(self, store, bug="", flags=f"--runs 400 {UNTIMED}"):
        self.env["BUG"] = bug
        faults = "" if "--faults" in flags else "--faults none"
        result = self.result(f"fuzz 'exec:{STORES} {store}' --seed 1 {flags} {faults}", 1 if bug else 0)
        return result["violations"][0] if bug else result

    def expect_test(self, test, rest, libraries=""):
        """It builds without the harness, fails with the bug and passes without it."""
        self.write("user.cc", f'{HEAD}#include "{test}"\n{rest}\n')
        self.sh(f"{COMPILE} $LDFLAGS {libraries} -lgtest -pthread -o regression")
        self.assertIn("[  FAILED  ] Regression.Seed", self.sh("./regression", 1))
        self.assertIn("[  PASSED  ] 1 test", self.sh("./regression", BUG=""))

    def test_the_table_holds_and_every_verb_is_called(self):
        self.assertNotIn("no call succeeded", json.dumps(self.fuzz("table", flags="--runs 80")["not_tested"]))
        self.assertGreater(self.fuzz("table", flags="--runs 12 --events 20 --faults crash")["faults"]["crash"]["images"], 0)

    def test_planted_bugs_of_the_table(self):
        for bug, told in (("silent", "the delete of"), ("goes-on", "after it had been closed"), ("aborts", "the store crashed")):
            with self.subTest(bug):
                self.assertIn(told, self.fuzz("table", bug, f"--runs 400 {FIND_ONLY}")["counterexample"])

    def test_a_test_that_calls_a_table(self):
        test = self.fuzz("table", "one-page")["test"]
        self.expect_test(test, "int main() { causalcheck::serve_folder_api(&stores::make_table); }", os.environ["CHECKER_LIBRARY"])

    def test_a_crash_has_a_stack_and_a_test_that_makes_its_calls(self):
        found = self.fuzz("table", "aborts", f"--runs 400 {UNTIMED} --confirm-time 0")
        self.assertRegex(self.read(f"{found['artifact']}/servers/adapter.log"), r"with this stack:(\n.*)*small_stores")
        self.write("user.cc", f'{HEAD}#include "{found["test"]}"\nint main() {{ causalcheck::serve_folder_api(&stores::make_table); }}\n')
        self.sh(f"{COMPILE} $LDFLAGS {os.environ['CHECKER_LIBRARY']} -lgtest -pthread -o regression")
        self.sh("./regression || exit $?", 134)
        self.sh("./regression", BUG="")

    def test_a_test_that_reopens_a_folder(self):
        test = self.fuzz("plain", "resurrects", f"--runs 400 --clients 1 --jobs 1 {UNTIMED}")["test"]
        self.assertIn("store.reopen();", self.read(test))
        self.expect_test(test, "int main() { causalcheck::serve_folder_store(&stores::make_plain); }")

    def test_a_torn_batch_gets_a_test_that_replays(self):
        found = self.fuzz("table", "torn", f"--runs 1000 --events 20 --faults crash {UNTIMED}")
        self.assertRegex(found["counterexample"], r"putMany\((.|\n)*fault: crash")
        self.assertIn("needs injected faults", self.read(found["test"]))
        self.expect_test(found["test"], "", "-lgtest_main")

    def test_the_macro_writes_a_test(self):
        self.env["BUG"] = "one-line"
        test = re.search("^Test: (.*)", self.sh(f"{STORES} --gtest_filter=Small.InMemory", 1), re.MULTILINE)[1]
        self.expect_test(test, "", "-lgtest_main")
        self.sh(f"cp -r {os.path.dirname(test)} saved")
        self.assertIn("integrity breaks", self.sh(f"{STORES} --gtest_filter=Small.Replay", 1))
        self.sh(f"{STORES} --gtest_filter=Small.Replay", BUG="")

    def test_the_macro_takes_a_table_and_cuts_its_power(self):
        said = self.sh(f"{STORES} --gtest_filter=Small.Table", 1)
        self.assertIn("power-loss", said)
        self.write("user.cc", HEAD + '#include "adapters/folder/gtest.h"\n' + self.read(re.search("^Test: (.*)", said, re.MULTILINE)[1]))
        self.sh(f"{COMPILE} -fsyntax-only")

    def test_built_in_engines_hold_with_their_whole_api(self):
        for name in ("leveldb", "lmdb", "rocksdb", "sqlite"):
            with self.subTest(name):
                self.needs_adapter(name)
                self.assertRegex(self.sh(f"causalcheck fuzz '{name}?api=on' --seed 1 --runs 30 --events 60 --faults none"), "called .*(.|\n)*scan")
                self.assertIn("leave the address out", self.sh(f"causalcheck fuzz '{name}:mine?api=on'", 3))
                self.assertIn("reads= does not apply", self.sh(f"causalcheck fuzz '{name}?api=on&reads=feed'", 3))
