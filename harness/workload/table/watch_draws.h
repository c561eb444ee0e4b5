#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/workload/table/api_script.h"
#include "harness/workload/table/argument_draws.h"

namespace causalcheck {

/// Adds the calls of watches to a script whose writes somebody else adds: opening, asking for
/// notifications, closing, and resuming after writes and maintenance.
class WatchDraws {
 public:
  /// All four outlive this object.
  WatchDraws(ShapeDraws& draws, ArgumentDraws& arguments, const ApiMenu& menu, Plan& plan)
      : draws_(draws), arguments_(arguments), menu_(menu), plan_(plan) {}

  /// Whether `menu` has a watch that can be drawn.
  [[nodiscard]] static bool is_offered(const ApiMenu& menu);

  /// A few calls. The first time, it opens a watch.
  void add_some();
  /// Lets every watch catch up.
  void add_last();

 private:
  struct Drawn {
    Invocation opening{};
    std::string client{};
    bool is_open = true;
    std::vector<Datum> written{};  // keys that it has not caught up with, the latest last
    [[nodiscard]] bool covers(const Datum& key) const;
  };

  void note_new_calls();
  void open();
  void pause_for_one_write(Drawn& watch);
  void resume(Drawn& watch);
  void catch_up(Drawn& watch);
  void add(const Drawn& watch, ApiVerb verb, std::vector<Datum> arguments = {});
  void add(const std::string& client, Invocation call);
  [[nodiscard]] bool can_resume() const { return menu_.contract.watch.lists("resumable"); }

  ShapeDraws& draws_;
  ArgumentDraws& arguments_;
  const ApiMenu& menu_;
  Plan& plan_;
  std::vector<Drawn> watches_{};
  std::size_t noted_ = 0;  // entries of the script
};

}  // namespace causalcheck
