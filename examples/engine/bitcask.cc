// The whole adapter of the example engine.
#include "bitcask.h"

#include <cstdlib>
#include <map>
#include <stdexcept>
#include <utility>

#include "engine.h"

namespace {

using causalcheck::Ack;
using causalcheck::Entry;
using causalcheck::Result;
using causalcheck::Runtime;
using causalcheck::Time;

example::Bug chosen_bug() {
  using example::Bug;
  const std::map<std::string, Bug> bugs{{"", Bug::kNone},
                                        {"no-sync", Bug::kNoSync},
                                        {"no-directory-sync", Bug::kNoDirectorySync},
                                        {"torn-tail", Bug::kTornTail},
                                        {"compaction-race", Bug::kCompactionRace},
                                        {"cache-race", Bug::kCacheRace},
                                        {"dropped-tombstone", Bug::kDroppedTombstone},
                                        {"half-record", Bug::kHalfRecord},
                                        {"retried-sync", Bug::kRetriedSync},
                                        {"no-checksum", Bug::kNoChecksum},
                                        {"half-created", Bug::kHalfCreated},
                                        {"new-checksum", Bug::kNewChecksum},
                                        {"short-read", Bug::kShortRead},
                                        {"unsynced-growth", Bug::kUnsyncedGrowth},
                                        {"small-index", Bug::kSmallIndex}};
  const char* const name = std::getenv("ENGINE_BUG");
  const auto found = bugs.find(name == nullptr ? "" : name);
  if (found == bugs.end()) throw std::invalid_argument("ENGINE_BUG names no bug; see bitcask.h");
  return found->second;
}

// Tiny segments, so that a run of a hundred calls has several compactions. But only a read of
// several pages can be short.
example::Engine::Options chosen_options() {
  const example::Bug bug = chosen_bug();
  return {.segment_bytes = bug == example::Bug::kShortRead ? 32'768U : 256U, .bug = bug};
}

class Bitcask final : public causalcheck::KeyValueStore {
 public:
  explicit Bitcask(const std::string& folder) : engine_(folder, chosen_options()) {}

  Result<Ack> put(std::string_view key, std::string_view value, Runtime&, Time) override {
    engine_.put(std::string(key), value);
    return Ack{};
  }
  Result<Ack> remove(std::string_view key, Runtime&, Time) override {
    engine_.erase(std::string(key));
    return Ack{};
  }
  Result<std::optional<Entry>> get(std::string_view key, Runtime&, Time) override {
    std::optional<Entry> entry;
    if (auto value = engine_.get(std::string(key))) entry.emplace().payload = *std::move(value);
    return entry;
  }
  Result<void> forget(std::string_view) override { return {}; }  // each run has a new folder

 private:
  example::Engine engine_;
};

}  // namespace

std::unique_ptr<causalcheck::KeyValueStore> make_bitcask(const std::string& folder) {
  return std::make_unique<Bitcask>(folder);
}
