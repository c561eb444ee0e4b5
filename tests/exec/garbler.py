"""garbler.py COUNTS STAGE FIRST LAST DAMAGE SEED SCRIPT [ARGUMENT...]: runs an adapter in Python, and damages its responses.

The stage of a response is the `op` of its request, or the type of a Maelstrom message. Those of STAGE with the numbers FIRST to LAST
are damaged. All processes of a campaign count together, in the files COUNTS.STAGE.
"""

import json
import os
import random
import sys
import threading

NUMBERS = [-1, 0, 1, 2, 3, 17, 1000, 0.5, 2**31, 2**32 - 1, 2**53, 2**64, -2**63, 1e308]
VALUES = [*NUMBERS, None, True, False, "", "{}", "\0\ud800", "x" * 5000, [], [[]], [None], {}, {"$bytes": "z"}, {"$": 1}]
# A response with another address is only a missing one, which takes a timeout to notice.
ADDRESSES = {"id", "in_reply_to"}


def places(value, weight=1.0):
    """Each (container, key) in a JSON value, with a weight that keeps long lists from getting all the damage."""
    keys = [key for key in value if key not in ADDRESSES] if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else []
    for key in keys:
        yield (value, key), weight / len(keys)
        yield from places(value[key], 3 * weight / len(keys))


def damaged(line, damage, draw):
    at = draw.randrange(len(line) - 1)
    if damage in ("exit", "cut", "exit-after"):
        os.write(1, {"exit": b"", "cut": line[:at], "exit-after": line}[damage])
        os._exit(draw.choice([0, 2]))
    if damage == "bytes":
        return line[:at] + draw.choice([b"\xff", b"\0", b"\n", b'"', b"[" * 100_000]) + line[at + 1:]
    if damage == "twice":
        return line + line
    response = json.loads(line)
    if damage in ("zero-clock", "zero-ticks"):
        numbers, first = response["api"]["now" if damage == "zero-clock" else "at"], int(damage == "zero-clock")
        numbers[first::2] = [0] * (len(numbers) // 2)
        return json.dumps(response).encode() + b"\n"
    container, key = draw.choices(*zip(*places(response), strict=True))[0]
    old = container[key]
    if damage == "remove":
        del container[key]
    elif damage == "value" and isinstance(old, list):
        container[key] = draw.choice([old * 2, old[::-1], old[:1], []])
    else:
        container[key] = draw.choice(NUMBERS if damage == "value" and isinstance(old, int) else VALUES)
    return json.dumps(response).encode() + b"\n"


def start_adapter(arguments):
    """Returns its input and its output. A fork saves the start of a second interpreter."""
    requests, responses = os.pipe(), os.pipe()
    if os.fork() == 0:
        os.dup2(requests[0], 0)
        os.dup2(responses[1], 1)
        for end in *requests, *responses:
            os.close(end)
        sys.argv = arguments
        with open(arguments[0]) as script:
            exec(script.read(), {"__name__": "__main__"})
        sys.exit()
    os.close(requests[0])
    os.close(responses[1])
    return open(requests[1], "wb"), open(responses[0], "rb")


def main(counts, stage, first, last, damage, seed, *adapter):
    requests, responses = start_adapter(list(adapter))
    ops = {}

    def pass_requests():
        with requests:
            for line in sys.stdin.buffer:
                request = json.loads(line)
                ops[request.get("id")] = request.get("op")
                requests.write(line)
                requests.flush()

    threading.Thread(target=pass_requests, daemon=True).start()
    for line in responses:
        response = json.loads(line)
        now = response["body"]["type"] if "body" in response else ops[response["id"]]
        with open(f"{counts}.{now}", "ab", buffering=0) as counter:
            counter.write(b".")
            is_due = now == stage and int(first) <= counter.tell() <= int(last)
        sys.stdout.buffer.write(damaged(line, damage, random.Random(seed)) if is_due else line)
        sys.stdout.flush()
    os._exit(0)


main(*sys.argv[1:])
