#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "harness/backend.h"
#include "harness/support/result.h"

namespace causalcheck {

struct BackendUrl;

/// One setting of an adapter. SettingsReader takes from here what a URL may say, and people read it
/// here.
struct SettingHelp {
  std::string_view name{};
  /// Of a choice its values, the default first: "latest|feed". Of a number its limits: "0..300".
  /// Else a word for what is to be written: "LOW..HIGH".
  std::string_view values{};
  std::string_view meaning{};
  /// Of numbers, what holds when the setting is absent: "20", "5..150". Words may follow it.
  std::string_view absent{};
  /// Of numbers, their limits where `values` is a word.
  std::string_view limits{};
};

/// All there is to say about one adapter. It stands in the adapter's folder; the URL parser,
/// `causalcheck backends` and docs/reference/commands.md take it from there.
struct AdapterKind {
  std::string_view name{};
  std::string_view summary{};
  std::string_view url_form{};  // "fs[:DIR]"
  std::vector<SettingHelp> settings{};
  /// Makes a backend. Errors: kRejected when the URL is wrong (its address' form, a setting),
  /// kUnavailable when the backend could not be reached, started or opened.
  Result<std::unique_ptr<Backend>> (*make)(const BackendUrl& url) = nullptr;
};

/// Settings that many have.
inline constexpr SettingHelp kReadsSetting{
    "reads", "latest|feed",
    "what a read returns: a topic's newest message, or each message in turn"};
inline constexpr SettingHelp kKeepsSetting{
    "keeps", "log|latest", "an append-only log, or a key-value store with one key per topic"};
inline constexpr SettingHelp kExecutionSetting{
    "execution", "deterministic|threads",
    "deterministic simulation on fibers, or one thread per client"};
inline constexpr SettingHelp kProcessSetting{
    "process", "own|child",
    "run the store in this process, or in a child process that can be killed"};
inline constexpr SettingHelp kDiskSetting{
    "disk", "real|loop", "keep data on the real disk, or on a loop device that can lose power"};

}  // namespace causalcheck
