"""docs/reference/simulation.md for Node.js: clocks, file times, other processes and unhandled errors."""

import shutil

from tests.simulation.simulation_case import HERE, SimulationCase

SHORT = "--runs 2 --events 12 --vary none"


class NodeLimits(SimulationCase):
    def setUp(self) -> None:
        super().setUp()
        self.install_node_library()
        shutil.copy(HERE / "limits.mjs", self.folder)

    def test_all_clocks_agree(self) -> None:
        self.holds("node limits.mjs clocks", SHORT)

    def test_a_clock_that_stays_real_is_named(self) -> None:
        self.write("early.cjs", "exports.now = Date.now;\n")
        result = self.result(f"fuzz 'exec:node -r ./early.cjs limits.mjs clocks' --seed 1 {SHORT}")
        self.assertIn("early.cjs seems to keep a real clock", result["problems"][0])

    def test_a_clock_that_the_adapter_keeps_before_its_import_is_named(self) -> None:
        keeps, imports = "const now = process.hrtime.bigint;\n", "require('causalcheck/simulation');\n"
        for text, count in (keeps + imports, 1), (imports + keeps, 0):
            self.write("own.cjs", text + "import('./limits.mjs');")
            problems = self.result(f"fuzz 'exec:node own.cjs clocks' --seed 1 {SHORT}")["problems"]
            self.assertEqual(str(problems).count("own.cjs seems to keep a real clock"), count)

    def test_options_are_checked(self) -> None:
        library = "const {simulate, gated, SimulatedS3} = require('causalcheck/simulation');\n"
        for call, meant in (("new SimulatedS3({page_size: 2})", "pageSize"), ("new SimulatedS3({versioned: true})", "versioning"),
                            ("gated(new Map(), {reads: ['get'], write: ['set']})", "writes"),
                            ("simulate(() => {}, {isolate: true})", "isolated")):
            self.write("own.cjs", library + call)
            self.assertIn(f"did you mean '{meant}'?", self.sh("node own.cjs", 1))
        self.write("own.cjs", library + """simulate(() => {
            const rows = gated(new Map(), {reads: ['get'], writes: ['set']});
            return {s3: new SimulatedS3({region: 'mine'}), put: rows.set, get: rows.get};
        }, {name: 'mine'});""")
        self.assertCountEqual(self.result(f"fuzz 'exec:node own.cjs' --seed 1 {SHORT}")["problems"],
                              ["simulate has no option 'name', and ignores it", "SimulatedS3 has no option 'region', and ignores it"])

    def test_file_times_are_virtual(self) -> None:
        self.holds("node limits.mjs files", SHORT)

    def test_a_wait_for_a_detached_process_is_no_deadlock(self) -> None:
        said = self.sh("causalcheck fuzz 'exec:node limits.mjs child' --seed 1 --events 6 --vary none || test $? = 2")
        self.assertRegex(said, r"(?s)an open ChildProcess.*Confirm\s+a\s+failure\s+with\s+serve")

    def test_an_error_that_would_end_the_process_is_a_failure(self) -> None:
        for store, what in (
            ("rejects bug", "unhandled rejection: Error: nobody waits for this"),
            ("clocks at-start", "unhandled rejection: Error: nobody waits for this"),
            ("throws", "uncaught exception: SyntaxError"),
        ):
            found = self.breaks(f"node limits.mjs {store}", "--events 6 --vary none", small=False)
            self.assertEqual(found["guarantee"], "availability")
            self.assertIn(what, found["sentence"])
            self.assert_replays(found["artifact"], 1)
        self.holds("node limits.mjs rejects", SHORT)

    def test_an_error_that_the_process_would_survive_is_only_named(self) -> None:
        for command in ("limits.mjs rejects listens", "--unhandled-rejections=warn limits.mjs rejects bug"):
            result = self.result(f"fuzz 'exec:node {command}' --seed 1 {SHORT}")
            self.assertEqual(result["problems"], ["unhandled rejection: Error: nobody waits for this"])
