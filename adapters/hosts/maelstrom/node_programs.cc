#include "adapters/hosts/maelstrom/node_programs.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <utility>

#include "checker/visible.h"
#include "harness/store/network_steps.h"
#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using Clock = Child::Clock;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kResponseTimeout{20};
constexpr std::size_t kQuotedBytesMax = 200;
constexpr int kNestingMax = 200;
constexpr int kLinesPerTurn = 64;

struct NodeMessage {
  std::string line{};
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

bool is_client(const json& name) {
  return name.is_string() && name.get_ref<const std::string&>().starts_with('c');
}

}  // namespace

NodeProgram::NodeProgram(NodePrograms& all, NodeContext& context, std::unique_ptr<Child> child)
    : all_(all),
      context_(context),
      child_(std::move(child)),
      name_(all.names_.at(static_cast<std::size_t>(context.id()))) {
  all_.running_[static_cast<std::size_t>(context_.id())] = this;
}

NodeProgram::~NodeProgram() {
  std::ranges::replace(all_.running_, this, nullptr);
  child_->kill();
}

void NodeProgram::request(json body, OnResponse on_response) {
  const std::int64_t id = ++all_.requests_;
  all_.open_[id] = {body.at("type").get<std::string>(), std::move(on_response)};
  body["msg_id"] = id;
  write(json{{"id", id}, {"src", fmt::format("c{}", id)}, {"dest", name_}, {"body", body}}.dump());
}

void NodeProgram::prepare(const json& body) {
  const auto response = std::make_shared<json>();
  request(body, [response](const json& given) { *response = given; });
  const std::string type = body.at("type");
  for (const auto deadline = Clock::now() + kResponseTimeout; response->is_null();) {
    if (Clock::now() > deadline || !read(deadline)) {
      throw AdapterMisuse(fmt::format(
          "{} has not answered {} in {} seconds. Does it flush its output after each line?", name_,
          type, kResponseTimeout.count()));
    }
    if (has_ended_) {
      throw AdapterMisuse(fmt::format("{} has not answered {}: {}", name_, type, how_it_ended()));
    }
  }
  if (response->at("type") == "error") refuse(response->dump(), type + " has to succeed");
}

// If it fails, the end of the output follows, and is reported.
void NodeProgram::write(const std::string& line) {
  if (!child_->write(line + '\n', Clock::now() + kResponseTimeout)) {
    static_cast<void>(child_->end(Clock::now() + std::chrono::seconds(1)));
  }
}

std::string NodeProgram::how_it_ended() {
  const std::string how = "its process " + child_->end(Clock::now() + std::chrono::seconds(1));
  const std::string words = child_->last_words();
  return words.empty() ? how : how + ": " + words;
}

bool NodeProgram::read(Clock::time_point deadline) {
  if (has_ended_) return false;
  std::string line;
  const Child::Got got = child_->read_line(line, deadline);
  if (got == Child::Got::kLine) route(line);
  if (got == Child::Got::kEnd) {
    has_ended_ = true;
    context_.post([how = how_it_ended()] { throw std::runtime_error(how); });
  }
  return got != Child::Got::kTooLate;
}

void NodeProgram::refuse(const std::string& line, const std::string& why) const {
  const std::string text = scrub_secrets(line);
  throw AdapterMisuse(fmt::format("{} printed a malformed message: {}. The line is: {}{}", name_,
                                  why, visible(std::string(utf8_start(text, kQuotedBytesMax))),
                                  text.size() > kQuotedBytesMax ? "..." : ""));
}

void NodeProgram::route(const std::string& line) {
  const json message = parse_line(line);
  if (!message.is_object()) refuse(line, "it is not a JSON object; logs belong on standard error");
  const json destination = message.value("dest", json());
  const json body = message.value("body", json());
  if (!message.value("src", json()).is_string() || !destination.is_string() || !body.is_object()) {
    refuse(line, "it needs the strings src and dest, and the object body");
  }
  const auto node = std::ranges::find(all_.names_, destination.get<std::string>());
  if (node != all_.names_.end()) {
    auto sent = std::make_shared<const NodeMessage>(NodeMessage{line, is_client(message["src"])});
    context_.post([&context = context_, to = static_cast<int>(node - all_.names_.begin()),
                   sent = std::move(sent)] { context.send(to, sent); });
  } else if (MaelstromServices::has(destination)) {
    json response = all_.services_.answer(destination, body);
    response["in_reply_to"] = body.value("msg_id", json());
    write(json{{"src", destination}, {"dest", name_}, {"body", response}}.dump());
  } else if (is_client(destination)) {
    all_.respond(*this, line, body);
  } else {
    refuse(line, "its dest is no node, client or service");
  }
}

NodePrograms::NodePrograms(std::string command, int count, std::string folder)
    : command_(std::move(command)),
      folder_(std::move(folder)),
      running_(static_cast<std::size_t>(count)) {
  for (std::uint32_t node = 0; node < running_.size(); ++node) names_.push_back(node_name(node));
}

std::shared_ptr<NodeProgram> NodePrograms::start(NodeContext& context) {
  const std::string& name = names_.at(static_cast<std::size_t>(context.id()));
  const std::string folder = folder_ + '/' + name;
  std::filesystem::create_directories(folder);
  Result<std::unique_ptr<Child>> child = Child::start(command_, {{"CAUSALCHECK_FOLDER", folder}});
  if (child.has_error()) throw AdapterMisuse(name + ": " + child.error().text);
  auto program = std::make_shared<NodeProgram>(*this, context, *std::move(child));
  context.on_message([program](int, const void* given) {
    const auto& message = *static_cast<const NodeMessage*>(given);
    if (!std::exchange(message.was_delivered, true) || !message.is_of_client) {
      program->write(message.line);
    }
  });
  program->prepare({{"type", "init"}, {"node_id", name}, {"node_ids", names_}});
  return program;
}

void NodePrograms::respond(NodeProgram& from, const std::string& line, const json& body) {
  const json id = body.value("in_reply_to", json());
  if (!id.is_number_integer()) from.refuse(line, "a response needs the integer in_reply_to");
  const auto open = open_.extract(id.get<std::int64_t>());
  if (open.empty()) return;  // it has had its response
  const json type = body.value("type", json());
  const std::string success = open.mapped().type + "_ok";
  if (type != success && (type != "error" || !body.value("code", json()).is_number_integer())) {
    from.refuse(line, "its type has to be " + success + ", or error with an integer code");
  }
  try {
    open.mapped().on_response(body);
  } catch (const json::exception& error) {
    const std::string why = error.what();
    from.refuse(line, why.substr(why.find("] ") + 2));
  }
  from.context_.post([] {});  // calls end after an event
}

std::string NodePrograms::describe(const void* message) {
  return parse_line(static_cast<const NodeMessage*>(message)->line).at("body").dump();
}

// Time that this process has spent elsewhere does not count, or a script would rush to catch up.
std::int64_t NodePrograms::wait_until(std::int64_t ms) {
  clock_at_ = std::max(clock_at_, Clock::now() - milliseconds(2));
  const Clock::time_point deadline = clock_at_ + milliseconds(ms - clock_ms_);
  for (bool has_read = false; !has_read;) {
    std::vector<pollfd> outputs;
    for (NodeProgram* const program : running_) {
      if (program == nullptr || program->has_ended_) continue;
      for (int i = 0; i < kLinesPerTurn && program->read({}); ++i) has_read = true;
      program->child_->trim_words();
      outputs.push_back({program->child_->output(), POLLIN, 0});
    }
    const milliseconds left = std::chrono::ceil<milliseconds>(deadline - Clock::now());
    if (left.count() <= 0) break;
    if (!has_read) ::poll(outputs.data(), outputs.size(), static_cast<int>(left.count()));
  }
  const milliseconds spent =
      std::chrono::floor<milliseconds>(std::min(Clock::now(), deadline) - clock_at_);
  clock_at_ += spent;
  return clock_ms_ += spent.count();
}

void NodePrograms::pause(int node, bool is_paused) {
  if (NodeProgram* const program = running_.at(static_cast<std::size_t>(node))) {
    program->child_->pause(is_paused);
  }
}

}  // namespace causalcheck
