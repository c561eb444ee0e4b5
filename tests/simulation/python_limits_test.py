"""docs/reference/simulation.md for Python: executors, clocks, file times, other processes and background errors."""

import shutil
import sys

from tests.simulation.simulation_case import HERE, SimulationCase

SHORT = "--runs 2 --events 12 --vary none"


class PythonLimits(SimulationCase):
    def setUp(self) -> None:
        super().setUp()
        shutil.copy(HERE / "limits.py", self.folder)

    def problems(self, store: str, flags: str = SHORT) -> str:
        """Of a store that is not accused."""
        self.sh(f"causalcheck fuzz 'exec:python3 limits.py {store}' --seed 1 {flags} >said || test $? = 2")
        return self.read("said")

    def test_an_executor_keeps_its_number_of_threads(self) -> None:
        for store in ("OneWorker", "Submits"):
            self.holds(f"python3 limits.py {store}", "--runs 4 --events 30 --vary none")
            found = self.breaks(f"python3 limits.py {store} bug", small=False)
            self.assert_replays(found["artifact"], 1)

    def test_an_executor_keeps_its_threads_and_runs_its_initializer(self) -> None:
        self.holds("python3 limits.py Sqlite", SHORT)

    def test_a_gated_call_in_a_thread_of_the_store_takes_effect(self) -> None:
        self.holds("python3 limits.py OwnThread", SHORT)

    def test_clocks_that_were_bound_at_import_are_virtual(self) -> None:
        self.holds("python3 limits.py Clocks", SHORT)

    def test_a_clock_that_stays_real_is_named(self) -> None:
        said = self.problems("Plain hidden")
        self.assertIn("callable_iterator keeps the real time()", said)
        self.assertIn("Settings keeps the real monotonic()", said)

    def test_file_times_are_virtual(self) -> None:
        self.holds("python3 limits.py Files", SHORT)

    def test_asyncio_run_in_a_plain_method(self) -> None:
        result = self.holds("python3 limits.py InnerLoop", SHORT)
        self.assertNotIn("overlapping-calls", str(result["not_tested"]))

    def test_eager_tasks(self) -> None:
        if sys.version_info < (3, 12):
            self.skipTest("eager tasks need Python 3.12; scripts/simulation python runs this")
        self.holds(f"{sys.executable} limits.py Eager", SHORT)

    def test_a_wait_for_a_child_process_takes_real_time(self) -> None:
        self.assertNotIn("breaks", self.problems("Child", "--runs 1 --events 6 --vary none"))

    def test_an_exception_in_the_background_is_a_failure(self) -> None:
        for variant in ("bug", "callback"):
            found = self.breaks(f"python3 limits.py Background {variant}", "--events 6 --vary none", small=False)
            self.assertEqual(found["guarantee"], "availability")
            self.assertRegex(found["sentence"], "unhandled exception in the background: ValueError.*nobody waits")
            self.assert_replays(found["artifact"], 1)
        self.holds("python3 limits.py Background", SHORT)

    def test_a_task_that_an_injected_fault_ends_is_only_named(self) -> None:
        said = self.problems("Background best-effort", "--runs 6 --events 30 --vary none --faults refuse")
        self.assertIn("unhandled exception in the background: ConnectionRefusedError", said)
