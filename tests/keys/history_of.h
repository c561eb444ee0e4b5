#pragma once

#include <cctype>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/keys/history_builder.h"

namespace causalcheck::keys {

/// A history in one line: a letter is a session, brackets are a transaction.
///
///     A[w x 1, r y -] B[d x]! C[r x 1]?
///
/// `w x 1` writes, `d x` deletes, `r x 1` reads and `r x -` finds nothing, `w x 2 if 1` asked for
/// version 1, `w x 1 @3` was told revision 3; `!` is aborted and `?` unknown. `A[...]4-7` was
/// called at 4 and had ended at 7. `a x 3` appends to a list, and `l x 1 2 3` reads one.
class Shorthand {
 public:
  explicit Shorthand(std::string_view text) : text_(text) {}

  KeyedHistory read() {
    while (skip_spaces(), at_ < text_.size()) read_transaction();
    return std::move(builder_).build();
  }

 private:
  void skip_spaces() {
    while (at_ < text_.size() && text_[at_] == ' ') ++at_;
  }
  bool take(char c) {
    skip_spaces();
    if (at_ == text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  std::string_view word() {
    skip_spaces();
    const std::size_t begin = at_;
    while (at_ < text_.size() && (std::isalnum(text_[at_]) != 0 || text_[at_] == '-')) ++at_;
    if (begin == at_) throw std::runtime_error("a word is missing: " + std::string(text_));
    return text_.substr(begin, at_ - begin);
  }
  std::uint64_t number() {
    std::uint64_t value = 0;
    for (; at_ < text_.size() && std::isdigit(text_[at_]) != 0; ++at_) {
      value = 10 * value + static_cast<std::uint64_t>(text_[at_] - '0');
    }
    return value;
  }
  Value value() {
    const std::string_view text = word();
    return text == "-" ? kNoValue : std::stoull(std::string(text));
  }

  void read_transaction() {
    const auto transaction = builder_.begin(builder_.session(word()));
    if (!take('[')) throw std::runtime_error("'[' is missing: " + std::string(text_));
    // The builder has to know the outcome before it is given a list.
    const std::string_view end = text_.substr(text_.find(']', at_), 2);
    if (end == "]!") builder_.end(transaction, Outcome::kFail);
    if (end == "]?") builder_.end(transaction, Outcome::kInfo);
    while (!take(']')) {
      read_operation(transaction);
      take(',');
    }
    if (end == "]!" || end == "]?") ++at_;
    if (at_ == text_.size() || std::isdigit(text_[at_]) == 0) return;
    const Position called = number();
    ++at_;
    const bool ended = at_ < text_.size() && std::isdigit(text_[at_]) != 0;
    builder_.time(transaction, called, ended ? number() : kNever);
  }

  void read_operation(HistoryBuilder::Transaction transaction) {
    const char what = word().front();
    KeyedOperation operation{kNoValue, builder_.key(word()), Action::kDelete};
    if (what == 'l') {
      std::vector<Value> elements;
      while (skip_spaces(), std::isdigit(text_[at_]) != 0) elements.push_back(number());
      return builder_.add_list(transaction, operation.key, elements);
    }
    if (what != 'd') operation.value = value();
    if (what == 'w' || what == 'a') operation.action = Action::kWrite;
    if (what == 'r') operation.action = Action::kRead;
    if (what == 'n') operation.action = Action::kReadOther;
    Details details;
    details.appends = what == 'a';
    if (take('i')) {
      word();
      details.expected = value();
    }
    if (take('@')) details.revision = static_cast<Slot>(number());
    builder_.add(transaction, operation, details);
  }

  std::string_view text_;
  std::size_t at_ = 0;
  HistoryBuilder builder_{};
};

inline KeyedHistory history_of(std::string_view text) { return Shorthand(text).read(); }

}  // namespace causalcheck::keys
