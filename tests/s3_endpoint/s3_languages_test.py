"""The store of fixtures/s3/objects.js in each language: its bug is found, shrunk and replayed, and its control holds."""

import os
import shlex
import shutil

from tests.compiled import built
from tests.program import FIND_ONLY, SOURCE
from tests.s3_endpoint.endpoint_case import EndpointCase


class Languages(EndpointCase):
    def expect(self, command, failure_code):
        """Returns what the control has printed."""
        self.env |= {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_FAULTS": "heavy", "CAUSALCHECK_RUNS": "10"}
        control = self.sh(command)
        said = self.sh(command, failure_code, BUG="1", CAUSALCHECK_FAULTS="drop-answer", CAUSALCHECK_RUNS="2000")
        self.assertRegex(said, r"(?s)500 after the effect.*412, but an earlier try was applied")
        [shrunk] = self.folder.glob("causalcheck-out/**/shrunk")
        self.assertLessEqual(len(self.calls_of(str(shrunk.relative_to(self.folder)))), 2)
        self.assertIn(" breaks: ", self.sh(command, failure_code, BUG="1", CAUSALCHECK_REPLAY=str(shrunk)))
        self.sh(command, CAUSALCHECK_REPLAY=str(shrunk))
        return control

    def test_cpp(self):
        self.needs(os.environ.get("S3_OBJECTS_TEST"), "libcurl")
        self.assertNotIn("old data", self.expect(shlex.quote(os.environ["S3_OBJECTS_TEST"]), 1))

    def test_go_runs_in_real_time(self):
        self.needs(shutil.which("go"), "go")
        self.assertIn("long pauses and old data", self.expect(shlex.join([built("fixtures/s3/go", tests=True), "-test.v"]), 1))

    def test_go_reaches_no_other_endpoint(self):
        self.needs(shutil.which("go"), "go")
        url = self.plain_endpoint()
        said = self.sh(shlex.quote(built("fixtures/s3/go", tests=True)), 1, OTHER_ENDPOINT=url)
        self.assertIn(f"a connection to 127.0.0.1 port {url.rpartition(':')[2]} was refused", said)

    def test_rust(self):
        self.needs(shutil.which("cargo"), "cargo")
        self.assertNotIn("old data", self.expect(shlex.join([built("fixtures/s3/rust", tests=True), "--nocapture"]), 101))

    def test_node(self):
        self.install_node_library()
        shutil.copy(SOURCE / "fixtures/s3/objects.js", self.folder)
        flags = "--seed 1 --events 8 --jobs 1 --vary keys --small-first yes"
        self.result(f"fuzz 'exec:node objects.js' {flags} --faults heavy --runs 5")
        self.result(f"fuzz 'exec:BUG=1 node objects.js' {flags} --faults drop-answer --runs 2000 {FIND_ONLY}", 1)
