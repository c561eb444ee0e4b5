#include "harness/cli/commands/fuzz/old_reports.h"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

/// What cannot be removed cannot be replaced either, and the campaign reports that.
void remove_if_marked(const std::string& path, std::string_view mark) {
  constexpr std::size_t kHeadBytes = 4096;
  std::error_code ignored;
  const bool is_stream = path == "-" || path.starts_with("/dev/");
  if (is_stream || !std::filesystem::is_regular_file(path, ignored)) return;
  const Attempt<std::string> text = read_file(path);
  if (!text || !std::string_view(*text).substr(0, kHeadBytes).contains(mark)) return;
  // Reports are written through a link, so the link stays.
  std::filesystem::remove(std::filesystem::canonical(path, ignored), ignored);
}

}  // namespace

void remove_old_reports(const FuzzArguments& a) {
  if (!a.html.empty()) remove_if_marked(a.html + "/index.html", " campaign - CausalCheck</title>");
  remove_if_marked(a.junit, "<testsuite name=\"causalcheck fuzz ");
  remove_if_marked(a.prometheus, "# HELP causalcheck_");
}

void remove_old_reports(const CLI::App& fuzz) {
  const auto given = [&fuzz](const char* flag) {
    const std::vector<std::string>& values = fuzz.get_option(flag)->results();
    return values.empty() ? std::string() : values.back();
  };
  FuzzArguments a;
  a.html = given("--html");
  a.junit = given("--junit");
  a.prometheus = given("--prometheus");
  remove_old_reports(a);
}

}  // namespace causalcheck::cli
