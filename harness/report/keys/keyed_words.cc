#include "harness/report/keys/keyed_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "checker/visible.h"

namespace causalcheck::keys {

namespace {

/// The index of the range of `begins` that holds `at`; the last one where several are empty.
std::uint32_t range_of(const std::vector<std::uint32_t>& begins, std::uint32_t at) {
  const auto behind = std::upper_bound(begins.begin(), begins.end() - 1, at);
  return static_cast<std::uint32_t>(std::distance(begins.begin(), behind)) - 1;
}

/// Why `newer`, a version, counts for a read that shows an older one.
std::string counts_because(Guarantee guarantee, const std::string& newer) {
  switch (guarantee) {
    case Guarantee::kReadYourWrites:
      return "after it had itself written " + newer;
    case Guarantee::kMonotonicReads:
      return "after it had already seen " + newer;
    case Guarantee::kMonotonicWrites:
      return "after it had read something that was written after " + newer +
             ", by the same session";
    case Guarantee::kWritesFollowReads:
      return "after it had read something whose author had seen " + newer;
    default:
      return "although it comes after " + newer + ", which is newer";
  }
}

/// Why the list that a read shows had to have an append.
std::string_view needed_because(Guarantee guarantee) {
  switch (guarantee) {
    case Guarantee::kReadYourWrites:
      return "the session had written it itself";
    case Guarantee::kMonotonicReads:
      return "the session had already seen it";
    case Guarantee::kMonotonicWrites:
      return "the session has seen a later write of the same author";
    case Guarantee::kWritesFollowReads:
      return "the session has seen a write whose author had seen it";
    default:
      return "that write comes before the read";
  }
}

std::string_view described(Anomaly anomaly) {
  switch (anomaly) {
    case Anomaly::kG0:
      return "dirty write (G0)";
    case Anomaly::kG1c:
      return "circular information flow (G1c)";
    case Anomaly::kLostUpdate:
      return "lost update";
    case Anomaly::kGSingle:
      return "read skew (G-single)";
    case Anomaly::kLongFork:
      return "long fork";
    case Anomaly::kWriteSkew:
      return "write skew (G2-item)";
    case Anomaly::kNoVersionOrder:
      return "no order of the writes fits";
    default:
      return to_string(anomaly);
  }
}

/// "a cycle of 3 transactions (wr, rw, session)"
std::string cycle_in_words(const Finding& finding) {
  constexpr std::array<std::string_view, 6> kEdges{"session", "wr", "ww", "ww", "rw", "real time"};
  constexpr std::size_t kEdgesMax = 8;
  std::string edges;
  for (std::size_t at = 0; at < finding.steps.size() && at < kEdgesMax; ++at) {
    if (at > 0) edges += ", ";
    edges += kEdges[static_cast<std::size_t>(finding.steps[at].why)];
  }
  if (finding.steps.size() > kEdgesMax) edges += ", ...";
  return fmt::format("{}: {} transactions form a cycle ({}){}", described(finding.anomaly),
                     finding.steps.size(), edges,
                     std::ranges::none_of(finding.steps, &Step::assumed)
                         ? ""
                         : ", and any other order of the writes gives another");
}

/// "[1 2 3]"; of a long list only the ends.
std::string list_text(const KeyedHistory& history, std::span<const Value> elements) {
  constexpr std::size_t kAtEachEnd = 5;
  std::string text;
  for (std::size_t at = 0; at < elements.size(); ++at) {
    if (at == kAtEachEnd && elements.size() > 2 * kAtEachEnd + 1) {
      text += " ...";
      at = elements.size() - kAtEachEnd;
    }
    text += (at == 0 ? '[' : ' ') + visible(value_text(history, elements[at]));
  }
  return text + ']';
}

}  // namespace

TransactionIndex KeyedWords::transaction_of(OperationIndex operation) const {
  return range_of(history_.transaction_begin, operation);
}

SessionIndex KeyedWords::session_of(TransactionIndex transaction) const {
  return range_of(history_.session_begin, transaction);
}

std::string KeyedWords::session(SessionIndex session) const {
  return "session " + visible(history_.sessions.name(session));
}

std::string KeyedWords::transaction(TransactionIndex transaction) const {
  if (transaction == kInitialState) return "the initial state";
  return fmt::format("transaction {} of {}", number(transaction), session(session_of(transaction)));
}

std::string KeyedWords::key(KeyIndex key) const {
  const std::string name = visible(history_.keys.name(key));
  const bool is_number = std::all_of(name.begin(), name.end(),
                                     [](char c) { return c == '-' || (c >= '0' && c <= '9'); });
  return is_number ? "key " + name : name;
}

std::string KeyedWords::version(OperationIndex operation) const {
  const KeyedOperation& o = history_.operations[operation];
  const bool is_initial = o.value == kNoValue && !history_.initial_values.empty();
  const Value value = is_initial ? history_.initial_values[o.key] : o.value;
  if (value == kNoValue) return "nothing in " + key(o.key);
  return key(o.key) + '=' + visible(value_text(history_, value));
}

std::string KeyedWords::done(OperationIndex operation) const {
  const KeyedOperation& o = history_.operations[operation];
  switch (o.action) {
    case Action::kWrite:
      return (history_.is_append(operation) ? "appended " : "wrote ") + version(operation);
    case Action::kDelete:
      return "deleted " + key(o.key);
    case Action::kRead:
      if (const auto list = history_.list_of(operation); !list.empty()) {
        return "read " + key(o.key) + '=' + list_text(history_, list);
      }
      return (o.value == kNoValue ? "found " : "read ") + version(operation);
    case Action::kReadOther:
      return "found something other than " + version(operation);
  }
  return {};
}

std::uint32_t KeyedWords::number(TransactionIndex transaction) const {
  return transaction - history_.session_begin[session_of(transaction)] + 1;
}

std::string KeyedWords::operation(OperationIndex operation) const {
  const TransactionIndex transaction = transaction_of(operation);
  std::string text = fmt::format("{} {} in its transaction {}", session(session_of(transaction)),
                                 done(operation), number(transaction));
  if (!history_.lines.empty() && history_.lines[operation] != 0) {
    text += fmt::format(" (line {})", history_.lines[operation]);
  }
  return text;
}

std::string KeyedWords::because(const Step& step) const {
  switch (step.why) {
    case Link::kSession:
      return session(session_of(step.to)) + " ran them in this order";
    case Link::kReadFrom:
      return operation(step.read);
    case Link::kReplaced:
      return fmt::format("{}, and {} was there for it", operation(step.read),
                         step.write == kNoOperation ? "the other" : version(step.write));
    case Link::kWriteWrite:
      return fmt::format("{}, {} {}", operation(step.read),
                         step.assumed ? "assumed to be after" : "after", version(step.write));
    case Link::kReadWrite:
      return fmt::format("{}, and missed {}{}", operation(step.read), version(step.write),
                         step.assumed ? ", assumed to be the later version" : "");
    case Link::kRealTime:
      return "the first had ended before the second was called";
  }
  return {};
}

std::string KeyedWords::sentence(Guarantee guarantee, const Finding& finding) const {
  const auto& all = finding.operations;
  const auto& steps = finding.steps;
  if (!steps.empty() && steps.back().to == kInitialState && steps.back().read != kNoOperation) {
    return fmt::format("{}, although {} was there for it", operation(steps.back().read),
                       version(steps.back().write));
  }
  if (finding.reason == Reason::kCycle && finding.anomaly != Anomaly::kNone) {
    return cycle_in_words(finding);
  }
  if (finding.reason == Reason::kCycle || all.empty()) {
    return fmt::format("{} transactions must each precede the next, in a cycle",
                       std::max<std::size_t>(steps.size(), 1));
  }
  const std::string first = operation(all.front());
  const bool has_other = all.size() > 1;
  const std::string other = has_other ? version(all.back()) : "another version";
  switch (finding.reason) {
    case Reason::kNobodyWrote:
      return first + ", which nobody wrote";
    case Reason::kAborted:
      return first + ", which only an aborted transaction wrote";
    case Reason::kOlder:
      return first + ", " + counts_because(guarantee, other);
    case Reason::kCameBack:
      return fmt::format("{}, which it had already seen replaced by {}", first, other);
    case Reason::kNotFinal:
      return fmt::format("{}, which its writer replaced by {} in the same transaction", first,
                         other);
    case Reason::kFuture:
      if (!has_other) return first + ", which was written only after this read";
      if (!history_.list_of(all.front()).empty()) {
        return fmt::format("{}, although the same transaction appended {} only afterwards", first,
                           other);
      }
      return first + ", which the same transaction wrote only afterwards";
    case Reason::kNotOwnWrite:
      return fmt::format("{}, after the same transaction had written {}", first, other);
    case Reason::kTwoWriters:
      return fmt::format("{}, and {} of another writer in the same transaction", first, other);
    case Reason::kNoSource:
      return first + ", and none of those whose version that could be fits";
    case Reason::kNotLinearizable:
      return fmt::format("no order explains both this and when calls began and ended: {}{}", first,
                         has_other ? "; " + operation(all.back()) : std::string());
    case Reason::kLost:
      return first + ", which was acknowledged and is gone at the end";
    case Reason::kReplicasDiffer:
      return "at the end two replicas show different versions: " + first;
    case Reason::kSameVersionTwice:
      if (history_.expected.empty() && has_other) {
        return fmt::format("lost update: {} and {}, both after reading the same version", first,
                           operation(all.back()));
      }
      return fmt::format("{} and {}, both on the condition of the same version", first,
                         has_other ? operation(all.back()) : other);
    case Reason::kOppositeOrders:
      return fmt::format("{}, a list that shows elements twice, or in another order than {}", first,
                         has_other ? operation(all.back()) : "another one");
    case Reason::kDoubled:
      return fmt::format("{}, which has {} twice although it was written once", first, other);
    case Reason::kMissingAppend:
      return fmt::format("{}, which lacks {} although {}", first, other, needed_because(guarantee));
    case Reason::kDivergedLists:
      return fmt::format("incompatible order: {}, and {}; no single sequence of appends gives both",
                         first, operation(all.back()));
    case Reason::kCycle:
      break;
  }
  return first;
}

}  // namespace causalcheck::keys
