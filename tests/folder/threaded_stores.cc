// Small stores that use threads in every way: threaded_stores NAME. Those named bug-* are
// wrong, and the others correct.
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/wait.h>
#include <threads.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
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
#include <new>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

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

std::chrono::nanoseconds age_of(const std::string& path) {
  const std::filesystem::file_time_type written = std::filesystem::last_write_time(path);
  return std::filesystem::file_time_type::clock::now() - written;
}

/// The modification time of `path`, by each call that returns it.
std::vector<timespec> times_of(const std::string& path) {
  std::vector<timespec> times;
  struct stat status {};
  const auto note = [&](int result) {
    require(result == 0);
    times.push_back(status.st_mtim);
  };
  const int file = ::open(path.c_str(), O_RDONLY);
  note(::fstat(file, &status));
  ::close(file);
  note(::stat(path.c_str(), &status));
  note(::lstat(path.c_str(), &status));
  note(::fstatat(AT_FDCWD, path.c_str(), &status, 0));
  struct statx extended {};
  require(::statx(AT_FDCWD, path.c_str(), 0, STATX_MTIME, &extended) == 0);
  times.push_back({extended.stx_mtime.tv_sec, extended.stx_mtime.tv_nsec});
  return times;
}

void require_age(const std::string& path, std::chrono::nanoseconds age) {
  const std::vector<timespec> times = times_of(path);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  for (const timespec& time : times) {
    require(std::chrono::abs(now - time.tv_sec * 1s - time.tv_nsec * 1ns - age) < 20ms);
  }
  require(std::chrono::abs(age_of(path) - age) < 20ms);
}

void check_file_times() {
  const std::string folder = store_folder() + "/times";
  const std::string path = folder + "/file";
  std::filesystem::remove_all(folder);
  std::filesystem::create_directory(folder);
  std::FILE* const stream = std::fopen(path.c_str(), "w");  // which makes no replaceable call
  std::fclose(stream);
  std::this_thread::sleep_for(100ms);
  require_age(path, 100ms);
  require_age(folder, 100ms);
  std::ofstream(path) << "new";
  require_age(path, 0ms);
  std::filesystem::last_write_time(path, std::filesystem::file_time_type::clock::now() - 48h);
  require_age(path, 48h);
  require(::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0);
  require_age(path, 0ms);
  struct stat status {};
  require(::stat(path.c_str(), &status) == 0);
  require(std::time(nullptr) - status.st_ctime <= 1 && std::time(nullptr) - status.st_atime <= 1);

  const std::string outside = store_folder() + "-outside";
  std::ofstream(outside) << "new";
  require(std::chrono::abs(age_of(outside)) < 10s);
}

void check_clocks() {
  timespec standard{};
  timespec raw{};
  require(std::timespec_get(&standard, TIME_UTC) == TIME_UTC);
  require(::syscall(SYS_clock_gettime, CLOCK_REALTIME, &raw) == 0);
  require(std::abs(std::time(nullptr) - standard.tv_sec) <= 1);
  require(std::abs(raw.tv_sec - standard.tv_sec) <= 1);
  tms used{};
  const clock_t ticks = ::times(&used);
  const timespec pause{0, 200'000'000};
  require(::thrd_sleep(&pause, nullptr) == 0);
  require(::times(&used) - ticks >= ::sysconf(_SC_CLK_TCK) / 10);
}

template <class Read>
void spinning_with_watchdog(Read seconds_now, const Work& work) {
  for (const double began = seconds_now(); counter.exchange(1) == 1;) {
    require(seconds_now() - began < 0.5);
  }
  std::this_thread::sleep_for(10us);
  locked(work);
  counter = 0;
}

double steady_seconds() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

double processor_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

/// What a call waits on, in memory that child processes share.
struct Shared {
  sem_t semaphore{};
  pthread_mutex_t mutex{};
  pthread_cond_t condition{};
  std::atomic<int> is_done{0};
};

Shared* shared = nullptr;

void map_shared() {
  shared = new (::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
                       -1, 0)) Shared;
  sem_init(&shared->semaphore, 1, 0);
  pthread_mutexattr_t of_mutex{};
  pthread_mutexattr_init(&of_mutex);
  pthread_mutexattr_setpshared(&of_mutex, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init(&shared->mutex, &of_mutex);
  pthread_condattr_t of_condition{};
  pthread_condattr_init(&of_condition);
  pthread_condattr_setpshared(&of_condition, PTHREAD_PROCESS_SHARED);
  pthread_cond_init(&shared->condition, &of_condition);
}

/// Forks a process that ends every kind of wait on `shared`, and calls `wait` until it has.
void await_child(const Work& wait) {
  shared->is_done = 0;
  const pid_t child = ::fork();
  if (child == 0) {
    ::usleep(2000);
    pthread_mutex_lock(&shared->mutex);
    shared->is_done = 1;
    pthread_mutex_unlock(&shared->mutex);
    pthread_cond_signal(&shared->condition);
    sem_post(&shared->semaphore);
    ::syscall(SYS_futex, &shared->is_done, FUTEX_WAKE, 1, nullptr, nullptr, 0);
    ::_exit(0);
  }
  do {
    wait();
  } while (shared->is_done == 0);
  ::waitpid(child, nullptr, 0);
}

void take_semaphore(sem_t* semaphore) {
  timespec until{};
  ::clock_gettime(CLOCK_REALTIME, &until);
  until.tv_sec += 5;
  while (sem_timedwait(semaphore, &until) != 0) require(errno == EINTR);
}

void wait_on_shared_condition() {
  pthread_mutex_lock(&shared->mutex);
  if (shared->is_done == 0) pthread_cond_wait(&shared->condition, &shared->mutex);
  pthread_mutex_unlock(&shared->mutex);
}

void wait_on_shared_futex() {
  ::syscall(SYS_futex, &shared->is_done, FUTEX_WAIT, 0, nullptr, nullptr, 0);
}

void poll_slowly() { std::this_thread::sleep_for(150ms); }

sem_t signalled;

void await_timer_signal() {
  sem_init(&signalled, 0, 0);
  std::signal(SIGALRM, [](int) { sem_post(&signalled); });
  const itimerval soon{{}, {0, 20'000}};
  ::setitimer(ITIMER_REAL, &soon, nullptr);
  take_semaphore(&signalled);
}

std::string clock_file() { return store_folder() + "/clock"; }

/// Crashes if the clock is behind what any process has read from it.
void note_clock() {
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch().count();
  std::int64_t before = 0;
  std::ifstream(clock_file()) >> before;
  require(now >= before);
  // The file's own time outlasts a restart, too.
  require(before == 0 || age_of(clock_file()) < std::chrono::nanoseconds(now - before) + 1ms);
  replace_file(clock_file(), std::to_string(now));
}

void with_clock(const Work& work) {
  std::this_thread::sleep_for(100ms);
  locked(&note_clock);
  locked(work);
}

void poll_in_recovery() {
  if (std::filesystem::exists(clock_file())) with_poll([] {});
  replace_file(clock_file(), "");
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

/// Calls `before` under the lock of each write.
Manner writing_after(const Work& before, Work opening = {}) {
  const auto write = [before](const Work& work) {
    locked([&] {
      before();
      work();
    });
  };
  return {write, &locked, {}, std::move(opening)};
}

Manner with_child(const Work& wait) {
  return writing_after([wait] { await_child(wait); }, &map_shared);
}

/// Finds nothing once its folder has been unchanged for `limit`.
Manner forgetting_after(std::chrono::nanoseconds limit) {
  return {&locked, [limit](const Work& work) {
            std::this_thread::sleep_for(100ms);
            if (age_of(store_folder()) < limit) locked(work);
          }};
}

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
      {"file-times", writing_after(&check_file_times)},
      {"retention", forgetting_after(24h)},
      {"clocks", writing_after(&check_clocks)},
      {"watchdog", {[](const Work& work) { spinning_with_watchdog(&steady_seconds, work); }}},
      {"processor-watchdog",
       {[](const Work& work) { spinning_with_watchdog(&processor_seconds, work); }}},
      {"child-semaphore", with_child([] { take_semaphore(&shared->semaphore); })},
      {"child-condition", with_child(&wait_on_shared_condition)},
      {"child-futex", with_child(&wait_on_shared_futex)},
      {"child-polled", with_child(&poll_slowly)},
      {"timer-signal", writing_after(&await_timer_signal)},
      {"bug-retention", forgetting_after(50ms)},
      {"bug-no-child", writing_after([] { sem_wait(&shared->semaphore); }, &map_shared)},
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
