// Plume's text format: `w(7,1,0,3)` is a write of 1 to key 7 by session 0 in its transaction 3.
#include <fmt/format.h>

#include <cstdint>
#include <vector>

#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::HistoryBuilder;
using Transaction = HistoryBuilder::Transaction;

class PlumeReader {
 public:
  PlumeReader(std::string_view text, HistoryBuilder& builder)
      : at_(text.data()), end_(text.data() + text.size()), builder_(builder) {}

  Attempt<void> read() {
    for (std::uint32_t line = 1; at_ != end_; ++line) {
      const char* const begin = at_;
      skip_space();
      if (at_ != end_ && *at_ != '\n' && !read_operation(line)) {
        const std::string_view rest(begin, static_cast<std::size_t>(end_ - begin));
        return at_line(line, fmt::format("expected an operation like w(7,1,0,3), that is key, "
                                         "value, session and transaction, found {}",
                                         shown(rest.substr(0, rest.find_first_of("\r\n")))));
      }
      if (at_ != end_) ++at_;
    }
    return {};
  }

 private:
  struct Number {
    std::uint64_t size = 0;
    bool negative = false;
  };
  struct Last {
    std::uint64_t number = ~std::uint64_t{0};
    Transaction transaction{};
  };

  void skip_space() {
    while (at_ != end_ && (*at_ == ' ' || *at_ == '\t' || *at_ == '\r')) ++at_;
  }

  bool take(char c) {
    skip_space();
    if (at_ == end_ || *at_ != c) return false;
    ++at_;
    return true;
  }

  bool read_number(Number& number) {
    skip_space();
    number = {};
    if (at_ != end_ && *at_ == '-') {
      number.negative = true;
      ++at_;
    }
    const char* const begin = at_;
    for (; at_ != end_ && *at_ >= '0' && *at_ <= '9'; ++at_) {
      number.size = number.size * 10 + static_cast<std::uint64_t>(*at_ - '0');
    }
    constexpr std::ptrdiff_t kDigitsMax = 18;  // all numbers of as many digits are below 2^63
    return at_ != begin && at_ - begin <= kDigitsMax;
  }

  bool read_operation(std::uint32_t line) {
    const char kind = *at_++;
    Number key;
    Number value;
    Number session;
    Number transaction;
    const bool fits = (kind == 'w' || kind == 'r') && take('(') && read_number(key) && take(',') &&
                      read_number(value) && take(',') && read_number(session) && take(',') &&
                      read_number(transaction) && take(')');
    skip_space();
    if (!fits || (at_ != end_ && *at_ != '\n')) return false;
    if (kind == 'w' && value.size == 0) return true;  // the initial state needs no writing
    add(kind == 'w', key, value, transaction_of(session, transaction), line);
    return true;
  }

  void add(bool writes, Number key, Number value, Transaction transaction, std::uint32_t line) {
    const bool is_initial = value.size == 0;
    const keys::KeyIndex index =
        key.negative ? builder_.key(fmt::format("-{}", key.size)) : builder_.key(key.size);
    const keys::Value shown = is_initial       ? keys::kNoValue
                              : value.negative ? builder_.text(fmt::format("-{}", value.size))
                                               : value.size;
    builder_.add(transaction, {shown, index, writes ? Action::kWrite : Action::kRead},
                 {.line = line});
  }

  /// The transaction of this number. A session runs one after another; two sessions may have given
  /// theirs the same number.
  Transaction transaction_of(Number session, Number transaction) {
    const keys::SessionIndex index = session.negative
                                         ? builder_.session(fmt::format("-{}", session.size))
                                         : builder_.session(session.size);
    if (transaction.negative) {
      const Transaction aborted = builder_.begin(index);
      builder_.end(aborted, Outcome::kFail);
      return aborted;
    }
    if (last_.size() <= index) last_.resize(index + 1);
    Last& last = last_[index];
    if (last.number != transaction.size) last = {transaction.size, builder_.begin(index)};
    return last.transaction;
  }

  const char* at_;
  const char* end_;
  HistoryBuilder& builder_;
  std::vector<Last> last_{};  // of each session
};

}  // namespace

Attempt<void> read_plume(std::string_view text, Recording& recording) {
  return PlumeReader(text, recording.builder).read();
}

}  // namespace causalcheck::foreign
