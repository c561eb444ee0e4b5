#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "checker/model/contract.h"

// The calls of a log, sorted into its topics. Calls are named by their index in History::api_calls.
// Each record is committed once, so a row of a read names its commit.

namespace causalcheck::model {

/// A span in which a record may have been cut off the end of its log.
struct Removal {
  Position start = 0;
  Position end = kNever;
  bool is_truncation = false;  // and not a crash
};

struct LogRecord {
  std::size_t call = 0;
  std::size_t place = 0;  // in its batch
  bool is_last = true;    // of its batch
  Datum value{};
  std::optional<double> offset{};  // as its commit says, or else the first read
  /// Its commit if that succeeded, and the reads that show it.
  std::vector<std::size_t> witnesses{};
  std::vector<Removal> removals{};
};

struct LogRow {
  Datum value{};
  std::optional<double> offset{};
  std::optional<std::size_t> record{};  // none: nobody has committed it to this topic
};

/// A successful read, or all that a subscription has received up to one of its calls.
struct LogRead {
  std::size_t call = 0;
  std::vector<LogRow> rows{};
  std::optional<double> from{};
  bool is_pushed = false;
};

/// A call that takes an offset. That is none if it is not known.
struct OffsetCall {
  std::size_t call = 0;
  std::optional<double> offset{};
};

struct LogTopic {
  Datum name{};
  std::vector<LogRecord> records{};
  std::vector<LogRead> reads{};
  std::vector<OffsetCall> trims{};
  std::vector<OffsetCall> truncations{};
  std::vector<OffsetCall> offset_commits{};
  std::vector<std::size_t> offset_reads{};
  bool is_ambiguous = false;  // a script commits one value twice
};

[[nodiscard]] std::vector<LogTopic> topics_of_log(const History& history, const Contract& contract);

/// Whether the last call is a read that lacks the last acknowledged record of its topic.
[[nodiscard]] bool lacks_latest_record(const History& history, const Contract& contract);

}  // namespace causalcheck::model
