"""A small S3 on loopback with one bucket. It checks signatures, and can use TLS and throttle."""

import hashlib
import hmac
import http.server
import re
import ssl
import threading
import time
import urllib.parse
from typing import Any

BUCKET = "team"
KEYS = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "hunter2"}
Answer = tuple[int, bytes, dict[str, str]]


def error(status: int, code: str, **headers: str) -> Answer:
    return status, f"<Error><Code>{code}</Code></Error>".encode(), headers


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "MockServer"

    def log_message(self, *_: Any) -> None:
        pass

    def do_GET(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            return
        with self.server.lock:
            status, content, headers = self.server.answer(self, body)
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(content))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_PUT = do_POST = do_DELETE = do_GET


class MockServer(http.server.ThreadingHTTPServer):
    """Serves from its construction until `stop`, one request at a time."""

    request_queue_size = 128

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: Any) -> None:
        """Clients hang up under faults, and when they refuse a certificate."""

    def answer(self, request: Handler, body: bytes) -> Answer:
        raise NotImplementedError


def is_signed(request: Handler, body: bytes) -> bool:
    parts = re.search(r"Credential=\w+/(.+),SignedHeaders=(.+),Signature=(.+)", request.headers.get("Authorization", ""))
    if not parts:
        return False
    scope, names, signature = parts.groups()
    path, _, query = request.path.partition("?")
    query = "&".join(sorted(one if "=" in one else one + "=" for one in query.split("&") if one))
    headers = "".join(f"{name}:{request.headers[name]}\n" for name in names.split(";"))
    canonical = "\n".join([request.command, path, query, headers, names, hashlib.sha256(body).hexdigest()])
    text = f"AWS4-HMAC-SHA256\n{request.headers['X-Amz-Date']}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    key = b"AWS4" + KEYS["AWS_SECRET_ACCESS_KEY"].encode()
    for part in [*scope.split("/"), text]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex() == signature


class MockS3(MockServer):
    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.objects: dict[str, bytes] = {}
        self.styles: set[str] = set()
        self.requests = 0
        self.throttle = error(429, "TooManyRequests")
        self.throttles_every = 0
        self.applies_throttled = False
        self.throttled: list[tuple[str, str, bytes, float]] = []
        self.served: list[tuple[str, str, bytes, float]] = []
        self.loses_writes = False
        super().__init__(tls)

    def answer(self, request: Handler, body: bytes) -> Answer:
        if not is_signed(request, body):
            return error(403, "SignatureDoesNotMatch")
        self.requests += 1
        seen = (request.command, request.path, body, time.monotonic())
        if self.throttles_every and self.requests % self.throttles_every == 1:
            self.throttled.append(seen)
            if self.applies_throttled:
                self.apply(request, body)
            return self.throttle
        self.served.append(seen)
        return self.apply(request, body)

    def apply(self, request: Handler, body: bytes) -> Answer:
        url = urllib.parse.urlsplit(request.path)
        key = urllib.parse.unquote(url.path[1:])
        is_virtual = request.headers["Host"].startswith(BUCKET + ".")
        self.styles.add("virtual" if is_virtual else "path")
        if not is_virtual:
            bucket, _, key = key.partition("/")
            if bucket != BUCKET:
                return error(404, "NoSuchBucket")
        if not key:
            if url.query == "versioning":
                return 200, b"<VersioningConfiguration/>", {}
            prefix = urllib.parse.parse_qs(url.query).get("prefix", [""])[0]
            found = "".join(f"<Contents><Key>{one}</Key></Contents>" for one in self.objects if one.startswith(prefix))
            return 200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{found}</ListBucketResult>".encode(), {}
        if request.command == "DELETE":
            self.objects.pop(key, None)
            return 204, b"", {}
        if request.command == "GET":
            return (200, self.objects[key], {"ETag": self.tag(key)}) if key in self.objects else error(404, "NoSuchKey")
        is_taken = "If-None-Match" in request.headers and key in self.objects and not self.loses_writes
        if is_taken or request.headers.get("If-Match", self.tag(key)) != self.tag(key):
            return error(412, "PreconditionFailed")
        self.objects[key] = body
        return 200, b"", {"ETag": self.tag(key)}

    def tag(self, key: str) -> str:
        return f'"{hashlib.sha256(self.objects[key]).hexdigest()}"' if key in self.objects else ""
