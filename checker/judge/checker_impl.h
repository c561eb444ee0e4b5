#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/client_steps.h"
#include "checker/judge/reader_table.h"
#include "checker/rows/growing_array.h"
#include "checker/rows/number_rows.h"
#include "checker/timeline.h"

// Inside of the checker; nothing outside this folder includes it.
//
// How happened-before is kept. A *past* is one number per client: P[c] = u says that every event of
// c up to step u is in it, but for publishes of c that did not end ok (their P1 edge is dropped).
// Such a message m is in P exactly when somebody in P observed it: P[r] >= seen(m)[r] for some r,
// where seen(m)[r] is the step at which r first observed m. Both are rows of the message. With them
// the same numbers are right whatever the outcome of a publish turns out to be; only the look-up
// asks for it. NumberRows keeps what rows have in common once, so that memory follows what is in a
// history, not clients times messages.
namespace causalcheck {

class ClauseGraph;

/// A failure of one guarantee, as little as is needed to describe it later (witness.cc).
struct Finding {
  Reason reason = Reason::kObservedAgainstOrder;
  OperationIndex operation = kNoOperation;  // that showed it
  OperationIndex other = kNoOperation;      // the one it is at odds with, when known at once
  MessageId cause = kNothing;               // k of a pair (k, w) that broke
  MessageId effect = kNothing;              // w
  ClientId client = kDrainClient;           // the reader, where no operation shows it
  TopicId topic = 0;
  std::vector<Clause> cycle{};  // kNoCommonOrder: broken clause first, then the chain
  bool replaced = false;        // kMissingAtDrain: another message is in its place

  /// Whether the two are described by violations of one fingerprint.
  [[nodiscard]] bool is_like(const Finding& that) const {
    return reason == that.reason && replaced == that.replaced &&
           (other == kNoOperation) == (that.other == kNoOperation);
  }
};

class Checker::Impl {
 public:
  explicit Impl(Grounding grounding) : grounding_(grounding) {}

  void begin(const History& history);
  void invoked(OperationIndex operation);
  void completed(OperationIndex operation);
  const Violation* first_violation();
  Report finish();
  Report check_whole();

 private:
  // How much is known of outcomes while feeding.
  enum class Knowledge : std::uint8_t { kNothingYet, kCompletedOnes, kEverything };

  using Row = NumberRows::Row;

  struct MessageState {
    Row past{};  // of its sender when it was published
    Row seen{};  // in sightings_: the step at which each client first observed it
    OperationIndex send = kNoOperation;
    Position first_write = kNever;  // of `send`; before there is one, of a write that failed
    Slot first_slot = kNoSlot;      // the smallest any line showed
    Slot floor = kNoSlot;           // real-time: the largest slot of the topic known at the call
    ClientId sender = 0;
    std::uint32_t step = 0;
    TopicId topic = 0;
    std::uint32_t payload = 0;
    bool sent : 1 = false;     // a write line that did not fail (yet) was called
    bool written : 1 = false;  // any write line was called
    bool done : 1 = false;     // its outcome is known
    bool ok : 1 = false;
    bool failed : 1 = false;
    bool conflicted : 1 = false;
    bool observed : 1 = false;  // in an ok read, while it was open or later
    bool two_slots : 1 = false;
    bool durable : 1 = false;  // in the drain
    bool lost : 1 = false;
  };

  struct ClientState {
    Row past{};
    ClientSteps<MessageId> steps{};
    std::uint32_t open = 0;  // operations
  };

  // Where a delete may leave nothing: what a read that finds nothing on a topic may show. A delete
  // is settled once it was acknowledged and its place is known; any other fits every such read.
  struct TopicDeletes {
    std::uint32_t called = 0;  // that did not fail, as far as is known
    std::uint32_t settled = 0;
    Slot newest = kNoSlot;   // largest slot of a settled one
    Row steps{};             // the step of each client's last settled one
    bool leaned_on = false;  // an empty read was explained by one that was not settled
  };

  // Taken at the call of a latest read: what counts by then.
  struct OpenOperation {
    ReaderState reader{};
    Slot floor = kNoSlot;
    TopicDeletes deletes{};
    std::uint32_t step = 0;  // the client's, then
  };

  // Two messages at one slot that nothing else orders either, and the read that makes it matter.
  struct Undecided {
    MessageId one = kNothing;
    MessageId other = kNothing;
    OperationIndex read = kNoOperation;
  };

  // Latest reads with scope `all`: what is known of each topic, by a message or by a client. Rows
  // over the topics, and tables of a row for each topic.
  struct KnownTopics {
    Row pasts{};     // table: the past of everything known that is on the topic
    Row own_step{};  // table: the author's largest own step there, under its number
    Row written{};   // 1 where there is such a step
    Row known{};     // 1 where something there is in the past
    Row observed{};  // 1 where the author itself observed something
  };
  // What the messages that count for a client tell it of each topic.
  struct ToldTopics {
    Row past{};           // the pasts of what counts, whatever its topic
    Row steps{};          // what counts: the largest step of each sender
    Row implied{};        // table
    Row counted{};        // table
    Row known{};          // 1 where something counts, or orders a message of the topic
    Row behind_writes{};  // 1 where something observed on another topic follows a write of its
                          // author to this one
    Row behind_reads{};   // 1 where it follows a message here that its author had observed
  };

  // checker.cc
  void clear();
  [[nodiscard]] bool slots_hold_good() const;
  // Called for each event, and most of them bring no new message.
  void grow_messages() {
    const std::size_t known = history_->messages.size();
    if (messages_.size() < known) grow_messages(known);
  }
  void grow_messages(std::size_t known);
  void grow_clients();
  void rebuild();
  void feed_in_order(const std::vector<OperationIndex>& calls, std::vector<OperationIndex> returns);
  void classify_known(const std::vector<OperationIndex>& operations);
  void feed_call(OperationIndex operation);
  void feed_return(OperationIndex operation);
  bool outcome_known(OperationIndex operation) const;
  Report contaminated_report(std::string why) const;
  [[nodiscard]] std::vector<OperationIndex> publishes_of(const Violation& violation) const;
  void fill(Report& report);
  [[nodiscard]] std::string inapplicable(Guarantee id) const;
  [[nodiscard]] std::string tell(const Undecided& undecided) const;

  // witness.cc
  class Witness;
  [[nodiscard]] Violation describe(Guarantee guarantee, const Finding& finding) const;
  void describe_all();

  // online.cc
  void note_payload(OperationIndex operation);
  void call_write(OperationIndex operation);
  void call_read(OperationIndex operation);
  void return_write(OperationIndex operation);
  void return_read(OperationIndex operation);
  void return_drain(OperationIndex operation);
  void observe_latest(OperationIndex operation);
  void judge_order(OperationIndex operation, const ReaderState& reader, const ReaderState& here);
  void observe_feed(OperationIndex operation);
  void judge_same_slot(Guarantee guarantee, OperationIndex operation, OperationIndex known);
  [[nodiscard]] bool came_back(OperationIndex operation, const ReaderState& reader) const;
  void read_nothing(OperationIndex operation);
  void settle_delete(OperationIndex operation);
  bool step_observe(OperationIndex operation);
  void count(ClientId client, TopicId topic, MessageId message, Slot slot, OperationIndex operation,
             bool observed);
  void show_slot(OperationIndex operation);
  void check_real_time(OperationIndex operation, Slot slot, Slot floor);

  // known_topics.cc
  void publish_topics(OperationIndex operation);
  void count_topics(ClientId client, MessageId message, bool observed);

  // final.cc
  void judge_orphans();
  [[nodiscard]] std::string written_elsewhere(const Operation& read) const;
  void judge_drain();
  [[nodiscard]] bool may_be_deleted(MessageId message, Slot slot) const;
  void judge_first_slots();
  void judge_effects_at_readers();
  void judge_effects_at_drain();
  void judge_delivery();
  void judge_identity_of_log();
  void judge_integrity();
  void judge_lost_updates();
  void judge_info_real_time();
  void judge_exercise(Report& report) const;

  // total_order.cc
  void judge_common_order();
  void judge_slots_across_topics();
  void note_agreed_order(const ClauseGraph& graph, TopicId topic);

  // Happened-before look-ups.
  [[nodiscard]] bool in_past(MessageId message, Row past) const;
  [[nodiscard]] bool fifo_behind(MessageId message, Row counted) const;
  [[nodiscard]] bool refuted_by_sender(MessageId message, Row counted) const;
  [[nodiscard]] bool reads_behind(MessageId message, Row counted) const;
  /// Feed: whether the declared level puts an acknowledged message in front of one that `client`
  /// was handed on its topic, where it is `here`.
  [[nodiscard]] bool overtaken(MessageId message, ClientId client, const ReaderState& here);
  [[nodiscard]] std::uint32_t first_seen(MessageId message, ClientId client) const {
    return sightings_.at(messages_[message].seen, client);
  }
  ReaderState& reader(ClientId c, TopicId t) { return readers_.at(c, t); }

  // Scope of a feed's P3: the reader state that stands for `topic`.
  [[nodiscard]] TopicId scope_of(TopicId topic) const { return one_scope_ ? 0 : topic; }
  [[nodiscard]] bool usable(MessageId m, TopicId topic) const;
  [[nodiscard]] static bool shows_failed(const MessageState& m, const Operation& answer);

  void found(Guarantee guarantee, Finding finding);
  void keep_finding(Guarantee guarantee, Finding finding);
  void judged(Guarantee guarantee, std::uint64_t times = 1) {
    judgements_[static_cast<std::size_t>(guarantee)].judged += times;
  }
  [[nodiscard]] bool broken(Guarantee guarantee) const {
    return judgements_[static_cast<std::size_t>(guarantee)].broken > 0;
  }

  const Operation& op(OperationIndex i) const { return history_->operations[i]; }
  [[nodiscard]] bool was_invoked(OperationIndex i) const {
    return i < fed_.size() && fed_[i] != kNotFed;
  }
  [[nodiscard]] bool was_completed(OperationIndex i) const { return fed_[i] == kCompleted; }

  Grounding grounding_;
  const History* history_ = nullptr;
  Knowledge knowledge_ = Knowledge::kNothingYet;

  // Modes, from the declaration.
  bool numbered_ = false;  // messages have slots
  bool slots_ = false;     // and those tell an order
  bool feed_ = false;
  bool cross_mode_ = false;
  bool one_scope_ = false;   // feed with scope all
  bool latest_ = false;      // only the newest message of a topic can be found
  std::uint32_t width_ = 0;  // the clients there is room for
  std::uint32_t topics_ = 0;

  NumberRows rows_{};       // pasts: an entry for each client
  NumberRows sightings_{};  // the rows `seen` of messages, apart, so that each lies in the order it
                            // is read in
  NumberRows topic_rows_{};  // an entry for each topic
  GrowingArray<MessageState> messages_{};
  std::vector<ClientState> clients_{};
  ReaderTable readers_{};
  // With scope `all`, latest reads and several topics; else empty.
  GrowingArray<KnownTopics> known_by_message_{};
  std::vector<KnownTopics> known_by_client_{};
  std::vector<ToldTopics> told_{};
  std::vector<Slot> floors_{};           // per topic: the largest slot known, for real-time
  std::vector<TopicDeletes> deletes_{};  // per topic; empty where a delete leaves a mark
  // Slot to message, per topic: dense for small slots, hashed for the rest.
  std::vector<GrowingArray<MessageId>> slot_table_{};
  std::vector<std::unordered_map<Slot, MessageId>> slot_map_{};
  // Feed: the largest slot of sessions that a later one followed.
  std::map<std::tuple<ClientId, TopicId, std::uint32_t>, Slot> old_sessions_{};

  // Open operations. `ticket_[op]` is the place of its OpenOperation.
  GrowingArray<std::uint32_t> ticket_{};
  std::vector<OpenOperation> open_{};
  std::vector<std::uint32_t> free_tickets_{};
  std::uint32_t open_count_ = 0;

  std::vector<std::vector<OperationIndex>> drained_{};  // drain lines per topic
  std::vector<OperationIndex> orphans_{};               // reads of what nobody wrote (so far)
  // Feed at level total: per group of clients and message, a bit for each client that was handed,
  // on the message's topic, something that the agreed order puts after it. Empty for a group that
  // lacks nothing.
  static constexpr ClientId kClientsAtOnce = 64;
  std::vector<std::vector<std::uint64_t>> agreed_before_{};
  // Whether some message is such: most histories have none, and need not be looked through for it.
  bool some_conflicted_ = false;
  bool some_lost_ = false;
  bool has_transactions_ = false;
  bool foreign_ = false;
  std::string contaminated_{};
  bool dirty_ = false;
  enum Fed : std::uint8_t { kNotFed, kInvoked, kCompleted };
  GrowingArray<std::uint8_t> fed_{};  // per operation: what it was fed by last

  Counts counts_{};
  std::array<Judgement, kGuaranteeCount> judgements_{};
  std::array<std::vector<Finding>, kGuaranteeCount> findings_{};  // the first of each kind
  std::array<std::optional<Undecided>, kGuaranteeCount> undecided_{};
  std::vector<Guarantee> found_order_{};
  std::optional<Violation> first_{};
  std::vector<OperationIndex> rests_on_{};  // the publishes first_ speaks of
};

}  // namespace causalcheck
