"""The sync engine that `new-adapter --kind sync` writes, and the combinations that have no skeleton."""

import shutil

from tests.program import SOURCE, ProgramTest


class SyncSkeleton(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.printed = self.sh("causalcheck new-adapter my-crdt --kind sync --dir .")
        self.env |= {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "3"}

    def plant(self, old: str, new: str) -> None:
        engine = self.read("my_crdt_engine.mjs")
        self.assertEqual(engine.count(old), 1)
        self.write("my_crdt_engine.mjs", engine.replace(old, new))

    def test_holds(self) -> None:
        self.assertIn("causalcheck fuzz sync:my_crdt_engine.mjs", self.printed)
        self.assertIn("import('./engine.js')", self.read("my_crdt_engine.mjs"))
        self.assertIn("interface Engine", self.read("engine.d.ts"))
        self.assertIn("# pass 2\n", self.sh("node --test --test-reporter tap"))

    def test_a_delete_without_tombstone_breaks(self) -> None:
        self.plant("merge([{key, value: null, time: clock + 1, replica}])", "latest.delete(key)")
        # The generated test fails, and so does the assertion of the library, which takes any backend.
        self.sh("sed -i \"s/'--seed'/'--shrink-time': '0', &/\" my_crdt.test.mjs")
        self.assertRegex(self.sh("node --test", 1), "sync:my_crdt_engine.mjs: breaks")
        self.assertIn("fails still", self.sh("CAUSALCHECK_SEED=100 node --test", 1))
        arguments = "'sync:my_crdt_engine.mjs', '--seed', '1', '--runs', '3', '--shrink-time', '0'"
        said = self.sh(f"""node -e "require('{SOURCE}/libraries/node').assertHolds({arguments})" """, 1)
        self.assertIn("sync:my_crdt_engine.mjs: breaks", said)

    def test_it_draws_new_seeds_and_obeys_the_variables(self) -> None:
        self.write("program", '#!/bin/sh\necho "$@" >>asked\n')
        self.sh("chmod +x program; export CAUSALCHECK=./program CAUSALCHECK_RUNS=; CAUSALCHECK_SEED= node --test; node --test; "
                "CAUSALCHECK_TIME=10m node --test")
        budgets = [line.split(" --faults")[0].removeprefix("fuzz sync:my_crdt_engine.mjs") for line in self.read("asked").splitlines()]
        self.assertEqual(budgets[::2], ["", " --seed 1 --runs 1", " --seed 1 --time 10m"])

    def test_what_has_no_skeleton_names_the_protocol(self) -> None:
        for flags, page in (("--kind sync --language cpp", "reference/sync-engines"), ("--kind sync --language go", "reference/sync-engines"),
                            ("--kind log --language rust", "spec/exec-protocol"), ("--language cobol", "spec/exec-protocol")):
            self.assertIn(f"docs/{page}.md", self.sh(f"causalcheck new-adapter other {flags}", 3))
        self.assertFalse((self.folder / "other").exists())
