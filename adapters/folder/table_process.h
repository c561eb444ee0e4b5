#pragma once

#include <functional>
#include <memory>
#include <string>

#include "harness/api_store.h"
#include "harness/store/served_store.h"

namespace causalcheck {

/// How a table is served from a process of its own.
struct TableProcess {
  bool is_in_folder = true;  // otherwise its data do not outlive the process
  bool detects_corruption = false;
  GuaranteeSet claims{};
  std::string threads{};  // the value of kThreadsVariable; empty: as the environment has it
  ServedStore served_by{};
};

/// As `folder_api_maker`. A replay under a debugger stays in this process if it can.
[[nodiscard]] std::function<Result<std::unique_ptr<Backend>>()> table_process_maker(
    const MakeApiTable& make, const TableProcess& process, const std::string& command);

}  // namespace causalcheck
