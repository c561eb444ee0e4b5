#include "checker/judge/keyed_view.h"

#include <algorithm>
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "checker/keys/client_sessions.h"
#include "checker/keys/history_builder.h"
#include "checker/timeline.h"

namespace causalcheck {
namespace {

class KeyedViewBuilder {
 public:
  KeyedViewBuilder(const History& history, KeyedViewOptions options)
      : from_(history),
        options_(options),
        sessions_(history.clients.size()),
        is_delete_(history.messages.size(), false) {
    bool any_delete = may_forget(history.declared);
    for (const Operation& o : history.operations) {
      if (!o.is_write() || !o.is_delete || o.message == kNothing) continue;
      is_delete_[o.message] = true;
      any_delete = any_delete || final_outcome(o) != Outcome::kFail;
    }
    const bool start_over = any_delete && history.declared.revisions == Revisions::kUntilDeleted;
    slots_order_ = slots_tell_order(history.declared) && !start_over;
  }

  KeyedView build() && {
    for (const OperationIndex i : by_start(from_)) {
      const Operation& o = from_.operations[i];
      if (o.is_drain()) {
        if (options_.versions || options_.lists) listings_[{o.topic, o.node}].push_back(i);
        continue;
      }
      if (is_cache_miss(o, from_.declared)) continue;
      // A read without an answer tells nothing, unless others were made with it.
      if (o.is_write() || o.transaction != 0 || final_outcome(o) == Outcome::kOk) add(i);
    }
    for (const auto& [number, open] : open_) open.end(builder_);
    if (options_.lists) add_lists_of_clients();
    KeyedView view;
    for (TopicId topic = 0; topic < from_.topics.size(); ++topic) view.key_of.push_back(key(topic));
    std::vector<keys::FinalRead> final_reads;
    for (auto& [place, lines] : listings_) {
      if (!is_readable(lines)) continue;
      if (slots_order_) {
        std::ranges::stable_sort(lines, {},
                                 [&](OperationIndex i) { return from_.operations[i].slot; });
      }
      if (options_.lists && !keeps_only_latest(from_.declared)) add_list(lines);
      // Several values of one key that nothing orders say nothing.
      const bool has_newest =
          slots_order_ || lines.size() == 1 || !keeps_only_latest(from_.declared);
      if (!has_newest || !options_.versions) continue;
      const Operation& o = from_.operations[lines.back()];
      if (is_cache_miss(o, from_.declared)) continue;
      final_reads.push_back({value(o), key(o.topic), o.node, revision(o)});
      view.final_lines.push_back(lines.back());
    }
    view.ordered_keys = std::move(ordered_keys_);
    view.keyed = std::move(builder_).build();
    view.keyed.final_reads = std::move(final_reads);
    view.keyed.rules.retries = from_.declared.retries;
    return view;
  }

 private:
  keys::KeyIndex key(TopicId topic) {
    return options_.names ? builder_.key(from_.topics[topic]) : builder_.key(std::uint64_t{topic});
  }
  keys::Value value(MessageId message) {
    return options_.names ? builder_.text(from_.messages[message]) : keys::Value{message};
  }
  keys::Value value(const Operation& o) {
    return keyed_value(o) == keys::kNoValue ? keys::kNoValue : value(o.message);
  }
  [[nodiscard]] Slot revision(const Operation& o) const { return slots_order_ ? o.slot : kNoSlot; }

  keys::SessionIndex session(ClientId client, std::size_t number) {
    if (!options_.names) return builder_.session(number * from_.clients.size() + client);
    const std::string& label = from_.clients[client];
    return builder_.session(number == 0 ? label : label + " (" + std::to_string(number + 1) + ")");
  }

  void add(OperationIndex index) {
    const Operation& o = from_.operations[index];
    keys::OpenTransaction alone;
    keys::OpenTransaction& open = o.transaction == 0 ? alone : open_[o.transaction];
    if (open.called == kNever) {
      open.session = sessions_[o.client].free_at(o.start);
      open.transaction = builder_.begin(session(o.client, open.session));
    }
    sessions_[o.client].add(open, o.start, o.end, final_outcome(o));

    const keys::Action action = !o.is_write() ? keys::Action::kRead
                                : o.is_delete ? keys::Action::kDelete
                                              : keys::Action::kWrite;
    keys::Details details;
    details.line = index + 1;
    if (options_.versions) details.revision = revision(o);
    if (options_.versions && o.is_conditional()) {
      const bool expects_nothing = o.expected == kNothing || is_delete_[o.expected];
      if (!expects_nothing || !may_forget(from_.declared)) {
        details.expected = expects_nothing ? keys::kNoValue : value(o.expected);
      }
    }
    builder_.add(open.transaction, {value(o), key(o.topic), action}, details);
    if (&open == &alone) open.end(builder_);
  }

  [[nodiscard]] bool is_readable(const std::vector<OperationIndex>& lines) const {
    return std::ranges::all_of(lines, [&](OperationIndex i) {
      return final_outcome(from_.operations[i]) == Outcome::kOk;
    });
  }

  /// A log may have a second copy of a message unless `retries: none` is declared, and of a write
  /// of unknown outcome in any case. Only first copies count, and `identity` checks the others.
  void add_list(const std::vector<OperationIndex>& lines) {
    std::vector<keys::Value> elements;
    std::unordered_set<MessageId> seen;
    for (const OperationIndex i : lines) {
      const Operation& o = from_.operations[i];
      if (keyed_value(o) != keys::kNoValue && seen.insert(o.message).second) {
        elements.push_back(value(o));
      }
    }
    const Operation& last = from_.operations[lines.back()];
    if (elements.size() < 2) return;
    ordered_keys_.push_back(key(last.topic));
    // Each list has a session of its own, numbered down from the top to meet no client's.
    const auto reader = builder_.begin(builder_.session(keys::kFirstText - 1 - lines.back()));
    builder_.add_list(reader, key(last.topic), elements, {.line = lines.back() + 1});
    builder_.time(reader, last.start, last.end);
  }

  /// What each client read of each topic, one read after the other. A write that may land twice
  /// has no one place in the order of versions, and is left out.
  void add_lists_of_clients() {
    if (from_.declared.retries == Retries::kAtLeastOnce) return;
    std::vector<bool> acknowledged(from_.messages.size(), false);
    for (const Operation& o : from_.operations) {
      if (o.is_write() && final_outcome(o) == Outcome::kOk) acknowledged[o.message] = true;
    }
    std::map<std::pair<TopicId, ClientId>, std::vector<OperationIndex>> reads;
    for (const OperationIndex i : by_start(from_)) {
      const Operation& o = from_.operations[i];
      if (o.is_drain() || o.is_write() || final_outcome(o) != Outcome::kOk) continue;
      if (o.message == kNothing || !acknowledged[o.message]) continue;
      std::vector<OperationIndex>& list = reads[{o.topic, o.client}];
      if (list.empty() || from_.operations[list.back()].end < o.start) list.push_back(i);
    }
    for (const auto& [reader, lines] : reads) add_list(lines);
  }

  const History& from_;
  KeyedViewOptions options_;
  std::vector<keys::ClientSessions> sessions_;  // by client
  std::vector<bool> is_delete_;                 // by message
  bool slots_order_ = false;
  std::unordered_map<std::uint32_t, keys::OpenTransaction> open_{};
  /// The drain lines of each topic and node.
  std::map<std::pair<TopicId, std::uint32_t>, std::vector<OperationIndex>> listings_{};
  std::vector<keys::KeyIndex> ordered_keys_{};
  keys::HistoryBuilder builder_{};
};

}  // namespace

std::optional<KeyedView> keyed_view(const History& history, KeyedViewOptions options) {
  if (history.declared.reads == Reads::kFeed) return std::nullopt;
  return KeyedViewBuilder(history, options).build();
}

}  // namespace causalcheck
