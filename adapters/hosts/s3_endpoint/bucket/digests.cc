#include "adapters/hosts/s3_endpoint/bucket/digests.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <boost/crc.hpp>
#include <cctype>
#include <stdexcept>
#include <utility>

namespace causalcheck::s3 {
namespace {

template <const EVP_MD* (*Algorithm)()>
std::string hash(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, Algorithm(), nullptr) != 1)
    throw std::runtime_error("OpenSSL refuses to compute a digest that S3 needs");
  return {digest.begin(), digest.begin() + size};
}

template <class Word, Word Polynomial>
std::string crc(std::string_view bytes) {
  boost::crc_optimal<8 * sizeof(Word), Polynomial, ~Word{0}, ~Word{0}, true, true> sum;
  sum.process_bytes(bytes.data(), bytes.size());
  std::string digest;
  for (std::size_t i = sizeof(Word); i-- > 0;) digest += static_cast<char>(sum.checksum() >> 8 * i);
  return digest;
}

std::string base64(const std::string& digest) {
  std::array<unsigned char, std::size_t{2} * EVP_MAX_MD_SIZE> text{};
  const int size =
      EVP_EncodeBlock(text.data(), reinterpret_cast<const unsigned char*>(digest.data()),
                      static_cast<int>(digest.size()));
  return {text.begin(), text.begin() + size};
}

constexpr std::array<std::pair<std::string_view, std::string (*)(std::string_view)>, 6> kDigests{{
    {"content-md5", &md5},
    {"x-amz-checksum-crc32", &crc<std::uint32_t, 0x04C11DB7>},
    {"x-amz-checksum-crc32c", &crc<std::uint32_t, 0x1EDC6F41>},
    {"x-amz-checksum-crc64nvme", &crc<std::uint64_t, 0xAD93D23594C93659>},
    {"x-amz-checksum-sha1", &hash<&EVP_sha1>},
    {"x-amz-checksum-sha256", &sha256},
}};

}  // namespace

std::string md5(std::string_view bytes) { return hash<&EVP_md5>(bytes); }
std::string sha256(std::string_view bytes) { return hash<&EVP_sha256>(bytes); }

std::string hex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

std::string checksum_elements(const Fields& headers) {
  std::string xml;
  for (const auto& [header, value] : headers.picked(kChecksumHeaders)) {
    std::string name = "Checksum";
    for (const char c : header.substr(header.rfind('-') + 1))
      name += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    xml += element(name, value);
  }
  return xml;
}

bool has_wrong_digest(const Fields& headers, std::string_view body) {
  return std::ranges::any_of(kDigests, [&](const auto& digest) {
    const std::optional<std::string> given = headers.given(digest.first);
    return given && *given != base64(digest.second(body));
  });
}

}  // namespace causalcheck::s3
