"""Processes that speak HTTP to the S3 endpoint: their faults, their clock, and the bugs that small programs find in them."""

from tests.program import FIND_ONLY, SOURCE, UNTIMED
from tests.s3_endpoint.endpoint_case import PROBE, EndpointCase
from tests.s3_endpoint.timed_calls import CLOCKS, SECONDS, TIMERS, WAITS

REAL_TIME = "--env CAUSALCHECK_S3_TIME=real"
LAKE = f"python3 {SOURCE}/fixtures/s3/lake.py"
DAY_MS = 86_400_000
GET = {"invoke": "get", "args": ["a"], "client": "B"}
WEEK = {"invoke": "wait", "args": [8 * DAY_MS, False]}


def put(value="v1", fault=None, how=0, **members):
    struck = {"hold": {"write": 0}, "faults": [{"inject": fault, "how": how}]} if fault else {}
    return {"invoke": "put", "args": ["a", value], **struck, **members}


class Faults(EndpointCase):
    def test_each_has_its_shape_and_its_effect(self):
        for fault, how, seen, value in (
            ("drop-answer", 8, "500", '"v1"'), ("drop-answer", 0, "RemoteDisconnected", '"v1"'), ("reset", 0, "ConnectionResetError", '"v1"'),
            ("drop-request", 0, "RemoteDisconnected", ""), ("refuse", 0, "ConnectionResetError", ""), ("throttle", 0, "503", ""),
            ("conflict", 0, "409", ""), ("late-request", 0, "RemoteDisconnected", '"v1"'),
        ):
            said = self.replay(PROBE, [put("v1", fault, how), {"invoke": "wait", "args": [100, False]}, GET])
            self.assertRegex(said, rf"(?s)A +fails: [^\n]*saw {seen}.*B +returns ?{value}\n", fault)

    def test_a_response_is_cut_short(self):
        self.assertIn("saw IncompleteRead", self.replay(PROBE, [put(), {**GET, "hold": {"gate": 0}, "faults": [{"inject": "truncate"}]}]))

    def test_a_killed_client_gets_a_new_process(self):
        said = self.replay(f"{PROBE} notes", [put(), put("v2", "restart-client"), GET, put("v3")])
        self.assertRegex(said, r'(?s)the client dies.*B +returns "v1"')
        before, after = self.facts()[:2]
        self.assertNotEqual(before["process"], after["process"])

    def test_the_steps_say_that_a_request_was_applied_twice(self):
        self.assertIn("PUT run/a -> 200, applied twice", self.replay(f"{PROBE} retries", [put("v1", "drop-answer")]))

    def test_they_mark_a_second_commit_and_not_the_data_that_is_written_again_for_it(self):
        lost = {"hold": {"write": 1}, "faults": [{"inject": "drop-answer", "how": 8}]}
        said = self.replay(f"{PROBE} commits", [put(**lost)])
        self.assertIn("PUT run/log/2 if-none-match -> 200, although its PUT run/log/1 was applied too", said)
        self.assertNotIn("applied twice", said)
        self.assertNotIn("applied", self.replay(f"{PROBE} commits", [put(), put("v2")]))

    def test_a_table_without_put_and_get_has_its_clients_killed(self):
        said = self.sh(f"causalcheck fuzz 'exec:{PROBE} operations' --faults restart-client --seed 1 --runs 20 --events 6 --jobs 1 --verbose")
        self.assertRegex(said, r"restart-client +armed in \d+ runs?, fired [1-9]")

    def test_simulated_s3_answers_500_too(self):
        script = [{"invoke": "increment", "args": ["a", 1], "hold": {"write": 1}, "faults": [{"inject": "drop-answer", "how": 8}]}]
        self.assertIn("500 after the effect", self.replay(f"{LAKE} simulated commits-twice", script, 1))


class Clients(EndpointCase):
    def test_each_has_a_process_and_a_port_and_all_have_one_bucket(self):
        self.replay(f"{PROBE} notes", [put(), put("v2", client="B")])
        first, second = self.facts()[:2]
        self.assertEqual([first[name] == second[name] for name in ("process", "endpoint", "name")], [False, False, True])

    def test_with_connect_only_the_first_process_creates_the_store(self):
        self.assertIn('returns "v1"', self.replay(f"{PROBE} creates connects", [put(), GET]))
        self.assertIn("It has to open the store if that exists", self.replay(f"{PROBE} creates", [put(), GET], 2))

    def test_a_crash_is_a_failure_of_the_store(self):
        self.replay(f"{PROBE} aborts", [put(client="B")])
        self.assertRegex(self.replay(f"{PROBE} aborts", [put("v2", client="B")], 1), "the store crashed: .*signal 6")


class Clock(EndpointCase):
    def test_every_kind_of_sleep_takes_its_time_on_the_virtual_clock(self):
        self.assertRegex(self.replay(f"{PROBE} sleeps", [put()]), r"\n +6\d\d\d +A +returns")
        self.assertEqual([round(one["seconds"], 1) for one in self.facts()[:6]], [1.0] * 6)

    def test_a_client_may_spin_until_another_of_its_threads_wakes(self):
        self.assertIn('returns "v1"', self.replay(f"{PROBE} spins", [put(), GET]))

    def days_between_writes(self, words, flags=""):
        said = self.replay(f"{PROBE} notes {words}", [put(), WEEK, put("v2", client="B")], flags=flags)
        before, after = self.facts()[:2]
        return round((after["time"] - before["time"]) / 86_400), said

    def test_days_pass_for_all_clients(self):
        self.assertEqual(self.days_between_writes("")[0], 8)

    def test_they_do_not_outrun_a_client_that_renews_a_lease(self):
        days, said = self.days_between_writes("renews")
        self.assertEqual(days, 0)
        self.assertIn("old data was not tested", said)

    def test_every_timed_wait_of_the_c_library_times_out_on_the_virtual_clock(self):
        self.replay(f"{PROBE} waits", [put()])
        self.assertEqual({name: round(seconds, 1) for name, seconds in self.facts()[0].items()}, dict.fromkeys(WAITS, SECONDS))

    def test_those_waits_time_out_alike_in_real_time(self):
        self.replay(f"{PROBE} waits", [put()], flags=f"{REAL_TIME} --call-timeout 10m")
        self.assertEqual([name for name, seconds in self.facts()[0].items() if not seconds], [])

    def test_select_tells_the_time_that_is_left(self):
        self.replay(f"{PROBE} selects", [put()])
        self.assertEqual(round(self.facts()[0]["left"], 1), 1 - SECONDS)

    def test_days_pass_on_every_clock_of_the_c_library(self):
        self.replay(f"{PROBE} reads-clocks", [put(), WEEK, put("v2")])
        before, after = self.facts()[:2]
        self.assertEqual({name: round((after[name] - before[name]) / 86_400) for name in CLOCKS}, dict.fromkeys(CLOCKS, 8))

    def test_a_timeout_does_not_outrun_a_child_that_runs_in_real_time(self):
        self.assertIn('returns "v1"', self.replay(f"{PROBE} has-child", [put(), GET]))

    def test_a_timer_of_the_kernel_needs_real_time(self):
        for name in TIMERS:
            self.env["TIMER"] = name
            self.assertRegex(self.replay(PROBE, [put()], 2), f"{name}.* add {REAL_TIME}")
            self.replay(PROBE, [put(), GET], flags=REAL_TIME)

    def test_a_program_that_sets_one_at_its_start_gets_real_time(self):
        self.assertIn("long pauses and old data", self.sh(f"causalcheck fuzz 'exec:{PROBE} alarms' --seed 1 --runs 3 --events 4 --jobs 1"))


class PlantedBugs(EndpointCase):
    def find(self, words, faults, shrinking=FIND_ONLY):
        return self.result(f"fuzz 'exec:{LAKE} {words}' --faults {faults} --seed 1 --runs 2000 --events 8 --jobs 1 {shrinking}", 1)["violations"][0]

    def test_the_correct_store_holds(self):
        for words in "", "simulated":
            self.result(f"fuzz 'exec:{LAKE} {words}' --faults heavy --seed 1 --runs 30 --events 8 --jobs 1")

    def test_a_store_with_one_writer_holds_without_a_race_and_its_bug_is_found(self):
        fuzz = f"causalcheck fuzz 'exec:{LAKE}' --clients 1 --seed 1 --runs 10 --events 8 --jobs 1"
        self.assertIn("races inside the store: the test has one client", self.sh(f"{fuzz} --faults none"))
        self.sh(f"{fuzz} --faults restart-client")
        self.find("commits-twice", "drop-answer", f"--clients 1 {FIND_ONLY}")

    def test_a_race_is_shrunk_and_replayed_with_its_names_numbered(self):
        folder = self.find("blind-commit", "none", UNTIMED)["artifact"] + "/shrunk"
        self.assertLessEqual(len(self.calls_of(folder)), 4)
        self.assertRegex(self.read(f"{folder}/steps.txt"), r"(?s)PUT run/blobs/#1 .*PUT run/blobs/#2 ")
        self.assertIn("10 of 10", self.sh(f"causalcheck replay {folder}", 1))
        self.assertEqual([*self.folder.glob("**/regression*")], [], "a plain test would run with the user's credentials")

    def test_a_failure_that_replays_has_a_shrunk_run_whatever_the_budget(self):
        self.assertTrue(self.read(self.find("trusts-409", "conflict", "--shrink-runs 1")["artifact"] + "/shrunk/plan.json"))

    def test_a_shrunk_failure_lists_its_requests_without_being_confirmed(self):
        folder = self.find("trusts-409", "conflict", f"--confirm-time 0 {UNTIMED}")["artifact"]
        self.assertRegex(self.read(f"{folder}/shrunk/steps.txt"), "PUT run/index .*-> 409")

    def test_a_commit_that_is_repeated_after_a_500(self):
        for words in "", "simulated":
            self.find(f"commits-twice {words}", "drop-answer")

    def test_a_late_request_that_needs_a_pause_is_shrunk(self):
        fuzz = f"fuzz 'exec:{PROBE} retries' --faults late-request --kind small-program --seed 1 --runs 2000 --jobs 1 {UNTIMED}"
        self.assertLessEqual(len(self.calls_of(self.result(fuzz, 1)["violations"][0]["artifact"] + "/shrunk")), 3)

    def test_a_vacuum_that_a_pause_outlasts(self):
        self.find("short-grace", "pause")

    def test_a_vacuum_that_takes_old_data(self):
        for words in "", "simulated":
            self.assertIn('"wait"', self.read(f"{self.find(f'by-age {words}', 'none')['artifact']}/plan.json"))
