#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {

/// An object that a listing names.
struct S3Object {
  std::string key{};
  std::string version{};  // of a listing of versions: this one, or a mark of its deletion
  bool operator==(const S3Object&) const = default;
};

/// One page of an answer to ListObjectsV2 or to ListObjectVersions.
struct S3Listing {
  std::vector<S3Object> objects{};
  /// What a query for the page after it has more ("&continuation-token=..."); empty: this is the
  /// last one.
  std::string next{};
};

/// Takes `xml` apart; nullopt when it is no listing.
[[nodiscard]] std::optional<S3Listing> parse_listing(std::string_view xml);

/// Whether an answer to GetBucketVersioning says that the bucket keeps what is deleted.
[[nodiscard]] bool keeps_versions(std::string_view xml);

}  // namespace causalcheck
