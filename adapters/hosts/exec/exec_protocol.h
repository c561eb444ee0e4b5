#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/store/call.h"
#include "harness/store/optional_methods.h"
#include "harness/store/served_store.h"
#include "harness/store/speaks_exec.h"
#include "harness/support/refusal.h"
#include "harness/transactions.h"

namespace causalcheck {

// The lines of docs/spec/exec-protocol.md. The only place that knows how they are written.

inline constexpr std::uint32_t kExecProtocol = 1;
/// What hello may answer, too: it declares something that a harness of protocol 1 would pass over.
inline constexpr std::uint32_t kExecProtocolMax = 2;

/// Requests that a program gets only when it offers them: they are named as its powers.
inline constexpr std::string_view kCommitIf = "commit_if";
inline constexpr std::string_view kPollAll = "poll_all";
/// As a power: transactions of every kind. The next two say that it takes only these.
inline constexpr std::string_view kTransact = "transact";
inline constexpr std::string_view kTransactReads = "transact_reads";
inline constexpr std::string_view kTransactWrites = "transact_writes";
/// `transact`, and a transaction may read a topic and write it in a later step.
inline constexpr std::string_view kTransactReadThenWrite = "transact_read_then_write";

/// A field of hello: the steps of a transaction may come in any order, with a topic in several.
inline constexpr std::string_view kTransactAnyOrder = "transact_any_order";

/// Which of them a session takes.
struct ExecSessionPowers {
  bool commit_if = false;
  bool poll_all = false;
  TransactionKinds transactions{false, false, false};
  MethodSet methods{};  // named by kMethodNames
  [[nodiscard]] bool transact() const {
    return transactions.reads || transactions.writes || transactions.both;
  }
};

/// What every request carries.
struct ExecCall {
  std::uint64_t id = 0;
  std::uint64_t session = 0;  // 0: of the backend as a whole
  std::int64_t deadline_ms = 0;
};

/// Each returns one line with its end.
[[nodiscard]] std::string hello_line(const ExecCall& call);
[[nodiscard]] std::string reset_line(const ExecCall& call, const RunInfo& run);
[[nodiscard]] std::string open_line(const ExecCall& call, const ClientInfo& client,
                                    const ResumeToken* resume);
/// The request for any call of a session.
[[nodiscard]] std::string call_line(const ExecCall& id, const Call& call);
[[nodiscard]] std::string drain_line(const ExecCall& call, std::string_view topic,
                                     std::string_view node);
/// For "receive", "close", "shutdown", "maintain", "reopen".
[[nodiscard]] std::string plain_line(const ExecCall& call, std::string_view op);
/// For "crash", "restart", "pause", "resume".
[[nodiscard]] std::string node_line(const ExecCall& call, std::string_view op,
                                    std::string_view node);

struct LockStepHello;

/// What a child says of itself.
struct ExecHello {
  BackendDeclaration declared{};
  std::vector<std::string> nodes{std::string()};
  bool pushes = false;   // deliver frames instead of answers to receive
  bool in_turn = false;  // answers one request before it looks at the next
  bool crashes = false;  // has the powers
  bool pauses = false;
  ExecSessionPowers sessions{};  // all of them have these
  bool declares_scope = false;
  bool process_per_client = false;
  bool partitions = false;
  bool names_leader = false;
  std::optional<Time> failover{};
  std::shared_ptr<const LockStepHello> lock_step{};  // null unless it is a simulation
  bool in_folder = false;                            // all its data are in $CAUSALCHECK_FOLDER
  bool closes = false;                               // `shutdown` closes that store cleanly
  bool can_take_turns = false;                       // it obeys kThreadsVariable
  std::map<std::string, std::string> near_misses{};  // as SpeaksExec has them
  /// What follows the run's id in each key, before the topic. None: the program does not say.
  std::optional<std::string> key_separator{};
  ServedStore served_by{};
  bool pairs_clients = false;  // with `process_per_client`, a process may also serve two
  Datum api{};                 // as OffersApi::api_offer; null if it has none
  bool remounts = false;       // it answers `unmount` and `mount`
  bool detects_corruption = false;
  SpeaksExec::Gaps gaps{};
  bool takes_packed_calls = false;
};

/// What the answer to a request has to have, when its outcome is ok: without it "there is nothing"
/// could not be told from a name that was misspelt.
enum class ExecBrings : std::uint8_t {
  kPlain,    // nothing but the outcome
  kSlot,     // "slot", a number
  kEntry,    // "entry", null when there is nothing
  kEntries,  // "entries"
  kFound,    // the same, with null where there is nothing
};

/// A line that a child printed: the answer to a request, or messages handed over unasked.
struct ExecFrame {
  std::optional<std::uint64_t> id{};
  std::uint64_t session = 0;  // of messages handed over
  Outcome outcome = Outcome::kOk;
  bool undecodable = false;
  std::string text{};
  std::optional<Slot> slot{};
  std::optional<Entry> entry{};
  std::vector<Delivered> delivered{};
  std::vector<std::size_t> nothing_at{};  // places in `delivered` that stand for nothing
  std::vector<Slot> slots{};              // of the writes of a transaction
  ExecSessionPowers powers{};             // of the session that was opened
  bool has_entry = false;                 // whether the line has these members, whatever they hold
  bool has_entries = false;
  std::string resume{};
  std::optional<ExecHello> hello{};
  std::vector<Entry> earlier{};  // what a poll that read a whole log found in front of `entry`
  std::string leader{};
  std::string node{};                                // that answered a call
  std::optional<std::vector<std::string>> listed{};  // as Reply::topics
  Datum api{};                                       // what concerns the whole API
  std::shared_ptr<const ErrorFacts> facts{};         // of an error in the user's code
  std::optional<std::string> skip{};                 // why the user's test is skipped
};

/// Takes a line apart. Unknown fields are ignored, except for a misspelt one in a hello.
/// Errors: what was expected and what came, for people; of a hello, what it lacks.
[[nodiscard]] Attempt<ExecFrame> parse_frame(std::string_view line);

/// What `answer` lacks, as "expected ..."; nothing when it has all that it has to bring.
[[nodiscard]] std::optional<std::string> lacks(const ExecFrame& answer, ExecBrings brings);

}  // namespace causalcheck
