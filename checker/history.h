#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/declaration.h"
#include "checker/invocation.h"
#include "checker/recorded_call.h"

namespace causalcheck {

/// Indices into the tables of a History. Dense from 0.
using ClientId = std::uint32_t;
using TopicId = std::uint32_t;
using MessageId = std::uint32_t;
using OperationIndex = std::uint32_t;
using ViewIndex = std::uint32_t;

/// A place in the one global instrumentation order, from 1. Equal positions do not precede each
/// other.
using Position = std::uint64_t;

/// A position the backend gave a message in its topic's log. Zero or larger when known.
using Slot = std::int64_t;

inline constexpr ClientId kDrainClient = std::numeric_limits<ClientId>::max();
/// A read that found nothing, or an operation whose message nobody could tell.
inline constexpr MessageId kNothing = std::numeric_limits<MessageId>::max();
inline constexpr Slot kNoSlot = -1;
/// The `expected` of an operation that has no condition.
inline constexpr MessageId kNoCondition = kNothing - 1;

/// The end of an operation that has not returned (yet, or never).
inline constexpr Position kNever = std::numeric_limits<Position>::max();

/// What a client may conclude about an operation. docs/spec/semantics.md, "Outcomes".
enum class Outcome : std::uint8_t {
  kOk,    // it happened
  kFail,  // it certainly did not happen
  kInfo,  // unknown: it may have happened, may happen later, may never
};

enum class OperationKind : std::uint8_t { kWrite, kRead };

/// One operation of a recorded history: a call and its return.
///
/// A write takes its event number at `start`, before the backend is called; a read at `end`, after
/// the answer is in hand. While `end` is kNever the outcome is open; at the end of a history such
/// an operation counts as kInfo, whatever `outcome` says.
struct Operation {
  Position start = 0;
  Position end = kNever;
  Slot slot = kNoSlot;
  ClientId client = kDrainClient;  // kDrainClient: a line of the durable log read at the end
  TopicId topic = 0;
  MessageId message = kNothing;
  std::uint32_t session = 1;
  std::uint32_t node = 0;     // index into History::nodes plus 1; 0 when not told
  std::uint32_t payload = 0;  // index into History::payloads plus 1; 0 when not told
  /// Of a conditional write: the message that it was to replace, or kNothing.
  MessageId expected = kNoCondition;
  /// Operations of one transaction have the same number, from 1 in a history; 0: on its own.
  std::uint32_t transaction = 0;
  OperationKind kind = OperationKind::kRead;
  Outcome outcome = Outcome::kOk;
  bool is_delete = false;    // the message is a delete; a delete is a message like any other
  bool undecodable = false;  // an answer came and could not be decoded; the outcome is kInfo
  bool foreign = false;      // the payload bears the id of another run

  [[nodiscard]] bool is_drain() const { return client == kDrainClient; }
  [[nodiscard]] bool is_write() const { return kind == OperationKind::kWrite; }
  [[nodiscard]] bool is_conditional() const { return expected != kNoCondition && is_write(); }
  bool operator==(const Operation&) const = default;
};

/// A window in which a fault of ours took effect. `end` is kNever while it lasts.
struct FaultWindow {
  std::string kind{};    // one of docs/spec/semantics.md's fault names
  std::string target{};  // a client's label, a node, or empty: everything
  Position start = 0;
  Position end = kNever;
  Position call = 0;  // the start of the operation it acted on; 0: not on a single one
  /// What exactly happened, for people: "last 212 bytes of 000003.log dropped".
  std::string detail{};
  /// It was not injected: the store itself failed, in the way that `kind` names.
  bool is_failure = false;
  bool operator==(const FaultWindow&) const = default;
};

/// A client that left for good.
struct Leave {
  ClientId client = 0;
  Position at = 0;
  bool operator==(const Leave&) const = default;
};

/// That a member of a group installed a view. The numbers of one client's views grow.
struct InstalledView {
  ClientId client = 0;
  Position at = 0;
  std::uint64_t number = 0;
  std::vector<ClientId> members{};  // in any order
  bool operator==(const InstalledView&) const = default;
};

/// The number of the view that a message bears: the one in which it was sent.
struct SentInView {
  MessageId message = 0;
  std::uint64_t number = 0;
  bool operator==(const SentInView&) const = default;
};

/// A member of a group that still waited for a view when the run ended.
struct StalledMember {
  ClientId client = 0;
  Position at = 0;
  bool operator==(const StalledMember&) const = default;
};

/// Something that happened in a simulated network, other than a call.
struct NetworkEvent {
  enum class Kind : std::uint8_t { kSend, kReceipt, kFault, kHeal, kState, kSync, kSynced };
  Kind kind = Kind::kSend;
  Position at = 0;
  double ms = 0;
  std::uint32_t from = 0;  // the nodes of a message
  std::uint32_t to = 0;
  /// The position of a receipt's send, or of the fault that met a send. Otherwise 0.
  Position cause = 0;
  std::string text{};  // the message that is sent, a state, or what a fault or its end does

  [[nodiscard]] bool is_change() const { return kind == Kind::kFault || kind == Kind::kHeal; }
  /// It happened inside the node `from`, and may share its position with other events.
  [[nodiscard]] bool is_note() const { return kind >= Kind::kState; }

  bool operator==(const NetworkEvent&) const = default;
};

/// A line that the store has printed.
struct OutputLine {
  Position after = 0;  // the start of a call or fault, or an event of the network
  std::optional<std::uint32_t> node{};
  std::optional<double> ms{};
  std::string text{};
  bool operator==(const OutputLine&) const = default;
};

/// Something about a history that its reader could not make sense of, in a sentence for people.
struct Doubt {
  std::string text{};
  /// What was not understood could have decided the verdict: nothing is then said to hold.
  bool decides = false;
  bool operator==(const Doubt&) const = default;
};

struct TableOffer;

/// Keeps a table's offer parsed, beside its JSON. It says nothing by itself, so all are equal.
struct ParsedOffer {
  std::shared_ptr<const TableOffer> last{};
  bool operator==(const ParsedOffer&) const { return true; }
};

/// What one run recorded, or a file told. Operations refer to the tables by index.
///
/// Clients are told apart by label: "A~2" is the second incarnation of A and another client as far
/// as order is concerned. Order of `operations` is free; the recorder appends by `start`.
struct History {
  std::vector<std::string> clients{};
  std::vector<std::string> topics{};
  std::vector<std::string> messages{};
  std::vector<std::string> nodes{};
  std::vector<std::string> payloads{};  // digests
  std::vector<Operation> operations{};
  std::vector<FaultWindow> faults{};
  std::vector<Leave> leaves{};
  Declaration declared{};
  bool has_header = false;        // then a missing drain means that the run was cut off
  bool payloads_checked = false;  // payloads carry the run's id and a checksum
  bool faults_asked = false;      // faults were asked for in this run
  std::vector<Doubt> doubts{};    // of whoever read it from a file
  // Of a group with views:
  std::vector<InstalledView> views{};
  std::vector<SentInView> sent_in{};
  std::vector<StalledMember> stalls{};
  /// By start. Empty unless the harness recorded the run.
  std::vector<RecordedCall> calls{};
  /// The run followed a script, so it has only the final reads that the script lists.
  bool is_scripted = false;
  /// Of a run of the whole API, by start, in place of `operations` and `calls`. The first one is
  /// ApiVerb::kOpen.
  std::vector<ApiCall> api_calls{};
  /// By position. It has the messages only if the run has failed.
  std::vector<NetworkEvent> network_events{};
  /// Only of a failure that is being shown. Files do not have it, so a new print changes no
  /// history.
  std::vector<OutputLine> output{};
  ParsedOffer offer{};  // the result of ApiVerb::kOpen
  bool operator==(const History&) const = default;
};

/// The first failure of the store that `history` records; null if there is none.
const FaultWindow* failure_in(const History& history);

/// The call that `operation` is a step of; null if that is not recorded.
const RecordedCall* call_with(const Operation& operation, const History& history);

/// "A~2" split into its base label and incarnation; "A" is incarnation 1.
struct Incarnation {
  std::string_view base{};
  std::uint32_t number = 1;
};
Incarnation incarnation_of(std::string_view label);

/// By client, whether it is live: it did not leave, and has no later incarnation.
std::vector<bool> live_clients(const History& history);

/// The label of the client with this index: A, B, ... Z, AA, AB, ...
std::string client_label(ClientId index);

/// The name of a client's event: "C2"; with a dot where the label does not end in a letter:
/// "A~2.1".
std::string event_symbol(std::string_view label, std::uint32_t step);

}  // namespace causalcheck
