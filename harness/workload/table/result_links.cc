#include "harness/workload/table/result_links.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace result_links {
namespace {

constexpr std::uint32_t kGeneratedSizeMax = 100;
constexpr std::uint32_t kGeneratorSeedMax = 999'999;
constexpr std::size_t kRecentResults = 4;

class Linker {
 public:
  Linker(const ApiMenu& menu, ShapeDraws& draws, const CallScript& drawn)
      : menu_(menu), draws_(draws) {
    for (const ScriptEntry& entry : drawn) handles_ = std::max(handles_, entry.invocation.handle);
  }

  /// `entries` overlap each other, or are one entry.
  void add_group(std::span<ScriptEntry> entries) {
    std::vector<ScriptEntry*> kept;
    for (ScriptEntry& entry : entries) {
      if (link(entry.invocation) || !entry.faults.empty() || entry.hold) kept.push_back(&entry);
    }
    const std::size_t group = script_.size();
    for (ScriptEntry* const entry : kept) {
      const Invocation& call = entry->invocation;
      if (call.verb == ApiVerb::kOperation)
        makers_[call.method()].push_back({script_.size(), group});
      if (commits_records(call.verb))
        commits_[call.arguments.at(0)].push_back({script_.size(), group});
      // The offset of a record that a crash has undone may point into another record.
      const auto may_undo = [](const ScriptFault& fault) { return stands_alone(fault.kind); };
      if (menu_.contract.needs_sync && std::ranges::any_of(entry->faults, may_undo))
        commits_.clear();
      script_.push_back(std::move(*entry));
    }
  }

  [[nodiscard]] CallScript take() && { return std::move(script_); }

 private:
  struct Maker {
    std::size_t entry = 0;
    std::size_t group = 0;  // the first entry that it overlaps
  };

  bool link(Invocation& call) {
    if (!call.uses_results()) return true;
    std::vector<Datum> arguments = call.arguments.items();
    for (std::size_t place = 0; place < arguments.size(); ++place) {
      if (handle_behind(arguments[place]) != 0U) continue;
      const std::optional<Maker> maker =
          call.verb == ApiVerb::kOperation ? maker_of_argument(call, place) : maker_of_offset(call);
      if (!maker) return false;
      std::uint32_t& handle = script_[maker->entry].invocation.handle;
      if (handle == 0) handle = ++handles_;
      arguments[place] = result_of_handle(handle);
    }
    call.arguments = Datum::of_list(std::move(arguments));
    return true;
  }

  std::optional<Maker> pick(const std::vector<Maker>& all, bool is_recent) {
    if (all.empty()) return std::nullopt;
    return all[all.size() - 1 -
               draws_.below(is_recent ? std::min(all.size(), kRecentResults) : all.size())];
  }

  std::optional<Maker> maker_of_argument(const Invocation& call, std::size_t place) {
    const Datum& operation = menu_.offer.operations[call.way].at(place)["result_of"];
    if (operation.is_text()) {
      return pick(makers_[Invocation{ApiVerb::kOperation, operation.text()}.method()],
                  draws_.one_in(2));
    }
    Invocation generate{ApiVerb::kGenerate, std::to_string(place) + '.' + call.way};
    std::vector<Maker>& earlier = makers_[generate.method()];
    if (!earlier.empty() && draws_.one_in(4)) return pick(earlier, false);
    const Datum seed = Datum::of_number(draws_.between(0, kGeneratorSeedMax));
    const std::uint32_t size_max = draws_.one_of<3>({4, 20, kGeneratedSizeMax});
    generate.arguments = Datum::of_list({seed, Datum::of_number(draws_.between(0, size_max))});
    script_.push_back({.verb = Verb::kInvoke, .invocation = std::move(generate)});
    return earlier.emplace_back(script_.size() - 1);
  }

  // Commits that overlap have no known order, so a cut takes all of them out of use.
  std::optional<Maker> maker_of_offset(const Invocation& call) {
    std::vector<Maker>& live = commits_[call.arguments.at(0)];
    const bool cuts_end = call.verb == ApiVerb::kTruncate;
    const std::optional<Maker> maker =
        pick(live, call.verb == ApiVerb::kCommitOffset ||
                       (cuts_end ? !draws_.one_in(4) : draws_.one_in(3)));
    if (!maker || (!cuts_end && call.verb != ApiVerb::kTrim)) return maker;
    std::erase_if(live, [&](const Maker& one) {
      return cuts_end ? one.group >= maker->group
                      : one.group <= maker->group && one.entry != maker->entry;
    });
    return maker;
  }

  const ApiMenu& menu_;
  ShapeDraws& draws_;
  CallScript script_{};
  std::uint32_t handles_ = 0;
  std::map<std::string, std::vector<Maker>> makers_{};  // by method
  std::map<Datum, std::vector<Maker>> commits_{};       // by topic, whose records are surely there
};

}  // namespace
}  // namespace result_links

bool is_result_kind(const Datum& kind) {
  return kind == "generated" || kind["result_of"].is_text();
}

void link_results(const ApiMenu& menu, ShapeDraws& draws, CallScript& script) {
  if (std::ranges::none_of(script, &Invocation::uses_results, &ScriptEntry::invocation)) return;
  result_links::Linker linker(menu, draws, script);
  for (auto first = script.begin(), last = first; first != script.end(); first = last) {
    Position open_until = first->end;
    for (++last; last != script.end() && last->start != 0 && last->start < open_until; ++last)
      open_until = std::max(open_until, last->end);
    linker.add_group({first, last});
  }
  script = std::move(linker).take();
}

}  // namespace causalcheck
