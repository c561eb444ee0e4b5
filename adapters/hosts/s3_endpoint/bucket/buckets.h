#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/hosts/s3_endpoint/bucket/message.h"

namespace causalcheck::s3 {

/// What S3 may do, although a small test against it would never see that.
struct Liberties {
  Liberties() = default;
  /// Draws them. None depends on the name of a key, which may be random.
  explicit Liberties(std::uint64_t seed);

  std::size_t page_size = 1000;
  bool has_empty_pages = false;  // where keys were deleted
  bool has_odd_tokens = false;   // with characters that a URL has to escape
  bool omits_next_marker = false;
  bool reverses_deletes = false;
  bool completes_again = false;
  bool has_errors_with_200 = false;
  bool lets_uploads_be_overtaken = false;  // also without versions
};

struct Version {
  std::uint64_t number = 0;  // of the request that has begun it; the highest is the current one
  std::string id{};
  std::int64_t time = 0;
  std::shared_ptr<const std::string> body{};  // null once only its description is needed
  std::size_t size = 0;
  std::string etag{};  // empty for a delete marker
  Fields headers{};

  [[nodiscard]] bool is_marker() const { return etag.empty(); }
  /// The headers that name it.
  [[nodiscard]] Fields identity() const;
  [[nodiscard]] Version without_body() const;
};

/// What has been written to one key. It stays after a delete.
struct KeyHistory {
  std::vector<Version> versions{};  // those that exist, by number
  // These numbers outlast their versions.
  std::uint64_t highest = 0;
  std::uint64_t of_null = 0;  // of the last version with the id "null"
  // For stale listings.
  std::uint64_t last_write = 0;
  std::optional<Version> before_last_write{};

  [[nodiscard]] const Version* current() const {
    return versions.empty() ? nullptr : &versions.back();
  }
};

struct Upload {
  std::string id{};
  std::uint64_t number = 0;  // the object gets this and the time
  std::int64_t time = 0;
  Fields headers{};
  std::map<std::uint64_t, Version> parts{};
  bool is_open = true;
  std::optional<Version> object{};  // what it was completed as

  void close() {
    is_open = false;
    parts.clear();
  }
  /// Empty unless it has asked for checksums.
  [[nodiscard]] std::string checksum_type() const;
};

struct Bucket {
  std::string versioning{};  // "Enabled", "Suspended" or empty
  std::map<std::string, KeyHistory> objects{};
  std::map<std::string, std::vector<Upload>> uploads{};

  /// The newest version, or the one with this id. Null if there is none.
  [[nodiscard]] const Version* find(const std::string& key,
                                    const std::optional<std::string>& id = {}) const;
  /// The same, but never a delete marker.
  [[nodiscard]] const Version* object(const std::string& key,
                                      const std::optional<std::string>& id = {}) const;
};

/// S3 in memory, where every bucket exists. It responds as the libraries' SimulatedS3 does, and
/// tests/simulation/s3_requests_test.py holds all three to that. A copy shares no state.
class Buckets {
 public:
  Buckets() = default;
  explicit Buckets(Liberties liberties) : liberties_(liberties) {}

  /// `now` is in seconds since 1970. A listing that `is_stale` lacks the last write under its
  /// prefix.
  [[nodiscard]] Response answer(const Request& request, std::int64_t now, bool is_stale = false);
  /// The response to a request that has no effect, because the client is to slow down.
  [[nodiscard]] Response throttled(const Request& request) const;
  /// The response to a request that has met a rival. It ends the upload of a conditional
  /// completion.
  [[nodiscard]] Response conflicted(const Request& request);

 private:
  /// A version that begins now. Without a body it is a delete marker.
  [[nodiscard]] Version new_version(std::shared_ptr<const std::string> body, Fields headers);
  /// Returns `version` with its id.
  Version add(Bucket& bucket, const std::string& key, Version version);
  /// What `request` copies, or else null and an `error`.
  [[nodiscard]] const Version* source_of(const Request& request, Response& error);
  [[nodiscard]] Response put(Bucket& bucket, const Request& request);
  [[nodiscard]] Response copy(Bucket& bucket, const Request& request);
  [[nodiscard]] Response remove(Bucket& bucket, const std::string& key,
                                const std::optional<std::string>& id, const std::string& condition);
  [[nodiscard]] Response remove_many(Bucket& bucket, const Request& request);
  [[nodiscard]] Response begin_upload(Bucket& bucket, const Request& request);
  [[nodiscard]] Response answer_of_upload(Bucket& bucket, const Request& request);
  [[nodiscard]] Response add_part(Upload& upload, const Request& request);
  [[nodiscard]] Response complete(Bucket& bucket, Upload& upload, const Request& request);
  [[nodiscard]] Version add_uploaded(Bucket& bucket, const Upload& upload, const Request& request,
                                     Version object);

  Liberties liberties_{};
  std::map<std::string, Bucket> buckets_{};
  std::uint64_t writes_ = 0;
  std::int64_t now_ = 0;
};

}  // namespace causalcheck::s3
