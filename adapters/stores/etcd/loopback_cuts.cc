#include "adapters/stores/etcd/loopback_cuts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <utility>

#include "adapters/support/servers/child_process.h"
#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/server.h"

namespace causalcheck {
namespace {

// What nft does takes a millisecond.
constexpr std::chrono::seconds kAnswerWait{5};

Error unavailable(std::string text) { return Error(ErrorCode::kUnavailable, std::move(text)); }

}  // namespace

LoopbackCuts::LoopbackCuts(std::vector<LoopbackPeer> peers, std::unique_ptr<ChildProcess> nft,
                           int to_nft, int from_nft)
    : peers_(std::move(peers)),
      table_(fmt::format("causalcheck_{}", nft->id())),
      nft_(std::move(nft)),
      to_nft_(to_nft),
      from_nft_(from_nft) {}

Result<std::unique_ptr<LoopbackCuts>> LoopbackCuts::make(std::vector<LoopbackPeer> peers) {
  if (!can_change_user()) return unavailable("only root may set rules of nftables");
  const Result<std::filesystem::path> program = find_program("nft", "nftables");
  if (program.has_error()) return program.error();
  std::array<int, 2> down{};
  std::array<int, 2> up{};
  if (::pipe2(down.data(), O_CLOEXEC) != 0) return unavailable("no pipe to nft");
  if (::pipe2(up.data(), O_CLOEXEC) != 0) {
    ::close(down[0]);
    ::close(down[1]);
    return unavailable("no pipe from nft");
  }
  auto nft = ChildProcess::start({program->string(), "-i"},
                                 {.input = down[0], .output = up[1], .errors = up[1]});
  ::close(down[0]);
  ::close(up[1]);
  if (nft.has_error()) {
    ::close(down[1]);
    ::close(up[0]);
    return unavailable("nft does not start: " + nft.error().text);
  }
  std::unique_ptr<LoopbackCuts> cuts(
      new LoopbackCuts(std::move(peers), *std::move(nft), down[1], up[0]));
  std::string commands = fmt::format("add table inet {} {{ flags owner; }}\n", cuts->table_);
  for (std::size_t i = 0; i < cuts->peers_.size(); ++i) {
    commands += fmt::format("add chain inet {} p{} {{ type filter hook output priority 0; }}\n",
                            cuts->table_, i);
  }
  // Whether the kernel takes the rules shows now and not in the middle of a run.
  commands += cuts->cut_rules(0);
  if (const Result<void> made = cuts->tell(std::move(commands)); made.has_error()) {
    return made.error();
  }
  if (const Result<void> healed = cuts->heal(0); healed.has_error()) return healed.error();
  return cuts;
}

LoopbackCuts::~LoopbackCuts() {
  ::close(to_nft_);
  ::close(from_nft_);
  nft_->wait();
}

std::string LoopbackCuts::cut_rules(std::size_t peer) const {
  std::vector<std::uint16_t> others;
  for (std::size_t i = 0; i < peers_.size(); ++i) {
    if (i != peer) others.push_back(peers_[i].port);
  }
  const LoopbackPeer& one = peers_[peer];
  const std::string rule = fmt::format("add rule inet {} p{}", table_, peer);
  return fmt::format(
      "{0} meta skuid {1} tcp dport {{ {2} }} drop\n"
      "{0} tcp sport {3} drop\n"
      "{0} meta skuid != {1} tcp dport {3} drop\n",
      rule, one.user, fmt::join(others, ", "), one.port);
}

Result<void> LoopbackCuts::cut(std::size_t peer) { return tell(cut_rules(peer)); }

Result<void> LoopbackCuts::heal(std::size_t peer) {
  return tell(fmt::format("flush chain inet {} p{}\n", table_, peer));
}

Result<void> LoopbackCuts::tell(std::string commands) {
  const std::lock_guard lock(mutex_);
  // It says nothing of what went well. The complaint about a command that is none comes after all
  // that it says of the ones before.
  const std::string end = fmt::format("end{}", ++told_);
  commands += end + "\n";
  std::string_view rest = commands;
  while (!rest.empty()) {
    // SIGPIPE is for main to ignore or not: a pipe whose reader is gone is looked for first.
    pollfd wanted{to_nft_, POLLOUT, 0};
    const bool can = ::poll(&wanted, 1, 5000) == 1 && (wanted.revents & POLLERR) == 0;
    const ssize_t sent = can ? ::write(to_nft_, rest.data(), rest.size()) : -1;
    if (sent <= 0) return unavailable("nft is gone");
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  const auto until = std::chrono::steady_clock::now() + kAnswerWait;
  std::string said;
  // It repeats the command below the complaint, and marks the place in the line after that.
  while (!said.contains("\n" + end + "\n") ||
         said.find('^', said.find("\n" + end + "\n")) == std::string::npos) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
    pollfd wanted{from_nft_, POLLIN, 0};
    std::array<char, 4096> bytes{};
    const bool has = left.count() > 0 && ::poll(&wanted, 1, static_cast<int>(left.count())) == 1;
    const ssize_t got = has ? ::read(from_nft_, bytes.data(), bytes.size()) : -1;
    if (got <= 0) return unavailable("nft does not answer: " + said);
    said.append(bytes.data(), static_cast<std::size_t>(got));
  }
  // Its complaints begin with "Error"; the one we asked for is the last.
  if (said.find("Error") != said.rfind("Error")) return unavailable("nft refuses: " + said);
  return {};
}

}  // namespace causalcheck
