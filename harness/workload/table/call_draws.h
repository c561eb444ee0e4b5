#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"
#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/fault_draws.h"
#include "harness/workload/table/method_draws.h"
#include "harness/workload/table/watch_draws.h"

namespace causalcheck {

[[nodiscard]] bool menu_has(const ApiMenu& menu, ApiVerb verb);
/// The menu has `verb`.
[[nodiscard]] const Invocation& first_way_of(const ApiMenu& menu, ApiVerb verb);
/// The verb that deletes one key: delete, unless the menu has only remove or take.
[[nodiscard]] ApiVerb deleting_verb(const ApiMenu& menu);
/// Appends a call of each way of the store's own check.
void add_invariants(const ApiMenu& menu, CallScript& script);
/// These keys begin like a namespace, and have no separator that could put them inside one.
[[nodiscard]] const std::vector<Datum>& keys_beside_namespaces();

/// How the calls of a run are arranged. Each kind of run sets this before it adds calls.
struct RunLayout {
  std::size_t length = 0;  // of one CallDraws::add_calls
  bool overlaps = false;
  bool has_several_clients = false;    // also where no calls overlap
  std::vector<Datum> spaces{Datum()};  // the namespaces; null is the store itself
};

/// Appends random calls of the chosen methods to a script, and tracks the handles that they open.
class CallDraws {
 public:
  /// All arguments outlive this object.
  CallDraws(ShapeDraws& draws, ArgumentDraws& arguments, FaultDraws& faults, MethodDraws& methods,
            const ApiMenu& menu, const RunLayout& layout, Plan& plan)
      : draws_(draws),
        arguments_(arguments),
        faults_(faults),
        methods_(methods),
        menu_(menu),
        layout_(layout),
        plan_(plan) {}

  /// Adds the layout's number of calls, with races and faults. Half of them go to `watches`, if
  /// any.
  void add_calls(WatchDraws* watches = nullptr);
  /// Each client starts its next transaction when the last one should have returned, by the number
  /// of its steps. So a long one spans several short ones that follow each other.
  void add_busy_clients(std::size_t entries_max);
  /// Adds a call of a random method or on an open handle.
  void add_next_call(const std::string& client);
  /// Adds a call of `method` with random arguments.
  void add_drawn_call(const Invocation& method, const std::string& client);
  /// Adds a call of `method` without arguments. The result is valid until the next call is added.
  Invocation& add_call(const Invocation& method, const std::string& client);
  /// Adds a call of each method that writes a map, and a read of its key.
  void add_each_write();
  /// Adds a get of each key in each namespace, or of a sample of many keys.
  void read_all_keys(const std::string& client);
  /// Makes the run's values suit `increment` if it `may_count`, and otherwise `append`.
  void use_counters_or_texts(bool may_count);
  /// Waits for a few milliseconds of real time, or for a duration of the contract's dictionary.
  void add_pause();
  [[nodiscard]] std::uint32_t runs_per_pause() const;
  /// Waits until a queue has redelivered what was not acknowledged.
  void add_redelivery_wait();
  /// Takes a message from the queue, and gives it back.
  void add_nacked_delivery();
  /// A new process has the real clock again, so a run with restarts moves the clock only after the
  /// last one. Ends the faults of such a run and waits. False for any other run.
  [[nodiscard]] bool add_wait_after_restarts();

 private:
  struct Handle {
    std::uint32_t number = 0;
    ApiVerb verb = ApiVerb::kSnapshot;
    std::string client{};
    std::size_t entry = 0;  // that opens it
  };

  void put_into_namespace(Invocation& call);
  [[nodiscard]] bool restarts_reset_clock() const;
  void add_wait();
  void end_handle(std::size_t place, const Invocation& method);
  void use_handle();
  void add_race();

  ShapeDraws& draws_;
  ArgumentDraws& arguments_;
  FaultDraws& faults_;
  MethodDraws& methods_;
  const ApiMenu& menu_;
  const RunLayout& layout_;
  Plan& plan_;
  bool has_waited_ = false;
  std::vector<Handle> handles_{};  // that are open
  std::uint32_t handles_made_ = 0;
  std::size_t messages_ = 0;
  Position position_ = 0;
};

}  // namespace causalcheck
