#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/cli/exit_code.h"
#include "harness/support/refusal.h"

namespace CLI {
class App;
}

/// What the commands do when they are given a sync engine, or a file of one.
namespace causalcheck {
struct LiveOptions;
namespace documents {
struct HuntOptions;
}
}  // namespace causalcheck

namespace causalcheck::cli {

inline constexpr std::uint32_t kSyncEventsDefault = 40;

/// Whether `spec` names a sync engine, rightly or not: `sync`, `sync:COMMAND`, or a bug planted in
/// one.
[[nodiscard]] bool is_sync_engine(const std::string& spec);

/// `run`, or a refusal if `command` was given a flag that is not among `flags`.
[[nodiscard]] std::function<ExitCode()> sync_action(const CLI::App& command,
                                                    const std::vector<std::string>& flags,
                                                    std::function<ExitCode()> run);
/// `run`, or a refusal if `subject` is a sync engine or a file of one.
[[nodiscard]] std::function<ExitCode()> unless_sync(const CLI::App& command,
                                                    const std::string& subject,
                                                    std::function<ExitCode()> run);

[[nodiscard]] ExitCode explain_document(const std::string& path, const std::string& claim,
                                        bool json);
[[nodiscard]] ExitCode report_document(const std::string& path, const std::string& claim,
                                       const std::string& again, std::string output);

struct DocumentReplay {
  std::string path{};
  std::string engine{};  // empty: the recorded one
  std::string claim{};
  std::vector<std::string> environment{};
  std::uint32_t times = 0;  // 0: what suits the engine
  bool json = false;
};
[[nodiscard]] ExitCode replay_document(const DocumentReplay& asked);

/// Serves runs of the engine `options.title`, and saves those that are asked for in `out`.
[[nodiscard]] ExitCode serve_documents(LiveOptions options, std::uint32_t clients,
                                       std::uint32_t events, const std::string& claim,
                                       const std::string& out);
[[nodiscard]] ExitCode selftest_sync_engines(const std::vector<std::string>& only,
                                             documents::HuntOptions options, bool json);

/// Whether `path` is a history or a plan of a document, or a folder with a history.
[[nodiscard]] bool has_document_file(const std::string& path);
/// Whether `path` is the history of a document, or a folder with one.
[[nodiscard]] bool has_document_history(const std::string& path);
/// Judges it, with the words of --claim, into `text` and `json`. Errors: one of them does not fit.
[[nodiscard]] Attempt<ExitCode> check_document(const std::string& path, const std::string& claim,
                                               std::string& text, nlohmann::ordered_json& json);

/// Adds the sync engines to what `backends` prints.
void list_sync_engines(std::string& text, nlohmann::ordered_json& json);

}  // namespace causalcheck::cli
