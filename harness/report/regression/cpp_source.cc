// A regression test for GoogleTest: cpp_test of harness/report/regression/test_source.h.
#include <fmt/format.h>

#include "harness/report/regression/test_source.h"
#include "harness/support/text/shell_word.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace cpp_source {
namespace {

constexpr TestLanguage kCpp = TestLanguage::kCpp;

constexpr std::string_view kReplayByCommand = R"text(#include <gtest/gtest.h>

#include <cstdio>
#include <string>

TEST(Regression, {}) {{
  std::FILE* const pipe = popen({}, "r");
  ASSERT_NE(pipe, nullptr);
  std::string json;
  for (int c = 0; (c = std::fgetc(pipe)) != EOF;) {{
    if (c != ' ' || json.empty() || json.back() != ':') json += static_cast<char>(c);
  }}
  pclose(pipe);
  const std::size_t replay = json.find("\"replay\":");
  ASSERT_NE(replay, std::string::npos) << "causalcheck did not replay it";
  EXPECT_NE(json.find("\"passed\":true", replay), std::string::npos) << json.substr(replay);
}}
)text";

constexpr std::string_view kReplayInSuite = R"text(#include "harness/testing/gtest.h"

TEST(Regression, {}) {{
  causalcheck::expect_replay_holds({}, {}, {}, {});
}}
)text";

constexpr std::string_view kHead = R"text(#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <barrier>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <future>
#include <iostream>
#include <random>
#include <set>
#include <thread>

{}#include "harness/{}.h"

namespace regression_{} {{

using namespace causalcheck;
)text";

constexpr std::string_view kKeyValues = R"text(
using Value = std::optional<std::string>;

class RealTime final : public Runtime {
 public:
  Time now() override { return std::chrono::steady_clock::now() - start_; }
  Time wall_now() override { return now(); }
  void sleep_until(Time time) override { std::this_thread::sleep_until(start_ + time); }
  void yield() override { std::this_thread::yield(); }
  std::uint32_t choose(std::uint32_t) override { return 0; }

 private:
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

template <class T>
T checked(Result<T> result) {
  if (result.has_error()) throw std::runtime_error(result.error().text);
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

// The store under test. Its errors are exceptions.
struct Store {
  void put(const std::string& key, const std::string& value) { checked(own->put(prefix + key, value, time, soon())); }
  void remove(const std::string& key) { checked(own->remove(prefix + key, time, soon())); }
  Value get(const std::string& key) {
    const std::optional<Entry> found = checked(own->get(prefix + key, time, soon()));
    return found ? Value(found->payload) : std::nullopt;
  }
  void maintain() { checked(dynamic_cast<Maintains&>(*own).maintain(time, soon())); }
  void reopen() {
    own.reset();
    own = checked(open());
  }
  Time soon() { return time.now() + std::chrono::seconds(30); }

  std::function<Result<std::unique_ptr<KeyValueStore>>()> open;
  std::string prefix;
  RealTime time{};
  std::unique_ptr<KeyValueStore> own = checked(open());
};
)text";

constexpr std::string_view kEnvironment = R"text(
struct TestEnvironment final : ApiEnvironment {{
  Datum draw(const std::string& name, const std::vector<Datum>& choices) override {{ return choices.at(options[name]); }}
  const std::string& folder() override {{ return path; }}
  double now_ms() const override {{ return 1.7e12; }}

  std::map<std::string, std::size_t> options{};
  std::string path{{}};
}};
)text";

constexpr std::string_view kPlainTable = R"text(
using Value = std::optional<std::string>;

struct Store {
  void put(const std::string& key, const std::string& value) { verb(own, "put")({prefix + key, value}); }
  void remove(const std::string& key) { verb(own, "delete")({prefix + key}); }
  Value get(const std::string& key) {
    const Datum found = verb(own, "get")({prefix + key});
    return found.is_null() ? std::nullopt : Value(found.text());
  }
  void maintain() { verb(own, "maintain")({}); }
  void reopen() {
    own = {};
    own = open();
  }

  std::function<ApiTable()> open;
  std::string prefix;
  ApiTable own = open();
};
)text";

constexpr std::string_view kTogether = R"text(
// The threads begin at nearly the same time, so that rounds differ.
inline void together(const std::vector<std::function<void()>>& clients) {
  std::barrier start(std::ssize(clients));
  std::vector<std::future<void>> running;
  for (const auto& client : clients) {
    running.push_back(std::async(std::launch::async, [&] { start.arrive_and_wait(), client(); }));
  }
  for (auto& one : running) one.get();
}
)text";

constexpr std::string_view kJitter = R"text(
// Lets the calls of other clients come in between, in some rounds.
inline void jitter() {
  constexpr unsigned kLongest[] = {1, 1, 1, 100, 1000, 1000, 5000, 50000};
  static std::atomic<unsigned> threads;
  static thread_local std::minstd_rand random(++threads);
  const unsigned longest = kLongest[random() % std::size(kLongest)];
  std::this_thread::sleep_for(std::chrono::microseconds(random() % longest));
}
)text";

constexpr std::string_view kVerb = R"text(
// The first way of a verb.
inline auto verb(const ApiTable& table, const std::string& name) { return table.verbs.lower_bound(name)->second; }
)text";

constexpr std::string_view kKeysOf = R"text(
inline Datum keys_of(const Datum& rows) {
  std::vector<Datum> keys;
  for (const Datum& row : rows.items()) keys.push_back(row.is_list() ? row.at(0) : row);
  return Datum::of_list(keys);
}
)text";

constexpr std::string_view kInOrder = R"text(
inline Datum in_order(const Datum& list) {
  std::vector<Datum> items = list.items();
  std::sort(items.begin(), items.end());
  return Datum::of_list(items);
}
)text";

constexpr std::string_view kIsEmpty = R"text(
inline bool is_empty(const Datum& found) { return found.items().empty() && found.number() == 0 && found.text().empty(); }
)text";

constexpr std::string_view kIsDisposable = R"text(
inline bool is_disposable(const ApiTable& table) {
  const char* const flag = std::getenv("CAUSALCHECK_DISPOSABLE");
  return table.disposable || (flag != nullptr && std::string(flag) == "1");
}
)text";

constexpr std::string_view kRemoval = R"text(    try {{
      remove_keys({});
    }} catch (const std::exception& error) {{
      std::cerr << "keys of the test may stay in the store: " << error.what() << '\n';
    }}
)text";

constexpr std::string_view kTest = R"text(
TEST(Regression, {0}) {{
  for (int round = 0; round < {1} && !HasFailure(); ++round) {{
    std::string folder = ::testing::TempDir() + "/store-XXXXXX";
    ASSERT_NE(mkdtemp(folder.data()), nullptr);
    const std::string prefix = "test" + std::to_string(std::random_device()()) + '/';
{2}    std::filesystem::remove_all(folder);
  }}
}}

}}  // namespace regression_{0}
)text";

constexpr std::string_view kStandIn = R"text(
// Your main calls this in place of CausalCheck's library.
void causalcheck::{1}(const {2}& make, FolderStoreOptions) {{
  regression_{0}::served = make;
  ::testing::InitGoogleTest();
  std::exit(RUN_ALL_TESTS());
}}
void causalcheck::{1}(const {2}& make) {{ {1}(make, {{}}); }}
)text";

std::string replaying_test(const TestOutline& outline) {
  const ServedStore& store = outline.store;
  if (!store.maker.empty()) {
    return fmt::format(kReplayInSuite, outline.name, string_literal(outline.replay.at(1), kCpp),
                       string_literal(store.test, kCpp), store.maker, store.test_options);
  }
  std::string command = R"("${CAUSALCHECK:-causalcheck}")";
  for (const std::string& word : outline.replay) command += ' ' + shell_word(word);
  return fmt::format(kReplayByCommand, outline.name, string_literal(command, kCpp));
}

std::string direct_test(const TestOutline& outline) {
  const ServedStore& store = outline.store;
  const bool has_table = store.given == "api";
  const bool is_of_api = !outline.api.is_plain;
  const bool has_main = store.maker.empty();
  ValueNames values(kCpp);
  const std::string body = api_functions(outline, kCpp, values);
  const std::string_view opener = has_table ? "MakeApiTable" : "OpenStore";
  const std::string plain(is_of_api ? "" : has_table ? kPlainTable : kKeyValues);

  std::string text =
      fmt::format(kHead, has_main ? "#include \"adapters/folder/folder_store.h\"\n" : "",
                  has_table ? "api_store" : "store_upkeep", outline.name);
  text += helpers_for(body, {{"together", kTogether}, {"jitter", kJitter}});
  if (has_table) {
    text += fmt::format(kEnvironment, options_literal(outline, kCpp));
    text += helpers_for(plain + body, {{"verb", kVerb},
                                       {"keys_of", kKeysOf},
                                       {"in_order", kInOrder},
                                       {"is_empty", kIsEmpty},
                                       {"is_disposable", kIsDisposable}});
  }
  text += plain + values.definitions() + body;
  if (has_main) text += fmt::format("\n{} served;\n", opener);
  const std::string_view given = is_of_api ? "open, prefix" : "{open, prefix}";
  const bool checks_store = outline.api.checks_store();
  std::string round = fmt::format(
      "{}    const auto open = [&] {{ return ({})({}); }};\n    "
      "EXPECT_NO_THROW({}({}));\n",
      has_table ? "    TestEnvironment environment;\n    environment.path = folder;\n" : "",
      has_main ? "served" : store.maker,
      has_table                 ? "environment"
      : store.given == "folder" ? "folder"
                                : "",
      checks_store ? "(round == 0 ? check_store : calls)" : "calls", given);
  round += helpers_for(body, {{"void remove_keys", fmt::format(kRemoval, given)}});
  text += fmt::format(kTest, outline.name, outline.rounds + (checks_store ? 1 : 0), round);
  if (!has_main) return text;
  return text + fmt::format(kStandIn, outline.name,
                            has_table ? "serve_folder_api" : "serve_folder_store", opener);
}

}  // namespace
}  // namespace cpp_source

std::string cpp_test(const TestOutline& outline) {
  return opening_comment(outline, cpp_source::kCpp) + (outline.is_direct()
                                                           ? cpp_source::direct_test(outline)
                                                           : cpp_source::replaying_test(outline));
}

}  // namespace causalcheck
