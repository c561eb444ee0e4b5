#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "checker/history.h"
#include "checker/rows/number_rows.h"
#include "checker/timeline.h"

namespace causalcheck {

/// What one client knows of one topic.
struct ReaderState {
  Slot acked_slot = kNoSlot;    // largest slot of an own ack
  Slot read_slot = kNoSlot;     // largest slot read
  Slot counted_slot = kNoSlot;  // largest slot of what counts as w
  Position counted_send = 0;    // latest send among what counts as w (instrumentation)
  OperationIndex acked_op = kNoOperation;
  OperationIndex read_op = kNoOperation;
  OperationIndex counted_op = kNoOperation;
  OperationIndex last_ok_read = kNoOperation;  // feed: by end
  // Where a delete may leave nothing: the last read that found nothing, and the largest start of
  // one and step of the client at its call.
  OperationIndex emptied_op = kNoOperation;
  Position emptied_from = 0;
  std::uint32_t emptied_step = 0;
  MessageId previous = kNothing;  // the message that counted last
  bool acked = false;
  bool read = false;
  bool counted = false;        // something counts, or orders a message of this topic
  bool behind_writes = false;  // latest, scope all: see ToldTopics
  bool behind_reads = false;
  bool asked = false;  // feed: the client read the topic
  std::uint32_t session = 0;
  Slot session_slot = kNoSlot;  // feed: largest slot handed over in the session
  /// Steps of clients.
  struct Rows {
    NumberRows::Row implied{};  // the pasts of what counts
    NumberRows::Row counted{};  // what counts: the largest step of each sender
    // Latest without slots: the pasts of own acknowledged writes, and of what was read. In a feed
    // with scope `all`, where the first reader's rows above stand for all topics: the same two for
    // what was handed over on this topic.
    NumberRows::Row by_acks{};
    NumberRows::Row by_reads{};
  };
  Rows rows{};
  [[nodiscard]] NumberRows::Row& implied_here() { return rows.by_acks; }
  [[nodiscard]] NumberRows::Row& counted_here() { return rows.by_reads; }
  [[nodiscard]] NumberRows::Row implied_here() const { return rows.by_acks; }
  [[nodiscard]] NumberRows::Row counted_here() const { return rows.by_reads; }
};

/// The readers of a history: one for each client and topic that met. Where there are few pairs all
/// have their place; where there are many, those that met are looked up.
class ReaderTable {
 public:
  void reset(std::size_t clients, std::uint32_t topics) {
    topics_ = topics;
    dense_ = clients * topics <= kDenseMost;
    places_.assign(dense_ ? clients * topics : 0, {});
    met_.clear();
  }
  /// More clients came. References to readers do not outlive this.
  void grow(std::size_t clients) {
    if (!dense_) return;
    if (clients * topics_ <= 2 * kDenseMost) {
      places_.resize(clients * topics_);
      return;
    }
    dense_ = false;
    for (std::size_t i = 0; i < places_.size(); ++i) met_.emplace(i, places_[i]);
    places_.clear();
  }
  ReaderState& at(ClientId client, TopicId topic) {
    const std::size_t place = std::size_t{client} * topics_ + topic;
    return dense_ ? places_[place] : met_[place];
  }
  /// The same for a reader that may not be there: then nothing is known to it.
  [[nodiscard]] const ReaderState& find(ClientId client, TopicId topic) const {
    static const ReaderState kNobody{};
    const std::size_t place = std::size_t{client} * topics_ + topic;
    if (dense_) return places_[place];
    const auto met = met_.find(place);
    return met == met_.end() ? kNobody : met->second;
  }
  /// Per topic the clients that read it, as a feed is asked; in order.
  [[nodiscard]] std::vector<std::vector<std::pair<ClientId, const ReaderState*>>> askers() const;

 private:
  static constexpr std::size_t kDenseMost = 4096;

  std::uint32_t topics_ = 1;
  bool dense_ = true;
  std::vector<ReaderState> places_{};
  std::unordered_map<std::size_t, ReaderState> met_{};
};

}  // namespace causalcheck
