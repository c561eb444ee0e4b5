"""The requests of SimulatedS3: what they name, whether they are implemented, and whether S3 would accept them.

libraries/node/simulation-requests.js has the same rules.
"""

from __future__ import annotations

import base64
import functools
import hashlib
import io
import re
import zlib
from collections.abc import Callable, Mapping
from urllib.parse import parse_qsl, quote, unquote, urlsplit

_KEY_BYTES_MAX = 1024
_METADATA_BYTES_MAX = 2048
_PARTS_MAX = 10000

_CONDITIONS = "if-(match|none-match|modified-since|unmodified-since)"
_PROPERTIES = (
    "x-amz-(meta-.*|acl|grant-.*|tagging|storage-class|"
    "server-side-encryption(-aws-kms-key-id|-context|-bucket-key-enabled)?)"
)
_WRITES = f"if-(none-)?match|{_PROPERTIES}"
_LISTS = "prefix|max-keys|encoding-type"

# The query parameters and the headers that each operation implements.
_OPERATIONS = {
    "GetObject": (
        "versionId|response-(content-(type|language|disposition|encoding)|cache-control|expires)",
        f"{_CONDITIONS}|range",
    ),
    "PutObject": ("", _WRITES),
    "CopyObject": ("", f"{_WRITES}|x-amz-(copy-source(-{_CONDITIONS})?|(metadata|tagging)-directive)"),
    "DeleteObject": ("versionId", "if-match"),
    "DeleteObjects": ("delete", ""),
    "CreateBucket": ("", "x-amz-(acl|grant-.*|object-ownership)"),
    "HeadBucket": ("", ""),
    "GetBucketLocation": ("location", ""),
    "GetBucketVersioning": ("versioning", ""),
    "PutBucketVersioning": ("versioning", ""),
    "ListObjects": (f"{_LISTS}|delimiter|marker|list-type|continuation-token|start-after|fetch-owner", ""),
    "ListObjectVersions": (f"{_LISTS}|versions|key-marker|version-id-marker", ""),
    "CreateMultipartUpload": ("uploads", f"{_PROPERTIES}|x-amz-checksum-type"),
    "UploadPart": ("uploadId|partNumber", f"x-amz-copy-source(-range|-{_CONDITIONS})?"),
    "CompleteMultipartUpload": ("uploadId", "if-(none-)?match|x-amz-(checksum-type|mp-object-size)"),
    "AbortMultipartUpload": ("uploadId", ""),
    "ListParts": ("uploadId|max-parts|part-number-marker", ""),
    "ListMultipartUploads": ("uploads|prefix|encoding-type|max-uploads|key-marker|upload-id-marker", ""),
}
_ANY_PARAMETER = "x-id|AWSAccessKeyId|Signature|Expires"
_ANY_HEADER = (
    "x-amz-(algorithm|credential|date|expires|signedheaders|signature|security-token|s3session-token|region-set|"
    "content-sha256|decoded-content-length|trailer|trailer-signature|user-agent|api-version|te|request-payer|"
    "expected-bucket-owner|source-expected-bucket-owner|(sdk-)?checksum-algorithm|"
    "checksum-(mode|crc32|crc32c|crc64nvme|sha1|sha256))"
)
_MEANINGFUL_HEADER = "x-(amz|goog|minio|tigris)-|cf-copy-|if-|(content-)?range$"  # S3 ignores all others
_HTTP_DATE = r"\w{3}, \d\d (Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d{4} \d\d:\d\d:\d\d (GMT|UTC|\+0000)"


class Request:
    """`target` is "object" or "bucket" if the sender knows. Addresses.resolve sets `bucket` and `key`."""

    def __init__(self, method: str, url: str, headers: Mapping[str, str], body: bytes, target: str = "") -> None:
        parts = urlsplit(url)
        self.method, self.host, self.path, self.target = method, parts.hostname or "", parts.path[1:], target
        self.bucket = self.key = ""
        self.query = dict(parse_qsl(parts.query, keep_blank_values=True))
        # A presigned URL has headers in its query. Its checksum is that of a body which the signer did not have.
        hoisted = {name.lower(): self.query.pop(name) for name in list(self.query) if name.lower().startswith("x-amz-")}
        self.headers = {name: value for name, value in hoisted.items() if "checksum" not in name}
        given = {name.lower(): value for name, value in headers.items()}
        self.headers.update({name: value for name, value in given.items() if value or not name.startswith("if-")})
        self.body = body
        encodings = [one.strip() for one in self.headers.get("content-encoding", "").split(",")]
        if "aws-chunked" in encodings or self.headers.get("x-amz-content-sha256", "").startswith("STREAMING-"):
            self.headers["content-encoding"] = ",".join(one for one in encodings if one != "aws-chunked")
            if not self.headers["content-encoding"]:
                del self.headers["content-encoding"]
            self.remove_chunks()

    def remove_chunks(self) -> None:
        """Splits a body that an AWS SDK has streamed into its content and more headers."""
        stream, parts = io.BytesIO(self.body), []
        while (head := re.match(rb"[\dA-Fa-f]+", stream.readline())) and (size := int(head[0], 16)):
            parts.append(stream.read(size))
            stream.readline()
        self.body = b"".join(parts)
        trailers = re.findall(r"(?im)^(x-amz-[\w-]+):\s*(\S+)", stream.read().decode("latin1"))
        self.headers.update({name.lower(): value for name, value in trailers})

    def coded(self, text: str | None) -> str | None:
        return quote(text, safe="/!*'()") if text and self.query.get("encoding-type") == "url" else text


def _looks_like_service(host: str) -> bool:
    return bool(re.match(r"(s3|minio|storage)[.-]|\w+\.r2\.|\w+\.digitaloceanspaces\.com$", host))


def _evidence(request: Request, label: str) -> bool | None:
    """Whether the request shows that its host names a bucket, or that it does not."""
    first, *rest = request.path.split("/")
    source = request.headers.get("x-amz-copy-source")
    if not request.path:
        return "list-type" in request.query or not _looks_like_service(request.host) or None
    if any(rest):
        return re.split("/|%2[Ff]", (source or "").removeprefix("/"))[0] == label != first or None
    if "uploads" in request.query or "uploadId" in request.query:
        return request.method != "GET" or "uploadId" in request.query
    of_bucket = f"{_OPERATIONS['ListObjects'][0]}|versions|versioning|delete|location"
    is_of_bucket = any(re.fullmatch(of_bucket, name) for name in request.query)
    if request.target == "bucket" or is_of_bucket or b"<CreateBucketConfiguration" in request.body:
        return False
    if request.target == "object" or request.body or source:
        return True
    if rest or _looks_like_service(request.host):
        return None
    is_known_host = request.host.endswith((".localhost", ".storage.googleapis.com", ".digitaloceanspaces.com"))
    return request.method in ("GET", "DELETE") or is_known_host or None


class Addresses:
    """Finds the bucket of a request, which is in its host name or at the start of its path."""

    def __init__(self, endpoint: str, regroup: Callable[[str, set[str]], None]) -> None:
        self.endpoint = Request("GET", endpoint, {}, b"")
        if not self.endpoint.host:
            raise ValueError(f"SimulatedS3: {endpoint} is no URL")
        self.names_bucket: dict[str, bool] = {}  # by host, once a request has shown it
        self.assumed: dict[str, set[str]] = {}  # by host: the directories that were taken for buckets until then
        self.regroup = regroup  # corrects such an assumption

    def resolve(self, request: Request) -> Request:
        """`bucket` is empty if the request does not show it."""
        host, path, own = request.host, request.path, self.endpoint
        in_host: str | None
        if host == own.host or host.endswith(f".{own.host}"):
            base = own.path.rstrip("/") + "/"
            in_host, path = host[: -len(own.host) - 1], path[len(base) :] if f"{path}/".startswith(base) else path
        else:
            known = re.match(r"(.+)\.(s3[.-]|\w+\.r2\.)", host)
            in_host = known[1] if known else self.infer(request)
        request.bucket, _, key = ("" if in_host is None else f"{in_host}/{path}" if in_host else path).partition("/")
        request.key = unquote(key)
        return request

    def infer(self, request: Request) -> str | None:
        """The bucket that an unknown host names: "" for none, and None if that is open and matters."""
        host, label = request.host, request.host.partition(".")[0]
        if re.fullmatch(r"[\d.]+|.*:.*|[^.]*", host):
            return ""
        assumed = self.assumed.setdefault(host, set())
        names_bucket = self.names_bucket[host] if host in self.names_bucket else _evidence(request, label)
        if names_bucket is not None:
            if names_bucket and host not in self.names_bucket:
                self.regroup(label, assumed)
            self.names_bucket[host] = names_bucket
            return label if names_bucket else ""
        if "/" not in request.path and not _looks_like_service(host):
            return None
        assumed.add(request.path.partition("/")[0])
        return ""


def operation_of(request: Request) -> str | None:
    query = request.query
    if "uploads" in query:
        by_method = {"POST": "CreateMultipartUpload"} if request.key else {"GET": "ListMultipartUploads"}
    elif request.key and "uploadId" in query:
        by_method = {"GET": "ListParts", "PUT": "UploadPart"}
        by_method |= {"POST": "CompleteMultipartUpload", "DELETE": "AbortMultipartUpload"}
    elif request.key:
        write = "CopyObject" if "x-amz-copy-source" in request.headers else "PutObject"
        by_method = {"GET": "GetObject", "HEAD": "GetObject", "PUT": write, "DELETE": "DeleteObject"}
    elif "location" in query:
        by_method = {"GET": "GetBucketLocation"}
    elif "versioning" in query:
        by_method = {"GET": "GetBucketVersioning", "PUT": "PutBucketVersioning"}
    elif "delete" in query:
        by_method = {"POST": "DeleteObjects"}
    else:
        listing = "ListObjectVersions" if "versions" in query else "ListObjects"
        by_method = {"GET": listing, "PUT": "CreateBucket", "HEAD": "HeadBucket"}
    return by_method.get(request.method) if request.bucket else None


def unimplemented(request: Request, operation: str | None) -> str | None:
    """The part of a request that is not implemented, in words."""
    method = request.method
    if not request.bucket:
        return f"{method} without a clear bucket (give it your endpoint as an option)"
    parameters, allowed = _OPERATIONS.get(operation or "", ("", ""))
    for name, value in request.query.items():
        if not re.fullmatch(f"{parameters}|{_ANY_PARAMETER}", name) and (name, value) != ("delimiter", ""):
            return f"{method} ?{name}"
    if operation is None:
        return f"{method} of {'an object' if request.key else 'a bucket'}"
    if operation == "CreateBucket" and request.body and b"<CreateBucketConfiguration" not in request.body:
        return "PUT of an object whose URL has no bucket"
    for name, value in sorted(request.headers.items()):
        if re.match(_MEANINGFUL_HEADER, name) and (
            not re.fullmatch(f"{allowed}|{_ANY_HEADER}", name)
            or (name.endswith("modified-since") and not re.fullmatch(_HTTP_DATE, value))
            or (name == "if-none-match" and method in ("PUT", "POST") and value.replace('"', "") != "*")
            or (name == "x-amz-storage-class" and value in ("GLACIER", "DEEP_ARCHIVE"))
        ):
            return f"{method} with this {name} header"
    element = re.search(rb"<(LastModifiedTime|Size)>", request.body) if operation == "DeleteObjects" else None
    return f"{method} ?delete with {element[1].decode()}" if element else None


@functools.cache
def _crc_table(polynomial: int) -> list[int]:
    table = list(range(256))
    for _ in range(8):
        table = [(entry >> 1) ^ (polynomial if entry & 1 else 0) for entry in table]
    return table


def _crc(polynomial: int, size: int, body: bytes) -> bytes:
    """A reflected CRC of `size` bytes."""
    table = _crc_table(polynomial)
    value = ones = (1 << 8 * size) - 1
    for byte in body:
        value = (value >> 8) ^ table[(value ^ byte) & 255]
    return (value ^ ones).to_bytes(size, "big")


def _hash(name: str, body: bytes) -> bytes:
    return hashlib.new(name, body, usedforsecurity=False).digest()


_DIGESTS: dict[str, Callable[[bytes], bytes]] = {
    "content-md5": functools.partial(_hash, "md5"),
    "x-amz-checksum-crc32": lambda body: zlib.crc32(body).to_bytes(4, "big"),
    "x-amz-checksum-crc32c": functools.partial(_crc, 0x82F63B78, 4),
    "x-amz-checksum-crc64nvme": functools.partial(_crc, 0x9A6C9329AC4BC9B5, 8),
    "x-amz-checksum-sha1": functools.partial(_hash, "sha1"),
    "x-amz-checksum-sha256": functools.partial(_hash, "sha256"),
}


def invalid(request: Request) -> str | None:
    """The code of the error 400 for a request that exceeds a limit or has a wrong checksum."""
    headers, body = request.headers, request.body
    if len(request.key.encode()) > _KEY_BYTES_MAX:
        return "KeyTooLongError"
    numbers = ("max-keys", "max-parts", "max-uploads", "part-number-marker", "partNumber")
    if not all(re.fullmatch("[0-9]+", request.query.get(name, "0")) for name in numbers):
        return "InvalidArgument"
    is_of_upload = "uploadId" in request.query
    if request.method == "PUT" and is_of_upload and not 1 <= int(request.query.get("partNumber", 0)) <= _PARTS_MAX:
        return "InvalidArgument"
    if request.method not in ("PUT", "POST"):
        return None
    prefix = "x-amz-meta-"
    metadata = [name.removeprefix(prefix) + value for name, value in headers.items() if name.startswith(prefix)]
    if len("".join(metadata).encode()) > _METADATA_BYTES_MAX:
        return "MetadataTooLarge"
    if headers.get("x-amz-decoded-content-length", str(len(body))) != str(len(body)):
        return "IncompleteBody"
    signed = headers.get("x-amz-content-sha256", "")
    if re.fullmatch("[0-9a-f]{64}", signed) and signed != _hash("sha256", body).hex():
        return "XAmzContentSHA256Mismatch"
    if "content-md5" in headers and not re.fullmatch("[A-Za-z0-9+/]{22}==", headers["content-md5"]):
        return "InvalidDigest"
    # When an upload is completed, the other checksums are those of the object.
    completes = request.method == "POST" and is_of_upload
    of_body = {name: value for name, value in headers.items() if name == "content-md5" or not completes}
    return "BadDigest" if has_wrong_digest(of_body, body) else None


def has_wrong_digest(headers: Mapping[str, str], body: bytes) -> bool:
    digests = {name: base64.b64encode(digest(body)).decode() for name, digest in _DIGESTS.items() if name in headers}
    return any(headers[name] != digest for name, digest in digests.items())
