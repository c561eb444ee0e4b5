#include "harness/cli/options/corpus_place.h"

#include <algorithm>
#include <filesystem>
#include <memory>

#include "harness/object_store.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/files/file_name.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"
#ifdef CAUSALCHECK_HAS_S3
#include "adapters/stores/s3/s3_settings.h"
#endif

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kBucketWait{30};

bool names_bucket(const std::string& place) { return place.starts_with("s3://"); }

Result<std::unique_ptr<ObjectStore>> open_bucket([[maybe_unused]] const std::string& place) {
#ifdef CAUSALCHECK_HAS_S3
  Result<BackendUrl> url = parse_backend_url(place);
  if (!url) return url.error();
  std::string& address = url->address;
  while (address.ends_with('/')) address.pop_back();
  if (address.empty()) return Error(ErrorCode::kRejected, "name a bucket: s3://HOST:PORT/BUCKET");
  std::string folder = "causalcheck-corpus";
  if (const std::size_t end = address.find('/', address.find('/') + 1); end != address.npos) {
    folder = address.substr(end + 1);
    address.resize(end);
  }
  const Result<S3Settings> settings = read_s3_settings(*url);
  if (!settings) return settings.error();
  auto store = std::make_unique<S3Store>(settings->bucket);
  store->use_folder(folder + '/');
  return std::unique_ptr<ObjectStore>(std::move(store));
#else
  return Error(ErrorCode::kRejected, "this build lacks the adapter s3; name a folder");
#endif
}

Attempt<void> download(ObjectStore& bucket, const std::string& folder) {
  if (Attempt<void> made = make_folders(folder); !made) return made;
  // Listed before the bucket is: what another shard downloads meanwhile is not taken for outdated.
  Attempt<std::vector<std::string>> outdated = corpus_files(folder);
  if (!outdated) return outdated.error();
  SteadyRuntime clock;
  const Result<std::vector<std::string>> keys = bucket.list("", clock, kBucketWait);
  if (!keys) return Refusal::because(keys.error().text);
  for (const std::string& key : *keys) {
    if (!key.ends_with(".json") || key.find('/') != key.npos) continue;
    const auto content = bucket.get(key, clock, clock.now() + kBucketWait);
    if (!content) return Refusal::because(content.error().text);
    if (!*content) continue;  // removed just now
    const std::string path =
        fs::path(folder) / (uploadable_name(fs::path(key).stem().string()) + ".json");
    if (Attempt<void> kept = write_file_atomically(path, **content); !kept) return kept;
    std::erase(*outdated, path);
  }
  for (const std::string& path : *outdated) {
    std::error_code error;
    fs::remove(path, error);
    if (error) return Refusal::because(path + " cannot be removed: " + error.message());
  }
  return {};
}

Result<std::vector<std::string>> upload(const std::string& place,
                                        const std::vector<CorpusEntry>& entries) {
  const Result<std::unique_ptr<ObjectStore>> bucket = open_bucket(place);
  if (!bucket) return bucket.error();
  SteadyRuntime clock;
  std::vector<std::string> stored;
  for (const CorpusEntry& entry : entries) {
    const std::string name = corpus_entry_name(entry);
    const Result<Created> created = (*bucket)->create_if_absent(name, corpus_entry_to_json(entry),
                                                                clock, clock.now() + kBucketWait);
    if (!created) return created.error();
    stored.push_back(name + " in " + place);
  }
  return stored;
}

}  // namespace

Attempt<std::string> fetch_corpus(const std::string& place, const std::string& out) {
  if (!names_bucket(place)) return place;
  const Result<std::unique_ptr<ObjectStore>> bucket = open_bucket(place);
  if (!bucket) return Refusal::because(bucket.error().text);
  std::string name = place.substr(0, place.find('?'));
  std::replace(name.begin(), name.end(), '/', '_');
  std::replace(name.begin(), name.end(), ':', '_');
  std::string folder = (fs::path(out) / "copies-of-buckets" / uploadable_name(name)).string();
  if (const Attempt<void> copied = download(**bucket, folder); !copied) return copied.error();
  return folder;
}

Attempt<std::vector<std::string>> store_in_corpus(const std::string& place, const std::string& out,
                                                  const std::vector<CorpusEntry>& entries) {
  if (!names_bucket(place)) return add_to_corpus(place, entries);
  Result<std::vector<std::string>> stored = upload(place, entries);
  if (stored) return *std::move(stored);
  const std::string folder = (fs::path(out) / "corpus").string();
  const auto kept = add_to_corpus(folder, entries);
  return Refusal::because(stored.error().text + "; " +
                          (kept ? "what was found is kept in " + folder : kept.error().text));
}

}  // namespace causalcheck::cli
