#include "harness/campaign/shards/shard_folders.h"

#include <filesystem>
#include <fstream>
#include <set>

#include "checker/visible.h"
#include "harness/support/files/files.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

/// `seen` ends circles of links, and lets what was named twice count once.
void list_json_files(const fs::path& path, std::set<fs::path>& seen, std::set<fs::path>& files,
                     std::vector<std::string>& unread) {
  std::error_code error;
  if (!seen.insert(fs::canonical(path, error)).second) return;
  if (!fs::is_directory(path, error)) {
    if (path.extension() == ".json" && fs::is_regular_file(path, error)) files.insert(path);
    return;
  }
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    list_json_files(at->path(), seen, files, unread);
  }
  if (error) unread.push_back(visible(path.string()) + " cannot be listed: " + error.message());
}

/// By its beginning: an entry that was cut off is one, too.
bool begins_as_corpus_entry(const fs::path& path) {
  std::string head(64, '\0');
  std::ifstream(path).read(head.data(), static_cast<std::streamsize>(head.size()));
  return head.contains('"' + std::string(kCorpusFormat) + '"') || head.starts_with(kSyncEntryHead);
}

}  // namespace

ShardFolders read_shard_folders(const std::vector<std::string>& folders) {
  ShardFolders left;
  std::set<fs::path> seen;
  std::set<fs::path> files;
  for (const std::string& folder : folders) {
    std::error_code error;
    if (!fs::exists(folder, error)) left.absent.push_back(visible(folder));
    list_json_files(folder, seen, files, left.unread);
  }
  for (const fs::path& file : files) {
    if (is_record_name(file.filename().string())) {
      Attempt<CampaignRecord> record = read_record(file.string());
      if (!record) left.unread.push_back(record.error().text);
      if (record) left.records.push_back({file.string(), *std::move(record)});
    } else if (begins_as_corpus_entry(file)) {
      const Attempt<std::string> text = read_file(file.string());
      auto entry = text ? parse_corpus_entry(*text) : Attempt<CorpusEntry>(text.error());
      if (!entry) left.unread.push_back(visible(file.string() + ": " + entry.error().text));
      if (entry) left.corpus.push_back(*std::move(entry));
    }
  }
  return left;
}

}  // namespace causalcheck
