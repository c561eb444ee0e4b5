#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/store/conditional_writes.h"
#include "harness/store/reads_many.h"

namespace causalcheck {

/// A key-value store for tests: a topic is a key, whose versions are numbered. Sessions write
/// conditionally and read several topics at once; all is right unless a hook makes it wrong.
struct ToyRegisters : Backend {
  /// Asked by each conditional write, with its number from 1: whether it is let in whatever is
  /// there.
  std::function<bool(std::uint64_t)> lets_in{};
  /// Compares, lets others go on, and then writes.
  bool writes_later = false;
  /// Puts `value` in place of what a commit was to write.
  std::function<void(Entry&)> spoil{};

  BackendDeclaration declared{};
  std::mutex mutex{};  // guards what follows, where the run is on threads
  std::map<std::string, Entry, std::less<>> values{};
  Slot versions = 0;
  std::uint64_t conditional_writes = 0;
  std::uint64_t refused = 0;
  std::uint64_t reads_of_many = 0;

  ToyRegisters() {
    Declaration& promises = declared.promises;
    promises.slots = Slots::kSparse;
    promises.keeps = Keeps::kLatest;
    promises.deletes = Deletes::kLeaveNothing;
    promises.level = Level::kTotal;
    promises.retries = Retries::kNone;
    promises.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads,
                       Guarantee::kRealTime};
    declared.concurrency = Concurrency::kReadDuringCommit;
    declared.interleaves = true;
  }

  struct One final : Session, ConditionalWrites, ReadsMany {
    One(ToyRegisters& b, Runtime& r) : backend(b), runtime(r) {}

    [[nodiscard]] Slot put(const Message& message) const {
      const Slot slot = ++backend.versions;
      if (message.is_delete) {
        backend.values.erase(std::string(message.topic));
        return slot;
      }
      Entry entry{std::string(message.payload), slot, false, false};
      if (backend.spoil) backend.spoil(entry);
      backend.values[std::string(message.topic)] = std::move(entry);
      return slot;
    }
    [[nodiscard]] std::optional<Entry> get(std::string_view topic) const {
      const auto found = backend.values.find(topic);
      return found == backend.values.end() ? std::nullopt : std::optional<Entry>(found->second);
    }

    [[nodiscard]] Result<Ack> commit(const Message& message, Time) override {
      Slot slot = 0;
      runtime.yield();
      {
        const std::lock_guard lock(backend.mutex);
        slot = put(message);
      }
      runtime.yield();
      return Ack{slot};
    }
    [[nodiscard]] Result<Ack> commit_if(const Message& message, const Entry* expected,
                                        Time) override {
      runtime.yield();
      std::unique_lock lock(backend.mutex);
      const std::uint64_t number = ++backend.conditional_writes;
      const std::optional<Entry> there = get(message.topic);
      const bool is_met = expected == nullptr ? !there
                                              : there && there->payload == expected->payload &&
                                                    there->slot == expected->slot;
      if (!is_met && !(backend.lets_in && backend.lets_in(number))) {
        ++backend.refused;
        return Error(ErrorCode::kRejected, "something else is there");
      }
      if (backend.writes_later) {
        lock.unlock();
        runtime.yield();
        lock.lock();
      }
      const Slot slot = put(message);
      lock.unlock();
      runtime.yield();
      return Ack{slot};
    }
    [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time) override {
      runtime.yield();
      const std::lock_guard lock(backend.mutex);
      return get(topic);
    }
    [[nodiscard]] Result<std::vector<std::optional<Entry>>> poll_all(
        const std::vector<std::string_view>& asked, Time) override {
      std::vector<std::optional<Entry>> found;
      for (const std::string_view topic : asked) {
        runtime.yield();
        const std::lock_guard lock(backend.mutex);
        if (found.empty()) ++backend.reads_of_many;
        found.push_back(get(topic));
      }
      return found;
    }
    [[nodiscard]] Result<std::vector<Delivered>> receive(Time) override {
      return Error(ErrorCode::kRejected, "this is no feed");
    }

    ToyRegisters& backend;
    Runtime& runtime;
  };

  [[nodiscard]] BackendDeclaration declare() const override { return declared; }
  [[nodiscard]] Result<void> reset(const RunInfo&) override {
    values.clear();
    versions = 0;
    return {};
  }
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo&, Runtime& runtime,
                                                      const ResumeToken*) override {
    return std::unique_ptr<Session>(std::make_unique<One>(*this, runtime));
  }
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view,
                                                 Runtime&) override {
    const auto found = values.find(topic);
    if (found == values.end()) return std::vector<Entry>();
    return std::vector<Entry>{found->second};
  }
};

}  // namespace causalcheck
