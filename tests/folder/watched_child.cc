#include "tests/folder/watched_child.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace causalcheck {
namespace {

std::string abbreviated(std::string bytes) {
  std::ranges::replace(bytes, '\0', '_');
  std::string text;
  for (std::size_t at = 0; at < bytes.size();) {
    const std::size_t run = std::min(bytes.find_first_not_of(bytes[at], at), bytes.size()) - at;
    text += run < 4 ? bytes.substr(at, run) : bytes.substr(at, 1) + '*' + std::to_string(run);
    at += run;
  }
  return text;
}

}  // namespace

void must(bool holds, const char* condition) {
  if (holds) return;
  std::perror(condition);
  ::_exit(1);
}

pid_t start_child(const std::string& folder, const FileCalls& calls) {
  const pid_t child = ::fork();
  if (child != 0) return child;
  if (::chdir(folder.c_str()) != 0) ::_exit(1);
  calls();
  ::_exit(0);
}

bool child_succeeds(pid_t child) {
  int status = 0;
  return child > 0 && ::waitpid(child, &status, 0) == child && status == 0;
}

std::string folder_text(const std::string& folder) {
  std::set<std::string> items;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    const std::string name = entry.path().lexically_relative(folder);
    std::ostringstream content;
    if (entry.is_directory() || entry.is_fifo()) {
      items.insert(name + (entry.is_fifo() ? '|' : '/'));
      continue;
    }
    content << std::ifstream(entry.path(), std::ios::binary).rdbuf();
    items.insert(name + '=' + abbreviated(content.str()));
  }
  std::string text;
  for (const std::string& item : items) text += (text.empty() ? "" : " ") + item;
  return text;
}

WatchedChildren::WatchedChildren() : folder_(WatchedFolder::make(scratch_ / "disk").value()) {}

pid_t WatchedChildren::start(const FileCalls& calls) {
  pid_t child = -1;
  folder_->launch([&] { child = start_child(folder_->path(), calls); });
  return child;
}

std::string WatchedChildren::outcome(const FileCalls& calls, const PowerCut& cut) {
  EXPECT_TRUE(folder_->clear().has_value());
  EXPECT_TRUE(child_succeeds(start(calls)));
  EXPECT_TRUE(folder_->lose_power(cut).has_value());
  EXPECT_EQ(folder_->blind_spot(), std::nullopt);
  return folder_text(folder_->path());
}

}  // namespace causalcheck
