#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/store/file_system.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/call_script.h"
#include "harness/workload/plan/planned_call.h"
#include "harness/workload/plan/program.h"

namespace causalcheck {

/// How the deterministic scheduler picks who goes on.
enum class StrategyKind : std::uint8_t {
  kUniform,       // every runnable client with equal chance
  kPriorities,    // fixed priorities with one to three change points (PCT)
  kStall,         // uniform, but one client stops at a chosen point and stays behind for a while
  kStay,          // uniform, but half of the time the running fiber simply goes on
  kPartialOrder,  // each step draws a priority and waits until that is the highest (basic POS)
  kSwarm,         // each run its own way, and for a while the rare draws of a backend are frequent
  kDetours,    // uniform, with other luck from each change point on: a run near one that is known
  kSearch,     // of a program, all of whose interleavings are gone through
  kRarePaths,  // sends calls down the paths that they rarely take, and delays them there
};
inline constexpr std::array kStrategyKinds{
    StrategyKind::kUniform, StrategyKind::kPriorities,   StrategyKind::kStall,
    StrategyKind::kStay,    StrategyKind::kPartialOrder, StrategyKind::kSwarm,
    StrategyKind::kDetours, StrategyKind::kSearch,       StrategyKind::kRarePaths};

struct Strategy {
  StrategyKind kind = StrategyKind::kUniform;
  /// kPriorities: the change points, counted in scheduling steps of the run from 1, at which the
  /// client that made the step drops to the end. kDetours counts its own in the same way.
  std::vector<std::uint32_t> change_points{};
  /// kPriorities: clients from highest to lowest. Clients not listed come last, in order.
  std::vector<std::uint32_t> order{};
  /// kStall: this client makes no step between its own `stall_at`-th and the moment at which all
  /// others together have made `stall_length` more, or nobody else can go on.
  std::uint32_t stalled_client = 0;
  std::uint32_t stall_at = 0;
  std::uint32_t stall_length = 0;
  bool operator==(const Strategy&) const = default;
};

/// What the clients do, beside publishing and observing. Chances are in 1000.
struct Workload {
  std::uint32_t answer_permille = 1000;  // chance that a new observation is answered by a publish
  std::uint32_t delete_permille = 0;     // chance that a publish is a delete
  std::uint32_t only_read = 0;           // this many clients, from the last one, never publish
  std::uint32_t only_write = 0;          // this many of the others, from the last one, never read
  std::uint32_t leave_permille = 0;      // chance per publish that a client leaves for good
  std::uint32_t join_late = 0;  // this many clients, from the last one, join after half the events
  std::uint32_t offline_permille = 0;  // chance per publish that a client buffers for a while first
  std::uint32_t restart_permille = 0;  // chance per publish that a client loses its state
  std::uint32_t reread_permille = 100;  // chance per read that the client reads again at once
  std::uint32_t filler_bytes = 0;       // what a payload carries beside its fields
  /// Of sessions with these powers: the chance that a publish is a conditional write, that a read
  /// asks for several topics at once, and that either is a transaction. Not told: see power_use.
  std::optional<std::uint32_t> conditional_permille{};
  std::optional<std::uint32_t> read_many_permille{};
  std::optional<std::uint32_t> transaction_permille{};
  /// If not 0, only this many topics, from the first, are read whenever they change. The others are
  /// cold: mostly written once, and read much later.
  std::uint32_t hot_topics = 0;
  std::uint32_t cold_permille = 0;     // chance that a publish goes to a cold topic
  std::uint32_t burst_max = 0;         // publishes that may follow one before anybody is told
  std::uint32_t sized_permille = 0;    // chance that a value has a size of its own,
  std::uint32_t size_max = 0;          // of up to so many bytes
  std::uint32_t awkward_permille = 0;  // chance that a value is not ValueKind::kPlain
  /// Of sessions with OptionalMethods, and see power_use where not told: the chance that a read is
  /// a listing, that a write has an expiry, and that maintenance or a reopening precedes it. With
  /// any chance of the last, the store is reopened before the final read too. Clients subscribe
  /// unless `subscribes` is 0.
  std::optional<std::uint32_t> list_permille{};
  std::optional<std::uint32_t> expiry_permille{};
  std::optional<std::uint32_t> maintain_permille{};
  std::optional<std::uint32_t> reopen_permille{};
  std::optional<std::uint32_t> subscribes{};
  bool operator==(const Workload&) const = default;
};

/// Environment variables that matter to a backend, by name. Whoever makes the backend sets them.
using Environment = std::map<std::string, std::string>;

inline constexpr std::uint32_t kLongFaultPicks = 840;
inline constexpr std::uint32_t kLongFaultMaxMs = 600'000;
inline constexpr std::uint32_t kLongFaultsMax = 64;  // of one run

/// The file call of a node before which a crash or power loss comes, or which an I/O error fails.
/// If the script gets to a call that is due after the fault first, a kill comes then.
struct FileAim {
  /// Where the count begins: at once, at the next call that creates or truncates a file, or at the
  /// next rename or removal.
  enum class From : std::uint8_t { kTrigger, kCreation, kRename };
  From from = From::kTrigger;
  std::uint32_t calls = 0;  // so many calls that change or sync files still run
  /// If these are set, only the calls at that site count (harness/faults/file_sites.h). Clients
  /// then wait while the nodes are down.
  std::string phase{};
  std::string call{};  // "fsync of *.log"
  bool operator==(const FileAim&) const = default;
};

/// A fault of the nodes that outlasts an election. docs/reference/clusters.md describes the
/// targets.
struct LongFault {
  enum class Target : std::uint8_t {
    kLeader,
    kFollower,
    kMinority,
    kOneWay,
    kBridge,
    kAll,
    kSame,  // the nodes of the fault before it
  };
  std::string kind{};  // the name of a FaultKind
  Target target = Target::kLeader;
  std::uint32_t pick = 0;  // below kLongFaultPicks: which followers, which direction
  /// It begins when the run has so many. One that is aimed at a site gets so many bulk writes.
  std::uint32_t after_events = 0;
  std::uint32_t length_ms = 0;
  std::uint32_t recovery_ms = 0;  // clients go on for so long after it
  /// It is one of a sequence, even if it is the only one left: it ends early once a new leader is
  /// elected, and a replay injects it whether or not a call is due after it.
  bool in_sequence = false;
  bool overlaps = false;           // it begins while the fault before it is in effect
  bool is_graceful = false;        // an upgrade stops the nodes with SIGTERM
  bool needs_new_cluster = false;  // the run that has it begins on one
  std::optional<FileAim> aim{};
  bool operator==(const LongFault&) const = default;
};

/// The store that a script of the whole API was drawn for. A plan never makes a store disposable.
enum class StoreNeed : std::uint8_t {
  kAny,
  kDisposable,  // on another store it can break, but never holds
};

/// Everything random in a run. A value: same plan, same bytes of history (deterministic backends).
///
/// The shape is drawn from the seed; the choices are drawn lazily from the same seed while the run
/// goes on, or stand here explicitly in a saved plan, which then needs no seed.
struct Plan {
  std::uint64_t seed = 0;
  std::string backend{};  // as given on the command line
  std::uint32_t clients = 3;
  std::uint32_t topics = 1;
  std::uint32_t events = 100;  // publishes and observations, before the drain
  std::uint32_t pipeline = 1;  // commits in flight per client
  Workload workload{};
  Strategy strategy{};
  std::vector<std::int32_t> clock_offsets_ms{};  // per client
  std::vector<std::string> faults{};             // kinds armed in this run
  std::optional<std::vector<std::uint32_t>> choices{};
  /// Of a recorded run on threads that has no script, for a replay of its calls. Of other runs it
  /// only says which writes had unusual values, and which calls used optional methods.
  std::vector<PlannedCall> calls{};
  Environment environment{};
  /// Where not empty, what the clients do: then events, pipeline and workload say nothing.
  CallProgram program{};
  bool topics_apart = false;  // order is checked within each topic only
  /// Convergence is checked unless the claims are replaced, and final reads are repeated until they
  /// agree.
  bool converges = false;
  /// It takes the place of the run's short faults of nodes, if its kind is one of `faults`.
  std::optional<LongFault> long_fault{};
  FileSystem file_system = FileSystem::kJournal;  // of a simulated power loss
  /// Where not empty, all calls and faults of the run: then the workload says nothing.
  CallScript script{};
  /// How many replays miss the failure of `script` once in a hundred times. 0: the usual number.
  std::uint32_t tries = 0;
  /// Of a script of the whole API, as RunInfo::api_options.
  std::map<std::string, std::uint32_t> options{};
  std::vector<LongFault> later_faults{};  // those that follow `long_fault`
  StoreNeed store = StoreNeed::kAny;
  /// Once its nodes have had so many events, the script goes on with its ending. 0: no limit.
  std::uint32_t network_events_max = 0;
  /// A client goes on with its connection after a network error, as applications do, until a second
  /// call on it fails. Otherwise it connects again at once.
  bool keeps_connections = false;
  /// The kind of run that its script was drawn as (docs/reference/budget.md). It may be empty.
  std::string kind{};
  /// Of a targeted run: the number of earlier runs for its target.
  std::optional<std::uint32_t> turn{};
  bool operator==(const Plan&) const = default;
};

/// The dimensions in which the plans of a campaign differ from its options. Each plan varies a
/// random subset of them (swarm testing). docs/reference/older-adapters.md has the distributions.
struct Variety {
  bool keys = false;    // up to kPlanTopicsMax topics, hot and cold
  bool sizes = false;   // a size for each value
  bool values = false;  // empty, non-ASCII and other awkward values
  bool bursts = false;  // many writes in a row
  bool events = false;  // some long runs
  // What follows from the backend, and goes into Plan::topics_apart and Plan::converges.
  bool keys_apart = false;
  bool converges = false;
  bool operator==(const Variety&) const = default;
};

/// The long faults of a campaign.
struct LongFaultOptions {
  std::uint32_t one_in = 0;  // one seed of so many has one; 0: none has
  std::string asked{};       // the value of --long-faults, if it was given
  // What follows from the backend.
  std::vector<std::string> kinds{};
  std::uint32_t failover_ms = 0;
  bool cuts_links = false;
  bool stops_all = false;
  bool checks_replicas = false;  // goes into Plan::converges
  bool in_sequence = false;      // a run has several
  std::uint32_t nodes = 0;
  bool operator==(const LongFaultOptions&) const = default;
};

/// What a campaign lets its plans range over.
struct PlanOptions {
  std::string backend{};
  std::uint32_t clients = 3;
  std::uint32_t topics = 1;
  std::uint32_t events = 100;
  std::uint32_t pipeline = 1;         // at most; each plan draws from 1 to this
  std::vector<std::string> faults{};  // kinds asked for; each plan arms some of them
  /// When set, every plan has this workload; else each draws its own.
  std::optional<Workload> workload{};
  bool deletes = true;  // false: no plan has any
  Environment environment{};
  /// When set, every plan has a strategy of this kind; else each draws its own. kSwarm and
  /// kRarePaths are mixtures in themselves: one of their plans in four has another kind.
  std::optional<StrategyKind> strategy{};
  /// When not set, nothing of it varies.
  std::optional<Variety> variety{};
  LongFaultOptions long_faults{};
  FileSystem file_system = FileSystem::kJournal;
  /// If not empty, a campaign makes only runs of this kind, and no targeted ones.
  std::string kind{};
  bool operator==(const PlanOptions&) const = default;
};

inline constexpr std::uint32_t kPlanClientsMax = 256;
inline constexpr std::uint32_t kPlanTopicsMax = 64;
inline constexpr std::uint32_t kScriptKeysMax = 4096;  // takes the place of kPlanTopicsMax
inline constexpr std::uint32_t kPlanEventsMax = 10'000'000;
inline constexpr std::uint32_t kPlanPipelineMax = 64;
inline constexpr std::uint32_t kPlanTriesMax = 10'000;
inline constexpr std::uint32_t kPlanFillerBytesMax = 1 << 20;
inline constexpr std::int32_t kPlanClockOffsetMaxMs = 86'400'000;
/// clients x topics x events: what the tables of one run grow with.
inline constexpr std::uint64_t kPlanSizeMax = 1'000'000'000;

/// The plan that `seed` means under `options`: the same on every machine, compiler and run. Valid
/// when the options are. Cost: below a microsecond.
[[nodiscard]] Plan draw_plan(const PlanOptions& options, std::uint64_t seed);

/// Whether a run of `plan` can be tried at all. Errors: the first value out of its range, by name.
[[nodiscard]] Attempt<void> validate(const Plan& plan);

/// The same for what a campaign draws from.
[[nodiscard]] Attempt<void> validate(const PlanOptions& options);

/// Errors: a name that no shell has, or a value that a plan file cannot hold.
[[nodiscard]] Attempt<void> validate(const Environment& environment);

/// A number that tells the shapes of plans apart, with the choices left out: a seed's run and its
/// replay from the saved plan have the same. Cheap; stands in every payload of the run.
[[nodiscard]] std::uint64_t run_id(const Plan& plan);

/// How often the clients of a run use the optional powers of their sessions, in 1000 calls.
struct PowerUse {
  std::uint32_t conditional_permille = 0;
  std::uint32_t read_many_permille = 0;
  std::uint32_t transaction_permille = 0;
  std::uint32_t list_permille = 0;
  std::uint32_t expiry_permille = 0;
  std::uint32_t maintain_permille = 0;
  std::uint32_t reopen_permille = 0;
  std::uint32_t subscribes = 0;
};

/// What the workload of `plan` says. Where it says nothing its seed does; and when its choices are
/// listed they are of a run without these powers, which are then not used.
[[nodiscard]] PowerUse power_use(const Plan& plan);

/// "uniform", "priorities", "stall" and so on, as plan files and reports have them, and back.
[[nodiscard]] std::string_view to_string(StrategyKind kind);
[[nodiscard]] std::optional<StrategyKind> parse_strategy_kind(std::string_view text);

}  // namespace causalcheck
