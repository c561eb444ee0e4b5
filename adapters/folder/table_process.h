#pragma once

#include <functional>
#include <memory>
#include <string>

#include "harness/api_store.h"
#include "harness/campaign/runner_report.h"
#include "harness/store/served_store.h"

namespace causalcheck {

/// How a table is served from a process of its own.
struct TableProcess {
  bool is_in_folder = true;  // otherwise its data do not outlive the process
  bool detects_corruption = false;
  GuaranteeSet claims{};
  std::string threads{};  // the value of kThreadsVariable; empty: as the environment has it
  ServedStore served_by{};
  Time lag_max{};
  int number = 1;                          // of the store in its test
  std::shared_ptr<RunnerReport> runner{};  // set if the child goes on to the end of its test
  bool is_over_s3 = false;
};

/// The start of a shell command. With these variables a child would leave its test to another
/// shard, repeat it, or overwrite the files of its parent.
inline constexpr const char* kUnsetGoogleTestVariables =
    "unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX GTEST_SHARD_STATUS_FILE TEST_PREMATURE_EXIT_FILE "
    "GTEST_OUTPUT XML_OUTPUT_FILE GTEST_STREAM_RESULT_TO GTEST_REPEAT GTEST_CATCH_EXCEPTIONS "
    "GTEST_BREAK_ON_FAILURE GTEST_THROW_ON_FAILURE; ";

/// TableProcess::number of the store that this process is to serve. 0 unless it is a child.
[[nodiscard]] int store_of_child();
/// Returns when the parent has no more requests.
void serve_as_child(const MakeApiTable& make, const TableProcess& process);
/// Tells the parent that the test has skipped itself before it came to its store.
void skip_as_child(const std::string& reason);

/// As `folder_api_maker`. A replay under a debugger stays in this process if it can.
[[nodiscard]] std::function<Result<std::unique_ptr<Backend>>()> table_process_maker(
    const MakeApiTable& make, const TableProcess& process, const std::string& command);

}  // namespace causalcheck
