#include "adapters/hosts/s3_endpoint/bucket/message.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <ctime>
#include <utility>

#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"

namespace causalcheck::s3 {
namespace {

Fields query_of(std::string_view text) {
  Fields query;
  while (!text.empty()) {
    std::string pair(take_until(text, "&"));
    std::ranges::replace(pair, '+', ' ');
    std::string_view value = pair;
    const std::string_view name = take_until(value, "=");
    if (!name.empty()) query[url_decoded(name)] = url_decoded(value);
  }
  return query;
}

/// Returns the content of the chunks, and adds their trailers to `headers`.
std::string without_chunks(std::string_view body, Fields& headers) {
  std::string content;
  while (true) {
    const std::string_view head = take_until(body, "\n");
    std::size_t size = 0;
    std::from_chars(head.data(), head.data() + head.size(), size, 16);
    if (size == 0) break;
    content += body.substr(0, size);
    body.remove_prefix(std::min(size, body.size()));
    take_until(body, "\n");
  }
  while (!body.empty()) {
    std::string_view value = take_until(body, "\n");
    const std::string name = lower_case(take_until(value, ":"));
    if (name.starts_with("x-amz-")) headers[name] = trimmed(value);
  }
  return content;
}

std::string formatted_date(std::int64_t seconds, const char* format) {
  const std::time_t time = seconds;
  std::tm parts{};
  ::gmtime_r(&time, &parts);
  std::array<char, 40> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

}  // namespace

Fields Fields::picked(std::string_view patterns) const {
  Fields some = *this;
  std::erase_if(some, [&](const auto& field) { return !fits(field.first, patterns); });
  return some;
}

Request::Request(std::string http_method, std::string_view target, Fields http_headers,
                 std::string http_body)
    : method(std::move(http_method)), headers(std::move(http_headers)), body(std::move(http_body)) {
  std::string_view path = take_until(target, "?");
  take_until(path, "/");
  bucket = take_until(path, "/");
  key = url_decoded(path);
  std::erase_if(headers,
                [](const auto& one) { return one.first.starts_with("if-") && one.second.empty(); });
  // A presigned URL has headers in its query. Its checksum is of a body that the signer lacked.
  for (const auto& [name, value] : query_of(target)) {
    if (const std::string header = lower_case(name); !header.starts_with("x-amz-")) {
      query[name] = value;
    } else if (!header.contains("checksum")) {
      headers.try_emplace(header, value);
    }
  }
  const std::string encodings = headers.text("content-encoding");
  std::string others;
  bool is_streamed = headers.text("x-amz-content-sha256").starts_with("STREAMING-");
  for (std::string_view rest = encodings; !rest.empty();) {
    if (const std::string_view one = trimmed(take_until(rest, ",")); one == "aws-chunked") {
      is_streamed = true;
    } else {
      others.append(others.empty() ? "" : ",").append(one);
    }
  }
  if (!is_streamed) return;
  headers.erase("content-encoding");
  if (!others.empty()) headers["content-encoding"] = others;
  body = without_chunks(body, headers);
}

bool fits(std::string_view name, std::string_view patterns) {
  while (!patterns.empty()) {
    const std::string_view word = take_until(patterns, " ");
    if (word.ends_with('*') ? name.starts_with(word.substr(0, word.size() - 1)) : name == word)
      return !word.empty();
  }
  return false;
}

std::string url_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned byte = 0;
    const char* const digits = text.data() + i + 1;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      decoded += static_cast<char>(byte);
      i += 2;
    } else {
      decoded += text[i];
    }
  }
  return decoded;
}

std::string url_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool stays =
        std::isalnum(byte) != 0 || std::string_view("/-_.~!*'()").find(c) != text.npos;
    encoded += stays ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

std::optional<std::uint64_t> whole_number(std::string_view text) {
  if (text.empty() || text.find_first_not_of("0123456789") != text.npos) return std::nullopt;
  std::uint64_t number = UINT64_MAX;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string http_date(std::int64_t seconds) {
  return formatted_date(seconds, "%a, %d %b %Y %H:%M:%S GMT");
}

std::string iso_date(std::int64_t seconds) {
  return formatted_date(seconds, "%Y-%m-%dT%H:%M:%S.000Z");
}

std::optional<std::int64_t> seconds_of_http_date(const std::string& date) {
  std::tm parts{};
  const char* const zone = ::strptime(date.c_str(), "%a, %d %b %Y %H:%M:%S ", &parts);
  if (zone == nullptr || !fits(zone, "GMT UTC +0000")) return std::nullopt;
  return ::timegm(&parts);
}

std::string element(std::string_view name, std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    escaped += c == '&'    ? "&amp;"
               : c == '<'  ? "&lt;"
               : c == '>'  ? "&gt;"
               : c == '\r' ? "&#13;"
                           : std::string_view(&c, 1);
  }
  return group(name, escaped);
}

std::string element(std::string_view name, std::uint64_t number) {
  return group(name, std::to_string(number));
}

std::string element_if_any(std::string_view name, std::string_view text) {
  return text.empty() ? std::string() : element(name, text);
}

std::string group(std::string_view name, std::string_view elements) {
  return fmt::format("<{0}>{1}</{0}>", name, elements);
}

Response xml_response(std::string_view root, std::string_view elements, Fields headers) {
  headers["content-type"] = "application/xml";
  return {200, std::move(headers),
          "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n" + group(root, elements)};
}

Response error_response(int status, std::string_view code, std::string_view message) {
  Response response = xml_response(
      "Error", element("Code", code) + element("Message", message.empty() ? code : message));
  response.status = status;
  return response;
}

}  // namespace causalcheck::s3
