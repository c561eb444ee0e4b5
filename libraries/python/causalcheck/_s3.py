"""S3 in memory. It answers as libraries/node/simulation-s3.js does."""

from __future__ import annotations

import asyncio
import base64
import bisect
import email.utils
import hashlib
import html
import importlib
import inspect
import io
import itertools
import re
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Generic, TypeVar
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
_Value = TypeVar("_Value")


@dataclass
class S3Response:
    status: int
    headers: dict[str, str]  # with names in lower case
    body: bytes


@dataclass
class _Version:
    number: int  # of the request that has begun it; the highest is the current one
    time: int
    body: bytes  # empty once only its description is needed
    size: int
    etag: str | None  # a delete marker has none
    headers: dict[str, str]
    id: str = "null"

    def __lt__(self, other: _Version) -> bool:
        return self.number < other.number

    def identity(self) -> dict[str, str]:
        told = {"etag": self.etag, "x-amz-version-id": None if self.id == "null" else self.id}
        return {name: value for name, value in told.items() if value}

    def as_origin(self) -> dict[str, str]:
        return {} if self.id == "null" else {"x-amz-copy-source-version-id": self.id}

    def described(self) -> str:
        modified = _iso_date(self.time)
        if self.etag is None:
            return _elements(LastModified=modified)
        storage = self.headers.get("x-amz-storage-class", "STANDARD")
        return _elements(LastModified=modified, ETag=self.etag, Size=self.size, StorageClass=storage)


@dataclass
class _KeyHistory:
    """What has been written to one key. It stays after a delete."""

    versions: list[_Version] = field(default_factory=list)  # those that exist, by number
    highest: int = 0  # this number and the next outlast their versions
    of_null: int = 0  # of the last version with the id "null"
    last_write: int = 0  # this and the next are for stale listings
    before_last_write: _Version | None = None

    @property
    def current(self) -> _Version | None:
        return self.versions[-1] if self.versions else None


@dataclass
class _Part:
    body: bytes
    etag: str
    time: int
    checksums: dict[str, str]


@dataclass
class _Upload:
    id: str
    number: int  # the object gets this and the time
    time: int
    headers: dict[str, str]
    parts: dict[int, _Part] = field(default_factory=dict)
    is_open: bool = True
    object: _Version | None = None  # what it was completed as

    def close(self) -> None:
        self.is_open = False
        self.parts.clear()

    @property
    def checksum_type(self) -> str | None:
        algorithm = self.headers.get("x-amz-checksum-algorithm", "").upper()
        usual = None if not algorithm else "FULL_OBJECT" if algorithm == "CRC64NVME" else "COMPOSITE"
        return self.headers.get("x-amz-checksum-type", usual)

    def described(self) -> str:
        storage, algorithm = self.headers.get("x-amz-storage-class", "STANDARD"), self.headers.get("x-amz-checksum-algorithm")
        return _elements(StorageClass=storage, ChecksumAlgorithm=algorithm, ChecksumType=self.checksum_type)


class _ByKey(Generic[_Value]):
    """A map that lists its keys in order."""

    def __init__(self) -> None:
        self._values: dict[str, _Value] = {}
        self._keys: list[str] = []

    def get(self, key: str) -> _Value | None:
        return self._values.get(key)

    def set(self, key: str, value: _Value) -> _Value:
        if key not in self._values:
            bisect.insort(self._keys, key)
        self._values[key] = value
        return value

    def under(self, prefix: str, first: str = "") -> Iterator[tuple[str, _Value]]:
        """The keys from `first` on that begin with `prefix`."""
        for place in range(bisect.bisect_left(self._keys, max(prefix, first)), len(self._keys)):
            if not (key := self._keys[place]).startswith(prefix):
                return
            yield key, self._values[key]


@dataclass
class _Bucket:
    versioning: str | None  # "Enabled" or "Suspended"
    objects: _ByKey[_KeyHistory] = field(default_factory=_ByKey)
    uploads: _ByKey[list[_Upload]] = field(default_factory=_ByKey)

    def history(self, key: str) -> _KeyHistory:
        return self.objects.get(key) or _KeyHistory()

    def version(self, key: str, wanted: str | None = None) -> _Version | None:
        """The newest one, or the one with this id."""
        return next((one for one in reversed(self.history(key).versions) if wanted in (None, one.id)), None)

    def upload(self, request: Request) -> _Upload | None:
        return next((one for one in self.uploads.get(request.key) or () if one.id == request.query.get("uploadId")), None)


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


def _checksum_elements(headers: Mapping[str, str]) -> str:
    checksums = _picked(headers, _CHECKSUM_HEADERS)
    return _elements(**{f"Checksum{name.rpartition('-')[2].upper()}": value for name, value in checksums.items()})


def _is_conditional_write(request: Request) -> bool:
    return request.method not in ("GET", "HEAD") and ("if-match" in request.headers or "if-none-match" in request.headers)


def _page(rows: Iterable[_Value], size: int) -> tuple[list[_Value], bool]:
    """The first rows, and whether it is truncated."""
    page = list(itertools.islice(rows, size + 1))
    return page[:size], 0 < size < len(page)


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
    if current is None or current.etag is None:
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
        return self.buckets.setdefault(name, _Bucket("Enabled" if self.versioning else None))

    def regroup(self, name: str, directories: set[str]) -> None:
        """What was taken for buckets has turned out to be directories of the bucket `name`."""
        moved = {one: (self.bucket(one).objects, self.bucket(one).uploads) for one in directories}
        for directory in directories:
            self.bucket(directory).objects, self.bucket(directory).uploads = _ByKey(), _ByKey()
        for directory, (objects, uploads) in moved.items():
            for key, history in objects.under(""):
                self.bucket(name).objects.set(f"{unquote(directory)}/{key}", history)
            for key, begun in uploads.under(""):
                self.bucket(name).uploads.set(f"{unquote(directory)}/{key}", begun)

    def conflicted(self, request: Request) -> S3Response:
        """The response to a request that has met a rival. It ends the upload of a conditional completion."""
        if not _is_conditional_write(request):
            return _failure(409, "OperationAborted")
        if upload := self.bucket(request.bucket).upload(request):
            upload.close()
        return _failure(409, "ConditionalRequestConflict")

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
            return _xml(200, "VersioningConfiguration", _elements(Status=bucket.versioning))
        if operation == "PutBucketVersioning":
            bucket.versioning = "Enabled" if b"<Status>Enabled" in request.body else "Suspended"
            return _reply(200)
        if operation == "CreateBucket":
            return _reply(200, {"location": f"/{request.bucket}"})
        return _reply(200, {"x-amz-bucket-region": "us-east-1"})

    def new_version(self, body: bytes | None, headers: dict[str, str]) -> _Version:
        """One that begins now. Without a body it is a delete marker."""
        self.writes += 1
        etag = None if body is None else f'"{_md5(body).hex()}"'
        return _Version(self.writes, _now(), body or b"", len(body or b""), etag, headers)

    def add(self, bucket: _Bucket, key: str, version: _Version) -> _Version:
        history = bucket.objects.set(key, bucket.history(key))
        history.last_write = self.writes
        history.before_last_write = history.current and replace(history.current, body=b"")
        history.highest = max(history.highest, version.number)
        if bucket.versioning == "Enabled":
            version.id = f"v{version.number:08}"
        else:
            history.of_null = version.number
            history.versions = [one for one in history.versions if one.id != "null"]
        if version.etag or bucket.versioning:
            bisect.insort(history.versions, version)
        return version

    def get(self, bucket: _Bucket, request: Request) -> S3Response:
        headers, version = request.headers, bucket.version(request.key, request.query.get("versionId"))
        is_by_id = "versionId" in request.query
        if version is None:
            return _failure(404, "NoSuchVersion" if is_by_id else "NoSuchKey")
        if version.etag is None:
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
        # S3 ignores a range that is reversed, like one that it cannot read.
        if not asked or not any(asked.groups()) or (all(asked.groups()) and int(asked[2]) < int(asked[1])):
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
        if "if-none-match" in request.headers and current and current.etag:
            return _failure(412, "PreconditionFailed")
        return _unmet(request.headers.get("if-match"), current)

    def put(self, bucket: _Bucket, request: Request) -> S3Response:
        headers = request.headers
        if unmet := self.refusal(bucket, request):
            return unmet
        if "x-amz-copy-source" in headers:
            return self.copy(bucket, request.key, headers)
        kept = _picked(headers, _KEPT_HEADERS, _STORAGE_HEADERS, _CHECKSUM_HEADERS)
        version = self.add(bucket, request.key, self.new_version(request.body, kept))
        return _reply(200, {**version.identity(), **_picked(headers, _CHECKSUM_HEADERS)})

    def source(self, headers: Mapping[str, str]) -> tuple[_Version | None, str]:
        """What a request copies, and the id by which it names that."""
        place, _, wanted = headers["x-amz-copy-source"].removeprefix("/").partition("?versionId=")
        name, _, source_key = unquote(place).partition("/")
        return self.bucket(name).version(source_key, wanted or None), wanted

    def copy(self, bucket: _Bucket, key: str, headers: Mapping[str, str]) -> S3Response:
        source, wanted = self.source(headers)
        if source is None or source.etag is None:
            return _failure(404, "NoSuchKey")
        if _status_by_conditions(headers, "x-amz-copy-source-", source) != 200:
            return _failure(412, "PreconditionFailed")
        replaces, storage = headers.get("x-amz-metadata-directive") == "REPLACE", _picked(headers, _STORAGE_HEADERS)
        if source is bucket.version(key) and not (wanted or replaces or storage):
            return _failure(400, "InvalidRequest")
        kept = _picked(headers if replaces else source.headers, _KEPT_HEADERS)
        kept |= _picked(source.headers, _CHECKSUM_HEADERS) | storage
        copy = self.add(bucket, key, self.new_version(source.body, kept))
        text = _elements(ETag=copy.etag, LastModified=_iso_date(copy.time)) + _checksum_elements(kept)
        return _xml(200, "CopyObjectResult", text, **copy.identity(), **source.as_origin())

    def delete(self, bucket: _Bucket, key: str, wanted: str | None, condition: str | None) -> S3Response:
        version = bucket.version(key, wanted)
        if unmet := _unmet(condition, version):
            return unmet
        if wanted is None:
            version = self.add(bucket, key, self.new_version(None, {}))
            if not bucket.versioning:
                return _reply(204)
        elif version:
            bucket.history(key).versions.remove(version)
        if version and version.etag is None:
            return _reply(204, {"x-amz-version-id": version.id, "x-amz-delete-marker": "true"})
        return _reply(204, {"x-amz-version-id": wanted or ""})

    def delete_many(self, bucket: _Bucket, body: str) -> S3Response:
        results, objects = [], re.findall(r"<Object>(.*?)</Object>", body, re.S)
        if not 0 < len(objects) <= _KEYS_MAX:
            return _failure(400, "MalformedXML")
        for one in objects:
            told = {name: html.unescape(text) for name, text in re.findall(r"<(\w+)>(.*?)</", one, re.S)}
            key, wanted = told.get("Key", ""), told.get("VersionId")
            response, text = self.delete(bucket, key, wanted, told.get("ETag")), _elements(Key=key, VersionId=wanted)
            if response.status != 204:
                code = "NoSuchKey" if response.status == 404 else "PreconditionFailed"
                results.append(f"<Error>{text}{_elements(Code=code, Message=code)}</Error>")
            elif "<Quiet>true" not in body:
                if "x-amz-delete-marker" in response.headers:
                    text += _elements(DeleteMarker=True, DeleteMarkerVersionId=response.headers["x-amz-version-id"])
                results.append(f"<Deleted>{text}</Deleted>")
        return _xml(200, "DeleteResult", "".join(reversed(results) if _may("deletes reversed") else results))

    def begin_upload(self, bucket: _Bucket, request: Request) -> S3Response:
        uploads = bucket.uploads.set(request.key, bucket.uploads.get(request.key) or [])
        name = f"u{len(uploads) + 1:08}{_md5(request.key.encode())[:4].hex()}"
        self.writes += 1
        uploads.append(upload := _Upload(name, self.writes, _now(), request.headers))
        headers = {}
        if algorithm := request.headers.get("x-amz-checksum-algorithm"):
            headers = {"x-amz-checksum-algorithm": algorithm, "x-amz-checksum-type": upload.checksum_type or ""}
        text = _elements(Bucket=request.bucket, Key=request.key, UploadId=name)
        return _xml(200, "InitiateMultipartUploadResult", text, **headers)

    def route_upload(self, bucket: _Bucket, request: Request, operation: str | None) -> S3Response:
        if operation == "CreateMultipartUpload":
            return self.begin_upload(bucket, request)
        upload = bucket.upload(request)
        if operation == "CompleteMultipartUpload" and upload and upload.object and _may("completes again"):
            return self.completed(upload, upload.object, request)
        if upload is None or not upload.is_open:
            return _failure(404, "NoSuchUpload")
        if operation == "UploadPart":
            return self.upload_part(upload, request)
        if operation == "CompleteMultipartUpload":
            return self.complete(bucket, upload, request)
        if operation == "ListParts":
            return self.list_parts(upload, request)
        upload.close()
        return _reply(204)

    def upload_part(self, upload: _Upload, request: Request) -> S3Response:
        """A part replaces an earlier one with its number."""
        headers, body, origin = request.headers, request.body, {}
        if copies := "x-amz-copy-source" in headers:
            source, _ = self.source(headers)
            if source is None or source.etag is None:
                return _failure(404, "NoSuchKey")
            if _status_by_conditions(headers, "x-amz-copy-source-", source) != 200:
                return _failure(412, "PreconditionFailed")
            body, origin = source.body, source.as_origin()
            if "x-amz-copy-source-range" in headers:
                asked = re.fullmatch(r"bytes=(\d+)-(\d+)", headers["x-amz-copy-source-range"])
                if not asked or not int(asked[1]) <= int(asked[2]) < len(body):
                    return _failure(400, "InvalidArgument")
                body = body[int(asked[1]) : int(asked[2]) + 1]
        part = _Part(body, f'"{_md5(body).hex()}"', _now(), _picked(headers, _CHECKSUM_HEADERS))
        upload.parts[int(request.query["partNumber"])] = part
        if copies:
            return _xml(200, "CopyPartResult", _elements(ETag=part.etag, LastModified=_iso_date(part.time)), **origin)
        return _reply(200, {"etag": part.etag, **part.checksums})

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
        is_whole = headers.get("x-amz-checksum-type", upload.checksum_type) == "FULL_OBJECT"
        checksums = _picked(headers, _CHECKSUM_HEADERS) if is_whole else {}
        if has_wrong_digest(checksums, body):
            return _failure(400, "BadDigest")
        if unmet := self.refusal(bucket, request):
            return unmet
        kept = _picked(upload.headers, _KEPT_HEADERS, _STORAGE_HEADERS)
        made = self.new_version(body, kept | checksums)
        made.etag = f'"{_md5(b"".join(_md5(part.body) for part in parts)).hex()}-{len(parts)}"'
        self.add_uploaded(bucket, upload, request, made)
        upload.object = replace(made, body=b"")
        upload.close()
        return self.completed(upload, made, request)

    def add_uploaded(self, bucket: _Bucket, upload: _Upload, request: Request, made: _Version) -> None:
        """An object dates from the start of its upload, so a write that has begun since then may stay the current one.

        But a condition that is met has been checked against that write.
        """
        made.time = upload.time
        is_overtaken, has_versions = bucket.history(request.key).highest > upload.number, bucket.versioning == "Enabled"
        loses = is_overtaken and not _is_conditional_write(request) and (has_versions or _may("uploads overtaken"))
        if loses or not is_overtaken:
            made.number = upload.number
        if not loses or has_versions:
            self.add(bucket, request.key, made)

    def completed(self, upload: _Upload, made: _Version, request: Request) -> S3Response:
        place = f"http://{request.host}/{request.path}"
        text = _elements(Location=place, Bucket=request.bucket, Key=request.key, ETag=made.etag)
        text += _checksum_elements(made.headers) + _elements(ChecksumType=upload.checksum_type)
        return _xml(200, "CompleteMultipartUploadResult", text, **made.identity())

    def list_parts(self, upload: _Upload, request: Request) -> S3Response:
        after, asked = int(request.query.get("part-number-marker", 0)), request.query.get("max-parts")
        page, is_cut = _page(sorted(number for number in upload.parts if number > after), self.limit(asked, str(after)))
        text = _elements(Bucket=request.bucket, Key=request.key, UploadId=upload.id) + upload.described()
        text += _elements(PartNumberMarker=after, NextPartNumberMarker=page[-1] if page else None)
        text += _elements(MaxParts=asked or _KEYS_MAX, IsTruncated=is_cut)
        for number in page:
            part = upload.parts[number]
            told = _elements(PartNumber=number, LastModified=_iso_date(part.time), ETag=part.etag, Size=len(part.body))
            text += f"<Part>{told}{_checksum_elements(part.checksums)}</Part>"
        return _xml(200, "ListPartsResult", text)

    def list_uploads(self, bucket: _Bucket, request: Request) -> S3Response:
        query, coded = request.query, request.coded
        prefix, after, marker = query.get("prefix", ""), query.get("key-marker", ""), query.get("upload-id-marker", "")
        rows = (
            (key, one)
            for key, uploads in bucket.uploads.under(prefix, after)
            for one in uploads
            if one.is_open and (key > after or (marker and one.id > marker))
        )
        page, is_cut = _page(rows, self.limit(query.get("max-uploads"), after))
        text = _elements(Bucket=request.bucket, Prefix=coded(prefix), KeyMarker=coded(after), UploadIdMarker=marker)
        text += _elements(MaxUploads=query.get("max-uploads", _KEYS_MAX))
        text += _elements(EncodingType=query.get("encoding-type"), IsTruncated=is_cut)
        if is_cut:
            text += _elements(NextKeyMarker=coded(page[-1][0]), NextUploadIdMarker=page[-1][1].id)
        for key, one in page:
            named = _elements(Key=coded(key), UploadId=one.id, Initiated=_iso_date(one.time))
            text += f"<Upload>{named}{one.described()}</Upload>"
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

    def listing_head(self, request: Request) -> str:
        """The settings that a listing repeats."""
        return _elements(MaxKeys=int(request.query.get("max-keys", 1000)), EncodingType=request.query.get("encoding-type"))

    def list_objects(self, bucket: _Bucket, request: Request, is_stale: bool) -> S3Response:
        """A stale listing lacks the last write under its prefix."""
        query, coded = request.query, request.coded
        prefix, delimiter, token = query.get("prefix", ""), query.get("delimiter"), query.get("continuation-token")
        has_odd_tokens = self.may_in_listing("tokens")
        after = _key_of(token, has_odd_tokens) if token else query.get("start-after", query.get("marker", ""))
        if after is None:
            return _failure(400, "InvalidArgument")
        unseen = max((one.last_write for _, one in bucket.objects.under(prefix)), default=0) if is_stale else 0
        deleted: list[str] = []  # the keys before the first row

        def rows(previous: str) -> Iterator[tuple[str, _Version | None]]:
            """A common prefix has no version."""
            for key, history in bucket.objects.under(prefix, previous):
                version = history.before_last_write if history.last_write == unseen else history.current
                cut = key.find(delimiter, len(prefix)) if delimiter else -1
                row = key if cut < 0 else key[: cut + len(delimiter or "")]
                if row > previous and version and version.etag:
                    yield (previous := row), version if cut < 0 else None
                elif row > previous == after and cut < 0:
                    deleted.append(key)

        page, is_cut = _page(rows(after), self.limit(query.get("max-keys"), after))
        last = page[-1][0] if is_cut else None
        has_tokens = query.get("list-type") == "2"
        if has_tokens and page and deleted and self.may_in_listing("empty pages"):
            page, last = [], deleted[-1]  # S3 may spend a whole page on keys that were deleted
        text = _elements(Name=request.bucket, Prefix=coded(prefix), Delimiter=coded(delimiter or None))
        text += self.listing_head(request)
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
        query, coded = request.query, request.coded
        prefix, after, marker = query.get("prefix", ""), query.get("key-marker", ""), query.get("version-id-marker", "")

        def rows() -> Iterator[tuple[str, _Version, bool]]:
            for key, history in bucket.objects.under(prefix, after):
                # The version that the marker names may have been deleted since.
                named = history.of_null if marker == "null" else int(marker[1:]) if marker[1:].isdecimal() else 0
                versions = history.versions
                count = len(versions) if key > after else bisect.bisect_left(versions, _Version(named, 0, b"", 0, None, {}))
                yield from ((key, versions[place], place == len(versions) - 1) for place in reversed(range(count)))

        page, is_cut = _page(rows(), self.limit(query.get("max-keys"), after))
        text = _elements(Name=request.bucket, Prefix=coded(prefix), KeyMarker=coded(after), VersionIdMarker=marker)
        text += self.listing_head(request) + _elements(IsTruncated=is_cut)
        if is_cut:
            text += _elements(NextKeyMarker=coded(page[-1][0]), NextVersionIdMarker=page[-1][1].id)
        for key, version, is_latest in page:
            tag = "Version" if version.etag else "DeleteMarker"
            named = _elements(Key=coded(key), VersionId=version.id, IsLatest=is_latest)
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
                return self._buckets.conflicted(request)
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
