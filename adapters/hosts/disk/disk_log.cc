// The log of a DiskModel, which only the page of a power loss reads.
#include <sys/stat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "adapters/hosts/disk/disk_node.h"

namespace causalcheck {
namespace {

constexpr std::size_t kLoggedCallsMax = 200;

bool has_byte(const FileImage& file, std::uint64_t offset, char byte) {
  return offset < file.size() && file.at(offset) == byte;
}

}  // namespace

void DiskModel::log(LoggedCall call) {
  ++logged_;
  if (log_.size() == kLoggedCallsMax) log_.pop_front();
  log_.push_back(std::move(call));
}

// The store's own folder is ".", and the one above it "..".
void DiskModel::log_sync(const Node& node) {
  using Kind = LoggedCall::Kind;
  if (!S_ISDIR(node.type)) return log({Kind::kSync, nodes_[{node.device, node.inode}], node.name});
  std::string name = node.name;
  if (&node == root_.get()) name = hidden_prefix_.empty() ? "." : "..";
  if (!hidden_prefix_.empty() && node.prefix == hidden_prefix_) name = ".";
  log({.kind = Kind::kFolderSync, .name = std::move(name)});
}

// A later write to the same bytes shares their fate.
const char* DiskModel::fate_of(const LoggedCall& write, bool is_synced,
                               const FolderImage& left) const {
  const NodePointer file = write.node.lock();
  if (file == nullptr) return "removed";
  const auto path = last_paths_.find(file->number);
  const auto item = path == last_paths_.end()
                        ? left.items.end()
                        : std::ranges::find(left.items, path->second, &FolderImage::Item::path);
  if (item == left.items.end())
    return std::ranges::count(files_, file) > 0 ? "file-lost" : "removed";
  if (is_synced && !file->unsynced.has_dropped()) return "synced";
  const FileImage& written = inspected_.at(file->number).content;
  bool has_lost = false;
  bool has_kept = false;
  const std::uint64_t end = std::min(write.offset + write.length, written.size());
  for (std::uint64_t at = write.offset; at < end && !(has_lost && has_kept); ++at) {
    const bool is_left = has_byte(item->content, at, written.at(at));
    has_lost = has_lost || !is_left;
    has_kept = has_kept || (is_left && !has_byte(file->synced, at, written.at(at)));
  }
  if (!has_lost) return is_synced ? "synced" : "kept";
  return has_kept ? "torn" : "lost";
}

Datum DiskModel::account_of(const FolderImage& left, std::string_view losses, bool is_own) const {
  using Kind = LoggedCall::Kind;
  const auto number = [](std::uint64_t n) { return Datum::of_number(static_cast<double>(n)); };
  std::vector<Datum> calls;
  std::set<const Node*> synced;
  std::set<std::string> undone;
  // In the image of another run, only its name tells which file is which.
  const bool knows_files = is_own || !losses.contains(" undone");
  for (auto call = log_.rbegin(); call != log_.rend(); ++call) {
    const NodePointer node = call->node.lock();
    const Datum file = call->name;
    if (call->kind == Kind::kChange) {
      // Changes are undone from the last one on, and several may have one text.
      const bool is_undone =
          losses.contains(call->name + " undone") && undone.insert(call->name).second;
      calls.push_back(Datum::of_object(
          {{"call", "change"}, {"text", call->name}, {"fate", is_undone ? "lost" : Datum()}}));
    } else if (call->kind == Kind::kFolderSync) {
      calls.push_back(Datum::of_object({{"call", "sync-folder"}, {"folder", call->name}}));
    } else if (call->kind == Kind::kSync) {
      synced.insert(node.get());
      calls.push_back(Datum::of_object({{"call", "sync"}, {"file", file}}));
    } else {
      const bool is_synced = call->kind == Kind::kSyncedWrite || synced.contains(node.get());
      calls.push_back(
          Datum::of_object({{"call", "write"},
                            {"file", file},
                            {"offset", number(call->offset)},
                            {"bytes", number(call->length)},
                            {"fate", knows_files ? fate_of(*call, is_synced, left) : "unknown"}}));
    }
  }
  std::ranges::reverse(calls);
  return Datum::of_object(
      {{"earlier", number(logged_ - log_.size())}, {"calls", Datum::of_list(std::move(calls))}});
}

}  // namespace causalcheck
