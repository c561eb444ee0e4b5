#include "harness/api_store.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "harness/testing/backend_test.h"

namespace causalcheck {
namespace {

enum class ApiBug : std::uint8_t { kNone, kLiveSnapshot, kNeverExpires, kSwap };
using Arguments = ApiTable::Arguments;

struct Stored {
  Datum value{};
  double until = 1e300;
};
using Data = std::shared_ptr<std::map<Datum, Stored>>;

ApiTable table_over(const Data& data, const ApiEnvironment& environment, ApiBug bug) {
  const auto get = [data, &environment, bug](const Arguments& a) {
    const auto found = data->find(a[0]);
    if (found == data->end()) return Datum();
    const bool has_expired = found->second.until <= environment.now_ms();
    const bool is_missed = bug == ApiBug::kNeverExpires && a[0] == "b";
    return has_expired && !is_missed ? Datum() : found->second.value;
  };
  ApiTable table;
  table.verbs["get"] = get;
  table.verbs["put"] = [data](const Arguments& a) { return ((*data)[a[0]] = {a[1]}).value; };
  table.verbs["delete"] = [data](const Arguments& a) {
    return Datum::of_boolean(data->erase(a[0]) > 0);
  };
  table.verbs["putExpiring"] = [data, &environment](const Arguments& a) {
    return ((*data)[a[0]] = {a[1], environment.now_ms() + a[2].number()}).value;
  };
  table.verbs["operation.swap"] = [data, get, bug](const Arguments& a) {
    const Datum first = get({a[0]});
    const Datum second = get({a[1]});
    if (first.is_null() || second.is_null()) return Datum::of_boolean(false);
    (*data)[a[0]].value = second;
    if (bug != ApiBug::kSwap) (*data)[a[1]].value = first;
    return Datum::of_boolean(true);
  };
  table.opens["snapshot"] = [data, &environment, bug](const Arguments&) {
    const Data view =
        bug == ApiBug::kLiveSnapshot ? data : std::make_shared<Data::element_type>(*data);
    return table_over(view, environment, bug);
  };
  return table;
}

BackendTestResult tested(const MakeApiTable& make, std::uint64_t runs) {
  BackendTestOptions options;
  options.runs = runs;
  options.seed = 1;
  options.out = "";
  return test_backend([make] { return make_api_backend(make); }, options, {"Api", "api"},
                      [](const std::string&) {});
}

BackendTestResult tested_with(ApiBug bug) {
  const auto make = [bug](ApiEnvironment& environment) {
    ApiTable table = table_over(std::make_shared<Data::element_type>(), environment, bug);
    table.disposable = true;
    table.operations["swap"] = Datum::of_list({"key", "key"});
    table.reference = [&environment] {
      return table_over(std::make_shared<Data::element_type>(), environment, ApiBug::kNone);
    };
    return table;
  };
  return tested(make, 300);
}

TEST(ApiStore, TheControlHolds) {
  const BackendTestResult result = tested_with(ApiBug::kNone);
  EXPECT_EQ(result.runs, 300U);
  EXPECT_TRUE(result.failures.empty()) << result.failures.front();
}

TEST(ApiStore, EachPlantedBugIsShownInItsOwnCalls) {
  const std::map<ApiBug, std::string> calls{{ApiBug::kLiveSnapshot, "#1 = snapshot()"},
                                            {ApiBug::kNeverExpires, "has expired"},
                                            {ApiBug::kSwap, "swap("}};
  for (const auto& [bug, call] : calls) {
    const BackendTestResult result = tested_with(bug);
    ASSERT_EQ(result.failures.size(), 1U) << call;
    EXPECT_NE(result.failures[0].find(call), std::string::npos) << result.failures[0];
  }
}

TEST(ApiStore, ByteKeysFindAWrongEndOfAPrefix) {
  for (const bool has_bug : {false, true}) {
    const auto make = [has_bug](ApiEnvironment& environment) {
      const Data data = std::make_shared<Data::element_type>();
      ApiTable table;
      for (const char* const verb : {"put", "get"})
        table.verbs[verb] = table_over(data, environment, ApiBug::kNone).verbs[verb];
      table.verbs["list"] = [data, has_bug](const Arguments& a) {
        const std::string& prefix = a[0].text();
        std::vector<Datum> keys;
        for (const auto& [key, stored] : *data) {
          if (key.text().starts_with(prefix) && (!has_bug || key.text() < prefix + '\xff'))
            keys.push_back(key);
        }
        return Datum::of_list(keys);
      };
      table.contract = Datum::of_object({{"keys", Datum::of_list({"bytes"})}});
      table.disposable = true;
      return table;
    };
    const BackendTestResult result = tested(make, 30);
    const std::string failure = result.failures.empty() ? "" : result.failures.front();
    EXPECT_TRUE(has_bug ? failure.find(R"(\xff)") != std::string::npos : failure.empty())
        << failure;
  }
}

/// A connection to a log, which catches up in every fourth read. Its token is its position.
ApiTable lagging_connection(const std::shared_ptr<std::vector<Arguments>>& log, double position) {
  const auto seen = std::make_shared<std::size_t>(static_cast<std::size_t>(position));
  ApiTable table;
  table.verbs["put"] = [log, seen](const Arguments& a) {
    log->push_back(a);
    *seen = log->size();
    return Datum();
  };
  table.verbs["get"] = [log, seen, reads = 0](const Arguments& a) mutable {
    if (++reads % 4 == 0) *seen = log->size();
    for (std::size_t i = *seen; i-- > 0;) {
      if ((*log)[i][0] == a[0]) return (*log)[i][1];
    }
    return Datum();
  };
  table.verbs["close"] = [seen](const Arguments&) {
    return Datum::of_number(static_cast<double>(*seen));
  };
  return table;
}

TEST(ApiStore, ConnectionsAreCausalOnlyIfTheyHonourTheirTokens) {
  for (const bool honours : {true, false}) {
    const auto make = [honours](ApiEnvironment&) {
      const auto log = std::make_shared<std::vector<Arguments>>();
      ApiTable table = lagging_connection(log, 0);
      table.connect = [log, honours](const std::string&, const Datum& token) {
        return lagging_connection(log, honours ? token.number() : 0);
      };
      table.contract =
          Datum::of_object({{"consistency", "causal"}, {"evicts", Datum::of_boolean(false)}});
      table.disposable = true;
      return table;
    };
    const BackendTestResult result = tested(make, 40);
    const std::string failure = result.failures.empty() ? "" : result.failures.front();
    EXPECT_TRUE(honours ? failure.empty() : failure.find("connect(token of") != std::string::npos)
        << failure;
  }
}

TEST(ApiStore, AStoreOfTheUserKeepsItsDataAndGetsNoOther) {
  for (const bool is_declared : {false, true}) {
    const Data data = std::make_shared<Data::element_type>();
    (*data)["a"] = {"mine"};
    const auto open = std::make_shared<int>();
    const auto make = [&](ApiEnvironment& environment) {
      EXPECT_EQ(open.use_count(), 1) << "the store is open twice at once";
      ApiTable table = table_over(data, environment, ApiBug::kNone);
      table.verbs["clear"] = [data, open](const Arguments&) {
        data->clear();
        return Datum();
      };
      table.disposable = is_declared;
      return table;
    };
    const BackendTestResult result = tested(make, 30);
    EXPECT_TRUE(result.failures.empty()) << result.failures.front();
    ASSERT_EQ(data->size(), 1U);
    EXPECT_EQ(data->begin()->second.value.text(), "mine");
  }
}

}  // namespace
}  // namespace causalcheck
