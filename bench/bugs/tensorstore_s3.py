"""Shows without CausalCheck how two writers of TensorStore's OCDBT lose a write, over a small S3 on loopback.

It prints a line for each case. Version 0.1.65 fails all three, and 0.1.82 only the last.
"""

import hashlib
import os
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import tensorstore  # type: ignore[import]

objects: dict[str, bytes] = {}
lock = threading.Lock()
# Each function runs once, during the next PUT of a manifest. After one of the second list, that PUT gets a 500.
before_effect: list[Callable[[], object]] = []
after_effect: list[Callable[[], object]] = []


def etag(body: bytes) -> str:
    return f'"{hashlib.sha256(body).hexdigest()[:32]}"'


class Bucket(BaseHTTPRequestHandler):
    """GET, HEAD and PUT, with ranges and atomic conditions."""

    protocol_version = "HTTP/1.1"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def respond(self, status: int, body: bytes = b"", **headers: str) -> None:
        self.send_response(status)
        for name, value in {**headers, "content_length": str(len(body))}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self) -> None:
        body = objects.get(self.path)
        if body is None:
            self.respond(404)
        elif self.headers.get("if-match", etag(body)) != etag(body):
            self.respond(412)
        elif self.headers["if-none-match"] == etag(body):
            self.respond(304, etag=etag(body))
        elif self.headers["range"]:
            first, last = map(int, self.headers["range"].removeprefix("bytes=").split("-"))
            self.respond(206, body[first:last + 1], etag=etag(body), content_range=f"bytes {first}-{last}/{len(body)}")
        else:
            self.respond(200, body, etag=etag(body))

    do_HEAD = do_GET

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        is_manifest = self.path.endswith("/manifest.ocdbt")
        if is_manifest and before_effect:
            before_effect.pop()()
        with lock:
            old = etag(objects[self.path]) if self.path in objects else None
            if self.headers.get("if-match", old) != old or (old and self.headers["if-none-match"]):
                return self.respond(412)
            objects[self.path] = body
        if is_manifest and after_effect:
            after_effect.pop()()
            return self.respond(500, b"<Error><Code>InternalError</Code></Error>")
        self.respond(200, etag=etag(body))


class Client:
    """A connection that shares no cache with the others."""

    def __init__(self, port: int, bucket: str) -> None:
        base = {"driver": "s3", "bucket": bucket, "endpoint": f"http://127.0.0.1:{port}", "aws_region": "us-east-1"}
        self.store = tensorstore.KvStore.open({"driver": "ocdbt", "base": base}, context=tensorstore.Context()).result()

    def put(self, key: str, value: str) -> None:
        self.store.write(key, value).result()

    def get(self, key: str) -> str | None:
        found = self.store.read(key).result()
        return str(found.value.decode()) if found.state == "value" else None


def creation(port: int) -> None:
    first, second = Client(port, "new"), Client(port, "new")
    before_effect.append(lambda: second.put("b", "2"))
    try:
        first.put("a", "1")
        second.put("b", "3")
        print("two writers create the store: all puts succeed")
    except ValueError as error:
        print(f"two writers create the store: a put FAILS with {str(error)[:51]}")


def race(port: int) -> None:
    first, second = Client(port, "race"), Client(port, "race")
    first.put("a", "1")
    before_effect.append(lambda: second.put("b", "2"))
    first.put("a", "3")
    value = Client(port, "race").get("b")
    print(f"two writers, no fault: the acknowledged put of b is {'kept' if value == '2' else 'LOST'}")


def lost_response(port: int) -> None:
    first, second = Client(port, "retry"), Client(port, "retry")
    seen = []

    def overwrite() -> None:
        seen.append(second.get("a"))
        second.put("a", "3")
        seen.append(second.get("a"))

    first.put("a", "1")
    after_effect.append(overwrite)
    first.put("a", "2")
    seen.append(second.get("a"))
    print(f"a 500 after the effect: one client reads {seen}, so 2 was applied {'TWICE' if seen == ['2', '3', '2'] else 'once'}")


if __name__ == "__main__":
    for variable in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
        del os.environ[variable]
    os.environ.update(AWS_ACCESS_KEY_ID="mock", AWS_SECRET_ACCESS_KEY="mock", AWS_EC2_METADATA_DISABLED="true",
                      AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_CONFIG_FILE=os.devnull)
    server = ThreadingHTTPServer(("127.0.0.1", 0), Bucket)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    creation(server.server_port)
    race(server.server_port)
    lost_response(server.server_port)
