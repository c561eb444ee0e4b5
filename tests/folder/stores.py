"""Small stores in a folder, each with one way to be durable or to fail: python3 stores.py NAME [OPTION...]."""

import fcntl
import json
import mmap
import os
import pathlib
import signal
import sys
import threading
import zlib

from causalcheck import Rejected, serve_folder

OPTIONS = set(sys.argv[2:])


def write_with_dsync(file: int, pieces: list[bytes], offset: int) -> None:
    """Python from conda-forge lacks os.RWF_DSYNC."""
    import ctypes  # late, since this program starts at every cut

    class Piece(ctypes.Structure):
        _fields_ = (("data", ctypes.c_char_p), ("size", ctypes.c_size_t))

    rwf_dsync = 2
    vector = (Piece * len(pieces))(*((piece, len(piece)) for piece in pieces))
    written = ctypes.CDLL(None).pwritev2(file, vector, len(pieces), ctypes.c_int64(offset), rwf_dsync)
    assert written == sum(map(len, pieces))


def sync(path: pathlib.Path) -> None:
    file = os.open(path, os.O_RDONLY)
    os.fsync(file)
    os.close(file)


class Files:
    """A file for each key, replaced by a rename out of another directory."""

    def __init__(self, folder: str) -> None:
        self.keys = self.staging = pathlib.Path(os.environ["OUTSIDE"] if "outside" in OPTIONS else folder)
        if "nested" in OPTIONS:
            self.keys, self.staging = self.keys / "keys", self.keys / "staging"
            self.keys.mkdir(exist_ok=True)
            self.staging.mkdir(exist_ok=True)
            sync(pathlib.Path(folder))
        if "staged-outside" in OPTIONS:
            self.staging = pathlib.Path(os.environ["OUTSIDE"])

    def put(self, key: str, value: str) -> None:
        new = self.keys / key if "in-place" in OPTIONS else self.staging / "new"
        if "in-place" not in OPTIONS:
            new.unlink(missing_ok=True)  # after a power loss it may be a second name of a key's file
        new.write_bytes(value.encode())
        if "no-file-sync" not in OPTIONS:
            sync(new)
        new.rename(self.keys / key)
        if "no-directory-sync" not in OPTIONS:
            sync(self.keys)
        if "audit-outside" in OPTIONS:
            audit = pathlib.Path(os.environ["OUTSIDE"], "audit")
            audit.touch()
            sync(audit)

    def get(self, key: str) -> bytes | None:
        return (self.keys / key).read_bytes() if (self.keys / key).exists() else None


class Log:
    """One log of checksummed lines."""

    def __init__(self, folder: str) -> None:
        path = pathlib.Path(folder, "log")
        self.file = os.open(path, os.O_RDWR | os.O_CREAT | (os.O_DSYNC if "o-dsync" in OPTIONS else 0))
        self.values: dict[str, str] = {}
        self.size = 0
        for line in path.read_bytes().splitlines(keepends=True):
            if line[:8] != b"%08x" % zlib.crc32(line[8:]) or not line.endswith(b"\n"):
                assert "trusts-tail" not in OPTIONS, "torn record"
                break
            self.values.update(json.loads(line[8:]))
            self.size += len(line)
        os.ftruncate(self.file, self.size)
        self.map = None
        if OPTIONS & {"msync", "mmap"}:
            os.ftruncate(self.file, 16 << 20)
            self.map = mmap.mmap(self.file, 0)
        os.fsync(self.file)
        sync(path.parent)

    def put(self, key: str, value: str) -> None:
        line = json.dumps({key: value}).encode() + b"\n"
        line = b"%08x" % zlib.crc32(line) + line
        if "rwf-dsync" in OPTIONS:
            write_with_dsync(self.file, [line[:9], line[9:]], self.size)
        elif self.map is None:
            os.pwritev(self.file, [line[:9], line[9:]], self.size)
        else:
            self.map[self.size : self.size + len(line)] = line
        if self.map is not None and "msync" in OPTIONS:
            self.map.flush(self.size - self.size % mmap.PAGESIZE, len(line) + self.size % mmap.PAGESIZE)
        if "syncfs" in OPTIONS:
            import ctypes

            ctypes.CDLL(None).syncfs(self.file)
        self.size += len(line)
        self.values[key] = value

    def get(self, key: str) -> str | None:
        return self.values.get(key)


class Links:
    """Each value is the target of a symbolic link, in a directory that only its owner may enter."""

    def __init__(self, folder: str) -> None:
        self.keys = pathlib.Path(folder, "keys")
        self.keys.mkdir(0o710, exist_ok=True)
        sync(self.keys.parent)
        assert self.keys.stat().st_mode & 0o777 == 0o710
        (self.keys / "new").unlink(missing_ok=True)
        if not (self.keys / "outside").is_symlink():
            (self.keys / "outside").symlink_to(os.environ["OUTSIDE"])

    def put(self, key: str, value: str) -> None:
        if len(value) > 1000:
            raise Rejected("too long")
        (self.keys / "new").symlink_to("=" + value)
        (self.keys / "new").rename(self.keys / key)
        sync(self.keys)

    def get(self, key: str) -> str | None:
        return os.readlink(self.keys / key)[1:] if (self.keys / key).is_symlink() else None


class Failing(Files):
    """Fails once it has data."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        print("what a store prints is no answer")
        self.is_reopened = any(self.keys.glob("run-*"))
        self.puts = 0
        if self.is_reopened and "does-not-open" in OPTIONS:
            raise OSError("torn record")

    def put(self, key: str, value: str) -> None:
        self.puts += 1
        if self.puts == 3 and "segfault" in OPTIONS:
            os.kill(os.getpid(), signal.SIGSEGV)
        if self.puts == 3 and "out-of-memory" in OPTIONS:
            os.kill(os.getpid(), signal.SIGKILL)
        if self.puts == 3 and "deadlock" in OPTIONS:
            threading.Event().wait()
        if self.puts == 3 and "slow" in OPTIONS:
            threading.Event().wait(0.5)
        super().put(key, value)

    def get(self, key: str) -> bytes | None:
        if self.is_reopened and "unreadable" in OPTIONS:
            raise OSError("checksum mismatch")
        return super().get(key)


class Locking(Files):
    """Locks its folder, or a fixed one, and may leave the lock to a daemon."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        self.lock = os.open(self.keys / "LOCK", os.O_RDWR | os.O_CREAT)
        fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        if "daemon" in OPTIONS:
            import subprocess

            script = (f"import os, time\nos.write({self.lock}, b'held')\nprint(flush=True)\n"
                      f"while os.fstat({self.lock}).st_nlink: time.sleep(0.1)")
            daemon = subprocess.Popen([sys.executable, "-Sc", script], pass_fds=[self.lock], start_new_session=True,
                                      stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
            assert daemon.stdout is not None
            daemon.stdout.readline()


class Signalled(Locking):
    """Makes file calls under a fast timer before the first put of a run, and exits if one fails."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.siginterrupt(signal.SIGALRM, "restarts-calls" not in OPTIONS)
        self.calls = 0 if any(self.keys.glob("run-*")) else 50 if "restarts-calls" in OPTIONS else 2000

    def put(self, key: str, value: str) -> None:
        signal.setitimer(signal.ITIMER_REAL, 0.0001, 0.0001)
        try:
            while self.calls > 0:
                self.calls -= 1
                os.rename(os.environ["OUTSIDE"], os.environ["OUTSIDE"])
        except OSError:
            os._exit(70)
        signal.setitimer(signal.ITIMER_REAL, 0)
        super().put(key, value)

    def close(self) -> None:
        os.close(self.lock)


class Ticking(Files):
    """Python repeats the write that a signal interrupts."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        signal.signal(signal.SIGALRM, lambda *_: None)
        nowhere = os.open(os.devnull, os.O_WRONLY)
        signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)
        for _ in range(200):
            os.write(nowhere, b".")
        signal.setitimer(signal.ITIMER_REAL, 0)


def boot_id() -> str:
    """Only procfs is believed."""
    import ctypes

    with open("/proc/sys/kernel/random/boot_id") as file:
        about = (ctypes.c_long * 32)()
        assert ctypes.CDLL(None).fstatfs(file.fileno(), about) == 0 and about[0] == 0x9FA0
        return file.read().strip()


def is_new_boot(folder: str) -> bool:
    """Whether the mark of an earlier process is missing. This leaves one."""
    import ctypes

    key = zlib.crc32(folder.encode()) >> 1
    if "semaphore" in OPTIONS:
        create_exclusively = 0o3600
        return bool(ctypes.CDLL(None).semget(key, 1, create_exclusively) >= 0)
    assert boot_id() == boot_id()
    mark = pathlib.Path(f"{os.environ['SEGMENT']}-{key}" if "segment" in OPTIONS else f"{folder}/boot-{boot_id()}")
    is_new = not mark.exists()
    mark.write_text("")
    return is_new


class Rebooting(Files):
    """Until a reboot, it reads from unsynced copies. It also writes to the user's shared memory SEGMENT."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        os.close(os.open(os.environ["SEGMENT"], os.O_RDWR | os.O_CREAT))
        if is_new_boot(folder) and "trusts-copies" not in OPTIONS:
            for copy in self.keys.glob("*.copy"):
                copy.unlink()
        sync(self.keys)

    def put(self, key: str, value: str) -> None:
        super().put(key, value)
        (self.keys / f"{key}.copy").write_bytes(value.encode())

    def get(self, key: str) -> bytes | None:
        return super().get(f"{key}.copy" if (self.keys / f"{key}.copy").exists() else key)


class Buffering:
    """Writes only when it is closed."""

    def __init__(self, folder: str) -> None:
        self.path = pathlib.Path(folder, "all")
        self.values: dict[str, str] = json.loads(self.path.read_text()) if self.path.exists() else {}

    def put(self, key: str, value: str) -> None:
        self.values[key] = value

    def get(self, key: str) -> str | None:
        return self.values.get(key)

    def close(self) -> None:
        self.path.with_name("new").write_text(json.dumps({} if "forgets" in OPTIONS else self.values))
        self.path.with_name("new").rename(self.path)


serve_folder(globals()[sys.argv[1]])
