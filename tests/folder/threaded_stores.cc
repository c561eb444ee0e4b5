// Small stores that use threads in every way: threaded_stores NAME. Those named bug-* are
// wrong, and the others correct.
#include <poll.h>
#include <semaphore.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <iterator>
#include <latch>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "adapters/folder/folder_store.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using Work = std::function<void()>;

std::mutex first_mutex;
std::mutex second_mutex;
std::shared_mutex readers_and_writer;
std::condition_variable news;
std::deque<std::packaged_task<void()>> tasks;  // guarded by `first_mutex`
std::atomic<int> counter{0};

void require(bool holds) {
  if (!holds) std::abort();
}

/// A crash leaves the old or the new text.
void replace_file(const std::string& path, std::string_view text) {
  std::ofstream(path + ".new") << text;
  std::filesystem::rename(path + ".new", path);
}

void locked(const Work& work) {
  const std::lock_guard lock(first_mutex);
  work();
}

void do_tasks() {
  std::unique_lock lock(first_mutex);
  while (true) {
    if (!news.wait_for(lock, 50ms, [] { return !tasks.empty(); })) continue;
    tasks.front()();
    tasks.pop_front();
  }
}

void as_task(const Work& work) {
  std::future<void> done;
  locked([&] { done = tasks.emplace_back(work).get_future(); });
  news.notify_one();
  done.get();
}

void tick() {
  while (true) std::this_thread::sleep_for(500ms);
}

void with_futures(const Work& work) {
  auto done = std::async(std::launch::async, [&] {
    // A thread still takes turns while it ends.
    thread_local const std::shared_ptr<void> last(nullptr, [](void*) { locked([] {}); });
    static const int once = (std::this_thread::sleep_for(1ms), 1);
    static std::once_flag flag;
    std::call_once(flag, [] { std::this_thread::sleep_for(1ms); });
    require(once == 1);
    locked(work);
  });
  while (done.wait_for(1ms) != std::future_status::ready) {
  }
}

// In real time one call would take longer than a whole test may.
void with_timeouts(const Work& work) {
  const auto began = std::chrono::steady_clock::now();
  std::this_thread::sleep_for(1s);
  std::unique_lock lock(first_mutex);
  require(!news.wait_for(lock, 1s, [] { return false; }));
  require(!news.wait_until(lock, std::chrono::system_clock::now() + 1s, [] { return false; }));
  std::timed_mutex taken;
  const std::lock_guard held(taken);
  std::thread([&] { require(!taken.try_lock_for(1ms)); }).join();
  require(std::chrono::steady_clock::now() - began >= 3001ms);
  work();
}

void with_atomic_waits(const Work& work) {
  std::latch done(1);
  std::atomic<bool> go{false};
  sem_t begun;
  sem_init(&begun, 0, 0);
  const std::jthread helper([&] {
    sem_post(&begun);
    go.wait(false);
    locked(work);
    done.count_down();
  });
  sem_wait(&begun);
  go = true;
  go.notify_one();
  done.wait();
}

void spinning(bool yields, const Work& work) {
  while (counter.exchange(1) == 1) {
    if (yields) std::this_thread::yield();
  }
  locked(work);
  counter = 0;
}

void with_poll(const Work& work) {
  pollfd event{::eventfd(0, 0), POLLIN, 0};
  std::thread helper([&] { require(::poll(&event, 1, -1) == 1); });
  std::this_thread::sleep_for(100us);
  require(::eventfd_write(event.fd, 1) == 0);
  helper.join();
  ::close(event.fd);
  locked(work);
}

void at_random(const Work& work) {
  unsigned char pause = 0;
  require(::getrandom(&pause, 1, 0) == 1);
  std::this_thread::sleep_for(pause * 1us);
  locked(work);
}

std::string store_folder() {
  const char* const folder = std::getenv("CAUSALCHECK_FOLDER");
  if (folder == nullptr) std::abort();
  return folder;
}

std::string clock_file() { return store_folder() + "/clock"; }

/// Crashes if the clock is behind what any process has read from it.
void note_clock() {
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch().count();
  std::int64_t before = 0;
  std::ifstream(clock_file()) >> before;
  require(now >= before);
  replace_file(clock_file(), std::to_string(now));
}

void with_clock(const Work& work) {
  std::this_thread::sleep_for(100ms);
  locked(&note_clock);
  locked(work);
}

void poll_in_recovery() {
  if (std::filesystem::exists(clock_file())) with_poll([] {});
  note_clock();
}

void drop_data_unless_closed() {
  const std::string folder = store_folder();
  if (std::filesystem::remove(folder + "/closed")) return;
  std::filesystem::remove_all(folder);
  std::filesystem::create_directory(folder);
}

void flush_slowly() {
  std::thread([] {
    std::this_thread::sleep_for(1s);
    replace_file(store_folder() + "/closed", "");
  }).join();
}

void in_order(std::mutex& outer, std::mutex& inner, const Work& work) {
  const std::lock_guard one(outer);
  const std::lock_guard two(inner);
  work();
}

void with_lost_wake_up(const Work& work) {
  std::mutex mutex;
  std::condition_variable changed;
  std::atomic<bool> done{false};
  const std::jthread helper([&] {
    locked(work);
    done = true;
    changed.notify_one();
  });
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] { return done.load(); });
}

/// Crashes if two calls are in the gap at once. `gap` has no lock, wait or file call.
void alone(const Work& gap, const Work& work) {
  require(++counter == 1);
  gap();
  --counter;
  locked(work);
}

/// How a store makes its reads and writes, what its background thread does, and how it opens and
/// closes.
struct Manner {
  std::function<void(const Work&)> write = &locked;
  std::function<void(const Work&)> read = write;
  Work background{};
  Work opening{};
  Work closing{};
};

Manner manner_of(const std::string& name) {
  const auto forwards = [](const Work& work) { in_order(first_mutex, second_mutex, work); };
  const auto backwards = [](const Work& work) { in_order(second_mutex, first_mutex, work); };
  const std::map<std::string, Manner> manners{
      {"mutex", {}},
      {"shared-mutex",
       {[](const Work& work) {
          const std::lock_guard lock(readers_and_writer);
          locked(work);
        },
        [](const Work& work) {
          const std::shared_lock lock(readers_and_writer);
          locked(work);
        }}},
      {"background", {&as_task, &locked, &do_tasks}},
      {"futures", {&with_futures, &locked}},
      {"timeouts", {&with_timeouts, &locked}},
      {"atomic-waits", {&with_atomic_waits, &locked}},
      {"yield", {[](const Work& work) { spinning(true, work); }}},
      {"random", {&at_random}},
      {"spin", {[](const Work& work) { spinning(false, work); }}},
      {"poll", {&with_poll, &locked}},
      {"poll-at-start", {&locked, &locked, [] { ::poll(nullptr, 0, -1); }}},
      {"poll-in-recovery", {&locked, &locked, {}, &poll_in_recovery}},
      {"clock", {&with_clock, &locked, {}, &note_clock}},
      {"flush-at-close", {&locked, &locked, {}, &drop_data_unless_closed, &flush_slowly}},
      {"poll-at-close", {&locked, &locked, {}, {}, [] { with_poll([] {}); }}},
      {"older-thread", {&as_task, &locked}},
      {"bug-lock-order", {forwards, backwards}},
      {"bug-lock-order-ticking", {forwards, backwards, &tick}},
      {"bug-lost-wake-up", {&with_lost_wake_up, &locked}},
      {"bug-crash", {[](const Work& work) { alone([] { locked([] {}); }, work); }}},
      {"bug-atomics", {[](const Work& work) { alone([] { ::poll(nullptr, 0, 1); }, work); }}},
  };
  return manners.at(name);
}

class ThreadedStore final : public KeyValueStore {
 public:
  ThreadedStore(Manner manner, std::string folder)
      : manner_(std::move(manner)), folder_(std::move(folder)) {
    if (manner_.opening) manner_.opening();
    if (manner_.background) std::thread(manner_.background).detach();
  }
  ~ThreadedStore() override {
    if (manner_.closing) manner_.closing();
  }
  ThreadedStore(const ThreadedStore&) = delete;
  ThreadedStore& operator=(const ThreadedStore&) = delete;

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    manner_.write([&] { replace_file(path_of(key), value); });
    return Ack{};
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    manner_.write([&] { std::filesystem::remove(path_of(key)); });
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    std::optional<Entry> entry;
    manner_.read([&] {
      std::ifstream file(path_of(key));
      if (file) entry.emplace().payload.assign(std::istreambuf_iterator<char>(file), {});
    });
    return entry;
  }
  Result<void> forget(std::string_view) override { return {}; }

 private:
  [[nodiscard]] std::string path_of(std::string_view key) const {
    return folder_ + '/' + std::to_string(std::hash<std::string_view>()(key));
  }

  const Manner manner_;
  const std::string folder_;
};

}  // namespace
}  // namespace causalcheck

int main(int count, char** arguments) {
  const std::string name = count == 2 ? arguments[1] : "";
  if (name == "older-thread") std::thread(&causalcheck::do_tasks).detach();
  causalcheck::serve_folder_store([&](const std::string& folder) {
    return std::make_unique<causalcheck::ThreadedStore>(causalcheck::manner_of(name), folder);
  });
}
