"""S3 in memory. It answers as libraries/node/simulation-s3.js does."""

from __future__ import annotations

import asyncio
import base64
import email.utils
import hashlib
import html
import importlib
import inspect
import io
import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar
from urllib.parse import unquote

from ._clocks import true_time_ns
from ._requests import Addresses, Request, has_wrong_digest, invalid, operation_of, unimplemented
from ._steps import Runs, StorageCall, faults, network_error, through_gates, through_gates_blocking

_KEPT_HEADERS = re.compile(r"x-amz-meta-.*|content-(type|language|disposition|encoding)|cache-control|expires")
_STORAGE_HEADERS = re.compile(r"x-amz-(storage-class|server-side-encryption.*)")
_CHECKSUM_HEADERS = re.compile(r"x-amz-checksum-(crc|sha).*")
_KEYS_MAX = 1000  # in a listing, and in one request that deletes many
_PART_BYTES_MIN = 5 << 20
_PAGE_SIZES = (_KEYS_MAX, _KEYS_MAX, _KEYS_MAX, 1, 2, 2, 3, 7)

_Choice = TypeVar("_Choice")


@dataclass
class S3Response:
    status: int
    headers: dict[str, str]  # with names in lower case
    body: bytes


@dataclass
class _Version:
    number: int
    id: str
    time: int
    body: bytes | None  # a delete marker has none
    etag: str | None
    headers: dict[str, str]
    gone: bool  # a later write has replaced it; it is kept for stale listings

    def identity(self) -> dict[str, str]:
        told = {"etag": self.etag, "x-amz-version-id": None if self.id == "null" else self.id}
        return {name: value for name, value in told.items() if value}

    def described(self) -> str:
        modified = _iso_date(self.time)
        if self.body is None:
            return _elements(LastModified=modified)
        storage = self.headers.get("x-amz-storage-class", "STANDARD")
        return _elements(LastModified=modified, ETag=self.etag, Size=len(self.body), StorageClass=storage)


@dataclass
class _Part:
    body: bytes
    etag: str
    time: int


@dataclass
class _Upload:
    id: str
    time: int
    headers: dict[str, str]
    parts: dict[int, _Part] = field(default_factory=dict)
    is_open: bool = True
    object: _Version | None = None  # what it was completed as


@dataclass
class _Bucket:
    versioning: bool
    objects: dict[str, list[_Version]] = field(default_factory=dict)
    uploads: dict[str, list[_Upload]] = field(default_factory=dict)

    def version(self, key: str, wanted: str | None = None) -> _Version | None:
        """The newest one, or the one with this id."""
        found = [one for one in self.objects.get(key, ()) if not one.gone and wanted in (None, one.id)]
        return found[-1] if found else None


def _now() -> int:
    return true_time_ns() // 10**9


def _http_date(seconds: int) -> str:
    return time.strftime("%a, %d %b %Y %H:%M:%S GMT", time.gmtime(seconds))


def _iso_date(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(seconds))


def _md5(content: bytes) -> bytes:
    return hashlib.md5(content, usedforsecurity=False).digest()


def _drawn(name: str, choices: Sequence[_Choice]) -> _Choice:
    """This run's choice among legal behaviours; the first in a run that does not vary.

    It depends only on the seed and `name`, and so not on the schedule.
    """
    seed = Runs.current.variation if Runs.current else ""
    return choices[int.from_bytes(_md5(f"{seed} {name}".encode())[:4], "big") % len(choices) if seed else 0]


def _may(name: str) -> bool:
    """Whether this run takes the liberty that S3 has."""
    return _drawn(name, (False, True))


def _token_of(key: str, is_like_s3: bool) -> str:
    """The continuation token for what follows `key`. Those of S3 have characters that a URL has to escape."""
    token = base64.urlsafe_b64encode(key.encode()).decode().rstrip("=")
    return f"1+/{token}=" if is_like_s3 else token


def _key_of(token: str, is_like_s3: bool) -> str | None:
    """None for a token that was never given out."""
    try:
        key = base64.urlsafe_b64decode(token.removeprefix("1+/") + "==").decode()
    except ValueError:
        return None
    return key if not is_like_s3 or token == _token_of(key, True) else None


def _elements(**members: object) -> str:
    texts = {name: str(one).lower() if isinstance(one, bool) else one for name, one in members.items()}
    escaped = {name: html.escape(str(text), quote=False) for name, text in texts.items() if text is not None}
    return "".join(f"<{name}>{text}</{name}>" for name, text in escaped.items()).replace("\r", "&#13;")


def _reply(status: int, headers: Mapping[str, str] | None = None, body: bytes = b"") -> S3Response:
    return S3Response(status, {"date": _http_date(_now()), "content-length": str(len(body)), **(headers or {})}, body)


def _xml(status: int, root: str, content: str, **headers: str) -> S3Response:
    text = f'<?xml version="1.0" encoding="UTF-8"?>\n<{root}>{content}</{root}>'
    return _reply(status, {"content-type": "application/xml", **headers}, text.encode())


def _failure(status: int, code: str, message: str = "") -> S3Response:
    return _xml(status, "Error", _elements(Code=code, Message=message or code))


def _matches(condition: str, version: _Version) -> bool:
    tags = [tag.strip().removeprefix("W/").replace('"', "") for tag in condition.split(",")]
    return any(tag == "*" or f'"{tag}"' == version.etag for tag in tags)


def _picked(headers: Mapping[str, str], *names: re.Pattern[str]) -> dict[str, str]:
    return {name: value for name, value in headers.items() if any(one.fullmatch(name) for one in names)}


def _seconds(date: str) -> int:
    return email.utils.mktime_tz(email.utils.parsedate_tz(date) or (1970, 1, 1, 0, 0, 0, 0, 0, 0, 0))


def _status_by_conditions(headers: Mapping[str, str], prefix: str, version: _Version) -> int:
    """412 or 304 if a read's conditions are not met. A condition on the ETag overrides its counterpart on the date."""
    names = ("match", "none-match", "unmodified-since", "modified-since")
    match, none_match, unmodified, modified = (headers.get(f"{prefix}if-{name}") for name in names)
    if not _matches(match, version) if match else unmodified and version.time > _seconds(unmodified):
        return 412
    is_known = _matches(none_match, version) if none_match else modified and version.time <= _seconds(modified)
    return 304 if is_known else 200


def _unmet(condition: str | None, current: _Version | None) -> S3Response | None:
    """The error if a write's If-Match is not met."""
    if not condition:
        return None
    if current is None or current.body is None:
        return _failure(404, "NoSuchKey")
    return None if _matches(condition, current) else _failure(412, "PreconditionFailed")


def _message_in(body: bytes) -> str:
    found = re.search(rb"causalcheck \w{16} \w{8} \w \S+ \d+|^v\d+$", body)
    return found[0].decode() if found else ""


def _told(response: S3Response) -> str:
    if response.status != 501:
        text = response.body if response.status == 200 and "accept-ranges" not in response.headers else b""
        remark = ", truncated" if b"<IsTruncated>true" in text else ""
        remark = " with an error as its body" if b"<Error><Code>SlowDown" in text else remark
        return f"{response.status} {_message_in(response.body)}".rstrip() + remark
    found = re.search("<Message>(.*)</Message>", response.body.decode(), re.S)
    return f"501 {html.unescape(found[1]) if found else 'not implemented by SimulatedS3'}"


class _Buckets:
    def __init__(self, versioning: bool, page_size: int | None, min_part_size: int, endpoint: str) -> None:
        self.versioning = versioning
        self.page_size = page_size
        self.min_part_size = min_part_size
        self.addresses = Addresses(endpoint, self.regroup)
        self.buckets: dict[str, _Bucket] = {}
        self.writes = 0

    def bucket(self, name: str) -> _Bucket:
        return self.buckets.setdefault(name, _Bucket(self.versioning))

    def regroup(self, name: str, directories: set[str]) -> None:
        """What was taken for buckets has turned out to be directories of the bucket `name`."""
        moved = {f"{unquote(one)}/{key}": kept for one in directories for key, kept in self.bucket(one).objects.items()}
        begun = {f"{unquote(one)}/{key}": kept for one in directories for key, kept in self.bucket(one).uploads.items()}
        for directory in directories:
            self.bucket(directory).objects.clear()
            self.bucket(directory).uploads.clear()
        self.bucket(name).objects.update(moved)
        self.bucket(name).uploads.update(begun)

    def answer(self, request: Request, is_stale: bool = False) -> S3Response:
        response = self.route(self.addresses.resolve(request), is_stale)
        return S3Response(response.status, response.headers, b"") if request.method == "HEAD" else response

    def route(self, request: Request, is_stale: bool) -> S3Response:
        operation = operation_of(request)
        if missing := unimplemented(request, operation):
            if Runs.current:
                Runs.current.warn(
                    f"SimulatedS3 does not implement {missing}, and answers 501. "
                    "That may cause a failure which S3 would not"
                )
            return _failure(501, "NotImplemented", f"SimulatedS3 does not implement {missing}")
        if code := invalid(request):
            return _failure(400, code)
        bucket = self.bucket(request.bucket)
        if operation == "ListMultipartUploads":
            return self.list_uploads(bucket, request)
        if "uploads" in request.query or "uploadId" in request.query:
            return self.route_upload(bucket, request, operation)
        if operation == "GetObject":
            return self.get(bucket, request)
        if operation in ("PutObject", "CopyObject"):
            return self.put(bucket, request)
        if operation == "DeleteObject":
            return self.delete(bucket, request.key, request.query.get("versionId"), request.headers.get("if-match"))
        if operation == "DeleteObjects":
            return self.delete_many(bucket, request.body.decode())
        if operation == "ListObjects":
            return self.list_objects(bucket, request, is_stale)
        if operation == "ListObjectVersions":
            return self.list_versions(bucket, request)
        if operation == "GetBucketLocation":
            return _xml(200, "LocationConstraint", "")  # which stands for us-east-1
        if operation == "GetBucketVersioning":
            return _xml(200, "VersioningConfiguration", _elements(Status="Enabled" if bucket.versioning else None))
        if operation == "PutBucketVersioning":
            bucket.versioning = b"<Status>Enabled" in request.body
        return _reply(200)

    def add(self, bucket: _Bucket, key: str, body: bytes | None, headers: dict[str, str]) -> _Version:
        self.writes += 1
        versions = bucket.objects.setdefault(key, [])
        name = f"v{self.writes:08}" if bucket.versioning else "null"
        for version in versions:
            version.gone = version.gone or version.id == name
        etag = None if body is None else f'"{_md5(body).hex()}"'
        gone = body is None and not bucket.versioning and bucket.version(key) is None
        versions.append(_Version(self.writes, name, _now(), body, etag, headers, gone))
        return versions[-1]

    def get(self, bucket: _Bucket, request: Request) -> S3Response:
        headers, version = request.headers, bucket.version(request.key, request.query.get("versionId"))
        is_by_id = "versionId" in request.query
        if version is None:
            return _failure(404, "NoSuchVersion" if is_by_id else "NoSuchKey")
        if version.body is None:
            response = _failure(405, "MethodNotAllowed") if is_by_id else _failure(404, "NoSuchKey")
            modified = {"last-modified": _http_date(version.time)} if is_by_id else {}
            response.headers.update({**version.identity(), **modified, "x-amz-delete-marker": "true"})
            return response
        status = _status_by_conditions(headers, "", version)
        if status == 412:
            return _failure(412, "PreconditionFailed")
        told = {**version.identity(), "last-modified": _http_date(version.time)}
        if status == 304:
            return _reply(304, told)
        kept = _picked(version.headers, _KEPT_HEADERS, _STORAGE_HEADERS)
        told = {"content-type": "binary/octet-stream", "accept-ranges": "bytes", **kept, **told}
        query = request.query
        told.update({name.removeprefix("response-"): query[name] for name in query if name.startswith("response-")})
        asked = re.fullmatch(r"bytes=(\d*)-(\d*)", headers.get("range", ""))
        if not asked or not any(asked.groups()):
            if headers.get("x-amz-checksum-mode") == "ENABLED":
                told.update(_picked(version.headers, _CHECKSUM_HEADERS))
            return _reply(200, told, version.body)
        size = len(version.body)
        first = int(asked[1]) if asked[1] else max(0, size - int(asked[2]))
        last = min(int(asked[2]), size - 1) if all(asked.groups()) else size - 1
        if first > last:
            return _failure(416, "InvalidRange")
        return _reply(206, {**told, "content-range": f"bytes {first}-{last}/{size}"}, version.body[first : last + 1])

    def refusal(self, bucket: _Bucket, request: Request) -> S3Response | None:
        """The error if the conditions for a new object are not met."""
        current = bucket.version(request.key)
        if "if-none-match" in request.headers and current and current.body is not None:
            return _failure(412, "PreconditionFailed")
        return _unmet(request.headers.get("if-match"), current)

    def put(self, bucket: _Bucket, request: Request) -> S3Response:
        headers = request.headers
        if unmet := self.refusal(bucket, request):
            return unmet
        if "x-amz-copy-source" in headers:
            return self.copy(bucket, request.key, headers)
        kept = _picked(headers, _KEPT_HEADERS, _STORAGE_HEADERS, _CHECKSUM_HEADERS)
        version = self.add(bucket, request.key, request.body, kept)
        return _reply(200, {**version.identity(), **_picked(headers, _CHECKSUM_HEADERS)})

    def source(self, headers: Mapping[str, str]) -> tuple[_Version | None, str]:
        """What a request copies, and the id by which it names that."""
        place, _, wanted = headers["x-amz-copy-source"].removeprefix("/").partition("?versionId=")
        name, _, source_key = unquote(place).partition("/")
        return self.bucket(name).version(source_key, wanted or None), wanted

    def copy(self, bucket: _Bucket, key: str, headers: Mapping[str, str]) -> S3Response:
        source, wanted = self.source(headers)
        if source is None or source.body is None:
            return _failure(404, "NoSuchKey")
        if _status_by_conditions(headers, "x-amz-copy-source-", source) != 200:
            return _failure(412, "PreconditionFailed")
        replaces, storage = headers.get("x-amz-metadata-directive") == "REPLACE", _picked(headers, _STORAGE_HEADERS)
        if source is bucket.version(key) and not (wanted or replaces or storage):
            return _failure(400, "InvalidRequest")
        kept = _picked(headers if replaces else source.headers, _KEPT_HEADERS)
        copy = self.add(bucket, key, source.body, {**kept, **_picked(source.headers, _CHECKSUM_HEADERS), **storage})
        modified = _iso_date(copy.time)
        return _xml(200, "CopyObjectResult", _elements(ETag=copy.etag, LastModified=modified), **copy.identity())

    def delete(self, bucket: _Bucket, key: str, wanted: str | None, condition: str | None) -> S3Response:
        version = bucket.version(key, wanted)
        if unmet := _unmet(condition, version):
            return unmet
        if wanted is not None:
            if version:
                version.gone = True
            return _reply(204, {"x-amz-version-id": wanted})
        marker = self.add(bucket, key, None, {})
        return _reply(204, {} if marker.gone else {**marker.identity(), "x-amz-delete-marker": "true"})

    def delete_many(self, bucket: _Bucket, body: str) -> S3Response:
        results, objects = [], re.findall(r"<Object>(.*?)</Object>", body, re.S)
        if not 0 < len(objects) <= _KEYS_MAX:
            return _failure(400, "MalformedXML")
        for one in objects:
            told = {name: html.unescape(text) for name, text in re.findall(r"<(\w+)>(.*?)</", one, re.S)}
            key, wanted = told.get("Key", ""), told.get("VersionId")
            status = self.delete(bucket, key, wanted, told.get("ETag")).status
            if status != 204:
                code = "NoSuchKey" if status == 404 else "PreconditionFailed"
                results.append(f"<Error>{_elements(Key=key, Code=code)}</Error>")
            elif "<Quiet>true" not in body:
                results.append(f"<Deleted>{_elements(Key=key, VersionId=wanted)}</Deleted>")
        return _xml(200, "DeleteResult", "".join(reversed(results) if _may("deletes reversed") else results))

    def route_upload(self, bucket: _Bucket, request: Request, operation: str | None) -> S3Response:
        uploads = bucket.uploads.setdefault(request.key, [])
        if operation == "CreateMultipartUpload":
            name = f"u{len(uploads) + 1:08}{_md5(request.key.encode())[:4].hex()}"
            uploads.append(_Upload(name, _now(), request.headers))
            text = _elements(Bucket=request.bucket, Key=request.key, UploadId=name)
            return _xml(200, "InitiateMultipartUploadResult", text)
        upload = next((one for one in uploads if one.id == request.query["uploadId"]), None)
        if operation == "CompleteMultipartUpload" and upload and upload.object and _may("completes again"):
            return self.completed(upload.object, request)
        if upload is None or not upload.is_open:
            return _failure(404, "NoSuchUpload")
        if operation == "UploadPart":
            return self.upload_part(upload, request)
        if operation == "CompleteMultipartUpload":
            return self.complete(bucket, upload, request)
        if operation == "ListParts":
            return self.list_parts(upload, request)
        upload.is_open = False
        return _reply(204)

    def upload_part(self, upload: _Upload, request: Request) -> S3Response:
        """A part replaces an earlier one with its number."""
        headers, body = request.headers, request.body
        if copies := "x-amz-copy-source" in headers:
            source, _ = self.source(headers)
            if source is None or source.body is None:
                return _failure(404, "NoSuchKey")
            if _status_by_conditions(headers, "x-amz-copy-source-", source) != 200:
                return _failure(412, "PreconditionFailed")
            body = source.body
            if "x-amz-copy-source-range" in headers:
                asked = re.fullmatch(r"bytes=(\d+)-(\d+)", headers["x-amz-copy-source-range"])
                if not asked or not int(asked[1]) <= int(asked[2]) < len(body):
                    return _failure(400, "InvalidArgument")
                body = body[int(asked[1]) : int(asked[2]) + 1]
        part = upload.parts[int(request.query["partNumber"])] = _Part(body, f'"{_md5(body).hex()}"', _now())
        if copies:
            return _xml(200, "CopyPartResult", _elements(ETag=part.etag, LastModified=_iso_date(part.time)))
        return _reply(200, {"etag": part.etag, **_picked(headers, _CHECKSUM_HEADERS)})

    def complete(self, bucket: _Bucket, upload: _Upload, request: Request) -> S3Response:
        """A refused request leaves the upload open."""
        headers = request.headers
        named = [
            {name: html.unescape(text).strip().replace('"', "") for name, text in re.findall(r"<(\w+)>([^<]*)</", one)}
            for one in re.findall(r"<Part>(.*?)</Part>", request.body.decode(errors="replace"), re.S)
        ]
        if not named or not all(re.fullmatch("[0-9]+", one.get("PartNumber", "")) for one in named):
            return _failure(400, "MalformedXML")
        numbers = [int(one["PartNumber"]) for one in named]
        if numbers != sorted(set(numbers)):
            return _failure(400, "InvalidPartOrder")
        parts = [upload.parts[number] for number in numbers if number in upload.parts]
        if [part.etag for part in parts] != [f'"{one.get("ETag")}"' for one in named]:
            return _failure(400, "InvalidPart")
        if any(len(part.body) < self.min_part_size for part in parts[:-1]):
            return _failure(400, "EntityTooSmall")
        body = b"".join(part.body for part in parts)
        if headers.get("x-amz-mp-object-size", str(len(body))) != str(len(body)):
            return _failure(400, "InvalidRequest")
        is_whole = (upload.headers | headers).get("x-amz-checksum-type") == "FULL_OBJECT"
        checksums = _picked(headers, _CHECKSUM_HEADERS) if is_whole else {}
        if has_wrong_digest(checksums, body):
            return _failure(400, "BadDigest")
        if unmet := self.refusal(bucket, request):
            return unmet
        kept = _picked(upload.headers, _KEPT_HEADERS, _STORAGE_HEADERS)
        upload.object = self.add(bucket, request.key, body, kept | checksums)
        upload.object.etag = f'"{_md5(b"".join(_md5(part.body) for part in parts)).hex()}-{len(parts)}"'
        upload.is_open = False
        return self.completed(upload.object, request)

    def completed(self, made: _Version, request: Request) -> S3Response:
        place = f"http://{request.host}/{request.path}"
        text = _elements(Location=place, Bucket=request.bucket, Key=request.key, ETag=made.etag)
        return _xml(200, "CompleteMultipartUploadResult", text, **made.identity())

    def list_parts(self, upload: _Upload, request: Request) -> S3Response:
        after, asked = int(request.query.get("part-number-marker", 0)), request.query.get("max-parts")
        rows = sorted(number for number in upload.parts if number > after)
        page = rows[: self.limit(asked, str(after))]
        text = _elements(Bucket=request.bucket, Key=request.key, UploadId=upload.id, PartNumberMarker=after)
        text += _elements(NextPartNumberMarker=page[-1] if page else None, MaxParts=asked or _KEYS_MAX)
        text += _elements(IsTruncated=0 < len(page) < len(rows))
        for number in page:
            part = upload.parts[number]
            told = _elements(PartNumber=number, LastModified=_iso_date(part.time), ETag=part.etag, Size=len(part.body))
            text += f"<Part>{told}</Part>"
        return _xml(200, "ListPartsResult", text)

    def list_uploads(self, bucket: _Bucket, request: Request) -> S3Response:
        query, coded = request.query, request.coded
        prefix, after, marker = query.get("prefix", ""), query.get("key-marker", ""), query.get("upload-id-marker")
        rows = [
            (key, one)
            for key in sorted(bucket.uploads)
            for one in bucket.uploads[key]
            if key.startswith(prefix) and one.is_open and (key > after or (key == after and marker and one.id > marker))
        ]
        page = rows[: self.limit(query.get("max-uploads"), after)]
        text = _elements(Bucket=request.bucket, Prefix=coded(prefix), MaxUploads=query.get("max-uploads", _KEYS_MAX))
        text += _elements(EncodingType=query.get("encoding-type"), IsTruncated=0 < len(page) < len(rows))
        if 0 < len(page) < len(rows):
            text += _elements(NextKeyMarker=coded(page[-1][0]), NextUploadIdMarker=page[-1][1].id)
        for key, one in page:
            text += f"<Upload>{_elements(Key=coded(key), UploadId=one.id, Initiated=_iso_date(one.time))}</Upload>"
        return _xml(200, "ListMultipartUploadsResult", text)

    def may_in_listing(self, name: str) -> bool:
        """Listings do not vary if their page size was given."""
        return self.page_size is None and _may(name)

    def limit(self, asked: str | None, after: str) -> int:
        """How many entries the page gets that follows `after`."""
        size = _drawn("page size", _PAGE_SIZES) if self.page_size is None else self.page_size
        if size < _KEYS_MAX and self.may_in_listing("uneven pages"):
            size = _drawn(f"page after {after}", (size, 1, size + 1))
        return min(int(asked or _KEYS_MAX), _KEYS_MAX, size)

    def listing(self, bucket: _Bucket, request: Request) -> tuple[list[str], str]:
        """The keys under the prefix, and the settings that a listing repeats."""
        prefix, asked = request.query.get("prefix", ""), int(request.query.get("max-keys", 1000))
        head = _elements(MaxKeys=asked, EncodingType=request.query.get("encoding-type"))
        return sorted(key for key in bucket.objects if key.startswith(prefix)), head

    def list_objects(self, bucket: _Bucket, request: Request, is_stale: bool) -> S3Response:
        """A stale listing lacks the last write under its prefix."""
        keys, head = self.listing(bucket, request)
        query, coded = request.query, request.coded
        prefix, delimiter, token = query.get("prefix", ""), query.get("delimiter"), query.get("continuation-token")
        has_odd_tokens = self.may_in_listing("tokens")
        after = _key_of(token, has_odd_tokens) if token else query.get("start-after", query.get("marker", ""))
        if after is None:
            return _failure(400, "InvalidArgument")
        last_write = max((bucket.objects[key][-1].number for key in keys if is_stale), default=0)
        rows: dict[str, _Version | None] = {}  # a common prefix has no version
        for key in keys:
            versions = [None, *bucket.objects[key]]
            version = versions[-2] if bucket.objects[key][-1].number == last_write else bucket.version(key)
            cut = key.find(delimiter, len(prefix)) if delimiter else -1
            row = key if cut < 0 else key[: cut + len(delimiter or "")]
            if version and version.body is not None and row > after:
                rows[row] = version if cut < 0 else None
        page = list(rows.items())[: self.limit(query.get("max-keys"), after)]
        last = page[-1][0] if 0 < len(page) < len(rows) else None
        has_tokens = query.get("list-type") == "2"
        if has_tokens and rows and self.may_in_listing("empty pages"):
            # S3 may spend a whole page on keys that were deleted.
            for key in (key for key in keys if after < key < next(iter(rows))):
                version = bucket.version(key)
                if (not version or version.body is None) and not (delimiter and delimiter in key[len(prefix) :]):
                    page, last = [], key
        text = _elements(Name=request.bucket, Prefix=coded(prefix), Delimiter=coded(delimiter or None)) + head
        text += _elements(IsTruncated=last is not None)
        if has_tokens:
            following = last and _token_of(last, has_odd_tokens)
            text += _elements(KeyCount=len(page), ContinuationToken=token, NextContinuationToken=following)
            text += _elements(StartAfter=coded(query.get("start-after")))
        else:
            following = coded(last) if delimiter or not self.may_in_listing("no next marker") else None
            text += _elements(Marker=coded(after), NextMarker=following)
        for key, version in page:
            text += f"<Contents>{_elements(Key=coded(key))}{version.described()}</Contents>" if version else ""
        for key, version in page:
            text += "" if version else f"<CommonPrefixes>{_elements(Prefix=coded(key))}</CommonPrefixes>"
        return _xml(200, "ListBucketResult", text)

    def list_versions(self, bucket: _Bucket, request: Request) -> S3Response:
        keys, head = self.listing(bucket, request)
        after, wanted = request.query.get("key-marker", ""), request.query.get("version-id-marker")
        marker = max((one.number for one in bucket.objects.get(after, ()) if one.id == wanted), default=0)
        rows = [
            (key, version, age)
            for key in keys
            for age, version in enumerate(one for one in reversed(bucket.objects[key]) if not one.gone)
            if key > after or (key == after and version.number < marker)
        ]
        page = rows[: self.limit(request.query.get("max-keys"), after)]
        text = _elements(Name=request.bucket, Prefix=request.coded(request.query.get("prefix", ""))) + head
        text += _elements(IsTruncated=0 < len(page) < len(rows))
        if 0 < len(page) < len(rows):
            text += _elements(NextKeyMarker=request.coded(page[-1][0]), NextVersionIdMarker=page[-1][1].id)
        for key, version, age in page:
            tag = "DeleteMarker" if version.body is None else "Version"
            named = _elements(Key=request.coded(key), VersionId=version.id, IsLatest=age == 0)
            text += f"<{tag}>{named}{version.described()}</{tag}>"
        return _xml(200, "ListVersionsResult", text)


class _RawBody(io.BytesIO):
    """What botocore reads a response from."""

    def stream(self) -> Iterator[bytes]:
        yield self.read()


class _AsyncRawBody:
    """What aiobotocore reads a response from, in place of a response of aiohttp."""

    def __init__(self, url: str, response: S3Response) -> None:
        self.url, self.status, self.headers = url, response.status, response.headers
        self.raw_headers = tuple((name.encode(), value.encode()) for name, value in response.headers.items())
        self.content = asyncio.StreamReader(limit=len(response.body) + 1)
        self.content.feed_data(response.body)
        self.content.feed_eof()

    async def read(self) -> bytes:
        return await self.content.read()

    def close(self) -> None:
        """There is no connection to give back."""

    release = close

    async def __aenter__(self) -> _AsyncRawBody:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


def _request_of(prepared: Any, body: Any, event_name: str) -> Request:
    """`prepared` is a request of botocore."""
    headers = {name: one.decode() if isinstance(one, bytes) else one for name, one in prepared.headers.items()}
    target = "object" if re.search(r"\.(Get|Head|Put|Copy|Delete)Object$", event_name) else ""
    target = "bucket" if re.search(r"\.(\w+Bucket|ListObjects)$", event_name) else target
    content = body.encode() if isinstance(body, str) else bytes(body or b"")
    return Request(prepared.method, prepared.url, headers, content, target)


class SimulatedS3:
    """S3 in memory, with gated requests: conditions, ranges, copies, versions, multipart uploads and paged listings.

    Each run draws what S3 may do, such as short pages. Buckets exist once they are named, and signatures are not
    checked. What it does not implement, such as an object lock, is answered with 501.

    `versioning` is the default of every bucket. With `page_size`, all pages of a listing but the last have that many
    entries, up to 1,000. All parts of an upload but the last need `min_part_size` bytes. `endpoint` is the URL that
    your client uses, if that cannot be changed.
    """

    # For the client's settings. With any other URL, the requests have to show where the bucket is named.
    endpoint = "http://s3.simulated.invalid"

    def __init__(
        self,
        *,
        versioning: bool = False,
        page_size: int | None = None,
        min_part_size: int = _PART_BYTES_MIN,
        endpoint: str | None = None,
    ) -> None:
        self.endpoint = endpoint or self.endpoint
        self._buckets = _Buckets(versioning, page_size, min_part_size, self.endpoint)
        own = ("truncate", "throttle", "conflict", "stale-list", "duplicate", "pause", "restart-client")
        faults.extend(name for name in own if name not in faults)

    def respond(self, method: str, url: str, headers: Mapping[str, str] | None = None, body: bytes = b"") -> S3Response:
        """Answers at once, without gates or faults."""
        return self._buckets.answer(Request(method, url, headers or {}, body))

    async def request(
        self, method: str, url: str, headers: Mapping[str, str] | None = None, body: bytes = b""
    ) -> S3Response:
        """One HTTP request. A fault of the network raises a ConnectionError."""
        response: S3Response = await through_gates(self._call(Request(method, url, headers or {}, body), network_error))
        return response

    def attach(self, client: Any) -> Any:
        """Answers the requests of a boto3 or aiobotocore client, and returns it.

        In a coroutine, call the methods of a boto3 client with `asyncio.to_thread`.
        """
        is_async = inspect.iscoroutinefunction(getattr(client, "close", None))
        responses = importlib.import_module("aiobotocore.awsrequest" if is_async else "botocore.awsrequest")
        errors = importlib.import_module("botocore.exceptions")

        def error(_: str) -> Any:
            return errors.ConnectionClosedError(endpoint_url=self.endpoint)

        def send(request: Any, event_name: str, **_: object) -> Any:
            body = request.body.read() if hasattr(request.body, "read") else request.body
            response = through_gates_blocking(self._call(_request_of(request, body, event_name), error))
            return responses.AWSResponse(request.url, response.status, response.headers, _RawBody(response.body))

        async def send_async(request: Any, event_name: str, **_: object) -> Any:
            body = request.body.read() if hasattr(request.body, "read") else request.body
            body = await body if inspect.isawaitable(body) else body
            response = await through_gates(self._call(_request_of(request, body, event_name), error))
            raw = _AsyncRawBody(request.url, response)
            return responses.AioAWSResponse(request.url, response.status, response.headers, raw)

        client.meta.events.register("before-send.s3", send_async if is_async else send)
        return client

    def _call(self, request: Request, error: Callable[[str], BaseException]) -> StorageCall:
        self._buckets.addresses.resolve(request)
        reads, place = request.method in ("GET", "HEAD"), f"{request.bucket}/{request.key}"
        conditions = [name for name in ("if-match", "if-none-match") if name in request.headers]
        query = request.query
        of_upload = "&".join(f"{name}={query[name]}" for name in ("uploadId", "partNumber") if name in query)
        of_upload = "?uploads" if "uploads" in query else of_upload and f"?{of_upload}"
        text = f"{request.method} {place}" + (of_upload if request.key else f"?{query.get('prefix', '')}")

        def effect(fault: str | None) -> S3Response:
            if fault == "throttle":
                # S3 sends the status of these requests before it has done their work.
                is_long = "x-amz-copy-source" in request.headers or operation_of(request) == "CompleteMultipartUpload"
                return _failure(200 if is_long and _may("errors with 200") else 503, "SlowDown")
            if fault == "conflict":
                return _failure(409, "ConditionalRequestConflict" if conditions else "OperationAborted")
            if fault == "duplicate":
                self._buckets.answer(request)
            response = self._buckets.answer(request, fault == "stale-list")
            if fault == "truncate":
                raise error(fault)
            return _failure(500, "InternalError") if fault == "500" else response

        return StorageCall(
            kind="write" if not reads else "read" if request.key or request.method == "HEAD" else "list",
            key=place if request.key and "x-amz-copy-source" not in request.headers else None,
            text=text,
            detail=lambda: " ".join([text, *conditions, _message_in(request.body)]).rstrip(),
            effect=effect,
            error=error,
            told=_told,
            s3=True,
        )
