#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "adapters/hosts/disk/file_call.h"
#include "adapters/hosts/disk/file_call_listener.h"

namespace causalcheck {

/// Keeps a store that should live in a folder of the test from changing the user's files.
///
/// A file is the user's if it is older than the test, unless `is_writable` excepts it. A call that
/// would open it for writing, truncate, rename, replace or remove it fails, and the test has to
/// stop with the `objection`. No rule depends on the store's verbs. Thread-safe.
class OutsideFiles {
 public:
  /// `folder` has just been made for `store`, which is any name. The test began when the first
  /// folder for that name was made.
  OutsideFiles(const std::string& store, const std::string& folder);
  /// Whether this process has made such an object for `store`.
  [[nodiscard]] static bool has_guarded(const std::string& store);

  /// Runs `start`, and guards the processes that it starts as long as this object lives. Where
  /// file calls cannot be watched, it only runs it.
  void launch(const std::function<void()>& start);
  /// For a listener that hears of `call` anyway: the reply if the call must not run.
  [[nodiscard]] std::optional<FileCallListener::Reply> refusal_of(const FileCall& call);

  /// A server may lose its data if it cannot finish its shutdown. So while `stop` runs, the calls
  /// succeed, unless one has been refused before. `saved_file` then names the first file.
  void let_save_during(const std::function<void()>& stop);
  [[nodiscard]] std::optional<std::string> saved_file() const;
  /// Why the test cannot go on. None until a call has been refused.
  [[nodiscard]] std::optional<std::string> objection() const;

 private:
  /// The real path of what `reached` leads to, if that is older than the test.
  [[nodiscard]] std::optional<std::string> older_file(const std::string& reached,
                                                      FileCall::Kind kind) const;

  std::string folder_{};
  std::int64_t began_ns_ = 0;
  mutable std::mutex mutex_{};  // guards the next four
  std::set<std::string> read_logs_{};
  std::optional<std::string> refused_{};
  std::optional<std::string> saved_{};
  bool lets_save_ = false;
  std::once_flag listens_{};
  std::unique_ptr<FileCallListener> listener_{};  // it ends first
};

/// "the store has tried to change FILE, ...", with the remedies. `verb` is what it did.
[[nodiscard]] std::string outside_file_text(const std::string& verb, const std::string& file);

}  // namespace causalcheck
