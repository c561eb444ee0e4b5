#include "adapters/hosts/s3_endpoint/greeting.h"

#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

namespace causalcheck::s3 {
namespace {

constexpr int kProbingSleepMs = 20;
// A rival may make 800 requests while a call is held.
constexpr int kStepMicroseconds = 250;
constexpr int kHoldMicroseconds = 200'000;

/// Why a table with this `hello` cannot be tested; empty if it can.
std::string objection_to(const Json& hello) {
  const Json& offer = member(hello, "api");
  if (!offer.contains("verbs")) return "s3 needs a table";
  if (member(offer, "s3") != true)
    return "s3 needs a newer CausalCheck library, which gives all clients one env.name";
  if (member(hello, "folder") == true || member(offer, "clock") == true ||
      member(hello, "lock_step").is_object() || member(offer, "network").is_object() ||
      member(hello, "nodes").size() > 1) {
    return "s3 cannot be combined with folder, clock, simulate or nodes";
  }
  return {};
}

/// A call that only reads. Null if the table has none.
Json harmless_call(const Json& offer) {
  const Json key =
      member(member(offer, "contract"), "keys") == "number" ? Json(0) : Json("causalcheck");
  for (const Json& method : member(offer, "verbs")) {
    const std::string name = text_of(method);
    const std::string verb = name.substr(0, name.find('.'));
    if (fits(verb, "get has")) return {"A", name, verb == "get" ? "v" : "b", Json::array({key})};
    if (verb == "read") return {"A", name, "l", Json::array({key})};
    if (fits(verb, "size keys")) return {"A", name, verb == "size" ? "v" : "l", Json::array()};
  }
  return {};
}

Json declaration(Json hello, bool is_in_real_time) {
  Json faults = {"delay",    "drop-request", "drop-answer", "late-request",  "refuse",
                 "reset",    "partition",    "flip",        "truncate",      "throttle",
                 "conflict", "stale-list",   "duplicate",   "restart-client"};
  if (!is_in_real_time) faults.push_back("pause");
  hello["lock_step"] = {{"version", 1},
                        {"step_us", kStepMicroseconds},
                        {"max_wait_us", kHoldMicroseconds},
                        {"faults", std::move(faults)},
                        {"answers_500", true},
                        {"processes", true},
                        {"real_time", is_in_real_time}};
  hello["new_store_each_run"] = true;
  for (const char* const name : {"in_turn", "packed_calls", "process_per_client"})
    hello.erase(name);
  adapt_offer(hello["api"]);
  return hello;
}

class FirstContact {
 public:
  explicit FirstContact(Launcher& launcher) : launcher_(launcher), process_(launcher.start()) {}

  /// None if it has to be made again, in real time.
  std::optional<Greeting> make(const Json& request) {
    try {
      Json hello = ask(request);
      if (member(hello, "outcome") != "ok" || hello.contains("skip"))
        return failure(std::move(hello));
      if (const std::string why = objection_to(hello); !why.empty()) return refusal(why);
      const std::uint64_t before = launcher_.requests_served();
      Json opened = ask({{"op", "reset"},
                         {"run", launcher_.new_name()},
                         {"topics", Json::array()},
                         {"api", {{"options", Json::object()}, {"prefix", ""}}}});
      if (member(opened, "outcome") != "ok") return failure(std::move(opened));
      const bool has_opened_here = launcher_.requests_served() > before;
      ask({{"op", "open"},
           {"session", 1},
           {"client", "A"},
           {"incarnation", 1},
           {"resume", nullptr}});
      if (!launcher_.is_in_real_time() && !follows_clock()) return std::nullopt;
      if (const std::string why = doubt_about_endpoint(hello["api"], has_opened_here); !why.empty())
        return refusal(why);
      ask(end_of_run_request());
      const bool connects = member(hello["api"], "connects") == true;
      return Greeting{declaration(std::move(hello), launcher_.is_in_real_time()),
                      std::move(process_), connects};
    } catch (const LostControl& lost) {
      if (!process_->clock().kernel_timer().empty()) return std::nullopt;
      return refusal(lost.what());
    }
  }

 private:
  Json ask(Json request) { return launcher_.ask(*process_, buckets_, std::move(request)); }

  void call(const Json& one) {
    ask({{"op", "calls"},
         {"session", 1},
         {"call_timeout_ms", 600'000},
         {"calls", Json::array({one})}});
  }

  bool follows_clock() {
    const Time before = process_->clock().monotonic();
    call({"A", "wait", "-", Json::array({kProbingSleepMs, true})});
    return process_->clock().monotonic() - before >= std::chrono::milliseconds(kProbingSleepMs - 1);
  }

  /// Why the table may get no write; empty if it may.
  std::string doubt_about_endpoint(const Json& offer, bool has_opened_here) {
    const bool is_guarded = process_->guard().is_in_force();
    const Json read = harmless_call(offer);
    if (read.is_null()) {
      if (has_opened_here || is_guarded) return {};
      return "this machine cannot keep the clients from other hosts, and the table has none of the "
             "verbs get, has, size, keys and read to show that it uses the S3 endpoint. So the "
             "function "
             "that makes the table has to send one request, such as a read";
    }
    const std::uint64_t before = launcher_.requests_served();
    call(read);
    // A store that has opened here may read from its cache.
    if (launcher_.requests_served() > before || (has_opened_here && is_guarded)) return {};
    return no_request_text("when it was opened and read, so the test stops before it writes");
  }

  Greeting refusal(const std::string& why) { return failure({{"outcome", "fail"}, {"text", why}}); }

  Greeting failure(Json response) {
    if (const auto refused = process_->guard().take_refusal(); refused && response.contains("text"))
      response["text"] = *refused + "; " + text_of(response["text"]);
    return {std::move(response)};
  }

  Launcher& launcher_;
  std::unique_ptr<ClientProcess> process_;
  Buckets buckets_{};
};

}  // namespace

Greeting greet(Launcher& launcher, const Json& hello) {
  if (std::optional<Greeting> greeting = FirstContact(launcher).make(hello))
    return *std::move(greeting);
  launcher.use_real_time();
  return FirstContact(launcher).make(hello).value();
}

// Each run has new buckets, and each client a process, which gets its calls one by one.
void adapt_offer(Json& offer) {
  for (const char* const name :
       {"probes", "stretches", "bursts", "cascade", "tokens", "synchronous"})
    offer.erase(name);
  for (const char* const name : {"disposable", "owned", "apart", "connects", "overlaps", "settles"})
    offer[name] = true;
  // Otherwise thousands of writes would try whether the store is a cache.
  const Json& contract = member(offer, "contract");
  if (offer.contains("verbs") && member(contract, "evicts").is_null() &&
      member(contract, "capacity").is_null())
    offer["contract"]["evicts"] = false;
}

std::string no_request_text(const std::string& when) {
  return "the table has sent no request to the S3 endpoint " + when +
         ". Give the library the endpoint of env.s3 or AWS_ENDPOINT_URL, and no address or "
         "credentials of your own";
}

Json end_of_run_request() {
  const char* const folder = std::getenv("CAUSALCHECK_FOLDER");
  return {{"op", "unmount"}, {"folder", folder == nullptr ? "" : folder}};
}

}  // namespace causalcheck::s3
