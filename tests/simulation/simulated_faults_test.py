"""Long faults of nodes in a simulation, and the faults of a client of SimulatedS3."""

from tests.program import SOURCE, UNTIMED
from tests.simulation.simulation_case import HERE, SimulationCase

SHORT = "--jobs 1 --events 30 --vary keys"


class Python(SimulationCase):
    NODES = f"python3 -S {SOURCE}/fixtures/api/failover.py"
    LEASES = f"python3 -S {SOURCE}/fixtures/api/leases.py"

    def shrinks(self, command, flags, calls):
        """Returns the steps of the shrunk run."""
        found = self.breaks(command, f"{SHORT} {UNTIMED} {flags}", small=False)
        shrunk = f"{found['artifact']}/shrunk"
        self.assertLessEqual(len(self.calls_of(shrunk)), calls)
        self.assert_replays(found["artifact"], 1)
        self.assert_replays(shrunk, 1)
        return shrunk, self.read(f"{shrunk}/steps.txt")

    def test_a_deposed_primary_shows_only_under_a_long_fault(self):
        self.holds(f"BUG=deposed {self.NODES}", f"{SHORT} --runs 30 --faults partition --long-faults none")
        _, steps = self.shrinks(f"BUG=deposed {self.NODES}", "--faults partition", 2)
        self.assertIn("cut", steps)

    def test_a_call_that_waits_for_a_paused_node_is_no_deadlock(self):
        result = self.holds(self.NODES, f"{SHORT} --runs 16 --faults partition,pause --long-faults all")
        self.assertGreater(result["long_faults"]["leader_changes"], 0)

    def test_a_torn_write_shows_only_when_its_client_dies(self):
        # Only the pauses of small programs outlast this lease.
        self.holds(f"BUG=torn LEASE_MS=100000 {self.LEASES}", f"{SHORT} --runs 10 --faults pause,duplicate --call-timeout 300s --small-first no")
        _, steps = self.shrinks(f"BUG=torn {self.LEASES}", "--faults restart-client", 3)
        self.assertIn("not sent: the client dies", steps)

    def test_an_unfenced_write_shows_only_after_a_pause(self):
        self.holds(f"BUG=unfenced {self.LEASES}", f"{SHORT} --runs 10 --faults restart-client,duplicate")
        _, steps = self.shrinks(f"BUG=unfenced {self.LEASES}", "--faults pause", 3)
        self.assertIn("sent after a pause", steps)

    def test_a_repeated_increment_shows_only_with_a_doubled_request(self):
        self.holds(f"BUG=repeated {self.LEASES}", f"{SHORT} --runs 10 --faults pause,restart-client")
        _, steps = self.shrinks(f"BUG=repeated {self.LEASES}", "--faults duplicate", 2)
        self.assertIn("412  [applied twice", steps)

    def test_a_fenced_store_holds(self):
        self.holds(self.LEASES, f"{SHORT} --runs 12 --faults pause,restart-client,duplicate")

    def test_a_declared_lease_is_outlasted(self):
        self.breaks(f"BUG=unfenced LEASE_MS=50000 DECLARED=1 {self.LEASES}", f"{SHORT} --faults pause --call-timeout 80s", small=False)

    def test_what_cannot_apply_is_said(self):
        said = self.sh(f"causalcheck fuzz 'exec:SHARED=1 {self.LEASES}' --seed 1 {SHORT} --runs 10 --faults heavy --strict")
        self.assertIn("clients that die between two requests: all clients share one object", said)
        self.assertIn("add duplicate to --faults", said)
        self.assertIn("it needs a SimulatedS3", self.sh(f"causalcheck fuzz 'exec:{self.NODES}' --faults duplicate 2>&1", 3))


class Node(Python):
    NODES = f"node {SOURCE}/fixtures/api/failover.js"
    LEASES = f"node {SOURCE}/fixtures/api/leases.js"

    def setUp(self):
        super().setUp()
        self.install_node_library()
        self.env["NODE_PATH"] = str(HERE / "node_modules")
