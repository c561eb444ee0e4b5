#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "harness/support/result.h"
#include "harness/workload/table/store_access.h"

// Finds the data in a store that no call of this run has written, and keeps it out of results.

namespace causalcheck {

/// The key with which a probe compares two stores whose keys are numbers.
inline constexpr double kProbeNumber = 914'237'061;

/// Makes calls exactly as given; otherwise as OffersApi::make_calls.
using SendCalls = std::function<Result<std::size_t>(std::span<ApiCall>)>;

/// Makes `invocations` one after another. Errors: those of `send`, or of a call that failed.
[[nodiscard]] Result<std::vector<ApiCall>> send_all(const std::vector<Invocation>& invocations,
                                                    const SendCalls& send,
                                                    std::uint32_t client = 0);

/// What a new store has shown.
struct ForeignData {
  std::string sign{};       // that it is not empty, without quoting its data; empty if none
  bool is_certain = false;  // false if only a count shows it, and a listing contradicts that
  bool is_large = false;
  bool covers_keys = false;   // a count or a listing of all keys has returned
  bool covers_queue = false;  // its length has
  /// It shows more than the one key that a library's probe leaves in a store without a delete.
  bool exceeds_probe_key = false;
  /// Its queue has a message, or it lists a key that no probe of CausalCheck can have written.
  bool exceeds_all_probes = false;
};

/// The namespaces that runs use, and null for the store itself.
[[nodiscard]] std::vector<Datum> spaces_of_runs(const TableOffer& offer);

/// Reads the counts and listings of a new store, in each of `spaces`. Where it has no listing, it
/// gets `keys`. Errors: as of `send_all`.
[[nodiscard]] Result<ForeignData> look_for_data(const StoreAccess& store,
                                                const std::vector<Datum>& spaces,
                                                const std::vector<Datum>& keys,
                                                const SendCalls& send);

/// Puts a *mark*: a new key, which had no value. A later store that shows it shares its data with
/// this one. The key follows from `name`. Returns it, or null if the store has taken none.
/// Errors: as of `send_all`.
[[nodiscard]] Result<Datum> leave_mark(const std::string& name, const StoreAccess& store,
                                       const SendCalls& send);
/// Whether the store shows `mark`, which is then removed. Errors: also if the read is refused.
[[nodiscard]] Result<bool> take_mark(const Datum& mark, const StoreAccess& store,
                                     const SendCalls& send);

/// How long a prefix may be that leaves room for the keys of runs.
enum class PrefixRoom : std::uint8_t { kLong, kShort, kNone };
/// Finds that out by puts, and removes their keys. A store that refuses all of them gets kLong,
/// since its failure is then not ours. Errors: as of `send_all`.
[[nodiscard]] Result<PrefixRoom> find_prefix_room(const std::string& long_prefix,
                                                  const std::string& short_prefix,
                                                  const StoreAccess& store, const SendCalls& send);

/// Takes the rows without `prefix` out of the result of `call`. True if there were any. If the rest
/// cannot be checked, the call becomes skipped.
bool drop_foreign_rows(ApiCall& call, const std::string& prefix);

}  // namespace causalcheck
