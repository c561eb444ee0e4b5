// The model of sync and open transactions, against a simulated store that loses all that it may.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "checker/checker.h"
#include "checker/consistency.h"

namespace causalcheck {
namespace {

enum class LogBug : std::uint8_t { kNone, kNoSync, kTornCommit, kLosesSurvivors };

/// A random run of a log that drops any unsynced records, and skips writes that change nothing.
class LossyLogRun {
 public:
  LossyLogRun(unsigned seed, LogBug bug, bool connects) : random_(seed), bug_(bug) {
    history_.declared = at_level({}, Consistency::kCausal);
    const Datum offer = Datum::of_object({{"connects", Datum::of_boolean(connects)},
                                          {"contract", Datum::of_object({{"durability", "sync"}})},
                                          {"folder", Datum::of_boolean(true)}});
    add({ApiVerb::kOpen}, offer);
    for (int i = 0; i < 30; ++i) step();
  }

  [[nodiscard]] bool breaks() const { return check(history_).verdict == Verdict::kBreaks; }

 private:
  using Writes = std::map<Datum, Datum>;
  struct Record {
    Writes writes{};
    int opening = 0;
    bool is_durable = false;
  };

  bool one_in(unsigned n) { return random_() % n == 0; }
  Datum any_key() { return std::to_string(random_() % 3); }

  void add(Invocation call, Datum result = {}) {
    now_ += 10;
    history_.api_calls.push_back(
        {std::move(call), {ApiReply::Status::kOk, std::move(result)}, client_, now_, now_ + 5});
  }

  [[nodiscard]] Datum value_of(const Datum& key) const {
    Datum value;
    for (const Record& record : log_) {
      if (record.writes.contains(key)) value = record.writes.at(key);
    }
    return value;
  }

  void add_write(const Datum& on, Writes& writes) {
    const Datum key = any_key();
    const Datum value = one_in(4) ? Datum() : Datum(std::to_string(random_() % 5));
    add(value.is_null() ? Invocation{ApiVerb::kDelete, {}, Datum::of_list({key}), on}
                        : Invocation{ApiVerb::kPut, {}, Datum::of_list({key, value}), on});
    writes[key] = value;
  }

  void append(const Writes& writes) {
    log_.push_back({.opening = opening_});
    for (const auto& [key, value] : writes) {
      if (bug_ == LogBug::kTornCommit) log_.push_back({.opening = opening_});
      if (value_of(key) != value) log_.back().writes[key] = value;
    }
    if (!one_in(8)) return;
    if (one_in(2)) history_.api_calls.back().reply.status = ApiReply::Status::kFailed;
    cut(now_ + 1);
  }

  void transact() {
    add({.verb = ApiVerb::kBegin, .handle = ++handles_});
    const Datum handle = Datum::of_number(handles_);
    Writes writes;
    for (int i = 0; i < 3; ++i) add_write(handle, writes);
    const Datum key = any_key();
    add({ApiVerb::kGet, {}, Datum::of_list({key}), handle},
        writes.contains(key) ? writes[key] : value_of(key));
    if (one_in(8)) return cut(now_ + 6);
    const bool commits = !one_in(4);
    add({.verb = commits ? ApiVerb::kCommit : ApiVerb::kRollback, .on = handle});
    if (commits) append(writes);
  }

  // What an earlier process has left in the page cache survives a crash.
  void cut(Position start) {
    const bool loses_power = one_in(2);
    history_.faults.push_back({loses_power ? "power-loss" : "crash", {}, start, start + 1});
    now_ += 10;
    std::erase_if(log_, [&](const Record& record) {
      return !record.is_durable && (loses_power || record.opening == opening_) && one_in(2);
    });
    for (Record& one : log_) one.is_durable |= loses_power && bug_ != LogBug::kLosesSurvivors;
    ++opening_;
  }

  void step() {
    client_ = one_in(3) ? 1 : 0;
    if (one_in(2)) {
      const Datum key = any_key();
      add({ApiVerb::kGet, {}, Datum::of_list({key})}, value_of(key));
    } else if (one_in(4)) {
      cut(now_ + 6);
    } else if (one_in(4)) {
      add({ApiVerb::kSync});
      for (Record& one : log_) one.is_durable |= one.opening == opening_ && bug_ != LogBug::kNoSync;
    } else if (one_in(10)) {
      add({ApiVerb::kReopen});
      ++opening_;
    } else if (one_in(2)) {
      transact();
    } else {
      Writes writes;
      add_write({}, writes);
      append(writes);
    }
  }

  std::mt19937 random_;
  const LogBug bug_;
  History history_{};
  std::vector<Record> log_{};
  Position now_ = 0;
  std::uint32_t client_ = 0;
  std::uint32_t handles_ = 0;
  int opening_ = 0;
};

TEST(UnsyncedWrites, NoLegalLossIsAccused) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    ASSERT_FALSE(LossyLogRun(seed, LogBug::kNone, seed % 8 == 0).breaks()) << "seed " << seed;
  }
}

TEST(UnsyncedWrites, EachBugIsFound) {
  for (const LogBug bug : {LogBug::kNoSync, LogBug::kTornCommit, LogBug::kLosesSurvivors}) {
    int found = 0;
    for (unsigned seed = 0; seed < 300; ++seed)
      found += LossyLogRun(seed, bug, false).breaks() ? 1 : 0;
    EXPECT_GE(found, 3) << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace causalcheck
