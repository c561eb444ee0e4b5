#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "harness/support/files/file_descriptor.h"
#include "harness/support/files/unpacker.h"
#include "harness/support/refusal.h"

namespace causalcheck {

/// A packed file may come to this many bytes whatever its size is, and to this many times its size
/// beyond that. No log is packed so well; what is beyond was made to fill a disk or a memory.
inline constexpr std::uint64_t kUnpackedBytesFree = std::uint64_t{64} << 20U;
inline constexpr std::uint64_t kUnpackedTimesMax = 250;

/// The bytes of a file as they were before somebody packed them with gzip or zstd. Holds one block
/// of the file at a time. Move-only.
class ByteInput {
 public:
  /// The file at `path`, or standard input for "-". Errors: it cannot be read, or is packed in a
  /// way that is not read; complete, with the path.
  [[nodiscard]] static Attempt<ByteInput> open(const std::string& path);

  /// `bytes` as if they were a file without a name.
  [[nodiscard]] static Attempt<ByteInput> of(std::string bytes);

  /// Writes at most `room` bytes, more than 0, to `into`; how many, 0 at the end. A pipe hands over
  /// what is there. Errors: as `open`; a packed file that is damaged, cut off or past the limit.
  [[nodiscard]] Attempt<std::size_t> read(char* into, std::size_t room);

  /// The path, "standard input", or empty.
  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  ByteInput() = default;
  [[nodiscard]] Attempt<ByteInput> begun() &&;
  [[nodiscard]] Attempt<std::size_t> read_file(char* into, std::size_t room);
  [[nodiscard]] Attempt<std::size_t> read_packed(char* into, std::size_t room);
  [[nodiscard]] Refusal refusal(const std::string& what) const;

  std::string name_{};
  FileDescriptor file_{};
  bool from_standard_input_ = false;
  std::string block_{};     // of the file, as it is on the disk
  std::size_t taken_ = 0;   // of the block
  std::size_t filled_ = 0;  // of the block
  std::unique_ptr<Unpacker> unpacker_{};
  std::uint64_t packed_bytes_ = 0;
  std::uint64_t unpacked_bytes_ = 0;
};

}  // namespace causalcheck
