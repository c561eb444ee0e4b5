#include "adapters/hosts/s3_endpoint/launcher.h"

#include <fmt/format.h>

#include <cstdlib>
#include <random>
#include <utility>

namespace causalcheck::s3 {
namespace {

using std::chrono::January;
using std::chrono::sys_days;

constexpr Time kFirstDate = sys_days(January / 1 / 2026).time_since_epoch();
constexpr Time kLastDate = sys_days(January / 1 / 2037).time_since_epoch();
// What a client may take outside a run: enough to load a large library, and to use up its retries.
constexpr Time kPatienceAtStart = std::chrono::seconds(50);
constexpr Time kVirtualPatience = std::chrono::minutes(10);
constexpr int kRoundsMax = 20'000;
// Above those of the harness, and exact in JavaScript.
constexpr std::uint64_t kFirstOwnId = std::uint64_t{1} << 40U;

bool asks_for_real_time() {
  const char* const time = std::getenv("CAUSALCHECK_S3_TIME");
  return time != nullptr && std::string_view(time) == "real";
}

}  // namespace

Launcher::Launcher(std::string command)
    : command_(std::move(command)),
      prefix_(fmt::format("causalcheck{:08x}", std::random_device()())),
      is_in_real_time_(asks_for_real_time()),
      patience_(kPatienceAtStart),
      wall_(kFirstDate),
      last_id_(kFirstOwnId) {}

std::unique_ptr<ClientProcess> Launcher::start() const {
  return std::make_unique<ClientProcess>(command_, name_of(0), !is_in_real_time_, now());
}

std::string Launcher::name_of(std::uint32_t number) const {
  return fmt::format("{}{:08x}", prefix_, number);
}

std::string Launcher::new_name() { return name_of(++names_); }

bool Launcher::has_older_name(std::string_view text) const {
  return text.find(prefix_) != text.npos && text.find(name_of(names_)) == text.npos;
}

Time Launcher::now() const {
  return is_in_real_time_ ? std::chrono::system_clock::now().time_since_epoch() : wall_;
}

bool Launcher::rewinds() {
  if (is_in_real_time_ || wall_ < kLastDate) return false;
  wall_ = kFirstDate;
  return true;
}

void Launcher::run(ClientProcess& client, Time monotonic) {
  client.clock().advance(wall_, monotonic);
  client.settle(patience_);
  advance_to(client.clock().wall());
}

void Launcher::serve_until(ClientProcess& client, Buckets& buckets,
                           const std::function<bool(const Json&)>& take_line) {
  const Time limit = wall_ + kVirtualPatience;
  for (int round = 0; round < kRoundsMax; ++round) {
    run(client, wall_);
    if (!client.has_news() && !client.await_children(limit, patience_)) {
      if (const Time timer = client.clock().next_timer().value_or(limit); timer < limit) {
        advance_to(std::max(timer, wall_ + kShortestTimer));
      } else if (!client.await_news(patience_)) {
        break;
      }
    }
    bool is_done = false;
    for (const std::string& line : client.take_lines()) {
      const Json parsed = Json::parse(line, nullptr, false);
      if (!parsed.is_object())
        throw LostControl("the adapter has printed a line that is no response: " +
                          line.substr(0, 200));
      is_done = take_line(parsed) || is_done;
    }
    for (const Incoming& one : client.port().take_requests()) {
      client.port().respond(one, buckets.answer(one.request, seconds()), seconds());
      ++requests_served_;
    }
    if (is_done) return;
  }
  throw LostControl("a client does not finish making or closing its store");
}

Json Launcher::ask(ClientProcess& client, Buckets& buckets, Json request) {
  const std::uint64_t id = ++last_id_;
  request["id"] = id;
  request.emplace("session", 0);
  request["deadline_ms"] = kVirtualPatience / std::chrono::milliseconds(1);
  client.send(line_of(request));
  Json response;
  serve_until(client, buckets, [&](const Json& line) {
    if (member(line, "id") == id) response = line;
    return !response.is_null();
  });
  return response;
}

}  // namespace causalcheck::s3
