#include "adapters/hosts/maelstrom/node_programs.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/hosts/maelstrom/maelstrom_errors.h"
#include "checker/judge/maelstrom/workload.h"
#include "checker/visible.h"
#include "harness/store/network_steps.h"
#include "harness/store/nodes/node_network.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using Clock = Child::Clock;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kStartTimeout{20};
// Messages between starting nodes are held for so long, in case one needs them to get ready.
constexpr std::chrono::seconds kQuietStart{2};
constexpr milliseconds kInspectionInterval{kStarvationLagMs / 2};
// A longer wait for a processor between two inspections may set off a node's own timeouts.
constexpr milliseconds kHarmlessWait{50};
constexpr double kSlowestClock = 0.2;
constexpr std::size_t kQuotedBytesMax = 200;
constexpr std::size_t kLogBytesMax = 1U << 20U;
constexpr int kNestingMax = 200;
constexpr int kLinesPerTurn = 64;

struct NodeMessage {
  std::string line{};
  std::string body{};
  /// A node passes a client's request on. Clients never repeat one, so it is not duplicated.
  bool is_of_client = false;
  mutable bool was_delivered = false;
};

/// Discarded if it is not JSON, or nested too deeply.
json parse_line(const std::string& line) {
  bool is_too_deep = false;
  const auto keep = [&](int depth, json::parse_event_t, json&) {
    is_too_deep = is_too_deep || depth > kNestingMax;
    return !is_too_deep;
  };
  json parsed = json::parse(line, keep, false);
  return is_too_deep ? json(json::value_t::discarded) : parsed;
}

/// Turns the integers of valid JSON that the parser might round, such as ids of 128 bits, into
/// strings.
std::string quote_long_integers(std::string line) {
  constexpr std::size_t kExactDigits = 19;
  bool is_in_string = false;
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (line[at] == '"') is_in_string = !is_in_string;
    if (line[at] == '\\') ++at;
    if (is_in_string) continue;
    const std::size_t end = std::min(line.find_first_not_of("-+.eE0123456789", at), line.size());
    if (end - at <= kExactDigits) continue;
    line.insert(end, 1, '"').insert(at, 1, '"');
    at = end + 1;
  }
  return line;
}

bool is_client(const json& name) { return name.get_ref<const std::string&>().starts_with('c'); }

}  // namespace

NodeProgram::NodeProgram(NodePrograms& all, NodeContext& context, std::unique_ptr<Child> child)
    : all_(all),
      context_(context),
      child_(std::move(child)),
      id_(static_cast<std::size_t>(context.id())),
      name_(all.names_.at(id_)) {
  all_.running_[id_] = this;
}

NodeProgram::~NodeProgram() {
  std::ranges::replace(all_.running_, this, nullptr);
  std::erase_if(all_.open_, [this](const auto& one) { return one.second.program == this; });
  std::erase_if(all_.in_flight_, [this](const auto& one) { return one.sender == this; });
  child_->crash();
  keep_log();
}

void NodeProgram::keep_log() {
  std::string& log = all_.earlier_logs_[id_] += child_->log();
  child_->begin_log();
  if (log.size() > kLogBytesMax) log.erase(0, log.size() - kLogBytesMax);
}

std::shared_ptr<MaelstromClient> NodeProgram::caller() {
  std::shared_ptr<MaelstromClient>& client = all_.callers_[id_][client_of_current_call()];
  if (client == nullptr || client->is_waiting) client = all_.new_client();
  return client;
}

void NodeProgram::request(const std::shared_ptr<MaelstromClient>& client, json body,
                          OnResponse on_response) {
  client->is_waiting = true;
  body["msg_id"] = ++client->requests;
  write(json{{"id", ++all_.messages_}, {"src", client->name}, {"dest", name_}, {"body", body}}
            .dump());
  all_.open_[client->name] = {this,
                              client,
                              std::make_shared<const json>(std::move(body)),
                              std::move(on_response),
                              all_.clock_ms_,
                              all_.starved_ms_};
}

// A pipe takes a piece of up to PIPE_BUF bytes whole or not at all.
void NodeProgram::write(const std::string& line) {
  const std::string bytes = line + '\n';
  for (std::size_t at = 0; at < bytes.size(); at += PIPE_BUF)
    unwritten_.push_back(bytes.substr(at, PIPE_BUF));
  flush();
}

void NodeProgram::flush() {
  while (!unwritten_.empty() && child_->write(unwritten_.front(), {})) unwritten_.pop_front();
}

std::string NodeProgram::how_it_ended() {
  const std::string how = "its process " + child_->end(Clock::now() + std::chrono::seconds(1));
  const std::string words = child_->last_words();
  return words.empty() ? how : how + ": " + words;
}

void NodeProgram::fail(const std::string& why) {
  context_.post([why] { throw std::runtime_error(why); });
}

bool NodeProgram::read() {
  if (has_ended_) return false;
  std::string line;
  const Child::Got got = child_->read_line(line, {});
  // A kill may have cut the last line off.
  const std::string how = child_->has_closed_output() ? how_it_ended() : "";
  if (child_->has_ended_from_outside()) {
    has_ended_ = true;
    all_.outside_end_ = name_ + " was ended from outside: " + how.substr(0, how.find(':'));
  } else if (got == Child::Got::kLine) {
    all_.route(*this, std::move(line));
  } else if (got == Child::Got::kEnd) {
    has_ended_ = true;
    fail(how);
  }
  return got != Child::Got::kTooLate;
}

void NodeProgram::refuse(const std::string& line, const std::string& why) const {
  const std::string text = scrub_secrets(line);
  throw AdapterMisuse(fmt::format("{} printed a malformed message: {}. The line is: {}{}", name_,
                                  why, visible(std::string(utf8_start(text, kQuotedBytesMax))),
                                  text.size() > kQuotedBytesMax ? "..." : ""));
}

NodePrograms::NodePrograms(NodeProgramOptions options, std::string folder)
    : options_(std::move(options)),
      folder_(std::move(folder)),
      running_(static_cast<std::size_t>(options_.count)),
      earlier_logs_(running_.size()),
      callers_(running_.size()) {
  for (std::uint32_t node = 0; node < running_.size(); ++node) names_.push_back(node_name(node));
}

std::shared_ptr<NodeProgram> NodePrograms::start(NodeContext& context) {
  const std::string& name = names_.at(static_cast<std::size_t>(context.id()));
  const std::string folder = folder_ + '/' + name;
  std::filesystem::create_directories(folder);
  Result<std::unique_ptr<Child>> child =
      Child::start(options_.command, {{"CAUSALCHECK_FOLDER", folder}});
  if (child.has_error()) throw AdapterMisuse(name + ": " + child.error().text);
  auto program = std::make_shared<NodeProgram>(*this, context, *std::move(child));
  context.on_message([program](int, const void* given) {
    const auto& message = *static_cast<const NodeMessage*>(given);
    if (!std::exchange(message.was_delivered, true) || !message.is_of_client) {
      program->write(message.line);
    }
  });
  if (!has_started_ && name != names_.back()) return program;
  const std::vector<NodeProgram*> starting = has_started_ ? std::vector{program.get()} : running_;
  prepare(starting, {{"type", "init"}, {"node_ids", names_}});
  if (options_.setup) prepare(starting, *options_.setup);
  has_started_ = true;
  return program;
}

std::shared_ptr<MaelstromClient> NodePrograms::new_client() {
  return std::make_shared<MaelstromClient>(MaelstromClient{fmt::format("c{}", clients_++)});
}

void NodePrograms::prepare(const std::vector<NodeProgram*>& programs, json body) {
  const std::string type = body.at("type");
  const auto waiting = std::make_shared<std::vector<NodeProgram*>>(programs);
  is_preparing_ = true;
  for (NodeProgram* const program : programs) {
    if (type == "init") body["node_id"] = program->name_;
    program->request(new_client(), body, [waiting, program, type](const json& response) {
      if (response.at("type") == "error") throw MalformedResponse(type + " has to succeed");
      std::erase(*waiting, program);
    });
  }
  for (std::chrono::duration<double> spent{}; !waiting->empty() && outside_end_.empty();) {
    NodeProgram& first = *waiting->front();
    if (first.has_ended_) {
      throw AdapterMisuse(
          fmt::format("{} has not answered {}: {}", first.name_, type, first.how_it_ended()));
    }
    if (spent > kStartTimeout) {
      throw AdapterMisuse(fmt::format(
          "{} has not answered {} in {} seconds. Does it flush its output after each line, and "
          "respond to the request's src with in_reply_to?",
          first.name_, type, kStartTimeout.count()));
    }
    for (; spent > kQuietStart && !in_flight_.empty(); in_flight_.pop_front())
      deliver(in_flight_.front(), !has_started_);
    const Clock::time_point began = Clock::now();
    exchange(began + kInspectionInterval);
    spent += (Clock::now() - began) * (std::chrono::duration<double, std::milli>(1) / tick_);
  }
  is_preparing_ = false;
}

void NodePrograms::route(NodeProgram& from, std::string line) {
  json message = parse_line(line);
  if (!message.is_object())
    from.refuse(line, "it is not a JSON object; logs belong on standard error");
  if (message["body"].is_null()) message["body"] = json::object();
  if (!message["src"].is_string() || !message["dest"].is_string() || !message["body"].is_object()) {
    from.refuse(line, "it needs the strings src and dest, and the object body");
  }
  if (is_client(message["dest"])) return respond(from, line, parse_line(quote_long_integers(line)));
  const std::string destination = message["dest"];
  if (!MaelstromServices::has(destination) && std::ranges::count(names_, destination) == 0) {
    from.refuse(line, "its dest is no node, client or service");
  }
  if (!message.contains("id"))
    line.insert(line.find('{') + 1, fmt::format("\"id\":{},", ++messages_));
  const bool is_of_service =
      MaelstromServices::has(destination) || MaelstromServices::has(message["src"]);
  InFlight sent{Clock::now() + milliseconds(options_.latency_ms), &from, std::move(line),
                std::make_shared<const json>(std::move(message))};
  if (is_of_service && (is_preparing_ || options_.latency_ms == 0)) return deliver(sent, true);
  in_flight_.push_back(std::move(sent));
}

void NodePrograms::deliver(const InFlight& sent, bool skips_network) {
  const std::string source = sent.message->at("src");
  const std::string destination = sent.message->at("dest");
  const json& body = sent.message->at("body");
  NodeContext& context = sent.sender->context_;
  if (MaelstromServices::has(destination)) {
    if (MaelstromServices::has(source)) sent.sender->refuse(sent.line, "its src is a service");
    json response = services_.answer(destination, source, body, context.random());
    response["in_reply_to"] = body.value("msg_id", json());
    return route(*sent.sender,
                 json{{"src", destination}, {"dest", source}, {"body", response}}.dump());
  }
  const auto to = static_cast<std::size_t>(std::ranges::find(names_, destination) - names_.begin());
  if (skips_network || MaelstromServices::has(source)) {
    if (running_[to] != nullptr) running_[to]->write(sent.line);
    return;
  }
  auto message = std::make_shared<const NodeMessage>(
      NodeMessage{sent.line, body.dump(), is_client(sent.message->at("src"))});
  context.post([&context, to, message = std::move(message)] {
    context.send(static_cast<int>(to), message);
  });
}

// A client ignores all but the response that it waits for.
void NodePrograms::respond(NodeProgram& from, const std::string& line, const json& message) {
  const json body = message.value("body", json());
  const auto found = open_.find(message.at("dest").get<std::string>());
  if (found == open_.end() || !body.contains("in_reply_to") ||
      body["in_reply_to"] != found->second.body->at("msg_id"))
    return;
  const OpenRequest open = std::move(open_.extract(found).mapped());
  open.client->is_waiting = false;
  const std::string asked = open.body->at("type");
  const json type = body.value("type", json());
  if (type != asked + "_ok" && type != "error")
    from.refuse(line, "its type has to be " + asked + "_ok or error");
  try {
    open.on_response(body);
  } catch (const json::exception& error) {
    const std::string why = error.what();
    from.refuse(line, why.substr(why.find("] ") + 2));
  } catch (const MalformedResponse& error) {
    from.refuse(line, error.what());
  }
  from.context_.post([] {});  // calls end after an event
  if (!options_.is_totally_available || !maelstrom_error::is_failure(*open.body, body)) return;
  const bool is_slow = Clock::now() - open.sent_at > kHarmlessWait;
  if (is_slow) inspect();
  fail_request(open, maelstrom_error::text_of(body),
               is_slow && (starved_ms_ > open.starved_before_ms || starvation_.has_open_wait()));
}

void NodePrograms::fail_request(const OpenRequest& open, const std::string& outcome,
                                bool was_starved) {
  has_starved_call_ = has_starved_call_ || was_starved;
  if (was_starved) return;
  open.program->fail(fmt::format("every request has to succeed, but {} got {}",
                                 open.body->at("type").get<std::string>(), outcome));
}

void NodePrograms::report_starvation(NetworkReport& report) const {
  report.starved_ms = starved_ms_;
  report.has_starved_call = has_starved_call_;
  report.outside_end = outside_end_;
}

std::string NodePrograms::describe(const void* message) {
  return static_cast<const NodeMessage*>(message)->body;
}

// The clock slows down by the share of time that a node spends waiting for a processor. So a busy
// machine stretches every timeout, instead of making a node miss it. The nodes' own timeouts do
// not stretch, so an interval with a long wait also counts as starved.
void NodePrograms::inspect() {
  const Clock::time_point now = Clock::now();
  const Clock::duration interval = now - std::exchange(inspected_at_, now);
  std::vector<pid_t> processes;
  for (NodeProgram* const program : running_) {
    if (program == nullptr || program->has_ended_) continue;
    processes.push_back(program->child_->id());
    if (std::cmp_greater(::lseek(program->child_->errors_file(), 0, SEEK_END), kLogBytesMax))
      program->keep_log();
  }
  // An inspection is late if this process was stopped or throttled, which the statistics omit.
  std::chrono::duration<double> wait =
      std::max({starvation_.own_wait(), interval - kInspectionInterval, {}});
  // Reading the statistics of many nodes would take what little time a starved thread has.
  if (wait <= kHarmlessWait) wait += starvation_.longest_wait(std::move(processes), interval);
  const milliseconds passed(clock_ms_ - std::exchange(inspected_ms_, clock_ms_));
  if (wait > kHarmlessWait) starved_ms_ += std::max(passed, kHarmlessWait).count();
  const double speed = std::max(kSlowestClock, 1 - wait / interval);
  tick_ = std::chrono::duration_cast<Clock::duration>(milliseconds(1) / speed);
}

bool NodePrograms::exchange(Clock::time_point deadline) {
  if (Clock::now() - inspected_at_ >= kInspectionInterval) inspect();
  std::vector<NodeProgram*> programs;
  std::vector<pollfd> outputs;
  deadline = std::min(deadline, inspected_at_ + kInspectionInterval);
  milliseconds wait =
      std::clamp(std::chrono::ceil<milliseconds>(deadline - Clock::now()), {}, kInspectionInterval);
  const auto has_line = [](const NodeProgram* one) {
    return one->child_->unfinished().contains('\n');
  };
  for (NodeProgram* const program : running_) {
    if (program == nullptr || program->has_ended_) continue;
    program->flush();
    if (!program->unwritten_.empty()) wait = std::min(wait, milliseconds(1));
    if (has_line(program)) wait = {};
    programs.push_back(program);
    outputs.push_back({program->child_->output(), POLLIN, 0});
  }
  ::poll(outputs.data(), outputs.size(), static_cast<int>(wait.count()));
  bool has_read = false;
  for (std::size_t i = 0; i < programs.size(); ++i) {
    if (outputs[i].revents == 0 && !has_line(programs[i])) continue;
    for (int line = 0; line < kLinesPerTurn && programs[i]->read(); ++line) has_read = true;
  }
  return has_read;
}

// Time that this process has spent elsewhere does not count, or a script would rush to catch up.
std::int64_t NodePrograms::wait_until(std::int64_t ms) {
  ms = std::min<std::int64_t>(ms, clock_ms_ + kInspectionInterval.count());
  const Clock::duration tick = tick_;
  clock_at_ = std::max(clock_at_, Clock::now() - 2 * tick);
  const Clock::time_point deadline = clock_at_ + (ms - clock_ms_) * tick;
  exchange(in_flight_.empty() ? deadline : std::min(deadline, in_flight_.front().due));
  const std::int64_t spent = (std::min(Clock::now(), deadline) - clock_at_) / tick;
  clock_at_ += spent * tick;
  clock_ms_ += spent;
  for (const Clock::time_point now = Clock::now();
       !in_flight_.empty() && in_flight_.front().due <= now; in_flight_.pop_front())
    deliver(in_flight_.front(), false);
  if (!options_.is_totally_available) return clock_ms_;
  for (auto& [client, open] : open_) {
    if (open.program->is_paused_) open.sent_ms = clock_ms_;
    if (clock_ms_ - open.sent_ms < MaelstromWorkload::kTimeoutMs) continue;
    fail_request(open, fmt::format("no response in {} ms", MaelstromWorkload::kTimeoutMs),
                 is_starved(starved_ms_ - open.starved_before_ms, clock_ms_ - open.sent_ms));
  }
  return clock_ms_;
}

void NodePrograms::pause(int node, bool is_paused) {
  if (NodeProgram* const program = running_.at(static_cast<std::size_t>(node))) {
    program->child_->pause(is_paused);
    program->is_paused_ = is_paused;
  }
}

std::vector<ServerLog> NodePrograms::logs() const {
  std::vector<ServerLog> logs;
  for (std::size_t node = 0; node < names_.size(); ++node) {
    const std::string latest = running_[node] == nullptr ? "" : running_[node]->child_->log();
    logs.push_back({names_[node], options_.command, {}, earlier_logs_[node] + latest});
  }
  return logs;
}

}  // namespace causalcheck
