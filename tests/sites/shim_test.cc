// The shim for real stores: step by step, and over Redis replicas.
#include "adapters/protocols/bolt_on/shim.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <map>

#include "adapters/adapters.h"
#include "checker/explain.h"
#include "harness/run/run.h"

namespace causalcheck {
namespace {

TEST(Shim, ShowsAValueWithAllItDependsOnOrNotAtAll) {
  Shim alice(3, 0);
  const auto write = [&](KeyId key, std::string_view text) {
    ShimValue value = alice.stamp({"", text});
    alice.wrote(key, value);
    return value;
  };
  const ShimValue photo = write(0, "photo");
  const ShimValue comment = write(1, "comment");
  const ShimValue album = write(2, "album");
  const ShimValue retouched = write(0, "retouched");
  Shim bob(3, 1);
  const auto sees = [&](KeyId key, std::map<KeyId, std::optional<ShimValue>> replica) {
    EXPECT_TRUE(bob.look(key, [&](KeyId one) { return replica[one]; }).has_value());
    std::string all;
    for (const auto& entry : bob.read(std::array<KeyId, 3>{0, 1, 2}))
      all += entry ? entry->payload[0] : '-';
    return all;
  };
  EXPECT_EQ(sees(1, {{1, comment}}), "---");
  EXPECT_EQ(sees(1, {{0, retouched}, {1, comment}}), "---") << "the newer photo needs the album";
  EXPECT_EQ(sees(1, {{0, retouched}, {1, comment}, {2, album}}), "rca");
  EXPECT_EQ(sees(0, {{0, photo}}), "rca") << "a replica that lags takes nothing back";
  EXPECT_GT(bob.stamp({}).entry.slot, retouched.entry.slot);
}

TEST(Shim, DecodesItsOwnValuesAlone) {
  const std::string bytes = encode_shim_value({{"1 2 ", 7, true}, {0, 5}});
  EXPECT_EQ(encode_shim_value(decode_shim_value(bytes, 2).value()), bytes);
  for (const char* wrong : {"", "7 0 1", "7 0 -1 x", "x 0 1 x", "9223372036854775807 0 1 x"}) {
    EXPECT_TRUE(decode_shim_value(wrong, 1).has_error()) << wrong;
  }
}

TEST(Shim, RefusesTheSettingsOfTheOtherStore) {
  EXPECT_THAT(make_backend("bolt-on?lag=3").error().text, testing::HasSubstr("add store=redis"));
  EXPECT_THAT(make_backend("bolt-on?store=redis&loss=3").error().text,
              testing::HasSubstr("loss= is for the simulated store"));
}

TEST(Shim, MakesRedisReplicasCausal) {
  PlanOptions options;
  options.backend = "bolt-on?store=redis&lag=0..5";
  options.topics = 3;
  auto backend = make_backend(options.backend);
  if (!backend && std::getenv("CAUSALCHECK_CI") == nullptr) GTEST_SKIP() << backend.error().text;
  ASSERT_TRUE(backend.has_value()) << backend.error().text;
  Runner runner(**backend);
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const RunResult result = runner.run(draw_plan(options, seed));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    ASSERT_EQ(result.report.verdict, Verdict::kHolds) << explain(result.report, runner.history());
  }
}

}  // namespace
}  // namespace causalcheck
