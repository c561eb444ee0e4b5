#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/api_menu.h"
#include "harness/workload/table/argument_draws.h"

namespace causalcheck {

/// The methods of `menu` that delete a whole range of its keys.
[[nodiscard]] std::vector<Invocation> range_deletes_of(const ApiMenu& menu);

/// Writes a tour: a script in which one client calls every method of a family. The calls around
/// each one make its result or effect decidable, which random scripts achieve only by chance.
class TourDraws {
 public:
  /// All four outlive this object. `arguments` has plain keys.
  TourDraws(ShapeDraws& draws, ArgumentDraws& arguments, const ApiMenu& menu, CallScript& script)
      : draws_(draws), arguments_(arguments), menu_(menu), script_(script) {}

  // These nine need put and get.

  /// Calls each method on a key without a value and on one with a value, and reads the key back.
  void add_map();
  /// Writes a key, and reads it in a new process. It has to come before any move of the clock.
  void add_new_process();
  void add_counters();
  void add_namespaces();
  void add_watches();
  /// Writes all keys, and deletes them in one call of that one of `range_deletes_of`.
  void add_range_delete(std::size_t which);
  /// Calls each verb of a transaction or snapshot, and commits nothing.
  void add_handle(const Invocation& opener);
  /// Rolls a transaction back and commits one, or moves a cursor among three `keys`.
  void add_endings_and_moves(const Invocation& opener, const std::vector<Datum>& keys);
  /// Puts `value` to `keys`, or plain values if it is null, and reads them in every further way.
  void add_reads_of(const std::vector<Datum>& keys, const Datum& value);
  /// Whether `method` of the menu reads values, and the survey of limits has not tried it on all
  /// keys.
  [[nodiscard]] bool is_further_read(const Invocation& method) const;

  /// The caller drains the queue afterwards.
  void add_queue();

 private:
  [[nodiscard]] const Invocation* first_way(ApiVerb verb) const;
  /// `held` is the value of `key`, or null.
  [[nodiscard]] std::vector<Datum> arguments_on(ApiVerb verb, const Datum& key, const Datum& held);
  void visit(const Invocation& method, const Datum& key, const Datum& held);
  void use_handle(const Invocation& opener, const Datum& key, const Datum& held);
  void add_call_of_handle(const Invocation& method, const Datum& handle, Datum key, Datum held);
  void add(Invocation call, std::vector<Datum> arguments, Datum on = {});
  void add_if_offered(ApiVerb verb, std::vector<Datum> arguments, Datum on = {});
  [[nodiscard]] Datum last_handle() const { return Datum::of_number(handles_); }

  ShapeDraws& draws_;
  ArgumentDraws& arguments_;
  const ApiMenu& menu_;
  CallScript& script_;
  std::uint32_t handles_ = 0;
};

}  // namespace causalcheck
