#include "tests/reference/reference_register.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "checker/timeline.h"

namespace causalcheck::reference {
namespace {

class RegisterOrders {
 public:
  RegisterOrders(const History& history, TopicId topic) : history_(history) {
    for (const Operation& o : history.operations) {
      if (o.is_drain() || o.topic != topic) continue;
      if (is_needed(o) || (o.is_write() && final_outcome(o) == Outcome::kInfo)) uses_.push_back(o);
    }
  }

  bool exists() { return go_on(std::vector<bool>(uses_.size(), false), kNothing); }

 private:
  static bool is_needed(const Operation& o) { return final_outcome(o) == Outcome::kOk; }
  static MessageId value_of(const Operation& o) { return o.is_delete ? kNothing : o.message; }

  [[nodiscard]] bool fits(const Operation& o, MessageId value) const {
    if (!o.is_write()) return value_of(o) == value;
    if (!o.is_conditional()) return true;
    const bool expects_a_delete = std::ranges::any_of(history_.operations, [&](const auto& other) {
      return other.is_write() && other.is_delete && other.message == o.expected;
    });
    return (expects_a_delete ? kNothing : o.expected) == value;
  }

  /// Whether `o` may come now: nothing that is still to come had ended before its call.
  [[nodiscard]] bool is_due(const Operation& o, const std::vector<bool>& done) const {
    for (std::size_t i = 0; i < uses_.size(); ++i) {
      if (!done[i] && is_needed(uses_[i]) && uses_[i].end < o.start) return false;
    }
    return true;
  }

  bool go_on(const std::vector<bool>& done, MessageId value) {
    if (!tried_.emplace(done, value).second) return false;
    bool is_complete = true;
    for (std::size_t i = 0; i < uses_.size(); ++i) {
      const Operation& o = uses_[i];
      is_complete = is_complete && (done[i] || !is_needed(o));
      // A second copy is not held to the condition of the first.
      const bool lands_again =
          o.is_write() && (!is_needed(o) || history_.declared.retries == Retries::kAtLeastOnce);
      if (done[i] ? !lands_again : !is_due(o, done) || !fits(o, value)) continue;
      std::vector<bool> then = done;
      then[i] = true;
      if (go_on(then, value_of(o))) return true;
    }
    return is_complete;
  }

  const History& history_;
  std::vector<Operation> uses_{};
  std::set<std::pair<std::vector<bool>, MessageId>> tried_{};
};

}  // namespace

bool is_linearizable(const History& history) {
  for (TopicId topic = 0; topic < history.topics.size(); ++topic) {
    if (!RegisterOrders(history, topic).exists()) return false;
  }
  return true;
}

bool can_tell_linearizability(const History& history) {
  if (!is_linearizable(history)) return true;
  if (history.declared.retries == Retries::kAtLeastOnce) return false;
  for (const Operation& write : history.operations) {
    for (const Operation& read : history.operations) {
      if (write.is_write() && final_outcome(write) == Outcome::kOk && !read.is_write() &&
          !read.is_drain() && final_outcome(read) == Outcome::kOk && read.topic == write.topic &&
          write.end < read.start) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace causalcheck::reference
