#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/api_menu.h"
#include "harness/workload/table/argument_draws.h"

// A transaction or snapshot is a table too, and gets the verbs that it lists.

namespace causalcheck {

[[nodiscard]] constexpr bool opens_table(ApiVerb verb) {
  return verb == ApiVerb::kBegin || verb == ApiVerb::kSnapshot;
}

/// The methods that the table which `opener` returns may list. A verb that the list `ways` does
/// not name stands for its first way.
[[nodiscard]] std::vector<Invocation> possible_methods_of(const Invocation& opener,
                                                          const ApiMenu& menu,
                                                          const std::vector<Invocation>& ways = {});
/// Those that it does list, as far as the survey knows, and that the model can check there.
[[nodiscard]] std::vector<Invocation> methods_of_handle(const Invocation& opener,
                                                        const ApiMenu& menu);

/// Such as "begin", or "begin/cursor" for a cursor of a transaction.
[[nodiscard]] std::string handle_path(const std::string& of_parent, const Invocation& opener);

/// Gives each commit, rollback and cursor move of `script` one of its ways. `choose` gets their
/// number, and returns a place among them.
void choose_ways_of_handles(const ApiMenu& menu, CallScript& script,
                            const std::function<std::size_t(std::size_t)>& choose);

/// Appends random calls of one handle to a script. They keep to model::TransactionRule.
class HandleDraws {
 public:
  /// `opener` is the entry that makes the handle. `handles` counts those of the script. The other
  /// arguments outlive this object.
  HandleDraws(const ScriptEntry& opener, const ApiMenu& menu, ShapeDraws& draws,
              ArgumentDraws& arguments, CallScript& script, std::uint32_t& handles);

  /// Leaves out the verbs that read or delete all keys at once.
  void keep_to_windows();
  /// Adds about so many calls. A cursor among them stays open for the rest, and is then closed.
  void add_calls(std::uint32_t count);
  /// Adds the steps of a transaction, and its commit or rollback.
  void add_transaction();

 private:
  void add(Invocation call);
  void add_step();
  void add_move(const Invocation& cursor);
  void add_read_of_store();

  const Invocation opener_;
  const std::string client_;
  const Datum handle_ = Datum::of_number(opener_.handle);
  const ApiMenu& menu_;
  ShapeDraws& draws_;
  ArgumentDraws& arguments_;
  CallScript& script_;
  std::uint32_t& handles_;
  const std::vector<Invocation> methods_ = methods_of_handle(opener_, menu_);
  std::vector<std::size_t> lots_{};    // places in `methods_`
  std::vector<Invocation> cursors_{};  // that this object has opened
  bool needs_seek_ = false;
};

}  // namespace causalcheck
