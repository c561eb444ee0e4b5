#include "harness/api/arguments.h"

#include <utility>
#include <vector>

namespace causalcheck {
namespace {

Datum each_of(const Datum& list, const DatumEdit& edit) {
  std::vector<Datum> items;
  items.reserve(list.items().size());
  for (const Datum& item : list.items()) items.push_back(edit(item));
  return Datum::of_list(std::move(items));
}

/// What to make of the keys, values and ranges in the arguments of a call.
struct ArgumentEdits {
  DatumEdit key = [](const Datum& same) { return same; };
  DatumEdit value = key;
  DatumEdit range = key;

  [[nodiscard]] Datum of_step(const Datum& step) const {
    Datum::Members members = step.members();
    for (auto& [name, member] : members) {
      if (name != "op") member = (name == "key" ? key : name == "range" ? range : value)(member);
    }
    return step["op"] == "append" ? step.with("key", key(step["key"]))
                                  : Datum::of_object(std::move(members));
  }

  [[nodiscard]] Datum of_argument(char letter, const Datum& given) const {
    if (letter == 'k' || letter == 'p') return key(given);
    if (letter == 'v' || (letter == 'e' && !given.is_null())) return value(given);
    if (letter == 'b' || letter == 'd' || letter == 'r') return range(given);
    if (letter == 'K') return each_of(given, key);
    if (letter == 'B' || letter == 'T') {
      return each_of(given, [this](const Datum& step) { return of_step(step); });
    }
    if (letter != 'P') return given;
    return each_of(given, [this](const Datum& pair) {
      return Datum::of_list({key(pair.at(0)), value(pair.at(1))});
    });
  }

  [[nodiscard]] Invocation applied_to(Invocation call) const {
    const std::string_view letters = row_of(call.verb).arguments;
    if (letters.empty()) return call;
    std::vector<Datum> arguments;
    for (std::size_t i = 0; i < letters.size(); ++i) {
      arguments.push_back(of_argument(letters[i], call.arguments.at(i)));
    }
    call.arguments = Datum::of_list(std::move(arguments));
    return call;
  }
};

Datum with_bounds(const Datum& range, const DatumEdit& edit) {
  Datum::Members members = range.members();
  for (auto& [name, member] : members) {
    if (name != "limit" && name != "reverse") member = edit(member);
  }
  return Datum::of_object(std::move(members));
}

}  // namespace

Invocation with_keys(Invocation call, const DatumEdit& edit) {
  const auto of_range = [&edit](const Datum& range) { return with_bounds(range, edit); };
  ArgumentEdits edits;
  edits.key = edit;
  edits.range = of_range;
  return edits.applied_to(std::move(call));
}

Invocation with_values(Invocation call, const DatumEdit& edit) {
  ArgumentEdits edits;
  edits.value = edit;
  return edits.applied_to(std::move(call));
}

Invocation with_prefix(const Invocation& call, const std::string& prefix) {
  ArgumentEdits edits;
  edits.key = [&prefix](const Datum& key) { return Datum(prefix + key.text()); };
  edits.range = [&](const Datum& given) {
    Datum range = with_bounds(given, edits.key);
    std::string end = prefix;
    ++end.back();
    if (range["gt"].is_null() && range["gte"].is_null()) range = range.with("gte", prefix);
    if (range["lt"].is_null() && range["lte"].is_null()) range = range.with("lt", end);
    return range;
  };
  return edits.applied_to(call);
}

Datum without_prefix(const Invocation& call, const Datum& result, const std::string& prefix) {
  const auto of_key = [&prefix](const Datum& key) {
    return key.text().starts_with(prefix) ? Datum(key.text().substr(prefix.size())) : key;
  };
  const auto of_rows = [&](const Datum& rows) {
    return !rows.is_list() ? rows : each_of(rows, [&](const Datum& row) {
      return row.is_list() ? Datum::of_list({of_key(row.at(0)), row.at(1)}) : of_key(row);
    });
  };
  if (call.verb == ApiVerb::kScan || call.verb == ApiVerb::kList) return of_rows(result);
  if (returns_notifications(call.verb) && result.is_object()) {
    return result.with("events", each_of(result["events"], [&](const Datum& event) {
                         return event.with("key", of_key(event["key"]));
                       }));
  }
  if (call.verb != ApiVerb::kTransact || !result.is_list()) return result;
  std::size_t step = 0;
  return each_of(result, [&](const Datum& one) {
    return call.arguments.at(0).at(step++)["op"] == "scan" ? of_rows(one) : one;
  });
}

bool can_have_prefix(const Invocation& call) {
  bool has_only_texts = true;
  static_cast<void>(with_keys(call, [&has_only_texts](const Datum& key) {
    has_only_texts = has_only_texts && key.is_text();
    return key;
  }));
  return has_only_texts && row_of(call.verb).reach != ApiReach::kStore &&
         call.verb != ApiVerb::kOperation;
}

}  // namespace causalcheck
