#include "harness/sync/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <utility>

#include "checker/history.h"
#include "checker/visible.h"
#include "harness/sync/write_maker.h"
#include "harness/workload/plan/choices.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck::documents {
namespace {

constexpr std::uint32_t kIndexes = 840;  // wraps evenly around every short list
constexpr std::size_t kStringKeys = 4;   // k0 to k3; the first containers get the keys after them
constexpr std::size_t kTransactionEditsMax = 10;
constexpr std::size_t kStreakMax = 6;
constexpr std::size_t kRecentContainers = 8;

/// A container of a nested document, and the replicas that have probably received it.
struct PlannedContainer {
  Path path{};
  Shape shape = Shape::kMap;
  std::set<std::size_t> known_to{};
};

/// Draws steps. Each run has habits of its own: how many keys there are to quarrel over, how often
/// replicas sync, who stays offline, and which edits they make.
class StepSource {
 public:
  StepSource(const PlanOptions& options, const Abilities& can, Shape shape, std::uint64_t seed)
      : options_(options),
        can_(can),
        shape_(shape),
        choices_(seed),
        transaction_choices_(~seed),
        overlap_choices_(split_mix(seed)),
        spare_(kStepsMax - std::min(kStepsMax, options.steps)) {
    keys_ = 1 + below(kStringKeys);
    syncs_permille_ = 150 + 100 * choices_.next(3);
    moves_ = can.moves && shape == Shape::kList && choices_.chance(600);
    offline_ = below(2 * options.replicas);
    transactions_permille_ = std::min(900U, 450 * transaction_choices_.next(4));
    overlaps_permille_ = can.overlaps ? 200 * overlap_choices_.next(4) : 0;
    Choices left_out(split_mix(~seed));
    deletes_ = !left_out.chance(200) && can.deletes;
    astral_ = !left_out.chance(300);
    if (shape == Shape::kNested) plan_shared_containers();
    if (shape == Shape::kCustom) plan_custom_edits();
  }

  /// The edits that precede the write `last`, mostly in its transaction. They have choices of their
  /// own, so that an engine without transactions, which leaves them out, still gets a whole run.
  std::vector<Step> edits_before(const Step& last) {
    std::vector<Step> edits;
    if (!is_write(last.act) || last.refused || last.during || !opening_.empty()) return edits;
    if (last.act == Act::kEdit) return streak_of(last.replica);
    std::swap(choices_, transaction_choices_);
    std::size_t count =
        choices_.chance(transactions_permille_) ? 1 + below(kTransactionEditsMax - 1) : 0;
    for (; count > 0 && spare_ > 0; --count) {
      --spare_;
      const bool goes_on = !edits.empty() && has_cursor(edits.back()) && choices_.chance(750);
      Step edit = goes_on ? edit_beside(edits.back()) : write(last.replica);
      // A small index seldom wraps, so that the next edit really lands beside it.
      if (!goes_on && has_cursor(edit)) {
        (edit.act == Act::kInsert ? edit.at : edit.which) %= std::size_t{4} << below(3);
      }
      edit.refused = false;
      edit.more = true;
      edits.push_back(std::move(edit));
    }
    std::swap(choices_, transaction_choices_);
    return edits;
  }

  /// The writes that are made during `sync`. They have choices of their own, too.
  std::vector<Step> writes_during(const Step& sync) {
    std::vector<Step> writes;
    if (sync.act != Act::kSync || sync.partly || !opening_.empty()) return writes;
    std::swap(choices_, overlap_choices_);
    // The end of the sync is one more event.
    std::size_t count = choices_.chance(overlaps_permille_) ? 1 + below(3) : 0;
    for (; count > 0 && spare_ > 1; --count) {
      spare_ -= 2;
      writes.push_back(sync.peer ? write_between_peers(sync) : write_beside_server(sync.replica));
      writes.back().refused = false;
    }
    std::swap(choices_, overlap_choices_);
    return writes;
  }

  /// The checks after the final sync, when every replica has all conflicts.
  std::vector<Step> ending() {
    std::vector<Step> steps;
    if (can_.stores) steps.push_back({.act = Act::kRestart, .replica = below(options_.replicas)});
    for (const Act act : {Act::kResend, Act::kReplace}) {
      Step& step = steps.emplace_back(Step{.act = act, .replica = below(options_.replicas)});
      if (!can_.has_server) step.peer = other_than(step.replica);
      step.via = static_cast<Route>(below(kNames<Route>.size()));
    }
    return steps;
  }

  Step after(const Step& last) {
    if (last.act == Act::kSync && !last.partly) share_containers(last);
    if (!opening_.empty()) {
      Step step = std::move(opening_.front());
      opening_.pop_front();
      return step;
    }
    if (is_write(last.act)) unsaved_.insert(last.replica);
    if (last.act == Act::kFlush || reopens(last.act)) unsaved_.erase(last.replica);
    // The moment at which "stored" is most often not true yet.
    if (last.act == Act::kFlush && strikes(Fault::kCrash, 400)) {
      return reopening(Act::kCrash, last.replica);
    }
    // Others have what its author forgets; and the first write with ids and clocks as loaded.
    if (last.act == Act::kSync && unsaved_.contains(last.replica) && strikes(Fault::kCrash, 200)) {
      return reopening(Act::kCrash, last.replica);
    }
    if (reopens(last.act) && last.during) return while_loading(last.replica);
    if (reopens(last.act) && choices_.chance(600)) return write(last.replica);
    if (choices_.chance(60)) offline_ = below(2 * options_.replicas);
    const std::size_t replica = choices_.chance(350) ? last.replica : below(options_.replicas);
    if (replica != offline_ && choices_.chance(syncs_permille_)) return sync(replica);
    if (can_.stores) {
      if (choices_.chance(100)) return {.act = Act::kFlush, .replica = replica};
      if (choices_.chance(50)) return reopening(Act::kRestart, replica);
      if (strikes(Fault::kCrash, 15)) return reopening(Act::kCrash, replica);
    }
    if (choices_.chance(30)) return {.act = Act::kWait, .ms = kDayMs << choices_.next(7)};
    return write(replica);
  }

 private:
  std::size_t below(std::size_t count) { return choices_.next(static_cast<std::uint32_t>(count)); }

  bool strikes(Fault fault, std::uint32_t permille) {
    return options_.faults.contains(fault) && choices_.chance(permille);
  }

  Step reopening(Act act, std::size_t replica) {
    Step step{.act = act, .replica = replica};
    if (strikes(Fault::kClockBack, 600)) step.ms = can_.clock_bound_ms >> choices_.next(3);
    if (can_.loads_later && choices_.chance(600)) step.during = 0;
    return step;
  }

  Step while_loading(std::size_t replica) {
    if (!can_write_unloaded(shape_) || choices_.chance(600)) return sync(replica);
    Step step = write_beside_server(replica);
    if (step.act == Act::kPut) step.which = kStringKeys + new_elements_++;
    step.during = 0;
    return step;
  }

  std::size_t other_than(std::size_t replica) {
    return (replica + 1 + below(options_.replicas - 1)) % options_.replicas;
  }

  Step sync(std::size_t replica) {
    Step step{.act = Act::kSync, .replica = replica};
    if (!can_.has_server) {
      step.peer = other_than(replica);
      if (step.peer == offline_) return write(replica);
    }
    if (strikes(Fault::kPartialSync, 450)) step.partly = choices_.next(1'000'000);
    return step;
  }

  Step write_between_peers(const Step& sync) {
    Step step = write(choices_.chance(500) ? sync.replica : sync.peer.value());
    step.during = choices_.next(4);
    return step;
  }

  /// The view may change at any moment, so this write has to make sense in every view.
  Step write_beside_server(std::size_t replica) {
    constexpr std::array kWaitsMs{0U, 0U, 1U, 2U, 4U, 8U, 16U, 32U};
    Step step{.act = adding_to(shape_), .replica = replica};
    if (step.act == Act::kEdit) step = custom_edit(replica);
    if (step.act == Act::kPut) step.which = below(keys_);
    if (step.act == Act::kAdd) step.which = kStringKeys + new_elements_++;
    if (step.act == Act::kIncrement) step.by = 1 + choices_.next(9);
    step.during = kWaitsMs.at(below(kWaitsMs.size()));
    return step;
  }

  /// Leaves some edits out, so that one defect does not end every run. With a single editor nothing
  /// is concurrent. Edits that pick the first of everything meet in one place.
  void plan_custom_edits() {
    while (edits_.empty()) {
      for (const std::string& name : can_.edits) edits_.insert(edits_.end(), below(4), name);
    }
    has_one_editor_ = choices_.chance(333);
    first_picks_permille_ = 300 * choices_.next(4);
  }

  Step custom_edit(std::size_t replica) {
    return {.act = Act::kEdit,
            .replica = has_one_editor_ ? 0 : replica,
            .which = choices_.chance(first_picks_permille_) ? 0 : below(1'000'000),
            .edit = edits_[below(edits_.size())]};
  }

  /// Edits such as undo need several others just before them, at the same replica.
  std::vector<Step> streak_of(std::size_t replica) {
    std::vector<Step> edits;
    for (std::size_t count = below(kStreakMax); count > 0 && spare_ > 0; --count, --spare_)
      edits.push_back(custom_edit(replica));
    return edits;
  }

  /// Opens the run with containers that all receive, so that they edit the same ones.
  void plan_shared_containers() {
    containers_.push_back({{}, Shape::kMap});
    for (std::size_t replica = 0; replica < options_.replicas; ++replica) {
      containers_.front().known_to.insert(replica);
    }
    const std::size_t count = 2 + below(2);
    for (std::size_t made = 0; made < count; ++made) {
      Step step{.act = Act::kPut, .which = kStringKeys + made, .makes = nested_shape()};
      remember_container(step);
      opening_.push_back(std::move(step));
    }
    for (std::size_t replica = can_.has_server ? 0 : 1; replica < options_.replicas; ++replica) {
      opening_.push_back({.act = Act::kSync, .replica = replica});
      if (!can_.has_server) opening_.back().peer = 0;
    }
  }

  Shape nested_shape() {
    return *std::next(can_.nests.begin(), static_cast<std::ptrdiff_t>(below(can_.nests.size())));
  }

  void remember_container(const Step& step) {
    Path path = step.path;
    path.push_back(step.act == Act::kPut ? key_put_by(step) : std::to_string(containers_.size()));
    containers_.push_back({std::move(path), *step.makes, {step.replica}});
  }

  void share_containers(const Step& sync) {
    const std::size_t peer = sync.peer.value_or(options_.replicas);
    for (PlannedContainer& container : containers_) {
      std::set<std::size_t>& known_to = container.known_to;
      if (known_to.contains(sync.replica) || known_to.contains(peer)) {
        known_to.insert({sync.replica, peer});
      }
    }
  }

  Step nested_write(std::size_t replica) {
    std::vector<const PlannedContainer*> known;
    for (const PlannedContainer& container : containers_) {
      if (container.known_to.contains(replica)) known.push_back(&container);
    }
    // Old containers have probably been deleted. The first one is the document itself.
    if (known.size() > 1 + kRecentContainers)
      known.erase(known.begin() + 1, known.end() - kRecentContainers);
    const PlannedContainer& container = *known[below(known.size())];
    Step step = edit_of(container.shape, replica);
    step.path = container.path;
    const bool in_list = container.shape == Shape::kList && step.act == Act::kInsert;
    const bool may_nest = step.act == Act::kPut || (in_list && can_.nests.contains(Shape::kMap));
    if (may_nest && step.path.size() < kPathKeysMax && choices_.chance(350)) {
      step.makes = in_list ? Shape::kMap : nested_shape();
      remember_container(step);
    }
    return step;
  }

  /// The shape of the container that `step` edits.
  Shape container_of(const Step& step) const {
    for (const PlannedContainer& container : containers_) {
      if (container.path == step.path) return container.shape;
    }
    return shape_;
  }

  bool has_cursor(const Step& step) const {
    return step.act != Act::kMove && is_sequence(container_of(step));
  }

  /// Types or deletes where `last` left off, as people do. Engines merge such runs of edits.
  Step edit_beside(const Step& last) {
    const std::size_t cursor = last.act == Act::kInsert ? last.at + last.length : last.which;
    Step step = edit_of(container_of(last), last.replica);
    step.path = last.path;
    if (step.act == Act::kInsert) {
      step.at = cursor;
    } else {
      step.which = cursor - std::min(cursor, step.length * below(2));
    }
    return step;
  }

  Step write(std::size_t replica) {
    return shape_ == Shape::kNested ? nested_write(replica) : edit_of(shape_, replica);
  }

  Step edit_of(Shape shape, std::size_t replica) {
    if (shape == Shape::kCustom) return custom_edit(replica);
    Step step{.act = adding_to(shape), .replica = replica};
    if (shape == Shape::kCounter) {
      step.by = 1 + choices_.next(9);
      if (choices_.chance(200)) step.by = -step.by;
      return step;
    }
    if (choices_.chance(shape == Shape::kSet ? 450 : 250) && deletes_) {
      step.act = Act::kDelete;
    } else if (moves_ && choices_.chance(350)) {
      step.act = Act::kMove;
    } else if (shape_ <= Shape::kMap) {
      step.refused = strikes(Fault::kRefusal, 150);
    }
    if (step.act != Act::kInsert) {
      step.which = below(step.act == adding_to(shape) ? keys_ : kIndexes);
    }
    if (places(step.act)) step.at = below(kIndexes);
    if (shape == Shape::kText) {
      step.length += std::min(spare_, below(4));
      spare_ -= step.length - 1;
      step.astral = step.act == Act::kInsert && choices_.chance(400) && astral_;
    }
    return step;
  }

  const PlanOptions& options_;
  const Abilities& can_;
  Shape shape_;
  Choices choices_;
  Choices transaction_choices_;
  Choices overlap_choices_;
  std::size_t spare_;  // of kStepsMax, for further edits of transactions and further characters
  std::uint32_t transactions_permille_ = 0;
  std::uint32_t overlaps_permille_ = 0;
  std::size_t new_elements_ = 0;
  std::deque<Step> opening_{};
  std::vector<PlannedContainer> containers_{};
  std::size_t keys_ = 1;
  std::uint32_t syncs_permille_ = 0;
  bool moves_ = false;
  bool deletes_ = true;
  bool astral_ = true;
  std::vector<std::string> edits_{};  // of a custom document, each as often as its weight
  bool has_one_editor_ = false;
  std::uint32_t first_picks_permille_ = 0;
  std::set<std::size_t> unsaved_{};  // replicas with own writes that they have not stored
  std::size_t offline_ = 0;          // nobody, half of the time
};

/// What keeps an engine from taking `step`; empty when nothing does.
std::string obstacle_to(const Step& step, const Abilities& can) {
  for (const Fault fault : faults_in(step)) {
    if (!can.faults.contains(fault)) return "does not support " + name_of(fault);
  }
  if (step.act == Act::kMove && !can.moves) return "has no moves";
  if (step.act == Act::kDelete && !can.deletes) return "has no deletes";
  if (step.act == Act::kEdit && std::ranges::count(can.edits, step.edit) == 0)
    return "has no edit " + visible(step.edit);
  if ((step.act == Act::kFlush || reopens(step.act)) && !can.stores) return "stores nothing";
  if (step.makes && !can.nests.contains(*step.makes)) return "nests no " + name_of(*step.makes);
  if ((step.act == Act::kSync || receives_all(step.act)) &&
      step.peer.has_value() == can.has_server) {
    return can.has_server ? "syncs with its server: leave out \"with\""
                          : "has no server: name a replica as \"with\"";
  }
  return {};
}

}  // namespace

Plan draw_plan(const PlanOptions& options, const Abilities& can, std::uint64_t seed) {
  std::set<Shape> documents = can.shapes;
  if (can.edits.empty()) documents.erase(Shape::kCustom);  // an engine may list every shape
  // Consecutive seeds take each document in turn. Every round starts at a random one, or the seeds
  // of a shard could all get the same.
  const auto shapes = static_cast<std::uint32_t>(documents.size());
  const std::uint64_t start = Choices(~((seed - 1) / shapes)).next(shapes);
  const auto turn = static_cast<std::ptrdiff_t>((seed % shapes + start) % shapes);
  Plan plan{options.engine, seed, *std::next(documents.begin(), turn), options.replicas,
            options.claims};
  plan.environment = options.environment;
  StepSource source(options, can, plan.shape, seed);
  Step step{.act = Act::kWait};
  for (std::size_t count = 0; count < options.steps; ++count) {
    step = source.after(step);
    for (Step& edit : source.edits_before(step)) plan.steps.push_back(std::move(edit));
    plan.steps.push_back(step);
    for (Step& write : source.writes_during(step)) plan.steps.push_back(std::move(write));
  }
  plan.ending = source.ending();
  return plan;
}

Attempt<void> expect_runnable(const Plan& plan, const Abilities& can) {
  if (!can.shapes.contains(plan.shape)) {
    return Refusal::because("the engine has no " + name_of(plan.shape) +
                            (plan.shape == Shape::kNested ? " document" : ""));
  }
  const std::size_t steps = plan.steps.size();
  for (std::size_t at = 0; at < steps + plan.ending.size(); ++at) {
    const std::string obstacle =
        obstacle_to(at < steps ? plan.steps[at] : plan.ending[at - steps], can);
    if (obstacle.empty()) continue;
    return Refusal::because(fmt::format("step {}: the engine {}", at + 1, obstacle));
  }
  return {};
}

std::vector<std::string> replica_names(std::size_t count) {
  std::vector<std::string> names;
  names.reserve(count);
  for (ClientId index = 0; index < count; ++index) names.push_back(client_label(index));
  return names;
}

}  // namespace causalcheck::documents
