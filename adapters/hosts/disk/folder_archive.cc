// GNU's format of tar, whose names may be any bytes. bsdtar and Python read it too.
#include "adapters/hosts/disk/folder_archive.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace causalcheck {
namespace {

/// Where the fields of a header begin.
enum TarField : std::uint16_t {
  kTarName = 0,
  kTarMode = 100,
  kTarSize = 124,
  kTarTime = 136,
  kTarChecksum = 148,
  kTarType = 156,
  kTarTarget = 157,
  kTarMagic = 257,
  kTarExtents = 386,
  kTarSparseSize = 483,
};
constexpr std::size_t kTarRecordBytes = 512;
constexpr std::size_t kTarNameBytes = 100;
constexpr std::size_t kTarNumberBytes = 12;
constexpr std::size_t kExtentsOfAHeader = 4;
constexpr std::size_t kExtentsOfARecord = 21;
// Smaller holes are written out, since BusyBox cannot unpack a sparse file.
constexpr std::uint64_t kWrittenHoleBytesMax = 64U << 10U;

struct TarExtent {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
};

void put_text(std::string& record, std::size_t at, std::string_view text) {
  record.replace(at, text.size(), text);
}

/// In octal, or from 8 GiB on in binary.
void put_number(std::string& record, std::size_t at, std::uint64_t number) {
  const std::string octal = fmt::format("{:011o}", number);
  if (octal.size() < kTarNumberBytes) return put_text(record, at, octal);
  record[at] = '\x80';
  for (std::size_t i = kTarNumberBytes - 1; number > 0; --i, number >>= 8U) {
    record[at + i] = static_cast<char>(number);
  }
}

/// Moves up to `room` of `extents` into `record`. The byte after them says whether more follow.
void put_extents(std::string& record, std::size_t at, std::size_t room,
                 std::span<const TarExtent>& extents) {
  for (; room > 0 && !extents.empty(); --room, at += 2 * kTarNumberBytes) {
    put_number(record, at, extents.front().offset);
    put_number(record, at + kTarNumberBytes, extents.front().length);
    extents = extents.subspan(1);
  }
  if (!extents.empty()) record[at] = 1;
}

std::string tar_header(char type, std::string_view name, mode_t mode, std::uint64_t size) {
  std::string header(kTarRecordBytes, '\0');
  put_text(header, kTarName, name.substr(0, kTarNameBytes));
  put_text(header, kTarMode, fmt::format("{:07o}", mode));
  put_number(header, kTarSize, size);
  header[kTarType] = type;
  put_text(header, kTarMagic, "ustar  ");
  return header;
}

void add_header(std::string header, std::string& tar) {
  put_text(header, kTarChecksum, "        ");
  unsigned sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  put_text(header, kTarChecksum, fmt::format("{:06o}", sum) + '\0');
  tar += header;
}

void end_record(std::string& tar) {
  tar.append((kTarRecordBytes - tar.size() % kTarRecordBytes) % kTarRecordBytes, '\0');
}

/// A name that does not fit into the header is an entry of its own in front of it.
void add_if_long(char type, const std::string& name, std::string& tar) {
  if (name.size() < kTarNameBytes) return;
  add_header(tar_header(type, "././@LongLink", 0, name.size() + 1), tar);
  tar += name + '\0';
  end_record(tar);
}

/// The parts of `content` that the archive stores. The last one ends with the file.
std::vector<TarExtent> extents_of(const FileImage& content) {
  const std::uint64_t size = content.size();
  if (size <= content.bytes_stored() + kWrittenHoleBytesMax) return {{0, size}};
  std::vector<TarExtent> extents;
  const auto add = [&extents](std::uint64_t offset, std::uint64_t length) {
    if (extents.empty() || extents.back().offset + extents.back().length != offset) {
      extents.push_back({offset, 0});
    }
    extents.back().length += length;
  };
  for (const std::uint64_t block : content.stored_blocks(0, FileImage::kToTheEnd)) {
    const std::uint64_t offset = block * FileImage::kBlockBytes;
    add(offset, std::min(FileImage::kBlockBytes, size - offset));
  }
  add(size, 0);
  return extents;
}

char tar_type_of(FolderImage::Kind kind) {
  switch (kind) {
    case FolderImage::Kind::kHardLink:
      return '1';
    case FolderImage::Kind::kSymbolicLink:
      return '2';
    case FolderImage::Kind::kDirectory:
      return '5';
    case FolderImage::Kind::kPipe:
      return '6';
    case FolderImage::Kind::kFile:
      break;
  }
  return '0';
}

void add_item(const FolderImage::Item& item, const std::string& prefix, std::string& tar) {
  const std::string name = prefix + item.path;
  const std::string target =
      item.kind == FolderImage::Kind::kHardLink ? prefix + item.target : item.target;
  add_if_long('K', target, tar);
  add_if_long('L', name, tar);
  const std::vector<TarExtent> extents = extents_of(item.content);
  std::uint64_t stored = 0;
  for (const TarExtent& extent : extents) stored += extent.length;
  const bool is_sparse = stored < item.content.size();
  std::string header =
      tar_header(is_sparse ? 'S' : tar_type_of(item.kind), name, item.mode, stored);
  put_number(header, kTarTime,
             static_cast<std::uint64_t>(std::max<std::time_t>(item.modified.tv_sec, 0)));
  put_text(header, kTarTarget, target.substr(0, kTarNameBytes));
  std::span<const TarExtent> unlisted;
  if (is_sparse) {
    unlisted = extents;
    put_extents(header, kTarExtents, kExtentsOfAHeader, unlisted);
    put_number(header, kTarSparseSize, item.content.size());
  }
  add_header(std::move(header), tar);
  while (!unlisted.empty()) {
    std::string record(kTarRecordBytes, '\0');
    put_extents(record, 0, kExtentsOfARecord, unlisted);
    tar += record;
  }
  for (const TarExtent& extent : extents) {
    for (std::uint64_t done = 0; done < extent.length; done += FileImage::kBlockBytes) {
      tar.append(item.content.block((extent.offset + done) / FileImage::kBlockBytes).data(),
                 std::min(FileImage::kBlockBytes, extent.length - done));
    }
  }
  end_record(tar);
}

}  // namespace

std::string tar_of(const FolderImage& folder, const std::string& top) {
  std::string tar;
  add_item({.path = top, .kind = FolderImage::Kind::kDirectory, .mode = S_IRWXU}, "", tar);
  for (const FolderImage::Item& item : folder.items) add_item(item, top + '/', tar);
  return tar.append(2 * kTarRecordBytes, '\0');
}

}  // namespace causalcheck
