"""The simulated S3 of both libraries answers as the real servers do that the adapter s3 starts."""

import http.client
import json
import re
import socket
from typing import Any
from urllib.parse import quote

from tests.program import SOURCE, free_port
from tests.simulation.simulation_case import SimulationCase

NPM = SOURCE / "adapters/support/servers/npm"
ONE, TWO = '"f97c5d29941bfb1b2fdab0874906ab82"', '"b8a9f715dbb64fd5c56e7783c6820a61"'  # MD5 of "one" and "two"

# Method, path, headers, body. TOKEN stands for the last continuation token, UPLOAD for the id of the last upload, and
# TAG1 for the ETag of the first part that was sent.
Request = tuple[str, str, dict[str, str], str]
CONDITIONS: list[Request] = [
    ("GET", "/k", {}, ""),
    ("PUT", "/k", {"if-none-match": "*"}, "one"),
    ("PUT", "/k", {"if-none-match": "*"}, "two"),
    ("PUT", "/k", {"if-match": TWO}, "two"),
    ("GET", "/k", {}, ""),
    ("PUT", "/k", {"if-match": ONE}, "two"),
    ("PUT", "/k", {"if-match": ONE}, "three"),
    ("PUT", "/k", {}, "one"),
    ("PUT", "/k", {"if-match": ONE}, ""),
    ("GET", "/k", {}, ""),
    ("DELETE", "/k", {}, ""),
    ("DELETE", "/k", {}, ""),
    ("PUT", "/k", {"if-none-match": "*"}, "two"),
    ("GET", "?list-type=2", {}, ""),
]
READS_AND_LISTINGS: list[Request] = [
    *(("PUT", f"/{key}", {"x-amz-meta-owner": "A"}, "one") for key in ("b/2", "a", "b/1", "c%20%26%C3%A9", "b/3", "d/1")),
    ("GET", "/a", {"if-none-match": ONE}, ""),
    ("GET", "/a", {"if-none-match": TWO}, ""),
    ("HEAD", "/a", {}, ""),
    ("HEAD", "/none", {}, ""),
    ("GET", "/a", {"range": "bytes=1-7"}, ""),
    ("GET", "/c%20%26%C3%A9", {}, ""),
    ("GET", "?list-type=2&delimiter=/", {}, ""),
    ("GET", "?list-type=2&prefix=b/&start-after=b/1", {}, ""),
    ("GET", "?list-type=2&prefix=b/&max-keys=2", {}, ""),
    ("GET", "?list-type=2&prefix=b/&max-keys=2&continuation-token=TOKEN", {}, ""),
    ("GET", "?prefix=b/&marker=b/2", {}, ""),
    ("PUT", "/copy", {"x-amz-copy-source": "/bucket/a"}, ""),
    ("GET", "/copy", {}, ""),
    ("POST", "?delete", {}, "<Delete><Object><Key>a</Key></Object><Object><Key>b/1</Key></Object></Delete>"),
    ("GET", "/a", {}, ""),
    ("GET", "?list-type=2&prefix=b", {}, ""),
]

def completion(*parts: tuple[int, str]) -> Request:
    listed = "".join(f"<Part><PartNumber>{number}</PartNumber><ETag>{tag}</ETag></Part>" for number, tag in parts)
    return "POST", "/m?uploadId=UPLOAD", {}, f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>"


# s3rver ignores the list of parts, and cannot abort.
UPLOADS: list[Request] = [
    ("PUT", "/m", {}, "one"),
    ("POST", "/m?uploads", {"x-amz-meta-owner": "A"}, ""),
    ("PUT", "/m?uploadId=UPLOAD&partNumber=2", {}, "lost"),
    ("PUT", "/m?uploadId=UPLOAD&partNumber=1", {}, "x" * (5 << 20)),
    ("PUT", "/m?uploadId=UPLOAD&partNumber=2", {}, "two"),
    ("GET", "/m", {}, ""),
    completion((1, "TAG2"), (2, "TAG3")),
    ("GET", "/m", {"range": f"bytes={(5 << 20) - 1}-"}, ""),
    ("GET", "?list-type=2&prefix=m", {}, ""),
]
# Neither server has versions. The answers are those that the S3 API reference describes.
VERSIONS: list[tuple[Request, list[Any]]] = [
    (("PUT", "?versioning", {}, "<Status>Enabled</Status>"), [200]),
    (("PUT", "/k", {}, "one"), [200, ONE]),
    (("PUT", "/k", {}, "two"), [200, TWO]),
    (("DELETE", "/k", {}, ""), [204]),
    (("GET", "/k", {}, ""), [404, "Code=NoSuchKey"]),
    (("GET", "/k?versionId=v00000001", {}, ""), [200, ONE, "one"]),
    (("GET", "/k?versionId=v00000003", {}, ""), [405, "Code=MethodNotAllowed"]),
    (("PUT", "/k", {"if-match": TWO}, ""), [404, "Code=NoSuchKey"]),
    (("GET", "?versions&max-keys=2", {}, ""),
     [200, "IsTruncated=true", "Key=k", "Key=k", "VersionId=v00000003", "VersionId=v00000002"]),
    (("GET", "?versions&key-marker=k&version-id-marker=v00000002", {}, ""),
     [200, "IsTruncated=false", "Key=k", "VersionId=v00000001"]),
    (("DELETE", "/k?versionId=v00000003", {}, ""), [204]),
    (("GET", "/k", {}, ""), [200, TWO, "two"]),
    (("POST", "/k?restore", {}, ""), [501, "Code=NotImplemented"]),
]

# Each serves the simulated S3 on loopback, so that one client can ask all four.
NODE_SERVER = """
const {SimulatedS3} = require('causalcheck/simulation'), s3 = new SimulatedS3();
require('node:http').createServer(async (request, response) => {
  const sent = {...request, url: s3.endpoint + request.url, headers: request.headers, body: Buffer.concat(await request.toArray())};
  const {status, headers, body} = s3.respond(sent);
  response.writeHead(status, headers).end(body);
}).listen(Number(process.argv[2]), '127.0.0.1');
"""
PYTHON_SERVER = """
import http.server, sys
from causalcheck.simulation import SimulatedS3
s3 = SimulatedS3()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        response = s3.respond(self.command, s3.endpoint + self.path, dict(self.headers), body)
        self.send_response_only(response.status)
        for header in response.headers.items(): self.send_header(*header)
        self.end_headers()
        self.wfile.write(response.body)
    do_PUT = do_HEAD = do_POST = do_DELETE = do_GET
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
"""


def answers(port: int, requests: list[Request]) -> list[list[Any]]:
    """What a client relies on in each response."""
    told, token, upload = [], "", ""
    tags: list[str] = []
    for method, path, headers, body in requests:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        path = path.replace("TOKEN", quote(token, safe="")).replace("UPLOAD", upload)
        for number, tag in enumerate(tags, 1):
            body = body.replace(f"TAG{number}", tag)
        connection.request(method, "/bucket" + path, body or None, headers)
        response = connection.getresponse()
        text = response.read().decode()
        connection.close()
        token = "".join(re.findall(r"<NextContinuationToken>(.*?)<", text))
        upload = "".join(re.findall(r"<UploadId>(.*?)<", text)) or upload
        tags += [str(response.getheader("etag"))] if "partNumber" in path else []
        one: list[Any] = [response.status]
        if text.startswith("<"):
            text = re.sub(r"<CommonPrefixes>\s*<Prefix>(.*?)</Prefix>", r"<Common>\1</Common>", text)
            for name in ("Code", "IsTruncated", "Key", "Common", "VersionId")[: 1 if response.status >= 400 else None]:
                one += [f"{name}={value}" for value in re.findall(f"<{name}>(.*?)</", text)]
        elif response.status in (200, 206):
            kept = [response.getheader(name) for name in ("etag", "x-amz-meta-owner", "content-range")]
            # s3rver gives an object of several parts the MD5 of its content.
            one += [part for part in (*kept[upload != "" and response.status == 206 :], text) if part]
        told.append(one)
    return told


class SimulatedS3(SimulationCase):
    maxDiff = None

    def serve(self, command: str) -> int:
        port = free_port()
        self.start(command.replace("PORT", str(port)))

        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        self.wait_until(listens)
        return port

    def serve_both(self) -> dict[str, int]:
        self.install_node_library()
        self.write("server.js", NODE_SERVER)
        self.write("server.py", PYTHON_SERVER)
        return {command: self.serve(command) for command in ("node server.js PORT", "python3 server.py PORT")}

    def assert_both_answer(self, requests: list[Request], expected: list[list[Any]]) -> None:
        for command, port in self.serve_both().items():
            got = answers(port, requests)
            for request, one, other in zip(requests, got, expected, strict=True):
                self.assertEqual(one, other, f"{command}: {json.dumps(request)}")

    def test_start_after_and_delete_markers_as_in_the_reference(self) -> None:
        def ask(port: int, method: str, path: str) -> tuple[str | None, str]:
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
            self.addCleanup(connection.close)
            connection.request(method, "/bucket" + path)
            response = connection.getresponse()
            return response.getheader("x-amz-delete-marker"), response.read().decode()

        for port in self.serve_both().values():
            answers(port, [VERSIONS[0][0], *(("PUT", key, {}, "one") for key in ("/x/1", "/x/2", "/y/1"))])
            for start in ("list-type=2&start-after", "marker"):
                self.assertEqual(re.findall("<Prefix>(./)<", ask(port, "GET", f"?delimiter=/&{start}=x/1")[1]), ["y/"])
            self.assertIn("<StartAfter>x/1<", ask(port, "GET", "?list-type=2&start-after=x/1")[1])
            self.assertNotIn("StartAfter", ask(port, "GET", "?list-type=2")[1])
            ask(port, "DELETE", "/x/1")
            for method in ("GET", "HEAD"):
                markers = [ask(port, method, path)[0] for path in ("/x/1", "/x/1?versionId=v00000004", "/x/2", "/none")]
                self.assertEqual(markers, ["true", "true", None, None])

    def test_conditional_writes_as_in_r2(self) -> None:
        self.needs((NPM / "node_modules" / "miniflare").exists(), "miniflare")
        expected = answers(self.serve(f"node {NPM}/r2-server.mjs PORT r2"), CONDITIONS)
        self.assertEqual([one[0] for one in expected[:4]], [404, 200, 412, 412])
        self.assert_both_answer(CONDITIONS, expected)

    def test_reads_listings_and_uploads_as_in_s3rver(self) -> None:
        self.needs((NPM / "node_modules" / "s3rver").exists(), "s3rver")
        # It encrypts its continuation tokens with DES.
        port = self.serve(f"node --openssl-legacy-provider {NPM}/node_modules/s3rver/bin/s3rver.js -d s3rver "
                          "-a 127.0.0.1 -p PORT --silent --no-vhost-buckets --configure-bucket bucket")
        requests = READS_AND_LISTINGS + UPLOADS
        self.assert_both_answer(requests, answers(port, requests))

    def test_versions(self) -> None:
        self.assert_both_answer([request for request, _ in VERSIONS], [answer for _, answer in VERSIONS])
