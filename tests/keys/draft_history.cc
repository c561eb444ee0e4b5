#include "tests/keys/draft_history.h"

#include <fmt/core.h>

#include <array>
#include <string_view>

namespace causalcheck::keys {

namespace {

constexpr std::array<std::string_view, 3> kDraftKeys{"x", "y", "z"};

std::string value_word(Value value) { return value == kNoValue ? "-" : fmt::format("{}", value); }

std::string operation_text(const DraftOperation& draft) {
  const KeyedOperation& operation = draft.operation;
  std::string text;
  switch (operation.action) {
    case Action::kWrite:
      text = "w ";
      break;
    case Action::kDelete:
      text = "d ";
      break;
    case Action::kRead:
      text = "r ";
      break;
    case Action::kReadOther:
      text = "n ";
      break;
  }
  text += kDraftKeys.at(operation.key);
  if (operation.action != Action::kDelete) text += " " + value_word(operation.value);
  if (draft.expected != kUnconditional) {
    text += " if " + value_word(draft.expected);
  }
  if (draft.revision != kNoSlot) text += fmt::format(" @{}", draft.revision);
  return text;
}

std::string transaction_text(const DraftTransaction& transaction) {
  std::string text = fmt::format("{}[", transaction.session);
  for (const DraftOperation& operation : transaction.operations) {
    if (text.back() != '[') text += ", ";
    text += operation_text(operation);
  }
  text += ']';
  if (transaction.outcome == Outcome::kFail) text += '!';
  if (transaction.outcome == Outcome::kInfo) text += '?';
  if (transaction.called == 0) return text;
  text += fmt::format("{}-", transaction.called);
  if (transaction.ended != kNever) text += fmt::format("{}", transaction.ended);
  return text;
}

std::string rules_text(const StoreRules& rules) {
  std::string text;
  if (rules.revisions == Revisions::kUntilDeleted) text += " revisions=until-deleted";
  if (rules.own_writes == OwnWrites::kHidden) text += " own_writes=hidden";
  if (rules.retries == Retries::kNone) text += " retries=none";
  if (rules.retries == Retries::kAtLeastOnce) text += " retries=at-least-once";
  if (rules.unwritten == Unwritten::kWasThereBefore) text += " begins-in-the-middle";
  if (rules.claims == kUsualGuarantees) return text;
  text += " claims=";
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    const auto id = static_cast<Guarantee>(i);
    if (rules.claims.contains(id)) text += std::string(to_string(id)) + ",";
  }
  return text;
}

}  // namespace

KeyedHistory build(const DraftHistory& draft) {
  HistoryBuilder builder;
  for (const std::string_view key : kDraftKeys) builder.key(key);
  for (const DraftTransaction& transaction : draft.transactions) {
    const auto t = builder.begin(builder.session(std::string_view(&transaction.session, 1)));
    builder.end(t, transaction.outcome);
    for (const DraftOperation& operation : transaction.operations) {
      const Details details{operation.revision, operation.expected, 0};
      if (operation.list.empty()) {
        builder.add(t, operation.operation, details);
      } else {
        builder.add_list(t, operation.operation.key, operation.list, details);
      }
    }
    if (transaction.called != 0) builder.time(t, transaction.called, transaction.ended);
  }
  KeyedHistory history = std::move(builder).build();
  history.rules = draft.rules;
  history.final_reads = draft.final_reads;
  return history;
}

std::string to_text(const DraftHistory& draft) {
  std::string text;
  std::string more;
  for (const DraftTransaction& transaction : draft.transactions) {
    if (!text.empty()) text += ' ';
    text += transaction_text(transaction);
    for (const DraftOperation& operation : transaction.operations) {
      if (operation.list.empty()) continue;
      more += fmt::format(" {}'s list", transaction.session);
      for (const Value element : operation.list) more += fmt::format(" {}", element);
    }
  }
  for (const FinalRead& found : draft.final_reads) {
    more += fmt::format(" end{}:{}={}", found.replica, kDraftKeys.at(found.key),
                        value_word(found.value));
    if (found.revision != kNoSlot) more += fmt::format("@{}", found.revision);
  }
  more += rules_text(draft.rules);
  return more.empty() ? text : text + " |" + more;
}

std::vector<DraftHistory> one_step_smaller(const DraftHistory& draft) {
  std::vector<DraftHistory> all;
  for (std::size_t t = 0; t < draft.transactions.size(); ++t) {
    const auto at = static_cast<std::ptrdiff_t>(t);
    DraftHistory smaller = draft;
    smaller.transactions.erase(smaller.transactions.begin() + at);
    all.push_back(smaller);
    for (std::size_t i = 0; i < draft.transactions[t].operations.size(); ++i) {
      smaller = draft;
      auto& operations = smaller.transactions[t].operations;
      KeyedOperation& operation = operations[i].operation;
      if (operation.action == Action::kDelete && operation.value != kNoValue) {
        operation.action = Action::kWrite;  // a marked delete is as good as a write
        all.push_back(smaller);
        operations = draft.transactions[t].operations;
      }
      if (operations.size() > 1) {
        operations.erase(operations.begin() + static_cast<std::ptrdiff_t>(i));
        all.push_back(smaller);
        operations = draft.transactions[t].operations;
      }
      const DraftOperation plain{operations[i].operation, kNoSlot, kUnconditional, {}};
      if (operations[i] == plain) continue;
      operations[i] = plain;
      all.push_back(smaller);
    }
    if (draft.transactions[t].outcome == Outcome::kOk) continue;
    smaller = draft;
    smaller.transactions[t].outcome = Outcome::kOk;
    all.push_back(smaller);
  }
  for (std::size_t i = 0; i < draft.final_reads.size(); ++i) {
    DraftHistory smaller = draft;
    smaller.final_reads.erase(smaller.final_reads.begin() + static_cast<std::ptrdiff_t>(i));
    all.push_back(smaller);
  }
  DraftHistory without_times = draft;
  for (DraftTransaction& transaction : without_times.transactions) {
    transaction.called = 0;
    transaction.ended = kNever;
  }
  DraftHistory usual = draft;
  usual.rules.claims = kUsualGuarantees;
  DraftHistory plain = draft;
  plain.rules = {};
  for (const DraftHistory& simpler : {without_times, usual, plain}) {
    if (simpler != draft) all.push_back(simpler);
  }
  return all;
}

}  // namespace causalcheck::keys
