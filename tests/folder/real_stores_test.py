"""Unmodified SQLite, LevelDB and LMDB give the durability table of docs/reference/stores.md, without root.

With CAUSALCHECK_LONG=1 (scripts/nightly durability) it makes more runs, and compares the speed with disk=loop.
"""

import os
import shutil
import time

from tests.folder.folder_tests import IS_LONG, FolderTest, built

SURVIVE = ["sqlite wal full", "sqlite delete extra", "leveldb yes", "lmdb full", "lmdb map"]
LOSE = ["sqlite wal off", "sqlite wal normal", "sqlite delete off", "sqlite delete full", "leveldb no",
        "lmdb nometasync", "lmdb nosync", "lmdb mapasync"]


class RealStores(FolderTest):
    def drop_root(self) -> None:
        """From here on `causalcheck` and `./real_stores` are run by an unprivileged user."""
        shutil.copy(built("REAL_STORES"), self.folder / "real_stores")
        if os.geteuid() != 0:
            return
        # The build may be in a directory that only root can enter.
        shutil.copy(str(shutil.which("causalcheck")), self.folder / "program")
        self.write("causalcheck", '#!/bin/sh\nexec setpriv --reuid 65534 --regid 65534 --clear-groups ./program "$@"\n')
        self.sh("chmod +x causalcheck; chown -R 65534:65534 .")
        self.env["PATH"] = f"{self.folder}:{self.env['PATH']}"

    def test_the_durability_table(self) -> None:
        self.drop_root()
        for words in SURVIVE + LOSE:
            with self.subTest(words):
                code, runs = (0, 40 if IS_LONG else 4) if words in SURVIVE else (1, 200)
                result = self.fuzz(f"'exec:./real_stores {words}'", "--faults power-loss", code, runs, events=40)
                print(f"{words}: {result['verdict']}, {self.cuts(result)} cuts", flush=True)

    def test_it_is_compared_with_a_loop_disk(self) -> None:
        if not IS_LONG or os.geteuid() != 0:
            self.skipTest("a benchmark that needs root; scripts/nightly durability runs it")
        rates = []
        for backend in ("'leveldb?keeps=latest&sync=yes&disk=loop'", f"'exec:{built('REAL_STORES')} leveldb yes'"):
            began = time.monotonic()
            cuts = self.cuts(self.fuzz(backend, "--faults power-loss --vary none", 0, runs=30, events=40))
            rates.append(cuts / (time.monotonic() - began))
        print(f"cuts a second: disk=loop {rates[0]:.1f}, folder {rates[1]:.1f}, {rates[1] / rates[0]:.1f} times", flush=True)
