#include "harness/workload/table/watch_draws.h"

#include <algorithm>
#include <utility>

#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

constexpr std::size_t kOpenWatchesMax = 3;

std::vector<Invocation> ways_to_watch(const ApiMenu& menu) {
  std::vector<Invocation> ways;
  for (const Invocation& method : menu.methods) {
    if (opens_watch(method.verb) && menu.contract.allows(method.verb)) ways.push_back(method);
  }
  return ways;
}

}  // namespace

bool WatchDraws::Drawn::covers(const Datum& key) const {
  const Datum& asked = opening.arguments.at(0);
  return opening.verb == ApiVerb::kWatch ? key == asked : key.text().starts_with(asked.text());
}

bool WatchDraws::is_offered(const ApiMenu& menu) { return !ways_to_watch(menu).empty(); }

void WatchDraws::add_some() {
  note_new_calls();
  const auto is_alive = [this](const Drawn& one) { return one.is_open || can_resume(); };
  const auto alive = static_cast<std::size_t>(std::ranges::count_if(watches_, is_alive));
  if (alive == 0 || (alive < kOpenWatchesMax && draws_.one_in(8))) return open();
  const auto closed = std::ranges::find(watches_, false, &Drawn::is_open);
  if (closed != watches_.end() && can_resume()) return resume(*closed);
  Drawn& watch = watches_[draws_.below(watches_.size())];
  if (can_resume() && draws_.one_in(3)) return pause_for_one_write(watch);
  if (!watch.is_open || draws_.one_in(4)) {
    add(watch, ApiVerb::kNotifications);
  } else {
    catch_up(watch);
  }
  if (watch.is_open && draws_.one_in(can_resume() ? 2 : 6)) {
    add(watch, ApiVerb::kClose);
    watch.is_open = false;
  }
}

void WatchDraws::add_last() {
  note_new_calls();
  for (Drawn& watch : watches_) {
    if (can_resume()) resume(watch);
    while (watch.is_open && !watch.written.empty()) catch_up(watch);
  }
  for (const Drawn& watch : watches_) add(watch, ApiVerb::kNotifications);
}

void WatchDraws::note_new_calls() {
  for (; noted_ < plan_.script.size(); ++noted_) {
    const ScriptEntry& entry = plan_.script[noted_];
    const Invocation& call = entry.invocation;
    const bool restarts =
        menu_.contract.is_in_folder && std::ranges::any_of(entry.faults, [](const auto& fault) {
          return kFaultsOfFolder.contains(fault.kind);
        });
    std::vector<Datum> keys;
    if (entry.is(Verb::kInvoke) && row_of(call.verb).writes) {
      visit_keys(call, [&keys](const Datum& key) { keys.push_back(key); });
    }
    for (Drawn& watch : watches_) {
      // A fault may end a watch, so it is resumed in any case. After a restart a new one is opened.
      const bool ends =
          call.verb == ApiVerb::kReopen || restarts || (!entry.faults.empty() && can_resume());
      watch.is_open = watch.is_open && !ends;
      if (row_of(call.verb).reach == ApiReach::kStore) continue;
      for (const Datum& key : keys) {
        if (!watch.covers(key)) continue;
        std::erase(watch.written, key);
        watch.written.push_back(key);
      }
    }
  }
}

void WatchDraws::open() {
  Drawn watch{draws_.pick(ways_to_watch(menu_)),
              client_label(menu_.contract.is_one_session ? 0 : draws_.below(plan_.clients))};
  watch.opening.arguments = arguments_.arguments_of(watch.opening.verb);
  watch.opening.handle = static_cast<std::uint32_t>(watches_.size() + 1);
  add(watch.client, watch.opening);
  watches_.push_back(std::move(watch));
}

// The first revision that the watch has missed is also the last one of the store.
void WatchDraws::pause_for_one_write(Drawn& watch) {
  const Datum key = arguments_.key();
  if (!watch.covers(key)) return catch_up(watch);
  const auto write = [&](bool deletes) {
    const auto way = std::ranges::find(menu_.methods, deletes ? ApiVerb::kDelete : ApiVerb::kPut,
                                       &Invocation::verb);
    if (way == menu_.methods.end()) return;
    add("A", {way->verb, way->way,
              deletes ? Datum::of_list({key}) : Datum::of_list({key, arguments_.value()})});
    note_new_calls();
  };
  write(false);
  catch_up(watch);
  add(watch, ApiVerb::kClose);
  watch.is_open = false;
  write(draws_.one_in(2));
  resume(watch);
}

// Maintenance may drop the history from which a watch resumes.
void WatchDraws::resume(Drawn& watch) {
  if (std::exchange(watch.is_open, true)) return;
  const auto maintain = std::ranges::find(menu_.methods, ApiVerb::kMaintain, &Invocation::verb);
  if (maintain != menu_.methods.end() && draws_.one_in(watch.written.size() == 1 ? 2 : 6)) {
    add("A", *maintain);
  }
  add(watch, ApiVerb::kResume);
}

void WatchDraws::catch_up(Drawn& watch) {
  if (watch.written.empty()) return add(watch, ApiVerb::kNotifications);
  add(watch, ApiVerb::kCatchUp, {watch.written.back()});
  watch.written.pop_back();
  // Where keys have one order, the others have caught up too.
  const Datum& promised = menu_.contract.watch;
  if (promised.lists("ordered") && promised.lists("complete")) watch.written.clear();
}

void WatchDraws::add(const Drawn& watch, ApiVerb verb, std::vector<Datum> arguments) {
  add(watch.client,
      {verb, {}, Datum::of_list(std::move(arguments)), Datum::of_number(watch.opening.handle)});
}

void WatchDraws::add(const std::string& client, Invocation call) {
  plan_.script.push_back({.verb = Verb::kInvoke, .client = client, .invocation = std::move(call)});
}

}  // namespace causalcheck
