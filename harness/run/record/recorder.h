#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/client_steps.h"
#include "checker/history.h"
#include "harness/backend.h"
#include "harness/run/record/hold_events.h"
#include "harness/run/record/payload.h"
#include "harness/store/call.h"
#include "harness/store/call_variant.h"
#include "harness/store/value_shape.h"
#include "harness/store/view_reporter.h"
#include "harness/support/result.h"
#include "harness/transactions.h"

namespace causalcheck {

struct ListedEntry;

/// What a recorder has to know of a run before it begins.
struct RecordedRun {
  std::uint64_t id = 0;  // stands in every payload
  std::vector<std::string> clients{};
  std::vector<std::string> topics{};
  std::vector<std::string> nodes{};  // as Backend::nodes says
  Declaration declared{};            // what is judged
  bool faults_asked = false;
  std::uint32_t filler_bytes = 0;
  bool is_scripted = false;
};

/// What a client was last told that a topic holds: a message, or kNothing; kNoCondition when it
/// does not know.
struct Held {
  MessageId message = kNoCondition;
  Slot slot = kNoSlot;
};

/// A call that a client makes. The client fills in the first group, and `call` with its verb and
/// each step's action and `topic_id`. Recorder::begin_call adds the rest. It makes the payload of
/// each write, unless that points to a text already.
struct ClientCall {
  ClientId client = 0;
  Call call{};
  Held condition{};    // of Verb::kPutIf
  ValueShape value{};  // of a single put
  CallVariant variant{};

  OperationIndex first = 0;  // of its operations, which follow on each other
  Position start = 0;
  std::unique_ptr<Entry> expected{};  // what `call.expected` points to

  void add(TopicId topic, StepAction action = StepAction::kGet) {
    CallStep& step = call.steps.add();
    step.topic_id = topic;
    step.action = action;
  }
};

/// A publish that was recorded and now has to be made.
struct WriteCall {
  OperationIndex operation = 0;
  TopicId topic = 0;
  bool is_delete = false;
  std::string_view payload{};  // valid until the next `begin`
  /// What its topic has to hold, for it to be made; `expected` is that message as the client knows
  /// it.
  MessageId condition = kNoCondition;
  Entry expected{};
  ValueShape value{};
  CallVariant variant{};
};

/// One request that reads several topics, as as many reads that follow on each other.
struct ReadCalls {
  OperationIndex first = 0;
  std::size_t count = 0;
};

/// A transaction that was recorded and now has to be made: one operation for each step, which
/// follow on each other.
struct TransactionCall {
  OperationIndex first = 0;
  struct Step {
    TopicId topic = 0;
    bool writes = false;
    bool is_delete = false;      // of a write
    std::string_view payload{};  // of a write; valid as that of a WriteCall
  };
  std::vector<Step> steps{};
  [[nodiscard]] bool writes() const;
};

/// A receive that is under way.
struct ReceiveCall {
  OperationIndex operation = 0;
};

/// What an answer to a read taught its reader.
struct Observed {
  std::uint32_t news = 0;         // messages of other clients that it had never observed before
  std::uint32_t own = 0;          // own ones, likewise
  std::uint32_t handed_over = 0;  // all that a receive brought, copies and all
  Slot slot = kNoSlot;            // of what a poll showed
  bool failed = false;            // no answer
  bool unknown = false;           // the operation ended info
};

/// Records one run: keeps its History and the one order of all calls and returns.
///
/// A publish takes its position before the backend is called, a read after the answer is in hand.
/// Each message is named after its publish event, the client's label and step ("C2"), and each
/// client's steps are counted as the checker counts them; only where a failed message is read while
/// its outcome is still open can the two differ, and names stay unique even then.
///
/// With kManyThreads every function may be called from any thread at any time, one call after
/// another of each operation; else from one thread. Buffers are kept from run to run.
class Recorder {
 public:
  enum class Calls : std::uint8_t { kOneThread, kManyThreads };
  explicit Recorder(Calls calls = Calls::kOneThread) : threads_(calls == Calls::kManyThreads) {}
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  /// Forgets the run before and starts one. `checker`, if any, is fed from here on, and `holds`
  /// and `views` are asked after each commit and receive.
  void begin(const RecordedRun& run, Checker* checker, HoldReporter* holds = nullptr,
             ViewReporter* views = nullptr);

  /// A client that restarted without its state: another client from here on.
  ClientId add_client(std::string label);
  /// The client's later operations belong to a new session.
  void new_session(ClientId client);
  /// The client left for good.
  void leave(ClientId client);

  /// A fault of ours takes effect on `target` from here on: a client's label, a node, or empty for
  /// everything. `call` is the start of the operation it acts on; 0: not on a single one. Returns
  /// the number by which `end_fault` ends it; until then it lasts.
  std::size_t begin_fault(std::string kind, std::string target, Position call = 0);
  [[nodiscard]] Position start_of_fault(std::size_t fault);
  void end_fault(std::size_t fault);
  /// Sets FaultWindow::detail.
  void describe_fault(std::size_t fault, std::string detail);
  /// The store itself failed. The window never ends.
  void record_failure(std::string kind, std::string detail);
  /// The fault did not take effect after all: it was asked for only.
  void take_back_fault(std::size_t fault);

  /// What `client` was last told of `topic`.
  [[nodiscard]] Held held(ClientId client, TopicId topic);

  /// Records a call of any verb, before it is made.
  void begin_call(ClientCall& made);
  /// Records its return, and may move from `reply`. Returns what its first step taught, and appends
  /// that of every step to `each`. A call that is never completed has an unknown outcome.
  Observed complete_call(const ClientCall& made, Result<Reply>& reply,
                         std::vector<Observed>* each = nullptr);
  /// Records calls of the whole API that have been made, and moves from them. Their starts and ends
  /// count from 1.
  void add_api_calls(std::span<ApiCall> calls);
  /// Replaces the history by that of a run on a simulated network.
  void adopt(History history);
  /// Takes back the last call of a table, which is a read that will be repeated. False if anything
  /// else was recorded since it began.
  [[nodiscard]] bool retract_api_call();
  /// Sets ApiCall::was_repeated and `outlasted_lag` of the last call of a table.
  void note_repeated(bool outlasted_lag);
  /// Sets ApiCall::kept_connection of `made`, if it is a call of a table.
  void note_kept_connection(const ClientCall& made);
  /// Of the call with this start: which node it went to; that no fault explains its error.
  void note_node(Position call, std::string node);
  void note_unexplained(Position call);
  /// The same for a call of the whole API, which History::calls then has too.
  void note_unexplained(const ApiCall& call);
  [[nodiscard]] bool has_unexplained_errors() const { return has_unexplained_errors_; }
  /// The first error of a plain call whose facts show a bug in a table's code. Null if none does.
  [[nodiscard]] const Error* first_bug() const;
  /// Fills History::calls, which a run does not pay for as it goes. Each key gets `key_prefix`.
  void describe_calls(const std::string& key_prefix,
                      const std::function<void(std::string&)>& edit_error);

  // The pairs below do the same for one kind of call each.

  /// Records the call of a publish, before it is made: makes its message and its payload. It is to
  /// replace what the `condition` says, if that says anything. The payload is an ordinary one where
  /// `value` would not tell this write from another.
  WriteCall begin_write(ClientId client, TopicId topic, bool is_delete, const Held& condition = {},
                        ValueShape value = {});
  /// Records the return. An operation that is never completed ended info.
  void complete_write(OperationIndex operation, const Result<Ack>& answer);

  OperationIndex begin_read(ClientId client, TopicId topic);
  Observed complete_read(OperationIndex operation, const Result<std::optional<Entry>>& answer);

  /// The same for one request that reads `topics`: a read of each, all called at one place, which
  /// return one after another. Observations are in the order of the topics.
  ReadCalls begin_reads(ClientId client, const std::vector<TopicId>& topics);
  std::vector<Observed> complete_reads(const ReadCalls& call,
                                       const Result<std::vector<std::optional<Entry>>>& answer);

  /// The same for a transaction with these steps, of which no two are on one topic; the payloads
  /// are made here. Observations are in the order of the steps, those of writes empty. An error is
  /// one of all steps.
  TransactionCall begin_transaction(ClientId client, std::vector<TransactionCall::Step> steps);
  std::vector<Observed> complete_transaction(const TransactionCall& call,
                                             const Result<std::vector<StepAnswer>>& answer);

  /// A receive that hands over n messages is n reads, each at its own position: the first is called
  /// where the receive was, each later one where the one before it returned. One that brings
  /// nothing, or fails, is one such read of each topic, all called where the receive was; those of
  /// the second topic and on enter the history, and reach the checker, at the return only, and
  /// count as overlaps only what was still open there.
  ReceiveCall begin_receive(ClientId client);
  Observed complete_receive(const ReceiveCall& call, const Result<std::vector<Delivered>>& answer);

  /// Records what `topic` holds at node `node` (an index into RecordedRun::nodes) at the end: a
  /// line for each entry, info for one that is unreadable; one line without a message when it is
  /// empty; one info line when it could not be listed.
  void record_drain(TopicId topic, std::uint32_t node, const Result<std::vector<Entry>>& entries);

  /// Events so far: publishes, and observations other than repeats.
  [[nodiscard]] std::uint64_t events() const { return events_; }
  /// After the drain. An entry that contradicts what the history has in its slot becomes a drain
  /// line whose node names the reader. Entries that agree leave no trace.
  void record_listed(const std::vector<ListedEntry>& listed);

  /// The writes whose values were not ordinary, in the order of their calls.
  [[nodiscard]] const std::vector<std::pair<OperationIndex, ValueShape>>& unusual_values() const {
    return unusual_values_;
  }
  /// Notes for the saved plan how `operation` is made. Not while others record.
  void note_variant(OperationIndex operation, CallVariant variant) {
    if (variant != CallVariant{}) variants_.emplace_back(operation, variant);
  }
  [[nodiscard]] const std::vector<std::pair<OperationIndex, CallVariant>>& variants() const {
    return variants_;
  }
  /// The message that a read of `topic` would show by `entry`; kNothing for a delete, none if it is
  /// nothing that this run wrote. Records nothing. Not while others record, like the next two.
  [[nodiscard]] std::optional<MessageId> value_of(TopicId topic, const Entry& entry) const;
  /// Whether the checker has found a violation that nothing can take back.
  [[nodiscard]] bool has_violation();
  /// The clients and topics of the reads that showed a value which had to expire. From here on such
  /// a value counts as damaged.
  [[nodiscard]] std::set<std::pair<ClientId, TopicId>> end_expiry() {
    has_expired_values_ = false;
    return std::exchange(saw_expiring_, {});
  }
  /// This run is not checked for `id`, an opt-in guarantee, after all.
  void withdraw_claim(Guarantee id) { history_.declared.claims.erase(id); }

  /// What was recorded so far. Not while others record.
  [[nodiscard]] const History& history() const { return history_; }
  /// What the backend said of messages that had to wait, as lines of a history file.
  [[nodiscard]] std::vector<std::string> hold_lines() const;
  /// True when something was recorded that the incremental checker has not seen as it stands now: a
  /// payload that differs from what was written, noticed after the write. Judge the whole again.
  [[nodiscard]] bool touched_the_past() const { return touched_the_past_; }

 private:
  struct MessageState {
    OperationIndex write = 0;
    ClientId sender = 0;
    TopicId topic = 0;
    bool written = false;  // by this run, not just seen
    bool failed = false;
  };
  struct ClientState {
    ClientSteps<MessageId> steps{};
    std::uint32_t session = 1;
    std::uint64_t received = 0;  // messages, copies and all
  };

  struct HoldAt {
    HoldEvent event{};
    Position position = 0;  // of the latest event by then
  };

  /// What the operations of a call do not say. Most calls have none.
  struct CallDetail {
    std::optional<Error> error{};
    std::string node{};
    std::optional<std::vector<std::string>> listed{};
    bool is_unexplained = false;
  };

  [[nodiscard]] std::unique_lock<std::mutex> guard() {
    return threads_ ? std::unique_lock(mutex_) : std::unique_lock<std::mutex>();
  }
  OperationIndex call(const Operation& operation);
  void finish(OperationIndex operation);
  void append_returned(const Operation& operation);
  void collect_holds();
  void collect_views(ClientId client);
  void collect_end_of_group();
  OperationIndex write(ClientId client, TopicId topic, bool is_delete, const Held& condition,
                       std::uint32_t transaction, ValueShape value = {},
                       std::string_view text = {});
  void begin_step(ClientCall& made, CallStep& step, std::uint32_t transaction);
  void begin_other_call(ClientCall& made);
  void complete_api_call(const ClientCall& made, Result<Reply>& reply);
  [[nodiscard]] Entry entry_of(const Held& held) const;
  Observed answered_by_name(OperationIndex read, const std::vector<std::string>& names);
  void note_odd_reply(const Operation& read, const Entry& entry);
  [[nodiscard]] std::optional<RecordedValue> value_in(const Operation& o) const;
  [[nodiscard]] RecordedValue value_of_message(MessageId message) const;
  [[nodiscard]] RecordedCall describe_call(const std::vector<OperationIndex>& group, Via via) const;
  [[nodiscard]] bool can_identify(TopicId topic, ValueShape value) const;
  [[nodiscard]] std::optional<MessageId> written_as(TopicId topic, const Entry& entry) const;
  void written(OperationIndex index, const Error* error, const Ack* ack);
  Observed answered(OperationIndex read, const Error* error, const Entry* found);
  [[nodiscard]] Held& held_by(ClientId client, TopicId topic) {
    return held_[client * history_.topics.size() + topic];
  }
  Observed complete_empty(OperationIndex first, const Result<std::vector<Delivered>>& answer);
  void fill(Operation& operation, const Entry& entry);
  MessageId identify(Operation& operation, const Entry& entry);
  MessageId message_named(std::string name);
  std::uint32_t digest_index(std::string digest);
  void observe(const Operation& operation, Observed& observed);
  bool first_sight(ClientId client, MessageId message);
  Operation read_of(ClientId client, TopicId topic, Position start) const;

  const bool threads_;
  std::mutex mutex_{};
  Checker* checker_ = nullptr;
  HoldReporter* reporter_ = nullptr;
  ViewReporter* group_ = nullptr;
  std::vector<HoldAt> holds_{};
  RunTag tag_{};
  std::uint32_t filler_bytes_ = 0;
  bool slots_ = false;
  bool feed_ = false;
  History history_{};
  Position next_ = 1;
  std::uint32_t transactions_ = 0;
  std::uint64_t events_ = 0;
  bool touched_the_past_ = false;
  std::vector<MessageState> messages_{};
  std::vector<ClientState> clients_{};
  std::vector<std::size_t> faults_{};   // where each that began stands in the history
  std::deque<std::string> payloads_{};  // by message; never shrinks, and its strings stay put
  std::vector<std::vector<std::uint8_t>> sights_{};  // by client and message: it observed it
  std::vector<Held> held_{};                         // by client and topic
  std::vector<std::pair<OperationIndex, ValueShape>> unusual_values_{};
  std::vector<std::pair<OperationIndex, CallVariant>> variants_{};
  /// The messages whose payloads do not begin with their number, by payload and topic.
  std::map<std::pair<std::string_view, TopicId>, MessageId> unnumbered_{};
  bool has_expired_values_ = false;
  std::set<std::pair<ClientId, TopicId>> saw_expiring_{};
  bool has_unexplained_errors_ = false;
  std::vector<RecordedCall> other_calls_{};   // that have no operations
  std::map<Position, CallDetail> details_{};  // by the start of the call
  /// What a read returned, where that is not the payload of its message. By its start and topic.
  std::map<std::pair<Position, TopicId>, std::optional<RecordedValue>> odd_replies_{};
};

}  // namespace causalcheck
