"""SimulatedS3 of both libraries, and the S3 endpoint: the 501 rule, conditions by date, checksums, limits and endpoints.

The expected answers follow the S3 API reference and RFC 7232. The CRCs are the published check values of "123456789".
"""

import base64
import hashlib
import http.client
import importlib.util
import json
import re
import sys
import time
from typing import Any

from tests.program import SOURCE
from tests.s3_endpoint.endpoint_case import EndpointCase

# Each reads scripts, and prints the responses. A script has the options of a new SimulatedS3 and its requests.
# One with the header x-later is sent in a later second.
NODE = """
const {SimulatedS3} = require('causalcheck/simulation');
const {setTime, trueTime} = require('./node_modules/causalcheck/simulation-world.js');
const ask = (s3, request) => (request.headers['x-later'] && setTime(trueTime() + 1000), s3.respond(request));
console.log(JSON.stringify(require('./scripts.json').map(([options, requests]) => {
  const s3 = new SimulatedS3(options);
  return requests.map(([method, url, headers, body]) => ask(s3, {method, url, headers, body}))
    .map(({status, headers, body}) => [status, headers, String(body)]);
})));
"""
PYTHON = """
import json, time
from causalcheck.simulation import SimulatedS3
def responses(options, requests):
    s3 = SimulatedS3(**options)
    found = [time.sleep("x-later" in headers) or s3.respond(method, url, headers, body.encode()) for method, url, headers, body in requests]
    return [[one.status, one.headers, one.body.decode()] for one in found]
print(json.dumps([responses(*script) for script in json.load(open("scripts.json"))]))
"""
FETCH = """
const {deepEqual, equal} = require('node:assert/strict');
const {plainRequest, wholeResponse} = require('%s/libraries/node/simulation-fetch');
const USES = {text: (r) => r.text(), json: (r) => r.json(), arrayBuffer: (r) => r.arrayBuffer(), blob: async (r) => (await r.blob()).size,
  clone: (r) => r.clone().text(), stream: async (r) => (await r.body.getReader().read()).value.length,
  facts: (r) => [r.ok, r.status, r.statusText, r.bodyUsed, [...r.headers], r instanceof Response]};
const outcome = async (use, response) => { try { return await use(response); } catch (error) { return error.name; } };
(async () => {
  const body = Buffer.from('["\\u00e9"]'), init = {status: 200, headers: {etag: '"1"'}};
  for (const first of Object.values(USES)) for (const second of Object.values(USES)) {
    const both = async (response) => [await outcome(first, response), await outcome(second, response)];
    deepEqual(await both(wholeResponse({...init, body})), await both(new Response(body, init)), `${first}, ${second}`);
  }
  for (const given of [undefined, {method: 'PUT', body: 'x'}, {method: 'PUT', body, headers: [['If-Match', ' a ']]}]) {
    const url = 'http://s3.test/b/a b/../c', {method, url: href, headers, body: sent = ''} = plainRequest(url, given), real = new Request(url, given);
    deepEqual([method, href, headers, String(sent)], [real.method, real.url, Object.fromEntries(real.headers), await real.text()]);
  }
  for (const given of [{body: 'x'}, {method: 'PUT', body: new Blob([])}, {method: 'put'}]) equal(plainRequest('http://s3.test/', given), undefined);
})();
"""
AIOBOTOCORE = """
from aiobotocore.config import AioConfig
from aiobotocore.session import get_session
from causalcheck.simulation import SimulatedS3, simulate

SESSION = get_session()
SESSION.set_credentials("none", "none")

class Store:
    async def open(self):
        s3, config = SimulatedS3(page_size=2), AioConfig(retries={"total_max_attempts": 1})
        self.client = s3.attach(await SESSION.create_client("s3", "none", endpoint_url=s3.endpoint, config=config).__aenter__())
        return self
    async def close(self): await self.client.close()
    async def put(self, key, value): await self.client.put_object(Bucket="bucket", Key=key, Body=value.encode())
    async def get(self, key):
        try:
            async with (await self.client.get_object(Bucket="bucket", Key=key))["Body"] as body:
                return await body.read()
        except self.client.exceptions.NoSuchKey:
            return None
    async def list(self, prefix):
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket="bucket", Prefix=prefix)
        return [one["Key"] async for page in pages for one in page.get("Contents", [])]

simulate(lambda: Store().open())
"""
# Stores that ignore the status of a put. With a query as their argument, it is not implemented.
CARELESS = {
    "node careless.js": """
const {simulate, SimulatedS3} = require('causalcheck/simulation');
simulate(() => {
  const s3 = new SimulatedS3(), url = (key) => `${s3.endpoint}/bucket/${key}`;
  return {
    put: async (key, body) => void await s3.fetch(url(key) + (process.argv[2] ?? ''), {method: 'PUT', body}),
    get: (key) => s3.fetch(url(key)).then((found) => (found.ok ? found.text() : null)),
  };
});
""",
    "python3 careless.py": """
import sys
from causalcheck.simulation import SimulatedS3, simulate
class Store(SimulatedS3):
    async def put(self, key, value):
        await self.request("PUT", f"{self.endpoint}/bucket/{key}{''.join(sys.argv[1:])}", body=value.encode())
    async def get(self, key):
        found = await self.request("GET", f"{self.endpoint}/bucket/{key}")
        return found.body if found.status == 200 else None
simulate(Store)
""",
}

BUCKET = "http://s3.simulated.invalid/bucket"
PAST, FUTURE = "Sat, 01 Jan 2000 00:00:00 GMT", "Fri, 01 Jan 2100 00:00:00 GMT"
BODY = "123456789"
ETAG = f'"{hashlib.md5(BODY.encode()).hexdigest()}"'
COPY = {"x-amz-copy-source": "/bucket/k"}

# Method, URL or the rest of it after BUCKET, headers, body, and a pattern for the status, headers and body.
Step = tuple[str, str, dict[str, str], str, str]
PUT: Step = ("PUT", "/k", {}, BODY, "200")
UNCHANGED: Step = ("GET", "/k", {}, "", f"200.* {BODY}$")


def encoded(digest: bytes) -> str:
    return base64.b64encode(digest).decode()


def versioning(status: str) -> Step:
    return "PUT", "?versioning", {}, f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>", "200"


class Upload:
    """The steps of the upload to k that has this number, and one part."""

    def __init__(self, number: int, body: str) -> None:
        self.url, self.body = f"/k?uploadId=u{number:08}{hashlib.md5(b'k').hexdigest()[:8]}", body

    def begin(self, expected: str = "200", **headers: str) -> list[Step]:
        return [("POST", "/k?uploads", headers, "", expected), ("PUT", f"{self.url}&partNumber=1", {}, self.body, "200")]

    def complete(self, expected: str = "200", **headers: str) -> Step:
        tag = hashlib.md5(self.body.encode()).hexdigest()
        return "POST", self.url, headers, f"<U><Part><PartNumber>1</PartNumber><ETag>{tag}</ETag></Part></U>", expected


class S3Requests(EndpointCase):
    def responses_of_endpoint(self, steps: list[Step]) -> list[Any]:
        connection = http.client.HTTPConnection(self.plain_endpoint().removeprefix("http://"))
        self.addCleanup(connection.close)
        responses = []
        for method, url, headers, body, _ in steps:
            time.sleep("x-later" in headers)
            connection.request(method, f"/bucket{url}", body.encode(), headers)
            response = connection.getresponse()
            responses.append([response.status, dict(response.getheaders()), response.read().decode()])
        return responses

    def assert_scripts(self, *scripts: tuple[dict[str, Any], list[Step]]) -> list[str]:
        """Returns the bodies of each server's responses to each script."""
        self.install_node_library()
        self.write("ask.js", NODE)
        self.write("ask.py", PYTHON)
        self.write("scripts.json", json.dumps([
            [options, [[method, url if "://" in url else BUCKET + url, headers, body] for method, url, headers, body, _ in steps]]
            for options, steps in scripts
        ]))
        found = [(command, steps, responses) for command in ("node ask.js", "python3 ask.py")
                 for (_, steps), responses in zip(scripts, json.loads(self.sh(command)), strict=True)]
        # The endpoint has one address, and no options.
        found += [("the endpoint", steps, self.responses_of_endpoint(steps))
                  for options, steps in scripts if not options and not any("://" in step[1] for step in steps)]
        for server, steps, responses in found:
            for step, (status, headers, body) in zip(steps, responses, strict=True):
                told = f"{status} {json.dumps(headers, sort_keys=True)} {body}"
                self.assertRegex(told, re.compile(f"^{step[4]}", re.S), f"{server}: {str(step)[:300]}")
        return ["".join(body for _, _, body in responses) for _, _, responses in found]

    def test_what_is_not_implemented_is_501_and_changes_nothing(self) -> None:
        refused = [
            *(("PUT", f"/k?{name}", {}) for name in ("legal-hold", "retention", "renameObject", "partNumber=1", "versionId=1", "new")),
            *((method, "/k?torrent", {}) for method in ("GET", "DELETE")),
            *(("PUT", "/k", {name: "1"}) for name in (
                "x-amz-write-offset-bytes", "x-amz-object-lock-mode", "x-amz-server-side-encryption-customer-key",
                "x-amz-checksum-xxhash64", "x-goog-if-generation-match", "content-range", "if-none-match", "x-amz-new")),
            ("PUT", "/k", {"if-unmodified-since": PAST}),
            ("PUT", "/k", {"x-amz-storage-class": "GLACIER"}),
            ("PUT", "/k?x-amz-write-offset-bytes=9", {}),
            ("PUT", "/copy", {**COPY, "x-amz-copy-source-range": "bytes=0-1"}),
            ("GET", "/k", {"if-range": ETAG, "range": "bytes=0-1"}),
            ("GET", "/k", {"if-modified-since": "2000-01-01"}),
            ("DELETE", "/k", {"x-amz-if-match-size": "1"}),
            ("DELETE", "/k", {"if-none-match": "*"}),
            ("DELETE", "", {}),
            ("PUT", "", {}),
            ("POST", "/k", {}),
            ("POST", "?delete", {}),
            ("PUT", "?object-lock", {}),
            ("GET", "?encryption", {}),
            ("GET", "?versions&delimiter=/", {}),
        ]
        body = "<Delete><Object><Key>k</Key><Size>1</Size></Object></Delete>"
        harmless = {"x-amz-acl": "private", "x-amz-date": "1", "x-own": "1", "x-amz-server-side-encryption": "AES256"}
        self.assert_scripts(({}, [PUT, *((*one, body, "501") for one in refused), UNCHANGED,
                                  ("PUT", "/k?x-id=PutObject&X-Amz-Signature=1", harmless, "", "200")]))

    def test_the_report_of_a_failure_names_a_501(self) -> None:
        self.install_node_library()
        asserts = ("""node -e 'require("causalcheck").assertHolds(...{})'""",
                   "python3 -c 'import causalcheck; causalcheck.assert_holds(*{})'")
        for (command, text), asserting in zip(CARELESS.items(), asserts, strict=True):
            self.write(command.split()[1], text)
            self.holds(command, "--runs 2 --vary none")
            out = command.split()[0]
            words = [f"exec:{command} ?append", "--seed", "1", "--runs", "2", "--shrink-time", "0", "--out", out]
            self.assertIn("problem: SimulatedS3 does not implement PUT ?append", self.sh(asserting.format(json.dumps(words)), 1))
            self.assertIn("-> 501 SimulatedS3 does not implement PUT ?append", self.read(f"{out}/*/steps.txt"))

    def test_the_location_of_a_bucket(self) -> None:
        self.assert_scripts(({}, [("GET", path, {}, "", "200.*<LocationConstraint></") for path in ("?location", "/?location=")]))

    def test_conditional_writes_and_ranges(self) -> None:
        self.assert_scripts(({}, [
            ("PUT", "/k", {"if-match": ETAG}, "", "404"),
            ("PUT", "/k", {"if-none-match": "*"}, BODY, f"200.*{ETAG[1:-1]}"),
            *((method, "/k", {"if-match": '"other"'}, "", "412") for method in ("PUT", "DELETE", "GET")),
            ("PUT", "/k", {"if-none-match": "*"}, "", "412"),
            ("HEAD", "/k", {}, "", '200.*"content-length": "9".*} $'),
            *(("GET", "/k", {"range": f"bytes={asked}"}, "", expected) for asked, expected in (
                ("2-3", "206.*2-3/9.* 34$"), ("7-", "206.* 89$"), ("7-99", "206.*7-8/9"), ("-99", f"206.* {BODY}$"), ("9-", "416"), ("-0", "416"),
                ("5-4", f"200.* {BODY}$"), ("99-4", f"200.* {BODY}$"), ("4-4", "206.* 5$"))),
            ("PUT", "/copy", COPY | {"if-none-match": "*"}, "", "200.*CopyObjectResult"),
            ("PUT", "/copy", COPY | {"if-none-match": "*"}, "", "412"),
            ("DELETE", "/k", {"if-match": ETAG}, "", "204"),
            ("GET", "/k", {}, "", "404.*NoSuchKey"),
            ("GET", "/copy", {}, "", f"200.* {BODY}$"),
        ]))

    def test_listings(self) -> None:
        def listed(query: str, *names: str, rest: str = "") -> Step:
            rows = ".*".join(f"<(Key|CommonPrefixes><Prefix)>{re.escape(name)}<" for name in names)
            return "GET", f"?{query}", {}, "", f"200(?=.*{rest})(?!(.*<(Key|CommonPrefixes)>){{{len(names) + 1}}}).*{rows}"

        self.assert_scripts(({}, [
            *(("PUT", f"/{key}", {}, "", "200") for key in ("a/1", "a/2", "b%20%26", "c", "d/1", "gone")),
            ("POST", "?delete", {}, "<Delete><Object><Key>gone</Key></Object></Delete>", "200.*<Deleted><Key>gone<"),
            listed("list-type=2", "a/1", "a/2", "b &amp;", "c", "d/1", rest="<KeyCount>5<"),
            listed("list-type=2&delimiter=/", "b &amp;", "c", "a/", "d/"),
            listed("list-type=2&prefix=a%2F&start-after=a/1", "a/2"),
            listed("list-type=2&prefix=b&encoding-type=url", "b%20%26"),
            listed("list-type=2&max-keys=1", "a/1", rest="<NextContinuationToken>"),
            listed("max-keys=1&delimiter=/", "a/", rest="<NextMarker>a/<"),
            listed("marker=a/&delimiter=/&max-keys=2", "b &amp;", "c", rest="<IsTruncated>true"),
        ]))

    def test_versions(self) -> None:
        self.assert_scripts(({}, [
            versioning("Enabled"),
            ("GET", "?versioning", {}, "", "200.*Enabled"),
            ("PUT", "/k", {}, BODY, "200.*v00000001"),
            ("DELETE", "/k", {}, "", "204.*delete-marker.*v00000002"),
            ("GET", "/k", {}, "", "404.*delete-marker"),
            ("GET", "/k?versionId=v00000002", {}, "", "405"),
            ("GET", "/k?versionId=v00000001", {}, "", f"200.* {BODY}$"),
            ("GET", "?versions&max-keys=1", {}, "", "200.*<NextVersionIdMarker>v00000002.*<DeleteMarker>.*<IsLatest>true(?!.*<Version>)"),
            ("GET", "?versions&key-marker=k&version-id-marker=v00000002", {}, "", "200(?!.*<DeleteMarker>).*v00000001.*<IsLatest>false"),
            ("DELETE", "/k?versionId=v00000002", {}, "", "204"),
            UNCHANGED,
        ]))

    def test_responses_name_versions_and_delete_markers(self) -> None:
        def delete(fields: str, expected: str) -> Step:
            return "POST", "?delete", {}, f"<Delete><Object><Key>k</Key>{fields}</Object></Delete>", f"200.*{expected}"

        self.assert_scripts(({}, [
            ("HEAD", "", {}, "", '200.*"x-amz-bucket-region": "us-east-1"'),
            ("GET", "?versioning", {}, "", "200(?!.*Status)"),
            versioning("Enabled"),
            PUT,
            ("PUT", "/copy", COPY, "", '200.*"x-amz-copy-source-version-id": "v00000001"'),
            *(delete("", f"<DeleteMarker>true</DeleteMarker><DeleteMarkerVersionId>v0000000{n}<") for n in (3, 4)),
            delete("<VersionId>v00000003</VersionId>", "<DeleteMarkerVersionId>v00000003<"),
            ("DELETE", "/k?versionId=v00000004", {}, "", '204.*"x-amz-delete-marker": "true"'),
            ("GET", "?versions&key-marker=k&version-id-marker=v00000004", {}, "", "200.*<KeyMarker>k<.*<Version>.*v00000001"),
            ("DELETE", "/k?versionId=v00000001", {}, "", "204(?!.*delete-marker)"),
            versioning("Suspended"),
            ("GET", "?versioning", {}, "", "200.*<Status>Suspended<"),
            ("DELETE", "/k", {}, "", '204.*"x-amz-delete-marker": "true".*"x-amz-version-id": "null"'),
            ("GET", "?versions&prefix=k", {}, "", "200.*<DeleteMarker><Key>k</Key><VersionId>null<"),
        ]))

    def test_an_upload_dates_from_its_start(self) -> None:
        upload = Upload(1, BODY)
        steps = [*upload.begin(), ("GET", "?uploads", {}, "", "200"), upload.complete(**{"x-later": "1"}), ("PUT", "/later", {}, "", "200"),
                 ("GET", "?list-type=2", {}, "", "200")]
        for bodies in self.assert_scripts(({}, steps)):
            began, uploaded, later = re.findall("<(?:Initiated|LastModified)>(.*?)<", bodies)
            self.assertEqual(uploaded, began)
            self.assertLess(began, later)

    def test_with_versions_the_write_that_began_last_is_current(self) -> None:
        first, second, third = Upload(1, "first"), Upload(2, "second"), Upload(3, "third")
        self.assert_scripts(({}, [
            versioning("Enabled"),
            *first.begin(), *second.begin(), *third.begin(),
            second.complete(), first.complete("200.*v00000001"),
            ("GET", "/k", {}, "", "200.* second$"),
            ("GET", "/k?versionId=v00000001", {}, "", "200.* first$"),
            ("GET", "?versions", {}, "", "200.*v00000002</VersionId><IsLatest>true.*v00000001</VersionId><IsLatest>false"),
            PUT,
            third.complete(**{"if-match": ETAG}),
            ("GET", "/k", {}, "", "200.* third$"),
        ]))

    def test_responses_name_the_checksums_of_an_upload(self) -> None:
        upload, crc = Upload(1, BODY), {"x-amz-checksum-crc32": encoded(bytes.fromhex("cbf43926"))}
        named, value = "<ChecksumAlgorithm>CRC32<.*<ChecksumType>FULL_OBJECT<", f"<ChecksumCRC32>{re.escape(*crc.values())}<"
        self.assert_scripts(({}, [
            *upload.begin('200.*algorithm": "CRC32".*type": "FULL_OBJECT"', **{"x-amz-checksum-algorithm": "CRC32", "x-amz-checksum-type": "FULL_OBJECT"}),
            ("PUT", f"{upload.url}&partNumber=1", crc, BODY, "200"),
            ("GET", upload.url, {}, "", f"200.*{named}.*<Part>.*{value}"),
            ("GET", "?uploads", {}, "", f"200.*<Upload>.*{named}"),
            upload.complete(f"200.*{value}.*FULL_OBJECT", **crc),
            ("PUT", "/copy", COPY, "", f"200.*{value}"),
        ]))

    def test_conditions_by_date(self) -> None:
        steps = [PUT]
        for conditions, status in (
            ({"if-modified-since": PAST}, "200"),
            ({"if-modified-since": FUTURE}, "304"),
            ({"if-unmodified-since": PAST}, "412"),
            ({"if-unmodified-since": FUTURE}, "200"),
            ({"if-unmodified-since": PAST, "if-match": ETAG}, "200"),
            ({"if-modified-since": PAST, "if-none-match": ETAG}, "304"),
            ({"if-modified-since": FUTURE, "if-none-match": '"other"'}, "200"),
        ):
            of_source = {f"x-amz-copy-source-{name}": value for name, value in conditions.items()}
            steps += [(method, "/k", conditions, "", status) for method in ("GET", "HEAD")]
            steps.append(("PUT", "/copy", COPY | of_source, "", status.replace("304", "412")))
        self.assert_scripts(({}, steps))

    def test_checksums(self) -> None:
        digests = {
            "content-md5": hashlib.md5(BODY.encode()).digest(),
            "x-amz-checksum-crc32": bytes.fromhex("cbf43926"),
            "x-amz-checksum-crc32c": bytes.fromhex("e3069283"),
            "x-amz-checksum-crc64nvme": bytes.fromhex("ae8b14860a799888"),
            "x-amz-checksum-sha1": hashlib.sha1(BODY.encode()).digest(),
            "x-amz-checksum-sha256": hashlib.sha256(BODY.encode()).digest(),
        }
        steps: list[Step] = []
        for name, digest in digests.items():
            steps += [("PUT", "/k", {name: encoded(digest)}, BODY, "200"),
                      ("PUT", "/k", {name: encoded(digest)}, "other", "400.*BadDigest")]
        streamed, crc = {"content-encoding": "gzip,aws-chunked"}, encoded(digests["x-amz-checksum-crc32"])
        chunks = f"4\r\n1234\r\n5\r\n56789\r\n0\r\nx-amz-checksum-crc32:{crc}\r\n\r\n"
        self.assert_scripts(({}, [
            *steps,
            ("PUT", "/k", {"content-md5": "short"}, BODY, "400.*InvalidDigest"),
            ("PUT", "/k", {"x-amz-content-sha256": "0" * 64}, BODY, "400.*XAmzContentSHA256Mismatch"),
            ("PUT", "/k", streamed, chunks, "200"),
            ("PUT", "/k", streamed, chunks.replace("1234", "4321"), "400.*BadDigest"),
            ("GET", "/k", {"x-amz-checksum-mode": "ENABLED"}, "", f'200.*"content-encoding": "gzip".*crc32": "{re.escape(crc)}.* {BODY}$'),
            ("GET", "/k", {"x-amz-checksum-mode": "ENABLED", "range": "bytes=0-1"}, "", "206(?!.*crc32)"),
        ]))

    def test_limits(self) -> None:
        one = "<Object><Key>k</Key></Object>"
        self.assert_scripts(({}, [
            ("PUT", "/" + "k" * 1024, {}, "", "200"),
            ("PUT", "/" + "%C3%A9" * 513, {}, "", "400.*KeyTooLongError"),
            ("PUT", "/k", {"x-amz-meta-a": "m" * 2047}, BODY, "200"),
            ("PUT", "/k", {"x-amz-meta-a": "m" * 2048}, "", "400.*MetadataTooLarge"),
            ("PUT", "/k", COPY, "", "400.*InvalidRequest"),
            ("GET", "?max-keys=-1", {}, "", "400.*InvalidArgument"),
            ("POST", "?delete", {}, f"<Delete>{one * 1001}</Delete>", "400.*MalformedXML"),
            UNCHANGED,
            ("POST", "?delete", {}, f"<Delete>{one * 1000}</Delete>", "200"),
        ]))

    def test_multipart_uploads(self) -> None:
        first, second = (f"u0000000{n}{hashlib.md5(b'k').hexdigest()[:8]}" for n in (1, 2))

        def part(number: int, body: str, expected: str = "200", upload: str = first, **headers: str) -> Step:
            return "PUT", f"/k?uploadId={upload}&partNumber={number}", headers, body, expected

        def complete(parts: list[tuple[int, str]], expected: str, upload: str = first, **headers: str) -> Step:
            tags = [(number, hashlib.md5(body.encode()).hexdigest()) for number, body in parts]
            listed = "".join(f"<Part><ETag>&quot;{tag}&quot;</ETag><PartNumber>{number}</PartNumber></Part>" for number, tag in tags)
            return "POST", f"/k?uploadId={upload}", headers, f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>", expected

        large = "x" * (5 << 20)
        both = [(1, large), (3, "234")]
        etag = hashlib.md5(b"".join(hashlib.md5(body.encode()).digest() for _, body in both)).hexdigest()
        self.assert_scripts(({}, [
            PUT,
            *(("POST", "/k?uploads", {"x-amz-meta-a": name}, "", f"200.*<UploadId>{name}<") for name in (first, second)),
            part(1, "small"),
            part(2, "unused"),
            part(3, "", "200.*CopyPartResult", **COPY, **{"x-amz-copy-source-range": "bytes=1-3"}),
            part(3, "", "400.*InvalidArgument", **COPY, **{"x-amz-copy-source-range": "bytes=1-9"}),
            *(part(number, "", "400.*InvalidArgument") for number in (0, 10001)),
            complete([(1, "small"), (3, "234")], "400.*EntityTooSmall"),
            part(1, large),
            complete([(1, "small")], "400.*InvalidPart<"),
            complete([(4, "234")], "400.*InvalidPart<"),
            complete(both[::-1], "400.*InvalidPartOrder"),
            complete([], "400.*MalformedXML"),
            complete(both, "412", **{"if-none-match": "*"}),
            complete(both, "400.*BadDigest", **{"x-amz-checksum-type": "FULL_OBJECT", "x-amz-checksum-crc32": "AAAAAA=="}),
            ("GET", f"/k?uploadId={first}&part-number-marker=1&max-parts=1", {}, "", "200.*Marker>2<.*true.*<PartNumber>2<(?!.*<Part>)"),
            ("GET", "?uploads&max-uploads=1", {}, "", f"200.*true.*<NextUploadIdMarker>{first}"),
            ("GET", f"?uploads&key-marker=k&upload-id-marker={first}", {}, "", f"200(?!.*<UploadId>{first}).*false.*{second}"),
            UNCHANGED,
            complete(both, f"200.*{etag}-2", **{"if-match": ETAG}),
            ("GET", "/k", {"range": "bytes=-4"}, "", f'206.*{etag}-2.*"x-amz-meta-a": "{first}".* x234$'),
            part(1, "late", "404.*NoSuchUpload"),
            part(1, "other", upload=second),
            ("DELETE", f"/k?uploadId={second}", {}, "", "204"),
            part(1, "other", "404.*NoSuchUpload", second),
            complete([(1, "other")], "404.*NoSuchUpload", second),
            ("GET", "?uploads", {}, "", "200(?!.*<Upload>)"),
        ]))

    def test_fetch_without_streams_behaves_as_with_them(self) -> None:
        self.install_node_library()
        self.write("same.js", FETCH % SOURCE)
        self.sh("node same.js")

    def test_any_endpoint(self) -> None:
        def uses(bucket: str, *keys: str) -> list[Step]:
            listed = "".join(f".*<Key>{key}</Key>" for key in sorted(keys))
            return [
                *(("PUT", f"{bucket}/{key}", {}, BODY, "200") for key in keys),
                ("GET", f"{bucket}/?list-type=2", {}, "", f"200{listed}"),
                *(("GET", url, {}, "", f"200.* {BODY}$") for key in keys for url in (f"{bucket}/{key}", f"{BUCKET}/{key}")),
                ("HEAD", f"{bucket}/none", {}, "", "404"),
            ]

        hosts = ("localhost:9000", "storage.googleapis.com", "nyc3.digitaloceanspaces.com", "objects.example.com", "s3.amazonaws.com")
        buckets = [*(f"http://bucket.{host}" for host in hosts), *(f"http://{host}/bucket" for host in (*hosts, "127.0.0.1:9", "[::1]:9"))]
        own = "https://my.s3.example.com/storage/v1"
        self.assert_scripts(
            *(({}, uses(bucket, *keys)) for bucket in buckets for keys in (("k", "a/b"), ("a/b", "k"), ("a/b", "bucket/c"))),
            ({"endpoint": own}, uses(f"{own}/bucket", "k", "a/b")[:4]),
            ({}, [("PUT", "http://bucket.localhost:9000/k", {}, "", "200"), ("GET", "/k", {}, "", "200")]),
            ({}, [("HEAD", "http://bucket.example.com/k", {}, "", "501")]),
            ({"endpoint": "http://example.com"}, [("HEAD", "http://bucket.example.com/k", {}, "", "404")]),
        )

    def test_aiobotocore(self) -> None:
        if importlib.util.find_spec("aiobotocore") is None:
            self.skipTest("there is no aiobotocore; scripts/simulation python runs this")
        self.write("store.py", AIOBOTOCORE)
        self.env["AWS_EC2_METADATA_DISABLED"] = "true"
        self.holds(f"{sys.executable} store.py", "--runs 6 --events 12")
