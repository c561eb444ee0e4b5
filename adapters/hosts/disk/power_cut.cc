#include "adapters/hosts/disk/power_cut.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <random>

namespace causalcheck {

std::uint64_t PowerCut::pick(std::uint64_t n, std::string_view about, std::uint64_t index) const {
  std::vector<std::uint32_t> words{seed, static_cast<std::uint32_t>(index)};
  for (const char c : about) words.push_back(static_cast<unsigned char>(c));
  std::seed_seq mixer(words.begin(), words.end());  // the standard fixes its results
  std::array<std::uint32_t, 2> bits{};
  mixer.generate(bits.begin(), bits.end());
  return n == 0 ? 0 : (std::uint64_t{bits[0]} << 32U | bits[1]) % n;
}

PowerCut total_loss_in(const RunInfo& run) {
  return {.model = run.power_loss.value_or(FileSystem::kJournal)};
}

PowerCut draw_power_cut(const Choose& choose, const PowerCut& total_loss) {
  using Data = PowerCut::Data;
  constexpr std::array kPolicies{Data::kDropped, Data::kCutShort, Data::kCutShort,
                                 Data::kTorn,    Data::kMixed,    Data::kDropped};
  constexpr std::uint32_t kNamePolicies = 4;
  constexpr std::uint32_t kSeeds = 1U << 16U;
  constexpr std::uint32_t kOneZeroedTailIn = 4;
  PowerCut cut = total_loss;
  cut.names = static_cast<PowerCut::Names>(choose(kNamePolicies));
  cut.data = kPolicies.at(choose(kPolicies.size()));
  const std::uint32_t choice = choose(2 * kOneZeroedTailIn * kSeeds);
  cut.seed = choice % kSeeds;
  cut.zeroes_tails = choice / kSeeds % kOneZeroedTailIn == kOneZeroedTailIn - 1;
  cut.keeps_overwrites = choice >= kOneZeroedTailIn * kSeeds;
  return cut;
}

std::vector<std::vector<std::uint32_t>> choices_of_partial_losses() {
  // Renames are undone. Then come the policy for data, cut short or torn, and the seed.
  return {{2, 1, 0}, {2, 1, 1}, {2, 3, 2}};
}

std::string losses_text(std::vector<std::string> losses) {
  constexpr std::size_t kListedMax = 8;
  if (losses.empty()) return "nothing lost";
  if (losses.size() > kListedMax) {
    const std::size_t more = losses.size() - (kListedMax - 1);
    losses.resize(kListedMax - 1);
    losses.push_back(fmt::format("and {} more losses", more));
  }
  return fmt::format("{}", fmt::join(losses, ", "));
}

FileImage surviving_content(const PowerCut& cut, const std::string& name, FileImage synced,
                            const FileImage& written, std::uint64_t size_max,
                            const std::vector<std::uint64_t>& write_starts,
                            std::vector<std::string>& losses) {
  using Data = PowerCut::Data;
  constexpr std::array kMixture{Data::kDropped, Data::kCutShort, Data::kTorn, Data::kKept};
  const Data fate =
      cut.data == Data::kMixed ? kMixture.at(cut.pick(kMixture.size(), name)) : cut.data;
  if (written.size() < synced.size()) synced.resize(written.size());
  const std::uint64_t appended =
      std::clamp(size_max, synced.size(), written.size()) - synced.size();

  // A journalling file system adds a block to a file only once its data has reached the disk.
  // POSIX also allows the new size without the data.
  const bool tears_tail = fate == Data::kTorn && cut.model == FileSystem::kPosix;
  std::uint64_t tail = fate == Data::kDropped ? 0 : appended;
  if (fate == Data::kCutShort || (fate == Data::kTorn && !tears_tail)) {
    tail = appended < 2 ? 0 : 1 + cut.pick(appended - 1, "tail");
    // A sector reaches the disk as it was between two writes, so zeros begin nowhere else in it.
    if (cut.zeroes_tails) {
      const std::uint64_t end = synced.size() + tail;
      const auto later = std::ranges::upper_bound(write_starts, end);
      const std::uint64_t write = later == write_starts.begin() ? 0 : *std::prev(later);
      tail = std::max({synced.size(), end - end % FileImage::kSectorBytes, write}) - synced.size();
    }
  }
  FileImage left = written;
  left.resize(synced.size() + tail);

  const std::vector<std::uint64_t> changed =
      left.sectors_unlike(synced, tears_tail ? left.size() : synced.size());
  const std::uint64_t in_order =
      appended > 0 ? changed.size() : cut.pick(changed.size(), "sectors");
  std::size_t lost = 0;
  for (std::size_t i = 0; i < changed.size(); ++i) {
    const bool is_lost = fate == Data::kDropped || (fate == Data::kCutShort && i >= in_order) ||
                         (fate == Data::kTorn && cut.pick(2, "sector", i) == 0);
    if (!is_lost) continue;
    ++lost;
    left.copy_sector(synced, changed[i]);
    // Losing the last synced sector loses the appended bytes in it, and those after them.
    if (!tears_tail && changed[i] + FileImage::kSectorBytes > synced.size()) {
      left.resize(synced.size());
    }
  }
  if (lost > 0) {
    losses.push_back(fmt::format("{} of {} changed sector{} of {} lost", lost, changed.size(),
                                 changed.size() == 1 ? "" : "s", name));
  }
  const std::uint64_t rest_of_block =
      (FileImage::kBlockBytes - left.size() % FileImage::kBlockBytes) % FileImage::kBlockBytes;
  const std::uint64_t zeroed = std::min(rest_of_block, synced.size() + appended - left.size());
  if (cut.zeroes_tails && zeroed > 0) {
    left.resize(left.size() + zeroed);
    losses.push_back(
        fmt::format("{} appended byte{} of {} zeroed", zeroed, zeroed == 1 ? "" : "s", name));
  }
  if (const std::uint64_t dropped = written.size() - left.size(); dropped > 0) {
    losses.push_back(fmt::format("{} {} byte{} of {} dropped", left.size() == 0 ? "all" : "last",
                                 dropped, dropped == 1 ? "" : "s", name));
  }
  return left;
}

}  // namespace causalcheck
