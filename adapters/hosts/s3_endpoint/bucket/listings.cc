#include "adapters/hosts/s3_endpoint/bucket/listings.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "adapters/hosts/s3_endpoint/bucket/digests.h"
#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"

namespace causalcheck::s3 {
namespace {

constexpr std::uint64_t kRowsByDefault = 1000;

struct Row {
  std::string key{};
  std::string id{};
  std::string xml{};
  bool is_prefix = false;
};

/// The first of the rows that it is given.
class Page {
 public:
  /// `limit` is the query parameter for its size.
  Page(const Request& request, std::string_view limit, const Liberties& liberties)
      : request_(request),
        asked_(whole_number(request.query.text(limit)).value_or(kRowsByDefault)),
        size_(std::min<std::uint64_t>(asked_, liberties.page_size)) {}

  void add(Row row) {
    if (rows_.size() < size_) return rows_.push_back(std::move(row));
    is_truncated_ = size_ > 0;
  }
  /// Makes it an empty page that reaches as far as `key`.
  void skip_to(const std::string& key) {
    rows_ = {{.key = key}};
    is_truncated_ = true;
  }

  [[nodiscard]] std::uint64_t asked() const { return asked_; }
  [[nodiscard]] bool is_truncated() const { return is_truncated_; }
  /// Whether further rows would change nothing.
  [[nodiscard]] bool is_full() const { return is_truncated_ || size_ == 0; }
  [[nodiscard]] const std::vector<Row>& rows() const { return rows_; }
  /// The row after which the next page begins. It is empty if there is no next page.
  [[nodiscard]] Row end() const { return is_truncated_ ? rows_.back() : Row(); }
  /// A key, as the request wants it written.
  [[nodiscard]] std::string coded(const std::string& key) const {
    return request_.query.text("encoding-type") == "url" ? url_encoded(key) : key;
  }

  [[nodiscard]] Response response(std::string_view root, std::string head,
                                  std::string_view next = {}) const {
    head += element_if_any("EncodingType", request_.query.text("encoding-type"));
    head += element("IsTruncated", is_truncated_ ? "true" : "false");
    head += next;
    std::string prefixes;
    for (const Row& row : rows_) (row.is_prefix ? prefixes : head) += row.xml;
    return xml_response(root, head + prefixes);
  }

 private:
  const Request& request_;
  const std::uint64_t asked_;
  const std::uint64_t size_;
  std::vector<Row> rows_{};
  bool is_truncated_ = false;
};

std::string described(const Version& version) {
  std::string xml = element("LastModified", iso_date(version.time));
  if (version.is_marker()) return xml;
  return xml + element("ETag", version.etag) + element("Size", version.size) +
         element("StorageClass", version.headers.given("x-amz-storage-class").value_or("STANDARD"));
}

std::string described(const Upload& upload) {
  return element("StorageClass", upload.headers.given("x-amz-storage-class").value_or("STANDARD")) +
         element_if_any("ChecksumAlgorithm", upload.headers.text("x-amz-checksum-algorithm")) +
         element_if_any("ChecksumType", upload.checksum_type());
}

/// Calls `visit` with each key from `first` on that begins with `prefix`, and with what `all` has
/// for it, until `page` is full.
template <class Map, class Visit>
void fill(const Page& page, const Map& all, const std::string& prefix, const std::string& first,
          Visit visit) {
  for (auto one = all.lower_bound(std::max(prefix, first));
       one != all.end() && one->first.starts_with(prefix) && !page.is_full(); ++one)
    visit(one->first, one->second);
}

std::string token_of(const std::string& key, const Liberties& liberties) {
  return liberties.has_odd_tokens ? "1+/" + hex(key) + '=' : hex(key);
}

/// None for a token that was never given out.
std::optional<std::string> key_of(const std::string& token, const Liberties& liberties) {
  std::string escapes;
  for (std::size_t i = liberties.has_odd_tokens ? 3 : 0; i + 1 < token.size(); i += 2)
    escapes += '%' + token.substr(i, 2);
  const std::string key = url_decoded(escapes);
  return token_of(key, liberties) == token ? std::optional(key) : std::nullopt;
}

/// Adds the objects and common prefixes that follow `after`. Returns the last deleted key before
/// the first of them, if there is one.
std::string add_objects(const Bucket& bucket, const Fields& query, const std::string& after,
                        bool is_stale, Page& page) {
  const std::string prefix = query.text("prefix");
  const std::string delimiter = query.text("delimiter");
  std::uint64_t unseen = 0;
  if (is_stale) {
    fill(page, bucket.objects, prefix, "", [&](const std::string&, const KeyHistory& history) {
      unseen = std::max(unseen, history.last_write);
    });
  }
  std::string last = after;
  std::string deleted;
  fill(page, bucket.objects, prefix, after, [&](const std::string& key, const KeyHistory& history) {
    const Version* version = history.current();
    if (history.last_write == unseen)
      version = history.before_last_write ? &*history.before_last_write : nullptr;
    const std::size_t cut = delimiter.empty() ? key.npos : key.find(delimiter, prefix.size());
    const bool is_prefix = cut != key.npos;
    const std::string name = is_prefix ? key.substr(0, cut + delimiter.size()) : key;
    if (name <= last) return;
    if (version == nullptr || version->is_marker()) {
      if (page.rows().empty() && !is_prefix) deleted = key;
      return;
    }
    last = name;
    page.add({.key = name,
              .xml = is_prefix
                         ? group("CommonPrefixes", element("Prefix", page.coded(name)))
                         : group("Contents", element("Key", page.coded(key)) + described(*version)),
              .is_prefix = is_prefix});
  });
  return page.rows().empty() ? "" : deleted;
}

}  // namespace

Response list_objects(const Bucket& bucket, const Request& request, const Liberties& liberties,
                      bool is_stale) {
  const Fields& query = request.query;
  const std::string token = query.text("continuation-token");
  const std::optional<std::string> after =
      token.empty() ? query.given("start-after").value_or(query.text("marker"))
                    : key_of(token, liberties);
  if (!after) return error_response(400, "InvalidArgument");
  Page page(request, "max-keys", liberties);
  const std::string deleted = add_objects(bucket, query, *after, is_stale, page);
  std::string head = element("Name", request.bucket) +
                     element("Prefix", page.coded(query.text("prefix"))) +
                     element_if_any("Delimiter", page.coded(query.text("delimiter"))) +
                     element("MaxKeys", page.asked());
  if (query.text("list-type") == "2") {
    // S3 may spend a whole page on keys that were deleted.
    const bool is_empty = liberties.has_empty_pages && !deleted.empty();
    if (is_empty) page.skip_to(deleted);
    head += element("KeyCount", is_empty ? 0 : page.rows().size()) +
            element_if_any("ContinuationToken", token) +
            element_if_any("StartAfter", page.coded(query.text("start-after")));
    if (page.is_truncated())
      head += element("NextContinuationToken", token_of(page.end().key, liberties));
  } else {
    head += element("Marker", page.coded(*after));
    if (!liberties.omits_next_marker || !query.text("delimiter").empty())
      head += element_if_any("NextMarker", page.coded(page.end().key));
  }
  return page.response("ListBucketResult", head);
}

Response list_versions(const Bucket& bucket, const Request& request, const Liberties& liberties) {
  const std::string prefix = request.query.text("prefix");
  const std::string after = request.query.text("key-marker");
  const std::string marker = request.query.text("version-id-marker");
  Page page(request, "max-keys", liberties);
  fill(page, bucket.objects, prefix, after, [&](const std::string& key, const KeyHistory& history) {
    // The version that the marker names may have been deleted since.
    const std::uint64_t below = key > after        ? UINT64_MAX
                                : marker == "null" ? history.of_null
                                                   : whole_number(trimmed(marker, "v")).value_or(0);
    const std::vector<Version>& all = history.versions;
    for (auto one = std::ranges::lower_bound(all, below, {}, &Version::number);
         one != all.begin() && !page.is_full();) {
      --one;
      const std::string xml = element("Key", page.coded(key)) + element("VersionId", one->id) +
                              element("IsLatest", &*one == history.current() ? "true" : "false") +
                              described(*one);
      page.add({key, one->id, group(one->is_marker() ? "DeleteMarker" : "Version", xml)});
    }
  });
  return page.response("ListVersionsResult",
                       element("Name", request.bucket) + element("Prefix", page.coded(prefix)) +
                           element("KeyMarker", page.coded(after)) +
                           element("VersionIdMarker", marker) + element("MaxKeys", page.asked()),
                       element_if_any("NextKeyMarker", page.coded(page.end().key)) +
                           element_if_any("NextVersionIdMarker", page.end().id));
}

Response list_uploads(const Bucket& bucket, const Request& request, const Liberties& liberties) {
  const std::string prefix = request.query.text("prefix");
  const std::string after = request.query.text("key-marker");
  const std::string marker = request.query.text("upload-id-marker");
  Page page(request, "max-uploads", liberties);
  fill(page, bucket.uploads, prefix, after,
       [&](const std::string& key, const std::vector<Upload>& all) {
         for (const Upload& one : all) {
           const bool is_due = key > after || (key == after && !marker.empty() && one.id > marker);
           if (!one.is_open || !is_due || page.is_full()) continue;
           page.add(
               {key, one.id,
                group("Upload", element("Key", page.coded(key)) + element("UploadId", one.id) +
                                    element("Initiated", iso_date(one.time)) + described(one))});
         }
       });
  return page.response("ListMultipartUploadsResult",
                       element("Bucket", request.bucket) + element("Prefix", page.coded(prefix)) +
                           element("KeyMarker", page.coded(after)) +
                           element("UploadIdMarker", marker) + element("MaxUploads", page.asked()),
                       element_if_any("NextKeyMarker", page.coded(page.end().key)) +
                           element_if_any("NextUploadIdMarker", page.end().id));
}

Response list_parts(const Upload& upload, const Request& request, const Liberties& liberties) {
  const std::uint64_t after = whole_number(request.query.text("part-number-marker")).value_or(0);
  Page page(request, "max-parts", liberties);
  for (auto part = upload.parts.upper_bound(after); part != upload.parts.end() && !page.is_full();
       ++part) {
    const auto& [number, content] = *part;
    page.add({.id = std::to_string(number),
              .xml = group("Part", element("PartNumber", number) +
                                       element("LastModified", iso_date(content.time)) +
                                       element("ETag", content.etag) +
                                       element("Size", content.body->size()) +
                                       checksum_elements(content.headers))});
  }
  return page.response(
      "ListPartsResult",
      element("Bucket", request.bucket) + element("Key", request.key) +
          element("UploadId", upload.id) + described(upload) + element("PartNumberMarker", after) +
          element_if_any("NextPartNumberMarker", page.rows().empty() ? "" : page.rows().back().id) +
          element("MaxParts", page.asked()));
}

}  // namespace causalcheck::s3
