#include "checker/explain/explain_calls.h"

#include <algorithm>
#include <set>
#include <sstream>

#include "checker/explain/whole_run.h"
#include "checker/told.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kWordsOfAnErrorKind = 8;

std::string ttl_text(const RecordedCall& call) { return std::to_string(call.ttl_ms) + " ms"; }

/// The expiring put whose value `read` returned; null if there is none.
const RecordedCall* expiring_put_shown_by(const Operation& read, const History& history) {
  const RecordedCall* const reading = call_with(read, history);
  if (reading == nullptr || reading->steps.size() != 1 || !reading->steps[0].value) return nullptr;
  const auto put =
      std::find_if(history.calls.rbegin(), history.calls.rend(), [&](const auto& call) {
        return call.ttl_ms > 0 && call.steps.size() == 1 && call.steps[0].value &&
               call.steps[0].key == reading->steps[0].key &&
               call.steps[0].value->text == reading->steps[0].value->text;
      });
  return put == history.calls.rend() ? nullptr : &*put;
}

std::string method_clause(const Operation& o, const History& history) {
  const RecordedCall* const call = call_with(o, history);
  if (call == nullptr) return {};
  const std::string who = told::client(o.client, history);
  if (call->method == "list") return who + "'s read was a listing";
  if (call->method == "notified") {
    return who +
           (o.undecodable || o.foreign
                ? "'s read was a notification of a subscription"
                : "'s read was the last notification of a subscription that did not catch up");
  }
  if (call->ttl_ms == 0) return {};
  return told::name(o.message, history) + " was a put that expires after " + ttl_text(*call);
}

}  // namespace

std::string method_text(const Operation& o, const History& history) {
  const RecordedCall* const call = o.is_drain() ? nullptr : call_with(o, history);
  if (call == nullptr) return {};
  const std::string key = visible(history.topics[o.topic]);
  if (call->ttl_ms > 0) {
    return visible(call->method) + '(' + key + ", " + told::name(o.message, history) + ", " +
           ttl_text(*call) + ')';
  }
  const bool is_plain =
      call->method != "list" && call->method != "getMany" && call->method != "notified";
  return is_plain ? std::string() : call->method + "() at " + key;
}

bool has_operations(const RecordedCall& call) {
  return call.method != "subscribe" && call.method != "maintain" && call.method != "reopen";
}

std::string describe(const RecordedCall& call) {
  return visible(call.client) + ' ' + visible(call.method) + "()" +
         (call.error.empty() ? "" : ": error: " + visible(call.error)) + " [" +
         std::to_string(call.start) + ".." + (call.end == 0 ? "" : std::to_string(call.end)) + ']';
}

bool has_outlived_expiry(const Operation& read, const History& history) {
  return read.undecodable && expiring_put_shown_by(read, history) != nullptr;
}

std::string with_methods(std::string sentence, const Violation& violation, const History& history) {
  if (history.calls.empty()) return sentence;
  std::set<std::string> told;
  for (const OperationIndex i : violation.operations) {
    const Operation& o = history.operations[i];
    const RecordedCall* const put = o.undecodable ? expiring_put_shown_by(o, history) : nullptr;
    if (put != nullptr) {
      return told::client(o.client, history) + " still got a value from key " +
             visible(history.topics[o.topic]) + " that had to expire " + ttl_text(*put) +
             " after " + visible(put->client) + " put it";
    }
    const std::string clause = method_clause(o, history);
    if (!clause.empty() && told.insert(clause).second) sentence += "; " + clause;
  }
  return sentence;
}

const RecordedCall* first_unexplained_error(const History& history) {
  const auto call = std::ranges::find_if(history.calls, &RecordedCall::is_unexplained);
  return call == history.calls.end() ? nullptr : &*call;
}

std::string error_sentence(const RecordedCall& call, const History& history) {
  const auto first = std::ranges::find(history.operations, call.start, &Operation::start);
  std::string text =
      call.client.empty() ? "the final read" : visible(call.client) + "'s " + visible(call.method);
  if (first != history.operations.end() && call.steps.size() == 1 && has_operations(call)) {
    text += " of " + visible(history.topics[first->topic]);
  }
  return text + " failed, and no fault explains it: " + visible(call.error);
}

std::string error_fingerprint(const RecordedCall& call) {
  std::istringstream words(call.error);
  std::string gist;
  std::size_t count = 0;
  for (std::string word; count < kWordsOfAnErrorKind && words >> word;) {
    // Python's "KeyError('k1')" keeps its name.
    if (count == 0) word.resize(std::min(word.size(), word.find('(')));
    if (word.find_first_of("0123456789/'\"{") != std::string::npos) continue;
    gist += word + ' ';
    ++count;
  }
  return fingerprint({"error", gist});
}

std::string explain_error(const RecordedCall& call, const History& history) {
  std::vector<OperationIndex> own;
  for (OperationIndex i = 0; i < history.operations.size(); ++i) {
    if (call_with(history.operations[i], history) == &call) own.push_back(i);
  }
  return "error: " + error_sentence(call, history) + '\n' + whole_run_text(history, own) +
         "  fingerprint " + error_fingerprint(call) + '\n';
}

}  // namespace causalcheck
