#include "harness/campaign/shards/record_state.h"

#include <fmt/format.h>

#include <boost/describe.hpp>
#include <boost/mp11/algorithm.hpp>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <type_traits>

#include "harness/campaign/shards/members.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {

// The names of the members are the names of the fields in the file, so none may be renamed. A new
// member goes to the end of its list. The number says how many of them version 1 has.
template <class T>
constexpr std::size_t kMembersInVersion1 = 0;
template <class T>
using StoredMembers = boost::describe::describe_members<T, boost::describe::mod_public>;

#define CAUSALCHECK_STORED(Type, in_version_1, ...)                      \
  BOOST_DESCRIBE_STRUCT(Type, (), (__VA_ARGS__))                         \
  template <>                                                            \
  constexpr std::size_t kMembersInVersion1<Type> = in_version_1;         \
  static_assert(boost::mp11::mp_size<StoredMembers<Type>>::value ==      \
                    count_members<Type>(std::make_index_sequence<48>()), \
                "add the new member to this list")

CAUSALCHECK_STORED(PlanOptions, 10, backend, clients, topics, events, pipeline, faults, workload,
                   deletes, environment, strategy, variety, file_system, long_faults, kind);
CAUSALCHECK_STORED(Variety, 0, keys, sizes, values, bursts, events, keys_apart, converges);
CAUSALCHECK_STORED(LongFaultOptions, 0, one_in, asked, kinds, failover_ms, cuts_links, stops_all,
                   checks_replicas, in_sequence, nodes);
CAUSALCHECK_STORED(LongFaultTally, 0, faults, at_leader, leader_known, leader_changes, longest,
                   overlapping, targets);
CAUSALCHECK_STORED(Workload, 13, answer_permille, delete_permille, only_read, only_write,
                   leave_permille, join_late, offline_permille, restart_permille, reread_permille,
                   filler_bytes, conditional_permille, read_many_permille, transaction_permille,
                   hot_topics, cold_permille, burst_max, sized_permille, size_max, awkward_permille,
                   list_permille, expiry_permille, maintain_permille, reopen_permille, subscribes);
CAUSALCHECK_STORED(SettingsOverride, 12, reads, slots, level, scope, retries, claims, claim_offered,
                   waived, level_at_least, keeps, deletes, revisions, named, claim_all,
                   may_lack_contract);
CAUSALCHECK_STORED(Declaration, 11, slots, reads, level, scope, retries, claims, offers, waived,
                   keeps, deletes, revisions, partial_replicas);
CAUSALCHECK_STORED(BackendDeclaration, 8, promises, execution, concurrency, interleaves,
                   reads_clock, lag_max, deletes, limit, starts_afresh);
CAUSALCHECK_STORED(Counts, 14, operations, publishes, observes, foreign_observes, clauses_p1,
                   clauses_p2, clauses_p3, reads_nothing, repeats, duplicates, skipped, overlaps,
                   info, fail);
CAUSALCHECK_STORED(GuaranteeTally, 7, runs_judged, runs_could_fail, runs_broken, judged, broken,
                   claimed, why_not, named, runs_known, runs_undecided);
CAUSALCHECK_STORED(KindTally, 0, runs, calls, shortened);
CAUSALCHECK_STORED(StrategyTally, 2, runs, broke);
CAUSALCHECK_STORED(HoldTally, 5, runs, metrics, stalled, runs_stalled, first_stall);
CAUSALCHECK_STORED(CampaignSummary, 19, runs, held, broke, vacuous, contaminated, cut_off,
                   first_problem, events, switches_inside, runs_with_switches, steps, virtual_time,
                   compared, counts, guarantees, strategies, holds, faults, latencies, calls,
                   clients, interleaves, overlaps_inside, reach, max_error_ppm, engine_faults,
                   doubled_by_moves, values, long_faults, coverage, aimed_runs, ran_out_of_time,
                   kinds, drawn_less);
CAUSALCHECK_STORED(CampaignVerdict, 2, verdict, why);
CAUSALCHECK_STORED(HoldMetrics, 9, delivered, held, dropped, refused, given_up, duplicates,
                   retransmitted, depth_max, age_max);
CAUSALCHECK_STORED(FaultTally, 5, asked, runs_armed, runs_hit, fired, hit, images, decided);
CAUSALCHECK_STORED(CallErrors, 2, calls, first);
CAUSALCHECK_STORED(CallOutcomes, 0, calls, succeeded, refused, unexplained, recovering, overdue,
                   final_series, outages_ended, outages_open, avoidable);
CAUSALCHECK_STORED(Coverage, 0, offered_calls, offered_faults, offers_expiry, expiring_writes,
                   lacks_delete, lacks_read_then_write, topics, keys_alive, near_misses, api_calls,
                   left_out, decided, decided_by_option, api_errors, is_strict, untested, levels,
                   broken_levels, decided_after_fault, is_one_seed, node_messages, node_calls,
                   burst_calls, burst_overlaps, small_steps, other_steps, points_seen, points_held,
                   runs_at_point, runs_with_true_point, faults_at_site, has_one_client);
CAUSALCHECK_STORED(ValueOutcomes, 0, accepted, longest_accepted, refused, shortest_refused);
CAUSALCHECK_STORED(TestReach, 0, unsupported, cuts_clients_only, faults_above_adapter, on_threads,
                   fails_over, simulated, owns_folder, has_network, has_seeded_threads,
                   damages_some_files);
CAUSALCHECK_STORED(RunLimits, 0, max_error_ppm, call_timeout, stall_timeout, strict, untested);
CAUSALCHECK_STORED(RunFailure, 2, kind, text, is_livelock, is_bad_argument);
CAUSALCHECK_STORED(Replays, 2, fails, tries);
CAUSALCHECK_STORED(BrokenGuarantee, 4, guarantee, sentence, kind, explanation);
CAUSALCHECK_STORED(GuaranteeExamples, 2, seeds, lowest);
CAUSALCHECK_STORED(KnownFailure, 5, fingerprint, until, reason, is_over, runs, example,
                   example_seed);
CAUSALCHECK_STORED(FoundViolation, 28, seed, plan_events, run, strategy, guarantee, fingerprint,
                   sentence, explanation, to_accept, plan_hash, plan, plan_run, command, folder,
                   runs, after, folder_replays, command_replays, runs_before, events, shrunk_events,
                   shrunk_sentence, shrunk_explanation, shrunk_broken, shrunk_folder, shrink_runs,
                   shrink_finished, shrunk_replays, sync_plan, sync_findings, notes, calls,
                   shrunk_calls, shrunk_faults, shrunk_fingerprint, is_error, counterexample,
                   test_file, cause, kind, went_down, has_hung, headline, thrown_at, report);
CAUSALCHECK_STORED(CampaignResult, 13, summary, verdict, found, examples, known, failure,
                   failed_seed, problems, interrupted, overdue, elapsed, declared, seeds_done,
                   position, unknown_folders, errors, time_needed, time_by_kind);
CAUSALCHECK_STORED(CampaignProgress, 7, runs, events, broke, faults, elapsed, left, stage);
CAUSALCHECK_STORED(CorpusReplay, 5, path, outcome, fingerprint, text, is_known, backend);
CAUSALCHECK_STORED(SkippedEntry, 0, path, backend);
CAUSALCHECK_STORED(CorpusResult, 2, replays, of_other_backends, skipped);
CAUSALCHECK_STORED(SubjectVersion, 0, program, build, sources, executables);
CAUSALCHECK_STORED(CampaignRecord, 17, command, kind, seed_was_named, plan, settings, grounding,
                   known_file, first_seed, runs, time, shard, shards, on_violation, finished,
                   corpus, result, samples, subject_kind, subject_flags, limits, corpus_place,
                   version);
#undef CAUSALCHECK_STORED

namespace {

using nlohmann::json;

constexpr std::size_t kLatencyBucketsMax = 200;  // the last of them is for calls that took years
constexpr std::size_t kGuaranteesInVersion1 = 18;

template <class T>
concept IsOptional = std::is_same_v<T, std::optional<typename T::value_type>>;
template <class T>
concept IsVector = std::is_same_v<T, std::vector<typename T::value_type>>;
template <class T>
concept IsMap = std::is_same_v<T, std::map<std::string, typename T::mapped_type>>;
template <class T>
concept IsArray = std::is_same_v<T, std::array<typename T::value_type, std::tuple_size<T>::value>>;
template <class T>
concept IsDuration = std::is_same_v<T, std::chrono::duration<typename T::rep, typename T::period>>;

/// Arrays are indexed by an enumeration, and stored as objects with its names.
template <class Element>
std::string index_name(std::size_t index) {
  if constexpr (std::is_same_v<Element, FaultTally> || std::is_same_v<Element, bool>) {
    return std::string(to_string(static_cast<FaultKind>(index)));
  } else if constexpr (std::is_same_v<Element, StrategyTally>) {
    return std::string(to_string(static_cast<StrategyKind>(index)));
  } else if constexpr (std::is_same_v<Element, CallTally>) {
    return std::string(to_string(static_cast<TimedCall>(index)));
  } else if constexpr (std::is_same_v<Element, ValueOutcomes>) {
    return std::string(to_string(static_cast<ValueKind>(index)));
  } else if constexpr (std::is_same_v<Element, CallOutcomes>) {
    return std::string(to_string(static_cast<CallType>(index)));
  } else {
    static_assert(std::is_same_v<Element, GuaranteeTally> ||
                  std::is_same_v<Element, GuaranteeExamples>);
    return std::string(to_string(static_cast<Guarantee>(index)));
  }
}

template <class T>
json stored(const T& value) {
  json out;
  if constexpr (std::is_same_v<T, Plan>) {
    out = plan_to_json(value);
  } else if constexpr (std::is_same_v<T, HistoryFile>) {
    out = to_jsonl(value);
  } else if constexpr (std::is_same_v<T, GuaranteeSet>) {
    out = json::array();
    for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
      if (value.contains(static_cast<Guarantee>(i))) out.push_back(index_name<GuaranteeTally>(i));
    }
  } else if constexpr (std::is_same_v<T, CallTally>) {
    out = {{"buckets", value.buckets()},
           {"failed", stored(value.failed)},
           {"unknown", stored(value.unknown)}};
  } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, bool>) {
    out = value;
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    out = static_cast<std::uint64_t>(value);
  } else if constexpr (std::is_same_v<T, std::shared_ptr<const Report>>) {
    out = nullptr;  // it follows from the history
  } else if constexpr (IsDuration<T>) {
    out = static_cast<std::uint64_t>(value.count());
  } else if constexpr (IsOptional<T>) {
    if (value) out = stored(*value);
  } else if constexpr (IsVector<T>) {
    out = json::array();
    for (const auto& element : value) out.push_back(stored(element));
  } else if constexpr (IsMap<T>) {
    out = json::object();
    for (const auto& [name, element] : value) out[name] = stored(element);
  } else if constexpr (IsArray<T>) {
    for (std::size_t i = 0; i < value.size(); ++i) {
      out[index_name<typename T::value_type>(i)] = stored(value[i]);
    }
  } else {
    boost::mp11::mp_for_each<StoredMembers<T>>(
        [&](auto member) { out[member.name] = stored(value.*member.pointer); });
  }
  return out;
}

/// Reads both versions. `at` is the value to read; the flat list of version 1 ignores it and takes
/// its next element. Throws std::invalid_argument at what does not fit.
class StateReader {
 public:
  explicit StateReader(const json& state) : flat_(state.is_array() ? &state : nullptr) {}

  void finish() const { expect(flat_ == nullptr || next_ == flat_->size()); }

  template <class T>
  void take(const json& at, T& value) {
    if constexpr (std::is_same_v<T, std::string>) {
      value = text(at);
    } else if constexpr (std::is_same_v<T, Plan>) {
      value = accepted(parse_plan(text(at))).plan;
    } else if constexpr (std::is_same_v<T, HistoryFile>) {
      value = accepted(parse_history(text(at)));
    } else if constexpr (std::is_same_v<T, GuaranteeSet> || std::is_same_v<T, CallTally>) {
      take_special(at, value);
    } else if constexpr (std::is_same_v<T, bool>) {
      value = flat_ != nullptr ? number(at, 1) == 1 : typed(at, json::value_t::boolean) == true;
    } else if constexpr (std::is_same_v<T, Guarantee>) {
      value = static_cast<T>(number(at, kGuaranteeCount - 1));
    } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      value = static_cast<T>(number(at));
    } else if constexpr (std::is_same_v<T, std::shared_ptr<const Report>>) {
      value = nullptr;
    } else if constexpr (IsDuration<T>) {
      value = T(static_cast<typename T::rep>(number(at)));
    } else if constexpr (IsOptional<T>) {
      if (flat_ != nullptr ? number(at, 1) == 1 : !at.is_null()) take(at, value.emplace());
    } else if constexpr (IsVector<T>) {
      const auto size = flat_ != nullptr ? number(at) : typed(at, json::value_t::array).size();
      for (std::size_t i = 0; i < size; ++i)
        take(flat_ != nullptr ? at : at[i], value.emplace_back());
    } else if constexpr (IsMap<T>) {
      take_map(at, value);
    } else if constexpr (IsArray<T>) {
      const std::size_t size = flat_ != nullptr ? number(at, value.size()) : value.size();
      for (std::size_t i = 0; i < size; ++i) {
        field(at, index_name<typename T::value_type>(i), value[i]);
      }
    } else {
      std::size_t index = 0;
      boost::mp11::mp_for_each<StoredMembers<T>>([&](auto member) {
        if (flat_ != nullptr && index++ >= kMembersInVersion1<T>) return;
        this->field(at, member.name, value.*member.pointer);
      });
    }
  }

 private:
  template <class T>
  void field(const json& object, const std::string& name, T& value) {
    if (flat_ != nullptr) return take(object, value);
    if (!typed(object, json::value_t::object).contains(name)) return;
    field_ = name;
    take(object[name], value);
  }
  template <class Map>
  void take_map(const json& at, Map& map) {
    if (flat_ != nullptr) {
      for (std::uint64_t left = number(at); left > 0; --left) take(at, map[text(at)]);
      return;
    }
    for (const auto& item : typed(at, json::value_t::object).items()) {
      take(item.value(), map[item.key()]);
    }
  }
  void take_special(const json& at, GuaranteeSet& set) {
    set = {};
    for (std::size_t i = 0; flat_ != nullptr && i < kGuaranteesInVersion1; ++i) {
      if (number(at, 1) == 1) set.insert(static_cast<Guarantee>(i));
    }
    if (flat_ != nullptr) return;
    for (const json& name : typed(at, json::value_t::array)) {
      set.insert(accepted(parse_guarantee(text(name))));
    }
  }
  void take_special(const json& at, CallTally& tally) {
    std::vector<std::uint64_t> buckets;
    field(at, "buckets", buckets);
    expect(buckets.empty() || (buckets.back() > 0 && buckets.size() <= kLatencyBucketsMax));
    tally.set_buckets(std::move(buckets));
    field(at, "failed", tally.failed);
    field(at, "unknown", tally.unknown);
  }

  void expect(bool fits) const {
    if (fits) return;
    throw std::invalid_argument(flat_ != nullptr
                                    ? fmt::format("element {} of its state is wrong", next_)
                                    : fmt::format("\"{}\" of its state is wrong", field_));
  }
  template <class Parsed>
  typename Parsed::value_type accepted(Parsed parsed) const {
    expect(parsed.has_value());
    return *std::move(parsed);
  }
  const json& typed(const json& at, json::value_t type) {
    expect(flat_ == nullptr || next_ < flat_->size());
    const json& value = flat_ != nullptr ? (*flat_)[next_++] : at;
    expect(value.type() == type);
    return value;
  }
  std::string text(const json& at) { return typed(at, json::value_t::string).get<std::string>(); }
  std::uint64_t number(const json& at, std::uint64_t most = UINT64_MAX) {
    const auto value = typed(at, json::value_t::number_unsigned).get<std::uint64_t>();
    expect(value <= most);
    return value;
  }

  const json* flat_;
  std::size_t next_ = 0;
  std::string field_ = "state";
};

}  // namespace

json record_state(const CampaignRecord& record) { return stored(record); }

Attempt<CampaignRecord> record_of_state(const json& state) {
  CampaignRecord record;
  try {
    StateReader reader(state);
    reader.take(state, record);
    reader.finish();
  } catch (const std::invalid_argument& error) {
    return Refusal::because(error.what());
  }
  return record;
}

}  // namespace causalcheck
