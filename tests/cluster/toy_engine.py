"""A server with a log and a snapshot, for the clients of toy_table.py. TOY names a bug in one of its checkpoints.

It makes a checkpoint in its `recovery`, for `maintain`, when its log is `full`, and at its `exit`.
"""

import json
import os
import select
import signal
import socket
import sys

ip, port, data = sys.argv[1:]
bug = os.environ.get("TOY")
directory = os.open(data, os.O_RDONLY)


def step(name, action):
    try:
        return action()
    except OSError:
        if bug != name:
            os._exit(1)
        return None


def write(file, value):
    text = json.dumps(value).encode() + b"\n"
    if os.write(file, text) < len(text):
        raise OSError("a short write")


def content_of(name):
    with open(f"{data}/{name}", "rb") as file:
        return file.read()


def empty_log():
    os.ftruncate(log, 0)
    os.fsync(log)


def checkpoint(why):
    if is_damaged:
        return
    if bug == f"{why}-empties-log-first":
        empty_log()
    new = os.open(f"{data}/snapshot.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    step(f"{why}-write", lambda: write(new, values))
    step(f"{why}-sync", lambda: os.fsync(new))
    os.close(new)
    os.rename(f"{data}/snapshot.new", f"{data}/snapshot")
    os.fsync(directory)
    empty_log()


def reply_to(key, *value):
    global writes
    if key == "compact":
        return checkpoint("maintain")
    if not value:
        return values[key] if is_damaged else values.get(key)
    step("log-write", lambda: write(log, [key, *value]))
    os.fsync(log)
    values[key] = value[0]
    writes += 1
    return checkpoint("full") if writes % 100 == 0 else None


log = os.open(f"{data}/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
values, is_damaged, writes = {}, False, 0
if os.path.exists(f"{data}/snapshot"):
    try:
        values = json.loads(content_of("snapshot"))
    except ValueError:
        is_damaged = True
values.update(map(json.loads, (step("log-read", lambda: content_of("log")) or b"").split(b"\0")[0].split(b"\n")[:-1]))
checkpoint("recovery")

stop, stopper = socket.socketpair()
stopper.setblocking(False)
signal.set_wakeup_fd(stopper.fileno())
signal.signal(signal.SIGTERM, lambda *_: None)
signal.siginterrupt(signal.SIGTERM, False)
listener = socket.create_server((ip, int(port)))
while stop not in select.select([stop, listener], [], [])[0]:
    with listener.accept()[0] as connection, connection.makefile("rb") as lines:
        try:
            connection.sendall(json.dumps(reply_to(*json.loads(lines.readline()))).encode() + b"\n")
        except (ConnectionError, KeyError, ValueError):
            pass  # the client gets no response
checkpoint("exit")
