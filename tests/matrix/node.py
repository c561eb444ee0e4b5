"""node.py IP FOLDER: a node of the matrix's cluster. It keeps the newest copy of a store's state that it is sent, and responds with it."""

import contextlib
import os
import socket
import sys

ADDRESS, FOLDER = sys.argv[1:]


def version_of(line):
    return int(line.split(b" ", 1)[0])


def save(line):
    with open(f"{FOLDER}/new", "wb") as file:
        file.write(line)
        file.flush()
        os.fsync(file)
    os.rename(f"{FOLDER}/new", f"{FOLDER}/state")
    os.fsync(folder)


folder, state = os.open(FOLDER, os.O_RDONLY), b"0 [[], {}]\n"
with contextlib.suppress(FileNotFoundError), open(f"{FOLDER}/state", "rb") as saved:
    state = saved.read()
server = socket.create_server((ADDRESS, 7411))
while True:
    with contextlib.suppress(OSError), server.accept()[0] as link:
        link.settimeout(1)
        line = link.makefile("rb").readline()
        if line.endswith(b"\n") and version_of(line) > version_of(state):
            save(line)
            state = line
        link.sendall(state)
