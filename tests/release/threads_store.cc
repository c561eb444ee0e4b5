// A store in a folder as users of 023a68c wrote it: released_threads [deadlock | no-sync].
// Saved plans count its locks, waits and file calls, so they must stay as they are.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <future>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "adapters/folder/folder_store.h"

namespace causalcheck {
namespace {

class FileForEachKey final : public KeyValueStore {
 public:
  FileForEachKey(std::string folder, std::string bug)
      : folder_(std::move(folder)), bug_(std::move(bug)) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    const std::lock_guard first(index_);
    const std::lock_guard second(files_);
    const std::string staged = path_of("new");
    std::ofstream(staged) << value;
    std::async(std::launch::async, [&] { sync(staged); }).get();
    if (std::rename(staged.c_str(), path_of(key).c_str()) != 0) {
      return Error(ErrorCode::kUnavailable, "rename failed");
    }
    sync(folder_);
    return Ack{};
  }

  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    const std::lock_guard lock(files_);
    ::unlink(path_of(key).c_str());
    sync(folder_);
    return Ack{};
  }

  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    std::this_thread::sleep_for(std::chrono::microseconds(5));
    const std::lock_guard first(files_);
    if (bug_ == "deadlock") const std::lock_guard second(index_);
    std::optional<Entry> entry;
    std::ifstream file(path_of(key));
    if (file) entry.emplace().payload.assign(std::istreambuf_iterator<char>(file), {});
    return entry;
  }

  Result<void> forget(std::string_view) override { return {}; }

 private:
  [[nodiscard]] std::string path_of(std::string_view key) const {
    std::string name(key);
    std::replace(name.begin(), name.end(), '/', '_');
    return folder_ + '/' + name;
  }

  void sync(const std::string& path) const {
    if (bug_ == "no-sync") return;
    const int file = ::open(path.c_str(), O_RDONLY);
    ::fsync(file);
    ::close(file);
  }

  const std::string folder_;
  const std::string bug_;
  std::mutex index_{};
  std::mutex files_{};
};

}  // namespace
}  // namespace causalcheck

int main(int count, char** arguments) {
  const std::string bug = count == 2 ? arguments[1] : "";
  causalcheck::serve_folder_store([&](const std::string& folder) {
    return std::make_unique<causalcheck::FileForEachKey>(folder, bug);
  });
}
