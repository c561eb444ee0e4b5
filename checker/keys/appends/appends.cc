#include "checker/keys/appends/appends.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace causalcheck::keys {
namespace {

class AppendFinder {
 public:
  AppendFinder(const KeyedHistory& history, const Sources& sources, const WritesByValue& writes,
               Appends& appends)
      : history_(history),
        sources_(sources),
        writes_(writes),
        appends_(appends),
        list_with_(history.operations.size(), kNoList),
        first_list_(history.key_count(), kNoList),
        own_before_(history.operations.size(), kNoOperation) {}

  void find() {
    appends_.before.assign(history_.operations.size(), kUnconditional);
    appends_.repeats_in.assign(history_.key_count(), 0);
    appends_.writers.resize(history_.lists.size());
    for (std::uint32_t list = 0; list < history_.lists.size(); ++list) read_list(list);
    std::vector<Latest> latest(history_.key_count());
    for (TransactionIndex t = 0; t < history_.transaction_count(); ++t) {
      if (history_.outcomes[t] != Outcome::kFail) read_transaction(t, latest);
    }
  }

 private:
  static constexpr std::uint32_t kNoList = ~std::uint32_t{0};
  /// The last write and the last read of a key in one transaction.
  struct Latest {
    TransactionIndex transaction = kInitialState;
    OperationIndex write = kNoOperation;
    OperationIndex read = kNoOperation;
  };

  static void note(std::optional<Finding>& fault, Reason reason, Anomaly anomaly,
                   std::vector<OperationIndex> operations) {
    if (!fault) fault = Finding{reason, std::move(operations), {}, {}, anomaly};
  }
  void diverge(std::vector<OperationIndex> operations) {
    note(appends_.diverged, Reason::kDivergedLists, Anomaly::kIncompatibleOrder,
         std::move(operations));
  }

  OperationIndex writer_of(KeyIndex key, Value element) {
    OperationIndex only = kNoOperation;
    for (const WritesByValue::Write& write : writes_.of(key, element)) {
      if (history_.outcomes[sources_.transaction_of[write.at]] == Outcome::kFail) continue;
      if (only != kNoOperation) {
        appends_.repeats = true;
        appends_.repeats_in[key] = 1;
        return kNoOperation;
      }
      only = write.at;
    }
    return only;
  }

  [[nodiscard]] bool only_grows(KeyIndex key) const {
    const auto all = writes_.of(key);
    return std::all_of(all.begin(), all.end(),
                       [&](const auto& write) { return history_.is_append(write.at); });
  }

  void read_list(std::uint32_t index) {
    const ListRead& list = history_.lists[index];
    // Of lists that are prefixes of each other the history keeps only the longest.
    if (first_list_[list.key] == kNoList) {
      first_list_[list.key] = index;
    } else if (!appends_.diverged && only_grows(list.key)) {
      diverge({list.read, history_.lists[first_list_[list.key]].read});
    }
    appends_.writers[index].reserve(list.elements.size());
    Value before = kNoValue;
    for (const Value element : list.elements) {
      const OperationIndex write = writer_of(list.key, element);
      appends_.writers[index].push_back(write);
      if (write != kNoOperation) place(write, index, before);
      before = element;
    }
  }

  void place(OperationIndex write, std::uint32_t list, Value before) {
    const OperationIndex read = history_.lists[list].read;
    const std::uint32_t other = std::exchange(list_with_[write], list);
    if (other == list) {
      if (!history_.settled(sources_.transaction_of[write])) return;
      note(appends_.doubled, Reason::kDoubled, Anomaly::kDuplicateElements, {read, write});
    } else if (!history_.is_append(write)) {
      if (before != kNoValue) diverge({read, write});
    } else if (other == kNoList) {
      appends_.before[write] = before;
    } else if (appends_.before[write] != before) {
      diverge({read, history_.lists[other].read});
    }
  }

  void read_transaction(TransactionIndex t, std::vector<Latest>& latest) {
    for (OperationIndex at = history_.transaction_begin[t]; at < history_.transaction_begin[t + 1];
         ++at) {
      Latest& own = latest[history_.operations[at].key];
      if (own.transaction != t) own = {t, kNoOperation, kNoOperation};
      if (history_.operations[at].is_read()) {
        own.read = at;
        if (history_.rules.own_writes == OwnWrites::kSeen) expect_at_end(at, own.write);
        continue;
      }
      if (own.read != kNoOperation) expect_absent(own.read, at);
      const Value before = appends_.before[at];
      if (own.write != kNoOperation && before != kUnconditional &&
          before != history_.operations[own.write].value) {
        diverge({history_.lists[list_with_[at]].read, own.write});
      }
      own_before_[at] = std::exchange(own.write, at);
    }
  }

  /// The list of `read` ends with what its transaction wrote up to `write`.
  void expect_at_end(OperationIndex read, OperationIndex write) {
    const std::span<const Value> list = history_.list_of(read);
    if (list.empty()) return;
    for (std::size_t left = list.size(); write != kNoOperation; write = own_before_[write]) {
      if (left == 0 || list[--left] != history_.operations[write].value) {
        return note(appends_.internal, Reason::kNotOwnWrite, Anomaly::kInternal, {read, write});
      }
      if (!history_.is_append(write)) return;
    }
  }

  void expect_absent(OperationIndex read, OperationIndex later_write) {
    const auto shown = appends_.shown_by(history_, read);
    if (!std::ranges::contains(shown, later_write)) return;
    note(appends_.internal, Reason::kFuture, Anomaly::kInternal, {read, later_write});
  }

  const KeyedHistory& history_;
  const Sources& sources_;
  const WritesByValue& writes_;
  Appends& appends_;
  std::vector<std::uint32_t> list_with_;    // by write: the last list that shows it
  std::vector<std::uint32_t> first_list_;   // by key
  std::vector<OperationIndex> own_before_;  // by write: its transaction's previous one of the key
};

}  // namespace

Appends::Appends(const KeyedHistory& history, const Sources& sources, const WritesByValue& writes) {
  if (!history.appends.empty()) AppendFinder(history, sources, writes, *this).find();
}

}  // namespace causalcheck::keys
