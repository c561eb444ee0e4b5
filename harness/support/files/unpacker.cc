#include "harness/support/files/unpacker.h"

#include <fmt/format.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <limits>
#include <new>
#include <utility>

namespace causalcheck {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kGzipMark = "\x1F\x8B";
constexpr std::string_view kZstdMark = "\x28\xB5\x2F\xFD";

/// gzip, also several files packed one by one and put together, as rotated logs are.
class Gunzip final : public Unpacker {
 public:
  Gunzip() {
    constexpr int kOnlyGzip = 16;
    if (::inflateInit2(&stream_, MAX_WBITS + kOnlyGzip) != Z_OK) throw std::bad_alloc();
  }
  ~Gunzip() override { ::inflateEnd(&stream_); }

  Attempt<std::size_t> unpack(std::string_view& packed, char* into, std::size_t room) override {
    if (at_end_) {
      // Tapes and some tools fill the end with zeros.
      packed.remove_prefix(std::min(packed.find_first_not_of('\0'), packed.size()));
      if (packed.empty()) return 0;
      if (packed.front() != kGzipMark.front()) {
        return Refusal::because("has trailing data that is not gzip");
      }
      ::inflateReset(&stream_);
      at_end_ = false;
    }
    constexpr std::size_t kMost = std::numeric_limits<uInt>::max();
    const auto given = static_cast<uInt>(std::min(packed.size(), kMost));
    const auto wanted = static_cast<uInt>(std::min(room, kMost));
    // zlib does not write to it.
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream_.avail_in = given;
    stream_.next_out = reinterpret_cast<Bytef*>(into);
    stream_.avail_out = wanted;
    const int state = ::inflate(&stream_, Z_NO_FLUSH);
    packed.remove_prefix(given - stream_.avail_in);
    at_end_ = state == Z_STREAM_END;
    if (state != Z_OK && state != Z_STREAM_END && state != Z_BUF_ERROR) {
      return Refusal::because(fmt::format("is damaged: gzip says \"{}\"",
                                          stream_.msg == nullptr ? "wrong data" : stream_.msg));
    }
    return wanted - stream_.avail_out;
  }

  [[nodiscard]] bool may_end() const override { return at_end_; }

 private:
  z_stream stream_{};
  bool at_end_ = false;
};

class Unzstd final : public Unpacker {
 public:
  Unzstd() : stream_(::ZSTD_createDStream()) {
    if (stream_ == nullptr) throw std::bad_alloc();
  }
  ~Unzstd() override { ::ZSTD_freeDStream(stream_); }

  Attempt<std::size_t> unpack(std::string_view& packed, char* into, std::size_t room) override {
    if (at_end_ && packed.empty()) return 0;  // it would take this for the start of another part
    ZSTD_inBuffer in{packed.data(), packed.size(), 0};
    ZSTD_outBuffer out{into, room, 0};
    const std::size_t state = ::ZSTD_decompressStream(stream_, &out, &in);
    if (::ZSTD_isError(state) != 0) {
      return Refusal::because(
          fmt::format("is damaged: zstd says \"{}\"", ::ZSTD_getErrorName(state)));
    }
    packed.remove_prefix(in.pos);
    at_end_ = state == 0;
    return out.pos;
  }

  [[nodiscard]] bool may_end() const override { return at_end_; }

 private:
  ZSTD_DStream* stream_;
  bool at_end_ = false;
};

/// What is met now and then and is not read.
constexpr std::pair<std::string_view, std::string_view> kOthers[] = {
    {"\xFD"
     "7zXZ\0"sv,
     "xz"},
    {"BZh", "bzip2"},
    {"PK\x03\x04", "zip"},
    {"\x04\x22\x4D\x18", "lz4"},
    {"7z\xBC\xAF\x27\x1C", "7-Zip"},
};

}  // namespace

Attempt<std::unique_ptr<Unpacker>> unpacker_for(std::string_view bytes) {
  if (bytes.starts_with(kGzipMark)) return std::unique_ptr<Unpacker>(std::make_unique<Gunzip>());
  if (bytes.starts_with(kZstdMark)) return std::unique_ptr<Unpacker>(std::make_unique<Unzstd>());
  for (const auto& [mark, name] : kOthers) {
    if (!bytes.starts_with(mark)) continue;
    return Refusal::because(
        fmt::format("is compressed with {}: decompress it first, or use gzip or zstd", name));
  }
  return std::unique_ptr<Unpacker>();
}

}  // namespace causalcheck
