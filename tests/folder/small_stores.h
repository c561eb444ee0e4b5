#pragma once

#include <cstdlib>
#include <fstream>
#include <iomanip>
#include <map>
#include <memory>
#include <mutex>
#include <sstream>
#include <string>

#include "harness/api_store.h"
#include "harness/key_value_store.h"

// One small store, as plain keys and as a table of verbs. The variable BUG plants a bug in it.

namespace causalcheck::small_stores {

inline bool has_bug(std::string_view name) {
  const char* const bug = std::getenv("BUG");
  return bug != nullptr && name == bug;
}

/// Each write appends a record to a file, which is never synced.
class Pairs {
 public:
  explicit Pairs(const std::string& path) : log_(path, std::ios::app) {
    std::ifstream in(path);
    WatchedChanges record;
    std::string key;
    std::string value;
    for (char op = 0; in >> op >> std::quoted(key) >> std::quoted(value);) {
      if (op == '.') apply(std::exchange(record, {}));
      if (op == '+') record.push_back({key, value});
      if (op == '-' && !has_bug("resurrects")) record.push_back({key});
    }
  }

  void write(const WatchedChanges& changes) {
    std::ostringstream record;
    for (const WatchedChange& one : changes) {
      record << (one.value ? '+' : '-') << std::quoted(one.key)
             << std::quoted(one.value.value_or(""));
    }
    log_ << record.str() + R"(."""")" << std::flush;
    apply(changes);
    for (const auto& [number, watch] : watches) watch(changes);
  }

  std::map<std::string, std::string> data{};
  std::map<int, std::function<void(WatchedChanges)>> watches{};

 private:
  void apply(const WatchedChanges& changes) {
    for (const WatchedChange& one : changes) {
      if (one.value)
        data[one.key] =
            has_bug("one-line") ? one.value->substr(0, one.value->find('\n')) : *one.value;
      if (!one.value) data.erase(one.key);
    }
  }

  std::ofstream log_;
};

class Plain final : public KeyValueStore {
 public:
  explicit Plain(const std::string& path) : pairs_(path) {}
  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    return write({std::string(key), std::string(value)});
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    return write({std::string(key)});
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    const std::lock_guard lock(mutex_);
    const auto found = pairs_.data.find(std::string(key));
    return found == pairs_.data.end() ? std::optional<Entry>() : Entry{found->second};
  }
  Result<void> forget(std::string_view) override {
    pairs_.data.clear();
    return {};
  }

 private:
  Ack write(const WatchedChange& change) {
    const std::lock_guard lock(mutex_);
    pairs_.write({change});
    return {};
  }

  std::mutex mutex_{};
  Pairs pairs_;
};

inline std::unique_ptr<KeyValueStore> make_in_memory() {
  return std::make_unique<Plain>("/dev/null");
}
inline std::unique_ptr<KeyValueStore> make_plain(const std::string& folder) {
  return std::make_unique<Plain>(folder + "/log");
}

inline ApiTable::Watch watch_of(const std::shared_ptr<Pairs>& pairs) {
  return [pairs](const std::string& prefix, const ApiTable::Notify& notify, std::int64_t) {
    const int number = pairs->watches.empty() ? 0 : pairs->watches.rbegin()->first + 1;
    pairs->watches[number] = [prefix, notify](WatchedChanges changes) {
      std::erase_if(changes, [&](const WatchedChange& one) {
        return !one.key.starts_with(prefix) || (!one.value && has_bug("silent"));
      });
      notify(changes);
    };
    return [pairs, number] { pairs->watches.erase(has_bug("goes-on") ? -1 : number); };
  };
}

inline ApiTable make_table(ApiEnvironment& environment) {
  using Arguments = ApiTable::Arguments;
  const auto pairs = std::make_shared<Pairs>(environment.folder() + "/log");
  const std::size_t page = environment.draw_number("page", {5000U, 2U});
  ApiTable table{.contract = Datum::of_object(
                     {{"atomic", Datum::of_list({"putMany"})},
                      {"lag_ms", Datum::of_number(5)},
                      {"watch", Datum::of_list({"ordered", "complete", "stops", "readable"})}}),
                 .watches = {{"watchPrefix", watch_of(pairs)}}};
  table.verbs["put"] = table.verbs["delete"] = [pairs](const Arguments& a) {
    pairs->write({{a[0].text(), a.size() > 1 ? std::optional(a[1].text()) : std::nullopt}});
    return Datum();
  };
  table.verbs["get"] = [pairs](const Arguments& a) {
    if (has_bug("aborts") && a[0] == "b") std::abort();
    return pairs->data.contains(a[0].text()) ? Datum(pairs->data[a[0].text()]) : Datum();
  };
  table.verbs["putMany"] = [pairs](const Arguments& a) {
    WatchedChanges changes;
    for (const Datum& pair : a[0].items()) {
      changes.push_back({pair.at(0).text(), pair.at(1).text()});
      if (has_bug("torn")) pairs->write(std::exchange(changes, {}));
    }
    pairs->write(changes);
    return Datum();
  };
  table.verbs["keys"] = [pairs, page](const Arguments&) {
    std::vector<Datum> keys;
    for (const auto& [key, value] : pairs->data) {
      if (keys.size() < page || !has_bug("one-page")) keys.emplace_back(key);
    }
    return Datum::of_list(keys);
  };
  return table;
}

}  // namespace causalcheck::small_stores
