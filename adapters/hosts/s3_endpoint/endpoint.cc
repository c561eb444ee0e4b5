#include "adapters/hosts/s3_endpoint/endpoint.h"

#include <algorithm>
#include <ostream>
#include <utility>
#include <vector>

#include "adapters/hosts/s3_endpoint/greeting.h"

namespace causalcheck::s3 {
namespace {

using std::chrono::milliseconds;

// It makes the store, and gets the requests that belong to no session.
constexpr const char* kFirstClient = "A";
// While a client waits for a response, its monotonic clock gains at most this in a step. So a long
// pause is like that of a suspended machine, and the client goes on where it was.
constexpr Time kLongestLatency = std::chrono::seconds(1);
// The harness decides when a call has taken too long. This keeps the library from doing so.
constexpr int kNoTimeoutMs = 2'000'000'000;
constexpr Time kUsualCallTimeout = std::chrono::seconds(10);
constexpr int kCallsWithoutRequestMax = 8;

Json failed(const std::string& text) { return {{"outcome", "info"}, {"text", text}}; }
bool is_ok(const Json& response) { return member(response, "outcome") == "ok"; }
std::string name_in(const std::string& label) { return label.substr(0, label.find('~')); }

}  // namespace

void Endpoint::take(const Json& line) {
  if (member(line, "op") == "hello") {
    Greeting greeting = greet(launcher_, hello_ = line);
    connects_ = greeting.connects;
    clients_[kFirstClient] = {std::move(greeting.process)};
    return respond(line.at("id"), std::move(greeting.response));
  }
  report_ = {{"gates", Json::array()}};
  try {
    step(line);
  } catch (const LostControl& lost) {
    report_["lost"] = lost.what();
  }
  out_ << line_of(report_) << '\n';
}

void Endpoint::respond(const Json& id, Json response) {
  response["id"] = id;
  out_ << line_of(response) << '\n';
}

void Endpoint::step(const Json& line) {
  if (line.contains("seed")) return begin_run(line);
  pass_time(std::chrono::microseconds(line.at("now_us").get<std::int64_t>()));
  if (line.contains("request")) take_request(line["request"], text_of(member(line, "client")));
  if (line.contains("open")) open_gate(line);
  for (auto& [name, client] : clients_) wait_in_real_time(client);
  report_timer();
}

void Endpoint::begin_run(const Json& line) {
  is_debugged_ = member(line, "debug") == true;
  end_run();
  if (launcher_.rewinds()) clients_.clear();
  reset_ = line.at("request");
  const std::string name = launcher_.new_name();
  reset_["run"] = name;
  const Liberties liberties =
      member(line, "vary") == true ? Liberties(std::stoull(text_of(line.at("seed")))) : Liberties();
  gates_.emplace(name, liberties, member(line, "trace") == true, report_);
  sessions_.clear();
  // Dates have whole seconds, so each run begins at the same place within one.
  start_ = std::chrono::ceil<std::chrono::minutes>(launcher_.now());
  origin_of_times_ = start_ - std::chrono::days(1);
  now_ = Time::zero();
  launcher_.advance_to(start_);
  // The harness gives a reset as long as a call, and a step three times that.
  call_timeout_ = std::max<Time>(milliseconds(reset_.value("deadline_ms", 0)), kUsualCallTimeout);
  launcher_.set_patience(is_debugged_ ? Time(std::chrono::days(1)) : 2 * call_timeout_);
  Json response = make_store(clients_[kFirstClient], true);
  if (response.contains("api")) adapt_offer(response["api"]);
  respond(reset_.at("id"), std::move(response));
}

void Endpoint::end_run() {
  if (!gates_) return;
  gates_->open_all(launcher_.seconds());
  for (auto& [name, client] : clients_) {
    if (client.has_store) close_store(client);
    client = {client.is_spent ? nullptr : std::move(client.process)};
  }
  report_.erase("results");
  report_["gates"].clear();
}

void Endpoint::close_store(Client& client) {
  client.is_spent = client.is_spent || client.is_hung;
  if (client.is_spent) return;
  try {
    if (!client.calls.empty()) {
      launcher_.serve_until(*client.process, gates_->buckets(), [&](const Json& response) {
        client.calls.erase(response.value("id", std::uint64_t{0}));
        return client.calls.empty();
      });
    }
    const Json closed = launcher_.ask(*client.process, gates_->buckets(), end_of_run_request());
    if (!is_ok(closed)) warn(gates_->names().masked(text_of(member(closed, "text"))));
  } catch (const LostControl& lost) {
    client.is_spent = true;
    warn(std::string("a client was killed after its run: ") + lost.what());
  } catch (const ClientEnded&) {
    client.is_spent = true;
    warn("a client has exited while it closed its store");
  }
}

// With `connect`, the function that makes the table sets the store up. In the other processes it
// only has to yield that `connect`, so it gets a copy of the buckets, or empty ones if it insists.
Json Endpoint::make_store(Client& client, bool is_first) {
  if (client.process == nullptr) {
    client.process = launcher_.start();
    Buckets none;
    if (Json hello = launcher_.ask(*client.process, none, hello_); !is_ok(hello)) {
      client.process.reset();
      return hello;
    }
  }
  Json response;
  if (is_first || !connects_) {
    response = launcher_.ask(*client.process, gates_->buckets(), reset_);
  } else {
    for (Buckets scratch : {gates_->buckets(), Buckets()}) {
      if (!is_ok(response)) response = launcher_.ask(*client.process, scratch, reset_);
    }
  }
  if (!client.process->guard().is_in_force()) {
    warn(
        "the clients are not kept from other hosts, since this machine gives no seccomp listener "
        "or hides their memory");
  }
  client.has_store = is_ok(response);
  start_ = std::max(start_, launcher_.now() - now_);
  if (response.contains("text"))
    response["text"] = gates_->names().masked(text_of(response["text"]));
  return response;
}

// A client that makes no call in a run costs nothing: its process gets a session with the first.
void Endpoint::take_request(const Json& request, const std::string& label) {
  const Json& id = request.at("id");
  const auto number = request.at("session").get<std::uint64_t>();
  const std::string op = text_of(request.at("op"));
  if (op == "open") {
    sessions_[number] = request;
    return respond(id, {{"outcome", "ok"}});
  }
  const auto session = sessions_.find(number);
  const bool has_session = session != sessions_.end();
  Client& client =
      clients_[has_session ? name_in(text_of(session->second.at("client"))) : kFirstClient];
  if (op == "close" && client.sessions.erase(number) == 0)
    return respond(id, {{"outcome", "ok"}, {"resume", ""}});
  if (!client.has_store) {
    Json made = make_store(client, false);
    if (!is_ok(made)) {
      throw LostControl(
          "the function that makes the table has failed in a second process. It has to open the "
          "store if that exists, or the table needs connect: " +
          text_of(member(made, "text")));
    }
    if (const std::string text = text_of(member(made, "text")); !text.empty()) warn(text);
  }
  if (has_session && op != "close" && client.sessions.insert(number).second)
    client.process->send(line_of(session->second));
  forward(client, request, label);
}

void Endpoint::forward(Client& client, Json request, const std::string& label) {
  const auto id = request.at("id").get<std::uint64_t>();
  const auto ends_connection = [](const Json& call) { return call.at(1) == "reopen"; };
  const bool is_call =
      request.contains("calls") && std::ranges::none_of(request["calls"], ends_connection);
  expect_requests(member(request, "calls"));
  client.cause = client.calls[id] = {label, id, is_call};
  client.has_met_fault = client.is_hung = false;
  request["deadline_ms"] = kNoTimeoutMs;
  if (request.contains("call_timeout_ms")) request["call_timeout_ms"] = kNoTimeoutMs;
  // The call has to see the time at which it is made.
  if (!gates_->keeps_waiting(client.process->port()))
    client.process->clock().advance(launcher_.now(), moment());
  client.process->send(line_of(request));
  client.silent_since = now_;
  run(client);
}

// The greeting cannot try a table that has only operations of its own, since any of them may write.
void Endpoint::expect_requests(const Json& calls) {
  if (has_had_gate_ || launcher_.requests_served() > 0) return;
  for (const Json& call : calls) {
    if (text_of(call.at(1)) != "wait" && ++calls_without_request_ > kCallsWithoutRequestMax)
      throw LostControl(no_request_text("in its first calls"));
  }
}

void Endpoint::open_gate(const Json& line) {
  const auto id = line["open"].get<std::uint64_t>();
  const std::string fault = text_of(member(line, "fault"));
  const Gates::Gate& gate = gates_->at(id);
  const auto owner = std::ranges::find_if(clients_, [&](const auto& one) {
    return one.second.process != nullptr && &one.second.process->port() == gate.port;
  });
  if (fault == "restart-client") return kill(owner->second);
  const Cause cause = gate.cause;
  const bool has_fault = !fault.empty() || !gate.fault.empty();
  if (owner != clients_.end()) {
    // The clock moves first, because the client wakes up as soon as it has the response.
    ClientClock& clock = owner->second.process->clock();
    clock.advance(launcher_.now(), std::min(moment(), clock.monotonic() + kLongestLatency));
  }
  const bool has_sent =
      gates_->open(id, fault, member(line, "through") == true, launcher_.seconds());
  if (!has_sent || owner == clients_.end()) return;
  Client& client = owner->second;
  if (client.calls.contains(cause.request)) client.cause = cause;
  client.has_met_fault = client.has_met_fault || has_fault;
  client.silent_since = now_;
  run(client);
}

void Endpoint::kill(Client& client) {
  gates_->abandon(client.process->port());
  for (const auto& [id, cause] : client.calls) respond(id, failed("the client died"));
  client = {};
}

void Endpoint::pass_time(Time now) {
  if (now - now_ > std::chrono::days(1) && !launcher_.is_in_real_time()) pass_days(now);
  now_ = std::max(now_, now);
  launcher_.advance_to(moment());
  for (auto& [name, client] : clients_) {
    if (!client.has_store) continue;
    ClientProcess& process = *client.process;
    if (!gates_->keeps_waiting(process.port())) process.clock().advance(launcher_.now(), moment());
    const bool has_due_timer =
        process.clock().next_timer().value_or(Time::max()) <= process.clock().monotonic();
    if (has_due_timer || launcher_.is_in_real_time() || process.has_news()) run(client);
  }
}

// A client that renews a lease must not miss its time. So the clock goes through the timers, in
// growing steps, and stays where one of them leads to a request.
void Endpoint::pass_days(Time now) {
  const Time began = now_;
  while (report_["gates"].empty()) {
    Time next = Time::max();
    for (auto& [name, client] : clients_) {
      if (client.has_store)
        next = std::min(next, client.process->clock().next_timer().value_or(next));
    }
    next = std::max(next - start_, now_ + std::max(kShortestTimer, (now_ - began) / 4));
    if (next >= now) return;
    now_ = next;
    pass_time(next);
  }
  start_ -= now - now_;
  warn("old data was not tested: days cannot pass while a client makes requests in the background");
}

void Endpoint::run(Client& client) {
  launcher_.run(*client.process, Time::zero());
  if (now_ >= client.hidden_until) collect(client);
}

void Endpoint::collect(Client& client) {
  ClientProcess& process = *client.process;
  if (const auto refusal = process.guard().take_refusal()) warn(*refusal);
  if (!process.has_news()) return;
  client.silent_since = now_;
  client.is_hung = false;
  for (const std::string& line : process.take_lines()) pass_on(client, line);
  std::vector<Incoming> requests = process.port().take_requests();
  const auto is_of_earlier_run = [&](const Incoming& one) {
    if (!launcher_.has_older_name(one.request.bucket + one.request.key +
                                  one.request.query.text("prefix")))
      return false;
    warn(
        "a client still uses the store of an earlier run, so its process is replaced, which is "
        "slow. Give the table a close that stops the library's background work");
    return client.is_spent = true;
  };
  std::erase_if(requests, is_of_earlier_run);
  if (!client.calls.contains(client.cause.request))
    client.cause =
        client.calls.empty() ? Cause{client.cause.client} : client.calls.rbegin()->second;
  has_had_gate_ = has_had_gate_ || !requests.empty();
  gates_->add(process.port(), std::move(requests), client.cause);
}

void Endpoint::pass_on(Client& client, const std::string& line) {
  Json response = Json::parse(line, nullptr, false);
  const Json& id = member(response, "id");
  if (id.is_number_unsigned() && client.calls.erase(id.get<std::uint64_t>()) == 0)
    return;  // of an open
  const Json& api = member(response, "api");
  if (member(api, "problems").empty() && member(api, "times").empty()) {
    out_ << line << '\n';
    return;
  }
  // Errors name objects and ports, and the clock is another in each run.
  if (api.contains("problems")) {
    for (Json& problem : response["api"]["problems"]) {
      if (problem.size() > 2) problem[2] = gates_->names().masked(text_of(problem[2]));
    }
  }
  if (api.contains("times")) {
    for (Json& time : response["api"]["times"]) {
      if (time.is_number())
        time = time.get<double>() - static_cast<double>(origin_of_times_ / milliseconds(1));
    }
  }
  out_ << line_of(response) << '\n';
}

bool Endpoint::is_stalled(const Client& client) const {
  return !client.calls.empty() && !gates_->keeps_waiting(client.process->port());
}

// Before a call counts as hung, it gets its whole time for what the virtual clock does not govern.
void Endpoint::wait_in_real_time(Client& client) {
  if (!is_stalled(client) || client.is_hung || now_ < client.hidden_until) return;
  ClientProcess& process = *client.process;
  const Time limit = is_debugged_ ? launcher_.patience() : call_timeout_;
  const Time horizon = start_ + client.silent_since +
                       (client.has_met_fault ? std::chrono::minutes(1) : call_timeout_ * 9 / 10);
  std::optional<Time> waited = process.await_children(horizon, limit);
  if (!waited && process.clock().next_timer().value_or(horizon) >= horizon) {
    waited = process.await_news(limit);
    client.is_hung = !waited;
  }
  if (waited) client.hidden_until = now_ + (is_debugged_ ? kShortestTimer : *waited);
}

void Endpoint::report_timer() {
  const bool is_needed =
      std::ranges::any_of(clients_, [this](const auto& one) { return is_stalled(one.second); });
  Time next = Time::max();
  for (auto& [name, client] : clients_) {
    if (client.hidden_until > now_) next = std::min(next, client.hidden_until);
    if (!is_needed || !client.has_store || gates_->keeps_waiting(client.process->port())) continue;
    const Time timer = client.process->clock().next_timer().value_or(Time::max()) - start_;
    if (timer < now_ + std::chrono::days(1))
      next = std::min(next, std::max(timer, now_ + kShortestTimer));
  }
  if (next != Time::max())
    report_["timer_us"] = std::chrono::ceil<std::chrono::microseconds>(next).count();
}

int Endpoint::shut_down() {
  end_run();
  int status = 0;
  for (auto& [name, client] : clients_) {
    if (client.process == nullptr) continue;
    client.process->send(R"({"id":1,"session":0,"deadline_ms":1000,"op":"shutdown"})");
    client.process->end_input();
    try {
      Buckets none;
      launcher_.serve_until(*client.process, none, [](const Json&) { return false; });
    } catch (const ClientEnded& ended) {
      if (status == 0) status = ended.status;
    }
  }
  return status;
}

}  // namespace causalcheck::s3
