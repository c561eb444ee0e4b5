#pragma once

#include <cstdint>

#include "checker/history.h"

namespace causalcheck {

/// The steps of one client, as docs/spec/semantics.md counts them. Each publish is one, and each
/// answer that shows a message; but of latest reads an answer equal to the client's latest event is
/// that event again. `Message` is what tells messages apart: an index, or a name.
template <class Message>
class ClientSteps {
 public:
  /// The step of a publish, which is the client's next event.
  std::uint32_t publish() {
    answered_ = false;
    return ++count_;
  }

  /// A read showed `message`. False when that is no new step.
  bool observe(Reads reads, TopicId topic, const Message& message, Slot slot) {
    if (reads == Reads::kLatest && answered_ && topic_ == topic && message_ == message &&
        slot_ == slot) {
      return false;
    }
    answered_ = true;
    topic_ = topic;
    message_ = message;
    slot_ = slot;
    ++count_;
    return true;
  }

  /// How many there were.
  [[nodiscard]] std::uint32_t count() const { return count_; }

 private:
  std::uint32_t count_ = 0;
  bool answered_ = false;  // the latest event is an answer, which was this:
  TopicId topic_ = 0;
  Message message_{};
  Slot slot_ = kNoSlot;
};

}  // namespace causalcheck
