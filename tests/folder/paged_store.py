"""A store in a folder whose one file grows in steps: python3 paged_store.py [BUG...]."""

import json
import os
import sys
import zlib

from causalcheck import serve_folder

BUGS = set(sys.argv[1:])
HEADER = 512
shared: dict[str, str] = {}


class Paged:
    """The first sector states the size of the file. Checksummed lines follow, and then zeros."""

    def __init__(self, folder: str) -> None:
        with open(os.environ["OUTSIDE"] + "/opens", "a") as opens:
            print(os.getpid(), file=opens)
        if "stays-in-place" in BUGS:
            if not os.path.islink(folder + "/place"):
                os.symlink(folder, folder + "/place")
            if os.readlink(folder + "/place") != folder:
                raise OSError("the store was moved")
        self.file = os.open(folder + "/records", os.O_RDWR | os.O_CREAT)
        self.values = shared if "global" in BUGS else {}
        self.has_failed = False
        try:
            self.recover(folder)
        except BaseException:
            self.close()
            raise

    def recover(self, folder: str) -> None:
        content = b""
        while part := os.pread(self.file, 1 << 20, len(content)):
            content += part
        if len(content) < int(content[:16].strip(b"\0") or 0):
            raise ValueError("the file is shorter than its header says")
        self.end = HEADER
        for line in content[HEADER:].split(b"\n")[:-1]:
            if line[:8] != b"%08x" % zlib.crc32(line[8:]):
                break
            self.remember(*json.loads(line[8:]))
            self.end += len(line) + 1
        self.size = max(len(content), HEADER)
        os.ftruncate(self.file, self.size)
        self.write(bytes(self.size - min(self.size, self.end)), self.end)
        os.fsync(self.file)
        directory = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)

    def remember(self, key: str, value: str) -> None:
        if "small-index" not in BUGS or len(self.values) < 150 or key in self.values:
            self.values[key] = value

    def write(self, data: bytes, at: int) -> None:
        if os.pwrite(self.file, data, at) != len(data):
            raise OSError("a short write")

    def append(self, line: bytes) -> None:
        record = b"%08x%s\n" % (zlib.crc32(line), line)
        if self.end + len(record) > self.size:
            self.size = self.end + len(record) + 64
            os.ftruncate(self.file, self.size)
            if "unsynced-growth" not in BUGS:
                os.fsync(self.file)
            self.write(b"%16d" % self.size, 0)
        self.write(record, self.end)
        os.fsync(self.file)
        self.end += len(record)

    def put(self, key: str, value: str) -> None:
        if self.has_failed:
            raise OSError("read-only after a disk error")
        try:
            self.append(json.dumps([key, value]).encode())
        except OSError:
            self.has_failed = True
            for bug, stop in (("exits", lambda: os._exit(3)), ("aborts", os.abort), ("segfaults", lambda: os.kill(os.getpid(), 11))):
                if bug in BUGS:
                    stop()
            raise
        self.remember(key, value)

    def get(self, key: str) -> str | None:
        return self.values.get(key)

    def close(self) -> None:
        os.close(self.file)


serve_folder(Paged, detects_corruption="claims-detection" in BUGS)
