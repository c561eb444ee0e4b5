#include "adapters/stores/etcd/etcd_watches.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include "harness/faults/proxy/endpoint.h"

namespace causalcheck {
namespace {

/// The response to a watch, which never ends. HTTP/1.0 has it sent as plain lines, and the socket
/// holds them until they are asked for.
class EtcdWatchStream final : public WatchStream {
 public:
  EtcdWatchStream() = default;
  EtcdWatchStream(const EtcdWatchStream&) = delete;
  EtcdWatchStream& operator=(const EtcdWatchStream&) = delete;
  ~EtcdWatchStream() override {
    if (socket_ >= 0) ::close(socket_);
  }

  /// Returns when the node at `authority`, a port of this machine, has created the watch.
  Result<void> start(const std::string& authority, const std::string& question, Time limit) {
    const Attempt<Endpoint> at = parse_endpoint(authority);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(at ? at->port : 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const std::string request = fmt::format(
        "POST /v3/watch HTTP/1.0\r\nContent-Length: {}\r\n\r\n{}", question.size(), question);
    if (::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        ::send(socket_, request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request)) {
      return Error(ErrorCode::kUnavailable, authority + ": no connection for a watch");
    }
    constexpr std::string_view kHeadEnd = "\r\n\r\n";
    const auto until = std::chrono::steady_clock::now() + limit;
    while (!unread_.contains(kHeadEnd) ||
           unread_.find('\n', unread_.find(kHeadEnd) + kHeadEnd.size()) == std::string::npos) {
      if (!is_connected_)
        return Error(ErrorCode::kConnectionLost, authority + ": the watch was not created");
      if (std::chrono::steady_clock::now() > until) {
        return Error(ErrorCode::kDeadline, authority + ": the watch was not created in time");
      }
      pollfd readable{socket_, POLLIN, 0};
      ::poll(&readable, 1, 10);
      read_socket();
    }
    unread_.erase(0, unread_.find(kHeadEnd) + kHeadEnd.size());
    const Result<std::vector<EtcdValue>> created =
        etcd_watch_events(unread_.substr(0, unread_.find('\n')));
    if (created.has_error()) return created.error();
    return {};
  }

  // What precedes an error is handed over first.
  Result<std::vector<WatchedChanges>> receive(Time) override {
    read_socket();
    std::vector<WatchedChanges> all;
    for (std::size_t end = unread_.find('\n'); end != std::string::npos; end = unread_.find('\n')) {
      Result<std::vector<EtcdValue>> events = etcd_watch_events(unread_.substr(0, end));
      if (events.has_error() && all.empty()) return events.error();
      if (events.has_error()) return all;
      unread_.erase(0, end + 1);
      WatchedChanges& together = all.emplace_back();
      for (EtcdValue& one : *events) {
        together.push_back({std::move(one.key), std::move(one.value), one.modified});
        if (one.revision == 0) together.back().value.reset();
      }
    }
    if (all.empty() && !is_connected_) return Error(ErrorCode::kConnectionLost, "the node hung up");
    return all;
  }

 private:
  void read_socket() {
    std::array<char, 1 << 14> bytes{};
    while (is_connected_) {
      const ssize_t count = ::recv(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT);
      if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
      is_connected_ = count > 0;
      if (is_connected_) unread_.append(bytes.data(), static_cast<std::size_t>(count));
    }
  }

  const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string unread_{};
  bool is_connected_ = true;
};

class EtcdWatches final : public WatchedStore {
 public:
  EtcdWatches(const EtcdRun& run, EtcdClient client) : run_(run), client_(std::move(client)) {}

  Result<std::optional<std::string>> get(const std::string& key, Time limit) override {
    Result<std::vector<EtcdValue>> found =
        client_.reader().range({.prefix = key, .whole_key = true}, limit);
    if (found.has_error()) return found.error();
    return found->empty() ? std::nullopt : std::optional(std::move(found->front().value));
  }

  Result<void> write(const WatchedChanges& changes, Time limit) override {
    std::vector<EtcdStep> steps;
    for (const WatchedChange& change : changes) steps.push_back({change.key, false, change.value});
    const Result<EtcdAnswers> done =
        client_.writer().transact(steps, run_.prefix, false, limit, run_.receipt());
    if (done.has_error()) return done.error();
    return {};
  }

  Result<Datum> invoke(const Invocation& listing, Time limit) override {
    const auto found = client_.reader().range({.prefix = listing.arguments.at(0).text()}, limit);
    if (found.has_error()) return found.error();
    std::vector<Datum> rows;
    for (const EtcdValue& one : *found) rows.push_back(Datum::of_list({one.key, one.value}));
    return Datum::of_list(std::move(rows));
  }

  Result<std::unique_ptr<WatchStream>> watch(const std::string& key, bool is_prefix,
                                             std::int64_t after, Time limit) override {
    auto stream = std::make_unique<EtcdWatchStream>();
    const Result<void> started =
        stream->start(client_.reader().authority(),
                      etcd_watch_request(key, is_prefix, after == 0 ? 0 : after + 1), limit);
    if (started.has_error()) return started.error();
    return std::unique_ptr<WatchStream>(std::move(stream));
  }

  Result<void> compact(Time limit) override { return client_.writer().compact(limit); }

 private:
  const EtcdRun& run_;
  EtcdClient client_;
};

}  // namespace

std::unique_ptr<WatchedStore> etcd_watches(const EtcdRun& run, EtcdClient client) {
  return std::make_unique<EtcdWatches>(run, std::move(client));
}

}  // namespace causalcheck
