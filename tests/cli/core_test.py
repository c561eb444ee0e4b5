"""The core program, which scripts/fuzz builds first, beside the full one."""

import json
import os
import shlex
import shutil

from tests.program import SOURCE, ProgramTest

CORE = shlex.quote(os.environ.get("CORE_PROGRAM", str(SOURCE / "build/release/harness/cli/core/causalcheck")))
BUILD_THE_REST = shlex.quote(str(SOURCE / "harness/cli/core/build-the-rest"))
BUILDS = "write_commit.cmake"  # a step of every build, even if nothing has changed
LOSES_DELETES = """
const store = new Map();
require(%s).serve({put(key, value) { store.set(key, value); }, get: key => store.get(key), delete() {}});
"""
# It fails while an earlier one still runs, and the first one goes on running after its input has ended.
EXCLUSIVE = "'exec:flock --timeout 2 lock sh -c \"node %s; mkdir first 2>/dev/null && sleep 20; true\"'"
IN_FOLDER = """
const fs = require('fs');
require(%s).serveFolder(folder => {
  const file = key => `${folder}/${Buffer.from(key).toString('hex')}`;
  return {put: (key, value) => fs.writeFileSync(file(key), value),
          get: key => fs.existsSync(file(key)) ? fs.readFileSync(file(key), 'utf8') : undefined};
});
"""


class Core(ProgramTest):
    def both(self, arguments, code=0):
        """Checks that both programs print the same, and returns whether the core handed over."""
        self.sh(f"{CORE} {arguments} >core 2>said", code)
        self.sh(f"causalcheck {arguments} >full 2>/dev/null", code)
        self.assertEqual(self.read("core"), self.read("full"), arguments)
        return BUILDS in self.read("said")

    def test_help_and_completion_need_no_build(self):
        for arguments in "--help", "fuzz --help", "help replay", "serve --help", "complete -- ''", "complete -- fuzz ''":
            self.assertFalse(self.both(arguments), arguments)

    def test_an_unknown_backend_is_refused_with_all_names(self):
        self.assertEqual(self.sh(f"{CORE} fuzz rediss", 3), self.sh("causalcheck fuzz rediss", 3))

    def test_a_seed_gives_the_same_history_in_both(self):
        self.sh(f"{CORE} fuzz memory --seed 3 --history core.jsonl || [ $? = 2 ]")
        self.sh("causalcheck fuzz memory --seed 3 --history full.jsonl || [ $? = 2 ]")
        self.assertEqual(self.read("core.jsonl"), self.read("full.jsonl"))

    def test_finding_shrinking_and_replaying_need_no_build(self):
        self.needs(shutil.which("node"), "node")
        self.write("adapter.js", LOSES_DELETES % json.dumps(str(SOURCE / "libraries/node")))
        said = self.sh(f"{CORE} fuzz 'exec:node adapter.js' --seed 1 --runs 50 --shrink-runs 20 --out out --corpus corpus "
                       "--junit junit.xml --html html --faults heavy", 1)
        said += self.sh(f"{CORE} fuzz 'exec:node adapter.js' --seed 1 --runs 10 --keep-going --claim linearizable --json", 1)
        said += self.sh(f"{CORE} replay out/exec*", 1)
        said += self.sh(f"{CORE} new-adapter mine --language node --kind keys")
        for backend in "memory", "fs", "sqlite", "'fs?process=child' --faults crash":
            said += self.sh(f"{CORE} fuzz {backend} --time 500ms || [ $? = 2 ]")
        self.assertIn("small first", said)
        self.assertNotIn(BUILDS, said)

    def test_what_is_left_out_is_handed_over(self):
        for arguments in "backends --json", f"check {SOURCE}/fixtures/release/runs/memory.jsonl":
            self.assertTrue(self.both(arguments), arguments)
        self.assertIn("replicated: holds", self.sh(f"{CORE} fuzz replicated --seed 1 --runs 50"))

    def test_an_adapter_that_needs_the_rest_is_ended_first(self):
        self.needs(shutil.which("node"), "node")
        self.write("folder.js", IN_FOLDER % json.dumps(str(SOURCE / "libraries/node")))
        self.env["TMPDIR"] = self.sh("mktemp -d -p $PWD").strip()
        for adapter in f"{SOURCE}/fixtures/api/map.js", "folder.js":
            with self.subTest(adapter):
                said = self.sh(f"rm -rf first; {CORE} fuzz {EXCLUSIVE % adapter} --seed 1 --runs 3 --jobs 1 --vary none --faults none")
                self.assertRegex(said, f"(?s){BUILDS}.*: holds")
                self.assertEqual(self.sh("ls $TMPDIR"), "")

    def test_a_saved_run_may_name_a_backend_that_is_left_out(self):
        self.sh(f"{CORE} fuzz planted:stale-follower --seed 7 --runs 50 --shrink-time 0 --out out", 1)
        plan = next(self.folder.glob("out/*/plan.json"))
        self.assertTrue(self.both(f"replay {plan.parent}", 1))


class BuildTheRest(ProgramTest):
    def build_with(self, cmake):
        self.write("cmake", f"#!/bin/sh\n{cmake}\n")
        return f"chmod +x cmake; mkdir -p 'a build/harness/cli'; {BUILD_THE_REST} ./cmake 'a build'"

    def test_arguments_input_and_output_reach_the_full_program(self):
        self.write("program", '#!/bin/sh\nprintf "%s|" "$@"; cat; exit 2\n')
        command = self.build_with('cat; echo building; install program "$2/harness/cli/causalcheck"')
        self.sh(f"({command} fuzz 'exec:node a.js') <<<input >out 2>said", 2)
        self.assertEqual(self.read("out"), "fuzz|exec:node a.js|input\n")
        self.assertRegex(self.read("said"), "needs the rest of the program.*\nbuilding")

    def test_a_failed_build_is_no_verdict(self):
        self.assertIn("the build failed", self.sh(self.build_with("exit 1") + " backends", 5))
