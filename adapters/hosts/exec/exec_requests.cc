#include "adapters/hosts/exec/exec_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <utility>

#include "adapters/hosts/exec/call_frames.h"
#include "adapters/hosts/exec/exec_payload.h"
#include "adapters/hosts/exec/request_writer.h"
#include "checker/error_facts.h"
#include "checker/visible.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_text.h"
#include "harness/formats/json/packed_data.h"
#include "harness/run/record/call_session.h"
#include "harness/support/text/base64.h"
#include "harness/support/version.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

using nlohmann::json;

std::string payload_of(const json& value) {
  if (value.is_string()) return value.get<std::string>();
  std::optional<std::string> bytes = from_base64(value.at("base64").get<std::string>());
  if (!bytes) throw std::invalid_argument("the value of \"base64\" is not valid base64");
  return *std::move(bytes);
}

std::optional<Entry> expected_of(const json& value) {
  if (value.is_null()) return std::nullopt;
  Entry entry;
  entry.payload = payload_of(value.at("payload"));
  if (value.contains("slot")) entry.slot = value["slot"].get<Slot>();
  entry.is_delete = value.value("delete", false);
  return entry;
}

/// These requests carry nearly all the data, which a table needs as Datum.
std::optional<ExecRequest> table_request_of(const Datum& line, std::string_view packed) {
  ExecRequest request;
  request.op = line["op"].text();
  if (request.op != "network" && request.op != "calls" && request.op != "model")
    return std::nullopt;
  const auto read = [&line]<class Number>(const std::string& name, Number& number) {
    constexpr double kLargest = 9e15;
    const Datum& given = line[name];
    if (!given.is_number() || std::abs(given.number()) > kLargest)
      throw std::invalid_argument('"' + name + "\" has to be a number");
    number = static_cast<Number>(static_cast<std::int64_t>(given.number()));
  };
  read("id", request.call.id);
  read("session", request.call.session);
  read("deadline_ms", request.call.deadline_ms);
  const std::string list = request.op == "network" ? "steps" : "calls";
  if (!line[list].is_list()) throw std::invalid_argument('"' + list + "\" has to be a list");
  request.stops = line["stop"].is_true();
  request.state = line["state"].number();
  request.choices = line["choices"];
  request.network_steps = line["steps"];
  request.points = line["points"];
  request.is_packed = !packed.empty();
  request.calls = unpack_calls(packed);
  for (const Datum& call : line["calls"].items()) request.calls.push_back(api_call_of(call));
  const bool is_burst = line["burst"].is_true();
  for (ApiCall& call : request.calls) call.is_in_burst = is_burst;
  return request;
}

ExecRequest request_of(const json& line) {
  ExecRequest request;
  line.at("id").get_to(request.call.id);
  line.at("session").get_to(request.call.session);
  line.at("deadline_ms").get_to(request.call.deadline_ms);
  line.at("op").get_to(request.op);
  if (request.op == "reset") {
    line.at("run").get_to(request.run);
    line.at("topics").get_to(request.topics);
    if (line.contains("api")) {
      line["api"].at("options").get_to(request.options.emplace());
      request.network_seed = line["api"].value("seed", 0U);
      request.traces_messages = line["api"].value("trace", false);
      request.burst_max = line["api"].value("burst", 0U);
      request.journal = line["api"].value("journal", "");
      request.marks_output = line["api"].value("marks", false);
    }
  } else if (request.op == "open") {
    line.at("client").get_to(request.client);
    line.at("incarnation").get_to(request.incarnation);
    const json& resume = line.at("resume");
    if (!resume.is_null()) request.resume = resume.get<std::string>();
  } else if (request.op == "commit" || request.op == kCommitIf) {
    line.at("topic").get_to(request.topic);
    line.at("delete").get_to(request.is_delete);
    request.payload = payload_of(line.at("payload"));
    if (request.op == kCommitIf) request.expected = expected_of(line.at("if"));
    if (line.contains("ttl_ms")) request.ttl.emplace(line["ttl_ms"].get<std::int64_t>());
  } else if (request.op == kPollAll || request.op == "list" || request.op == "subscribe") {
    line.at("topics").get_to(request.topics);
  } else if (request.op == kTransact) {
    for (const json& item : line.at("steps")) {
      ExecRequest::Step& step = request.steps.emplace_back();
      item.at("topic").get_to(step.topic);
      if (item.contains("payload")) step.payload = payload_of(item["payload"]);
      step.is_delete = item.value("delete", false);
    }
  } else if (request.op == "poll" || request.op == "notified") {
    line.at("topic").get_to(request.topic);
  } else if (request.op == "mount") {
    line.at("folder").get_to(request.folder);
  } else if (request.op == "drain") {
    line.at("topic").get_to(request.topic);
    line.at("node").get_to(request.node);
  }
  return request;
}

std::string begin_answer(std::uint64_t id) {
  return fmt::format(R"({{"id":{},"outcome":"ok")", id);
}

void append_guarantees(std::string& line, std::string_view key, const GuaranteeSet& ids) {
  line += fmt::format(",\"{}\":[", key);
  for (const Guarantee id : all_guarantees()) {
    if (!ids.contains(id)) continue;
    if (line.back() != '[') line += ',';
    line += fmt::format("\"{}\"", to_string(id));
  }
  line += ']';
}

std::string_view word_of(Concurrency concurrency) {
  switch (concurrency) {
    case Concurrency::kReadDuringCommit:
      return "read-during-commit";
    case Concurrency::kPipelined:
      return "pipelined";
    case Concurrency::kNone:
      break;
  }
  return "none";
}

std::string entries_answer(std::uint64_t id, const std::vector<std::optional<Entry>>& entries,
                           const std::optional<std::vector<std::string>>& listed) {
  JsonWriter out;
  out.open('{');
  out.key("id").number(id);
  out.key("outcome").text("ok");
  out.key("entries").open('[');
  for (const std::optional<Entry>& entry : entries) write_entry(out, entry ? &*entry : nullptr);
  out.close(']');
  if (listed) out.texts("listed", *listed);
  return finish_line(out);
}

}  // namespace

bool ExecRequest::writes() const {
  return op == "commit" || op == kCommitIf || op == "maintain" ||
         std::any_of(steps.begin(), steps.end(),
                     [](const Step& step) { return step.payload.has_value(); });
}

std::optional<Call> ExecRequest::as_call() const {
  const auto row = std::ranges::find(kVerbs, op, &VerbRow::request);
  if (row == kVerbs.end()) return std::nullopt;
  const Verb verb = ttl ? Verb::kPutExpiring : static_cast<Verb>(row - kVerbs.begin());
  if (row->effect == VerbEffect::kWrite) {
    Call write = write_call(verb, {topic, payload, is_delete});
    write.expected = expected ? &*expected : nullptr;
    write.ttl = ttl.value_or(write.ttl);
    return write;
  }
  Call made{verb};
  if (row->takes == VerbTakes::kKey) made.steps.add().topic = topic;
  for (const std::string& name : topics) made.steps.add().topic = name;
  for (const Step& step : steps) {
    CallStep& one = made.steps.add();
    one.topic = step.topic;
    if (!step.payload) continue;
    one.action = step.is_delete ? StepAction::kDelete : StepAction::kPut;
    one.payload = *step.payload;
  }
  return made;
}

std::string call_answer(std::uint64_t id, const Call& call, Reply reply) {
  const VerbRow& row = row_of(call.verb);
  if (row.effect == VerbEffect::kWrite) return commit_answer(id, reply.items[0].ack);
  if (row.effect == VerbEffect::kMessages)
    return receive_answer(id, *as_messages(std::move(reply)));
  if (row.effect == VerbEffect::kNone && call.verb != Verb::kNotified) return plain_answer(id);
  if (call.verb == Verb::kGet) return poll_answer(id, reply.items[0].entry);
  if (row.effect == VerbEffect::kAtomic) {
    std::vector<ExecRequest::Step> steps(call.steps.size());
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (call.steps[i].action != StepAction::kGet) steps[i].payload.emplace();
    }
    return transact_answer(id, steps, *as_step_answers(std::move(reply)));
  }
  const std::optional<std::vector<std::string>> listed = std::move(reply.topics);
  return entries_answer(id, *as_entries(std::move(reply)), listed);
}

Attempt<ExecRequest> parse_request(std::string_view line) {
  const std::size_t mark = line.find(kPackedMark);
  const std::string_view packed = mark == std::string_view::npos ? "" : line.substr(mark + 1);
  line = line.substr(0, mark);
  try {
    Datum parsed = parse_datum(line);
    if (parsed.is_null()) parsed = datum_of(parse_json_or_throw(line));
    std::optional<ExecRequest> request = table_request_of(parsed, packed);
    return request ? *std::move(request) : request_of(parse_json_or_throw(line));
  } catch (const std::exception& problem) {  // of nlohmann, or ours
    return Refusal::because(problem.what());
  }
}

std::string hello_answer(std::uint64_t id, const ExecHello& hello) {
  const Declaration& promises = hello.declared.promises;
  const bool is_new =
      promises.keeps != Keeps::kUndeclared || promises.revisions != Revisions::kUndeclared;
  std::string line =
      begin_answer(id) + fmt::format(",\"protocol\":{}", is_new ? kExecProtocolMax : kExecProtocol);
  append_member(line, "slots", to_string(promises.slots));
  append_member(line, "reads", to_string(promises.reads));
  append_member(line, "level", to_string(promises.level));
  append_member(line, "scope", to_string(promises.scope));
  if (promises.retries != Retries::kUndeclared) {
    append_member(line, "retries", to_string(promises.retries));
  }
  append_guarantees(line, "claims", promises.claims);
  append_guarantees(line, "offers", promises.offers);
  append_member(line, "concurrency", word_of(hello.declared.concurrency));
  line += ",\"nodes\":[";
  for (const std::string& node : hello.nodes) {
    if (line.back() != '[') line += ',';
    append_json_string(line, node);
  }
  line += ']';
  if (hello.in_folder) line += ",\"folder\":true";
  if (hello.closes) line += ",\"closes\":true";
  if (hello.remounts) line += ",\"remounts\":true";
  if (hello.detects_corruption) line += ",\"detects_corruption\":true";
  if (hello.takes_packed_calls) line += fmt::format(",\"packed_calls\":{}", kPackedCallsVersion);
  if (hello.can_take_turns) line += ",\"turns\":true";
  if (hello.key_separator) append_member(line, "key_separator", *hello.key_separator);
  if (!hello.api.is_null()) line += R"(,"new_store_each_run":true,"api":)" + hello.api.json();
  if (const ServedStore& by = hello.served_by; !by.language.empty()) {
    append_member(line, "library", program_version());
    line += ",\"served_by\":" +
            Datum::of_object({{"language", by.language}, {"given", by.given}}).json();
  }
  if (hello.in_turn) line += ",\"in_turn\":true";
  if (promises.keeps != Keeps::kUndeclared) {
    append_member(line, "keeps", to_string(promises.keeps));
  }
  if (promises.revisions != Revisions::kUndeclared) {
    append_member(line, "revisions", to_string(promises.revisions));
  }
  const Deletes deletes = deletes_of(hello.declared);
  if (deletes != Deletes::kUndeclared) append_member(line, "deletes", to_string(deletes));
  if (!promises.waived.empty()) append_guarantees(line, "waived", promises.waived);
  const auto lag = std::chrono::ceil<std::chrono::milliseconds>(hello.declared.lag_max);
  return line + fmt::format(",\"lag_ms\":{}}}\n", lag.count());
}

std::string plain_answer(std::uint64_t id) { return begin_answer(id) + "}\n"; }

std::string error_answer(std::uint64_t id, const Error& error) {
  const bool fails = outcome_of(error.code) == Outcome::kFail;
  std::string line = fmt::format(R"({{"id":{},"outcome":"{}")", id, fails ? "fail" : "info");
  append_member(line, "text", error.text);
  if (error.facts) line += ",\"facts\":" + error.facts->json().json();
  if (error.code == ErrorCode::kUndecodable) line += ",\"undecodable\":true";
  return line + "}\n";
}

// A damaged store may return any bytes, and JSON may not have them.
std::string api_answer(std::uint64_t id, const Datum& api) {
  std::string line = begin_answer(id) + ",\"api\":";
  api.append_json(line);
  return (is_utf8(line) ? std::move(line) : as_utf8(line)) + "}\n";
}

std::string calls_answer(std::uint64_t id, std::span<const ApiCall> calls) {
  return calls_answer(id, calls, Datum());
}

std::string calls_answer(std::uint64_t id, std::span<const ApiCall> calls, const Datum& points,
                         bool is_packed) {
  std::vector<Datum> results;
  std::vector<Datum> problems;
  std::vector<Datum> times;
  results.reserve(calls.size());
  times.reserve(2 * calls.size());
  for (const ApiCall& call : calls) {
    const ApiReply& reply = call.reply;
    if (!reply.is_ok()) {
      problems.push_back(Datum::of_list(
          with_problem({Datum::of_number(static_cast<double>(results.size()))}, reply)));
    }
    results.push_back(reply.is_ok() ? reply.result : Datum());
    times.push_back(Datum::of_number(reply.called_ms));
    times.push_back(Datum::of_number(reply.returned_ms));
  }
  const Datum api = Datum::of_object({{"order", order_of(calls)},
                                      {"points", points},
                                      {"problems", Datum::of_list(std::move(problems))},
                                      {"results", Datum::of_list(std::move(results))},
                                      {"times", Datum::of_list(std::move(times))}});
  if (!is_packed) return api_answer(id, api);
  std::string line = begin_answer(id) + '}' + kPackedMark;
  pack(api, line);
  return std::move(line) + '\n';
}

std::string commit_answer(std::uint64_t id, const Ack& ack) {
  std::string line = begin_answer(id);
  append_slot(line, ack.slot);
  return line + "}\n";
}

std::string poll_answer(std::uint64_t id, const std::optional<Entry>& entry) {
  return begin_answer(id) + ",\"entry\":" + entry_text(entry ? &*entry : nullptr) + "}\n";
}

std::string transact_answer(std::uint64_t id, const std::vector<ExecRequest::Step>& steps,
                            const std::vector<StepAnswer>& answers) {
  std::string entries;
  std::string slots;
  for (std::size_t i = 0; i < steps.size() && i < answers.size(); ++i) {
    const StepAnswer& answer = answers[i];
    if (!steps[i].payload) {
      entries += "," + entry_text(answer.entry ? &*answer.entry : nullptr);
    } else if (answer.ack.slot) {
      slots += fmt::format(",{}", *answer.ack.slot);
    }
  }
  const auto list = [](const std::string& items) { return items.empty() ? "" : items.substr(1); };
  return begin_answer(id) +
         fmt::format(",\"entries\":[{}],\"slots\":[{}]}}\n", list(entries), list(slots));
}

std::string receive_answer(std::uint64_t id, const std::vector<Delivered>& entries) {
  std::string line = begin_answer(id) + ",\"entries\":[";
  for (const Delivered& delivered : entries) {
    if (line.back() != '[') line += ',';
    std::string members;
    append_member(members, "topic", delivered.topic);
    append_entry(members, delivered.entry);
    line += object_of(std::move(members));
  }
  return line + "]}\n";
}

std::string close_answer(std::uint64_t id, const ResumeToken& token) {
  std::string line = begin_answer(id);
  append_member(line, "resume", token.bytes);
  return line + "}\n";
}

std::string drain_answer(std::uint64_t id, const std::vector<Entry>& entries) {
  std::string line = begin_answer(id) + ",\"entries\":[";
  for (const Entry& entry : entries) {
    if (line.back() != '[') line += ',';
    line += entry_text(&entry);
  }
  return line + "]}\n";
}

std::string open_answer(std::uint64_t id, const ExecSessionPowers& powers) {
  std::string names;
  if (powers.commit_if) names += fmt::format(",\"{}\"", kCommitIf);
  if (powers.poll_all) names += fmt::format(",\"{}\"", kPollAll);
  const TransactionKinds& kinds = powers.transactions;
  if (kinds.both) names += fmt::format(",\"{}\"", kTransact);
  if (kinds.both && kinds.read_then_write) names += fmt::format(",\"{}\"", kTransactReadThenWrite);
  if (kinds.reads && !kinds.both) names += fmt::format(",\"{}\"", kTransactReads);
  if (kinds.writes && !kinds.both) names += fmt::format(",\"{}\"", kTransactWrites);
  for (std::size_t i = 0; i < kMethodNames.size(); ++i) {
    if (powers.methods.contains(static_cast<Method>(i)))
      names += fmt::format(",\"{}\"", kMethodNames[i]);
  }
  if (names.empty()) return plain_answer(id);
  return begin_answer(id) + ",\"powers\":[" + names.substr(1) + "]}\n";
}

std::string poll_all_answer(std::uint64_t id, const std::vector<std::optional<Entry>>& entries) {
  return entries_answer(id, entries, std::nullopt);
}

}  // namespace causalcheck
