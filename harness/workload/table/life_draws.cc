#include "harness/workload/table/life_draws.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "checker/model/call_errors.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/handle_draws.h"

namespace causalcheck {
namespace life {
namespace {

constexpr std::array<std::size_t, kLifeScaleMax + 1> kKeysOfScale{1000, 5000, 25'000, 125'000};
constexpr std::size_t kRoundsLeast = 3;
constexpr std::size_t kViewsMax = 4;
constexpr std::size_t kWindowMax = 256;  // among 1,000 keys
constexpr std::size_t kShortListMax = 6;
constexpr std::size_t kSingleCallsMax = 8;  // in a row, where a bulk write could do the same
constexpr std::size_t kValueBytesOfALife = 4'000'000;
constexpr std::size_t kValueBytesOfACall = 600'000;

/// What a write does to the keys of its window.
enum class Change : std::uint8_t { kPuts, kDeletes, kMixed };

class Life : ScriptDraws {
 public:
  explicit Life(const ScriptDraws& with) : ScriptDraws(with) {}

  void add(const Variety& variety) {
    choose_methods();
    choose_sizes(variety);
    fill();
    for (std::size_t round = 0; has_room() && (round < kRoundsLeast || !is_old()); ++round) {
      add_round();
    }
    read_views();
    faults.add_last_cut();
    read_all();
  }

 private:
  struct View {
    Datum handle{};
    std::size_t entry = 0;  // that opens it
  };

  [[nodiscard]] std::size_t key_count() const { return arguments.keys().size(); }
  [[nodiscard]] bool has_room() const { return plan.script.size() < kScriptEntriesMax / 2; }
  [[nodiscard]] std::size_t steps_of_round() const { return are_calls_slow_ ? 40 : 120; }
  [[nodiscard]] bool is_old() const {
    return writes_ >= writes_wanted_ || plan.script.size() >= calls_wanted_;
  }

  /// Whether `verb` can give all keys of a window a value, or take it away.
  [[nodiscard]] bool can_make(ApiVerb verb, Change change) const {
    using enum ApiVerb;
    const bool puts = change != Change::kDeletes;
    const bool deletes = change != Change::kPuts;
    if (verb == kPut || verb == kPutMany) return !deletes;
    if (verb == deleting_verb(menu) || verb == kDeleteMany || verb == kDeleteRange) return !puts;
    if (deletes && !menu_has(menu, kDelete)) return false;
    if (verb != kTransact) return verb == kBatch || (verb == kBegin && faults.allows_transaction());
    return (!puts || menu.contract.has_step("put")) &&
           (!deletes || menu.contract.has_step("delete"));
  }

  // Unlike a short run, a life has nearly all methods.
  void choose_methods() {
    using enum ApiVerb;
    const bool counts = menu_has(menu, kIncrement) && menu.pools.puts_counters && draws.one_in(6);
    const bool appends = menu.contract.takes_texts() && !counts;
    if (counts) arguments.use_counters();
    if (appends) arguments.use_texts();
    // An open view keeps a store from dropping old versions, and from reusing their pages.
    const bool has_views = !draws.one_in(3);
    const auto fits = [&](ApiVerb verb) {
      const ApiVerbRow& row = row_of(verb);
      if (row.group == ApiGroup::kView) return has_views;
      return arguments.suit(verb) && !needs_clock(verb) &&
             (row.is_on_map() || row.group == ApiGroup::kUpkeep || verb == kBegin);
    };
    for (const Invocation& method : menu.methods) {
      // Only bulk writes can fill a large store.
      const bool fills =
          row_of(method.verb).group == ApiGroup::kBulk && life_scale_of(plan.seed) > 0;
      const bool is_needed =
          fills || (is_put_get_or_delete(method.verb) && !methods.uses(method.verb));
      if (!fits(method.verb) || (!is_needed && draws.one_in(8))) continue;
      methods.use(method);
      has_bulk_writes_ |= menu.pools.has_long_lists &&
                          row_of(method.verb).group == ApiGroup::kBulk &&
                          can_make(method.verb, Change::kPuts);
    }
    methods.weigh(false);
  }

  void choose_sizes(const Variety& variety) {
    // Under faults, or for a plain adapter, each call is a request, and may wait for a disk.
    are_calls_slow_ = !faults.is_calm() || menu.offer.verbs.is_null() || menu.offer.network;
    const bool may_grow = menu.contract.is_in_folder && !menu.contract.capacity &&
                          menu.pools.keys_max == kManyKeysMax;
    const std::uint32_t scale_max =
        (has_bulk_writes_ ? kLifeScaleMax : 1) - (are_calls_slow_ ? 1 : 0);
    const std::uint32_t scale = may_grow ? std::min(life_scale_of(plan.seed), scale_max) : 0;
    const bool is_slow = are_calls_slow_ && !has_bulk_writes_;
    std::size_t count = is_slow ? draws.one_of<8>({200, 200, 200, 200, 200, 600, 600, 2500})
                                : draws.one_of<8>({200, 200, 300, 500, 500, 1000, 1000, 2000});
    // Nodes may send all their keys in each message. Their logs grow with the writes.
    if (menu.offer.network) count = draws.one_of<4>({10, 20, 40, 120});
    count = scale > 0 ? kKeysOfScale.at(scale) : std::min(count, menu.pools.keys_max);
    arguments.choose_keys(menu.pools.families.front(), count);
    arguments.sort_keys();
    growth_ = kKeysOfScale.at(scale) / kKeysOfScale.front();

    calls_wanted_ = (are_calls_slow_ ? 400 : 4000) + 2 * count;
    if (menu.offer.network && count <= 20 && draws.one_in(2)) calls_wanted_ = 2400;
    writes_wanted_ = std::max<std::size_t>(5000, 4 * count) * draws.between(1, 2);
    if (!has_bulk_writes_) writes_wanted_ = std::min(writes_wanted_, calls_wanted_);
    if (variety.values && draws.one_in(4)) arguments.vary_values();
    const std::size_t bytes_max = kValueBytesOfALife * (1 + 2 * scale) / writes_wanted_;
    if (menu.offer.network) return;
    value_bytes_ = arguments.use_long_values(
        std::min<std::size_t>(draws.one_of<8>({0, 0, 100, 100, 100, 300, 1000, 5000}), bytes_max));
  }

  // --- Windows

  /// As many windows have 2 to 4 keys as have 128 to 256.
  [[nodiscard]] std::size_t draw_width() {
    const std::size_t half = kWindowMax / 2 >> draws.below(7);
    const std::size_t width = half + draws.below(half + 1);
    return draws.one_in(4) ? width * growth_ : width;
  }

  /// A sweep needs about as many windows at every scale.
  [[nodiscard]] std::size_t draw_sweep_width() {
    return std::max(draw_width(), growth_ * kSingleCallsMax);
  }

  [[nodiscard]] KeyWindow window_at(std::size_t first, std::size_t width) const {
    width = std::min(width, key_count());
    return {std::min(first, key_count() - width), width};
  }
  [[nodiscard]] KeyWindow draw_window() {
    const std::size_t first = draws.below(key_count());
    return window_at(first, draw_width());
  }

  /// The most keys that one write of `verb` gets.
  [[nodiscard]] std::size_t width_max(ApiVerb verb) const {
    if (verb == ApiVerb::kDeleteRange) return key_count();
    if (row_of(verb).reach == ApiReach::kKey) return has_bulk_writes_ ? kSingleCallsMax : 32;
    if (!menu.pools.has_long_lists) return kShortListMax;
    // A store may refuse more than its survey has tried, which would spoil the rest of the life.
    const bool is_huge = growth_ > 1 && !are_calls_slow_;
    // Each step of a transaction is an entry of the script.
    const bool may_be_long = is_huge && plan.script.size() < kScriptEntriesMax / 8;
    if (verb == ApiVerb::kBegin) return are_calls_slow_ ? 64 : may_be_long ? 5000 : kWindowMax;
    return is_huge ? key_count()
                   : std::min(model::kUsualListMax, kValueBytesOfACall / (1 + value_bytes_));
  }

  // --- Writes

  Invocation& add_call(const Invocation& method, std::vector<Datum> given, Datum on = {}) {
    Invocation& call = calls.add_call(method, "A");
    call.arguments = Datum::of_list(std::move(given));
    call.on = std::move(on);
    return call;
  }
  void add_drawn_call(const Invocation& method, KeyWindow window) {
    arguments.look_at(window);
    add_call(method, arguments.arguments_of(method.verb).items());
    arguments.look_at({});
  }

  /// Calls the handle that the entry `opener` has made.
  void call_handle(std::size_t opener, KeyWindow window, std::uint32_t count) {
    HandleDraws handle(plan.script[opener], menu, draws, arguments, plan.script, handles_made_);
    handle.keep_to_windows();
    arguments.look_at(window);
    handle.add_calls(count);
    arguments.look_at({});
  }

  /// Null if no method can make `change`.
  [[nodiscard]] const Invocation* draw_writer(Change change) {
    std::vector<const Invocation*> lots;
    for (const Invocation* const method : methods.used()) {
      const bool is_bulk = row_of(method->verb).group == ApiGroup::kBulk;
      if (can_make(method->verb, change)) lots.insert(lots.end(), is_bulk ? 3 : 1, method);
    }
    return lots.empty() ? nullptr : draws.pick(lots);
  }

  /// Writes the keys at `places` with `method`, which can make `change` and takes no range.
  void write(const Invocation& method, Change change, const std::vector<std::size_t>& places) {
    const ApiVerbRow& row = row_of(method.verb);
    const std::size_t first = plan.script.size();
    Datum transaction;
    if (method.verb == ApiVerb::kBegin) {
      transaction = Datum::of_number(add_call(method, {}).handle = ++handles_made_);
    }
    std::vector<Datum> items;
    for (const std::size_t place : places) {
      const Datum& key = arguments.keys()[place];
      const bool puts = change == Change::kPuts || (change == Change::kMixed && !draws.one_in(3));
      const Datum value = puts ? arguments.value() : Datum();
      const auto given = [&] { return puts ? std::vector{key, value} : std::vector{key}; };
      writes_ += puts ? 1 : 0;
      if (method.verb == ApiVerb::kBegin) {
        add_call({puts ? ApiVerb::kPut : ApiVerb::kDelete}, given(), transaction);
      } else if (row.reach == ApiReach::kKey) {
        add_call(method, given());
      } else if (!has_steps(row.argument())) {
        items.push_back(puts ? Datum::of_list(given()) : key);
      } else if (puts) {
        items.push_back(Datum::of_object({{"key", key}, {"op", "put"}, {"value", value}}));
      } else {
        items.push_back(Datum::of_object({{"key", key}, {"op", "delete"}}));
      }
    }
    if (!items.empty()) add_call(method, {Datum::of_list(std::move(items))});
    if (method.verb != ApiVerb::kBegin) return;
    if (draws.one_in(2)) {
      const KeyWindow written = window_at(places.front(), places.size() + 2);
      call_handle(first, written, is_filled_ && !are_calls_slow_ ? draws.between(1, 24) : 1);
    }
    add_call({is_filled_ && draws.one_in(5) ? ApiVerb::kRollback : ApiVerb::kCommit}, {},
             transaction);
    if (is_filled_) faults.after_transaction(first);
  }

  void write(const Invocation& method, Change change, KeyWindow window) {
    if (method.verb == ApiVerb::kDeleteRange) {
      return add_drawn_call(method,
                            window_at(window.first, std::max<std::size_t>(window.count, 2)));
    }
    std::vector<std::size_t> places(window.count);
    for (std::size_t i = 0; i < places.size(); ++i) places[i] = window.first + i;
    if (draws.one_in(6)) std::ranges::reverse(places);
    write(method, change, places);
  }

  // --- Reads

  /// The next write would hide what one has done to its own keys, or to their neighbours.
  void read_around(KeyWindow window) {
    constexpr std::size_t kMargin = 3;
    const std::size_t first = window.first - std::min(window.first, kMargin);
    const KeyWindow wider = window_at(first, window.count + 2 * kMargin);
    if (methods.uses(ApiVerb::kScan) && !draws.one_in(4)) {
      return add_drawn_call(first_way_of(menu, ApiVerb::kScan), wider);
    }
    const std::size_t end = window.first + window.count;
    for (const std::size_t place : {window.first - 1, window.first, end - 1, end}) {
      if (place < key_count()) read_key(place);
    }
  }

  void read_key(std::size_t place) {
    add_call(first_way_of(menu, ApiVerb::kGet), {arguments.keys()[place]});
  }

  /// False if the store has no call that lists it.
  bool list_all() {
    for (const ApiVerb verb : {ApiVerb::kScan, ApiVerb::kEntries, ApiVerb::kKeys}) {
      if (!menu_has(menu, verb)) continue;
      add_call(first_way_of(menu, verb),
               std::vector(row_of(verb).argument_count(), Datum::of_object({})));
      return true;
    }
    return false;
  }

  /// The history keeps every result, so only a part of a large store is listed.
  void list_some() {
    if (growth_ == 1) return static_cast<void>(list_all());
    if (!menu_has(menu, ApiVerb::kScan)) return;
    const KeyWindow part = window_at(draws.below(key_count()), kKeysOfScale.front());
    add_drawn_call(first_way_of(menu, ApiVerb::kScan), part);
  }

  // A listing may show only keys, and finds them in another way than a get.
  void read_all() {
    const std::size_t most = list_all() && are_calls_slow_ ? 200 : kManyKeysMax;
    for (std::size_t i = 0; i < key_count(); i += 1 + (key_count() - 1) / most) read_key(i);
  }

  // --- Views

  /// The youngest view mostly makes room, so that the others grow old.
  void open_view(const Invocation& method) {
    if (views_.size() == kViewsMax) {
      close_view(draws.one_in(16) ? draws.below(kViewsMax) : kViewsMax - 1);
    }
    const std::size_t first = draws.below(key_count());
    add_drawn_call(method, window_at(first, key_count() / draws.between(1, 4)));
    plan.script.back().invocation.handle = ++handles_made_;
    views_.push_back({Datum::of_number(handles_made_), plan.script.size() - 1});
  }

  void close_view(std::size_t place) {
    add_call({ApiVerb::kClose}, {}, views_[place].handle);
    views_.erase(views_.begin() + static_cast<std::ptrdiff_t>(place));
  }

  void read_view(const View& view) {
    KeyWindow window = draw_window();
    window.count = std::min(window.count, kWindowMax);
    call_handle(view.entry, window, draws.between(2, 4));
  }

  void read_views() {
    for (const View& view : views_) read_view(view);
  }

  // --- Phases

  /// Gives the calls from the entry `first` on their chance of a fault, and looks at their
  /// `window`.
  void end_step(std::size_t first, KeyWindow window) {
    if (plan.script.size() == first) return;
    const bool has_written = plan.script.back().writes();
    faults.after_call();
    const auto has_fault = [](const ScriptEntry& entry) { return !entry.faults.empty(); };
    if (std::any_of(plan.script.begin() + static_cast<std::ptrdiff_t>(first), plan.script.end(),
                    has_fault)) {
      // A restart has ended the views, but an I/O error may not have.
      while (!views_.empty()) close_view(0);
      if (window.count > 1) read_around(window);
      list_some();
    } else if (has_written && window.count > 1 && draws.one_in(2)) {
      read_around(window);
    }
  }

  /// Puts every key: in ascending, descending or random order.
  void fill() {
    const std::vector<std::size_t> places = arguments.sweep();
    const bool at_once = growth_ > 1 && draws.one_in(3);
    for (auto next = places.begin(); next != places.end();) {
      const Invocation& method = *draw_writer(Change::kPuts);
      const std::size_t width =
          std::min({at_once ? places.size() : draw_sweep_width(), width_max(method.verb),
                    static_cast<std::size_t>(places.end() - next)});
      const auto first = std::exchange(next, next + static_cast<std::ptrdiff_t>(width));
      write(method, Change::kPuts, std::vector(first, next));
    }
    is_filled_ = true;
  }

  /// Makes `change` to all of `stretch`, window by window from one of its ends.
  void sweep(Change change, KeyWindow stretch) {
    const bool descends = draws.one_in(3);
    for (std::size_t done = 0; done < stretch.count && has_room();) {
      const Invocation* const method = draw_writer(change);
      if (method == nullptr) return;
      const std::size_t width =
          std::min({draw_sweep_width(), width_max(method->verb), stretch.count - done});
      const KeyWindow window{stretch.first + (descends ? stretch.count - done - width : done),
                             width};
      const std::size_t first = plan.script.size();
      write(*method, change, window);
      end_step(first, window);
      done += width;
    }
  }

  /// Calls `method` on `window`. Returns the keys that it may have changed.
  KeyWindow call_on(const Invocation& method, KeyWindow window) {
    const ApiVerbRow& row = row_of(method.verb);
    const std::array changes{Change::kPuts, Change::kPuts, Change::kMixed, Change::kDeletes};
    Change change = changes.at(draws.below(changes.size()));
    if (!can_make(method.verb, change)) change = Change::kPuts;
    if (!can_make(method.verb, change)) change = Change::kDeletes;
    const bool has_own_steps = method.verb == ApiVerb::kTransact && draws.one_in(2);
    if (row.reach == ApiReach::kKey) {
      window.count = 1;
      writes_ += puts_values(method.verb) ? 1U : 0U;
    } else if (can_make(method.verb, change) && !has_own_steps) {
      window.count = std::min(window.count, width_max(method.verb));
      write(method, change, window);
      return window;
    }
    if (!row.writes) window.count = std::min(window.count, kWindowMax);
    // Calls on the whole store take as long as many others.
    const bool is_wide = row.reach == ApiReach::kStore && row.group != ApiGroup::kRangeDelete;
    const bool is_slow = is_wide || row.group == ApiGroup::kUpkeep;
    if (row.group == ApiGroup::kView) {
      open_view(method);
    } else if (method.verb != ApiVerb::kClear && method.verb != ApiVerb::kBegin &&
               (!is_slow || draws.below(is_wide ? 3 * growth_ : 3) == 0)) {
      add_drawn_call(method, window);
    }
    return window;
  }

  void churn(std::size_t steps) {
    for (; steps > 0 && has_room(); --steps) {
      const std::size_t first = plan.script.size();
      if (!views_.empty() && draws.one_in(8)) {
        read_view(draws.pick(views_));
      } else if (draws.one_in(16)) {
        write_scattered();
        end_step(first, {});
      } else {
        const Invocation& method = methods.draw();
        end_step(first, call_on(method, draw_window()));
      }
    }
  }

  /// Such writes make files whose ranges of keys overlap, and dirty many pages at once.
  void write_scattered() {
    const Invocation& method = *draw_writer(Change::kPuts);
    const std::size_t count = std::min({draw_width(), width_max(method.verb), key_count(),
                                        has_bulk_writes_ ? key_count() : kSingleCallsMax});
    const std::size_t stride = key_count() / count;
    std::vector<std::size_t> places(count);
    for (std::size_t i = 0; i < count; ++i) places[i] = i * stride + draws.below(stride);
    write(method, Change::kPuts, places);
  }

  void add_round() {
    const std::size_t steps = steps_of_round();
    for (const Invocation* const method : methods.used()) {
      if (row_of(method->verb).group == ApiGroup::kView && draws.one_in(2)) open_view(*method);
    }
    faults.spread_over(3 * steps);
    churn(steps);
    const bool is_slow = are_calls_slow_ && !has_bulk_writes_;
    const std::size_t width = key_count() * draws.one_of<4>({2, 4, 7, 8}) / 8;
    const KeyWindow stretch =
        window_at(draws.below(key_count()), is_slow ? std::min<std::size_t>(width, 100) : width);
    if (draws.one_in(2)) {
      if (stretch.count == key_count() && methods.uses(ApiVerb::kClear) && draws.one_in(3)) {
        add_call(first_way_of(menu, ApiVerb::kClear), {});
      } else {
        sweep(Change::kDeletes, stretch);
      }
      churn(steps / 4);
      end_phase();
    }
    sweep(Change::kPuts, stretch);
    end_phase();
  }

  /// The store now has much to compact, so a fault is likelier to meet that work.
  void end_phase() {
    if (methods.uses(ApiVerb::kMaintain) && draws.one_in(2)) {
      const std::size_t first = plan.script.size();
      add_call(first_way_of(menu, ApiVerb::kMaintain), {});
      faults.spread_over(6);
      end_step(first, {});
      faults.spread_over(3 * steps_of_round());
    }
    read_views();
    if (menu_has(menu, ApiVerb::kReopen) && draws.one_in(views_.empty() ? 3 : 8)) {
      add_call(first_way_of(menu, ApiVerb::kReopen), {});
      views_.clear();
    }
    list_some();
  }

  bool has_bulk_writes_ = false;
  bool are_calls_slow_ = false;
  bool is_filled_ = false;
  std::size_t growth_ = 1;  // how many times as many keys as usual it has
  std::size_t value_bytes_ = 0;
  std::size_t calls_wanted_ = 0;
  std::size_t writes_wanted_ = 0;
  std::size_t writes_ = 0;     // of values
  std::vector<View> views_{};  // that are open, the oldest first
  std::uint32_t handles_made_ = 0;
};

}  // namespace
}  // namespace life

std::uint32_t life_scale_of(std::uint64_t seed) {
  const std::uint32_t lot = ShapeDraws(split_mix(seed) + 47).below(256);
  return lot < 1 ? 3 : lot < 4 ? 2 : lot < 32 ? 1 : 0;
}

void add_life(const ScriptDraws& with, const Variety& variety) { life::Life(with).add(variety); }

}  // namespace causalcheck
