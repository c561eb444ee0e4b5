#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace causalcheck::s3 {

/// Query parameters, or headers with their names in lower case.
class Fields : public std::map<std::string, std::string, std::less<>> {
 public:
  using map::map;
  [[nodiscard]] std::optional<std::string> given(std::string_view name) const {
    const auto found = find(name);
    return found == end() ? std::nullopt : std::optional(found->second);
  }
  /// Empty if it is missing.
  [[nodiscard]] std::string text(std::string_view name) const { return given(name).value_or(""); }
  /// Those of `others` take precedence.
  [[nodiscard]] Fields with(Fields others) const {
    others.insert(begin(), end());
    return others;
  }
  /// Those whose names fit `patterns`, as `fits` takes them.
  [[nodiscard]] Fields picked(std::string_view patterns) const;
};

/// A request of S3, with its bucket in the path.
struct Request {
  /// From HTTP. Takes the chunks out of a body that an AWS SDK has streamed.
  Request(std::string http_method, std::string_view target, Fields http_headers,
          std::string http_body);

  std::string method;
  std::string bucket{};
  std::string key{};
  Fields query{};
  Fields headers;
  std::string body;

  [[nodiscard]] bool reads() const { return method == "GET" || method == "HEAD"; }
  [[nodiscard]] bool is_conditional_write() const {
    return !reads() && (headers.contains("if-match") || headers.contains("if-none-match"));
  }
  [[nodiscard]] bool copies() const { return headers.contains("x-amz-copy-source"); }
};

struct Response {
  int status = 200;
  Fields headers{};
  std::string body{};
};

/// Whether `name` is one of the words in `patterns`. A word that ends with * is a prefix.
[[nodiscard]] bool fits(std::string_view name, std::string_view patterns);

[[nodiscard]] std::string url_decoded(std::string_view text);
/// Leaves slashes alone.
[[nodiscard]] std::string url_encoded(std::string_view text);
/// None unless it is only digits. A number that is too large becomes the largest.
[[nodiscard]] std::optional<std::uint64_t> whole_number(std::string_view text);

/// Each of these takes or returns seconds since 1970.
[[nodiscard]] std::string http_date(std::int64_t seconds);
[[nodiscard]] std::string iso_date(std::int64_t seconds);
[[nodiscard]] std::optional<std::int64_t> seconds_of_http_date(const std::string& date);

/// An XML element with escaped text.
[[nodiscard]] std::string element(std::string_view name, std::string_view text);
[[nodiscard]] std::string element(std::string_view name, std::uint64_t number);
/// Nothing if `text` is empty.
[[nodiscard]] std::string element_if_any(std::string_view name, std::string_view text);
/// An XML element around other elements.
[[nodiscard]] std::string group(std::string_view name, std::string_view elements);

[[nodiscard]] Response xml_response(std::string_view root, std::string_view elements,
                                    Fields headers = {});
[[nodiscard]] Response error_response(int status, std::string_view code,
                                      std::string_view message = {});

}  // namespace causalcheck::s3
