#include "adapters/hosts/s3_endpoint/bucket/buckets.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <pugixml.hpp>
#include <string_view>
#include <utility>

#include "adapters/hosts/s3_endpoint/bucket/digests.h"
#include "adapters/hosts/s3_endpoint/bucket/listings.h"
#include "adapters/hosts/s3_endpoint/bucket/operation.h"
#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck::s3 {
namespace {

constexpr std::size_t kDeletesMax = 1000;
constexpr std::size_t kPartBytesMin = std::size_t{5} << 20U;

constexpr std::string_view kKeptHeaders =
    "x-amz-meta-* content-type content-language content-disposition content-encoding "
    "cache-control expires";
constexpr std::string_view kStorageHeaders = "x-amz-storage-class x-amz-server-side-encryption*";

Fields properties_in(const Fields& headers) {
  return headers.picked(kKeptHeaders).with(headers.picked(kStorageHeaders));
}

std::shared_ptr<const std::string> shared_body(std::string body) {
  return std::make_shared<const std::string>(std::move(body));
}

std::string etag_of(std::string_view body) { return '"' + hex(md5(body)) + '"'; }

bool matches(std::string_view tags, const Version& version) {
  while (!tags.empty()) {
    std::string_view tag = trimmed(take_until(tags, ","));
    if (tag.starts_with("W/")) tag.remove_prefix(2);
    tag = trimmed(tag, "\"");
    if (tag == "*" || tag == trimmed(version.etag, "\"")) return true;
  }
  return false;
}

/// 412 or 304 if a read's conditions are not met. One on the ETag overrides that on the date.
int status_by_conditions(const Fields& headers, const std::string& prefix, const Version& version) {
  const auto match = headers.given(prefix + "if-match");
  const auto none_match = headers.given(prefix + "if-none-match");
  const auto unmodified = seconds_of_http_date(headers.text(prefix + "if-unmodified-since"));
  const auto modified = seconds_of_http_date(headers.text(prefix + "if-modified-since"));
  if (match ? !matches(*match, version) : unmodified && version.time > *unmodified) return 412;
  const bool is_known =
      none_match ? matches(*none_match, version) : modified && version.time <= *modified;
  return is_known ? 304 : 200;
}

/// The error if a write's If-Match is not met.
std::optional<Response> unmet(const std::string& condition, const Version* object) {
  if (condition.empty() || (object != nullptr && matches(condition, *object))) return std::nullopt;
  return object == nullptr ? error_response(404, "NoSuchKey")
                           : error_response(412, "PreconditionFailed");
}

/// The error if the conditions for a new object are not met.
std::optional<Response> refusal(const Bucket& bucket, const Request& request) {
  const Version* const object = bucket.object(request.key);
  if (object != nullptr && request.headers.contains("if-none-match"))
    return error_response(412, "PreconditionFailed");
  return unmet(request.headers.text("if-match"), object);
}

/// The two numbers of "bytes=FIRST-LAST", of which each may be missing.
struct ByteRange {
  explicit ByteRange(std::string_view header) {
    if (take_until(header, "=") != "bytes" || header.find('-') == header.npos) return;
    const std::string_view before = take_until(header, "-");
    first = whole_number(before);
    last = whole_number(header);
    if ((!first && !before.empty()) || (!last && !header.empty())) first = last = std::nullopt;
  }
  std::optional<std::uint64_t> first{};
  std::optional<std::uint64_t> last{};
};

Response content_of(const Version& version, const Request& request, Fields headers) {
  const std::string& body = *version.body;
  const ByteRange range(request.headers.text("range"));
  // S3 ignores a range that is reversed, like one that it cannot read.
  if (range.first ? range.last && *range.last < *range.first : !range.last) {
    if (request.headers.text("x-amz-checksum-mode") == "ENABLED")
      headers = headers.with(version.headers.picked(kChecksumHeaders));
    return {200, std::move(headers), body};
  }
  const std::uint64_t first = range.first.value_or(
      body.size() - std::min<std::uint64_t>(range.last.value_or(0), body.size()));
  const std::uint64_t last = std::min<std::uint64_t>(
      range.first ? range.last.value_or(UINT64_MAX) : UINT64_MAX, body.size() - 1);
  if (first >= body.size()) return error_response(416, "InvalidRange");
  headers["content-range"] = fmt::format("bytes {}-{}/{}", first, last, body.size());
  return {206, std::move(headers), body.substr(first, last - first + 1)};
}

Response get(const Bucket& bucket, const Request& request) {
  const std::optional<std::string> id = request.query.given("versionId");
  const Version* const version = bucket.find(request.key, id);
  if (version == nullptr) return error_response(404, id ? "NoSuchVersion" : "NoSuchKey");
  const Fields named = version->identity().with({{"last-modified", http_date(version->time)}});
  if (version->is_marker()) {
    Response error =
        id ? error_response(405, "MethodNotAllowed") : error_response(404, "NoSuchKey");
    error.headers = error.headers.with(id ? named : version->identity());
    error.headers["x-amz-delete-marker"] = "true";
    return error;
  }
  const int status = status_by_conditions(request.headers, "", *version);
  if (status == 412) return error_response(412, "PreconditionFailed");
  if (status == 304) return {304, named};
  Fields headers = Fields{{"content-type", "binary/octet-stream"}, {"accept-ranges", "bytes"}}
                       .with(properties_in(version->headers))
                       .with(named);
  for (const auto& [name, value] : request.query.picked("response-*"))
    headers[name.substr(name.find('-') + 1)] = value;
  return content_of(*version, request, std::move(headers));
}

/// The children of each element `name` below the root of `xml`.
std::vector<Fields> records_in(const std::string& xml, const char* name) {
  pugi::xml_document document;
  std::vector<Fields> records;
  if (!document.load_buffer(xml.data(), xml.size(),
                            pugi::parse_escapes | pugi::parse_ws_pcdata_single))
    return records;
  for (const pugi::xml_node& one : document.document_element().children(name)) {
    Fields& record = records.emplace_back();
    for (const pugi::xml_node& field : one.children()) record[field.name()] = field.child_value();
  }
  return records;
}

Fields origin_of_copy(const Version& source) {
  return source.id == "null" ? Fields() : Fields{{"x-amz-copy-source-version-id", source.id}};
}

Upload* upload_of(Bucket& bucket, const Request& request) {
  const auto uploads = bucket.uploads.find(request.key);
  if (uploads == bucket.uploads.end()) return nullptr;
  const auto found =
      std::ranges::find(uploads->second, request.query.text("uploadId"), &Upload::id);
  return found == uploads->second.end() ? nullptr : &*found;
}

Response completed(const Upload& upload, const Request& request) {
  const Version& object = upload.object.value();
  const std::string place = fmt::format("http://{}/{}/{}", request.headers.text("host"),
                                        request.bucket, url_encoded(request.key));
  return xml_response("CompleteMultipartUploadResult",
                      element("Location", place) + element("Bucket", request.bucket) +
                          element("Key", request.key) + element("ETag", object.etag) +
                          checksum_elements(object.headers) +
                          element_if_any("ChecksumType", upload.checksum_type()),
                      object.identity());
}

}  // namespace

Liberties::Liberties(std::uint64_t seed) {
  const auto random = [&seed] { return seed = split_mix(seed); };
  // Short pages multiply the requests of a real library, so most runs have none.
  constexpr std::array<std::size_t, 4> kShortPages{1, 2, 3, 7};
  if (random() % 4 == 0) page_size = kShortPages.at(random() % kShortPages.size());
  for (bool* const liberty :
       {&has_empty_pages, &has_odd_tokens, &omits_next_marker, &reverses_deletes, &completes_again,
        &has_errors_with_200, &lets_uploads_be_overtaken})
    *liberty = random() % 2 == 0;
}

Fields Version::identity() const {
  Fields names;
  if (!etag.empty()) names["etag"] = etag;
  if (id != "null") names["x-amz-version-id"] = id;
  return names;
}

Version Version::without_body() const {
  Version description = *this;
  description.body = nullptr;
  return description;
}

std::string Upload::checksum_type() const {
  const std::string algorithm = lower_case(headers.text("x-amz-checksum-algorithm"));
  const char* const usual = algorithm.empty()          ? ""
                            : algorithm == "crc64nvme" ? "FULL_OBJECT"
                                                       : "COMPOSITE";
  return headers.given("x-amz-checksum-type").value_or(usual);
}

const Version* Bucket::find(const std::string& key, const std::optional<std::string>& id) const {
  const auto history = objects.find(key);
  if (history == objects.end()) return nullptr;
  if (!id) return history->second.current();
  const std::vector<Version>& versions = history->second.versions;
  const auto found = std::ranges::find(versions, *id, &Version::id);
  return found == versions.end() ? nullptr : &*found;
}

const Version* Bucket::object(const std::string& key, const std::optional<std::string>& id) const {
  const Version* const version = find(key, id);
  return version == nullptr || version->is_marker() ? nullptr : version;
}

Response Buckets::answer(const Request& request, std::int64_t now, bool is_stale) {
  if (const auto part = unimplemented_part(request))
    return error_response(501, "NotImplemented", "the S3 endpoint does not implement " + *part);
  if (const auto code = why_invalid(request)) return error_response(400, *code);
  now_ = now;
  Bucket& bucket = buckets_[request.bucket];
  switch (operation_of(request).value()) {
    case Operation::kGetObject:
      return get(bucket, request);
    case Operation::kPutObject:
      return put(bucket, request);
    case Operation::kCopyObject:
      return copy(bucket, request);
    case Operation::kDeleteObject:
      return remove(bucket, request.key, request.query.given("versionId"),
                    request.headers.text("if-match"));
    case Operation::kDeleteObjects:
      return remove_many(bucket, request);
    case Operation::kListObjects:
      return list_objects(bucket, request, liberties_, is_stale);
    case Operation::kListObjectVersions:
      return list_versions(bucket, request, liberties_);
    case Operation::kListMultipartUploads:
      return list_uploads(bucket, request, liberties_);
    case Operation::kCreateMultipartUpload:
      return begin_upload(bucket, request);
    case Operation::kUploadPart:
    case Operation::kCompleteMultipartUpload:
    case Operation::kAbortMultipartUpload:
    case Operation::kListParts:
      return answer_of_upload(bucket, request);
    case Operation::kGetBucketLocation:
      return xml_response("LocationConstraint", "");  // which stands for us-east-1
    case Operation::kGetBucketVersioning:
      return xml_response("VersioningConfiguration", element_if_any("Status", bucket.versioning));
    case Operation::kPutBucketVersioning:
      bucket.versioning = request.body.contains("<Status>Enabled") ? "Enabled" : "Suspended";
      break;
    case Operation::kCreateBucket:
      return {200, {{"location", '/' + request.bucket}}};
    case Operation::kHeadBucket:
      return {200, {{"x-amz-bucket-region", "us-east-1"}}};
  }
  return {};
}

Response Buckets::throttled(const Request& request) const {
  // S3 sends the status of these requests before it has done their work.
  const bool is_long =
      request.copies() || operation_of(request) == Operation::kCompleteMultipartUpload;
  return error_response(is_long && liberties_.has_errors_with_200 ? 200 : 503, "SlowDown");
}

Response Buckets::conflicted(const Request& request) {
  if (!request.is_conditional_write()) return error_response(409, "OperationAborted");
  if (Upload* const upload = upload_of(buckets_[request.bucket], request)) upload->close();
  return error_response(409, "ConditionalRequestConflict");
}

Version Buckets::new_version(std::shared_ptr<const std::string> body, Fields headers) {
  Version version{
      .number = ++writes_, .time = now_, .body = std::move(body), .headers = std::move(headers)};
  if (version.body == nullptr) return version;
  version.size = version.body->size();
  version.etag = etag_of(*version.body);
  return version;
}

Version Buckets::add(Bucket& bucket, const std::string& key, Version version) {
  KeyHistory& history = bucket.objects[key];
  history.last_write = writes_;
  history.before_last_write.reset();
  if (const Version* const old = history.current()) history.before_last_write = old->without_body();
  history.highest = std::max(history.highest, version.number);
  version.id = bucket.versioning == "Enabled" ? fmt::format("v{:08}", version.number) : "null";
  std::vector<Version>& versions = history.versions;
  if (version.id == "null") {
    history.of_null = version.number;
    std::erase_if(versions, [](const Version& one) { return one.id == "null"; });
  }
  if (!version.is_marker() || !bucket.versioning.empty())
    versions.insert(std::ranges::upper_bound(versions, version.number, {}, &Version::number),
                    version);
  return version;
}

Response Buckets::put(Bucket& bucket, const Request& request) {
  if (auto error = refusal(bucket, request)) return *std::move(error);
  const Fields checksums = request.headers.picked(kChecksumHeaders);
  const Version made =
      add(bucket, request.key,
          new_version(shared_body(request.body), properties_in(request.headers).with(checksums)));
  return {200, made.identity().with(checksums)};
}

const Version* Buckets::source_of(const Request& request, Response& error) {
  const std::string header = request.headers.text("x-amz-copy-source");
  std::string_view id = std::string_view(header).substr(header.starts_with('/') ? 1 : 0);
  const std::string place = url_decoded(take_until(id, "?versionId="));
  std::string_view key = place;
  const Bucket& bucket = buckets_[std::string(take_until(key, "/"))];
  const Version* const source =
      bucket.object(std::string(key), id.empty() ? std::nullopt : std::optional(std::string(id)));
  if (source != nullptr &&
      status_by_conditions(request.headers, "x-amz-copy-source-", *source) == 200)
    return source;
  error = source == nullptr ? error_response(404, "NoSuchKey")
                            : error_response(412, "PreconditionFailed");
  return nullptr;
}

Response Buckets::copy(Bucket& bucket, const Request& request) {
  if (auto error = refusal(bucket, request)) return *std::move(error);
  Response error;
  const Version* const source = source_of(request, error);
  if (source == nullptr) return error;
  const Fields& headers = request.headers;
  const bool replaces = headers.text("x-amz-metadata-directive") == "REPLACE";
  const Fields storage = headers.picked(kStorageHeaders);
  if (source == bucket.find(request.key) && !replaces && storage.empty() &&
      !headers.text("x-amz-copy-source").contains("?versionId="))
    return error_response(400, "InvalidRequest");
  const Fields kept = (replaces ? headers : source->headers).picked(kKeptHeaders);
  const Fields origin = origin_of_copy(*source);
  const Version made = add(
      bucket, request.key,
      new_version(source->body, kept.with(source->headers.picked(kChecksumHeaders)).with(storage)));
  return xml_response("CopyObjectResult",
                      element("ETag", made.etag) + element("LastModified", iso_date(made.time)) +
                          checksum_elements(made.headers),
                      made.identity().with(origin));
}

Response Buckets::remove(Bucket& bucket, const std::string& key,
                         const std::optional<std::string>& id, const std::string& condition) {
  if (auto error = unmet(condition, bucket.object(key, id))) return *std::move(error);
  const auto of_marker = [](const std::string& own) {
    return Response{204, {{"x-amz-version-id", own}, {"x-amz-delete-marker", "true"}}};
  };
  if (!id) {
    const Version marker = add(bucket, key, new_version(nullptr, {}));
    return bucket.versioning.empty() ? Response{204} : of_marker(marker.id);
  }
  const Version* const version = bucket.find(key, id);
  const bool is_marker = version != nullptr && version->is_marker();
  if (version != nullptr)
    std::erase_if(bucket.objects[key].versions, [&](const Version& one) { return one.id == *id; });
  return is_marker ? of_marker(*id) : Response{204, {{"x-amz-version-id", *id}}};
}

Response Buckets::remove_many(Bucket& bucket, const Request& request) {
  const std::vector<Fields> objects = records_in(request.body, "Object");
  if (objects.empty() || objects.size() > kDeletesMax) return error_response(400, "MalformedXML");
  const bool is_quiet = request.body.contains("<Quiet>true");
  std::string results;
  for (const Fields& one : objects) {
    const Response response =
        remove(bucket, one.text("Key"), one.given("VersionId"), one.text("ETag"));
    if (response.status == 204 && is_quiet) continue;
    std::string fields =
        element("Key", one.text("Key")) + element_if_any("VersionId", one.text("VersionId"));
    if (response.status != 204) {
      const char* const code = response.status == 404 ? "NoSuchKey" : "PreconditionFailed";
      fields += element("Code", code) + element("Message", code);
    } else if (response.headers.contains("x-amz-delete-marker")) {
      fields += element("DeleteMarker", "true") +
                element("DeleteMarkerVersionId", response.headers.text("x-amz-version-id"));
    }
    const std::string result = group(response.status == 204 ? "Deleted" : "Error", fields);
    results.insert(liberties_.reverses_deletes ? 0 : results.size(), result);
  }
  return xml_response("DeleteResult", results);
}

Response Buckets::begin_upload(Bucket& bucket, const Request& request) {
  std::vector<Upload>& uploads = bucket.uploads[request.key];
  const std::string id =
      fmt::format("u{:08}{}", uploads.size() + 1, hex(md5(request.key)).substr(0, 8));
  uploads.push_back({id, ++writes_, now_, request.headers});
  Fields headers = request.headers.picked("x-amz-checksum-algorithm");
  if (!headers.empty()) headers["x-amz-checksum-type"] = uploads.back().checksum_type();
  return xml_response(
      "InitiateMultipartUploadResult",
      element("Bucket", request.bucket) + element("Key", request.key) + element("UploadId", id),
      headers);
}

Response Buckets::answer_of_upload(Bucket& bucket, const Request& request) {
  Upload* const upload = upload_of(bucket, request);
  if (upload == nullptr) return error_response(404, "NoSuchUpload");
  const std::optional<Operation> operation = operation_of(request);
  const bool completes = operation == Operation::kCompleteMultipartUpload;
  if (completes && upload->object && liberties_.completes_again) return completed(*upload, request);
  if (!upload->is_open) return error_response(404, "NoSuchUpload");
  if (completes) return complete(bucket, *upload, request);
  if (operation == Operation::kUploadPart) return add_part(*upload, request);
  if (operation == Operation::kListParts) return list_parts(*upload, request, liberties_);
  upload->close();
  return {204};
}

Response Buckets::add_part(Upload& upload, const Request& request) {
  std::string body = request.body;
  Fields origin;
  if (request.copies()) {
    Response error;
    const Version* const source = source_of(request, error);
    if (source == nullptr) return error;
    body = *source->body;
    origin = origin_of_copy(*source);
    if (const auto header = request.headers.given("x-amz-copy-source-range")) {
      const ByteRange range(*header);
      if (!range.first || !range.last || *range.first > *range.last || *range.last >= body.size())
        return error_response(400, "InvalidArgument");
      body = body.substr(*range.first, *range.last - *range.first + 1);
    }
  }
  const std::string etag = etag_of(body);
  const Fields checksums = request.headers.picked(kChecksumHeaders);
  upload.parts[whole_number(request.query.text("partNumber")).value()] = {
      .time = now_, .body = shared_body(std::move(body)), .etag = etag, .headers = checksums};
  if (!request.copies()) return {200, checksums.with({{"etag", etag}})};
  return xml_response("CopyPartResult",
                      element("ETag", etag) + element("LastModified", iso_date(now_)), origin);
}

// A refused request leaves the upload open.
Response Buckets::complete(Bucket& bucket, Upload& upload, const Request& request) {
  const std::vector<Fields> named = records_in(request.body, "Part");
  std::vector<std::uint64_t> numbers;
  for (const Fields& one : named) {
    if (const auto number = whole_number(trimmed(one.text("PartNumber"))))
      numbers.push_back(*number);
  }
  if (named.empty() || numbers.size() < named.size()) return error_response(400, "MalformedXML");
  if (std::ranges::adjacent_find(numbers, std::greater_equal()) != numbers.end())
    return error_response(400, "InvalidPartOrder");
  std::string body;
  std::string digests;
  bool has_small_part = false;
  for (std::size_t i = 0; i < named.size(); ++i) {
    const auto part = upload.parts.find(numbers[i]);
    if (part == upload.parts.end() ||
        trimmed(part->second.etag, "\"") != trimmed(named[i].text("ETag"), "\" \t\r\n"))
      return error_response(400, "InvalidPart");
    const std::string& content = *part->second.body;
    has_small_part = has_small_part || (i + 1 < named.size() && content.size() < kPartBytesMin);
    body += content;
    digests += md5(content);
  }
  if (has_small_part) return error_response(400, "EntityTooSmall");
  const Fields& headers = request.headers;
  if (const auto size = headers.given("x-amz-mp-object-size");
      size && whole_number(*size) != body.size())
    return error_response(400, "InvalidRequest");
  const bool is_whole =
      headers.given("x-amz-checksum-type").value_or(upload.checksum_type()) == "FULL_OBJECT";
  const Fields checksums = is_whole ? headers.picked(kChecksumHeaders) : Fields();
  if (has_wrong_digest(checksums, body)) return error_response(400, "BadDigest");
  if (auto error = refusal(bucket, request)) return *std::move(error);
  Version made =
      new_version(shared_body(std::move(body)), properties_in(upload.headers).with(checksums));
  made.etag = fmt::format("\"{}-{}\"", hex(md5(digests)), named.size());
  upload.object = add_uploaded(bucket, upload, request, std::move(made)).without_body();
  upload.close();
  return completed(upload, request);
}

// An object dates from the start of its upload, so a write that has begun since then may stay the
// current one. But a condition that is met has been checked against that write.
Version Buckets::add_uploaded(Bucket& bucket, const Upload& upload, const Request& request,
                              Version object) {
  object.time = upload.time;
  const bool is_overtaken = bucket.objects[request.key].highest > upload.number;
  const bool has_versions = bucket.versioning == "Enabled";
  const bool loses = is_overtaken && !request.is_conditional_write() &&
                     (has_versions || liberties_.lets_uploads_be_overtaken);
  if (loses || !is_overtaken) object.number = upload.number;
  if (!loses || has_versions) return add(bucket, request.key, std::move(object));
  object.id = "null";
  return object;
}

}  // namespace causalcheck::s3
