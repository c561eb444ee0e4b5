#pragma once

#include <algorithm>
#include <atomic>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/backend.h"
#include "harness/faults/proxied.h"
#include "tests/tcp_peer.h"

namespace causalcheck {

/// A backend for tests whose sessions talk to a log over TCP. A request is "LENGTH BODY", with the
/// body "A TOPIC PAYLOAD" or "G TOPIC"; an answer likewise, "SLOT", "SLOT PAYLOAD" or "none".
///
/// Right, unless it `believes`: then a commit whose answer is lost counts as done, behind what the
/// session saw last.
class TcpLog final : public Backend, public Proxied {
 public:
  bool believes = false;
  bool polls_locally = false;              // a poll sends nothing, and finds nothing
  std::atomic<std::uint64_t> routed{0};    // connections by routes
  std::atomic<std::uint64_t> straight{0};  // and without

  [[nodiscard]] BackendDeclaration declare() const override {
    BackendDeclaration declared;
    declared.promises = linearizable_log(Slots::kContiguous, Reads::kLatest);
    declared.execution = Execution::kThreads;
    return declared;
  }
  [[nodiscard]] Result<void> reset(const RunInfo& run) override {
    run_ = run.id;
    return {};
  }
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken*) override {
    auto session = std::make_unique<LogSession>(*this, client.label, runtime);
    if (const Result<void> connected = session->connect(); connected.has_error()) {
      return connected.error();
    }
    return std::unique_ptr<Session>(std::move(session));
  }
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view,
                                                 Runtime&) override {
    const std::lock_guard lock(mutex_);
    return logs_[run_ + "/" + std::string(topic)];
  }
  void use_routes(Routes* routes) override { routes_ = routes; }

 private:
  class LogSession final : public Session {
   public:
    LogSession(TcpLog& log, std::string label, Runtime& runtime)
        : log_(log), label_(std::move(label)), runtime_(runtime) {}

    [[nodiscard]] Result<void> connect() {
      Endpoint to = log_.server_.endpoint();
      if (log_.routes_ != nullptr) {
        const Result<Endpoint> way = log_.routes_->route(label_, to);
        if (way.has_error()) return way.error();
        to = *way;
        ++log_.routed;
      } else {
        ++log_.straight;
      }
      peer_ = TcpPeer::to(to);
      if (peer_.error() == 0) return {};
      peer_.close();
      return Error(ErrorCode::kUnavailable, "no connection");
    }

    [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override {
      const Result<std::string> answer =
          ask("A " + log_.run_ + "/" + std::string(message.topic) + " " +
                  (message.is_delete ? "d" : "p") + std::string(message.payload),
              deadline);
      if (answer.has_error()) {
        const bool fails = outcome_of(answer.error().code) == Outcome::kFail;
        if (log_.believes && !fails) return Ack{++seen_};
        return answer.error();
      }
      const std::optional<Slot> slot = slot_of(*answer);
      if (!slot) return Error(ErrorCode::kUndecodable, *answer);
      seen_ = *slot;
      return Ack{slot};
    }
    [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic,
                                                    Time deadline) override {
      if (log_.polls_locally) return std::optional<Entry>();
      const Result<std::string> answer = ask("G " + log_.run_ + "/" + std::string(topic), deadline);
      if (answer.has_error()) return answer.error();
      if (*answer == "none") return std::optional<Entry>();
      const std::size_t space = answer->find(' ');
      const std::optional<Slot> slot = slot_of(answer->substr(0, space));
      if (!slot || space + 1 >= answer->size()) return Error(ErrorCode::kUndecodable, *answer);
      seen_ = *slot;
      return std::optional<Entry>(
          Entry{answer->substr(space + 2), *slot, (*answer)[space + 1] == 'd', false});
    }
    [[nodiscard]] Result<std::vector<Delivered>> receive(Time) override {
      return Error(ErrorCode::kRejected, "this log is polled");
    }

   private:
    static std::optional<Slot> slot_of(std::string_view text) {
      Slot slot = 0;
      const auto [end, error] = std::from_chars(text.begin(), text.end(), slot);
      if (error != std::errc() || end != text.end()) return std::nullopt;
      return slot;
    }
    /// A connection on which something went wrong is given up: what comes next would be its rest.
    [[nodiscard]] Error lost(ErrorCode code) {
      peer_.close();
      return Error(code, "no answer");
    }
    [[nodiscard]] Result<std::string> ask(const std::string& body, Time deadline) {
      if (!peer_.is_open()) {
        if (const Result<void> connected = connect(); connected.has_error()) {
          return connected.error();
        }
      }
      if (!peer_.send(std::to_string(body.size()) + " " + body)) {
        return lost(ErrorCode::kConnectionLost);
      }
      std::string length;
      while (!length.ends_with(' ')) {
        const std::string next = receive(1, deadline);
        if (next.empty()) return lost(code_);
        length += next;
      }
      std::string answer = receive(static_cast<std::size_t>(std::stoul(length)), deadline);
      if (peer_.ended() || peer_.error() != 0) return lost(code_);
      return answer;
    }
    [[nodiscard]] std::string receive(std::size_t bytes, Time deadline) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - runtime_.now());
      std::string text = peer_.receive(bytes, std::max(left, std::chrono::milliseconds(0)));
      code_ = peer_.error() == ETIMEDOUT ? ErrorCode::kDeadline : ErrorCode::kConnectionLost;
      return text;
    }

    TcpLog& log_;
    const std::string label_;
    Runtime& runtime_;
    Slot seen_ = 0;
    TcpPeer peer_{};
    ErrorCode code_ = ErrorCode::kConnectionLost;
  };

  /// Answers the requests that are there in full.
  [[nodiscard]] std::string answer(std::string& arrived) {
    std::string answers;
    while (true) {
      const std::size_t space = arrived.find(' ');
      if (space == std::string::npos) return answers;
      const std::size_t size = std::stoul(arrived.substr(0, space));
      if (arrived.size() < space + 1 + size) return answers;
      const std::string one = answer_one(arrived.substr(space + 1, size));
      answers += std::to_string(one.size()) + " " + one;
      arrived.erase(0, space + 1 + size);
    }
  }
  [[nodiscard]] std::string answer_one(const std::string& body) {
    const std::lock_guard lock(mutex_);
    const std::size_t end = body.find(' ', 2);
    std::vector<Entry>& log = logs_[body.substr(2, end - 2)];
    if (body[0] == 'A') {
      const auto slot = static_cast<Slot>(log.size());
      log.push_back({body.substr(end + 2), slot, body[end + 1] == 'd', false});
      return std::to_string(slot);
    }
    if (log.empty()) return "none";
    const Entry& last = log.back();
    return std::to_string(*last.slot) + " " + (last.is_delete ? "d" : "p") + last.payload;
  }

  std::string run_{};
  Routes* routes_ = nullptr;
  std::mutex mutex_{};
  std::map<std::string, std::vector<Entry>> logs_{};  // guarded
  LoopbackServer server_{[this](std::string& arrived) { return answer(arrived); }};
};

}  // namespace causalcheck
