#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/exec/exec_channel.h"
#include "harness/backend.h"
#include "harness/run/record/call_session.h"

namespace causalcheck {

/// One session of a child: each call is a request.
class ExecSession final : public CallSession {
 public:
  ExecSession(ExecChannel& channel, const ExecHello& hello, std::uint64_t number, Runtime& runtime)
      : channel_(channel),
        hello_(hello),
        number_(number),
        runtime_(runtime),
        offered_(hello.sessions) {}
  ~ExecSession() override { channel_.remove_session(number_); }

  [[nodiscard]] Result<Reply> perform(const Call& call, Time deadline) override;
  [[nodiscard]] Result<ResumeToken> close() override;
  /// The child offers these in this session, beside those of all.
  void add(const ExecSessionPowers& powers) {
    offered_.commit_if = offered_.commit_if || powers.commit_if;
    offered_.poll_all = offered_.poll_all || powers.poll_all;
    TransactionKinds& kinds = offered_.transactions;
    kinds.reads = kinds.reads || powers.transactions.reads;
    kinds.writes = kinds.writes || powers.transactions.writes;
    kinds.both = kinds.both || powers.transactions.both;
    kinds.read_then_write = kinds.read_then_write || powers.transactions.read_then_write;
    if (!powers.methods.empty()) offered_.methods = powers.methods;
  }
  /// Offers Method::kReopen by `call`, unless the program offers it itself.
  void reopen_by(std::function<Result<void>()> call) {
    if (!offered_.methods.contains(Method::kReopen)) reopen_ = std::move(call);
    offered_.methods.insert(Method::kReopen);
  }
  using Invoke = std::function<Result<ApiReply>(const Invocation& call, Time wait)>;
  void invoke_by(Invoke call) { invoke_ = std::move(call); }
  /// `call` is told of each error of the program's own `reopen`.
  void on_failed_reopen(std::function<void(const Error&)> call) {
    on_failed_reopen_ = std::move(call);
  }
  /// Called with each of the earlier entries in the answer to a poll.
  using OnEarlier = std::function<void(std::string_view topic, Entry entry)>;
  void on_earlier(OnEarlier call) { on_earlier_ = std::move(call); }
  /// `call` turns the program's name of a node into that of the history.
  using NameNode = std::function<std::string(const std::string&)>;
  void name_nodes_by(NameNode call) { name_node_ = std::move(call); }

 private:
  [[nodiscard]] Offer offer() const override;
  [[nodiscard]] Result<Reply> ask(const Call& call, Time deadline);
  [[nodiscard]] Result<Reply> await_messages(const Call& call, Time deadline);
  [[nodiscard]] Time left(Time deadline) { return deadline - runtime_.now(); }

  ExecChannel& channel_;
  const ExecHello& hello_;
  const std::uint64_t number_;
  Runtime& runtime_;
  ExecSessionPowers offered_;
  OnEarlier on_earlier_{};
  NameNode name_node_{};
  Invoke invoke_{};
  std::function<Result<void>()> reopen_{};
  std::function<void(const Error&)> on_failed_reopen_{};
};

}  // namespace causalcheck
