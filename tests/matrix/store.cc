// matrix_store HOST WRONG ROW...: a correct store with these rows of the matrix, of which WRONG
// answers wrongly. Without arguments it prints the verbs and faults. See matrix_test.py.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <mutex>
#include <set>

#include "adapters/folder/folder_store.h"
#include "checker/invocation.h"
#include "harness/formats/json/json_datum.h"
#include "harness/support/files/files.h"
#include "harness/testing/backend_test.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {
namespace {

using Items = std::vector<Datum>;
using enum ApiVerb;

constexpr double kForever = 1e13;

struct MatrixCell {
  std::string host{};
  std::string wrong{};
  std::set<std::string> rows{};
};

struct StoreState {
  std::map<std::string, Datum> spaces{};  // objects, with [value, end of life] for each key
  Items queue{};
  std::set<Datum> taken{};
  std::map<int, std::function<void(const WatchedChange&)>> watches{};
  int watches_made = 0;
};

Datum count_of(const Items& items) { return Datum::of_number(static_cast<double>(items.size())); }

Datum mapped(Items items, const std::function<Datum(const Datum&)>& change) {
  for (Datum& item : items) item = change(item);
  return Datum::of_list(std::move(items));
}

/// One call on one namespace.
struct StoreCall {
  StoreState& state;
  Datum& data;
  double now = 0;

  [[nodiscard]] double left(const Datum& key) const {
    return data[key.text()].at(1).number() - now;
  }
  [[nodiscard]] Datum get(const Datum& key) const {
    return left(key) > 0 ? data[key.text()].at(0) : Datum();
  }

  Datum put(const Datum& key, const Datum& value, double ms = kForever) {
    Datum old = get(key);
    data = data.with(key.text(),
                     value.is_null() ? value : Datum::of_list({value, Datum::of_number(now + ms)}));
    if (old.is_null() && value.is_null()) return old;
    for (const auto& [number, watch] : state.watches) {
      watch({key.text(), value.is_null() ? std::nullopt : std::optional(value.text())});
    }
    return old;
  }

  Datum update(const Datum& key, const Datum& value) {
    put(key, value, left(key) > 0 ? left(key) : kForever);
    return value;
  }

  /// `range` may be a prefix.
  [[nodiscard]] Items keys(const Datum& range) const {
    Items found;
    for (const auto& member : data.members()) {
      const Datum key(member.first);
      const auto above = [&](const char* bound) {
        return range[bound].is_null() ? -1 : key.compare(range[bound]);
      };
      const bool is_inside =
          range["gt"] < key && !(key < range["gte"]) && above("lt") < 0 && above("lte") <= 0;
      if (is_inside && left(key) > 0 && key.text().starts_with(range.text())) found.push_back(key);
    }
    if (range["reverse"].is_true()) std::ranges::reverse(found);
    const auto limit = static_cast<std::size_t>(range["limit"].number());
    if (limit > 0 && limit < found.size()) found.resize(limit);
    return found;
  }

  Datum on_key(ApiVerb verb, const Datum& key, const Datum& value, const Datum& third) {
    Datum old = get(key);
    switch (verb) {
      case kGet:
        return old;
      case kHas:
        return Datum::of_boolean(!old.is_null());
      case kPut:
      case kDelete:
      case kTake:
        return put(key, value);
      case kRemove:
        return Datum::of_boolean(!put(key, {}).is_null());
      case kPutIf:
      case kPutIfAbsent:
      case kGetOrPut:
        if (old == third) put(key, value);
        return verb == kGetOrPut ? get(key) : Datum::of_boolean(old == third);
      case kIncrement:
        return update(key, Datum::of_number(std::stod('0' + old.text()) + value.number()).json());
      case kAppend:
        return update(key, old.text() + value.text());
      case kPutExpiring:
        return put(key, value, third.number());
      case kExpire:
        return put(key, old, value.number());
      case kTimeToLive:
        return Datum::of_number(left(key));
      default:
        throw std::logic_error("add this verb to " __FILE__);
    }
  }

  Datum on_queue(ApiVerb verb, const Datum& message) {
    if (verb == kEnqueue) state.queue.push_back(message);
    if (verb == kAck) std::erase(state.queue, message);
    if (verb == kNack) state.taken.erase(message);
    Items waiting = state.queue;
    std::erase_if(waiting, [this](const Datum& one) { return state.taken.contains(one); });
    if (verb != kDequeue) return count_of(waiting);
    return waiting.empty() ? Datum() : *state.taken.insert(waiting.front()).first;
  }

  Datum make(ApiVerb verb, Items given) {
    given.resize(3);
    const Datum& first = given[0];
    if (row_of(verb).reach == ApiReach::kQueue) return on_queue(verb, first);
    const auto each = [&](ApiVerb one) {
      return mapped(first.is_list() ? first.items() : keys(first),
                    [&](const Datum& key) { return on_key(one, key, {}, {}); });
    };
    switch (verb) {
      case kGetMany:
      case kValues:
        return each(kGet);
      case kHasMany:
        return each(kHas);
      case kDeleteMany:
      case kClear:
      case kDeleteRange:
      case kDeletePrefix:
        return each(kDelete);
      case kPutMany:
        return mapped(first.items(),
                      [this](const Datum& pair) { return put(pair.at(0), pair.at(1)); });
      case kBatch:
      case kTransact:
        return mapped(first.items(), [this](const Datum& step) {
          return step["op"] == "get" ? get(step["key"]) : put(step["key"], step["value"]);
        });
      case kList:
      case kKeys:
        return Datum::of_list(keys(first));
      case kCount:
      case kSize:
        return count_of(keys(first));
      case kScan:
      case kEntries:
      case kSnapshot:
      case kIterate:
      case kCursor:
        return mapped(keys(first), [this](const Datum& key) {
          return Datum::of_list({key, get(key)});
        });
      case kKeysWith: {
        Items found = keys({});
        std::erase_if(found, [&](const Datum& key) { return get(key) != first; });
        return Datum::of_list(std::move(found));
      }
      case kMaintain:
      case kSync:
      case kInvariant:
        return Datum::of_boolean(true);
      default:
        return on_key(verb, first, given[1], given[2]);
    }
  }
};

/// A snapshot, iterator or cursor.
ApiTable view_of(const Datum& pairs, const std::string& wrong) {
  const auto at = std::make_shared<std::size_t>(SIZE_MAX);
  const auto seek = [pairs, at](const Items& given) {
    *at = 0;
    while (*at < pairs.items().size() && pairs.at(*at).at(0) < given[0]) ++*at;
    return pairs.at(*at);
  };
  ApiTable view;
  view.verbs["seek"] = seek;
  view.verbs["next"] = [pairs, at](const Items&) { return pairs.at(++*at); };
  view.verbs["prev"] = [pairs, at](const Items&) { return pairs.at(--*at); };
  if (view.verbs.contains(wrong)) view.verbs[wrong] = [](const Items&) { return Datum(); };
  view.verbs["get"] = [seek](const Items& given) {
    const Datum pair = seek(given);
    return pair.at(0) == given[0] ? pair.at(1) : Datum();
  };
  view.verbs["get.second"] = view.verbs["get"];
  if (wrong == "handleWay") view.verbs["get.second"] = [](const Items&) { return Datum(); };
  return view;
}

class MatrixStore : public std::enable_shared_from_this<MatrixStore> {
 public:
  MatrixStore(MatrixCell cell, ApiEnvironment& environment)
      : cell_(std::move(cell)), environment_(environment) {
    if (cell_.rows.contains("option") && environment.draw("mode", {"usual", "other"}) == "usual")
      cell_.wrong.clear();
    if (cell_.host == "folder" || cell_.rows.contains("reopen")) load(environment.folder());
  }

  ApiTable table() {
    ApiTable table{.is_thread_safe = cell_.host == "concurrent"};
    table.disposable = cell_.host != "shared";
    table.contract = parse_datum(R"({"duplicates": false, "watch": ["complete"]})")
                         .with("persistent", Datum::of_boolean(!folder_.empty()));
    if (const char* const level = std::getenv("MATRIX_LEVEL"))
      table.contract = table.contract.with("consistency", level);
    if (!cell_.rows.contains("enqueue"))
      table.contract = table.contract.with("lag_ms", Datum::of_number(20));
    for (const std::string& row : cell_.rows) add(row, table);
    return table;
  }

 private:
  void add(const std::string& row, ApiTable& table) {
    const auto self = shared_from_this();
    const ApiVerb verb = invocation_of(row).value_or(Invocation{kHas}).verb;
    if (row == "way") {
      table.verbs["has.first"] = method("has", kHas);
      table.verbs["has.second"] = method(row, kHas);
    } else if (row == "namespace") {
      table.opens[row] = [self, row](const Items& given) {
        return ApiTable{{{"put", self->method(row, kPut, given[0].text())},
                         {"get", self->method(row, kGet, given[0].text())}}};
      };
    } else if (verb == kOperation) {
      table.verbs["operation.exchange"] = method(row, kPut);
      table.operations["exchange"] = Datum::of_list({"key", "value"});
      table.reference = [self] {
        return std::make_shared<MatrixStore>(MatrixCell{.rows = {"operation"}}, self->environment_)
            ->table();
      };
    } else if (verb == kBegin) {
      table.opens[row] = [self](const Items&) { return self->transaction(); };
    } else if (opens_watch(verb)) {
      table.watches[row] = [self, verb](const std::string& target, const ApiTable::Notify& notify,
                                        std::int64_t) { return self->watch(verb, target, notify); };
    } else if (row_of(verb).returns == 'h') {
      table.opens[row] = [pairs = method(row, verb), wrong = cell_.wrong](const Items& given) {
        return view_of(pairs(given), wrong);
      };
    } else if (verb != kReopen) {
      table.verbs[std::string(row_of(verb).name)] = method(row, verb);
    }
  }

  ApiTable transaction() {
    const auto own = std::make_shared<std::map<Datum, Datum>>();
    ApiTable open;
    open.verbs["put"] = [own](const Items& given) { return (*own)[given[0]] = given[1]; };
    open.verbs["delete"] = [own](const Items& given) { return (*own)[given[0]] = Datum(); };
    open.verbs["get"] = [own, get = method("begin", kGet)](const Items& given) {
      return own->contains(given[0]) ? own->at(given[0]) : get(given);
    };
    open.verbs["commit"] = [own, put_many = method("commit", kPutMany)](const Items&) {
      Items pairs;
      pairs.reserve(own->size());
      for (const auto& [key, value] : *own) pairs.push_back(Datum::of_list({key, value}));
      return put_many({Datum::of_list(std::move(pairs))});
    };
    open.verbs["rollback"] = [](const Items&) { return Datum(); };
    open.verbs["commit.second"] = open.verbs[cell_.wrong == "commitWay" ? "rollback" : "commit"];
    if (cell_.wrong == "rollback") open.verbs["rollback"] = open.verbs["commit"];
    return open;
  }

  std::function<Datum(const Items&)> method(const std::string& row, ApiVerb verb,
                                            const std::string& space = {}) {
    const bool is_wrong = row == cell_.wrong;
    if (is_wrong && verb == kInvariant)
      return [](const Items&) { return Datum::of_boolean(false); };
    if (is_wrong && (verb == kMaintain || verb == kSync)) return method("clear", kClear);
    if (is_wrong && verb == kAck) {
      return [ack = method("right ack", kAck), nack = method("nack", kNack), acks = 0](
                 const Items& given) mutable { return ++acks % 2 == 1 ? nack(given) : ack(given); };
    }
    return [self = shared_from_this(), is_wrong, verb, space](const Items& given) {
      const std::lock_guard lock(self->mutex_);
      StoreState empty;
      StoreState& state = is_wrong ? empty : self->state_;
      Datum result =
          StoreCall{state, state.spaces[space], self->environment_.now_ms()}.make(verb, given);
      if (!self->folder_.empty()) self->save();
      return result;
    };
  }

  std::function<void()> watch(ApiVerb verb, const std::string& target,
                              const ApiTable::Notify& notify) {
    if (row_of(verb).name == cell_.wrong) return [] {};
    const std::lock_guard lock(mutex_);
    const int number = ++state_.watches_made;
    state_.watches[number] = [verb, target, notify](const WatchedChange& change) {
      if (verb == kWatch ? change.key == target : change.key.starts_with(target))
        notify(WatchedChanges{change});
    };
    return [self = shared_from_this(), number] {
      const std::lock_guard again(self->mutex_);
      self->state_.watches.erase(number);
    };
  }

  // The file has two copies, so that damage shows.
  void load(const std::string& folder) {
    folder_ = folder;
    if (cell_.wrong == "reopen" || !std::filesystem::exists(folder + "/state")) return;
    const Attempt<std::string> text = read_file(folder + "/state");
    const Datum copies = text ? parse_datum(*text) : Datum();
    if (!copies.is_list() || copies.at(0) != copies.at(1))
      throw std::runtime_error("the file is damaged");
    state_.queue = copies.at(0).at(0).items();
    for (const auto& [name, data] : copies.at(0).at(1).members()) state_.spaces[name] = data;
  }

  void save() {
    const Datum all =
        Datum::of_list({Datum::of_list(state_.queue),
                        Datum::of_object({state_.spaces.begin(), state_.spaces.end()})});
    if (all == saved_) return;
    saved_ = {};
    std::ofstream file(folder_ + "/new");
    file << Datum::of_list({all, all}).json();
    file.close();
    if (!file) throw std::runtime_error("the file was not written");
    sync(folder_ + "/new");
    std::filesystem::rename(folder_ + "/new", folder_ + "/state");
    sync(folder_);
    saved_ = all;
  }

  void sync(const std::string& path) const {
    if (cell_.host != "folder") return;
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const bool is_synced = file >= 0 && ::fsync(file) == 0;
    if (file >= 0) ::close(file);
    if (!is_synced) throw std::runtime_error("the file was not synced");
  }

  MatrixCell cell_;
  ApiEnvironment& environment_;
  std::mutex mutex_{};
  StoreState state_{};
  std::string folder_{};
  Datum saved_{};
};

/// One line with the verbs that an adapter implements, and one for each fault, with its host.
void print_tables() {
  for (const ApiVerbRow& row : kApiVerbs) {
    const auto verb = static_cast<ApiVerb>(&row - kApiVerbs.data());
    if (verb < kClose || verb == kReopen || verb == kOperation) std::cout << row.name << ' ';
  }
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    const char* const host = kFaultsOnlyOfNetworks.contains(kind) ? "network"
                             : kFaultsOfFolder.contains(kind) || kind == FaultKind::kSlowDisk
                                 ? "folder"
                             : kOnlyLongFaults.contains(kind) ? "cluster"
                                                              : "table";
    std::cout << '\n' << host << '/' << to_string(kind);
  }
}

/// Runs and faults come from the environment. Returns the exit code that `fuzz` would have.
int test_in_process(const MakeApiTable& make) {
  const BackendTestOptions options{.topics = 4, .events = 30, .out = "", .shrink_time = {}};
  GuaranteeSet claims;
  const char* const claim = std::getenv("MATRIX_CLAIM");
  if (const auto id = parse_guarantee(claim == nullptr ? "" : claim)) claims.insert(*id);
  const BackendTestResult result = test_backend(
      [&] { return make_api_backend(make, claims); }, options, {"Matrix", "matrix_store"},
      [](const std::string& text) { std::cout << text << '\n'; });
  if (result.failures.empty()) return 0;
  std::cout << result.failures.front() << '\n';
  if (result.runs == 0) return 3;
  return result.failures.front().find(" breaks") == std::string::npos ? 2 : 1;
}

}  // namespace
}  // namespace causalcheck

int main(int argc, char** argv) {
  using namespace causalcheck;
  if (argc < 3) {
    print_tables();
    return 0;
  }
  const MatrixCell cell{argv[1], argv[2], {argv + 3, argv + argc}};
  const MakeApiTable make = [&cell](ApiEnvironment& environment) {
    return std::make_shared<MatrixStore>(cell, environment)->table();
  };
  if (cell.host == "folder") serve_folder_api(make);
  return test_in_process(make);
}
