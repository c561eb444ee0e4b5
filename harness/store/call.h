#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/store/verb.h"

namespace causalcheck {

/// A list that holds one element without allocating. Most calls have one step.
template <class T>
class SmallList {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] T* begin() { return size_ > 1 ? many_.data() : &one_; }
  [[nodiscard]] const T* begin() const { return size_ > 1 ? many_.data() : &one_; }
  [[nodiscard]] T* end() { return begin() + size_; }
  [[nodiscard]] const T* end() const { return begin() + size_; }
  [[nodiscard]] T& operator[](std::size_t i) { return begin()[i]; }
  [[nodiscard]] const T& operator[](std::size_t i) const { return begin()[i]; }

  /// Appends a default element.
  T& add() {
    if (++size_ == 1) return one_;
    if (size_ == 2) many_.push_back(std::move(one_));
    return many_.emplace_back();
  }

 private:
  std::size_t size_ = 0;
  T one_{};
  std::vector<T> many_{};
};

/// One key of a call. The caller owns the texts.
struct CallStep {
  StepAction action = StepAction::kGet;
  std::string_view topic{};
  std::string_view payload{};  // of a put; a log also stores that of a delete
  TopicId topic_id = 0;        // for the recorder; an adapter goes by `topic`
};

/// A request to a store, as it passes through every layer between a client and an adapter.
struct Call {
  Verb verb = Verb::kGet;
  SmallList<CallStep> steps{};
  const Entry* expected = nullptr;         // of kPutIf; null: nothing
  std::chrono::milliseconds ttl{};         // of kPutExpiring
  const Invocation* invocation = nullptr;  // of kInvoke

  [[nodiscard]] bool writes() const {
    if (invocation != nullptr) return row_of(invocation->verb).writes;
    return std::any_of(steps.begin(), steps.end(),
                       [](const CallStep& step) { return step.action != StepAction::kGet; });
  }
  /// Whether it takes the place of a commit, and not of a read, for Concurrency.
  [[nodiscard]] bool is_commit() const { return writes() || verb == Verb::kMaintain; }
};

/// The answer to one step of a call, or one message of a receive.
struct ReplyItem {
  std::optional<Entry> entry{};  // of a read; none: nothing
  Ack ack{};                     // of a write
};

/// What a store answered, unfiltered.
struct Reply {
  /// One for each step. Verb::kNotified has none before the first notification, Verb::kSubscribe
  /// has none, and Verb::kReceive has one for each message.
  SmallList<ReplyItem> items{};
  /// Of a receive: the topic of each item. Of a listing, if the adapter tells: the names that the
  /// store returned, without the prefix of the run's keys.
  std::optional<std::vector<std::string>> topics{};
  std::shared_ptr<ApiReply> invoked{};  // of Verb::kInvoke
};

/// Optional power of a Session: it takes every call through one method. `perform` in
/// harness/run/record/session_powers.h gives any other session the same face.
class Performs {
 public:
  virtual ~Performs() = default;
  /// Errors: those of the method that the verb stands for.
  [[nodiscard]] virtual Result<Reply> perform(const Call& call, Time deadline) = 0;
};

/// Optional power of a Backend whose store sees other keys than the names of the run's topics.
class PrefixesKeys {
 public:
  virtual ~PrefixesKeys() = default;
  /// What stands before the name of a topic in the keys of the current run.
  [[nodiscard]] virtual std::string key_prefix() const = 0;
};

}  // namespace causalcheck
