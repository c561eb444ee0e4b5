"""A node for Maelstrom's registers and sets. Node n0 serves lin-kv, and sets spread by gossip. The argument plants a bug."""

import json
import os
import select
import sys
import time

BUG = sys.argv[1] if len(sys.argv) > 1 else ""
DISK = os.open(os.environ["CAUSALCHECK_FOLDER"] + "/elements", os.O_RDWR | os.O_CREAT | os.O_APPEND)
elements = set() if BUG == "forgets" else {int(word) for word in os.read(DISK, 1 << 20).split()}
me, peers, registers, proxied, written = "", [], {}, [], set()


def send(dest, body, src=None):
    print(json.dumps({"src": src or me, "dest": dest, "body": body}), flush=True)


def reply(request, **body):
    send(request["src"], {"type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"], **body})


def add(new):
    os.write(DISK, "".join(f"{element}\n" for element in set(new) - elements).encode())
    elements.update(new)


def gossip():
    for peer in peers:
        send(peer, {"type": "gossip", "elements": sorted(elements)})


def serve_register(request):
    body = request["body"]
    kind, key = body["type"], body["key"]
    if BUG == "service":
        proxied.append(request)
        send("lin-kv", body | {"msg_id": len(proxied) - 1})
    elif me != "n0" and not (BUG == "reads-locally" and kind == "read"):
        send("n0", body, src=request["src"])
    elif kind != "write" and (key not in registers or (BUG == "zero-value" and not registers[key]) or (BUG == "zero-key" and not key)):
        reply(request, type="error", code=20)
    elif kind == "read":
        reply(request, value=registers[key])
    elif kind == "cas" and registers[key] != body["from"]:
        reply(request, type="error", code=22)
    else:
        registers[key] = body["value" if kind == "write" else "to"]
        # A write that reports an error and takes effect is legal only with an indefinite code.
        code = {"definite-error": 11, "indefinite-error": 1000}.get(BUG) if kind == "write" and body["value"] % 3 == 0 else None
        if BUG == "indefinite-error" and registers[key] in written:
            code = None  # in the control, a write that never succeeds would break availability
        written.add(registers[key])
        reply(request, **({"type": "error", "code": code} if code else {}))


def handle(request):
    global me, peers
    body = request["body"]
    if request["src"] == "lin-kv":
        reply(proxied[body.pop("in_reply_to")], **body)
    elif body["type"] == "init":
        me, peers = body["node_id"], [node for node in body["node_ids"] if node != body["node_id"]]
        reply(request)
    elif me == "n1" and BUG.startswith("prints:"):
        print(BUG.removeprefix("prints:").replace("ID", str(body.get("msg_id"))).replace("CLIENT", request["src"]), flush=True)
    elif me == "n1" and BUG == "exits":
        sys.exit("out of luck")
    elif body["type"] == "topology":
        peers = body["topology"][me]
        assert not BUG.startswith("n1:") or body["topology"]["n1"] == BUG[3:].split(",")
        reply(request)
    elif body["type"] == "gossip":
        add(body["elements"])
    elif "key" in body:
        serve_register(request)
    elif body["type"] == "read":
        reply(request, value=sorted(elements) * 2, messages=sorted(elements) or None)  # Maelstrom accepts both
    else:
        element = body["element" if body["type"] == "add" else "message"]
        add([element] if element or BUG != "zero-value" else [])
        gossip()
        reply(request)


pending, gossiped = b"", 0.0
while True:
    if select.select([0], [], [], 0.1)[0]:
        chunk = os.read(0, 1 << 16)
        if not chunk:
            break
        *lines, pending = (pending + chunk).split(b"\n")
        for line in lines:
            handle(json.loads(line))
    if elements and BUG != "sends-once" and time.monotonic() > gossiped + 0.1:
        gossiped = time.monotonic()
        gossip()
