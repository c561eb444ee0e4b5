#include "harness/formats/foreign/initial_values.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "checker/keys/levels/likely.h"
#include "checker/keys/registers/real_time.h"

namespace causalcheck::foreign {
namespace {

/// A read, or the condition of a write, that may show the value with which its key started.
struct EarlyRead {
  bool is_explained = false;  // a write of its value had begun when it ended
  Position ended = 0;
  OperationIndex read = 0;
  bool is_written = false;  // at any time
  bool is_first = false;    // no write of the key had ended when it began
  keys::Value value = keys::kNoValue;
};

/// A write of one key. Sorted, the first write of each value comes before its others.
struct TimedWrite {
  keys::Value value = keys::kNoValue;
  std::pair<Position, OperationIndex> began{};  // its call, and its place in its transaction
  auto operator<=>(const TimedWrite&) const = default;
};

/// By key, the reads that no write explains and then the other first reads; one for each value.
/// Without times the order of the file stands in for them.
std::vector<std::vector<EarlyRead>> early_reads(const keys::KeyedHistory& history) {
  std::vector<Position> called = history.called;
  std::vector<Position> ended = history.ended;
  if (called.empty()) {
    called.resize(history.transaction_count());
    Position place = 0;
    for (const keys::TransactionIndex t : keys::likely_order(history)) called[t] = ++place;
    ended = called;
  }
  const auto each_operation = [&](const auto& visit) {
    for (keys::TransactionIndex t = 0; t < history.transaction_count(); ++t) {
      if (history.outcomes[t] == Outcome::kFail) continue;
      for (auto at = history.transaction_begin[t]; at < history.transaction_begin[t + 1]; ++at) {
        visit(t, at, history.operations[at]);
      }
    }
  };
  // Sorted arrays by key: one tree of all writes takes longer than checking the history.
  std::vector<std::vector<TimedWrite>> writes(history.key_count());
  std::vector<Position> first_end(history.key_count(), kNever);
  std::vector<char> is_list(history.key_count(), 0);
  each_operation([&](auto t, OperationIndex at, const keys::KeyedOperation& operation) {
    if (history.is_append(at) || !history.list_of(at).empty()) is_list[operation.key] = 1;
    if (operation.is_read()) return;
    writes[operation.key].push_back({operation.value, {called[t], at}});
    if (history.outcomes[t] != Outcome::kOk) return;
    first_end[operation.key] = std::min(first_end[operation.key], ended[t]);
  });
  for (std::vector<TimedWrite>& of_key : writes) std::sort(of_key.begin(), of_key.end());
  std::vector<std::vector<EarlyRead>> reads(history.key_count());
  each_operation([&](auto t, OperationIndex at, const keys::KeyedOperation& operation) {
    const keys::Value expected =
        history.expected.empty() ? keys::kUnconditional : history.expected[at];
    const keys::Value value = operation.action == keys::Action::kRead ? operation.value : expected;
    if (value == keys::kUnconditional || history.outcomes[t] != Outcome::kOk) return;
    const std::vector<TimedWrite>& of_key = writes[operation.key];
    const auto write = std::ranges::lower_bound(of_key, value, {}, &TimedWrite::value);
    const bool is_written = write != of_key.end() && write->value == value;
    EarlyRead read{false, ended[t], at, is_written, called[t] <= first_end[operation.key], value};
    read.is_explained = read.is_written && write->began < std::pair{ended[t], at};
    if (is_list[operation.key] == 0 && (read.is_first || !read.is_explained)) {
      reads[operation.key].push_back(read);
    }
  });
  for (std::vector<EarlyRead>& of_key : reads) {
    std::sort(of_key.begin(), of_key.end(), [](const EarlyRead& a, const EarlyRead& b) {
      return std::tie(a.is_explained, a.ended, a.read) < std::tie(b.is_explained, b.ended, b.read);
    });
    std::map<keys::Value, OperationIndex> first_of;
    for (const EarlyRead& read : of_key) first_of.emplace(read.value, read.read);
    std::erase_if(of_key, [&](const EarlyRead& read) { return first_of[read.value] != read.read; });
  }
  return reads;
}

/// Replaces each key's initial value by kNoValue, and kNoValue by `nothing`.
void rename_initial(keys::KeyedHistory& history, std::vector<keys::Value> initial,
                    keys::Value nothing) {
  const auto rename = [&](keys::KeyIndex key, keys::Value& value) {
    if (value == initial[key]) {
      value = keys::kNoValue;
    } else if (value == keys::kNoValue) {
      value = nothing;
    }
  };
  for (std::size_t at = 0; at < history.operations.size(); ++at) {
    keys::KeyedOperation& operation = history.operations[at];
    rename(operation.key, operation.value);
    if (!history.expected.empty()) rename(operation.key, history.expected[at]);
  }
  for (keys::FinalRead& read : history.final_reads) rename(read.key, read.value);
  history.initial_values = std::move(initial);
}

keys::Value nil_of(keys::KeyedHistory& history) {
  return keys::kFirstText + history.texts.index_of("nil");
}

}  // namespace

void start_unwritten_zero(keys::KeyedHistory& history) {
  std::vector<bool> wrote_zero(history.key_count(), false);
  for (const keys::KeyedOperation& operation : history.operations) {
    if (!operation.is_read() && operation.value == 0) wrote_zero[operation.key] = true;
  }
  for (keys::KeyedOperation& operation : history.operations) {
    const bool shows_zero = operation.is_read() && operation.value == 0;
    if (shows_zero && !wrote_zero[operation.key]) operation.value = keys::kNoValue;
  }
  for (std::size_t at = 0; at < history.expected.size(); ++at) {
    const bool asks_for_zero = history.expected[at] == 0;
    if (asks_for_zero && !wrote_zero[history.operations[at].key]) {
      history.expected[at] = keys::kNoValue;
    }
  }
}

void start_with(keys::KeyedHistory& history, keys::Value value, bool nothing_differs) {
  rename_initial(history, std::vector<keys::Value>(history.key_count(), value),
                 nothing_differs ? nil_of(history) : keys::kNoValue);
}

void infer_initial_values(keys::KeyedHistory& history) {
  // Where reads overlap the first writes, several values may have been the first.
  constexpr int kGuessesMax = 32;
  const std::vector<std::vector<EarlyRead>> reads = early_reads(history);
  std::vector<keys::Value> initial(history.key_count(), keys::kNoValue);
  bool has_doubts = false;
  for (keys::KeyIndex key = 0; key < reads.size(); ++key) {
    if (reads[key].empty()) continue;
    const auto is_unwritten = [](const EarlyRead& read) { return !read.is_written; };
    const auto unwritten = std::find_if(reads[key].begin(), reads[key].end(), is_unwritten);
    if (unwritten != reads[key].end() &&
        std::any_of(unwritten + 1, reads[key].end(), is_unwritten)) {
      history.rules.unwritten = keys::Unwritten::kWasThereBefore;
      continue;
    }
    const EarlyRead& first = unwritten != reads[key].end() ? *unwritten : reads[key].front();
    initial[key] = first.value;
    has_doubts = has_doubts || (first.is_explained && reads[key].size() > 1);
  }
  if (!history.lists.empty()) history.rules.unwritten = keys::Unwritten::kWasThereBefore;
  const keys::Value nil = nil_of(history);
  std::vector<std::size_t> guess(history.key_count(), 0);
  for (int guesses = 0; has_doubts && guesses < kGuessesMax; ++guesses) {
    keys::KeyedHistory trial = history;
    rename_initial(trial, initial, nil);
    const keys::Judgement judgement = keys::judge_real_time(trial);
    if (!judgement.finding || judgement.finding->operations.empty()) break;
    const keys::KeyIndex key = history.operations[judgement.finding->operations.front()].key;
    if (reads[key].empty() || !reads[key].front().is_explained) break;
    guess[key] = (guess[key] + 1) % reads[key].size();
    initial[key] = reads[key][guess[key]].value;
    has_doubts = guess[key] != 0;
  }
  rename_initial(history, std::move(initial), nil);
}

std::optional<OperationIndex> find_read_of_initial_value(const keys::KeyedHistory& history) {
  for (const std::vector<EarlyRead>& reads : early_reads(history)) {
    if (reads.empty()) continue;
    const EarlyRead& first = reads.front();
    // The order of a file without times is too weak a sign.
    const bool is_sign = !first.is_written || !history.called.empty();
    if (is_sign && history.operations[first.read].is_read() && first.is_first &&
        !first.is_explained && first.value != keys::kNoValue) {
      return first.read;
    }
  }
  return std::nullopt;
}

}  // namespace causalcheck::foreign
