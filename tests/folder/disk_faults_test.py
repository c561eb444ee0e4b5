"""I/O errors, corruption, upgrades, crash images and many keys, each on a planted bug and on a correct store.

With CAUSALCHECK_LONG=1 (scripts/nightly durability) the correct engine goes through 10,000 cuts and errors.
"""

import json
import shlex
import shutil
import sys
from typing import Any

from tests.folder.folder_tests import IS_LONG, FolderTest, built
from tests.program import SOURCE

# A log that stops writing after an error. With `early`, readers see a value before it is written.
LOG = """
import json, os, sys
from causalcheck.api import serve
def make(env):
    with open(f"{env.folder}/log", "a+") as log:
        log.seek(0)
        lines = [line for line in log if line.endswith("\\n")]
        log.truncate(sum(map(len, lines)))
    file, rows, errors = os.open(log.name, os.O_WRONLY | os.O_APPEND), dict(map(json.loads, lines)), []
    def put(key, value):
        if errors: raise errors[0]
        if "early" in sys.argv: rows[key] = value
        line = json.dumps([key, value]).encode() + b"\\n"
        try:
            if os.write(file, line) < len(line): raise OSError("short write")
        except OSError as error:
            errors.append(error)
            raise
        rows[key] = value
    return {"put": put, "get": rows.get, "close": lambda: os.close(file), "contract": {"keys": ["plain"]}}
serve(make, folder=True)
"""


def engine(bug: str = "") -> str:
    return f"ENGINE_BUG={bug} CAUSALCHECK_THREADS=plain {built('EXAMPLE_ENGINE')}"


def paged(bugs: str = "") -> str:
    return f"{sys.executable} -S {SOURCE}/tests/folder/paged_store.py {bugs}"


class DiskTest(FolderTest):
    def campaign(self, command: str, flags: str, code: int) -> Any:
        shrinking = "" if "--shrink" in flags else "--shrink-time 0"
        return self.result(f"fuzz {shlex.quote('exec:' + command)} {flags} {shrinking} --confirm-time 0", code)

    def told(self, result: Any) -> str:
        return str(result["violations"][0]["counterexample"])


class EventLoops(DiskTest):
    def test_the_ring_of_node_is_no_blind_spot_but_that_of_a_store_is(self) -> None:
        self.needs(shutil.which("node"), "node")
        flags = "--faults crash --kind crash-images --seed 1 --runs 1"
        opened = f"causalcheck fuzz \"exec:$STORE\" {flags} --shrink-time 0 || true"
        self.assertIn("folders opened", self.sh(opened, STORE=f"node {SOURCE}/tests/folder/expiring_store.js none"))
        for ring, has_images in ("", True), ("import ctypes; ctypes.CDLL(None).syscall(425, 256, ctypes.create_string_buffer(120))", False):
            self.write("store.py", ring + LOG)
            said = self.sh(opened, STORE=f"{sys.executable} store.py")
            self.assertEqual(("folders opened" in said, "crash images: no run" in said), (has_images, not has_images), said)


class RangeDeletes(DiskTest):
    # The verb that is named on the command line does not sync if it deletes more than 100 keys.
    STORE = """
import json, os, sys
from causalcheck.api import serve
def make(env):
    log = open(f"{env.folder}/log", "a+")
    os.fsync(os.open(env.folder, os.O_RDONLY))
    log.seek(0)
    rows, end = {}, 0
    for line in log.readlines():
        if not line.endswith("}\\n") or "\\0" in line: break
        rows.update(json.loads(line))
        end += len(line)
    log.truncate(end)
    os.fsync(log.fileno())
    def commit(changes, verb=""):
        print(json.dumps(changes), file=log, flush=True)
        if verb not in sys.argv or len(changes) <= 100: os.fsync(log.fileno())
        rows.update(changes)
    def delete(verb, prefix=""):
        commit({key: None for key in rows if key.startswith(prefix)}, verb)
    return {"put": lambda key, value: commit({key: value}), "get": rows.get, "close": log.close, "clear": lambda: delete("clear"),
            "delete_prefix": lambda prefix: delete("deletePrefix", prefix), "contract": {"keys": ["plain"]}}
serve(make, folder=True)
"""

    def test_the_first_crash_images_show_a_wide_delete_that_is_not_synced(self) -> None:
        self.write("store.py", self.STORE)
        flags = "--faults power-loss --kind crash-images --seed 1 --runs 1"
        for verb in "clear", "deletePrefix":
            with self.subTest(verb):
                self.assertIn(verb, self.told(self.campaign(f"{sys.executable} -S store.py {verb}", flags, 1)))
        self.assertEqual(self.campaign(f"{sys.executable} -S store.py", "--faults power-loss --seed 1 --runs 6", 0)["violations"], [])


class Compaction(DiskTest):
    # With `unlinks`, the last way to compact deletes the log before its replacement is there.
    STORE = LOG.replace('''    return {"put": put, ''', """
    def compact(way):
        nonlocal file
        if way == "d" and "unlinks" in sys.argv: os.unlink(log.name)
        with open(f"{env.folder}/new", "w") as new: new.writelines(json.dumps(row) + "\\n" for row in rows.items())
        os.rename(new.name, log.name)
        os.close(file)
        file = os.open(log.name, os.O_WRONLY | os.O_APPEND)
    return {"put": put, "maintain": {way: (lambda way: lambda: compact(way))(way) for way in "abcd"}, """)

    def test_the_first_crash_images_show_a_kill_within_each_way_to_maintain(self) -> None:
        self.write("store.py", self.STORE)
        command = f"{sys.executable} -S store.py"
        for seed in 1, 2, 3:
            with self.subTest(seed):
                self.assertIn("maintain", self.told(self.campaign(f"{command} unlinks", f"--faults crash --kind crash-images --seed {seed} --runs 1 --events 4", 1)))
        self.assertEqual(self.campaign(command, "--faults crash --seed 1 --runs 6", 0)["violations"], [])

    def test_those_images_are_also_opened_after_the_budget(self) -> None:
        self.write("store.py", self.STORE.replace('"abcd"', '"abcdefghijklmnopqrst"'))
        flags = "--faults crash --kind crash-images --seed 1 --jobs 1 --time 1ms --max-time 10m"
        found = self.campaign(f"{sys.executable} -S store.py unlinks", flags, 1)["violations"][0]
        self.assertEqual(found["seed"], 1)


class SlowDisk(DiskTest):
    # With `behind`, a put waits for its write for only 2 ms.
    STORE = LOG.replace("os.write(file, line) < len(line)", "write(file, line) < len(line)").replace("def make(env):", """
import concurrent.futures
pool = concurrent.futures.ThreadPoolExecutor(1)
def write(file, line):
    written = pool.submit(os.write, file, line)
    return len(line) if "behind" in sys.argv and concurrent.futures.wait([written], 0.002).not_done else written.result()
def make(env):""").replace("os.close(file)", "pool.submit(os.close, file).result()")

    def test_a_kill_falls_between_a_reply_and_its_write(self) -> None:
        self.write("log.py", self.STORE)
        log, flags = f"{sys.executable} -S log.py", "--faults slow-disk,crash --seed 1 --events 30 --jobs 1"
        self.assertGreater(self.campaign(log, f"{flags} --runs 6", 0)["faults"]["slow-disk"]["hit"], 0)
        self.campaign(f"{log} behind", f"{flags} --runs 300", 1)
        self.assertIn("it needs a table", self.sh(f"causalcheck fuzz {shlex.quote('exec:' + engine())} --faults slow-disk", 3))


class IoErrors(DiskTest):
    def test_a_linearizable_store_keeps_a_value_that_it_has_shown(self) -> None:
        self.write("log.py", LOG)
        log, flags = f"{sys.executable} -S log.py", "--faults io-error --seed 1 --events 30 --jobs 1"
        self.campaign(log, f"{flags} --runs 4 --claim linearizable", 0)
        self.campaign(f"{log} early", f"{flags} --runs 100 --claim linearizable", 1)
        self.assertIn("reads of data that is not yet durable", str(self.campaign(f"{log} early", f"{flags} --runs 4", 0)["not_tested"]))

    def test_the_store_is_read_after_its_last_recovery(self) -> None:
        self.write("log.py", LOG)
        ends_with_recovery = 0
        for seed in range(1, 7):
            self.campaign(f"{sys.executable} -S log.py", f"--faults io-error --kind io-errors --seed {seed} --events 30 --history run.jsonl", 0)
            lines = [json.loads(line) for line in self.read("run.jsonl").splitlines()]
            steps = [line.get("method", line.get("fault")) for line in sorted(lines[1:], key=lambda line: line["start"])]
            after = " ".join(steps).split("restart ")[-1]
            self.assertRegex(after, "get$")
            ends_with_recovery += after.startswith("settle")
        self.assertGreater(ends_with_recovery, 0)

    def test_a_short_write_is_named_shrunk_and_replayed(self) -> None:
        flags = "--faults io-error --runs 400 --events 40"
        self.campaign(engine("half-record"), f"{flags} --seed 1 --out ''", 1)
        # With one client no calls overlap, so the replay takes the same course.
        result = self.campaign(engine("half-record"), f"{flags} --seed 49 --clients 1 --shrink-time 5m", 1)
        self.assertRegex(self.told(result), r"write of \d+.log wrote only \d+ of \d+ bytes")
        self.assertEqual(result["violations"][0]["shrunk"]["calls"], 4)  # the old value, the short write, the lost one, a get
        self.sh(f"causalcheck replay {self.artifact(result)}", 1)
        self.sh(f"causalcheck replay {self.artifact(result)}/shrunk", 1)

    def test_a_repeated_sync_does_not_bring_the_data_back(self) -> None:
        result = self.campaign(engine("retried-sync"), "--faults io-error --seed 1 --runs 400 --events 60", 1)
        self.assertIn("its unsynced data were dropped", (self.artifact(result) / "history.jsonl").read_text())

    def test_a_short_read_is_not_the_end_of_the_file(self) -> None:
        result = self.campaign(engine("short-read"), "--faults io-error --kind io-errors --seed 1 --runs 100", 1)
        self.assertRegex((self.artifact(result) / "history.jsonl").read_text(), r"pread64 of \d+.log read only \d+ of \d+ bytes")

    def test_the_correct_engine_holds(self) -> None:
        flags = f"--faults io-error,crash,power-loss --seed 1 --runs {3000 if IS_LONG else 9} --events 60"
        result = self.campaign(engine(), flags, 0)
        print(f"the correct engine held through {self.cuts(result)} cuts and errors", flush=True)
        self.assertGreater(result["faults"]["io-error"]["hit"], 0)
        self.assertGreaterEqual(self.cuts(result), 10_000 if IS_LONG else 10)

    def test_a_store_may_exit_or_abort_but_not_crash(self) -> None:
        flags = "--faults io-error --seed 1 --events 30 --vary none --runs"
        for bug in ("", "exits", "aborts"):
            with self.subTest(bug):
                self.assertGreater(self.cuts(self.campaign(paged(bug), f"{flags} 3", 0)), 0)
        self.assertIn("crashed", self.sentence(self.campaign(paged("segfaults"), f"{flags} 40", 1)))


class Corruption(DiskTest):
    def test_a_value_that_nobody_wrote_breaks_integrity(self) -> None:
        result = self.campaign(engine("no-checksum"), "--faults corruption --seed 4 --runs 40 --events 30", 1)
        self.assertEqual(result["violations"][0]["guarantee"], "integrity")
        self.assertRegex(self.told(result), r"of \d+.log (flipped|zeroed)")

    def test_a_silent_loss_counts_only_if_the_store_denies_it(self) -> None:
        flags = "--faults corruption --seed 1 --events 20 --vary keys --runs"
        self.assertGreater(self.campaign(paged(), f"{flags} 4", 0)["faults"]["corruption"]["images"], 0)
        self.assertNotEqual(self.campaign(paged("claims-detection"), f"{flags} 40", 1)["violations"][0]["guarantee"], "integrity")
        self.campaign(engine(), f"{flags} 4", 0)

    def test_a_contract_names_the_files_in_which_damage_is_detected(self) -> None:
        store = f"{sys.executable} -S {SOURCE}/tests/folder/checked_store.py"
        flags = "--faults corruption --seed 1 --events 20 --vary keys --runs"
        result = self.campaign(f"{store} '*.sst'", f"{flags} 8", 0)
        self.assertIn("unchecked-files", [line["id"] for line in result["not_tested"]])
        self.assertIn("1.sst", self.told(self.campaign(f"{store} '*.sst' swallows", f"{flags} 40", 1)))
        self.assertIn("log", self.told(self.campaign(f"{store} '*'", f"{flags} 40", 1)))

    def test_a_store_that_detects_damage_gets_it_by_default(self) -> None:
        store = f"{sys.executable} -S {SOURCE}/tests/folder/checked_store.py '*.sst'"
        for faults in "", "--faults heavy":
            self.assertIn("corruption", self.sh(f"causalcheck fuzz {shlex.quote('exec:' + store)} {faults} --seed 1 --events 5 || true").splitlines()[0])

    def test_it_is_no_part_of_heavy(self) -> None:
        said = self.sh(f"causalcheck fuzz {shlex.quote('exec:' + engine())} --faults heavy --seed 1 --events 5 --vary none || true")
        self.assertIn("io-error", said.splitlines()[0])
        self.assertNotIn("corruption", said.splitlines()[0])
        self.assertIn("a store made from a folder", self.sh("causalcheck fuzz memory --faults corruption", 3))


class Upgrades(DiskTest):
    def test_the_new_version_has_to_read_the_old_files(self) -> None:
        flags = f"--upgrade-from {shlex.quote(engine())} --seed 1 --events 30 --runs"
        self.assertGreater(self.campaign(engine(), f"{flags} 6", 0)["faults"]["upgrade"]["hit"], 0)
        result = self.campaign(engine("new-checksum"), f"{flags} 60 --clients 1", 1)
        self.assertIn("the old version was", self.told(result))
        self.sh(f"causalcheck replay {self.artifact(result)}", 1)
        self.campaign(engine("new-checksum"), "--faults crash --seed 1 --events 30 --runs 3", 0)

    def test_what_cannot_apply_is_refused(self) -> None:
        self.assertIn("a store made from a folder", self.sh("causalcheck fuzz memory --upgrade-from old", 3))
        self.assertIn("--upgrade-from", self.sh(f"causalcheck fuzz {shlex.quote('exec:' + engine())} --faults upgrade", 3))


class Expiry(DiskTest):
    def backend(self, bug: str) -> str:
        self.needs(shutil.which("node"), "node")
        return f"node {SOURCE}/tests/folder/expiring_store.js {bug}"

    def test_a_recovery_has_to_keep_each_time_to_live(self) -> None:
        for bug, fault in ("forgets", "crash"), ("shortens", "power-loss"), ("forgets", "io-error"):
            with self.subTest(f"{bug} {fault}"):
                result = self.campaign(self.backend(bug), f"--faults {fault} --seed 1 --runs 200 --topics 4 --events 20", 1)
                self.sh(f"causalcheck replay {self.artifact(result)} --times 1", 1)

    def test_crash_images_show_a_time_to_live(self) -> None:
        for bug in "unsaved", "halves":
            with self.subTest(bug):
                result = self.campaign(self.backend(bug), "--faults crash --kind crash-images --seed 1 --runs 10", 1)
                self.sh(f"causalcheck replay {self.artifact(result)} --times 1", 1)

    def test_no_restart_turns_the_clock_back(self) -> None:
        runs = 200 if IS_LONG else 12
        self.campaign(self.backend("none"), f"--faults crash,power-loss,io-error --seed 1 --runs {runs} --topics 4 --events 20", 0)


class WholeLife(DiskTest):
    def test_a_crash_in_the_first_open(self) -> None:
        result = self.campaign(engine("half-created"), "--faults crash --kind crash-images --seed 1 --runs 10 --events 5", 1)
        self.assertIn("killed in the first open, before write of format", self.told(result))
        self.sh(f"causalcheck replay {self.artifact(result)} --times 1", 1)

    def test_a_known_failure_in_the_first_open_does_not_hide_the_same_error_of_a_store_with_data(self) -> None:
        backend, flags = f"{sys.executable} -S {SOURCE}/tests/folder/magic_store.py", "--faults crash --kind crash-images --seed 1 --events 5"
        found = self.campaign(backend, f"{flags} --runs 10", 1)["violations"][0]
        self.write("known", f"{found['fingerprint']} 2999-01-01 the first open\n")
        self.campaign(backend, f"{flags} --runs 10 --known known", 0)
        self.campaign(f"{backend} rewrites", f"{flags} --runs 100 --known known", 1)

    def test_a_known_failure_to_open_does_not_hide_the_other_images(self) -> None:
        result = self.campaign(engine("half-created"), "--faults crash --kind crash-images --seed 1 --runs 5 --events 10 --keep-going", 1)
        self.assertEqual([violation["runs"] for violation in result["violations"]], [1])

    def test_a_torn_image_is_written_to_after_its_recovery(self) -> None:
        flags = "--faults power-loss --kind crash-images --seed 1 --runs 20 --events 10"
        self.assertIn('"after"', self.told(self.campaign(engine("torn-tail"), flags, 1)))
        self.campaign(engine(), "--faults power-loss --seed 1 --runs 8 --events 30", 0)

    def test_a_run_with_many_keys_ends_with_the_time(self) -> None:
        self.sh(f"causalcheck fuzz {shlex.quote('exec:' + paged())} --kind soak --seed 1 --time 1ms --jobs 1 --json >result || [ $? = 2 ]")
        self.assertEqual(json.loads(self.read("result"))["counts"]["events"], 1)

    def test_an_overwrite_survives_an_undone_extension(self) -> None:
        flags = "--faults power-loss --seed 1 --events 30 --vary keys --runs"
        self.assertGreater(self.campaign(paged(), f"{flags} 4", 0)["faults"]["power-loss"]["images"], 0)
        self.assertIn("shorter than its header says", self.sentence(self.campaign(paged("unsynced-growth"), f"{flags} 200", 1)))

    def test_the_engine_with_the_bugs_of_growing_files_and_many_keys(self) -> None:
        result = self.campaign(engine("unsynced-growth"), "--faults power-loss --kind crash-images --seed 1 --runs 50", 1)
        self.assertIn("shorter than its header says", self.sentence(result))
        self.campaign(engine("small-index"), "--faults crash --kind soak --seed 1 --runs 20", 1)

    def test_a_store_that_names_its_folder_in_its_files_is_not_accused(self) -> None:
        result = self.campaign(paged("stays-in-place"), "--faults crash --seed 1 --events 30 --vary keys --runs 4", 0)
        self.assertGreater(result["faults"]["crash"]["images"], 0)
        # In another folder it refuses every image, which is legal after corruption.
        self.campaign(paged("stays-in-place claims-detection"), "--faults corruption --kind crash-images --seed 1 --events 20 --vary keys --runs 1", 1)

    def test_some_runs_have_hundreds_of_keys(self) -> None:
        self.campaign(paged(), "--seeds 1..6", 0)
        result = self.campaign(paged("small-index"), "--seeds 1..200", 1)
        self.assertGreater(json.loads((self.artifact(result) / "plan.json").read_text())["topics"], 150)

    def test_runs_without_cuts_share_a_process_unless_the_adapter_keeps_data(self) -> None:
        def opens_and_processes(bug: str) -> tuple[int, int]:
            self.write("outside/opens", "")
            self.campaign(paged(bug), "--seed 1 --runs 12 --events 20 --vary none", 0)
            opens = self.read("outside/opens").split()
            return len(opens), len(set(opens))

        opens, processes = opens_and_processes("")
        self.assertLess(processes, opens - 1)
        opens, processes = opens_and_processes("global")
        self.assertGreaterEqual(processes, opens - 1)
