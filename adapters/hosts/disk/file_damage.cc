#include "adapters/hosts/disk/file_damage.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace causalcheck {
namespace {

// Choices have fixed ranges, so that they mean much the same in a folder with other sizes.
constexpr std::uint32_t kPlaces = 1U << 20U;

/// The offset of a byte that is not zero, since files may be mostly unused room.
std::uint64_t used_byte(const FileImage& content, std::uint32_t choice) {
  std::vector<std::uint64_t> used;
  const std::vector<std::uint64_t> blocks = content.stored_blocks(0, FileImage::kToTheEnd);
  const std::uint64_t first = blocks[choice % blocks.size()] * FileImage::kBlockBytes;
  for (std::uint64_t at = first; at < std::min(content.size(), first + FileImage::kBlockBytes);
       ++at) {
    if (content.at(at) != 0) used.push_back(at);
  }
  return used.empty() ? std::min(first, content.size() - 1)
                      : used[choice / blocks.size() % used.size()];
}

bool is_named_by(const std::vector<std::string>& patterns, const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  return patterns.empty() || std::ranges::any_of(patterns, [&name](const std::string& pattern) {
           return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
         });
}

}  // namespace

std::string damage_file(const Choose& choose, std::string_view hidden_prefix,
                        const std::vector<std::string>& patterns, FolderImage& folder) {
  enum Damage : std::uint8_t { kFlips = 5, kZeroed = kFlips, kTruncated, kRemoved, kDamages };
  const std::uint32_t damage = choose(kDamages);
  const std::uint32_t which = choose(kPlaces);
  const std::uint32_t place = choose(kPlaces);
  const std::uint32_t bit = choose(8);
  std::vector<FolderImage::Item*> files;
  for (FolderImage::Item& item : folder.items) {
    if (item.content.size() > 0 && item.content.bytes_stored() > 0 &&
        is_named_by(patterns, item.path))
      files.push_back(&item);
  }
  if (files.empty()) return {};
  FolderImage::Item& file = *files[which % files.size()];
  const std::string path = file.path;
  const std::string name = path.substr(path.starts_with(hidden_prefix) ? hidden_prefix.size() : 0);
  const std::uint64_t at = used_byte(file.content, place);
  if (damage < kFlips) {
    const auto flipped =
        static_cast<char>(static_cast<unsigned char>(file.content.at(at)) ^ (1U << bit));
    file.content.write(at, {&flipped, 1});
    return fmt::format("bit {} of byte {} of {} flipped", bit, at, name);
  }
  if (damage == kZeroed) {
    const std::uint64_t first = at - at % FileImage::kSectorBytes;
    const std::uint64_t end = std::min(first + FileImage::kSectorBytes, file.content.size());
    file.content.copy_sector({}, first);
    return fmt::format("bytes {} to {} of {} zeroed", first, end - 1, name);
  }
  if (damage == kTruncated) {
    std::string text =
        fmt::format("{} truncated from {} to {} bytes", name, file.content.size(), at);
    file.content.resize(at);
    return text;
  }
  std::erase_if(folder.items, [&path](const FolderImage::Item& item) {
    return item.path == path || (item.kind == FolderImage::Kind::kHardLink && item.target == path);
  });
  return name + " removed";
}

}  // namespace causalcheck
