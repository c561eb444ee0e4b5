"""`buggify` and `sometimes` work on every host and in every language. The stores are those of points.js."""

import json
import os
import shutil

from tests.compiled import built
from tests.program import FIND_ONLY, SOURCE, UNTIMED, ProgramTest

HERE = SOURCE / "tests/matrix"
NODE = f"node {HERE}/points.js"
IS_TRUE = 'buggify("write fails") is true'


class PointsTest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("node"), "node")
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONPYCACHEPREFIX": str(self.folder)}


class Hosts(PointsTest):
    def finds(self, program, flags=""):
        points = self.result(f"fuzz 'exec:{program}' --seed 1 --runs 20 --jobs 1 {flags}")["points"]
        for name in "write fails", "overwrites":
            self.assertTrue(0 < points[name]["true"] <= points[name]["reached"], points)
        found = self.result(f"fuzz 'exec:BUG=1 {program}' --seed 1 --runs 200 --jobs 1 --confirm-time 0 {UNTIMED} {flags}", 1)
        plan = self.folder / found["violations"][0]["artifact"] / "shrunk/plan.json"
        self.assertEqual(plan.read_text().count("write fails"), 1, plan.read_text())
        self.assertEqual(self.sh(f"causalcheck replay {plan}", 1).count(IS_TRUE), 1)

    def test_node(self):
        for host, faults in {"table": "none", "connect": "light", "folder": "crash", "simulated": "none", "network": "crash"}.items():
            with self.subTest(host):
                self.finds(f"{NODE} {host}", f"--faults {faults} --events 20")

    def test_the_point_that_a_failure_needs_is_in_its_fingerprint(self):
        def fingerprint(host, point, seed):
            flags = f"--seed {seed} --runs 200 --jobs 1 --faults none --events 20 --confirm-time 0 {UNTIMED}"
            return self.result(f"fuzz 'exec:BUG=1 POINT={point} {NODE} {host}' {flags}", 1)["violations"][0]["fingerprint"]

        self.assertEqual(fingerprint("network", "full", 1), fingerprint("network", "full", 500))
        for host in "network", "table", "simulated":
            with self.subTest(host):
                self.assertNotEqual(fingerprint(host, "full", 1), fingerprint(host, "torn", 1))

    def test_the_known_lines_of_one_point_do_not_accept_another(self):
        def fuzz(point):
            return f"causalcheck fuzz 'exec:BUG=1 POINT={point} {NODE} table' --seed 1 --runs 30 --jobs 1 --events 20 --known known.txt {FIND_ONLY}"

        self.sh(f"touch known.txt; for _ in 1 2 3 4 5; do {fuzz('full')} >said && exit; grep -E '^ *[0-9a-f]{{8}} 2' said >>known.txt; done; exit 1")
        self.sh(fuzz("torn"), 1)

    def test_python(self):
        for host in "threads", "simulated", "network":
            with self.subTest(host):
                self.finds(f"python3 {HERE}/points.py {host}", "--faults none")

    def test_go(self):
        self.needs(shutil.which("go"), "go")
        self.finds(f"{built('tests/matrix/go')} points")

    def test_rust(self):
        self.needs(shutil.which("cargo"), "cargo")
        self.finds(f"{built('tests/matrix/rust')} points")

    def test_cpp(self):
        for host in "table", "threads", "folder":
            with self.subTest(host):
                command = f"CAUSALCHECK_SEED=1 CAUSALCHECK_FAULTS=none {os.environ['MATRIX_POINTS']} --gtest_filter=Points.{host}"
                said = self.sh(command, CAUSALCHECK_RUNS="20")
                self.assertRegex(said, r"points +overwrites: true in \d+ .*\n +write fails: true in")
                self.assertRegex(said, r"not tested +compacts \(a point\): it is in the program, but no run reached it")
                self.assertEqual(self.sh(command, 1, BUG="1", CAUSALCHECK_RUNS="200").count(IS_TRUE), 1)


class Gaps(PointsTest):
    def strict(self, code, flags="", **env):
        return self.sh(f"causalcheck fuzz 'exec:{NODE} table' --seed 1 --runs 40 --faults none --strict {flags}", code, **env)

    def test_a_condition_that_is_never_true_fails_a_strict_test_until_it_is_declared(self):
        self.assertRegex(self.strict(2, ROOM="1e9"), r"not tested +point overflows: reached, but never true")
        self.strict(0, "--untested point-overflows", ROOM="1e9")

    def test_a_listed_name_that_no_run_reaches_is_a_gap(self):
        self.assertIn("point compacts: listed in the contract, but no run reached it", self.strict(2, LISTED="overwrites,compacts"))

    def test_jobs_and_shards_add_up_to_the_same_counts(self):
        fuzz = f"fuzz 'exec:{NODE} network' --seed 1 --runs 24 --faults none"
        alone = self.result(f"{fuzz} --jobs 1 --out alone")["points"]
        self.assertEqual(self.result(f"{fuzz} --jobs 2 --out both")["points"], alone)
        for shard in "1/2", "2/2":
            self.sh(f"causalcheck {fuzz} --shard {shard} --out shards")
        self.assertEqual(self.result("merge shards")["points"], alone)

    def test_one_seed_arms_the_points_that_it_had_in_its_campaign(self):
        fuzz = f"fuzz 'exec:BUG=1 {NODE} table' --faults none --jobs 1 --shrink-time 0 --confirm-time 0"
        seed = self.result(f"{fuzz} --seed 40 --runs 200", 1)["violations"][0]["seed"]
        self.result(f"{fuzz} --seed {seed} --runs 1", 1)


class Boundaries(PointsTest):
    def fuzz(self, row, code, **env):
        runs = 1000 if code == 1 else 30
        return self.sh(f"causalcheck fuzz 'exec:node {HERE}/boundaries.js {row}' --seed 1 --runs {runs} --jobs 1 {FIND_ONLY}", code, **env)

    def test_each_has_a_bug_that_breaks_and_a_control_that_holds(self):
        for row in "size", "value", "pause", "simulated-pause", "outage", "unsynced":
            with self.subTest(row):
                self.fuzz(row, 0)
                self.fuzz(row, 1, BUG="1")

    def test_a_wrong_dictionary_is_refused(self):
        self.assertIn('dictionary has "4k" among its sizes, which are whole bytes', self.fuzz("wrong", 4))
        self.assertRegex(self.fuzz("huge", 4), "dictionary has 1048577 bytes in one of its keys, .{,200}; shorten it")

    def test_a_run_of_nodes_that_has_had_its_events_goes_on_with_its_ending(self):
        puts = [{"invoke": "put", "args": ["a", f"v{n}"]} for n in range(100)]
        script = [*puts, {"invoke": "settle", "args": [], "wait_ms": 10}, {"invoke": "get", "args": ["a"]}]
        plan = {"format": "causalcheck-plan", "version": 2, "backend": f"exec:{NODE} network", "store": "disposable", "script": script}
        for limit, last in (0, "v99"), (40, "v[12]."):
            self.write("plan.json", json.dumps(plan | {"network_events_max": limit}))
            self.assertRegex(self.sh("causalcheck replay plan.json", 1, STALE="1"), f'-> "stale" +<- expected "{last}"')
