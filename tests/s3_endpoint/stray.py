"""stray.py PORT: sends a byte to that port of 127.0.0.1 in each way there is, and prints the ways that were refused."""

import socket
import sys

ADDRESS = ("127.0.0.1", int(sys.argv[1]))
WAYS = {
    "connect": (socket.SOCK_STREAM, lambda own: own.connect(ADDRESS)),
    "connect-udp": (socket.SOCK_DGRAM, lambda own: (own.connect(ADDRESS), own.send(b"x"))),
    "sendto": (socket.SOCK_DGRAM, lambda own: own.sendto(b"x", ADDRESS)),
    "sendmsg": (socket.SOCK_DGRAM, lambda own: own.sendmsg([b"x"], [], 0, ADDRESS)),
}

for name, (kind, send) in WAYS.items():
    with socket.socket(type=kind) as own:
        try:
            send(own)
        except PermissionError:
            print(name)

# What stays on the machine is allowed.
with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as local:
    local.bind("")
    local.sendto(b"x", local.getsockname())
    local.connect(local.getsockname())
    local.sendmsg([b"x"])
