#include "harness/support/files/byte_input.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::size_t kBlock = std::size_t{1} << 18U;

Refusal unreadable(const std::string& name, int code) {
  return Refusal::because(
      fmt::format("cannot read {}: {}", name, std::generic_category().message(code)));
}

}  // namespace

Attempt<ByteInput> ByteInput::open(const std::string& path) {
  ByteInput input;
  input.from_standard_input_ = path == "-";
  input.name_ = input.from_standard_input_ ? "standard input" : path;
  if (!input.from_standard_input_) {
    input.file_ = FileDescriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!input.file_.is_open()) return unreadable(path, errno);
  }
  input.block_.resize(kBlock);
  return std::move(input).begun();
}

Attempt<ByteInput> ByteInput::of(std::string bytes) {
  ByteInput input;
  input.filled_ = bytes.size();
  input.block_ = std::move(bytes);
  return std::move(input).begun();
}

/// Finds out how the file is packed.
Attempt<ByteInput> ByteInput::begun() && {
  while (filled_ < kPackedMarkBytes) {
    if (block_.size() < kPackedMarkBytes) break;
    const auto count = read_file(block_.data() + filled_, block_.size() - filled_);
    if (!count) return count.error();
    if (*count == 0) break;
    filled_ += *count;
  }
  auto unpacker = unpacker_for(std::string_view(block_).substr(0, filled_));
  if (!unpacker) return refusal(unpacker.error().text);
  unpacker_ = *std::move(unpacker);
  return std::move(*this);
}

Attempt<std::size_t> ByteInput::read_file(char* into, std::size_t room) {
  if (!from_standard_input_ && !file_.is_open()) return std::size_t{0};
  const int descriptor = from_standard_input_ ? STDIN_FILENO : file_.get();
  while (true) {
    const ssize_t count = ::read(descriptor, into, room);
    if (count >= 0) return static_cast<std::size_t>(count);
    if (errno != EINTR) return unreadable(name_, errno);
  }
}

Attempt<std::size_t> ByteInput::read(char* into, std::size_t room) {
  if (unpacker_) return read_packed(into, room);
  if (taken_ == filled_) return read_file(into, room);
  const std::size_t count = std::min(room, filled_ - taken_);
  std::copy_n(block_.data() + taken_, count, into);
  taken_ += count;
  return count;
}

Attempt<std::size_t> ByteInput::read_packed(char* into, std::size_t room) {
  while (true) {
    std::string_view packed(block_.data() + taken_, filled_ - taken_);
    // Also without new input: what was unpacked may not have had room.
    const auto count = unpacker_->unpack(packed, into, room);
    if (!count) return refusal(count.error().text);
    const std::size_t taken = filled_ - taken_ - packed.size();
    taken_ += taken;
    packed_bytes_ += taken;
    unpacked_bytes_ += *count;
    if (unpacked_bytes_ > kUnpackedBytesFree &&
        unpacked_bytes_ / kUnpackedTimesMax > packed_bytes_) {
      return refusal(
          fmt::format("decompresses to more than {} times its size, which is unusual for a log; "
                      "decompress it first if it is one",
                      kUnpackedTimesMax));
    }
    if (*count > 0) return *count;
    if (taken_ < filled_) {
      if (taken == 0) return refusal("is damaged");
      continue;
    }
    const auto more = read_file(block_.data(), block_.size());
    if (!more) return more.error();
    taken_ = 0;
    filled_ = *more;
    if (*more > 0) continue;
    if (unpacker_->may_end()) return std::size_t{0};
    return refusal("is cut off: its compressed data ends too early");
  }
}

Refusal ByteInput::refusal(const std::string& what) const {
  return Refusal::because(name_.empty() ? what : name_ + " " + what);
}

}  // namespace causalcheck
