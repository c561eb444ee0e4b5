// Tests whose own code goes wrong, in the way that $FAILURE names and at the place $AT.
// store_failure_test.py runs them.
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <iomanip>
#include <map>
#include <string_view>
#include <thread>

#include "adapters/folder/gtest.h"
#include "adapters/folder/store_scripts.h"

namespace failing {
namespace {

using causalcheck::ApiEnvironment;
using causalcheck::ApiTable;
using causalcheck::expect_store_holds;

bool is_set(const char* name, std::string_view value) {
  const char* const given = std::getenv(name);
  return given != nullptr && value == given;
}

std::size_t recurse(std::size_t depth) { return depth == 0 ? 0 : 1 + recurse(depth - 1); }

struct OwnError {};

void go_wrong_at(std::string_view place) {
  if (!is_set("AT", place)) return;
  EXPECT_FALSE(is_set("FAILURE", "expect")) << "planted";
  if (is_set("FAILURE", "thread")) std::thread([] { ADD_FAILURE() << "planted"; }).join();
  if (is_set("FAILURE", "throw")) throw std::runtime_error("planted");
  if (is_set("FAILURE", "own-type")) throw OwnError();
  if (is_set("FAILURE", "command")) throw std::runtime_error("planted ##[error]x");
  if (is_set("FAILURE", "kill")) std::raise(SIGKILL);
  if (is_set("FAILURE", "abort")) std::abort();
  if (is_set("FAILURE", "segfault")) std::raise(SIGSEGV);
  if (is_set("FAILURE", "overflow")) recurse(SIZE_MAX);
  if (is_set("FAILURE", "exit")) std::exit(0);
  if (is_set("FAILURE", "skip")) GTEST_SKIP() << "planted";
  if (is_set("FAILURE", "parent") && !causalcheck::is_store_child()) std::abort();
}

/// It saves its rows when it is closed, if it has a file.
class Rows {
 public:
  explicit Rows(std::string file) : file_(std::move(file)) {
    go_wrong_at("open");
    std::ifstream in(file_);
    if (in) go_wrong_at("reopen");
    for (std::string key; in >> std::quoted(key);) in >> std::quoted(rows_[key]);
  }
  ~Rows() noexcept(false) {
    if (rows_.size() > 1) go_wrong_at("close");
    std::ofstream out(file_);
    for (const auto& [key, value] : rows_) out << std::quoted(key) << std::quoted(value);
  }
  Rows(const Rows&) = delete;
  Rows& operator=(const Rows&) = delete;

  void put(const std::string& key, const std::string& value) { rows_[key] = value; }
  const std::string* get(const std::string& key) {
    return rows_.contains(key) ? &rows_[key] : nullptr;
  }
  void erase(const std::string& key) {
    if (!rows_.empty() && !rows_.contains(key)) go_wrong_at("verb");
    rows_.erase(key);
  }

 private:
  std::string file_;
  std::map<std::string, std::string> rows_{};
};

ApiTable table_in(const std::string& file) {
  return causalcheck::verbs(std::make_shared<Rows>(file))
      .put(&Rows::put)
      .get(&Rows::get)
      .erase(&Rows::erase)
      .contract("keys", {"plain"})
      .contract("evicts", false);
}
ApiTable rows_in_memory(ApiEnvironment&) { return table_in(""); }
ApiTable rows_in_folder(ApiEnvironment& env) { return table_in(env.folder() + "/rows"); }

TEST(Earlier, Runs) {}

class Failing : public ::testing::Test {
  void SetUp() override {
    if (causalcheck::is_store_child()) go_wrong_at("setup");
  }
  void TearDown() override {
    if (causalcheck::is_store_child()) go_wrong_at("teardown");
  }
};

TEST_F(Failing, Memory) { expect_store_holds(&rows_in_memory, {.disposable = true, .events = 20}); }
TEST_F(Failing, Folder) {
  expect_store_holds(&rows_in_folder, {.folder = true, .faults = "none", .events = 20});
}
TEST_F(Failing, Turns) {
  expect_store_holds(&rows_in_memory, {.disposable = true, .simulate = true, .events = 20});
}
TEST_F(Failing, Scripts) {
  const causalcheck::StoreScripts store(&rows_in_memory, {.disposable = true, .events = 20});
  store.expect_holds(store.scripts());
}
TEST_F(Failing, BesideAThread) {
  std::promise<void> done;
  std::thread waiter([&done] { done.get_future().wait(); });
  expect_store_holds(&rows_in_memory, {.disposable = true, .events = 20});
  done.set_value();
  waiter.join();
}
CAUSALCHECK_TEST(Older, Folder, &rows_in_folder, {.events = 20, .faults = "none"});

TEST(Second, OfTwoStores) {
  std::atomic<int> opened{0};
  expect_store_holds([&opened](ApiEnvironment& env) { return ++opened, rows_in_memory(env); },
                     {.disposable = true, .events = 20});
  EXPECT_GT(opened, 0);
  expect_store_holds(&rows_in_folder, {.folder = true, .faults = "none", .events = 20});
}

TEST(Second, HasArgumentsAndDirectory) {
  ASSERT_EQ(std::ranges::count(::testing::internal::GetArgvs(), "--engine=a b"), 1);
  ASSERT_EQ(::chdir("below"), 0);
  expect_store_holds(&rows_in_folder, {.folder = true, .faults = "none", .events = 20});
}

// Each key is a file in the user's directory. The store interrupts its own test.
CAUSALCHECK_STORE(Interrupted, RemovesItsKeys, {}) {
  const auto path = [](const std::string& key) {
    return "data/" + std::to_string(std::hash<std::string>()(key));
  };
  return causalcheck::verbs(std::make_shared<int>(0))
      .put([path](int& puts, const std::string& key, const std::string& value) {
        std::ofstream(path(key)) << value;
        static std::atomic_flag has_sent;
        if (++puts == 5 && !has_sent.test_and_set()) ::kill(::getpid(), SIGTERM);
      })
      .get([path](const std::string& key) {
        std::ifstream in(path(key));
        return in ? std::optional(std::string(std::istreambuf_iterator<char>(in), {}))
                  : std::nullopt;
      })
      .erase([path](const std::string& key) { std::filesystem::remove(path(key)); });
}

struct TypeName {
  template <class>
  static std::string GetName(int) {
    return "std::b-tree<int>";
  }
};
template <class>
class Typed : public ::testing::Test {};
TYPED_TEST_SUITE(Typed, ::testing::Types<int>, TypeName);
TYPED_TEST(Typed, HasAnyName) {
  expect_store_holds(&rows_in_folder, {.folder = true, .faults = "none", .events = 20});
}

TEST(Later, Runs) {}

}  // namespace
}  // namespace failing
