#include "adapters/stores/kv/kv_log.h"

#include <utility>

#include "adapters/stores/kv/kv_number.h"
#include "adapters/stores/kv/kv_session.h"
#include "harness/run/call_errors.h"

namespace causalcheck {
namespace {

constexpr std::size_t kAll = static_cast<std::size_t>(-1);

}  // namespace

KvLog::KvLog(std::optional<TemporaryFolder> folder, std::unique_ptr<KvStore> store,
             const KvLogOptions& options)
    : folder_(std::move(folder)), store_(std::move(store)), options_(options) {}

KvLog::~KvLog() {
  // Nobody is left to hear of an error; what could not be removed stays.
  static_cast<void>(forget_run());
}

BackendDeclaration KvLog::declare() const {
  BackendDeclaration declared;
  // Other topics take positions in between.
  Declaration& promises = declared.promises;
  promises = linearizable_log(Slots::kSparse, options_.reads);
  if (options_.offers) promises.offers = *options_.offers;
  declared.execution = options_.execution;
  declared.concurrency = Concurrency::kReadDuringCommit;
  declared.interleaves = true;
  return declared;
}

Result<void> KvLog::forget_run() {
  if (keys_.run().empty()) return {};
  Result<void> removed = store_->remove(keys_.begin(), keys_.end());
  keys_ = {};
  return removed;
}

Result<void> KvLog::reset(const RunInfo& run) {
  if (run.id.empty()) return Error(ErrorCode::kRejected, "a run needs an id");
  if (run.id != keys_.run()) {
    if (Result<void> forgotten = forget_run(); forgotten.has_error()) return forgotten;
  }
  keys_ = KvKeys(run);
  return {};
}

Result<std::unique_ptr<Session>> KvLog::open(const ClientInfo&, Runtime& runtime,
                                             const ResumeToken* resume) {
  auto session = std::make_unique<KvSession>(*store_, keys_, options_.reads, runtime);
  if (resume != nullptr) {
    if (const Result<void> resumed = session->resume(*resume); resumed.has_error()) {
      return resumed.error();
    }
  }
  return std::unique_ptr<Session>(std::move(session));
}

Result<std::vector<Entry>> KvLog::drain(std::string_view topic, std::string_view, Runtime&) {
  if (!keys_.topic(topic)) return not_a_topic(topic);
  Result<std::vector<KvPair>> pairs = store_->scan(keys_.message(0), keys_.end_of_log(), kAll);
  if (pairs.has_error()) return pairs.error();
  std::vector<Entry> entries;
  for (const KvPair& pair : *pairs) {
    Result<Delivered> message = keys_.decode(pair);
    // Nobody can tell whose it was.
    if (message.has_error()) return message.error();
    if (message->topic == topic) entries.push_back(std::move(message->entry));
  }
  return entries;
}

}  // namespace causalcheck
