#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "checker/invocation.h"
#include "checker/model/table_offer.h"
#include "harness/api_store.h"

namespace causalcheck {

/// One subscription. It ends when it is destroyed.
class WatchStream {
 public:
  virtual ~WatchStream() = default;
  /// The notifications that have come, each with its changes. It does not wait for any.
  /// Errors: the watch has ended.
  [[nodiscard]] virtual Result<std::vector<WatchedChanges>> receive(Time limit) = 0;
  /// Unsubscribes. False if nothing can come afterwards, so that the stream may go.
  [[nodiscard]] virtual bool stop() { return false; }
};

/// The stream of a watch in an ApiTable. Throws what `watch` throws.
[[nodiscard]] std::unique_ptr<WatchStream> stream_of(const ApiTable::Watch& watch,
                                                     const std::string& target, std::int64_t after);

/// The store of a watch, for one call.
struct WatchSource {
  /// Gets the call that opened the watch, and the revision to go on behind, or 0.
  std::function<Result<std::unique_ptr<WatchStream>>(const Invocation&, std::int64_t)> subscribe;
  std::function<Result<Datum>(const Datum& key)> get;
  Runtime& runtime;
  Time deadline;
};

/// A watch in this process, and every notification that it gets (docs/reference/tables.md).
/// Thread-safe.
class ApiWatch {
 public:
  /// `prefix` is taken off the keys of notifications.
  ApiWatch(Invocation opening, const ContractTerms& contract, std::string prefix = {});

  /// Takes the call that opens it, and the calls on its handle. Errors: those of `source`.
  [[nodiscard]] Result<ApiReply> call(const Invocation& call, const WatchSource& source);
  [[nodiscard]] bool is_subscription() const { return opening_.verb == ApiVerb::kSubscribe; }

 private:
  void collect(WatchStream& stream, const WatchSource& source);
  void collect(const WatchSource& source);
  void close(const WatchSource& source);
  [[nodiscard]] Result<void> catch_up(const Datum& key, const WatchSource& source);

  const Invocation opening_;
  const std::string prefix_;
  const bool is_readable_;
  const Time lag_;
  std::mutex mutex_{};                     // held during a call
  std::unique_ptr<WatchStream> stream_{};  // null: closed or ended
  std::vector<std::unique_ptr<WatchStream>> stopped_{};
  Datum ended_{};
  std::vector<Datum> events_{};
  std::size_t told_ = 0;
  std::int64_t revision_ = 0;  // of the last event
  bool has_timed_out_ = false;
};

}  // namespace causalcheck
