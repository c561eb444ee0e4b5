// The store of ../README.md, under GoogleTest.
#include "adapters/folder/store_test.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <iomanip>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>

#include "harness/formats/json/json_datum.h"

namespace conformance {
namespace {

using causalcheck::Datum;
using Found = std::optional<std::string>;

Datum variable(const char* name) {
  const char* const text = std::getenv(name);
  return causalcheck::parse_datum(text == nullptr ? "{}" : text);
}
const Datum& store() {
  static const Datum kStore = variable("STORE");
  return kStore;
}

struct StoreError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

void planted() {
  const std::string text = "planted failure";
  const Datum& failure = store()["failure"];
  if (failure == "error") throw StoreError(text);
  if (failure == "timeout-text") throw StoreError(text + ": bad timeout setting");
  if (failure == "rejected") throw causalcheck::ApiRejected(text);
  if (failure == "ECONNRESET") throw std::system_error(ECONNRESET, std::generic_category(), text);
  if (failure == "EHOSTUNREACH")
    throw std::system_error(EHOSTUNREACH, std::system_category(), text);
  if (failure == "panic") throw std::logic_error(text);
  ASSERT_FALSE(failure == "assertion") << text;
  EXPECT_FALSE(failure == "soft-assertion") << text;
  if (failure == "background") std::thread([&text] { throw StoreError(text); }).join();
  if (failure == "abort") {
    std::fprintf(stderr, "%s\n", text.c_str());
    std::abort();
  }
  while (failure == "hang") std::this_thread::sleep_for(std::chrono::seconds(1));
  if (failure == "skip") GTEST_SKIP() << text;
}

class Store {
 public:
  Store(causalcheck::ApiEnvironment& env, const causalcheck::StoreOptions& options)
      : clock_(options.clock == true ? &env : nullptr), is_shared_(!options.claims.empty()) {
    if (store()["at"] == "open") planted();
    if (!options.folder) return;
    std::ifstream in(env.folder() + "/log");
    for (Row row; in >> std::quoted(row.key) >> std::quoted(row.value) >> row.time;) keep(row);
    log_.open(env.folder() + "/log", std::ios::app);
  }
  // An exception ends the process, since shared_ptr lets none pass.
  ~Store() noexcept(false) {
    if (store()["at"] == "close") planted();
  }
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  void put(const std::string& key, const std::string& value) {
    const auto held = lock();
    if ((store()["at"] == "put" && rows_.size() == 2 && !places_.contains(key)) ||
        (store()["at"] == "quote" && value.find('\'') != std::string::npos)) {
      planted();
      if (store()["failure"] == "lost") return;
    }
    const double time = now();
    keep({key, value, time});
    if (!log_.is_open()) return;
    log_ << std::quoted(key) << std::quoted(value) << std::fixed << time << '\n' << std::flush;
  }
  Found peek(const std::string& key) {
    const auto held = lock();
    if (!places_.contains(key)) return {};
    const Row& row = *places_[key];
    const double ttl_ms = store()["ttl_ms"].number();
    return ttl_ms > 0 && now() >= row.time + ttl_ms ? Found() : row.value;
  }
  Found get(const std::string& key) {
    const auto held = lock();
    if (places_.contains(key)) rows_.splice(rows_.end(), rows_, places_[key]);
    return peek(key);
  }
  [[nodiscard]] std::size_t size() const {
    const auto held = lock();
    return rows_.size();
  }

  void enqueue(const std::string& value) {
    const auto held = lock();
    rows_.push_back({{}, value, now() + store()["delay_ms"].number()});
  }
  Found dequeue() {
    const auto held = lock();
    const double time = now();
    const auto row =
        std::ranges::find_if(rows_, [time](const Row& one) { return one.time <= time; });
    if (row == rows_.end()) return {};
    const Datum& again = store()["redelivery_ms"];
    row->time = again.is_number() ? time + again.number() : HUGE_VAL;
    return row->value;
  }
  void ack(const std::string& value) {
    const auto held = lock();
    const auto row = std::ranges::find(rows_, value, &Row::value);
    if (row != rows_.end()) rows_.erase(row);
  }

 private:
  struct Row {
    std::string key{};
    std::string value{};
    double time = 0;  // of a put, or from when a message is visible
  };

  // A search would switch threads at a lock that nothing needs.
  [[nodiscard]] std::unique_lock<std::recursive_mutex> lock() const {
    return is_shared_ ? std::unique_lock(mutex_) : std::unique_lock<std::recursive_mutex>();
  }
  [[nodiscard]] double now() const {
    if (clock_ != nullptr) return clock_->now_ms();
    return std::chrono::duration<double, std::milli>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
  }
  void keep(const Row& row) {
    if (places_.contains(row.key)) rows_.erase(places_[row.key]);
    places_[row.key] = rows_.insert(rows_.end(), row);
    const Datum& capacity = store()["capacity"];
    if (!capacity.is_number() || static_cast<double>(rows_.size()) <= capacity.number()) return;
    places_.erase(rows_.front().key);
    rows_.pop_front();
  }

  causalcheck::ApiEnvironment* clock_;
  bool is_shared_;
  mutable std::recursive_mutex mutex_{};
  std::list<Row> rows_{};  // the oldest first
  std::map<std::string, std::list<Row>::iterator> places_{};
  std::ofstream log_{};
};

causalcheck::StoreOptions options_in(const Datum& given) {
  causalcheck::StoreOptions options;
  for (const auto& member : given.members()) {
    const Datum& value = member.second;
    bool is_known = false;
    const auto is = [&](std::string_view name) {
      is_known = is_known || member.first == name;
      return member.first == name;
    };
    const auto number = static_cast<std::uint32_t>(value.number());
    const std::chrono::milliseconds time(std::strtol(value.text().c_str(), nullptr, 10));
    std::vector<std::string> words;
    for (const Datum& word : value.items()) words.push_back(word.text());
    if (is("disposable")) options.disposable = value.is_true();
    if (is("folder")) options.folder = value.is_true();
    if (is("simulate")) options.simulate = value.is_true();
    if (is("clock")) options.clock = value.is_true();
    if (is("s3")) options.s3 = value.is_true();
    if (is("strict")) options.strict = value.is_true();
    if (is("detects_corruption")) options.detects_corruption = value.is_true();
    if (is("every_interleaving") && value.is_true()) options.every_interleaving.emplace();
    if (is("runs")) options.runs = number;
    if (is("seed")) options.seed = number;
    if (is("clients")) options.clients = number;
    if (is("jobs")) options.jobs = number;
    if (is("lag_ms")) options.lag_ms = number;
    if (is("time")) options.time = time;
    if (is("shrink_time")) options.shrink_time = time;
    if (is("call_timeout")) options.limits.call_timeout = time;
    if (is("corpus")) options.corpus = value.text();
    if (is("known")) options.known = value.text();
    if (is("out")) options.out = value.text();
    if (is("file_system") && value == "posix")
      options.file_system = causalcheck::FileSystem::kPosix;
    if (is("untested")) options.untested = words;
    for (std::size_t i = 0; is("faults") && i < words.size(); ++i) {
      options.faults.words = (i == 0 ? "" : options.faults.words + ',') + words[i];
    }
    for (std::size_t i = 0; is("claims") && i < words.size(); ++i) {
      options.claims.insert(
          causalcheck::parse_guarantee(words[i] == "linearizable" ? "real-time" : words[i])
              .value());
    }
    if (!is_known) throw std::invalid_argument("there is no option " + std::string(member.first));
  }
  return options;
}

class Conformance : public ::testing::Test {
 protected:
  void TearDown() override {
    if (has_made_store_ && store()["at"] == "teardown") planted();
  }
  std::atomic<bool> has_made_store_{false};
};

TEST_F(Conformance, Store) {
  const causalcheck::StoreOptions options = options_in(variable("STORE_OPTIONS"));
  const Datum contract = variable("STORE_CONTRACT");
  const auto make = [&](causalcheck::ApiEnvironment& env) {
    has_made_store_ = true;
    auto table = causalcheck::verbs(std::make_shared<Store>(env, options));
    for (const auto& [field, value] : contract.members()) table.contract(std::string(field), value);
    // Only calls that overlap are evidence for a claim of linearizability.
    if (!options.claims.empty()) table.thread_safe();
    if (store()["queue"].is_true())
      return table.enqueue(&Store::enqueue).dequeue(&Store::dequeue).ack(&Store::ack);
    return table.put(&Store::put)
        .get(&Store::get, "plain")
        .get(&Store::peek, "peek")
        .size(&Store::size);
  };
  causalcheck::expect_store_holds(make, options);
}

}  // namespace
}  // namespace conformance
