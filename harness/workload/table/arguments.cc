#include "harness/workload/table/arguments.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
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

/// What to make of the keys, values and ranges in the arguments of a call. Without an edit they
/// stay.
struct ArgumentEdits {
  DatumEdit key{};
  DatumEdit value{};
  DatumEdit range{};
  bool only_visits = false;  // nothing is built from the results

  [[nodiscard]] Datum edited(const Datum& given, const DatumEdit& edit) const {
    if (edit) return edit(given);
    return only_visits ? Datum() : given;
  }

  [[nodiscard]] Datum of_items(const Datum& list, const DatumEdit& edit) const {
    if (!only_visits) return each_of(list, edit);
    for (const Datum& item : list.items()) edit(item);
    return {};
  }

  [[nodiscard]] Datum of_step(const Datum& step) const {
    const std::span<const Datum> given = step.names_and_values();
    std::vector<Datum> parts;
    if (!only_visits) parts.assign(given.begin(), given.end());
    for (std::size_t i = 0; i < given.size(); i += 2) {
      const std::string_view name = given[i].text();
      if (name == "op") continue;
      Datum member = edited(given[i + 1], name == "key" ? key : name == "range" ? range : value);
      if (!only_visits) parts[i + 1] = std::move(member);
    }
    if (only_visits) return {};
    return step["op"] == "append" ? step.with("key", edited(step["key"], key))
                                  : Datum::of_names_and_values(std::move(parts));
  }

  [[nodiscard]] Datum of_argument(ApiArgument kind, const Datum& given) const {
    if (kind == ApiArgument::kKey || kind == ApiArgument::kPrefix) return edited(given, key);
    if (kind == ApiArgument::kValue || (kind == ApiArgument::kValueOrNull && !given.is_null()))
      return edited(given, value);
    if (is_range(kind)) return edited(given, range);
    if (kind == ApiArgument::kKeys && key) return of_items(given, key);
    if (kind == ApiArgument::kValues && value) return of_items(given, value);
    if (has_steps(kind)) {
      return of_items(given, [this](const Datum& step) { return of_step(step); });
    }
    if (kind != ApiArgument::kPairs) return given;
    return of_items(given, [this](const Datum& pair) {
      Datum first = edited(pair.at(0), key);
      Datum second = edited(pair.at(1), value);
      return only_visits ? Datum() : Datum::of_list({std::move(first), std::move(second)});
    });
  }

  [[nodiscard]] Invocation applied_to(Invocation call) const {
    const ApiVerbRow& row = row_of(call.verb);
    if (row.argument_count() == 0) return call;
    std::vector<Datum> arguments;
    arguments.reserve(row.argument_count());
    for (std::size_t i = 0; i < row.argument_count(); ++i) {
      arguments.push_back(of_argument(row.argument(i), call.arguments.at(i)));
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

/// `edit` outlives the result.
ArgumentEdits edits_of_keys(const DatumEdit& edit) {
  ArgumentEdits edits;
  edits.key = std::cref(edit);
  edits.range = [&edit](const Datum& range) { return with_bounds(range, edit); };
  return edits;
}

ArgumentEdits edits_of_values(const DatumEdit& edit) {
  ArgumentEdits edits;
  edits.value = std::cref(edit);
  return edits;
}

void visit_arguments(const Invocation& call, ArgumentEdits (*edits_of)(const DatumEdit&),
                     const DatumVisit& visit) {
  const DatumEdit edit = [&visit](const Datum& one) {
    visit(one);
    return Datum();
  };
  ArgumentEdits edits = edits_of(edit);
  edits.only_visits = true;
  const ApiVerbRow& row = row_of(call.verb);
  for (std::size_t i = 0; i < row.argument_count(); ++i)
    static_cast<void>(edits.of_argument(row.argument(i), call.arguments.at(i)));
}

}  // namespace

Invocation with_keys(Invocation call, const DatumEdit& edit) {
  return edits_of_keys(edit).applied_to(std::move(call));
}

Invocation with_values(Invocation call, const DatumEdit& edit) {
  return edits_of_values(edit).applied_to(std::move(call));
}

void visit_keys(const Invocation& call, const DatumVisit& visit) {
  visit_arguments(call, &edits_of_keys, visit);
}

void visit_values(const Invocation& call, const DatumVisit& visit) {
  visit_arguments(call, &edits_of_values, visit);
}

Invocation with_all_keys(Invocation call, const TableOffer& offer, const DatumEdit& edit) {
  if (call.verb != ApiVerb::kOperation) return with_keys(std::move(call), edit);
  const Datum& kinds = offer.operations[call.way];
  std::size_t place = 0;
  call.arguments = each_of(call.arguments, [&](const Datum& argument) {
    return kinds.at(place++) == "key" ? edit(argument) : argument;
  });
  return call;
}

Invocation with_prefix(const Invocation& call, const std::string& prefix) {
  const auto of_key = [&prefix](const Datum& key) { return Datum(prefix + key.text()); };
  return with_closed_ranges(with_keys(call, of_key), prefix, {});
}

Invocation with_closed_ranges(const Invocation& call, const std::string& prefix,
                              const Datum& ranges) {
  const auto beside = [&prefix](int step) {
    return prefix.substr(0, prefix.size() - 1) + static_cast<char>(prefix.back() + step);
  };
  ArgumentEdits edits;
  edits.range = [&](Datum range) {
    const auto close = [&](const char* name, const char* other, const std::string& bound) {
      const bool is_open = range[name].is_null() && range[other].is_null();
      if (is_open && (ranges.is_null() || ranges.lists(name))) range = range.with(name, bound);
    };
    close("gte", "gt", prefix);
    close("gt", "gte", beside(-1));
    close("lt", "lte", beside(1));
    close("lte", "lt", beside(1));
    return range;
  };
  return edits.applied_to(call);
}

bool lists_rows(ApiVerb verb) {
  return verb == ApiVerb::kList || verb == ApiVerb::kScan || verb == ApiVerb::kKeys ||
         verb == ApiVerb::kEntries || verb == ApiVerb::kKeysWith;
}

bool moves_cursor(ApiVerb verb) { return row_of(verb).group == ApiGroup::kMove; }

bool needs_clock(ApiVerb verb) {
  return row_of(verb).group == ApiGroup::kExpiry || verb == ApiVerb::kWait;
}

bool puts_values(ApiVerb verb) {
  const ApiVerbRow& row = row_of(verb);
  return row.writes && row.takes_values();
}

Datum with_texts(const Datum& datum, const std::function<std::string(const std::string&)>& edit) {
  if (datum.is_text()) return edit(datum.text());
  if (datum.is_list()) {
    return each_of(datum, [&edit](const Datum& item) { return with_texts(item, edit); });
  }
  if (!datum.is_object()) return datum;
  Datum::Members members = datum.members();
  for (auto& member : members) member = {edit(member.first), with_texts(member.second, edit)};
  return Datum::of_object(std::move(members));
}

bool has_text(const Datum& datum, const std::string& part) {
  const auto is_in = [&part](const Datum& item) { return has_text(item, part); };
  if (datum.is_list()) return std::ranges::any_of(datum.items(), is_in);
  if (!datum.is_object()) return datum.text().contains(part);
  return std::ranges::any_of(datum.names_and_values(), is_in);
}

Datum with_replaced(const Datum& datum, const std::string& part, const std::string& other) {
  if (part.empty() || !has_text(datum, part)) return datum;
  return with_texts(datum, [&](std::string text) {
    for (std::size_t at = text.find(part); at != std::string::npos;
         at = text.find(part, at + other.size())) {
      text.replace(at, part.size(), other);
    }
    return text;
  });
}

}  // namespace causalcheck
