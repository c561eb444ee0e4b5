#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "adapters/stores/kv/kv_log.h"
#include "adapters/stores/kv/kv_number.h"
#include "harness/support/text/path_escape.h"

namespace causalcheck {

KvKeys::KvKeys(RunInfo run)
    : run_(std::move(run)), prefix_(fmt::format("causalcheck/{}/", escape_component(run_.id))) {}

std::optional<Slot> KvKeys::topic(std::string_view name) const {
  const auto found = std::find(run_.topics.begin(), run_.topics.end(), name);
  if (found == run_.topics.end()) return std::nullopt;
  return found - run_.topics.begin();
}

std::string KvKeys::head(Slot topic) const { return prefix_ + "head/" + kv_number(topic); }

std::string KvKeys::message(Slot position) const { return prefix_ + "log/" + kv_number(position); }

// The byte after '/', which ends the prefix.
std::string KvKeys::end() const { return prefix_.substr(0, prefix_.size() - 1) + '0'; }

Result<Delivered> KvKeys::decode(const KvPair& pair) const {
  const std::size_t key_head = message(0).size() - kKvNumberBytes;
  const auto position = kv_number_of(std::string_view(pair.key).substr(key_head));
  const std::string_view value = pair.value;
  const auto topic = kv_number_of(value.substr(0, kKvNumberBytes));
  const bool known = topic && static_cast<std::size_t>(*topic) < run_.topics.size();
  const char kind = value.size() > kKvNumberBytes ? value[kKvNumberBytes] : '\0';
  if (!position || !known || (kind != 'w' && kind != 'd')) {
    return Error(ErrorCode::kUndecodable, "what stands in the log is no message that we write");
  }
  Delivered delivered;
  delivered.topic = topic_name(*topic);
  delivered.entry.slot = *position;
  delivered.entry.is_delete = kind == 'd';
  delivered.entry.payload = value.substr(kKvNumberBytes + 1);
  return delivered;
}

}  // namespace causalcheck
