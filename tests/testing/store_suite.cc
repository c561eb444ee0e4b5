// Tests as a user writes them. $BUG plants a bug, and store_macro_test.py runs them.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <string_view>

#include "adapters/folder/store_scripts.h"

namespace {

using causalcheck::ApiEnvironment;
using causalcheck::ApiTable;
using causalcheck::FaultKind;
using causalcheck::StepOp;
using causalcheck::verbs;

bool has_bug(std::string_view name) {
  const char* const bug = std::getenv("BUG");
  return bug != nullptr && name == bug;
}

struct WriteStatus {
  [[nodiscard]] bool ok() const { return text.empty(); }
  [[nodiscard]] std::string message() const { return text; }
  std::string text{};
};

std::size_t checksum(std::size_t key_size, const std::string& row) {
  return key_size + std::hash<std::string>()(row);
}

/// A map with a log in its folder, if it has one.
class Kv {
 public:
  explicit Kv(const std::string& folder = {}, bool syncs_counters = true)
      : syncs_counters_(syncs_counters) {
    if (folder.empty()) return;
    log_ = ::open((folder + "/log").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    std::ifstream in(folder + "/log");
    off_t whole = 0;
    for (std::size_t key = 0, both = 0, sum = 0;
         in >> key >> both >> sum && in.get() == ':' && key <= both && both < 100'000;
         whole = in.tellg()) {
      std::string row(both, '\0');
      if (!in.read(row.data(), std::ssize(row))) break;
      if (checksum(key, row) != sum && !has_bug("no-checksum")) break;
      rows_[row.substr(0, key)] = row.substr(key);
    }
    if (!in.is_open() || in.bad()) throw std::runtime_error("the log cannot be read");
    if (::ftruncate(log_, whole) != 0 || ::fsync(log_) != 0) throw std::runtime_error("no log");
  }
  ~Kv() {
    if (log_ >= 0) ::close(log_);
  }
  Kv(const Kv&) = delete;
  Kv& operator=(const Kv&) = delete;

  WriteStatus put(std::string_view key, const std::string& value) {
    if (has_bug("status")) return {"the disk is on fire"};
    const std::lock_guard lock(mutex_);
    const bool is_cut = has_bug("long-value") && key.starts_with("user/");
    write(std::string(key), is_cut ? value.substr(0, 3) : value, true);
    return {};
  }
  bool get(const std::string& key, std::string* value) {
    const std::lock_guard lock(mutex_);
    if (rows_.contains(key)) *value = rows_[key];
    return rows_.contains(key);
  }
  long increment(const std::string& key, long amount) {
    std::unique_lock lock(mutex_);
    if (has_bug("large-amount")) amount %= 256;
    const long sum = amount + (rows_.contains(key) ? std::stol(rows_[key]) : 0);
    if (has_bug("race")) {
      lock.unlock();
      lock.lock();
    }
    write(key, std::to_string(sum), syncs_counters_);
    return sum;
  }
  std::size_t size() {
    const std::lock_guard lock(mutex_);
    return has_bug("size") ? 0 : rows_.size();
  }

 private:
  void write(const std::string& key, const std::string& value, bool syncs) {
    rows_[key] = value;
    if (log_ < 0) return;
    const std::string row = key + value;
    const std::string record = std::to_string(key.size()) + ' ' + std::to_string(row.size()) + ' ' +
                               std::to_string(checksum(key.size(), row)) + ':' + row;
    const bool is_written = ::write(log_, record.data(), record.size()) == std::ssize(record) &&
                            (!syncs || ::fsync(log_) == 0);
    if (!is_written && !has_bug("ignored-error")) std::abort();
  }

  const bool syncs_counters_;
  int log_ = -1;
  std::mutex mutex_{};
  std::map<std::string, std::string> rows_{};
};

ApiTable table_of(std::shared_ptr<Kv> kv) {
  return verbs(std::move(kv))
      .put(&Kv::put)
      .get(&Kv::get)
      .increment(&Kv::increment)
      .size(&Kv::size)
      .contract("keys", {"plain"})
      .contract("evicts", false)
      .thread_safe();
}
ApiTable in_memory(ApiEnvironment&) { return table_of(std::make_shared<Kv>()); }

CAUSALCHECK_STORE(Kv, InMemory, {.disposable = true, .runs = 40}) { return in_memory(env); }
CAUSALCHECK_STORE(Kv, InFolder,
                  {.folder = true, .claims = {causalcheck::Guarantee::kRealTime}, .events = 20}) {
  return table_of(std::make_shared<Kv>(env.folder()));
}
CAUSALCHECK_STORE(Kv, InTurns, {.disposable = true, .simulate = true, .events = 20}) {
  return in_memory(env);
}
// Each restart has to get the option again, or the store would look into another folder.
CAUSALCHECK_STORE(Kv, InTurnsThroughCuts,
                  {.folder = true,
                   .simulate = true,
                   .faults = {FaultKind::kCrash, FaultKind::kPowerLoss},
                   .events = 12,
                   .shrink_time = {}}) {
  const std::string folder = env.folder() + env.draw("place", {"/a", "/b"}).text();
  std::filesystem::create_directory(folder);
  return table_of(std::make_shared<Kv>(folder, !has_bug("unsynced")));
}
CAUSALCHECK_STORE(Refused, PowerLoss, {.faults = "power-loss"}) { return in_memory(env); }
CAUSALCHECK_STORE(Refused, Simulate, {.simulate = true}) { return in_memory(env); }

using Tree = std::map<int, causalcheck::ByteString>;

auto reads_of(std::shared_ptr<Tree> store) {
  return verbs<int, causalcheck::ByteString>(std::move(store))
      .get([](Tree& tree, int key) { return tree.contains(key) ? &tree[key] : nullptr; })
      .has([](Tree& tree, int key) { return tree.count(key); }, "count")
      .has([](auto& tree, auto key) { return tree.contains(key); }, "contains")
      .entries([](const Tree& tree) { return tree; })
      .scan([](Tree& tree, const causalcheck::ScanRange<int>& range) {
        std::vector<std::pair<int, causalcheck::ByteString>> rows(tree.begin(), tree.end());
        std::erase_if(rows, [&](const auto& row) { return !range.contains(row.first); });
        if (range.reverse && !has_bug("reverse")) std::reverse(rows.begin(), rows.end());
        rows.resize(std::min(rows.size(), range.limit));
        return rows;
      });
}

struct TreeCursor {
  const Tree::value_type* row() { return at == tree.end() ? nullptr : &*at; }
  const Tree::value_type* seek(int key) {
    at = tree.lower_bound(key);
    return row();
  }
  const Tree::value_type* next() {
    ++at;
    return row();
  }
  Tree tree{};
  Tree::iterator at{};
};

CAUSALCHECK_STORE(Types, NumbersAndBytes, {.disposable = true, .events = 30}) {
  const auto tree = std::make_shared<Tree>();
  return reads_of(tree)
      .put([tree](int key, causalcheck::ByteString&& value) { (*tree)[key] = std::move(value); })
      .erase([tree](int key) { return tree->erase(key); })
      .batch([tree](const auto& steps) {
        for (const auto& step : steps) {
          tree->erase(step.key);
          if (step.op == StepOp::kPut) tree->emplace(step.key, step.value);
        }
      })
      .snapshot(
          [tree] { return reads_of(has_bug("snapshot") ? tree : std::make_shared<Tree>(*tree)); })
      .cursor([tree] {
        return verbs<int>(std::make_unique<TreeCursor>(TreeCursor{*tree}))
            .seek(&TreeCursor::seek)
            .next(&TreeCursor::next);
      })
      .contract("evicts", false);
}

/// Errors as values, steps, expiry and a watch.
class Cache {
 public:
  using Found = std::optional<std::string>;
  explicit Cache(ApiEnvironment& clock) : clock_(clock) {}

  std::error_code put_for(const std::string& key, const Found& value,
                          std::chrono::milliseconds ttl) {
    rows_[key] = {
        value, clock_.now_ms() + static_cast<double>(ttl.count()) * (has_bug("ttl") ? 0.001 : 1)};
    for (const auto& [number, watch] : watches_) {
      if (watch.first == key && !has_bug("watch"))
        watch.second(causalcheck::WatchedChanges{{key, value}});
    }
    return {};
  }
  void put(const std::string& key, const Found& value) {
    put_for(key, value, std::chrono::years(100'000));
  }
  causalcheck::Result<Found> get(const std::string& key) {
    return rows_[key].second > clock_.now_ms() ? rows_[key].first : Found();
  }
  bool put_if(const std::string& key, const Found& value, const Found& expected) {
    if (*get(key) != expected) return false;
    put(key, value);
    return true;
  }
  std::vector<std::variant<std::monostate, Found>> transact(
      const std::vector<causalcheck::BatchStep<>>& steps) {
    std::vector<std::variant<std::monostate, Found>> results(steps.size());
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (steps[i].op == StepOp::kGet) results[i] = *get(steps[i].key);
      if (steps[i].op == StepOp::kPut) put(steps[i].key, steps[i].value);
    }
    return results;
  }
  auto watch(const std::string& key, const ApiTable::Notify& notify, std::int64_t) {
    watches_[++watches_made_] = {key, notify};
    return [this, number = watches_made_] { watches_.erase(number); };
  }

 private:
  ApiEnvironment& clock_;
  std::map<std::string, std::pair<Found, double>> rows_{};
  std::map<int, std::pair<std::string, ApiTable::Notify>> watches_{};
  int watches_made_ = 0;
};

CAUSALCHECK_STORE(Types, Cache, {.disposable = true, .events = 30}) {
  return verbs(std::make_unique<Cache>(env))
      .put(&Cache::put)
      .get(&Cache::get)
      .put_if(&Cache::put_if)
      .put_expiring(&Cache::put_for)
      .transact(&Cache::transact)
      .watch(&Cache::watch)
      .contract("watch", {"complete"})
      .contract("lag_ms", std::chrono::milliseconds(1))
      .contract("evicts", false);
}

auto sums_up_to(int limit) {
  namespace args = causalcheck::args;
  const auto add = [limit](auto& sums, const std::string& client, int amount,
                           const std::string& unit) {
    return sums[client + unit] += std::min(amount, limit);
  };
  return verbs(std::make_shared<std::map<std::string, int>>())
      .operation("add", add, args::client(), args::between(1, 9), args::one_of({"kg", "m"}));
}

CAUSALCHECK_STORE(Types, Operations, {.disposable = true, .events = 10}) {
  return sums_up_to(has_bug("limit") ? 8 : 9).reference([] { return sums_up_to(9); });
}

/// Gives out ids from `first` on, and refuses a ride once at most `reserve` are left.
ApiTable tickets(int first, int reserve, int (*choose)(int)) {
  namespace args = causalcheck::args;
  const auto issue = [first](std::map<int, int>& left, int rides) {
    return left.emplace(first + std::ssize(left), rides).first->first;
  };
  const auto ride = [reserve, choose](std::map<int, int>& left, int ticket) {
    if (left.at(ticket) <= reserve) throw causalcheck::ApiRejected("used up");
    --left.at(ticket);
    return std::string(choose(2) == 0 ? "bus" : "tram");
  };
  return verbs(std::make_shared<std::map<int, int>>())
      .operation("issue", issue, args::from(rc::gen::inRange(0, 4)))
      .makes_id("issue")
      .operation("ride", ride, args::result_of<int>("issue"));
}

CAUSALCHECK_STORE(Types, Tickets, {.disposable = true, .events = 10}) {
  ApiTable table = tickets(100, has_bug("reserve") ? 1 : 0, [](int) { return 1; });
  table.reference = [] { return tickets(500, 0, &ApiEnvironment::choose); };
  return table;
}

CAUSALCHECK_STORE(Types, Log, {.disposable = true, .events = 20}) {
  using Deliver = std::function<void(const std::string&)>;
  struct Log {
    std::vector<std::string> records{};
    std::vector<std::shared_ptr<Deliver>> readers{};
  };
  return verbs(std::make_shared<Log>())
      .commit_record([](Log& log, const std::string&, const std::string& record) {
        for (const auto& deliver : log.readers) (*deliver)(record);
        log.records.push_back(record);
        return log.records.size() - 1;
      })
      .read([](Log& log, const std::string&) { return log.records; })
      .subscribe([](Log& log, const std::string&, const Deliver& deliver) {
        if (!has_bug("backlog")) std::ranges::for_each(log.records, deliver);
        return [&log, own = log.readers.emplace_back(std::make_shared<Deliver>(deliver))] {
          std::erase(log.readers, own);
        };
      })
      .contract("single_topic", true)
      .contract("lag_ms", 20);
}

// With the bug, later writes get lower revisions. Nothing else is wrong.
CAUSALCHECK_STORE(Types, Revisions, {.disposable = true, .events = 20}) {
  const auto put = [revision = std::make_shared<int>(1'000'000)](Kv& kv, const std::string& key,
                                                                 const std::string& value) {
    kv.put(key, value);
    return has_bug("revisions") ? --*revision : ++*revision;
  };
  auto table =
      verbs(std::make_shared<Kv>()).put_with_revision(put).get(&Kv::get).contract("evicts", false);
  return table.connect([table](const std::string&, const causalcheck::Datum&) { return table; });
}

TEST(Scripts, Drawn) {
  const causalcheck::StoreScripts store(&in_memory, {.disposable = true, .events = 30});
  store.expect_holds(store.scripts());
}

TEST(Scripts, Generated) {
  const causalcheck::StoreScripts store(&in_memory, {.disposable = true, .events = 30});
  store.expect_holds(
      store.scripts({.keys = rc::gen::map(rc::gen::inRange(0, 50),
                                          [](int n) { return "user/" + std::to_string(n); }),
                     .values = rc::gen::arbitrary<std::string>(),
                     .arguments = {{"increment", 1, rc::gen::inRange(1, 5000)}}}));
}

CAUSALCHECK_PROPERTY(Scripts, OfAPlan, (const causalcheck::Plan& plan)) {
  const auto make = [] { return causalcheck::make_api_backend(&in_memory); };
  RC_ASSERT(causalcheck::run_plan(make, plan).report.verdict != causalcheck::Verdict::kBreaks);
}

}  // namespace
