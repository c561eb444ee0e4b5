// A filter before check_map.cc, for the commonest runs: plain writes and reads that follow each
// other without a fault. Each key then has one right value, so no versions are needed. It passes a
// run or gives up, and never accuses. quick_map_test.cc holds it to the general model.
#include <algorithm>
#include <iterator>
#include <map>
#include <memory_resource>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/model/map_ranges.h"
#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

bool has_quick_verb(const ApiCall& call) {
  using enum ApiVerb;
  const ApiVerb verb = call.invocation.verb;
  return row_of(verb).group == ApiGroup::kPlain || row_of(verb).reach == ApiReach::kNothing ||
         verb == kPutMany || verb == kDeleteMany || verb == kBatch || verb == kScan;
}

bool has_one_right_result(const History& history, const Contract& contract) {
  if (!history.faults.empty() || !contract.sees_latest() || contract.evicts || contract.capacity ||
      contract.ttl_ms > 0) {
    return false;
  }
  Position until = 0;
  return std::ranges::all_of(history.api_calls, [&until](const ApiCall& call) {
    return call.start > std::exchange(until, end_of(call)) && !call.reply.is_unknown() &&
           call.invocation.on.is_null() && has_quick_verb(call);
  });
}

class QuickMap {
 public:
  QuickMap(const History& history, const Contract& contract)
      : calls_(history.api_calls), contract_(contract) {
    result_.decided.resize(calls_.size());
  }

  std::optional<Result> run() && {
    for (; place_ < calls_.size(); ++place_) {
      const ApiCall& call = calls_[place_];
      if (call.reply.is_ok() && !is_right(call.invocation, call.reply.result)) return std::nullopt;
    }
    return std::move(result_);
  }

 private:
  struct LastWrite {
    const Datum* value = nullptr;  // null after a delete
    std::size_t call = 0;
  };
  using Keys = std::pmr::map<Datum, LastWrite>;

  bool is_right(const Invocation& call, const Datum& answer) {
    const ApiVerbRow& row = row_of(call.verb);
    const Datum& first = call.arguments.at(0);
    if (row.reach == ApiReach::kNothing) return true;
    if (row.group == ApiGroup::kBulk)
      return std::ranges::all_of(first.items(), [&](auto& one) { return write_item(call, one); });
    if (row.writes)
      return write(first, call.verb == ApiVerb::kPut ? &call.arguments.at(1) : nullptr);
    ++result_.checked;
    result_.decide(place_);
    if (call.verb == ApiVerb::kScan) return is_right_scan(range_of(call, contract_), answer);
    const auto found = keys_.find(first);
    const LastWrite last = found == keys_.end() ? LastWrite{nullptr, place_} : found->second;
    result_.decide(last.call);
    if (call.verb == ApiVerb::kHas) return answer.is_true() == (last.value != nullptr);
    if (contract_.is_absent(answer)) return last.value == nullptr;
    return last.value != nullptr && *last.value == answer;
  }

  bool write(const Datum& key, const Datum* value) {
    keys_.insert_or_assign(key, LastWrite{value, place_});
    return true;
  }

  bool write_item(const Invocation& call, const Datum& item) {
    if (call.verb == ApiVerb::kPutMany) return write(item.at(0), &item.at(1));
    if (call.verb == ApiVerb::kDeleteMany) return write(item, nullptr);
    const std::string_view op = item["op"].text();
    if (op == "put") return write(item["key"], &item["value"]);
    return op == "delete" && write(item["key"], nullptr);
  }

  bool is_right_scan(const KeyRange& range, const Datum& answer) {
    if (!answer.is_list()) return false;
    const auto [first, last] = range.within(keys_);
    if (!range.bounds["reverse"].is_true()) return are_rows(first, last, range, answer.items());
    return are_rows(std::reverse_iterator(last), std::reverse_iterator(first), range,
                    answer.items());
  }

  template <class Iterator>
  bool are_rows(Iterator entry, Iterator end, const KeyRange& range,
                const std::vector<Datum>& rows) {
    const double limit = range.bounds["limit"].number();
    std::size_t count = 0;
    for (; entry != end && (limit <= 0 || static_cast<double>(count) < limit); ++entry) {
      const auto& [key, last] = *entry;
      if (last.value == nullptr || !range.contains(key)) continue;
      if (count == rows.size()) return false;
      const Datum& row = rows[count++];
      if (key_of_row(row) != key || (row.is_list() && row.at(1) != *last.value)) return false;
      result_.decide(last.call);
    }
    return count == rows.size() && (limit <= 0 || static_cast<double>(count) <= limit);
  }

  const std::vector<ApiCall>& calls_;
  const Contract& contract_;
  std::size_t place_ = 0;
  std::pmr::monotonic_buffer_resource memory_{};
  Keys keys_{&memory_};
  Result result_{};
};

}  // namespace

std::optional<Result> pass_map_quickly(const History& history, const Contract& contract) {
  if (!has_one_right_result(history, contract)) return std::nullopt;
  return QuickMap(history, contract).run();
}

}  // namespace causalcheck::model
