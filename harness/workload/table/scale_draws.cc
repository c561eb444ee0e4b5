#include "harness/workload/table/scale_draws.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/call_errors.h"
#include "harness/workload/table/dictionary.h"

namespace causalcheck {
namespace scale {
namespace {

// Each starts a process. So many take a store past its tenth file.
constexpr std::size_t kCutsMax = 13;
constexpr std::size_t kGenerations = 104;
constexpr std::size_t kKeyBytes = 4;
// More would often be flushed before the recovery could meet it.
constexpr std::size_t kSectionBytesMax = 1U << 20U;
// No block size divides it, so pieces of a value that change places show.
constexpr std::size_t kFillerPeriod = 70'001;

class Scale : ScriptDraws {
 public:
  explicit Scale(const ScriptDraws& with) : ScriptDraws(with) {}

  // Some stores append to one log across restarts, and others begin a new one.
  void add_block_ends() {
    constexpr int kEndsOfOneLog = 3;
    constexpr int kNewLogs = 6;
    const std::size_t block = draws.one_of<2>({32'768, 65'536});
    Log log;
    for (int i = 0; i < kEndsOfOneLog && log.records < kGenerations; ++i) cross_end(block, log);
    const bool maintains = draws.one_in(2);
    for (int i = 0; i < kNewLogs; ++i) {
      if (maintains) add_if_offered(ApiVerb::kMaintain);
      cross_end(block, log = {});
    }
  }

  void add_sizes() {
    std::set<std::size_t> blocks;
    if (has_blocks(menu)) blocks = {512, 4096, 32'768, 65'536};
    for (const Datum& size : menu.contract.dictionary["sizes"].items())
      blocks.insert(static_cast<std::size_t>(size.number()));
    for (const std::size_t block : blocks) {
      if (menu.pools.has_huge_values || block < longest_value(menu.pools)) sweep(block);
    }
    if (!menu.pools.has_huge_values) return;
    put(0, 0);
    put(0, model::kUsualValueBytesMax + 1 + draws.below(model::kUsualValueBytesMax / 8));
    put(1, 0);
    if (draws.one_in(3)) add_if_offered(ApiVerb::kMaintain);
    if (can_restart()) get(0);
    restart_and_read(0, 2);
  }

  // The key 0 is in every file, so it shows the order in which a recovery takes them.
  void add_generations() {
    // Each call of a simulation is slow, and each write is a commit of its own.
    const bool is_sparse = menu.offer.library.has_storage_calls;
    const bool maintains = menu_has(menu, ApiVerb::kMaintain) && draws.one_in(2);
    const std::size_t bytes =
        std::min<std::size_t>(draws.one_of<3>({0, 300, 1200}), longest_value(menu.pools));
    std::size_t keys = 1;
    for (std::size_t round = 0; round < kGenerations; ++round) {
      const bool is_whole = !is_sparse || round < kCutsMax;
      if (is_whole) put(keys++, bytes);
      put(0, 0);
      if (is_whole && maintains) {
        add_if_offered(ApiVerb::kMaintain);
        put(0, 0);
      }
      // The first rounds have made up to three commits each.
      if (is_whole || (commits_ > 97 && commits_ < 104)) restart_and_read(0, 1);
      if (is_sparse && commits_ >= kGenerations) break;
    }
    restart_and_read(0, keys);
  }

 private:
  /// What has been appended to a log whose headers have an unknown size.
  struct Log {
    std::size_t bytes = 0;  // of keys and values
    std::size_t records = 0;

    [[nodiscard]] std::size_t least() const { return bytes + 4 * records; }
    /// The file may have a header too.
    [[nodiscard]] std::size_t most() const { return bytes + 40 * records + 64; }
  };

  // Long values lead up to the end of a block, and then short records cross it. Those are mostly
  // header, and the fewer records came before, the fewer it takes.
  void cross_end(std::size_t block, Log& log) {
    const std::size_t end = (log.most() / block + 1) * block;
    const std::size_t first = keys_;
    const auto append = [&](std::size_t bytes) {
      log.bytes += kKeyBytes + put(keys_++, bytes);
      ++log.records;
    };
    while (log.most() + 2 * kRecordOverheadMax < end) {
      append(std::min(end - log.most() - kRecordOverheadMax - draws.below(kRecordOverheadMax / 2),
                      longest_value(menu.pools)));
    }
    while (log.least() <= end) append(0);
    append(0);
    restart_and_read(first, keys_);
  }

  void sweep(std::size_t block) {
    std::vector<std::size_t> sizes;
    for (std::size_t bytes = block - std::min(block, kRecordOverheadMax);
         bytes <= block + kBytesPastASize; ++bytes)
      sizes.push_back(bytes);
    if (draws.one_in(2)) std::ranges::reverse(sizes);
    while (!sizes.empty()) {
      const std::size_t count = std::min(sizes.size(), kSectionBytesMax / block);
      for (std::size_t key = 0; key < count; ++key, sizes.pop_back()) put(key, sizes.back());
      restart_and_read(0, count);
    }
  }

  [[nodiscard]] Datum key_of(std::size_t number) const {
    return menu.contract.has_number_keys ? Datum::of_number(static_cast<double>(number + 1))
                                         : Datum(fmt::format("k{:0{}}", number, kKeyBytes - 1));
  }

  /// Puts a new value of at least so many bytes, and returns its size.
  std::size_t put(std::size_t key, std::size_t bytes) {
    Datum value = plain_value(menu.contract.values, ++commits_);
    if (!value.is_number() && bytes > model::bytes_in(value)) value = lengthened(value, bytes);
    calls.add_call(first_way_of(menu, ApiVerb::kPut), "A").arguments =
        Datum::of_list({key_of(key), value});
    return model::bytes_in(value);
  }

  // The filler is random, since a store may compress it.
  [[nodiscard]] Datum lengthened(const Datum& plain, std::size_t bytes) {
    const bool is_text = plain.is_text();
    while (filler_.size() < kFillerPeriod)
      filler_ += static_cast<char>('a' + draws.below(is_text ? 26 : 6));
    std::string text = is_text ? plain.text() : plain["$bytes"].text();
    const std::size_t size = is_text ? bytes : 2 * bytes;
    for (std::size_t from = draws.below(kFillerPeriod); text.size() < size; from = 0)
      text.append(filler_, from, size - text.size());
    return is_text ? Datum(std::move(text)) : plain.with("$bytes", std::move(text));
  }

  void get(std::size_t key) {
    calls.add_call(first_way_of(menu, ApiVerb::kGet), "A").arguments =
        Datum::of_list({key_of(key)});
  }

  void add_if_offered(ApiVerb verb) {
    std::vector<Invocation> ways = menu.methods;
    std::erase_if(ways, [verb](const Invocation& method) { return method.verb != verb; });
    if (!ways.empty()) calls.add_call(ways[way_ % ways.size()], "A");
  }

  // A new connection need not see the writes of the last one, unless every read does.
  [[nodiscard]] bool can_restart() const {
    return menu_has(menu, ApiVerb::kReopen) || (menu.offer.connects && menu.contract.sees_latest());
  }

  // A cut comes first, since a store may flush its log when it is closed.
  void restart_and_read(std::size_t first_key, std::size_t end_key) {
    add_if_offered(ApiVerb::kSync);
    const bool is_cut = cuts_++ < kCutsMax && faults.add_cut();
    if (!is_cut) add_if_offered(ApiVerb::kReopen);
    const std::size_t first = plan.script.size();
    for (std::size_t key = first_key; key < end_key; ++key) get(key);
    plan.script[first].reconnects = can_restart() && !menu_has(menu, ApiVerb::kReopen);
  }

  const std::size_t way_ = draws.below(60);  // of maintain and sync
  std::string filler_{};
  std::size_t commits_ = 0;
  std::size_t keys_ = 0;
  std::size_t cuts_ = 0;
};

}  // namespace
}  // namespace scale

void add_run_at_scale(KindOfRun kind, const ScriptDraws& with) {
  scale::Scale run(with);
  if (kind == KindOfRun::kBlockEnds) run.add_block_ends();
  if (kind == KindOfRun::kSizes) run.add_sizes();
  if (kind == KindOfRun::kGenerations) run.add_generations();
}

}  // namespace causalcheck
