#include "checker/model/own_results.h"

#include <algorithm>

#include "checker/model/map_ranges.h"

namespace causalcheck::model {
namespace {

bool is_same_up_to_ids(const Datum& expected, const Datum& got, const std::vector<IdPair>& ids) {
  const auto are_paired = [&](const IdPair& pair) {
    return pair.first == expected && (pair.second == got || pair.second.is_null());
  };
  if (expected == got || std::ranges::any_of(ids, are_paired)) return true;
  const auto is_same = [&ids](const Datum& a, const Datum& b) {
    return is_same_up_to_ids(a, b, ids);
  };
  if (expected.is_list() && got.is_list())
    return std::ranges::equal(expected.items(), got.items(), is_same);
  return expected.is_object() && got.is_object() &&
         std::ranges::equal(expected.names_and_values(), got.names_and_values(), is_same);
}

bool is_same_listing(ApiVerb verb, std::vector<Datum> expected, std::vector<Datum> got,
                     const Contract& contract) {
  const bool has_rows = verb != ApiVerb::kValues;
  if (has_rows && !got.empty() && !expected.empty() &&
      got.front().is_list() != expected.front().is_list()) {
    for (Datum& row : got.front().is_list() ? got : expected) row = Datum(key_of_row(row));
  }
  if (verb == ApiVerb::kScan) return expected == got;
  std::sort(expected.begin(), expected.end());
  if (!contract.is_sorted || !has_rows || verb == ApiVerb::kKeysWith)
    std::sort(got.begin(), got.end());
  return expected == got;
}

}  // namespace

Datum with_other_ids(const Datum& data, const std::vector<IdPair>& ids) {
  if (ids.empty()) return data;
  if (const auto pair = std::ranges::find(ids, data, &IdPair::first); pair != ids.end())
    return pair->second;
  const auto replaced = [&ids](std::span<const Datum> parts) {
    std::vector<Datum> all;
    for (const Datum& part : parts) all.push_back(with_other_ids(part, ids));
    return all;
  };
  if (data.is_list()) return Datum::of_list(replaced(data.items()));
  return data.is_object() ? Datum::of_names_and_values(replaced(data.names_and_values())) : data;
}

bool is_expected_result(const ApiCall& call, const Datum& expected, const std::vector<IdPair>& ids,
                        const Contract& contract) {
  const Invocation& made = call.invocation;
  const ApiVerbRow& row = row_of(made.verb);
  const Datum& got = call.reply.result;
  if (row.returns_nothing()) return true;
  if (row.lists() && row.result() == ApiResult::kList)
    return is_same_listing(made.verb, expected.items(), got.items(), contract);
  if (made.verb != ApiVerb::kTransact) return is_same_up_to_ids(expected, got, ids);
  for (std::size_t i = 0; i < made.arguments.at(0).items().size(); ++i) {
    const Datum& op = made.arguments.at(0).at(i)["op"];
    if (op == "get" && expected.at(i) != got.at(i)) return false;
    if (op == "scan" &&
        !is_same_listing(ApiVerb::kScan, expected.at(i).items(), got.at(i).items(), contract))
      return false;
  }
  return true;
}

}  // namespace causalcheck::model
