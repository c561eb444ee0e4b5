#include "checker/keys/registers/list_states.h"

#include <algorithm>
#include <map>
#include <utility>

namespace causalcheck::keys {
namespace {

/// Numbers the lists that were read and their prefixes. The empty list is kNoValue.
class ListTrie {
 public:
  static constexpr Value kNeverRead = 0;

  Value extended(Value list, Value element) {
    const auto [at, is_new] = by_element_[element].try_emplace(list, count_ + 1);
    if (is_new) ++count_;
    return at->second;
  }
  Value shown_by(const KeyedHistory& history, OperationIndex read) {
    const std::span<const Value> elements = history.list_of(read);
    const Value last = history.operations[read].value;
    if (elements.empty()) return last == kNoValue ? kNoValue : extended(kNoValue, last);
    std::vector<Value>& prefixes = prefixes_[history.prefixes[read].list];
    while (prefixes.size() < elements.size()) {
      prefixes.push_back(
          extended(prefixes.empty() ? kNoValue : prefixes.back(), elements[prefixes.size()]));
    }
    return prefixes[elements.size() - 1];
  }
  /// The lists that `element` extends, and to what.
  const std::map<Value, Value>& steps_of(Value element) { return by_element_[element]; }

 private:
  std::map<Value, std::map<Value, Value>> by_element_{};
  std::map<std::uint32_t, std::vector<Value>> prefixes_{};  // by list of the history
  Value count_ = 0;
};

}  // namespace

bool use_whole_lists(const KeyedHistory& history, std::vector<RegisterUse>& uses) {
  const auto is_alone = [&](const RegisterUse& use) {
    const auto& begins = history.transaction_begin;
    return !use.returns && !use.sees_other && std::ranges::binary_search(begins, use.operation) &&
           std::ranges::binary_search(begins, use.operation + 1);
  };
  if (!std::ranges::all_of(uses, is_alone)) return false;
  ListTrie trie;
  for (RegisterUse& use : uses) {
    if (use.leaves == RegisterUse::kAny) use.sees = trie.shown_by(history, use.operation);
  }
  for (RegisterUse& use : uses) {
    if (use.leaves == RegisterUse::kAny || use.leaves == kNoValue) continue;
    const std::map<Value, Value>& steps = trie.steps_of(use.leaves);
    if (!history.is_append(use.operation)) {
      use.leaves = trie.extended(kNoValue, use.leaves);
    } else if (use.sees != RegisterUse::kAny && steps.size() == 1) {
      // The only append of its element, and a list shows it.
      use.sees = steps.begin()->first;
      use.leaves = steps.begin()->second;
    } else {
      use.sees = RegisterUse::kAny;
      use.leaves = ListTrie::kNeverRead;
      use.extends.assign(steps.begin(), steps.end());
    }
  }
  return true;
}

}  // namespace causalcheck::keys
