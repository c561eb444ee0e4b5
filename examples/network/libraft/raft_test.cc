// A linearizable map on libraft. With MISUSE=1 a leader reads its own state without a barrier.
// With NO_WORKAROUND=1 the test finds a bug of libraft 0.15, which raft_io.cc describes.
// It takes thousands of runs, so causalcheck-corpus keeps one that shows it.

#include <climits>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include "adapters/folder/store_test.h"
#include "examples/network/libraft/raft_io.h"

namespace libraft_example {
namespace {

using causalcheck::Done;

constexpr int kServers = 3;

void check(int error) {
  if (error != 0) throw std::runtime_error(raft_strerror(error));
}

class Map {
 public:
  explicit Map(Node& node) : io_(node) {
    fsm_.version = 1;
    fsm_.data = this;
    fsm_.apply = [](raft_fsm* fsm, const raft_buffer* command, void** result) {
      const std::string pair(static_cast<const char*>(command->base), command->len);
      const auto end_of_key = pair.find('\0');
      static_cast<Map*>(fsm->data)->values_[pair.substr(0, end_of_key)] =
          pair.substr(end_of_key + 1);
      *result = nullptr;
      return 0;
    };
    check(raft_init(&raft_, io_.get(), &fsm_, server_id(node.id()), "unused"));
    raft_set_snapshot_threshold(&raft_, UINT_MAX);
    bootstrap();
    check(raft_start(&raft_));
  }
  ~Map() { raft_close(&raft_, nullptr); }

  void put(const std::string& key, const std::string& value, const Done& done) {
    if (raft_state(&raft_) != RAFT_LEADER) return done.reject("not the leader");
    const std::string pair = key + '\0' + value;
    const raft_buffer command{raft_malloc(pair.size()), pair.size()};  // libraft frees it
    pair.copy(static_cast<char*>(command.base), pair.size());
    check(raft_apply(&raft_, Call<struct raft_apply>::start(done, done), &command, 1,
                     [](struct raft_apply* request, int error, void*) {
                       Call<struct raft_apply>::finish(request, error);
                     }));
  }

  void get(const std::string& key, const Done& done) {
    if (raft_state(&raft_) != RAFT_LEADER) return done.reject("not the leader");
    const auto read = [this, key, done] {
      const auto found = values_.find(key);
      done(found == values_.end() ? std::nullopt : std::optional(found->second));
    };
    // A new leader may not have applied its log yet, and an old one may have been replaced.
    if (std::getenv("MISUSE") != nullptr) return read();
    using Barrier = Call<struct raft_barrier>;
    check(raft_barrier(&raft_, Barrier::start(done, read), Barrier::finish));
  }

 private:
  /// Lives until libraft calls back, which it does at the latest in raft_close.
  template <class Request>
  struct Call {
    static Request* start(const Done& done, const std::function<void()>& committed) {
      auto* const call = new Call{done, committed};
      call->request.data = call;
      return &call->request;
    }
    static void finish(Request* request, int error) {
      const std::unique_ptr<Call> call(static_cast<Call*>(request->data));
      // No rejection: the next leader may still commit the entry.
      if (error != 0) return call->done.fail(raft_strerror(error));
      call->committed();
    }

    Done done;
    std::function<void()> committed;
    Request request{};
  };

  void bootstrap() {
    raft_configuration servers{};
    raft_configuration_init(&servers);
    for (int id = 0; id < kServers; ++id) {
      check(
          raft_configuration_add(&servers, server_id(id), std::to_string(id).c_str(), RAFT_VOTER));
    }
    const int error = raft_bootstrap(&raft_, &servers);
    raft_configuration_close(&servers);
    if (error != RAFT_CANTBOOTSTRAP) check(error);  // which it is after a restart
  }

  RaftIo io_;
  raft_fsm fsm_{};
  raft raft_{};
  std::map<std::string, std::string> values_{};
};

}  // namespace

CAUSALCHECK_STORE(Libraft, IsLinearizable, {.disposable = true}) {
  return causalcheck::nodes<Message>(kServers, [](Node& node) {
    // libraft's own transport is TCP. It drops what a broken connection has not delivered, and the
    // leader sends it again, so nothing has to happen in on_connect.
    return causalcheck::verbs(std::make_shared<Map>(node))
        .put(&Map::put)
        .get(&Map::get)
        .contract("consistency", "linearizable")
        .contract("links", "tcp");
  });
}

}  // namespace libraft_example
