#include "adapters/hosts/exec/session_gate.h"

namespace causalcheck {

Result<void> SessionGate::enter(std::uint64_t session, ExecChannel::Clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  const auto may_pass = [this] { return !is_closed_ || owner_ == std::this_thread::get_id(); };
  if (!news_.wait_until(lock, deadline, may_pass)) {
    return Error(ErrorCode::kUnavailable, "nothing was sent: the store was still restarting");
  }
  if (!sessions_[session].is_open) {
    return Error(ErrorCode::kConnectionLost, "the process of this session was killed");
  }
  ++inside_;
  return {};
}

void SessionGate::leave() {
  const std::lock_guard lock(mutex_);
  if (--inside_ == 0 && is_closed_) news_.notify_all();
}

void SessionGate::keep(std::uint64_t session, const ClientInfo& client) {
  const std::lock_guard lock(mutex_);
  sessions_[session].client = client;
}

void SessionGate::let_through() {
  const std::lock_guard lock(mutex_);
  owner_ = std::this_thread::get_id();
}

void SessionGate::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
}

void SessionGate::close_and_wait(std::chrono::nanoseconds limit) {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  news_.wait_for(lock, limit, [this] { return inside_ == 0; });
}

void SessionGate::take_over() {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  news_.wait(lock, [this] { return inside_ == 0; });
  owner_ = std::this_thread::get_id();
  for (auto& [number, session] : sessions_) session.is_open = false;
}

std::optional<ClientInfo> SessionGate::renew(std::uint64_t session) {
  const std::lock_guard lock(mutex_);
  const auto known = sessions_.find(session);
  if (known == sessions_.end() || !known->second.client) return std::nullopt;
  known->second.is_open = true;
  return known->second.client;
}

void SessionGate::open() {
  const std::lock_guard lock(mutex_);
  is_closed_ = false;
  owner_ = {};
  news_.notify_all();
}

void SessionGate::forget_sessions() {
  const std::lock_guard lock(mutex_);
  sessions_.clear();
}

}  // namespace causalcheck
