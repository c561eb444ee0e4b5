#include "adapters/hosts/cluster/namespace_network.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "adapters/hosts/cluster/run_to_exit.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kNetworkWait{20};
constexpr int kMarkOfProxy = 1;  // sockets with this SO_MARK are not diverted
constexpr const char* kAllowNamespaces =
    "; allow user namespaces (Ubuntu: sysctl kernel.apparmor_restrict_unprivileged_userns=0; "
    "Docker: --security-opt seccomp=unconfined), or run as root outside a container";

}  // namespace

Result<std::unique_ptr<ClusterNetwork>> NamespaceNetwork::make(std::size_t nodes,
                                                               std::string folder) {
  std::unique_ptr<NamespaceNetwork> network(new NamespaceNetwork(std::move(folder)));
  const Result<std::filesystem::path> ip = find_program("ip", "iproute2");
  std::string why = ip.has_error() ? ip.error().text : "";
  for (const char* name : {"unshare", "nsenter"}) {
    if (const auto found = find_program(name, "util-linux"); !found) why = found.error().text;
  }
  if (why.empty()) {
    network->ip_program_ = ip->string();
    // Root does without a user namespace if it can, so that start commands may change the user.
    if (::geteuid() == 0 && network->build(nodes, false).has_value())
      return std::unique_ptr<ClusterNetwork>(std::move(network));
    const Result<void> built = network->build(nodes, true);
    if (built.has_value()) return std::unique_ptr<ClusterNetwork>(std::move(network));
    why = built.error().text + kAllowNamespaces;
  }
  network->spaces_.clear();
  network->why_no_cuts_ = "its nodes have no network namespaces: " + why;
  Result<Port> claim = free_port();
  if (claim.has_error()) return claim.error();
  network->claim_ = *std::move(claim);
  return std::unique_ptr<ClusterNetwork>(std::move(network));
}

Result<void> NamespaceNetwork::build(std::size_t nodes, bool with_user_namespace) {
  spaces_.clear();
  in_user_namespace_ = with_user_namespace;
  std::vector<std::string> first{"unshare", "--net"};
  if (with_user_namespace) first.emplace_back("--map-root-user");
  if (Result<void> added = add_namespace(first); added.has_error()) return added;
  std::string router = "link set dev lo up\n";
  for (std::size_t k = 1; k <= nodes; ++k) {
    std::vector<std::string> words = enter(spaces_.front());
    words.insert(words.end(), {"unshare", "--net"});
    if (Result<void> added = add_namespace(words); added.has_error()) return added;
    router += fmt::format(
        "link add name node{0} type veth peer name eth0 netns {1}\n"
        "addr add 10.77.{0}.1/24 dev node{0}\nlink set dev node{0} up\n",
        k, spaces_.back().pid);
  }
  // In a container /proc/sys may be read-only, and forwarding be on already.
  const std::string forward =
      "f=/proc/sys/net/ipv4/ip_forward; read -r on <$f; [ $on = 1 ] || echo 1 >$f || exit; ";
  // A client that connects for each call would run out of ports.
  const std::string reuse = "{ echo 1 >/proc/sys/net/ipv4/tcp_tw_reuse; } 2>/dev/null; ";
  Result<void> done = configure(spaces_.front(), forward + reuse + ip_batch(router));
  for (std::size_t k = 1; k <= nodes && done.has_value(); ++k) {
    done = configure(
        spaces_[k],
        ip_batch(fmt::format("link set dev lo up\naddr add 10.77.{0}.2/24 dev eth0\n"
                             "link set dev eth0 up\nroute add 10.77.0.0/16 via 10.77.{0}.1\n",
                             k)));
  }
  // What the kernel or the tools lack shows now, and not in the middle of a run.
  if (done.has_value()) done = cut({{0, 0}});
  if (done.has_value()) done = heal({{0, 0}});
  if (done.has_error()) return done;
  const Result<std::string> ran =
      run_to_exit({"namespace", shell(0, "true"), folder_}, kNetworkWait);
  return ran.has_error() ? Result<void>(ran.error()) : Result<void>();
}

// `words` make a namespace and run what follows them in it.
Result<void> NamespaceNetwork::add_namespace(std::vector<std::string> words) {
  const std::string name = fmt::format("namespace-{}-{}", spaces_.size(), in_user_namespace_);
  const std::string pid_file = fmt::format("{}/{}.pid", folder_, name);
  words.insert(words.end(), {"/bin/sh", "-c", R"(echo $$ >"$0"; exec sleep 2147483647)", pid_file});
  Namespace space;
  Result<std::unique_ptr<Server>> holder = Server::start(
      {name, std::move(words), folder_},
      [&] { return std::getline(std::ifstream(pid_file), space.pid).good(); }, kNetworkWait);
  if (holder.has_error()) {
    std::string said;
    std::getline(std::ifstream(fmt::format("{}/{}.log", folder_, name)), said);
    return said.empty() ? holder.error() : Error(ErrorCode::kUnavailable, said);
  }
  space.holder = *std::move(holder);
  spaces_.push_back(std::move(space));
  return {};
}

std::vector<std::string> NamespaceNetwork::enter(const Namespace& space) const {
  std::vector<std::string> words{"nsenter", "--target", space.pid, "--net"};
  if (in_user_namespace_) words.insert(words.end(), {"--user", "--preserve-credentials"});
  return words;
}

std::vector<std::string> NamespaceNetwork::shell(std::optional<std::size_t> node,
                                                 const std::string& line) const {
  std::vector<std::string> words;
  if (!spaces_.empty()) words = enter(spaces_[node ? *node + 1 : 0]);
  // In the user namespace we are user 0, as whom many servers refuse to run.
  if (!spaces_.empty() && in_user_namespace_ && ::geteuid() != 0) {
    words.insert(words.end(), {"unshare", fmt::format("--map-user={}", ::geteuid()),
                               fmt::format("--map-group={}", ::getegid())});
  }
  words.insert(words.end(), {"/bin/sh", "-c", line});
  return words;
}

Result<void> NamespaceNetwork::configure(const Namespace& space, const std::string& line) {
  std::vector<std::string> words = enter(space);
  words.insert(words.end(), {"/bin/sh", "-c", line});
  const std::lock_guard lock(mutex_);
  const Result<std::string> ran = run_to_exit({"ip", std::move(words), folder_}, kNetworkWait);
  if (ran.has_value()) return {};
  return Error(ErrorCode::kUnavailable, "setting up the network " + ran.error().text);
}

std::string NamespaceNetwork::ip_batch(const std::string& commands) const {
  return fmt::format("printf %s {} | {} -batch -", shell_word(commands), shell_word(ip_program_));
}

Result<void> NamespaceNetwork::rules(const char* verb, const std::vector<Link>& links) {
  if (spaces_.empty()) return Error(ErrorCode::kRejected, why_no_cuts_);
  std::string commands;
  for (const auto& [from, to] : links) {
    commands += fmt::format("rule {} from {} to {} blackhole\n", verb, ip(from), ip(to));
  }
  return configure(spaces_.front(), ip_batch(commands));
}

Result<TcpProxy::MakeSocket> NamespaceNetwork::sockets_of_proxy() {
  if (spaces_.empty()) return Error(ErrorCode::kUnavailable, why_no_cuts_);
  Result<std::unique_ptr<Supervisor>> inside = Supervisor::start();
  if (inside.has_error()) return inside.error();
  inside_ = *std::move(inside);
  const std::string command = "enter /proc/" + spaces_.front().pid + "/ns/";
  Result<std::string> entered = in_user_namespace_ ? inside_->ask(command + "user") : std::string();
  if (entered.has_value()) entered = inside_->ask(command + "net");
  if (entered.has_error()) return entered.error();
  return TcpProxy::MakeSocket([this] {
    const Result<int> made = inside_->make_socket();
    if (made.has_error()) return -1;
    const int on = 1;
    if (::setsockopt(*made, SOL_IP, IP_TRANSPARENT, &on, sizeof on) == 0 &&
        ::setsockopt(*made, SOL_SOCKET, SO_MARK, &kMarkOfProxy, sizeof kMarkOfProxy) == 0)
      return *made;
    ::close(*made);
    return -1;
  });
}

// An `ip` or a kernel that cannot route by port refuses the first rule that would divert anything.
Result<void> NamespaceNetwork::divert(const std::vector<Endpoint>& ports) {
  std::string commands = fmt::format(
      "addr add 10.77.0.1/32 dev lo\nroute add local 10.77.0.0/16 dev lo src 10.77.0.1 table 100\n"
      "rule add pref 30000 fwmark {} lookup main\n",
      kMarkOfProxy);
  for (const Endpoint& port : ports) {
    commands += fmt::format("rule add pref 30001 iif lo to {} ipproto 6 dport {} lookup 100\n",
                            port.host, port.port);
  }
  return configure(spaces_.front(), ip_batch(commands));
}

std::string NamespaceNetwork::ip(std::size_t node) const {
  constexpr int kByte = 256;
  if (!claim_) return fmt::format("10.77.{}.2", node + 1);
  return fmt::format("127.{}.{}.{}", claim_->number() / kByte, claim_->number() % kByte, node + 1);
}

// The kernel's table of sockets can be read from outside the namespace.
ClusterNetwork::Listening NamespaceNetwork::listening(std::size_t node, std::uint16_t port) const {
  const std::string own = fmt::format("{:08X}", ::inet_addr(ip(node).c_str()));
  const std::string wanted = fmt::format(":{:04X}", port);
  Listening found = Listening::kNo;
  for (const char* table : {"tcp", "tcp6"}) {
    std::ifstream file(
        fmt::format("/proc/{}/net/{}", spaces_.empty() ? "self" : spaces_[node + 1].pid, table));
    for (std::string line; std::getline(file, line);) {
      std::string number;
      std::string local;
      std::string remote;
      std::string state;
      std::istringstream(line) >> number >> local >> remote >> state;
      if (state != "0A" || !local.ends_with(wanted)) continue;
      local.resize(local.size() - wanted.size());
      // Without a namespace, a socket on all addresses may be anybody's.
      const bool on_all = !spaces_.empty() && local.find_first_not_of('0') == std::string::npos;
      if (on_all || local.ends_with(own)) return Listening::kYes;
      found = Listening::kElsewhere;
    }
  }
  return found;
}

}  // namespace causalcheck
