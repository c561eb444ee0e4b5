#include "harness/workload/table/handle_draws.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "harness/workload/table/arguments.h"

namespace causalcheck {

std::vector<Invocation> possible_methods_of(const Invocation& opener, const ApiMenu& menu,
                                            const std::vector<Invocation>& ways) {
  std::vector<Invocation> methods;
  for (std::size_t i = 0; i < kApiVerbs.size() && opens_table(opener.verb); ++i) {
    const auto verb = static_cast<ApiVerb>(i);
    const ApiVerbRow& row = row_of(verb);
    const bool is_cursor = row.group == ApiGroup::kView && !opens_table(verb);
    const bool fits = opener.verb == ApiVerb::kBegin ? row.is_on_map() : row.only_reads_map();
    if (!fits && !(is_cursor && menu.offer.library.nests_handles)) continue;
    for (const Invocation& way : ways)
      if (way.verb == verb) methods.push_back(way);
    if (methods.empty() || methods.back().verb != verb) methods.push_back({verb});
  }
  return methods;
}

std::vector<Invocation> methods_of_handle(const Invocation& opener, const ApiMenu& menu) {
  const auto known = menu.methods_of_handles.find(opener.method());
  if (known != menu.methods_of_handles.end()) return known->second;
  std::vector<Invocation> methods = possible_methods_of(opener, menu);
  std::erase_if(methods, [](const Invocation& method) { return needs_clock(method.verb); });
  return methods;
}

std::string handle_path(const std::string& of_parent, const Invocation& opener) {
  return of_parent.empty() ? opener.method() : of_parent + '/' + opener.method();
}

void choose_ways_of_handles(const ApiMenu& menu, CallScript& script,
                            const std::function<std::size_t(std::size_t)>& choose) {
  if (menu.ways_of_handles.empty()) return;
  std::map<Datum, std::string> paths;
  for (ScriptEntry& entry : script) {
    Invocation& call = entry.invocation;
    const std::string& path = paths[call.on];
    if (call.handle != 0) paths[Datum::of_number(call.handle)] = handle_path(path, call);
    const auto known = menu.ways_of_handles.find(path);
    if (known == menu.ways_of_handles.end()) continue;
    std::vector<std::string_view> ways;
    for (const Invocation& method : known->second)
      if (method.verb == call.verb) ways.emplace_back(method.way);
    if (!ways.empty()) call.way = ways[choose(ways.size())];
  }
}

HandleDraws::HandleDraws(const ScriptEntry& opener, const ApiMenu& menu, ShapeDraws& draws,
                         ArgumentDraws& arguments, CallScript& script, std::uint32_t& handles)
    : opener_(opener.invocation),
      client_(opener.client),
      menu_(menu),
      draws_(draws),
      arguments_(arguments),
      script_(script),
      handles_(handles) {
  for (std::size_t place = 0; place < methods_.size(); ++place) {
    const ApiVerb verb = methods_[place].verb;
    const ApiVerbRow& row = row_of(verb);
    if (arguments.suit(verb))
      lots_.insert(lots_.end(), row.weight * (row.opens_handle() ? 3 : 1), place);
  }
}

void HandleDraws::keep_to_windows() {
  std::erase_if(lots_, [this](std::size_t place) {
    const ApiVerbRow& row = row_of(methods_[place].verb);
    return row.reach == ApiReach::kStore && row.is_on_map() && !is_range(row.argument());
  });
}

void HandleDraws::add(Invocation call) {
  script_.push_back({.verb = Verb::kInvoke, .client = client_, .invocation = std::move(call)});
}

void HandleDraws::add_move(const Invocation& cursor) {
  using enum ApiVerb;
  static const std::vector kMoves{kSeek, kNext, kNext, kPrev, kPrev};
  const ApiVerb verb = cursor.verb == kIterate             ? kNext
                       : std::exchange(needs_seek_, false) ? kSeek
                                                           : draws_.pick(kMoves);
  add({verb, {}, arguments_.arguments_of(verb), Datum::of_number(cursor.handle)});
}

void HandleDraws::add_step() {
  const Invocation& method = methods_[draws_.pick(lots_)];
  const ApiVerbRow& row = row_of(method.verb);
  if (row.opens_handle() && !cursors_.empty()) return;
  add({method.verb, method.way, arguments_.arguments_of(method.verb), handle_,
       row.opens_handle() ? ++handles_ : 0});
  if (row.opens_handle()) cursors_.push_back(script_.back().invocation);
  // Where the store's cursors never meet a write, none promises to survive the delete of its row.
  const bool may_lose_row = row.writes && !row.takes_key_and_value() &&
                            menu_.contract.cursors == ContractTerms::Cursors::kSnapshot;
  needs_seek_ = needs_seek_ || row.opens_handle() || may_lose_row;
}

void HandleDraws::add_read_of_store() {
  Invocation read = draws_.pick(menu_.methods);
  if (!row_of(read.verb).only_reads_map() || !arguments_.suit(read.verb)) {
    read = *std::ranges::find(menu_.methods, ApiVerb::kGet, &Invocation::verb);
  }
  read.arguments = arguments_.arguments_of(read.verb);
  add(std::move(read));
}

void HandleDraws::add_calls(std::uint32_t count) {
  const std::vector<Datum>& rejected = menu_.pools.rejected_puts;
  const std::uint32_t rarity = std::max(2 * count, 7U);
  for (; count > 0; --count) {
    if (!opens_table(opener_.verb)) add_move(opener_);
    if (lots_.empty()) continue;
    add_step();
    for (std::uint32_t moves = cursors_.empty() ? 0 : draws_.between(1, 3); moves > 0; --moves)
      add_move(cursors_.back());
    if (opener_.verb != ApiVerb::kBegin) continue;
    if (!rejected.empty() && draws_.one_in(rarity))
      add({ApiVerb::kPut, {}, draws_.pick(rejected), handle_});
    if (menu_.contract.is_isolated && draws_.one_in(rarity / 2)) add_read_of_store();
  }
  for (const Invocation& cursor : std::exchange(cursors_, {}))
    add({.verb = ApiVerb::kClose, .on = Datum::of_number(cursor.handle)});
}

void HandleDraws::add_transaction() {
  // Enough for the dirty pages of a transaction to spill from a small cache.
  constexpr std::size_t kLongTransactionMax = 300;
  const std::size_t keys = arguments_.keys().size();
  const bool has_room = script_.size() < kScriptEntriesMax / 2;
  const bool is_long =
      menu_.pools.has_long_lists && keys > kFewKeysMax && has_room && draws_.one_in(4);
  if (is_long) keep_to_windows();
  add_calls(draws_.below(1 + (is_long ? std::min(2 * keys, kLongTransactionMax) : 7)));
  add({.verb = draws_.one_in(3) ? ApiVerb::kRollback : ApiVerb::kCommit, .on = handle_});
}

}  // namespace causalcheck
