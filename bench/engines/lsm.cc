// A levelled LSM tree in a folder, for one thread. It compacts inside the write that fills the
// memtable, and keeps a copy of each table in memory. It survives a close, but not a crash.
//
// Planted bugs:
//   early-tombstone-drop  a compaction looks for older versions in only one level below its output
//   deep-snapshot         compactions into level 4 or deeper ignore the open snapshots
//   split-versions        a table may end between two versions of a key, so the newer can sink
//   first reopened-order        after reopening, the tables of a level are in the order of their
//   numbers

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <span>

#include "bench/engines/counters.h"
#include "bench/engines/engine.h"
#include "bench/engines/lsm_files.h"

namespace engines {
namespace {

constexpr std::size_t kLevels = 7;
constexpr std::size_t kLevel0Tables = 2;

struct Table {
  std::uint64_t number = 0;
  std::vector<Entry> entries{};

  [[nodiscard]] const std::string& first() const { return entries.front().key; }
  [[nodiscard]] const std::string& last() const { return entries.back().key; }
};

/// Level 0 has its oldest table first. The tables of any other level are disjoint and sorted.
using Level = std::vector<Table>;

void sort_by_key(Level& level) {
  std::sort(level.begin(), level.end(),
            [](const Table& a, const Table& b) { return a.entries.front() < b.entries.front(); });
}

/// The tables of a sorted level that may have keys from `first` to `last`.
std::span<Table> overlapping(Level& level, const std::string& first, const std::string& last) {
  const auto begin = std::partition_point(level.begin(), level.end(),
                                          [&](const Table& table) { return table.last() < first; });
  return {begin, std::find_if(begin, level.end(),
                              [&](const Table& table) { return table.first() > last; })};
}

class Lsm : public Engine, public std::enable_shared_from_this<Lsm> {
 public:
  explicit Lsm(const Setup& setup)
      : folder_(setup.folder),
        bug_(setup.bug),
        memtable_entries_(setup.options.at("memtable_entries")),
        table_entries_(setup.options.at("table_entries")),
        multiplier_(setup.options.at("multiplier")) {
    read_manifest();
    for (const Entry& entry : read_entries(folder_ + "/log")) {
      sequence_ = entry.sequence;
      memtable_.insert(entry);
    }
    log_ = open_for_writing(folder_ + "/log", std::ios::app);
  }

  Value get(const std::string& key) override { return get_at(key, sequence_); }
  Rows scan(const Range& range) override { return scan_at(range, sequence_); }
  std::shared_ptr<Reader> snapshot() override {
    return std::make_shared<Snapshot>(shared_from_this());
  }

  void batch(const std::vector<Write>& writes) override {
    std::vector<Entry> entries;
    for (const auto& [key, value] : writes) entries.push_back({key, ++sequence_, value});
    write_entries(log_, entries);
    memtable_.insert(entries.begin(), entries.end());
    if (memtable_.size() >= memtable_entries_) flush(0);
  }

  /// Compacts everything into the deepest level that is in use.
  void maintain() override {
    std::size_t deepest = kLevels - 1;
    while (deepest > 1 && levels_[deepest].empty()) --deepest;
    flush(deepest);
  }

 private:
  class Snapshot : public Reader {
   public:
    explicit Snapshot(std::shared_ptr<Lsm> tree)
        : tree_(std::move(tree)), sequence_(tree_->snapshots_.insert(tree_->sequence_)) {}
    ~Snapshot() override { tree_->snapshots_.erase(sequence_); }
    Value get(const std::string& key) override { return tree_->get_at(key, *sequence_); }
    Rows scan(const Range& range) override { return tree_->scan_at(range, *sequence_); }

   private:
    std::shared_ptr<Lsm> tree_;
    std::multiset<std::uint64_t>::iterator sequence_;
  };

  Value get_at(const std::string& key, std::uint64_t sequence) {
    const Entry wanted{key, sequence};
    const auto recent = memtable_.lower_bound(wanted);
    if (recent != memtable_.end() && recent->key == key) return recent->value;
    const auto find_in = [&](const Table& table) {
      const auto found = std::lower_bound(table.entries.begin(), table.entries.end(), wanted);
      return found != table.entries.end() && found->key == key ? &*found : nullptr;
    };
    for (auto table = levels_[0].rbegin(); table != levels_[0].rend(); ++table) {
      if (const Entry* found = find_in(*table)) return found->value;
    }
    for (std::size_t level = 1; level < kLevels; ++level) {
      for (const Table& table : overlapping(levels_[level], key, key)) {
        if (const Entry* found = find_in(table)) return found->value;
      }
    }
    return std::nullopt;
  }

  Rows scan_at(const Range& range, std::uint64_t sequence) {
    const Entry start{range.from, sequence};
    std::vector<const Entry*> visible;
    const auto collect = [&](auto entry, auto end) {
      for (; entry != end && range.ends_after(entry->key); ++entry) {
        if (entry->sequence <= sequence) visible.push_back(&*entry);
      }
    };
    const auto merge_from = [&](std::ptrdiff_t middle) {
      std::inplace_merge(visible.begin(), visible.begin() + middle, visible.end(),
                         [](const Entry* a, const Entry* b) { return *a < *b; });
    };
    collect(memtable_.lower_bound(start), memtable_.end());
    for (std::size_t level = 0; level < kLevels; ++level) {
      const std::ptrdiff_t level_start = std::ssize(visible);
      for (const Table& table : levels_[level]) {
        if (table.last() < range.from || !range.ends_after(table.first())) continue;
        const std::ptrdiff_t table_start = std::ssize(visible);
        collect(std::lower_bound(table.entries.begin(), table.entries.end(), start),
                table.entries.end());
        if (level == 0) merge_from(table_start);
      }
      if (level > 0) merge_from(level_start);
    }
    visible.erase(std::unique(visible.begin(), visible.end(),
                              [](const Entry* a, const Entry* b) { return a->key == b->key; }),
                  visible.end());
    if (range.reverse) std::reverse(visible.begin(), visible.end());
    Rows rows;
    for (const Entry* entry : visible) {
      if (entry->value && rows.size() < range.limit) rows.emplace_back(entry->key, *entry->value);
    }
    return rows;
  }

  /// Empties the memtable and the first `levels_to_empty` levels, and compacts any that is too big.
  void flush(std::size_t levels_to_empty) {
    if (!memtable_.empty()) levels_[0].push_back(write_table({memtable_.begin(), memtable_.end()}));
    memtable_.clear();
    std::size_t capacity = 1;
    for (std::size_t level = 0; level + 1 < kLevels; ++level, capacity *= multiplier_) {
      const std::size_t size = levels_[level].size();
      if (level < levels_to_empty || (level == 0 && size >= kLevel0Tables)) {
        if (size > 0) compact(level, levels_[level]);
      }
      while (levels_[level].size() > capacity) {
        compact(level, {&levels_[level][next_number_ % levels_[level].size()], 1});
      }
    }
    write_manifest();
    log_ = open_for_writing(folder_ + "/log");
  }

  /// Merges `inputs`, which are tables of `level`, into the next level.
  void compact(std::size_t level, std::span<Table> inputs) {
    count_compaction_from(level);
    std::vector<Entry> entries;
    take(levels_[level], inputs, entries);
    Level& below = levels_[level + 1];
    take(below, overlapping(below, entries.front().key, entries.back().key), entries);
    std::vector<Entry> output;
    for (Entry& entry : still_needed(entries, level + 1)) {
      if (output.size() >= table_entries_ &&
          (entry.key != output.back().key || bug_ == "split-versions")) {
        below.push_back(write_table(std::exchange(output, {})));
      }
      output.push_back(std::move(entry));
    }
    if (!output.empty()) below.push_back(write_table(std::move(output)));
    sort_by_key(below);
  }

  /// Removes `tables` from `level`, and merges their entries into `entries`.
  void take(Level& level, std::span<Table> tables, std::vector<Entry>& entries) {
    for (Table& table : tables) {
      std::move(table.entries.begin(), table.entries.end(), std::back_inserter(entries));
      std::filesystem::remove(path_of(table.number));
    }
    std::sort(entries.begin(), entries.end());
    const auto first = level.begin() + (tables.data() - level.data());
    level.erase(first, first + std::ssize(tables));
  }

  /// Leaves out the versions that no reader can see, and the tombstones that hide nothing.
  std::vector<Entry> still_needed(const std::vector<Entry>& entries, std::size_t output_level) {
    const bool ignores_snapshots = bug_ == "deep-snapshot" && output_level >= 4;
    const std::uint64_t oldest_reader =
        snapshots_.empty() || ignores_snapshots ? sequence_ : *snapshots_.begin();
    std::vector<Entry> needed;
    const Entry* newer = nullptr;
    for (const Entry& entry : entries) {
      const bool is_hidden =
          newer != nullptr && newer->key == entry.key && newer->sequence <= oldest_reader;
      newer = &entry;
      if (is_hidden) continue;
      if (entry.value || entry.sequence > oldest_reader || may_be_below(entry.key, output_level)) {
        needed.push_back(entry);
      }
    }
    return needed;
  }

  bool may_be_below(const std::string& key, std::size_t level) {
    const std::size_t end = bug_ == "early-tombstone-drop" ? std::min(level + 2, kLevels) : kLevels;
    while (++level < end) {
      if (!overlapping(levels_[level], key, key).empty()) return true;
    }
    return false;
  }

  [[nodiscard]] std::string path_of(std::uint64_t table) const {
    return folder_ + '/' + std::to_string(table) + ".table";
  }

  Table write_table(std::vector<Entry> entries) {
    std::ofstream file = open_for_writing(path_of(next_number_));
    write_entries(file, entries);
    return {next_number_++, std::move(entries)};
  }

  void write_manifest() {
    std::ofstream file = open_for_writing(folder_ + "/manifest");
    file << sequence_ << ' ' << next_number_ << '\n';
    for (std::size_t level = 0; level < kLevels; ++level) {
      for (const Table& table : levels_[level]) file << table.number << ' ' << level << '\n';
    }
    file.flush();
  }

  void read_manifest() {
    std::ifstream file(folder_ + "/manifest");
    file >> sequence_ >> next_number_;
    std::map<std::uint64_t, std::size_t> level_of;
    for (std::uint64_t number = 0; file >> number;) file >> level_of[number];
    for (const auto& [number, level] : level_of) {
      levels_.at(level).push_back({number, read_entries(path_of(number))});
    }
    if (bug_ != "reopened-order") std::for_each(levels_.begin() + 1, levels_.end(), sort_by_key);
  }

  std::string folder_;
  std::string bug_;
  std::size_t memtable_entries_;
  std::size_t table_entries_;
  std::size_t multiplier_;  // level n holds at most multiplier^n tables
  std::uint64_t sequence_ = 0;
  std::uint64_t next_number_ = 0;
  std::ofstream log_;
  std::set<Entry> memtable_;
  std::array<Level, kLevels> levels_;
  std::multiset<std::uint64_t> snapshots_;
};

}  // namespace

Kind lsm_kind() {
  return {.name = "lsm",
          .open = open_as<Lsm>,
          .options = {{"memtable_entries", {1024, 128, 16}},
                      {"table_entries", {1024, 64, 16}},
                      {"multiplier", {10, 4, 2}}},
          .bugs = {"early-tombstone-drop", "deep-snapshot", "split-versions", "reopened-order"},
          .is_persistent = true,
          .has_erase_range = true,
          .has_snapshots = true,
          .has_maintain = true};
}

}  // namespace engines
