#include "harness/workload/table/burst_draws.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace burst {
namespace {

// With these, a burst that closes the store fits into one request.
constexpr std::uint32_t kCallsBesideAClose = 120;
constexpr std::size_t kClosesOfARun = 4;

bool is_map(const ApiMenu& menu) {
  return menu_has(menu, ApiVerb::kPut) && menu_has(menu, ApiVerb::kGet);
}

/// A message that waits for its ack needs a handle.
bool is_plain_queue(const ApiMenu& menu) {
  return menu_has(menu, ApiVerb::kEnqueue) && menu_has(menu, ApiVerb::kDequeue) &&
         !menu.offer.has_acks;
}

class Bursts : ScriptDraws {
 public:
  explicit Bursts(const ScriptDraws& with) : ScriptDraws(with) {}

  void add() {
    if (is_plain_queue(menu) && (!is_map(menu) || draws.one_in(3))) return add_queue_loops();
    const std::size_t many = std::min<std::size_t>(draws.one_of<4>({24, 64, 200, 600}), keys_max());
    if (many > kFewKeysMax && draws.one_in(3)) {
      choose(many, false);
      add_growth();
    } else {
      choose(draws.one_in(4) ? many : draws.between(1, 3), true);
      put_keys(0, key_count());
      add_hot_loops();
    }
    read_keys();
    // A race may leave the memory right, and the files wrong.
    if (!menu_has(menu, ApiVerb::kReopen)) return;
    add_call({ApiVerb::kReopen}, 0, {});
    read_keys();
  }

  void add_closings() {
    choose(std::min<std::size_t>(draws.one_of<4>({2, 8, 40, 200}), keys_max()), false);
    put_keys(0, key_count());
    for (std::size_t i = 0; i < kClosesOfARun; ++i) {
      // The reads of the client that closes decide when it does.
      const std::uint32_t before = draws.between(0, 12);
      for (std::uint32_t k = 0; k < 13; ++k) {
        if (k == before) add_call({ApiVerb::kClose, kWhileBusy}, 0, {});
        add_call(first_way_of(menu, ApiVerb::kGet), 0, {arguments.key()});
      }
      repeat_since(plan.script.size() - 14, 1);
      for (ClientId client = 1; client < clients_; ++client) add_loop(client, kCallsBesideAClose);
      if (!menu_has(menu, ApiVerb::kReopen)) return;
      add_call({ApiVerb::kReopen}, 0, {});
      read_keys();
    }
  }

 private:
  [[nodiscard]] std::size_t key_count() const { return arguments.keys().size(); }
  [[nodiscard]] std::size_t keys_max() const {
    return menu.contract.capacity ? kFewKeysMax : menu.pools.keys_max;
  }

  void choose(std::size_t keys, bool may_count) {
    using enum ApiVerb;
    arguments.choose_keys(menu.pools.families.front(), keys);
    arguments.sort_keys();
    const bool counts =
        may_count && menu_has(menu, kIncrement) && menu.pools.puts_counters && draws.one_in(3);
    if (counts) arguments.use_counters();
    // Long values take longer to copy, and fill buffers that the store then has to flush.
    if (!counts && draws.one_in(4)) arguments.use_long_values(draws.one_of<3>({100, 300, 2000}));
    methods.choose([&](ApiVerb verb) {
      // Each order of appends leaves another value, which is more than the checker can search.
      if (!can_be_in_burst({verb}) || row_of(verb).reach == ApiReach::kQueue || verb == kAppend)
        return false;
      if (verb == kIncrement) return false;
      // A store may keep a counter as a number or as its digits.
      if (counts && (verb == kPutIf || verb == kKeysWith)) return false;
      return menu.contract.allows(verb);
    });
    if (counts) methods.use(first_way_of(menu, kIncrement));
    methods.weigh(keys > kFewKeysMax);
    counts_ = counts;
  }

  void add_call(const Invocation& method, ClientId client, std::vector<Datum> given) {
    calls.add_call(method, client_label(client)).arguments = Datum::of_list(std::move(given));
  }
  void add_drawn_call(const Invocation& method, ClientId client) {
    calls.add_drawn_call(method, client_label(client));
  }

  void repeat_since(std::size_t first, std::size_t rounds) {
    for (std::size_t i = first; i < plan.script.size(); ++i) {
      plan.script[i].burst = static_cast<std::uint32_t>(std::max<std::size_t>(rounds, 1));
    }
  }
  /// Makes the entries from `first` on a loop of about so many calls.
  void loop_since(std::size_t first, std::size_t count) {
    repeat_since(first, count / (plan.script.size() - first));
  }

  void add_loop(ClientId client, std::size_t count) {
    const std::size_t first = plan.script.size();
    for (std::uint32_t left = draws.between(1, 4); left > 0; --left) {
      add_drawn_call(methods.draw(), client);
    }
    loop_since(first, count);
  }

  void put_keys(std::size_t first, std::size_t end) {
    for (std::size_t i = first; i < end; ++i) {
      add_call(first_way_of(menu, ApiVerb::kPut), 0, {arguments.keys()[i], arguments.value()});
    }
  }

  void read_keys() {
    for (const Datum& key : arguments.keys()) add_call(first_way_of(menu, ApiVerb::kGet), 0, {key});
    for (const Invocation* const method : methods.used()) {
      if (row_of(method->verb).group == ApiGroup::kStoreRead) add_drawn_call(*method, 0);
    }
  }

  /// A write that decides by what it reads, or that spans keys. Null if the run has none.
  [[nodiscard]] const Invocation* draw_contested_write() {
    std::vector<const Invocation*> lots;
    for (const Invocation* const method : methods.used()) {
      const ApiVerbRow& row = row_of(method->verb);
      if (row.writes && row.names_keys() && menu.contract.is_atomic(method->verb) &&
          row.group != ApiGroup::kPlain) {
        lots.push_back(method);
      }
    }
    if (counts_) return &first_way_of(menu, ApiVerb::kIncrement);
    return lots.empty() ? nullptr : draws.pick(lots);
  }

  /// Adds `method` on the first key of `window`, and what lets it succeed again in the next round.
  void add_contest(const Invocation& method, ClientId client, KeyWindow window, const Datum& free) {
    using enum ApiVerb;
    const Datum& key = arguments.keys()[window.first];
    if (method.verb == kPutIf) {
      const Datum own = arguments.value();
      add_call(method, client, {key, own, free});
      return add_call(method, client, {key, free, own});
    }
    const bool has_one_key = row_of(method.verb).reach == ApiReach::kKey;
    if (has_one_key) arguments.focus_on(key);
    add_drawn_call(method, client);
    if (method.verb == kPutIfAbsent || method.verb == kGetOrPut) {
      if (menu_has(menu, deleting_verb(menu)) && (client == 0 || draws.one_in(2)))
        add_drawn_call(first_way_of(menu, deleting_verb(menu)), client);
    } else if (method.verb == kTake || method.verb == kRemove) {
      if (client == 0 || draws.one_in(2)) add_drawn_call(first_way_of(menu, kPut), client);
    } else if (!has_one_key) {
      add_read(client);
    }
    arguments.focus_on({});
  }

  void add_read(ClientId client) {
    std::vector<const Invocation*> lots;
    for (const Invocation* const method : methods.used()) {
      if (!row_of(method->verb).only_reads_map()) continue;
      lots.insert(lots.end(), menu.contract.is_atomic(method->verb) ? 3 : 1, method);
    }
    add_drawn_call(*draws.pick(lots), client);
  }

  /// All clients work on the same few keys.
  void add_hot_loops() {
    const std::size_t width = std::min<std::size_t>(draws.between(1, 3), key_count());
    const KeyWindow window{draws.below(key_count() - width + 1), width};
    const Invocation* const contested = draws.one_in(3) ? nullptr : draw_contested_write();
    const Datum free = arguments.value();
    add_call(first_way_of(menu, ApiVerb::kPut), 0, {arguments.keys()[window.first], free});
    arguments.look_at(window);
    for (ClientId client = 0; client < clients_; ++client) {
      const std::size_t first = plan.script.size();
      if (contested != nullptr && client < 2) {
        add_contest(*contested, client, window, free);
      } else if (contested == nullptr && client == 0) {
        add_drawn_call(first_way_of(menu, ApiVerb::kPut), client);
        if (draws.one_in(2)) add_drawn_call(methods.draw(), client);
      } else if (draws.one_in(2)) {
        add_read(client);
        add_read(client);
      } else {
        add_loop(client, calls_of_each_);
      }
      loop_since(first, calls_of_each_);
    }
    arguments.look_at({});
  }

  /// Writers make the store grow and shrink, while the others ask for keys that never change. So
  /// the calls meet resizes, splits and merges, and each has only one right result.
  void add_growth() {
    const std::size_t steady = draws.between(2, 8);
    const std::size_t stride = key_count() / steady;
    for (std::size_t i = 0; i < key_count(); i += stride) put_keys(i, i + 1);
    const std::size_t first = plan.script.size();
    const std::vector<std::size_t> places = arguments.sweep();
    // Maintenance has to keep the writes that come while it works.
    const bool maintains = menu_has(menu, ApiVerb::kMaintain) && draws.one_in(2);
    const ClientId readers_end = maintains ? clients_ - 1 : clients_;
    const ClientId writers = std::min(draws.between(1, 2), readers_end);
    const bool shrinks = menu_has(menu, deleting_verb(menu)) && draws.one_in(2);
    for (const ApiVerb verb : {ApiVerb::kPut, deleting_verb(menu)}) {
      for (const std::size_t place : places) {
        if (place % stride == 0 || (verb != ApiVerb::kPut && !shrinks)) continue;
        arguments.focus_on(arguments.keys()[place]);
        const auto client = static_cast<ClientId>(place % writers);
        // The next write would hide that the last one was lost.
        if (shrinks && writers > 1) add_drawn_call(first_way_of(menu, ApiVerb::kGet), client);
        add_drawn_call(first_way_of(menu, verb), client);
      }
    }
    repeat_since(first, shrinks ? calls_of_each_ / (2 * key_count()) : 1);
    if (maintains) {
      add_drawn_call(first_way_of(menu, ApiVerb::kMaintain), readers_end);
      repeat_since(plan.script.size() - 1, draws.one_of<3>({1, 2, 6}));
    }
    for (ClientId client = writers; client < readers_end; ++client) {
      const std::size_t own = plan.script.size();
      for (std::size_t i = 0; i < key_count(); i += stride) {
        arguments.focus_on(arguments.keys()[i]);
        add_drawn_call(first_way_of(menu, ApiVerb::kGet), client);
      }
      arguments.focus_on({});
      if (key_count() < 100 && draws.one_in(3)) add_read(client);
      loop_since(own, std::max(calls_of_each_, 2 * key_count()));
    }
  }

  void add_queue_loops() {
    for (ClientId client = 0; client < clients_; ++client) {
      const std::size_t first = plan.script.size();
      const bool does_both = clients_ == 2 || draws.one_in(2);
      if (does_both || client % 2 == 0)
        add_drawn_call(first_way_of(menu, ApiVerb::kEnqueue), client);
      if (does_both || client % 2 == 1)
        add_drawn_call(first_way_of(menu, ApiVerb::kDequeue), client);
      loop_since(first, calls_of_each_);
    }
    add_call({ApiVerb::kDrain}, 0, {});
  }

  // More threads than cores overlap less, so most bursts have two.
  const ClientId clients_ = std::min(draws.one_of<4>({2, 2, 3, 4}), plan.clients);
  const std::size_t calls_of_each_ = draws.one_of<4>({500, 500, 1000, 2000}) / clients_;
  bool counts_ = false;
};

}  // namespace
}  // namespace burst

bool has_bursts(const ApiMenu& menu) {
  return menu.offer.can_burst() && menu.contract.sees_latest() &&
         (burst::is_map(menu) || burst::is_plain_queue(menu));
}

// A closed store could not remove the keys of the run.
bool has_closing_bursts(const ApiMenu& menu) {
  return has_bursts(menu) && burst::is_map(menu) && menu.contract.has_concurrent_close &&
         menu.contract.is_owned;
}

void add_bursts(const ScriptDraws& with) {
  if (has_closing_bursts(with.menu) && with.draws.one_in(3)) return add_closing_bursts(with);
  burst::Bursts(with).add();
}

void add_closing_bursts(const ScriptDraws& with) { burst::Bursts(with).add_closings(); }

}  // namespace causalcheck
