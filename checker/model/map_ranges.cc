#include "checker/model/map_ranges.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <set>
#include <vector>

namespace causalcheck::model {
namespace {

/// `"a" is missing`, with the write that put it there.
Mismatch about_key(const KeyAccess& keys, const Datum& key, const std::string& clause) {
  return {{}, brief_text(key) + ' ' + clause, keys.expectation(key).cause};
}

std::optional<Mismatch> check_row(KeyAccess& keys, const Datum& row) {
  const Datum& key = key_of_row(row);
  if (row.is_list() ? keys.sees_value(key, row.at(1)) : keys.sees_present(key)) return std::nullopt;
  if (!keys.may_be_present(keys.cell_of(key))) return about_key(keys, key, "has no value");
  return about_key(keys, key, "holds " + keys.expectation(key).expected);
}

/// The rows that `range` has, if they are certain. Otherwise null.
Datum expected_rows(KeyAccess& keys, const KeyRange& range, bool has_values) {
  std::vector<Datum> rows;
  const auto [first, last] = range.within(keys.space());
  for (auto entry = first; entry != last; ++entry) {
    if (!range.contains(entry->first) || !keys.may_be_present(entry->second)) continue;
    const Version* const version = keys.certain(entry->second);
    if (version == nullptr) return {};
    rows.push_back(has_values ? Datum::of_list({entry->first, version->value}) : entry->first);
  }
  if (range.bounds["reverse"].is_true()) std::ranges::reverse(rows);
  const double limit = range.bounds["limit"].number();
  if (limit > 0 && limit < static_cast<double>(rows.size())) {
    rows.resize(static_cast<std::size_t>(limit));
  }
  return Datum::of_list(std::move(rows));
}

/// Whether the rows are in the range, in order, and each there once. Sorts their keys into
/// `listed`.
std::optional<Mismatch> check_shape(const KeyAccess& keys, const KeyRange& range,
                                    const std::vector<Datum>& rows,
                                    std::vector<const Datum*>& listed) {
  const int direction = range.bounds["reverse"].is_true() ? -1 : 1;
  const double limit = range.bounds["limit"].number();
  if (limit > 0 && static_cast<double>(rows.size()) > limit) {
    return Mismatch{{}, "that is more than the limit"};
  }
  listed.reserve(rows.size());
  for (const Datum& row : rows) {
    const Datum& key = key_of_row(row);
    if (!range.contains(key)) return Mismatch{{}, brief_text(key) + " is outside the range"};
    if (range.is_ordered && !listed.empty() && direction * listed.back()->compare(key) > 0) {
      return Mismatch{{}, brief_text(key) + " belongs before " + brief_text(*listed.back())};
    }
    listed.push_back(&key);
  }
  if (!range.is_ordered) {
    std::ranges::sort(listed, [](const Datum* a, const Datum* b) { return *a < *b; });
  } else if (direction < 0) {
    std::ranges::reverse(listed);
  }
  const auto twice = std::ranges::adjacent_find(listed, [&](const Datum* a, const Datum* b) {
    return *a == *b && (range.is_ordered || !keys.races_on(keys.cell_of(*a)));
  });
  if (twice != listed.end()) return Mismatch{{}, brief_text(**twice) + " appears twice"};
  return std::nullopt;
}

std::optional<Mismatch> check_rows(KeyAccess& keys, const KeyRange& range,
                                   const std::vector<Datum>& rows) {
  std::vector<const Datum*> listed;
  if (auto wrong = check_shape(keys, range, rows, listed)) return wrong;
  for (const Datum& row : rows) {
    if (auto wrong = check_row(keys, row)) return wrong;
  }
  auto next = listed.begin();
  bool may_have_rows = false;
  const auto [first, last] = range.within_page(keys.space(), rows);
  for (auto entry = first; entry != last; ++entry) {
    const Datum& key = entry->first;
    may_have_rows = may_have_rows || (range.contains(key) && keys.may_be_present(entry->second));
    while (next != listed.end() && **next < key) ++next;
    if (next != listed.end() && **next == key) continue;
    if (entry->second.versions.size() == 1 && keys.may_be_absent(entry->second)) continue;
    if (range.contains(key) && !keys.sees_absent(key)) return about_key(keys, key, "is missing");
  }
  if (!may_have_rows) keys.decide();
  return std::nullopt;
}

Mismatch not_a_list() { return {"a list", "that is not a list"}; }

struct CountedKeys {
  std::size_t certain = 0;
  std::vector<const Datum*> in_doubt{};  // they may have a value or not
  std::size_t last_write = 0;
};

CountedKeys count_keys_in(const KeyAccess& keys, const KeyRange& range) {
  CountedKeys counted;
  const auto [first, last] = range.within(keys.space());
  for (auto entry = first; entry != last; ++entry) {
    const auto& [key, cell] = *entry;
    if (!range.contains(key)) continue;
    if (!keys.may_be_absent(cell)) {
      ++counted.certain;
    } else if (keys.may_be_present(cell)) {
      counted.in_doubt.push_back(&key);
    }
    counted.last_write = std::max<std::size_t>(counted.last_write, cell.versions.back().call);
  }
  return counted;
}

/// Resolves the doubt about a key, which cannot fail.
void assume_presence(KeyAccess& keys, const Datum& key, bool is_present) {
  static_cast<void>(is_present ? keys.sees_present(key) : keys.sees_absent(key));
}

/// Those of `shown` that `version` holds. A counter is a number or its digits.
std::vector<Datum> forms_among(const std::multiset<Datum>& shown, const Version& version) {
  std::vector<Datum> forms{version.value};
  if (version.holds == Version::Holds::kCounter) {
    forms.emplace_back(std::to_string(std::llround(version.value.number())));
  }
  std::erase_if(forms, [&shown](const Datum& form) { return !shown.contains(form); });
  return forms;
}

/// Whether each of the values `shown` has enough keys that may hold it.
std::optional<Mismatch> check_holders(KeyAccess& keys, const std::multiset<Datum>& shown,
                                      bool races) {
  std::map<Datum, std::set<Datum>> holders;
  std::size_t wild = 0;  // keys with an unknown value
  for (const auto& [key, cell] : keys.space()) {
    bool is_wild = false;
    for (const Version& version : cell.versions) {
      if (!keys.is_visible(version) || !keys.may_be_there(version)) continue;
      is_wild = is_wild || version.holds == Version::Holds::kAnything;
      for (const Datum& form : forms_among(shown, version)) holders[form].insert(key);
    }
    wild += is_wild ? 1 : 0;
  }
  for (auto value = shown.begin(); value != shown.end(); value = shown.upper_bound(*value)) {
    const std::set<Datum>& possible = holders[*value];
    const std::size_t times = races ? 1 : shown.count(*value);
    if (possible.size() + wild < times) {
      return Mismatch{
          {}, (possible.empty() ? "no key holds " : "fewer keys hold ") + brief_text(*value)};
    }
    if (wild > 0 || possible.size() > times) continue;
    for (const Datum& key : possible) {
      if (auto wrong = check_row(keys, Datum::of_list({key, *value}))) return wrong;
    }
  }
  return std::nullopt;
}

/// For a result of `values`, where some keys have several possible values.
std::optional<Mismatch> check_uncertain_values(KeyAccess& keys, const Datum& result, bool races) {
  const std::multiset<Datum> shown(result.items().begin(), result.items().end());
  const auto fits = [&](const Version& v) {
    return keys.may_be_gone(v) || v.holds == Version::Holds::kAnything ||
           !forms_among(shown, v).empty();
  };
  for (const auto& [key, cell] : keys.space()) {
    if (keys.sees_such(key, fits)) continue;
    return about_key(keys, key, "holds " + keys.expectation(key).expected + ", which is missing");
  }
  return check_holders(keys, shown, races);
}

}  // namespace

bool KeyRange::contains(const Datum& key) const {
  if (prefix) return key.is_text() && key.text().starts_with(*prefix);
  if (!bounds.is_object()) return true;
  const auto is_beyond = [&](std::string_view name, int sign, bool includes) {
    const Datum& bound = bounds[name];
    return !bound.is_null() && sign * key.compare(bound) >= (includes ? 1 : 0);
  };
  return !is_beyond("gt", -1, false) && !is_beyond("gte", -1, true) && !is_beyond("lt", 1, false) &&
         !is_beyond("lte", 1, true);
}

std::pair<Space::iterator, Space::iterator> KeyRange::within_page(
    Space& space, const std::vector<Datum>& rows) const {
  const auto [first, last] = within(space);
  if (rows.empty() || bounds["limit"].number() != static_cast<double>(rows.size()))
    return {first, last};
  const Datum& end = key_of_row(rows.back());
  if (bounds["reverse"].is_true()) return {space.lower_bound(end), last};
  return {first, space.upper_bound(end)};
}

KeyRange range_of(const Invocation& call, const Contract& contract) {
  const ApiArgument kind = row_of(call.verb).argument();
  if (kind == ApiArgument::kPrefix) return {{}, call.arguments.at(0).text(), contract.is_sorted};
  if (kind == ApiArgument::kNone) return {{}, std::nullopt, contract.is_sorted};
  return {call.arguments.at(0), std::nullopt, true};
}

std::optional<Mismatch> check_listing(KeyAccess& keys, const KeyRange& range, const Datum& result) {
  if (!result.is_list()) return not_a_list();
  std::optional<Mismatch> wrong = check_rows(keys, range, result.items());
  const bool has_values = result.at(0).is_list();
  const Datum rows = wrong ? expected_rows(keys, range, has_values) : Datum();
  if (!wrong || rows.is_null()) return wrong;
  wrong->expected = brief_text(rows);
  // A store may keep a counter as a number or as its digits.
  const auto may_be_counter = [](const Datum& row) { return row.at(1).is_number(); };
  if (std::ranges::none_of(rows.items(), may_be_counter)) {
    wrong->right = {rows, std::nullopt, !has_values, !range.is_ordered && rows.items().size() > 1};
  }
  return wrong;
}

std::optional<Mismatch> check_count(KeyAccess& keys, const KeyRange& range, const Datum& result) {
  const auto [least, in_doubt, last_write] = count_keys_in(keys, range);
  const std::size_t most = least + in_doubt.size();
  if (least > 0 || most == 0) keys.decide();
  const double count = result.is_number() ? result.number() : -1;
  if (count == static_cast<double>(least) || count == static_cast<double>(most)) {
    const bool are_present = count == static_cast<double>(most);
    for (const Datum* const key : in_doubt) assume_presence(keys, *key, are_present);
  }
  if (count >= static_cast<double>(least) && count <= static_cast<double>(most))
    return std::nullopt;
  Mismatch wrong{std::to_string(least) + (least == most ? "" : " to " + std::to_string(most))};
  if (last_write != 0) wrong.cause = last_write;
  if (least == most) wrong.right = {Datum::of_number(static_cast<double>(least))};
  return wrong;
}

void split_by_count(std::vector<MapState>& states, const Contract& contract, const ApiCall& call,
                    const StepMode& mode) {
  constexpr std::size_t kKeysInDoubtMax = 6;
  const auto access = [&](MapState& state) {
    KeyAccess keys(state, contract, call, 0, mode);
    keys.set_listing(true);
    return keys;
  };
  for (MapState& state : std::exchange(states, {})) {
    const CountedKeys counted = count_keys_in(access(state), range_of(call.invocation, contract));
    const std::size_t doubts = counted.in_doubt.size();
    const double present = call.reply.result.number() - static_cast<double>(counted.certain);
    const bool may_reach_namespaces =
        call.invocation.on.is_null() && state.spaces.rbegin()->first.is_text();
    const bool splits = doubts > 1 && doubts <= kKeysInDoubtMax && !may_reach_namespaces;
    const std::size_t before = states.size();
    for (unsigned choice = 0; splits && choice < 1U << doubts; ++choice) {
      if (std::popcount(choice) != present) continue;
      KeyAccess keys = access(states.emplace_back(state));
      for (std::size_t i = 0; i < doubts; ++i) {
        assume_presence(keys, *counted.in_doubt[i], (choice >> i & 1U) != 0);
      }
    }
    if (states.size() == before) states.push_back(std::move(state));
  }
}

std::optional<Mismatch> check_values(KeyAccess& keys, const Datum& result) {
  if (!result.is_list()) return not_a_list();
  const auto size = static_cast<double>(result.items().size());
  const bool races = std::ranges::any_of(
      keys.space(), [&](const auto& entry) { return keys.races_on(entry.second); });
  if (auto wrong = races ? std::nullopt : check_count(keys, {}, Datum::of_number(size))) {
    wrong->expected += " values";
    wrong->right.reset();
    return wrong;
  }
  std::multiset<Datum> shown(result.items().begin(), result.items().end());
  for (const auto& [key, cell] : keys.space()) {
    const Version* const version = keys.certain(cell);
    if (version == nullptr || version->holds != Version::Holds::kValue) continue;
    const auto found = shown.find(version->value);
    if (found == shown.end()) {
      return about_key(keys, key, "holds " + brief_text(version->value) + ", which is missing");
    }
    shown.erase(found);
  }
  return shown.empty() && !races ? std::nullopt : check_uncertain_values(keys, result, races);
}

std::optional<Mismatch> check_keys_with(KeyAccess& keys, const Datum& value, const Datum& result) {
  if (!result.is_list()) return not_a_list();
  std::vector<const Datum*> listed;
  if (auto wrong = check_shape(keys, {}, result.items(), listed)) return wrong;
  for (const Datum* const key : listed) {
    if (auto wrong = check_row(keys, Datum::of_list({*key, value}))) return wrong;
  }
  for (const auto& [key, cell] : keys.space()) {
    const bool is_listed = std::binary_search(
        listed.begin(), listed.end(), &key, [](const Datum* a, const Datum* b) { return *a < *b; });
    if (!is_listed && !keys.sees_other_than(key, value)) return about_key(keys, key, "is missing");
  }
  return std::nullopt;
}

KeyRange range_ahead(const OpenCursor& cursor, const Invocation& move) {
  const bool descends = cursor.range["reverse"].is_true() != (move.verb == ApiVerb::kPrev);
  Datum bounds =
      cursor.range.with("limit", Datum::of_number(1)).with("reverse", Datum::of_boolean(descends));
  const char* const exclusive = descends ? "lt" : "gt";
  const char* const inclusive = descends ? "lte" : "gte";
  if (move.verb == ApiVerb::kSeek) {
    bounds = bounds.with(exclusive, {}).with(inclusive, move.arguments.at(0));
  } else if (cursor.at) {
    bounds = bounds.with(inclusive, {}).with(exclusive, *cursor.at);
  }
  return {std::move(bounds), std::nullopt, true};
}

std::optional<Mismatch> check_move(KeyAccess& keys, OpenCursor& cursor, const Invocation& move,
                                   const Datum& result) {
  const bool is_end = result.is_null() || keys.is_absent(result);
  const KeyRange ahead = range_ahead(cursor, move);
  std::optional<Mismatch> wrong =
      check_rows(keys, ahead, is_end ? std::vector<Datum>() : std::vector{result});
  if (!is_end) cursor.at = key_of_row(result);
  if (!wrong) return wrong;
  const Datum rows = expected_rows(keys, ahead, is_end || result.is_list());
  if (rows.is_list()) wrong->expected = rows.items().empty() ? "the end" : brief_text(rows.at(0));
  if (!is_end && rows.at(0).at(1).is_text()) wrong->right = {rows.at(0)};
  if (!is_end && !ahead.contains(*cursor.at)) {
    wrong->detail = brief_text(*cursor.at) + " is not ahead of the cursor";
  }
  return wrong;
}

}  // namespace causalcheck::model
