#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "checker/keys/keyed_history.h"
#include "checker/rows/growing_array.h"

namespace causalcheck::keys {

/// What a file may tell of an operation beside what it did.
struct Details {
  Slot revision = kNoSlot;
  Value expected = kUnconditional;
  std::uint32_t line = 0;
  bool appends = false;  // the write adds an element to a list
};

/// Makes a KeyedHistory of operations in the order in which a file has them.
///
/// Sessions and transactions may be interleaved in any way; what counts is the order of a session's
/// transactions and that of a transaction's operations. At most kOperationsMax operations.
///
///     HistoryBuilder builder;
///     const auto t = builder.begin(builder.session("A"));
///     builder.add(t, {.value = 1, .key = builder.key("x"), .action = Action::kWrite});
///     builder.end(t, Outcome::kOk);
///     KeyedHistory history = std::move(builder).build();
///
/// `rules` and `final_reads` of the history are for the caller to fill.
class HistoryBuilder {
 public:
  /// A transaction while the history is built. It gets another index in the history.
  enum class Transaction : std::uint32_t {};
  static constexpr std::uint32_t kOperationsMax = ~std::uint32_t{0} - 1;

  SessionIndex session(std::uint64_t number) { return history_.sessions.index_of(number); }
  SessionIndex session(std::string_view name) { return history_.sessions.index_of(name); }
  KeyIndex key(std::uint64_t number) { return history_.keys.index_of(number); }
  KeyIndex key(std::string_view name) { return history_.keys.index_of(name); }
  /// The value for a text. A number below kFirstText is a value itself.
  Value text(std::string_view text) { return kFirstText + history_.texts.index_of(text); }

  /// Begins the next transaction of a session. It counts as committed until end() says otherwise.
  Transaction begin(SessionIndex session) {
    session_of_.push_back(session);
    outcomes_.push_back(Outcome::kOk);
    return static_cast<Transaction>(session_of_.size() - 1);
  }
  void add(Transaction transaction, const KeyedOperation& operation) {
    operations_.push_back(operation);
    transaction_of_.push_back(static_cast<std::uint32_t>(transaction));
  }
  void add(Transaction transaction, const KeyedOperation& operation, const Details& details);
  /// Adds a read of a list, whose version is its last element, and keeps the order of `elements`.
  /// A transaction that did not commit has read nothing: say so first, with end().
  void add_list(Transaction transaction, KeyIndex key, std::span<const Value> elements,
                const Details& details = {});
  void end(Transaction transaction, Outcome outcome) {
    outcomes_[static_cast<std::uint32_t>(transaction)] = outcome;
  }
  /// Says when it was called and when it had ended; kNever when it has not.
  void time(Transaction transaction, Position called, Position ended);

  [[nodiscard]] std::size_t operation_count() const { return operations_.size(); }

  /// Lays the history out. Linear; the builder is empty afterwards.
  [[nodiscard]] KeyedHistory build() &&;

 private:
  void place_transactions(std::vector<std::uint32_t>& index);
  void place_operations(const std::vector<std::uint32_t>& index);

  KeyedHistory history_{};
  GrowingArray<KeyedOperation> operations_{};
  GrowingArray<std::uint32_t> transaction_of_{};  // of each operation; its new place in build()
  GrowingArray<SessionIndex> session_of_{};       // of each transaction
  GrowingArray<Outcome> outcomes_{};
  // The optional columns, as long as what was told last.
  std::vector<Slot> revisions_{};
  std::vector<Value> expected_{};
  std::vector<std::uint32_t> lines_{};
  std::vector<char> appends_{};
  std::vector<ListPrefix> prefixes_{};
  std::vector<Position> called_{};
  std::vector<Position> ended_{};
  std::vector<std::vector<std::uint32_t>> lists_of_{};  // of each key, indices of `history_.lists`
};

}  // namespace causalcheck::keys
