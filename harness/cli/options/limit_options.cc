#include "harness/cli/options/limit_options.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <charconv>
#include <chrono>
#include <cmath>
#include <string_view>

#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// "2%" or "0.02", in millionths.
Attempt<std::uint32_t> parse_error_rate(std::string_view text) {
  std::string_view digits = text;
  const bool is_percent = digits.ends_with('%');
  if (is_percent) digits.remove_suffix(1);
  double number = -1;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  const double share = is_percent ? number / 100 : number;
  if (error == std::errc() && end == digits.data() + digits.size() && share >= 0 && share <= 1) {
    return static_cast<std::uint32_t>(std::lround(share * 1e6));
  }
  return Refusal::because(fmt::format(
      "--max-error-rate takes a share from 0 to 100%, such as 5% or 0.05, not \"{}\"", text));
}

Attempt<std::optional<Time>> parse_timeout(std::string_view flag, const std::string& text) {
  if (text.empty()) return std::optional<Time>();
  const Attempt<Time> time = parse_duration(text);
  if (!time) return Refusal::because(fmt::format("{}: {}", flag, time.error().text));
  if (*time < std::chrono::milliseconds(1) || *time > std::chrono::hours(24)) {
    return Refusal::because(fmt::format("{} takes a time from 1ms to 24h, not {}", flag, text));
  }
  return std::optional(*time);
}

}  // namespace

void add_timeout_options(CLI::App& command, LimitWords& words) {
  command
      .add_option("--call-timeout", words.call_timeout,
                  "Timeout for one call to a server or exec adapter, and for recovery from a "
                  "fault; 10s by default")
      ->type_name("TIME");
  command
      .add_option("--stall-timeout", words.stall_timeout,
                  "Maximum time without a successful call; three call timeouts by default")
      ->type_name("TIME");
}

void add_verdict_options(CLI::App& command, LimitWords& words) {
  command
      .add_option("--max-error-rate", words.max_error_rate,
                  "Share of each type of call that may fail without an injected fault, 1% by "
                  "default. Above it the verdict is unknown")
      ->type_name("SHARE");
  command.add_flag("--strict", words.strict,
                   "Make the verdict unknown if anything that the adapter offers was not tested");
  command
      .add_option("--untested", words.untested, "Gaps that --strict accepts, separated by commas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("GAPS");
}

Attempt<RunLimits> parse_limits(const LimitWords& words) {
  RunLimits limits{.strict = words.strict, .untested = words.untested};
  if (!words.max_error_rate.empty()) {
    const Attempt<std::uint32_t> ppm = parse_error_rate(words.max_error_rate);
    if (!ppm) return ppm.error();
    limits.max_error_ppm = *ppm;
  }
  const auto call = parse_timeout("--call-timeout", words.call_timeout);
  if (!call) return call.error();
  limits.call_timeout = *call;
  const auto stall = parse_timeout("--stall-timeout", words.stall_timeout);
  if (!stall) return stall.error();
  limits.stall_timeout = *stall;
  return limits;
}

Attempt<void> check_limits(const RunLimits& limits, Execution execution) {
  if (!limits.call_timeout || execution == Execution::kThreads) return {};
  return Refusal::because(
      "--call-timeout does not apply: this backend runs under virtual time. Use --stall-timeout if "
      "its calls are slow");
}

}  // namespace causalcheck::cli
