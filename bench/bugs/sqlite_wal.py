"""Shows without CausalCheck that SQLite loses a committed row after two I/O errors. strace injects the errors."""

import os
import sqlite3
import subprocess
import sys
import tempfile

COMMIT_AND_DIE = """
db.executescript('PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; CREATE TABLE t(v);'
                 'PRAGMA wal_checkpoint; INSERT INTO t VALUES(1)')
os._exit(0)
"""
READ_AND_CLOSE = """
with contextlib.suppress(sqlite3.OperationalError):
    db.execute('SELECT * FROM t')
db.close()
"""
FTRUNCATE_FAILS = "--inject=ftruncate:error=EIO:when=1"
NEXT_OPEN_FAILS = "--inject=openat:error=EIO:when=2"


def python_on(file: str, code: str) -> list[str]:
    return [sys.executable, "-c", f"import contextlib, os, sqlite3\ndb = sqlite3.connect({file!r})\n{code}"]


def rows_after(*errors: str) -> int:
    with tempfile.TemporaryDirectory() as folder:
        file = os.path.realpath(f"{folder}/db")
        subprocess.run(python_on(file, COMMIT_AND_DIE), check=True)
        strace = ["strace", "-o", os.devnull, "-P", f"{file}-shm", *errors]
        subprocess.run([*strace, *python_on(file, READ_AND_CLOSE)], check=True)
        return len(sqlite3.connect(file).execute("SELECT * FROM t").fetchall())


print(f"SQLite {sqlite3.sqlite_version}, rows left of 1 committed:")
print("  no error:", rows_after())
print("  ftruncate of the -shm file fails:", rows_after(FTRUNCATE_FAILS))
print("  and then its open fails too:", rows_after(FTRUNCATE_FAILS, NEXT_OPEN_FAILS))
