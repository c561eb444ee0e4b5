#include "harness/store/key_value/key_value_backend.h"

#include <algorithm>
#include <utility>

#include "harness/run/call_errors.h"
#include "harness/store/key_value/key_value_session.h"
#include "harness/support/text/path_escape.h"

namespace causalcheck {

Declaration linearizable_values(Revisions revisions) {
  const bool numbered = revisions != Revisions::kNone;
  Declaration promises = linearizable_log(numbered ? Slots::kSparse : Slots::kNone, Reads::kLatest);
  promises.keeps = Keeps::kLatest;
  promises.deletes = Deletes::kLeaveNothing;
  if (numbered) promises.revisions = revisions;
  if (!numbered) promises.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads};
  promises.offers = all_judged(promises);
  return promises;
}

KeyValueKeys::KeyValueKeys(const RunInfo& run) : run_(run.id), topics_(run.topics) {
  keys_.reserve(topics_.size());
  for (const std::string& topic : topics_) keys_.push_back(prefix() + escape_component(topic));
}

std::string KeyValueKeys::prefix() const { return escape_component(run_) + "/"; }

const std::string* KeyValueKeys::find(std::string_view topic) const {
  const auto found = std::find(topics_.begin(), topics_.end(), topic);
  return found == topics_.end() ? nullptr
                                : &keys_[static_cast<std::size_t>(found - topics_.begin())];
}

KeyValueBackend::KeyValueBackend(std::unique_ptr<KeyValueStore> store, KeyValueOptions options)
    : store_(std::move(store)), options_(std::move(options)) {}

KeyValueBackend::~KeyValueBackend() {
  // Nobody is left to hear of an error; what could not be removed stays.
  static_cast<void>(forget_run());
}

BackendDeclaration KeyValueBackend::declare() const {
  BackendDeclaration declared;
  Declaration& promises = declared.promises;
  promises = linearizable_values(store_->revisions());
  if (options_.offers) promises.offers = *options_.offers;
  promises.offers = offered_by(options_.steps, promises.offers);
  declared.execution = options_.execution;
  declared.concurrency = Concurrency::kReadDuringCommit;
  declared.interleaves = true;
  declared.lag_max = store_->lag_max();
  return declared;
}

Result<void> KeyValueBackend::forget_run() {
  if (keys_.run().empty()) return {};
  Result<void> forgotten = store_->forget(keys_.prefix());
  if (forgotten.has_value()) keys_ = {};
  return forgotten;
}

Result<void> KeyValueBackend::reset(const RunInfo& run) {
  if (run.id.empty()) return Error(ErrorCode::kRejected, "a run needs an id");
  if (run.id != keys_.run()) {
    if (Result<void> forgotten = forget_run(); forgotten.has_error()) return forgotten;
  }
  keys_ = KeyValueKeys(run);
  return {};
}

Result<std::unique_ptr<Session>> KeyValueBackend::open(const ClientInfo&, Runtime& runtime,
                                                       const ResumeToken*) {
  // There is nothing to go on from: each read finds what is there now.
  auto session = std::make_unique<KeyValueSession>(*store_, keys_, runtime, options_.steps);
  session->count_overlaps_in(inside_);
  return std::unique_ptr<Session>(std::move(session));
}

Result<std::vector<Entry>> KeyValueBackend::drain(std::string_view topic, std::string_view,
                                                  Runtime& runtime) {
  const std::string* key = keys_.find(topic);
  if (key == nullptr) return not_a_topic(topic);
  Result<std::optional<Entry>> found = store_->get(*key, runtime, Time::max());
  std::vector<Entry> entries;
  if (found.has_error()) {
    if (found.error().code != ErrorCode::kUndecodable) return std::move(found).error();
    entries.emplace_back().unreadable = true;
  } else if (found->has_value()) {
    entries.push_back(**std::move(found));
  }
  return entries;
}

}  // namespace causalcheck
