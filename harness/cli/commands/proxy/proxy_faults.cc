#include "harness/cli/commands/proxy/proxy_faults.h"

#include <fmt/format.h>

#include <string_view>

#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

Attempt<void> read_time(std::string_view option, const std::string& text, Time& into) {
  if (text.empty()) return {};
  if (text.find_first_not_of("0123456789") == std::string::npos) {
    return Refusal::because(fmt::format("{}: {} needs a unit, such as 20ms", option, text));
  }
  const Attempt<Time> time = parse_duration(text);
  if (!time) return Refusal::because(fmt::format("{}: {}", option, time.error().text));
  into = *time;
  return {};
}

/// "100K" is 100,000 bytes a second.
Attempt<std::uint64_t> parse_bandwidth(std::string_view text) {
  std::uint64_t unit = 1;
  if (text.ends_with('K')) unit = 1'000;
  if (text.ends_with('M')) unit = 1'000'000;
  if (unit > 1) text.remove_suffix(1);
  const Attempt<std::uint64_t> number = parse_count(text, "--bandwidth");
  if (!number) return number.error();
  if (*number > 1'000'000'000'000 / unit) {
    return Refusal::because("--bandwidth is in bytes per second, such as 500, 100K or 2M");
  }
  return *number * unit;
}

Attempt<void> read_cuts(const ProxyArguments& a, StreamFault& answers) {
  if (!a.cut_after.empty() && !a.reset_after.empty()) {
    return Refusal::because("--cut-after and --reset-after exclude each other");
  }
  if (!a.cut_after.empty()) {
    const Attempt<std::uint64_t> bytes = parse_number(a.cut_after, "--cut-after");
    if (!bytes) return bytes.error();
    answers.cut_after = *bytes;
  }
  if (!a.reset_after.empty()) {
    const Attempt<std::uint64_t> bytes = parse_number(a.reset_after, "--reset-after");
    if (!bytes) return bytes.error();
    answers.cut_after = *bytes;
    answers.ending = Ending::kReset;
  }
  return {};
}

Attempt<void> read_schedule(const ProxyArguments& a, ProxyFaults& faults) {
  Time every{};
  if (const auto read = read_time("--every", a.every, every); !read) return read.error();
  if (const auto read = read_time("--for", a.length, faults.length); !read) return read.error();
  if (!a.every.empty()) faults.every = every;
  if (!a.length.empty() && a.every.empty()) return Refusal::because("--for needs --every");
  if (a.reset && a.every.empty()) return Refusal::because("--reset needs --every");
  if (!a.every.empty() && a.length.empty() && !a.reset) {
    return Refusal::because("--every needs --for: how long the faults act each time");
  }
  if (faults.every && faults.length >= *faults.every) {
    return Refusal::because("--for must be shorter than --every");
  }
  return {};
}

}  // namespace

Attempt<ProxyFaults> read_faults(const ProxyArguments& a) {
  ProxyFaults faults;
  StreamFault fault;
  if (const auto read = read_time("--delay", a.delay, fault.delay); !read) return read.error();
  if (const auto read = read_time("--jitter", a.jitter, fault.jitter); !read) {
    return read.error();
  }
  if (!a.bandwidth.empty()) {
    const Attempt<std::uint64_t> bandwidth = parse_bandwidth(a.bandwidth);
    if (!bandwidth) return bandwidth.error();
    fault.bytes_per_second = *bandwidth;
  }
  if (!a.flip.empty()) {
    const Attempt<std::uint64_t> flip = parse_count(a.flip, "--flip");
    if (!flip) return flip.error();
    if (*flip > 1'000'000'000'000) return Refusal::because("--flip is at most 1,000,000,000,000");
    fault.flip_one_in = *flip;
  }
  fault.held = a.block;
  fault.swallowed = a.drop;
  if (a.way != "answers") faults.requests = fault;
  if (a.way != "requests") faults.answers = fault;
  if (const auto read = read_cuts(a, faults.answers); !read) return read.error();
  if (a.half_open && a.down) return Refusal::because("--half-open and --down exclude each other");
  if (a.half_open) faults.state = LinkState::kHalfOpen;
  if (a.down) faults.state = LinkState::kDown;
  faults.reset = a.reset;
  if (const auto read = read_schedule(a, faults); !read) return read.error();
  return faults;
}

}  // namespace causalcheck::cli
