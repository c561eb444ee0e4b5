#pragma once

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <cstdint>
#include <ostream>
#include <sstream>
#include <string>
#include <vector>

#include "harness/report/annotation.h"
#include "harness/testing/gtest.h"
#include "harness/testing/plan_run.h"
#include "harness/workload/plan/plan.h"

// RapidCheck properties over plans. Link causalcheck::rapidcheck, of the package's component
// `rapidcheck`.

namespace causalcheck {

/// A counterexample as RapidCheck prints it.
inline void showValue(const Plan& plan, std::ostream& out) { out << describe(plan); }
// A template, so that a showValue of the user's own takes precedence.
template <class = void>
void showValue(Verdict verdict, std::ostream& out) {
  out << to_string(verdict);
}

}  // namespace causalcheck

namespace rc {

/// Plans as a campaign would draw them, of 1 to 4 clients, 1 to 3 topics and events that grow with
/// the size. Shrinks to fewer events, clients and topics.
template <>
struct Arbitrary<causalcheck::Plan> {
  static Gen<causalcheck::Plan> arbitrary() {
    const auto drawn = gen::withSize([](int size) {
      return gen::map(
          gen::tuple(gen::inRange<std::uint64_t>(1, 1'000'000'000),
                     gen::inRange<std::uint32_t>(2, 5), gen::inRange<std::uint32_t>(1, 4)),
          [size](const std::tuple<std::uint64_t, std::uint32_t, std::uint32_t>& t) {
            return causalcheck::drawn_plan(std::get<0>(t), std::get<1>(t), std::get<2>(t),
                                           static_cast<std::uint32_t>(10 + std::max(size, 0)));
          });
    });
    return gen::shrink(drawn, [](const causalcheck::Plan& plan) {
      return seq::fromContainer(causalcheck::smaller_plans(plan));
    });
  }
};

}  // namespace rc

namespace causalcheck::testing_detail {

/// `property` outlives the result.
template <class Property>
CheckProperty checker_of(const Property& property) {
  return [&property](std::uint64_t seed, int runs) {
    rc::detail::TestMetadata metadata;
    metadata.id = metadata.description = current_test().name;
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    params.seed = seed;
    params.maxSuccess = runs;
    const rc::detail::TestResult result = rc::detail::checkTestable(property, metadata, params);
    std::ostringstream text;
    if (!result.template is<rc::detail::SuccessResult>())
      rc::detail::printResultMessage(result, text);
    return text.str();
  };
}

/// As RC_GTEST_PROP, with the environment variables and the saved seed of `test_property`.
template <class Property>
void check_property(const Property& property, const PropertyExtent& defaults = {}) {
  const PropertyExtent extent = property_extent();
  ASSERT_TRUE(extent.problem.empty()) << extent.problem;
  const rc::detail::TestParams& params = rc::detail::configuration().testParams;
  const std::string failure =
      test_property(current_test().name, start_directory(), defaults.seed.value_or(params.seed),
                    defaults.runs.value_or(params.maxSuccess), checker_of(property));
  if (!failure.empty()) FAIL() << without_ci_commands(failure);
}

}  // namespace causalcheck::testing_detail

/// A RapidCheck property over plans, as a GoogleTest.
///
///     CAUSALCHECK_PROPERTY(MyBackend, NeverLosesWrites, (const causalcheck::Plan& plan)) {
///       const causalcheck::PlanRun run = causalcheck::run_plan(make_my_backend, plan);
///       RC_LOG() << run.text;
///       RC_ASSERT(!run.breaks(causalcheck::Guarantee::kNoLostWrites));
///     }
#define CAUSALCHECK_PROPERTY(suite, name, arguments)                                       \
  void causalcheck_property_##suite##_##name arguments;                                    \
  TEST(suite, name) {                                                                      \
    ::causalcheck::testing_detail::check_property(&causalcheck_property_##suite##_##name); \
  }                                                                                        \
  void causalcheck_property_##suite##_##name arguments
