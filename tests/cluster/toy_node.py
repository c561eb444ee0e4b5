"""A server for cluster files: a map in a log file, which is not replicated. TOY names a bug.

With GAPS it sends numbered datagrams to its peers, and notes in that file from whom it missed some.
"""

import contextlib
import ctypes
import itertools
import json
import os
import re
import signal
import socket
import socketserver
import sys
import threading
import time

name, ip, port, data, *peers = sys.argv[1:]
bug, path = os.environ.get("TOY"), data + "/log"
after_restart, started = bug if os.path.exists(path) else None, time.monotonic()
if after_restart == "stale-lock" or os.path.exists(data + "/missed"):
    sys.exit("the folder is locked")
if bug == "needs-aio" and ctypes.CDLL(None).syscall({"x86_64": 206}.get(os.uname().machine, 0), 1, ctypes.byref(ctypes.c_long())) < 0:
    sys.exit("no asynchronous I/O")
if after_restart == "never-listens":
    threading.Event().wait()
log = open(path, "a+")
directory = os.open(data, os.O_RDONLY)
os.fsync(directory)
log.seek(0)
lines = [line for line in log if line.endswith("]\n") and "\0" not in line]
values = dict(json.loads(line[line.rindex('["key-'):]) for line in lines if '["key-' in line)
lock, writes = threading.Lock(), itertools.count()
written_at: dict[str, float] = {}
request: list[str] = []
if bug == "empties-log":
    log.truncate(0)
stored = set(values)
if os.environ.get("VERSION") == "forgets":
    values.clear()


def append(key: str, value: str | None) -> None:
    line = ("\n" + json.dumps([key, value]) + "\n").encode()
    try:
        if os.write(log.fileno(), line) < len(line):
            raise OSError("a short write")
        if bug != "no-fsync":
            os.fsync(log.fileno())
    except OSError:
        if bug != "ignores-errors":
            os._exit(1)


def compact() -> None:
    target = path if bug == "compacts-in-place" else path + ".new"
    new = os.open(target, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND)
    os.write(new, "".join(json.dumps(row) + "\n" for row in values.items()).encode())
    os.fsync(new)
    if bug == "removes-log-first":
        os.unlink(path)
    os.rename(target, path)
    os.dup2(new, log.fileno())
    os.close(new)
    os.fsync(directory)


def compact_and_exit(*_: object) -> None:
    with lock:
        for key in values:
            append(key, None)
        os._exit(0)


class Handler(socketserver.StreamRequestHandler):
    def reply_early(self) -> None:
        with contextlib.suppress(OSError):  # the usual reply has come first, and closed the connection
            self.request.sendall(b"null\n")

    def handle(self) -> None:
        line = self.rfile.readline().decode(errors="replace")
        if not line.endswith("\n"):
            if bug != "keeps-partial-upload" or not re.fullmatch(r'\["[^"]*", "\w*', line):
                return
            line += '"]'
        key, *value = json.loads(line)
        if after_restart == "exits-later":
            time.sleep(1)  # a client may reach the port before CausalCheck has seen that it is open
            os._exit(int(os.environ["CODE"]))
        is_loading = after_restart == "loads" and time.monotonic() < started + 0.5
        if is_loading or after_restart == "refuses" or (after_restart == "read-only" and value):
            return
        if "ACCESS_LOG" in os.environ:
            with open(os.environ["ACCESS_LOG"], "a") as access:
                print(key, file=access)
        if bug == "shares-request":
            request[:] = key, *value
            time.sleep(0.002)
            key, *value = request
        if bug == "slow-writes" and value:
            time.sleep(0.02)
        with lock:
            if key == "compact":
                compact()
            if bug == "locks-after-a-miss" and not value and key in stored - set(values):
                open(data + "/missed", "w").close()
            if value and bug == "replies-when-slow":
                threading.Timer(0.015, self.reply_early).start()
            if value and bug == "trusts-clock":
                value = value if time.time() >= written_at.get(key, 0) else []
                written_at[key] = max(time.time(), written_at.get(key, 0))
            if value and (bug != "fills-up" or next(writes) < 1000):
                append(key, value[0])
                values[key] = value[0]
            self.wfile.write(json.dumps(values if key == "all" else values.get(key)).encode() + b"\n")


def send_beats(beats: socket.socket) -> None:
    for number in itertools.count():
        for peer in peers:
            beats.sendto(f"{name} {number}".encode(), (peer, int(port)))
        time.sleep(0.02)


def note_gaps(beats: socket.socket) -> None:
    last: dict[str, int] = {}
    while True:
        sender, number = beats.recv(100).decode().split()
        if sender not in last:
            with open("heard", "a") as heard:
                print(f"{sender}>{name}", file=heard)
        if int(number) > last.get(sender, int(number)) + 1:
            with open(os.environ["GAPS"], "a") as gaps:
                print(f"{sender}>{name}", file=gaps)
        last[sender] = int(number)


if "GAPS" in os.environ:
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind((ip, int(port)))
    for work in (send_beats, note_gaps):
        threading.Thread(target=work, args=(udp,), daemon=True).start()
if bug in ("compacts-at-exit", "ignores-sigterm"):
    signal.signal(signal.SIGTERM, compact_and_exit if bug == "compacts-at-exit" else signal.SIG_IGN)
print(f"{name} runs as user {os.getuid()}", flush=True)
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer((ip, int(port)), Handler).serve_forever()
