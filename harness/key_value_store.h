#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "checker/declaration.h"
#include "harness/backend.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The keys of a store as its users know them: a put replaces what was there, a remove leaves
/// nothing. What one client calls, or all of them.
///
/// Keys are short ASCII paths ("<run>/<topic>"). Values are opaque bytes, the empty one too. Calls
/// come from many fibers or threads of one run. No call retries silently. `runtime` is for stores
/// that wait, or that let others go on between their own steps; `deadline` is a Time of it.
///
/// A store that numbers its versions tells the number: in Ack::slot what a put or remove became, in
/// Entry::slot what a get found. See `revisions`.
class KeyValues {
 public:
  KeyValues() = default;
  KeyValues(const KeyValues&) = delete;
  KeyValues& operator=(const KeyValues&) = delete;
  virtual ~KeyValues() = default;

  /// Puts `value` under `key`, in place of what was there.
  /// Errors: kRejected, kUnavailable (it did not happen); all others (it may have).
  [[nodiscard]] virtual Result<Ack> put(std::string_view key, std::string_view value,
                                        Runtime& runtime, Time deadline) = 0;

  /// What is under `key`, as Entry::payload; nullopt when there is nothing. Errors: any.
  [[nodiscard]] virtual Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime,
                                                         Time deadline) = 0;

  /// Removes `key`. That there was none is no error. Errors: as of put.
  [[nodiscard]] virtual Result<Ack> remove(std::string_view key, Runtime& runtime,
                                           Time deadline) = 0;

  /// What the numbers of versions are worth. kNone: the store tells none. kForEver: each put and
  /// remove of a key gets a larger one. kUntilDeleted: they start over once the key was removed,
  /// and a remove need not tell any. With them much more can be found. Constant.
  [[nodiscard]] virtual Revisions revisions() const { return Revisions::kNone; }
};

/// A key-value store: the smaller interface. `KeyValueBackend`
/// (harness/store/key_value/key_value_backend.h) turns any of them into a Backend.
class KeyValueStore : public KeyValues {
 public:
  /// Removes what this object put under keys that begin with `prefix`, the run before; no call is
  /// open. Where runs are to repeat exactly, revisions begin anew. Errors: any.
  [[nodiscard]] virtual Result<void> forget(std::string_view prefix) = 0;

  /// How long after its acknowledgement a put may still be missing from `get`: what is not there by
  /// then is lost. Constant. Readers who miss it before are judged all the same.
  [[nodiscard]] virtual Time lag_max() const { return {}; }
};

/// Optional power of KeyValues: compare-and-set.
class ComparesAndSets {
 public:
  virtual ~ComparesAndSets() = default;
  /// Puts `value` under `key`, or removes the key when `value` is null, on condition that it still
  /// holds `expected`: what a call of this store showed there, null for nothing. Of racing calls
  /// that expect the same, one succeeds. Values of a run differ, so that comparing those will do.
  /// Errors: kRejected when it holds something else; all others as of KeyValues::put.
  [[nodiscard]] virtual Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                                                    const std::string_view* value, Runtime& runtime,
                                                    Time deadline) = 0;
};

/// Optional power of KeyValues: several keys in one request.
class GetsMany {
 public:
  virtual ~GetsMany() = default;
  /// What is under each of `keys`, in their order. Errors: any.
  [[nodiscard]] virtual Result<std::vector<std::optional<Entry>>> get_all(
      const std::vector<std::string_view>& keys, Runtime& runtime, Time deadline) = 0;
};

}  // namespace causalcheck
