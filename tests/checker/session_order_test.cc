// The session and causal checks of tables, against a reference that tries every source of each
// read.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <set>
#include <vector>

#include "checker/consistency.h"
#include "checker/model/replicas.h"

namespace causalcheck {
namespace {

/// A random history of puts, deletes, bulk writes, gets, `has` and listings, with what each call
/// read and wrote. Calls overlap, and some writes have no answer.
struct TableRun {
  struct Write {
    std::size_t call = 0;  // 0: the initial state
    std::size_t key = 0;
    Datum value{};
  };
  struct Read {
    std::size_t call = 0;
    std::size_t key = 0;
    std::vector<std::size_t> sources{};
  };

  TableRun(unsigned seed, Scope scope) : random(seed) {
    history.declared = at_level({}, Consistency::kCausal);
    history.declared.scope = scope;
    const Datum offer = Datum::of_object({{"connects", Datum::of_boolean(true)}});
    history.api_calls.push_back({{ApiVerb::kOpen}, {ApiReply::Status::kOk, offer}, 0, 1, 2});
    std::array<std::size_t, 3> open{};
    for (Position now = 3; history.api_calls.size() < 13 || open != decltype(open){}; ++now) {
      const auto client = static_cast<ClientId>(random() % open.size());
      if (open[client] != 0) {
        finish(std::exchange(open[client], 0), now);
      } else if (history.api_calls.size() < 13) {
        open[client] = history.api_calls.size();
        start(client, now);
        if (random() % 3 != 0) finish(std::exchange(open[client], 0), ++now);
      }
    }
  }

  void start(ClientId client, Position now) {
    using enum ApiVerb;
    constexpr std::array kDrawn{kPut, kPut, kPut, kPutMany, kDelete, kGet,
                                kGet, kGet, kGet, kHas,     kEntries};
    const ApiVerb verb = kDrawn[random() % kDrawn.size()];
    const std::size_t key = random() % 2;
    const auto write = [&](std::size_t to) {
      const Datum value = verb == kDelete ? Datum() : Datum(std::to_string(writes.size()));
      writes.push_back({history.api_calls.size(), to, value});
      return Datum::of_list({names[to], value});
    };
    Datum arguments =
        Datum::of_list(verb == kEntries ? std::vector<Datum>() : std::vector{names[key]});
    if (verb == kDelete) write(key);
    if (verb == kPut) arguments = write(key);
    if (verb == kPutMany) arguments = Datum::of_list({Datum::of_list({write(0), write(1)})});
    history.api_calls.push_back({{verb, {}, arguments}, {}, client, now});
  }

  void finish(std::size_t index, Position now) {
    ApiCall& call = history.api_calls[index];
    const ApiVerb verb = call.invocation.verb;
    call.end = now;
    if (random() % 8 == 0) return;
    call.reply.status = ApiReply::Status::kOk;
    std::vector<Datum> rows;
    for (std::size_t key = 0; key < 2 && !row_of(verb).writes; ++key) {
      if (verb != ApiVerb::kEntries && call.invocation.arguments.at(0) != names[key]) continue;
      const Datum value = read(index, key, verb == ApiVerb::kHas);
      if (!value.is_null()) rows.push_back(Datum::of_list({names[key], value}));
      call.reply.result = verb == ApiVerb::kGet   ? value
                          : verb == ApiVerb::kHas ? Datum::of_boolean(!value.is_null())
                                                  : Datum::of_list(rows);
    }
  }

  Datum read(std::size_t call, std::size_t key, bool only_presence) {
    Datum shown;
    for (const Write& write : writes) {
      if (write.key == key && random() % 3 != 0) shown = write.value;
    }
    reads.push_back({call, key});
    for (std::size_t i = 0; i < writes.size(); ++i) {
      const Datum& value = writes[i].value;
      if (writes[i].key == key &&
          (only_presence ? value.is_null() == shown.is_null() : value == shown)) {
        reads.back().sources.push_back(i);
      }
    }
    return shown;
  }

  std::minstd_rand random;
  const std::array<Datum, 2> names{"x", "y"};
  History history{};
  std::vector<Write> writes{{0, 0}, {0, 1}};
  std::vector<Read> reads{};  // by their ends
};

/// The definitions of docs/spec/tables.md, taken literally.
class EverySource {
 public:
  EverySource(const TableRun& run, Guarantee id) : run_(run), id_(id) {}

  bool holds() {
    if (sources_.size() == run_.reads.size()) return true;
    const TableRun::Read& read = run_.reads[sources_.size()];
    return std::ranges::any_of(read.sources, [&](std::size_t source) {
      if (is_stale(read, source)) return false;
      sources_.push_back(source);
      const bool is_explained = holds();
      sources_.pop_back();
      return is_explained;
    });
  }

 private:
  using Writes = std::set<std::size_t>;

  const ApiCall& call(std::size_t i) const { return run_.history.api_calls[i]; }
  std::size_t writer(std::size_t write) const { return run_.writes[write].call; }
  bool precedes(std::size_t one, std::size_t other) const {
    return one != 0 && call(one).client == call(other).client &&
           call(one).end < call(other).start && call(one).reply.is_ok();
  }
  bool is_in_scope(std::size_t write, std::size_t key) const {
    return run_.writes[write].key == key ||
           (run_.history.declared.scope == Scope::kAll && id_ > Guarantee::kMonotonicReads);
  }
  Writes written_before(std::size_t at, std::size_t key) const {
    Writes all;
    for (std::size_t i = 0; i < run_.writes.size(); ++i) {
      if (precedes(writer(i), at) && is_in_scope(i, key)) all.insert(i);
    }
    return all;
  }
  Writes read_before(std::size_t at, std::size_t key) const {
    Writes all;
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (precedes(run_.reads[i].call, at) && is_in_scope(sources_[i], key))
        all.insert(sources_[i]);
    }
    return all;
  }
  Writes past_of(std::size_t at, std::size_t key) const {
    Writes all = written_before(at, key);
    for (const std::size_t source : read_before(at, key)) {
      all.insert(source);
      all.merge(past_of(writer(source), key));
    }
    return all;
  }

  Writes reflected_by(const TableRun::Read& read) const {
    if (id_ == Guarantee::kCausal) return past_of(read.call, read.key);
    if (id_ == Guarantee::kReadYourWrites) return written_before(read.call, read.key);
    if (id_ == Guarantee::kMonotonicReads) return read_before(read.call, read.key);
    Writes all;
    for (const std::size_t source : read_before(read.call, read.key)) {
      if (call(writer(source)).client == call(read.call).client) continue;
      all.merge(id_ == Guarantee::kMonotonicWrites ? written_before(writer(source), read.key)
                                                   : read_before(writer(source), read.key));
    }
    return all;
  }

  bool comes_back(const TableRun::Read& read, std::size_t source) const {
    bool was_seen = false;
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (!precedes(run_.reads[i].call, read.call) || run_.reads[i].key != read.key) continue;
      if (was_seen && sources_[i] != source) return !run_.writes[source].value.is_null();
      was_seen = sources_[i] == source;
    }
    return false;
  }

  bool is_stale(const TableRun::Read& read, std::size_t source) const {
    if (!call(writer(source)).reply.is_ok()) return false;
    if (id_ == Guarantee::kMonotonicReads && comes_back(read, source)) return true;
    return std::ranges::any_of(reflected_by(read), [&](std::size_t newer) {
      return run_.writes[newer].key == read.key && newer != source &&
             (writer(source) == 0 || past_of(writer(newer), read.key).contains(source));
    });
  }

  const TableRun& run_;
  const Guarantee id_;
  std::vector<std::size_t> sources_{};  // of the first reads
};

TEST(SessionOrderOfTables, AgreesWithEveryChoiceOfSources) {
  using enum Guarantee;
  std::map<Guarantee, int> found;
  int broken = 0;
  int missed = 0;
  for (unsigned seed = 1; seed <= 6000; ++seed) {
    const TableRun run(seed, seed % 3 == 0 ? Scope::kTopic : Scope::kAll);
    const bool is_ambiguous =
        std::ranges::any_of(run.reads, [](const auto& read) { return read.sources.size() > 1; });
    std::map<Guarantee, model::Result> results = model::check_replicas(run.history);
    for (const Guarantee id :
         {kReadYourWrites, kMonotonicReads, kMonotonicWrites, kWritesFollowReads, kCausal}) {
      const bool breaks = !EverySource(run, id).holds();
      const bool is_found = results[id].failure.has_value();
      if (is_found || !is_ambiguous) {
        ASSERT_EQ(is_found, breaks) << to_string(id) << ", seed " << seed;
      }
      found[id] += is_found ? 1 : 0;
      broken += breaks ? 1 : 0;
      missed += breaks && !is_found ? 1 : 0;
    }
  }
  for (const auto& [id, count] : found) EXPECT_GE(count, 10) << to_string(id);
  EXPECT_LT(25 * missed, broken) << "reads with several sources hide too much";
}

}  // namespace
}  // namespace causalcheck
