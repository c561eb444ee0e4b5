#include "checker/model/unsynced.h"

#include <algorithm>
#include <map>

#include "checker/model/call_errors.h"
#include "checker/model/models.h"

namespace causalcheck::model {
namespace {

std::vector<LossWindow> loss_windows(const History& history, const Contract& contract) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const std::vector<bool> overlapped = overlapped_calls(history);
  std::vector<LossWindow> losses;
  Position first_error = kNever;
  for (const FaultWindow& fault : history.faults) {
    if (fault.kind == "io-error") first_error = std::min(first_error, fault.start);
    if (!restarts_store(fault)) continue;
    bool is_exact = contract.is_in_folder && (fault.kind == "crash" || fault.kind == "power-loss");
    for (std::size_t i = 0; i < calls.size() && calls[i].start < fault.end; ++i) {
      is_exact = is_exact && !(overlapped[i] && end_of(calls[i]) > fault.start);
    }
    losses.push_back({fault.start, fault.end, is_exact, is_exact && fault.kind == "power-loss",
                      fault.kind == "crash"});
  }
  for (const ApiCall& call : calls) {
    if (call.reply.status >= ApiReply::Status::kRejected && end_of(call) > first_error) {
      losses.push_back({call.start, end_of(call)});
    }
  }
  std::ranges::sort(losses, {}, &LossWindow::start);
  return losses;
}

/// `sync` is the next one that may cover `write`, or null.
bool is_at_risk(const ApiCall& write, const ApiCall* sync, const LossWindow& loss) {
  if (loss.end < write.start) return false;
  if (sync == nullptr || sync->start < end_of(write)) return true;
  return loss.start < (loss.follows_call ? sync->start : sync->end);
}

/// Whether `call` is atomic, and has certainly changed the key.
bool is_changed_by(std::uint32_t call, const std::vector<Version>& versions) {
  bool is_written = false;
  for (const Version& own : versions) {
    if (own.call != call) continue;
    if (!own.is_of_atomic_call) return false;
    is_written = true;
  }
  return is_written;
}

void narrow_to_outcome(std::uint32_t call, bool has_survived, Space& space) {
  const auto is_ruled_out = [&](const Version& v) {
    return has_survived ? v.call < call : v.call == call;
  };
  for (auto& [key, cell] : space) {
    if (cell.versions.size() < 2 || cell.is_unsettled || cell.has_pending()) continue;
    if (is_changed_by(call, cell.versions) && !std::ranges::all_of(cell.versions, is_ruled_out)) {
      std::erase_if(cell.versions, is_ruled_out);
    }
  }
}

/// Calls `visit(index, is_undone_by)` for each write, from the last to the first.
template <class Visit>
void for_each_write(const History& history, const Contract& contract, const Visit& visit) {
  const std::vector<ApiCall>& calls = history.api_calls;
  std::map<std::uint32_t, const ApiCall*> next_sync;  // by session
  const ApiCall* next_close = nullptr;
  for (std::size_t i = calls.size(); i-- > 0;) {
    const ApiCall& call = calls[i];
    const ApiVerb verb = call.invocation.verb;
    // A client whose call fails gets a new connection.
    const bool reconnects =
        !contract.is_one_session && (verb == ApiVerb::kReconnect || call.reply.is_unknown());
    if (verb == ApiVerb::kReopen || reconnects) next_sync.clear();
    const ApiCall*& sync = next_sync[contract.is_one_session ? 0 : call.client];
    if (verb == ApiVerb::kSync && call.reply.is_ok()) sync = &call;
    if (verb == ApiVerb::kReopen && call.reply.is_ok() && contract.saves_at_close)
      next_close = &call;
    const bool is_step = call.invocation.on.is_number() && row_of(verb).is_on_map();
    if (!row_of(verb).writes || is_step) continue;
    visit(i, [&](const LossWindow& loss) {
      return is_at_risk(call, sync == nullptr && loss.is_kill ? next_close : sync, loss);
    });
  }
}

/// When a write without a response may vanish again: at any restart or reopening.
void add_losses_of_unanswered(const History& history, const Contract& contract,
                              std::vector<PossibleLoss>& losses) {
  const std::vector<ApiCall>& calls = history.api_calls;
  const Position fixed_from = reads_fix_writes_from(history, contract);
  const auto add = [&](Position start, Position end) {
    PossibleLoss& loss = losses.emplace_back(start, end);
    for (std::size_t i = 0; i < calls.size() && calls[i].start < fixed_from; ++i) {
      if (calls[i].reply.is_unknown() && row_of(calls[i].invocation.verb).writes &&
          end_of(calls[i]) < end)
        loss.calls.push_back(i);
    }
  };
  for (const FaultWindow& fault : history.faults) {
    if (restarts_store(fault) || harms_disk(fault)) add(fault.start, fault.end);
  }
  for (const ApiCall& call : calls) {
    if (call.invocation.verb == ApiVerb::kReopen) add(call.start, end_of(call));
  }
}

}  // namespace

UnsyncedCalls unsynced_calls(const History& history, const Contract& contract) {
  if (!contract.needs_sync || history.faults.empty()) return {};
  UnsyncedCalls found{loss_windows(history, contract), std::vector<bool>(history.api_calls.size())};
  for_each_write(history, contract, [&](std::size_t i, const auto& is_undone_by) {
    found.undoable[i] = std::ranges::any_of(found.losses, is_undone_by);
  });
  return found;
}

std::vector<PossibleLoss> possible_losses(const History& history, const Contract& contract) {
  std::vector<PossibleLoss> losses;
  if (history.faults.empty()) return losses;
  const std::vector<LossWindow> windows =
      contract.needs_sync ? loss_windows(history, contract) : std::vector<LossWindow>();
  for (const LossWindow& window : windows) losses.push_back({window.start, window.end});
  for_each_write(history, contract, [&](std::size_t i, const auto& is_undone_by) {
    for (std::size_t k = 0; k < windows.size(); ++k) {
      if (is_undone_by(windows[k])) losses[k].calls.insert(losses[k].calls.begin(), i);
      if (windows[k].is_final && end_of(history.api_calls[i]) < windows[k].start) break;
    }
  });
  add_losses_of_unanswered(history, contract, losses);
  std::erase_if(losses, [](const PossibleLoss& loss) { return loss.calls.empty(); });
  std::ranges::stable_sort(losses, {}, &PossibleLoss::start);
  return losses;
}

std::optional<History> before_first_loss(const History& history, const Contract& contract) {
  const UnsyncedCalls unsynced = unsynced_calls(history, contract);
  if (unsynced.losses.empty()) return std::nullopt;
  const std::vector<ApiCall>& calls = history.api_calls;
  std::size_t first = 0;
  while (first < calls.size() && !(unsynced.may_undo(first) && calls[first].reply.is_ok())) ++first;
  if (first == calls.size()) return std::nullopt;
  const Position lost = std::ranges::find_if(unsynced.losses, [&](const LossWindow& loss) {
                          return loss.end >= calls[first].start;
                        })->start;
  std::size_t count = 1;  // no call is open after so many
  Position until = 0;
  for (std::size_t i = 0; i < calls.size() && end_of(calls[i]) < lost; ++i) {
    until = std::max(until, calls[i].end);
    if (i + 1 == calls.size() || calls[i + 1].start > until) count = i + 1;
  }
  History before = history;
  before.api_calls.resize(count);
  return before;
}

void add_missing_versions(const std::vector<Version>& versions, std::vector<Version>& to) {
  for (const Version& version : versions) {
    if (!std::ranges::contains(to, version)) to.insert(to.begin(), version);
  }
}

void undo_unsynced(MapState& state) {
  for (const auto& [place, versions] : state.unsynced) {
    add_missing_versions(versions, state.spaces[place.first][place.second].versions);
  }
  std::erase_if(state.spaces, [](const auto& space) { return space.first.is_number(); });
  state.cursors.clear();
}

void narrow_atomic_calls(const std::vector<Version>& before, const std::vector<Version>& after,
                         Space& space) {
  const std::uint32_t oldest = std::ranges::min_element(after, {}, &Version::call)->call;
  const std::uint32_t newest = std::ranges::max_element(after, {}, &Version::call)->call;
  for (const Version& version : before) {
    const bool has_survived = oldest == version.call && newest == version.call;
    if ((has_survived || newest < version.call) && is_changed_by(version.call, before)) {
      narrow_to_outcome(version.call, has_survived, space);
    }
  }
}

}  // namespace causalcheck::model
