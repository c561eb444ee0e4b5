"""Shows without CausalCheck what docs/results/bugs.md says against engines and pickleshare: python3 engines.py."""

import contextlib
import ctypes
import ctypes.util
import importlib
import os
import pathlib
import re
import resource
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Callable
from ctypes import byref, c_char_p, c_size_t, c_void_p
from typing import Any

VALUE = b"the value that was written"
OPEN_TOKYO_CABINET = """
import ctypes, sys
library = ctypes.CDLL('libtokyocabinet.so.9')
library.tchdbnew.restype, library.tchdberrmsg.restype = ctypes.c_void_p, ctypes.c_char_p
db = ctypes.c_void_p(library.tchdbnew())
writer, create, sync = 2, 4, 64
if not library.tchdbopen(db, sys.argv[1].encode(), writer | create | sync):
    print(library.tchdberrmsg(library.tchdbecode(db)).decode())
library.tchdbclose(db)
"""
USE_ROCKSDB = """
import sys
from ctypes import *
library, error = CDLL('librocksdb.so.7.8'), c_char_p()
def call(name, *arguments, result=c_void_p):
    getattr(library, 'rocksdb_' + name).restype = result
    return result(getattr(library, 'rocksdb_' + name)(*arguments))
options = call('options_create')
for name, value in ('create_if_missing', 1), ('target_file_size_base', 2048), ('max_file_opening_threads', 1), ('compression', 0):
    call('options_set_' + name, options, c_uint64(value))
db = call('open', options, sys.argv[1].encode(), byref(error))
if error.value:
    sys.exit()
for _ in sys.argv[2:]:
    for key in range(40):
        call('put', db, call('writeoptions_create'), b'%02d' % key, c_size_t(2), b'x' * 900, c_size_t(900), byref(error))
    call('compact_range', db, None, c_size_t(0), None, c_size_t(0))
cursor, rows = call('create_iterator', db, call('readoptions_create')), 0
call('iter_seek_to_last', cursor)
while call('iter_valid', cursor, result=c_bool):
    rows += 1
    call('iter_prev', cursor)
call('iter_get_error', cursor, byref(error))
print('' if error.value else rows)
call('iter_destroy', cursor)
call('close', db)
"""
USE_XAPIAN = """
import sys, xapian
db = xapian.WritableDatabase(sys.argv[1], xapian.DB_CREATE_OR_OPEN | xapian.DB_FULL_SYNC)
for value in sys.argv[2:]:
    db.set_metadata('key', value)
    db.commit()
db.close()
"""


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise RuntimeError(otherwise)


def flip_bit_of_value(file: pathlib.Path) -> None:
    content = bytearray(file.read_bytes())
    content[content.rindex(VALUE)] ^= 1
    file.write_bytes(content)


class LevelDb:
    """With default options, and a sync for each write. RocksDB has the same functions."""

    def __init__(self, folder: pathlib.Path, engine: str = "leveldb") -> None:
        self.engine, self.library = engine, ctypes.CDLL(ctypes.util.find_library(engine))
        function = self.function
        for name in ("options_create", "writeoptions_create", "readoptions_create", "open", "get"):
            function(name).restype = c_void_p
        options, self.writing = c_void_p(function("options_create")()), c_void_p(function("writeoptions_create")())
        function("options_set_create_if_missing")(options, 1)
        function("writeoptions_set_sync")(self.writing, 1)
        self.db = c_void_p(self.call("open", options, bytes(folder)))

    def function(self, name: str) -> Any:
        return getattr(self.library, f"{self.engine}_{name}")

    def call(self, name: str, *arguments: object) -> int | None:
        error = c_char_p()
        result: int | None = self.function(name)(*arguments, byref(error))
        if error.value:
            raise OSError(error.value.decode())
        return result

    def put(self, key: bytes) -> None:
        self.call("put", self.db, self.writing, key, c_size_t(len(key)), VALUE, c_size_t(len(VALUE)))

    def get(self, key: bytes) -> bytes | None:
        size = c_size_t()
        found = self.call("get", self.db, c_void_p(self.function("readoptions_create")()), key, c_size_t(len(key)), byref(size))
        return ctypes.string_at(found, size.value) if found else None

    def close(self) -> None:
        self.function("close")(self.db)


class LmdbValue(ctypes.Structure):
    _fields_ = (("size", c_size_t), ("data", c_void_p))


def use_lmdb(folder: pathlib.Path, puts: bool) -> bytes:
    """Reads one key, after writing it if `puts`."""
    library = ctypes.CDLL(ctypes.util.find_library("lmdb"))
    library.mdb_strerror.restype = c_char_p

    def call(name: str, *arguments: object) -> None:
        if code := getattr(library, "mdb_" + name)(*arguments):
            raise OSError(library.mdb_strerror(code).decode())

    environment, transaction, table = c_void_p(), c_void_p(), ctypes.c_uint()
    key, value = (LmdbValue(len(text), ctypes.cast(c_char_p(text), c_void_p)) for text in (b"key", VALUE))
    call("env_create", byref(environment))
    call("env_open", environment, bytes(folder), 0, 0o600)
    call("txn_begin", environment, None, 0, byref(transaction))
    call("dbi_open", transaction, None, 0, byref(table))
    call("put" if puts else "get", transaction, table, byref(key), byref(value), 0)
    found = ctypes.string_at(value.data, value.size)
    call("txn_commit", transaction)
    library.mdb_env_close(environment)
    return found


def sqlite_with_a_flipped_bit(folder: pathlib.Path) -> object:
    with contextlib.closing(sqlite3.connect(folder / "db")) as db, db:
        db.execute("CREATE TABLE t(v)")
        db.execute("INSERT INTO t VALUES(?)", (VALUE,))
    flip_bit_of_value(folder / "db")
    return sqlite3.connect(folder / "db").execute("SELECT v FROM t").fetchone()[0]


def leveldb_with_a_flipped_bit(folder: pathlib.Path) -> object:
    db = LevelDb(folder)
    db.put(b"key")
    db.close()
    LevelDb(folder).close()  # which turns the log into a table
    flip_bit_of_value(next(folder.glob("*.ldb")))
    return LevelDb(folder).get(b"key")


def leveldb_with_a_put_after_a_full_disk(folder: pathlib.Path) -> object:
    db = LevelDb(folder)
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (20, limits[1]))
    with contextlib.suppress(OSError):
        db.put(b"cut short")
    resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    db.put(b"acknowledged")
    db.close()
    return LevelDb(folder).get(b"acknowledged")


def open_after_a_torn_manifest(folder: pathlib.Path, engine: str) -> object:
    db = LevelDb(folder, engine)
    db.put(b"key")
    db.close()
    manifest = next(folder.glob("MANIFEST-*"))
    content = manifest.read_bytes()
    header_bytes = 7
    first_record = content[:header_bytes + int.from_bytes(content[4:6], "little")]
    sector_bytes = 512
    while not header_bytes < (room := -len(content) % sector_bytes) < len(first_record):
        content += first_record  # which changes nothing
    manifest.write_bytes(content + first_record[:room].ljust(len(first_record), b"\0"))  # its second sector did not reach the disk
    return LevelDb(folder, engine).get(b"key")


def leveldb_with_a_manifest_that_ends_in_zeros(folder: pathlib.Path) -> object:
    return open_after_a_torn_manifest(folder, "leveldb")


def rocksdb_with_a_failed_read_in_a_reverse_scan(folder: pathlib.Path) -> object:
    use = [sys.executable, "-c", USE_ROCKSDB, str(folder)]
    require(subprocess.check_output([*use, "write", "again"], text=True).strip() == "40", "it fails without an error")
    table = sorted(folder.resolve().glob("*.sst"))[-2]
    for read in range(1, 9):
        strace = ["strace", "-f", "-o", os.devnull, "-P", str(table), f"--inject=pread64:error=EIO:when={read}"]
        if (rows := subprocess.check_output([*strace, *use], text=True).strip()) not in ("", "40"):
            return f"{rows} of 40 rows, and no error"
    raise RuntimeError("each scan was whole, or reported the error")


def rocksdb_with_a_manifest_that_ends_in_zeros(folder: pathlib.Path) -> object:
    return open_after_a_torn_manifest(folder, "rocksdb")


def lmdb_with_a_flipped_bit(folder: pathlib.Path) -> object:
    use_lmdb(folder, puts=True)
    flip_bit_of_value(folder / "data.mdb")
    return use_lmdb(folder, puts=False)


def lmdb_with_a_truncated_file(folder: pathlib.Path) -> object:
    use_lmdb(folder, puts=True)
    os.truncate(folder / "data.mdb", 2 * os.sysconf("SC_PAGESIZE"))
    return use_lmdb(folder, puts=False)


def lmdb_with_half_of_its_first_write(folder: pathlib.Path) -> object:
    use_lmdb(folder, puts=True)
    os.truncate(folder / "data.mdb", os.sysconf("SC_PAGESIZE"))
    return use_lmdb(folder, puts=True)


def tdb_with_a_part_of_its_first_write(folder: pathlib.Path) -> object:
    library = ctypes.CDLL("libtdb.so.1", use_errno=True)
    library.tdb_open.restype = c_void_p

    def open_and_close() -> None:
        if not (db := library.tdb_open(bytes(folder / "db"), 0, 0, os.O_RDWR | os.O_CREAT, 0o600)):
            raise OSError(f"tdb_open: {os.strerror(ctypes.get_errno())}")
        library.tdb_close(c_void_p(db))

    open_and_close()
    os.truncate(folder / "db", 512)  # only the first sector reached the disk
    open_and_close()
    return "an empty database"


def tokyo_cabinet_with_a_kill_in_its_first_open(folder: pathlib.Path) -> object:
    def error_of_open(file: pathlib.Path) -> str:
        return subprocess.check_output([sys.executable, "-c", OPEN_TOKYO_CABINET, file], text=True).strip()

    require(not error_of_open(folder / "intact") and not error_of_open(folder / "intact"), "it fails without a kill")
    file = folder.resolve() / "db"
    strace = ["strace", "-o", os.devnull, "-P", str(file), "--inject=write:signal=KILL:when=2"]
    first = subprocess.run([*strace, sys.executable, "-c", OPEN_TOKYO_CABINET, file], check=False)
    require(first.returncode == -signal.SIGKILL, "the first open was not killed")
    require(error := error_of_open(file), "it opens")
    raise OSError(error)


def use_xapian_and_lose_power(db: pathlib.Path, *values: str) -> None:
    """Commits each value and closes. Then undoes the last rename, if strace shows that no sync followed it."""
    version, trace = db / "iamglass", db.with_name("trace")
    replaced = version.read_bytes() if version.exists() else None
    strace = ["strace", "-f", "-o", str(trace), "--trace=/^rename|sync"]
    subprocess.run([*strace, sys.executable, "-c", USE_XAPIAN, db, *values], check=True)
    last_call = re.findall(r"\w+\(.*", trace.read_text())[-1]
    require(re.match(r'rename.*/v\.tmp", .*/iamglass"', last_call), f"the last call is {last_call}")
    version.rename(db / "v.tmp")
    if replaced is not None:
        version.write_bytes(replaced)


def xapian_with_a_power_loss_after_a_commit(folder: pathlib.Path) -> object:
    xapian = importlib.import_module("xapian")  # it has no type stubs
    subprocess.run([sys.executable, "-c", USE_XAPIAN, folder / "db", "old"], check=True)
    use_xapian_and_lose_power(folder / "db", "new")
    found = xapian.WritableDatabase(str(folder / "db"), xapian.DB_CREATE_OR_OPEN).get_metadata("key")
    require(found == b"old", f"it reads {found}")
    return f"{found} after committing b'new'"


def xapian_with_a_power_loss_after_its_first_open(folder: pathlib.Path) -> object:
    xapian = importlib.import_module("xapian")
    use_xapian_and_lose_power(folder / "db")
    try:
        xapian.WritableDatabase(str(folder / "db"), xapian.DB_CREATE_OR_OPEN)
    except xapian.DatabaseError as error:
        raise OSError(str(error)) from error
    raise RuntimeError("it opens")


def pickleshare_with_a_backslash_in_a_key(folder: pathlib.Path) -> object:
    db = importlib.import_module("pickleshare").PickleShareDB(folder)  # it has no type stubs
    db["a\\b"] = VALUE
    require(db.keys() == ["a/b"] and "a/b" not in db, f"it lists {db.keys()}")
    return f"the keys {db.keys()} after writing a\\b"


def show(case: Callable[[pathlib.Path], object]) -> bool:
    """In a child process, since the engine may crash. False if the case raises anything but the engine's OSError."""
    print(case.__name__.replace("_", " "), end=": ", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        if (child := os.fork()) == 0:
            try:
                print("read", case(pathlib.Path(folder)), flush=True)
            except OSError as error:
                print(error, flush=True)
            except Exception as error:
                print("not reproduced:", error, flush=True)
                os._exit(1)
            os._exit(0)
        if os.WIFSIGNALED(status := os.waitpid(child, 0)[1]):
            print("ended by", signal.Signals(os.WTERMSIG(status)).name)
    return os.waitstatus_to_exitcode(status) != 1


if not shutil.which("strace"):
    sys.exit("This needs strace.")
shown = [show(one) for one in (
    sqlite_with_a_flipped_bit, leveldb_with_a_flipped_bit, leveldb_with_a_put_after_a_full_disk,
    leveldb_with_a_manifest_that_ends_in_zeros, rocksdb_with_a_manifest_that_ends_in_zeros, rocksdb_with_a_failed_read_in_a_reverse_scan,
    lmdb_with_a_flipped_bit, lmdb_with_a_truncated_file, lmdb_with_half_of_its_first_write,
    tdb_with_a_part_of_its_first_write, tokyo_cabinet_with_a_kill_in_its_first_open, xapian_with_a_power_loss_after_a_commit,
    xapian_with_a_power_loss_after_its_first_open, pickleshare_with_a_backslash_in_a_key)]
sys.exit(0 if all(shown) else 1)
