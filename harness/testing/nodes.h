#pragma once

#include <algorithm>
#include <any>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/api_store.h"
#include "harness/store/node_context.h"
#include "harness/testing/message_text.h"

namespace causalcheck {
namespace typed_data {

template <class Member>
Datum raft_member(const Member& member) {
  if constexpr (std::is_same_v<Member, bool>) {
    return Datum::of_boolean(member);
  } else if constexpr (std::is_arithmetic_v<Member>) {
    return Datum::of_number(static_cast<double>(member));
  } else if constexpr (std::is_convertible_v<Member, std::string_view>) {
    return std::string(std::string_view(member));
  } else if constexpr (requires { member.has_value(); }) {
    return member.has_value() ? raft_member(*member) : Datum();
  } else {
    return message_text(member);
  }
}

template <class State>
Datum raft_members([[maybe_unused]] const State& state) {
  Datum::Members found;
#define CAUSALCHECK_MEMBER(name) \
  if constexpr (requires { state.name; }) found.emplace_back(#name, raft_member(state.name))
  CAUSALCHECK_MEMBER(role);
  CAUSALCHECK_MEMBER(term);
  CAUSALCHECK_MEMBER(vote);
  CAUSALCHECK_MEMBER(commit_index);
  CAUSALCHECK_MEMBER(commit_term);
  CAUSALCHECK_MEMBER(last_index);
  CAUSALCHECK_MEMBER(last_term);
#undef CAUSALCHECK_MEMBER
  return Datum::of_object(std::move(found));
}

}  // namespace typed_data

/// What one node of a simulated network gets at each start (docs/reference/networks.md). Copy it or
/// keep a reference; both are valid until the end of the run. After the node's crash, `send` and
/// the timers do nothing.
template <class Message>
class Node {
 public:
  using Milliseconds = std::chrono::milliseconds;

  Node(NodeContext& context, int count) : context_(&context) {
    for (int other = 0; other < count; ++other) {
      if (other != id()) peers_.push_back(other);
    }
  }

  /// Its number, from 0, and those of the other nodes.
  [[nodiscard]] int id() const { return context_->id(); }
  [[nodiscard]] const std::vector<int>& peers() const { return peers_; }

  /// The one object that survives a crash, as a copy of that moment. It is value-initialised at
  /// first.
  template <class Kept>
  [[nodiscard]] Kept& kept() const {
    static_assert(std::is_copy_constructible_v<Kept>, "a crash copies what a node keeps");
    std::any& held = context_->kept();
    return held.has_value() ? std::any_cast<Kept&>(held) : held.emplace<Kept>();
  }

  /// With `kept_needs_sync`: makes `kept` durable as it is now, and then calls `done`.
  void sync(std::function<void()> done = [] {}) const { context_->sync(std::move(done)); }
  /// The same without taking any time.
  void sync_now() const { context_->sync_now(); }
  /// The same two for one member of `kept`, as if it had a file of its own: `sync(&Disk::log)`.
  template <class Kept, class Part>
  void sync(
      Part Kept::*part, std::function<void()> done = [] {}) const {
    context_->sync_part(write_of(part), std::move(done));
  }
  template <class Kept, class Part>
  void sync_now(Part Kept::*part) const {
    context_->sync_part_now(write_of(part));
  }

  /// As in ApiEnvironment.
  [[nodiscard]] bool buggify(std::string_view name) const { return context_->buggify(name); }
  void sometimes(std::string_view name, bool condition) const {
    context_->sometimes(name, condition);
  }

  /// `read` returns a little plain data, for failures and for the invariant of the nodes.
  template <class Read>
  void state(Read read) const {
    using State = std::decay_t<std::invoke_result_t<Read&>>;
    context_->offer_state(
        {std::move(read),
         [](const std::any& state) { return message_text(std::any_cast<const State&>(state)); },
         [](const std::any& state) {
           return typed_data::raft_members(std::any_cast<const State&>(state));
         }});
  }

  void send(int to, Message message) const {
    context_->send(to, std::make_shared<const Message>(std::move(message)));
  }

  void on_message(std::function<void(int from, const Message&)> handler) const {
    context_->on_message([handler = std::move(handler)](int from, const void* message) {
      handler(from, *static_cast<const Message*>(message));
    });
  }

  /// With `links` "tcp": there is a new connection to `peer`. What was sent before may be lost.
  void on_connect(std::function<void(int peer)> handler) const {
    context_->on_connect(std::move(handler));
  }

  /// These two return what cancels the timer.
  std::function<void()> after(Milliseconds time, std::function<void()> fire) const {
    return context_->set_timer(time.count(), false, std::move(fire));
  }
  std::function<void()> every(Milliseconds time, std::function<void()> fire) const {
    return context_->set_timer(time.count(), true, std::move(fire));
  }

  /// The wall clock, since 1970. It can be off, and can jump.
  [[nodiscard]] Milliseconds now() const { return Milliseconds(context_->now_ms()); }
  /// A clock that never jumps.
  [[nodiscard]] Milliseconds monotonic() const { return Milliseconds(context_->monotonic_ms()); }
  [[nodiscard]] std::uint64_t random() const { return context_->random(); }

 private:
  template <class Kept, class Part>
  [[nodiscard]] NodeContext::DurableWrite write_of(Part Kept::*part) const {
    return [part, copy = kept<Kept>().*part](std::any& durable) {
      (durable.has_value() ? std::any_cast<Kept&>(durable) : durable.emplace<Kept>()).*part = copy;
    };
  }

  NodeContext* context_;
  std::vector<int> peers_{};
};

/// A table of `count` nodes on a simulated network. `start` takes a Node<Message>&, and returns the
/// verbs of that node. It is called again after each crash.
template <class Message, class Start>
[[nodiscard]] ApiTable nodes(int count, Start start) {
  NodeSet set{count};
  set.start = [count, start](NodeContext& context) mutable -> ApiTable {
    const auto node = std::make_shared<Node<Message>>(context, count);
    context.own(node);
    return start(*node);
  };
  set.describe = [](const void* message) {
    return message_text(*static_cast<const Message*>(message));
  };
  return {.nodes = std::make_shared<const NodeSet>(std::move(set))};
}

/// By node. One that is down has none.
template <class State>
using States = std::vector<std::optional<State>>;

namespace typed_data {

template <class Verdict, class State>
auto untyped_invariant(std::function<Verdict(const States<State>&, const States<State>&)> check,
                       int count) {
  const States<State> none(static_cast<std::size_t>(std::max(count, 0)));
  return [check = std::move(check), now = none, before = none](int node, std::any state) mutable {
    const auto place = static_cast<std::size_t>(node);
    Datum verdict;
    now[place].reset();
    if (state.has_value()) {
      if (state.type() != typeid(State)) {
        throw AdapterMisuse(
            "the invariant of the nodes takes another type than node.state returns");
      }
      now[place] = std::any_cast<State>(std::move(state));
      if constexpr (std::is_void_v<Verdict>) {
        check(now, before);
      } else if constexpr (std::is_same_v<Verdict, bool>) {
        verdict = Datum::of_boolean(check(now, before));
      } else if (const std::string problem = check(now, before); !problem.empty()) {
        verdict = problem;
      }
    }
    before[place] = now[place];
    return verdict;
  };
}

}  // namespace typed_data

/// The same with an invariant, which takes the `const States<State>&` after each event and before
/// it. It fails by throwing, or by returning false or a text that is not empty.
template <class Message, class Start, class Invariant>
[[nodiscard]] ApiTable nodes(int count, Start start, Invariant invariant) {
  NodeSet set = *nodes<Message>(count, std::move(start)).nodes;
  set.invariant = typed_data::untyped_invariant(std::function(std::move(invariant)), count);
  return {.nodes = std::make_shared<const NodeSet>(std::move(set))};
}

}  // namespace causalcheck
