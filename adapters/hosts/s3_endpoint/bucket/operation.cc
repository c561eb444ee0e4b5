#include "adapters/hosts/s3_endpoint/bucket/operation.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "adapters/hosts/s3_endpoint/bucket/digests.h"
#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"

namespace causalcheck::s3 {
namespace {

constexpr std::size_t kKeyBytesMax = 1024;
constexpr std::size_t kMetadataBytesMax = 2048;
constexpr std::uint64_t kPartsMax = 10'000;

constexpr std::string_view kAnyParameter = "x-id AWSAccessKeyId Signature Expires";
// S3 ignores all other headers.
constexpr std::string_view kMeaningfulHeaders =
    "x-amz-* x-goog-* x-minio-* x-tigris-* cf-copy-* if-* range content-range";
// The next two follow "x-amz-".
constexpr std::string_view kAnyHeader =
    "algorithm credential date expires signedheaders signature security-token s3session-token "
    "region-set content-sha256 decoded-content-length trailer trailer-signature user-agent "
    "api-version te request-payer expected-bucket-owner source-expected-bucket-owner "
    "sdk-checksum-algorithm checksum-algorithm checksum-mode checksum-crc32 checksum-crc32c "
    "checksum-crc64nvme checksum-sha1 checksum-sha256";
constexpr std::string_view kProperties =
    "meta-* acl grant-* tagging storage-class server-side-encryption "
    "server-side-encryption-aws-kms-key-id server-side-encryption-context "
    "server-side-encryption-bucket-key-enabled";
constexpr std::string_view kOfSource =
    "copy-source copy-source-if-match copy-source-if-none-match copy-source-if-modified-since "
    "copy-source-if-unmodified-since";

struct OperationRow {
  Operation operation;
  std::string_view methods;
  bool has_key;
  std::string_view selector;  // the query parameter that names it
  // What else it implements.
  std::string_view parameters{};
  std::string_view headers{};
  std::array<std::string_view, 3> amz_headers{};
};

// The first row that fits a request is its own.
constexpr auto kOperations = std::to_array<OperationRow>({
    {Operation::kCreateMultipartUpload,
     "POST",
     true,
     "uploads",
     "",
     "",
     {kProperties, "checksum-type"}},
    {Operation::kListParts, "GET", true, "uploadId", "max-parts part-number-marker"},
    {Operation::kUploadPart,
     "PUT",
     true,
     "uploadId",
     "partNumber",
     "",
     {kOfSource, "copy-source-range"}},
    {Operation::kCompleteMultipartUpload,
     "POST",
     true,
     "uploadId",
     "",
     "if-match if-none-match",
     {"checksum-type mp-object-size"}},
    {Operation::kAbortMultipartUpload, "DELETE", true, "uploadId"},
    {Operation::kGetObject, "GET HEAD", true, "",
     "versionId response-content-type response-content-language response-content-disposition "
     "response-content-encoding response-cache-control response-expires",
     "if-match if-none-match if-modified-since if-unmodified-since range"},
    {Operation::kCopyObject,
     "PUT",
     true,
     "",
     "",
     "if-match if-none-match",
     {kProperties, kOfSource, "metadata-directive tagging-directive"}},
    {Operation::kPutObject, "PUT", true, "", "", "if-match if-none-match", {kProperties}},
    {Operation::kDeleteObject, "DELETE", true, "", "versionId", "if-match"},
    {Operation::kListMultipartUploads, "GET", false, "uploads",
     "prefix encoding-type max-uploads key-marker upload-id-marker"},
    {Operation::kGetBucketLocation, "GET", false, "location"},
    {Operation::kGetBucketVersioning, "GET", false, "versioning"},
    {Operation::kPutBucketVersioning, "PUT", false, "versioning"},
    {Operation::kDeleteObjects, "POST", false, "delete"},
    {Operation::kListObjectVersions, "GET", false, "versions",
     "prefix max-keys encoding-type key-marker version-id-marker"},
    {Operation::kListObjects, "GET", false, "",
     "prefix max-keys encoding-type delimiter marker list-type continuation-token start-after "
     "fetch-owner"},
    {Operation::kCreateBucket, "PUT", false, "", "", "", {"acl grant-* object-ownership"}},
    {Operation::kHeadBucket, "HEAD", false, ""},
});

const OperationRow* row_of(const Request& request) {
  const auto* const row = std::ranges::find_if(kOperations, [&](const OperationRow& one) {
    return fits(request.method, one.methods) && one.has_key != request.key.empty() &&
           (one.selector.empty() || request.query.contains(one.selector)) &&
           (one.operation != Operation::kCopyObject || request.copies());
  });
  return row == kOperations.end() || request.bucket.empty() ? nullptr : row;
}

bool takes_header(const OperationRow& row, const Request& request, std::string_view name,
                  const std::string& value) {
  if (name.ends_with("modified-since") && !seconds_of_http_date(value)) return false;
  if (name == "if-none-match" && !request.reads() && trimmed(value, "\"") != "*") return false;
  if (name == "x-amz-storage-class" && fits(value, "GLACIER DEEP_ARCHIVE")) return false;
  if (!name.starts_with("x-amz-")) return fits(name, row.headers);
  take_until(name, "x-amz-");
  return fits(name, kAnyHeader) || std::ranges::any_of(row.amz_headers, [&](std::string_view some) {
           return fits(name, some);
         });
}

std::optional<std::string> why_invalid_content(const Request& request) {
  const Fields& headers = request.headers;
  std::size_t metadata = 0;
  for (const auto& [name, value] : headers.picked("x-amz-meta-*"))
    metadata += name.size() - std::string_view("x-amz-meta-").size() + value.size();
  if (metadata > kMetadataBytesMax) return "MetadataTooLarge";
  if (const auto length = headers.given("x-amz-decoded-content-length");
      length && whole_number(*length) != request.body.size())
    return "IncompleteBody";
  if (const std::string hash = headers.text("x-amz-content-sha256");
      hash.size() == 64 && hash != hex(sha256(request.body)))
    return "XAmzContentSHA256Mismatch";
  if (const auto sum = headers.given("content-md5");
      sum && (sum->size() != 24 || !sum->ends_with("==")))
    return "InvalidDigest";
  // When an upload is completed, the other checksums are those of the object.
  const bool completes = operation_of(request) == Operation::kCompleteMultipartUpload;
  if (has_wrong_digest(completes ? headers.picked("content-md5") : headers, request.body))
    return "BadDigest";
  return std::nullopt;
}

}  // namespace

std::optional<Operation> operation_of(const Request& request) {
  const OperationRow* const row = row_of(request);
  return row == nullptr ? std::nullopt : std::optional(row->operation);
}

std::optional<std::string> unimplemented_part(const Request& request) {
  const std::string& method = request.method;
  if (request.bucket.empty()) return method + " without a bucket in its path";
  const OperationRow* const row = row_of(request);
  for (const auto& [name, value] : request.query) {
    const bool is_known = row != nullptr && (name == row->selector || fits(name, row->parameters));
    if (!is_known && !fits(name, kAnyParameter) && !(name == "delimiter" && value.empty()))
      return method + " ?" + name;
  }
  if (row == nullptr) return method + (request.key.empty() ? " of a bucket" : " of an object");
  const auto has = [&](std::string_view tag) { return request.body.contains(tag); };
  if (row->operation == Operation::kCreateBucket && !request.body.empty() &&
      !has("<CreateBucketConfiguration"))
    return "PUT of an object whose URL has no bucket";
  for (const auto& [name, value] : request.headers.picked(kMeaningfulHeaders)) {
    if (!takes_header(*row, request, name, value)) return method + " with this " + name + " header";
  }
  if (row->operation == Operation::kDeleteObjects && (has("<LastModifiedTime>") || has("<Size>")))
    return "POST ?delete with a condition on the size or the time";
  return std::nullopt;
}

std::optional<std::string> why_invalid(const Request& request) {
  if (request.key.size() > kKeyBytesMax) return "KeyTooLongError";
  for (const auto& [name, value] : request.query.picked("max-* part-number-marker partNumber")) {
    if (!whole_number(value)) return "InvalidArgument";
  }
  const std::uint64_t part = whole_number(request.query.text("partNumber")).value_or(0);
  if (operation_of(request) == Operation::kUploadPart && (part < 1 || part > kPartsMax))
    return "InvalidArgument";
  return fits(request.method, "PUT POST") ? why_invalid_content(request) : std::nullopt;
}

}  // namespace causalcheck::s3
