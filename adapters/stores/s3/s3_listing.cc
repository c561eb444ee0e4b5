#include "adapters/stores/s3/s3_listing.h"

#include <pugixml.hpp>

#include "adapters/support/http/http_origin.h"

namespace causalcheck {
namespace {

bool parse(std::string_view xml, pugi::xml_document& document) {
  return static_cast<bool>(
      document.load_buffer(xml.data(), xml.size(), pugi::parse_default, pugi::encoding_utf8));
}

// "&name=..." with the text of the child; empty when there is none.
std::string query_of(const pugi::xml_node& result, const char* child, std::string_view name) {
  const std::string_view text = result.child(child).text().get();
  if (text.empty()) return {};
  return "&" + std::string(name) + "=" + percent_encode(text, Slashes::kEncode);
}

}  // namespace

std::optional<S3Listing> parse_listing(std::string_view xml) {
  pugi::xml_document document;
  if (!parse(xml, document)) return std::nullopt;
  const pugi::xml_node objects = document.child("ListBucketResult");
  const pugi::xml_node versions = document.child("ListVersionsResult");
  const pugi::xml_node result = objects ? objects : versions;
  if (!result) return std::nullopt;
  S3Listing listing;
  for (const char* kind : {"Contents", "Version", "DeleteMarker"}) {
    for (const pugi::xml_node one : result.children(kind)) {
      const pugi::xml_node key = one.child("Key");
      if (!key) return std::nullopt;
      listing.objects.push_back({key.text().get(), one.child("VersionId").text().get()});
    }
  }
  if (!result.child("IsTruncated").text().as_bool()) return listing;
  listing.next = objects ? query_of(result, "NextContinuationToken", "continuation-token")
                         : query_of(result, "NextKeyMarker", "key-marker") +
                               query_of(result, "NextVersionIdMarker", "version-id-marker");
  if (listing.next.empty()) return std::nullopt;
  return listing;
}

bool keeps_versions(std::string_view xml) {
  pugi::xml_document document;
  // Enabled, or Suspended: then there may be older ones, and a deletion leaves its mark.
  return parse(xml, document) && document.child("VersioningConfiguration").child("Status");
}

}  // namespace causalcheck
