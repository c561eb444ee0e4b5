"""A small S3 on loopback, for the programs that confirm bugs without CausalCheck. It can stop at a chosen PUT."""

import hashlib
import os
import re
import threading
import time
from collections.abc import Callable
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape, unescape

Hooks = dict[str, Callable[[], object]]

# Each function runs once, during the next PUT whose path contains its key. After one of `after_effect`, that PUT gets a 500.
before_effect: Hooks = {}
after_effect: Hooks = {}
objects: dict[str, bytes] = {}
written_at: dict[str, float] = {}
lock = threading.Lock()


def etag(body: bytes) -> str:
    return f'"{hashlib.sha256(body).hexdigest()[:32]}"'


def run_hook(hooks: Hooks, path: str) -> bool:
    part = next((part for part in hooks if part in path), None)
    if part is not None:
        hooks.pop(part)()
    return part is not None


def listing(bucket: str, query: dict[str, str]) -> bytes:
    prefix, rows = query.get("prefix", ""), {}
    for path, body in sorted(objects.items()):
        key = path.removeprefix(bucket)
        if not path.startswith(bucket + prefix) or key <= query.get("start-after", ""):
            continue
        if "delimiter" in query and (end := key.find(query["delimiter"], len(prefix))) >= 0:
            rows[key[:end + 1]] = f"<CommonPrefixes><Prefix>{escape(key[:end + 1])}</Prefix></CommonPrefixes>"
        else:
            date = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(written_at[path]))
            rows[key] = f"<Contents><Key>{escape(key)}</Key><Size>{len(body)}</Size><LastModified>{date}</LastModified><ETag>{etag(body)}</ETag></Contents>"
    return f"<ListBucketResult>{''.join(sorted(rows.values()))}</ListBucketResult>".encode()


class Bucket(BaseHTTPRequestHandler):
    """Reads with ranges, lists, writes with atomic conditions, and deletes."""

    protocol_version = "HTTP/1.1"

    @property
    def name(self) -> str:
        return unquote(urlsplit(self.path).path)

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
        query = dict(parse_qsl(urlsplit(self.path).query))
        if "list-type" in query:
            return self.respond(200, listing(self.name.rstrip("/") + "/", query))
        body = objects.get(self.name)
        if body is None:
            return self.respond(404)
        about = {"etag": etag(body), "last_modified": formatdate(written_at[self.name], usegmt=True)}
        if self.headers.get("if-match", etag(body)) != etag(body):
            self.respond(412)
        elif self.headers["if-none-match"] == etag(body):
            self.respond(304, b"", **about)
        elif self.headers["range"]:
            first, last = self.headers["range"].removeprefix("bytes=").split("-")
            part = range(len(body))[int(first):int(last or len(body)) + 1] if first else range(len(body))[-int(last):]
            self.respond(206, body[part.start:part.stop], content_range=f"bytes {part.start}-{part.stop - 1}/{len(body)}", **about)
        else:
            self.respond(200, body, **about)

    do_HEAD = do_GET

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        run_hook(before_effect, self.name)
        with lock:
            old = etag(objects[self.name]) if self.name in objects else None
            if self.headers.get("if-match", old) != old or (old and self.headers["if-none-match"]):
                return self.respond(412)
            written_at[self.name] = time.time()
            objects[self.name] = body
        if run_hook(after_effect, self.name):
            return self.respond(500, b"<Error><Code>InternalError</Code></Error>")
        self.respond(200, etag=etag(body))

    def do_DELETE(self) -> None:
        objects.pop(self.name, None)
        self.respond(204)

    def do_POST(self) -> None:
        keys = re.findall("<Key>(.*?)</Key>", self.rfile.read(int(self.headers["content-length"])).decode())
        if urlsplit(self.path).query.rstrip("=") != "delete":
            return self.respond(501)
        for key in keys:
            objects.pop(f"{self.name.rstrip('/')}/{unescape(key)}", None)
        self.respond(200, f"<DeleteResult>{''.join(f'<Deleted><Key>{key}</Key></Deleted>' for key in keys)}</DeleteResult>".encode())


def serve() -> str:
    """Starts the server, points the AWS variables of this process at it, and returns its address."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Bucket)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    endpoint = f"http://127.0.0.1:{server.server_port}"
    for variable in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
        del os.environ[variable]
    os.environ.update(AWS_ENDPOINT_URL=endpoint, AWS_ALLOW_HTTP="true", AWS_REGION="us-east-1", AWS_ACCESS_KEY_ID="mock", AWS_SECRET_ACCESS_KEY="mock",
                      AWS_EC2_METADATA_DISABLED="true", AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_CONFIG_FILE=os.devnull)
    return endpoint
