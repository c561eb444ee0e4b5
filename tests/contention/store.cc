// contention_store BUG: a thread-safe store. contention_test.py describes the bugs.
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "adapters/hosts/exec/exec_server.h"
#include "harness/testing/verbs.h"

namespace causalcheck {
namespace {

class ContendedStore {
 public:
  explicit ContendedStore(std::string bug) : bug_(std::move(bug)) {}

  void put(const std::string& key, const std::string& value) {
    const auto lock = locked();
    data_[key] = value;
  }
  void erase(const std::string& key) {
    const auto lock = locked();
    data_.erase(key);
  }
  std::shared_ptr<const std::string> get(const std::string& key) {
    const auto lock = locked();
    if (is_closed_ || !data_.contains(key)) return nullptr;
    if (bug_ != "reuses-buffer") return std::make_shared<const std::string>(data_[key]);
    // One for each thread, so that the bug is no data race.
    thread_local const auto buffer = std::make_shared<std::string>();
    *buffer = data_[key];
    return buffer;
  }
  long increment(const std::string& key, int amount) {
    auto lock = locked();
    const long sum = (data_.contains(key) ? std::stol(data_[key]) : 0) + amount;
    if (++increments_ % 400 == 0 && bug_ == "loses-update") {
      lock.unlock();
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
      lock.lock();
    }
    data_[key] = std::to_string(sum);
    return sum;
  }
  void close() {
    const auto lock = locked();
    is_closed_ = true;
  }

 private:
  std::unique_lock<std::mutex> locked() {
    std::unique_lock lock(mutex_);
    if (is_closed_ && bug_ != "reads-after-close") throw std::runtime_error("closed");
    return lock;
  }

  const std::string bug_;
  std::mutex mutex_{};
  std::map<std::string, std::string> data_{};
  int increments_ = 0;
  bool is_closed_ = false;
};

}  // namespace
}  // namespace causalcheck

int main(int argc, char** argv) {
  using namespace causalcheck;
  const std::string bug = argc > 1 ? argv[1] : "none";
  const bool declares = std::getenv("UNDECLARED") == nullptr;
  const MakeApiTable make = [&](ApiEnvironment&) -> ApiTable {
    ApiTable table = verbs(std::make_shared<ContendedStore>(bug))
                         .put(&ContendedStore::put)
                         .get(&ContendedStore::get)
                         .erase(&ContendedStore::erase)
                         .increment(&ContendedStore::increment)
                         .close(&ContendedStore::close)
                         .contract("concurrent_close", declares)
                         .contract("stable_results", declares)
                         .thread_safe();
    table.disposable = true;
    return table;
  };
  const Result<std::unique_ptr<Backend>> backend = make_api_backend(make);
  return backend && serve_exec(**backend, std::cin, std::cout) ? 0 : 1;
}
