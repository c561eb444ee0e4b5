// What every adapter must do, whatever lies behind it: the conformance kit, each check a test. Run
// as `conformance_test SPEC...`, where a SPEC names a backend as the command line does; ctest has
// one entry for each adapter.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "adapters/adapters.h"
#include "harness/doctor/doctor.h"
#include "harness/doctor/examiner.h"
#include "harness/faults/fault_powers.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/schedule/steady_runtime.h"
#include "tests/adapters/erring_front.h"

namespace causalcheck {
namespace {

/// The backends to be tested, as the command line names them.
std::vector<std::string>& specs() {
  static std::vector<std::string> given;
  return given;
}

/// Who examines each of them, and why that cannot be done, if so.
struct Examined {
  explicit Examined(const std::string& spec)
      : examiner(spec, [](const std::string& name) { return make_backend(name); }),
        begun(examiner.begin()) {}
  Examiner examiner;
  Result<void> begun;
};

/// From the first check of a spec to the end of the program.
class Examiners : public testing::Environment {
 public:
  Examined& of(const std::string& spec) { return by_spec_.try_emplace(spec, spec).first->second; }
  void TearDown() override { by_spec_.clear(); }

 private:
  std::map<std::string, Examined> by_spec_{};
};

Examiners& examiners() {
  // GoogleTest owns it.
  static auto* const all = new Examiners;
  return *all;
}

/// A server's program may be missing here: then its specs are left out, loudly; but where
/// everything has to run (CAUSALCHECK_CI) they stay, and fail.
void leave_out_what_cannot_run() {
  if (std::getenv("CAUSALCHECK_CI") != nullptr) return;
  std::erase_if(specs(), [](const std::string& spec) {
    const Result<void>& begun = examiners().of(spec).begun;
    const bool missing = begun.has_error() && begun.error().code == ErrorCode::kUnavailable;
    if (missing) std::cerr << "NOT RUN: " << spec << " cannot run: " << begun.error().text << "\n";
    return missing;
  });
}

using Parameter = std::tuple<std::string, DoctorCheck>;

/// A test's name: its letters and digits.
std::string test_name(const testing::TestParamInfo<Parameter>& info) {
  std::string name = std::get<0>(info.param) + "_" + std::string(std::get<1>(info.param).name);
  for (char& c : name) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (!plain) c = '_';
  }
  return name;
}

class Conformance : public testing::TestWithParam<Parameter> {};

TEST_P(Conformance, Check) {
  const auto& [spec, check] = GetParam();
  Examined& examined = examiners().of(spec);
  ASSERT_TRUE(examined.begun.has_value()) << examined.begun.error().text;
  if (spec.starts_with("maelstrom:")) GTEST_SKIP() << "nodes run only scripts; see maelstrom_test";
  const CheckResult result = examined.examiner.run(check);
  if (result.outcome == CheckOutcome::kSkipped) GTEST_SKIP() << result.came;
  EXPECT_EQ(result.outcome, CheckOutcome::kPassed)
      << "expected: " << result.expected << "\ncame:     " << result.came
      << "\nusually:  " << result.cause << "\nadd:      " << result.add;
  // A user's store may refuse some values. The built-in backends take them all.
  if (check.name == "payloads") {
    EXPECT_EQ(result.came, "");
  }
}

INSTANTIATE_TEST_SUITE_P(Adapter, Conformance,
                         testing::Combine(testing::ValuesIn(specs()),
                                          testing::ValuesIn(doctor_checks())),
                         test_name);

class ServerErrors : public testing::TestWithParam<std::string> {};

// The server applies every request here. So no write may end `fail`, and nothing is damaged.
TEST_P(ServerErrors, AreNeitherCorruptionNorFailure) {
  using Trouble = ErringFront::Trouble;
  ErringFront front;
  const std::unique_ptr<Backend> backend = make_backend(GetParam()).value();
  Proxied* const proxied = powers_of(*backend).proxied;
  if (proxied == nullptr) GTEST_SKIP() << "it has no server";
  ASSERT_TRUE(backend->reset({"server-errors", {"x", "y"}}).has_value());
  if (!proxied->shared_links().empty()) GTEST_SKIP() << "it has a proxy of its own";
  proxied->use_routes(&front);
  SteadyRuntime runtime;
  const auto soon = [&] { return runtime.now() + std::chrono::seconds(20); };
  const auto after = [&](Trouble trouble) {
    std::unique_ptr<Session> session = backend->open({0, "A", 1}, runtime, nullptr).value();
    front.arm(trouble);
    return session;
  };
  const auto expect_unknown = [&](const auto& answer) {
    EXPECT_TRUE(front.has_struck());
    ASSERT_TRUE(answer.has_error());
    EXPECT_EQ(answer.error().code, ErrorCode::kConnectionLost) << answer.error().text;
  };
  ASSERT_TRUE(after(Trouble::kNone)->commit({"x", "first"}, soon()).has_value());
  expect_unknown(after(Trouble::kErrorAtCommit)->commit({"y", "second"}, soon()));
  EXPECT_EQ(backend->drain("y", backend->nodes().front(), runtime).value().back().payload,
            "second");
  if (backend->declare().promises.reads == Reads::kFeed) {
    expect_unknown(after(Trouble::kError)->receive(soon()));
    return;
  }
  expect_unknown(after(Trouble::kError)->poll("x", soon()));
  if (powers_of(*after(Trouble::kNone)).conditional_writes == nullptr) return;
  const auto replace = [&](Trouble trouble, std::string_view value) {
    const std::optional<Entry> found = after(Trouble::kNone)->poll("x", soon()).value();
    return powers_of(*after(trouble))
        .conditional_writes->commit_if({"x", value}, &found.value(), soon());
  };
  expect_unknown(replace(Trouble::kErrorAtCommit, "third"));
  if (!front.has_seen_http()) return;  // only proxies of HTTP repeat a request
  const Result<Ack> repeated = replace(Trouble::kRepeat, "fourth");
  EXPECT_TRUE(front.has_struck());
  EXPECT_TRUE(repeated.has_value()) << repeated.error().text;
  const Result<Ack> taken = powers_of(*after(Trouble::kRepeat))
                                .conditional_writes->commit_if({"x", "fifth"}, nullptr, soon());
  EXPECT_EQ(taken.error().code, ErrorCode::kRejected);
}

INSTANTIATE_TEST_SUITE_P(Adapter, ServerErrors, testing::ValuesIn(specs()));

}  // namespace

void PrintTo(const DoctorCheck& check, std::ostream* out) { *out << check.name; }

}  // namespace causalcheck

int main(int argc, char** argv) {
  // The instances are made from the specs, so these are taken first.
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    if (argument.rfind("--", 0) != 0) causalcheck::specs().push_back(argument);
  }
  if (causalcheck::specs().empty()) {
    std::cerr << "usage: conformance_test SPEC... [--gtest_...]\n";
    return 3;
  }
  causalcheck::leave_out_what_cannot_run();
  if (causalcheck::specs().empty()) return 77;  // what ctest takes for skipped
  testing::InitGoogleTest(&argc, argv);
  testing::AddGlobalTestEnvironment(&causalcheck::examiners());
  return RUN_ALL_TESTS();
}
