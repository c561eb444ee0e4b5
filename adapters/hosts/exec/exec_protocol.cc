#include "adapters/hosts/exec/exec_protocol.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <utility>

#include "adapters/hosts/exec/adapter_line.h"
#include "adapters/hosts/exec/call_frames.h"
#include "adapters/hosts/exec/lock_step/step_protocol.h"
#include "adapters/hosts/exec/request_writer.h"
#include "checker/claims.h"
#include "checker/consistency.h"
#include "checker/error_facts.h"
#include "checker/visible.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/json_node.h"
#include "harness/formats/json/json_text.h"
#include "harness/formats/json/packed_data.h"
#include "harness/run/record/call_session.h"
#include "harness/support/secrets.h"
#include "harness/support/text/base64.h"
#include "harness/support/text/slips.h"
#include "harness/support/version.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/offer.h"

namespace causalcheck {
namespace {

using nlohmann::json;

void write_call_step(JsonWriter& out, const CallStep& step) {
  out.key("topic").text(step.topic);
  if (step.action == StepAction::kGet) return;
  write_payload(out, step.payload);
  out.key("delete").truth(step.action == StepAction::kDelete);
}

constexpr std::string_view kEntryExpected = "an object with a \"payload\" as an entry";

Entry entry_of(const JsonNode& node) {
  Entry entry;
  const JsonNode payload = node["payload"];
  entry.unreadable = node.given("unreadable").flag();
  if (payload.parsed().is_string()) {
    entry.payload = payload.text();
  } else if (payload.parsed().is_object() && payload["base64"].parsed().is_string()) {
    const auto bytes = from_base64(payload["base64"].text());
    if (!bytes) payload["base64"].refuse("base64 digits");
    entry.payload = bytes.value_or("");
  } else if (!entry.unreadable) {
    payload.refuse("a string, or an object with \"base64\"");
  }
  node.given("slot").read(entry.slot);
  entry.is_delete = node.given("delete").flag();
  return entry;
}

void take_entries(const JsonNode& line, ExecFrame& frame) {
  if (!line.given("entries")) return;
  for (const JsonNode& item : line["entries"].list()) {
    Delivered& delivered = frame.delivered.emplace_back();
    if (item.parsed().is_null()) {
      frame.nothing_at.push_back(frame.delivered.size() - 1);
    } else {
      delivered.entry = entry_of(item);
      item.given("topic").read(delivered.topic);
    }
  }
}

void take_earlier(const JsonNode& line, ExecFrame& frame) {
  if (!line.given("earlier")) return;
  for (const JsonNode& item : line["earlier"].list()) {
    const Entry& entry = frame.earlier.emplace_back(entry_of(item));
    if (entry.slot.value_or(-1) < 0) item.refuse("an entry with a slot");
  }
}

constexpr std::array<std::string_view, 10> kPowers{
    "crash",  "pause",   "partition",    "leader",        kCommitIf,
    kPollAll, kTransact, kTransactReads, kTransactWrites, kTransactReadThenWrite};

bool has_power(const JsonNode& line, std::string_view name) {
  const JsonNode powers = line["powers"];
  const json& list = powers.parsed();
  return list.is_array() && std::ranges::contains(list, json(name));
}

ExecSessionPowers session_powers_of(const JsonNode& line) {
  const bool read_then_write = has_power(line, kTransactReadThenWrite);
  const bool all = read_then_write || has_power(line, kTransact);
  ExecSessionPowers powers{has_power(line, kCommitIf),
                           has_power(line, kPollAll),
                           {all || has_power(line, kTransactReads),
                            all || has_power(line, kTransactWrites), all, read_then_write}};
  for (std::size_t i = 0; i < kMethodNames.size(); ++i) {
    if (has_power(line, kMethodNames[i])) powers.methods.insert(static_cast<Method>(i));
  }
  return powers;
}

void take_powers(const JsonNode& line, ExecHello& hello) {
  if (const JsonNode powers = line.given("powers")) {
    std::vector<std::string> known(kPowers.begin(), kPowers.end());
    known.insert(known.end(), kMethodNames.begin(), kMethodNames.end());
    for (const JsonNode& power : powers.list()) static_cast<void>(power.index_in(known));
  }
  hello.crashes = has_power(line, "crash");
  hello.pauses = has_power(line, "pause");
  hello.partitions = has_power(line, "partition");
  hello.names_leader = has_power(line, "leader");
  hello.sessions = session_powers_of(line);
}

Declaration promises_in(const JsonNode& line, Declaration d) {
  line.given("slots").read(d.slots, &parse_slots, "none, sparse or contiguous");
  line.given("reads").read(d.reads, &parse_reads, "latest or feed");
  line.given("level").read(d.level, &parse_level, "fifo, causal or total");
  line.given("retries").read(d.retries, &parse_retries, "none or at-least-once");
  line.given("keeps").read(d.keeps, &parse_keeps, "log, latest or cache");
  line.given("deletes").read(d.deletes, &parse_deletes, "marked, nothing or none");
  line.given("revisions").read(d.revisions, &parse_revisions, "for-ever, until-deleted or none");
  line.given("replicas").read(d.partial_replicas, &parse_partial_replicas, "full or partial");
  // Of a write that was replaced nothing shows any more, and not its place either.
  const bool is_register = d.slots == Slots::kNone && d.reads == Reads::kLatest;
  // Our libraries default to the same two for a map with revisions, unless the user lists others.
  const bool is_served_map =
      line.given("served_by") && line.given("claims") && keeps_only_latest(d);
  if (is_register || is_served_map)
    d.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads};
  if (const JsonNode level = line.given("consistency")) {
    d = at_level(d, static_cast<Consistency>(
                        level.index_in({kConsistencyNames.begin(), kConsistencyNames.end()})));
  }
  line.given("scope").read(d.scope, &parse_scope, "topic or all");
  if (const JsonNode claims = line.given("claims")) {
    GuaranteeSet listed;
    claims.read_set(listed, &parse_guarantee, "the id of a guarantee");
    d = with_listed(d, listed);
  }
  line.given("waived").read_set(d.waived, &parse_guarantee, "the id of a guarantee");
  d.offers = all_judged(d);
  line.given("offers").read_set(d.offers, &parse_guarantee, "the id of a guarantee");
  return d;
}

/// The offer of a table whose nodes can be read alone. Without `getAt`, only cascades do that.
Datum with_node_reads(const Datum& offer, const std::vector<std::string>& nodes) {
  if (!offer["reads_nodes"].is_true()) return offer.with("needs_cascades", Datum::of_boolean(true));
  std::vector<Datum> names;
  names.reserve(nodes.size());
  for (const std::string& node : nodes) names.emplace_back(mask_secrets(node));
  return offer.with("nodes", Datum::of_list(std::move(names)));
}

ExecHello hello_in_line(const JsonNode& line) {
  constexpr std::array kConcurrencies{Concurrency::kNone, Concurrency::kReadDuringCommit,
                                      Concurrency::kPipelined};
  static_cast<void>(line["protocol"].number(kExecProtocol, kExecProtocolMax));
  ExecHello hello;
  hello.declared.promises = promises_in(line, hello.declared.promises);
  hello.declared.execution = Execution::kThreads;
  const JsonNode concurrency = line.given("concurrency");
  hello.declared.concurrency = kConcurrencies.at(
      concurrency ? concurrency.index_in({"none", "read-during-commit", "pipelined"}) : 0);
  if (const JsonNode lag = line.given("lag_ms")) {
    hello.declared.lag_max =
        std::chrono::milliseconds(std::min<std::uint64_t>(lag.number(0, UINT64_MAX), 60'000));
  }
  hello.nodes = {std::string()};
  line.given("nodes").read(hello.nodes);
  if (hello.nodes.empty()) line["nodes"].refuse("a list of one name or more");
  hello.declares_scope = line.given("scope") || line.given("consistency") ||
                         hello.declared.promises.claims.contains(Guarantee::kCausal);
  hello.process_per_client = line.given("process_per_client").flag();
  if (const JsonNode failover = line.given("failover_ms")) {
    hello.failover = std::chrono::milliseconds(failover.number(1, 60'000));
  }
  if (const JsonNode apart = line.given("reads_nodes"); apart && !apart.flag()) {
    hello.declared.limit =
        "the nodes were not compared: the adapter has no getAt or readAt (get_at, read_at) to read "
        "one node alone";
  }
  hello.in_folder = line.given("folder").flag();
  hello.closes = line.given("closes").flag();
  hello.can_take_turns = line.given("turns").flag();
  hello.pushes = line.given("push").flag();
  hello.in_turn = line.given("in_turn").flag();
  if (const JsonNode lock_step = line.given("lock_step")) {
    hello.lock_step = std::make_shared<LockStepHello>(lock_step_hello_of(lock_step));
    if (hello.pushes || hello.process_per_client) {
      lock_step.refuse("left out if push or process_per_client is declared");
    }
  }
  line.given("near_misses").read(hello.near_misses);
  line.given("key_separator").read(hello.key_separator);
  if (const JsonNode by = line.given("served_by")) {
    ServedStore& served = hello.served_by;
    by["language"].read(served.language);
    by["file"].read(served.file);
    by["arguments"].read(served.arguments);
    by["given"].read(served.given);
    by.given("helpers").read(served.helpers);
    served.connects = by["connects"].flag();
    served.is_async = by["async"].flag();
    served.is_module = by["module"].flag();
  }
  hello.declared.starts_afresh = line.given("new_store_each_run").flag();
  take_powers(line, hello);
  hello.pairs_clients = line["pairs_clients"].parsed() == true;
  hello.remounts = line["remounts"].parsed() == true;
  hello.takes_packed_calls = line["packed_calls"].parsed() == kPackedCallsVersion;
  hello.detects_corruption = line["detects_corruption"].parsed() == true;
  hello.gaps.is_strict = line["strict"].parsed() == true;
  if (line["untested"].parsed().is_array()) line["untested"].read(hello.gaps.untested);
  line.given("store_methods").read(hello.gaps.store_methods);
  hello.sessions.transactions.any_order = line[std::string(kTransactAnyOrder)].parsed() == true;
  if (line["api"].parsed().contains("verbs")) {
    hello.api =
        datum_of(line["api"].parsed())
            .with("folder",
                  Datum::of_boolean(hello.in_folder && line["api"]["in_memory"].parsed() != true))
            .with("connects",
                  Datum::of_boolean(hello.process_per_client ||
                                    line["api"].parsed().value("connects", json()) == true));
    // In lock step the harness decides each switch between threads.
    if (hello.lock_step != nullptr) {
      hello.api = hello.api.with("bursts", {})
                      .with("storage_calls", Datum::of_boolean(!hello.lock_step->faults.empty()));
    }
    if (hello.declared.promises.slots != Slots::kNone) {
      hello.api = hello.api.with("revisions", Datum::of_boolean(true));
    }
    if (hello.process_per_client) {
      hello.api = hello.api.with("settles", Datum::of_boolean(hello.api["stretches"].is_text()))
                      .with("stretches", {});
    }
    if (hello.nodes.size() > 1 && !hello.declared.promises.partial_replicas &&
        line["reads_nodes"].parsed() != false) {
      hello.api = with_node_reads(hello.api, hello.nodes);
    }
    hello.api = as_network_offer(hello.api);
    if (hello.api["network"].is_object()) {
      hello.declared.starts_afresh = true;
      hello.in_turn = false;
    }
  }
  return hello;
}

bool is_valid_hello(const json& line) {
  return static_cast<bool>(
      read_json_node(line, [](const JsonNode& node) { static_cast<void>(hello_in_line(node)); }));
}

/// `name` in lower case, without underscores and hyphens.
std::string folded_field(std::string_view name) {
  std::string folded;
  for (const char c : name) {
    if (c != '_' && c != '-') folded += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return folded;
}

/// The protocol lets a program add fields of its own. So a field counts as misspelt only if its
/// name is near to one that `hello` lacks, and its value would be valid there.
Attempt<void> refuse_misspelt_fields(const json& hello) {
  static const std::vector<std::string> kFields{
      "claims",    "waived", "offers",      "level",       "scope",
      "retries",   "slots",  "reads",       "keeps",       "deletes",
      "revisions", "powers", "lag_ms",      "concurrency", "nodes",
      "replicas",  "folder", "failover_ms", "reads_nodes", "process_per_client",
      "lock_step", "push",   "in_turn",     "closes",      "turns"};
  for (const auto& [name, value] : hello.items()) {
    if (value.is_null() || std::ranges::contains(kFields, name)) continue;
    const std::string given = folded_field(name);
    for (const std::string& field : kFields) {
      const std::string known = folded_field(field);
      const bool is_near =
          (given.size() > 2 && known.starts_with(given)) ||
          (given.size() <= known.size() + 2 && slips(given, known) <= (known.size() > 6 ? 2U : 1U));
      if (!is_near || hello.contains(field)) continue;
      json meant = hello;
      // One guarantee or capability may stand without its list. Any string would do as a node.
      const bool takes_words = field == "claims" || field == "waived" || field == "powers";
      meant[field] = takes_words && value.is_string() ? json::array({value}) : value;
      if (!is_valid_hello(meant)) continue;
      return Refusal::because(
          fmt::format(R"(hello has no field "{}"; did you mean "{}"?)", visible(name), field));
    }
  }
  return {};
}

ExecFrame frame_of(const JsonNode& line) {
  constexpr std::array kOutcomes{Outcome::kOk, Outcome::kFail, Outcome::kInfo};
  ExecFrame frame;
  if (const JsonNode session = line.given("deliver")) {
    frame.session = session.number(0, UINT64_MAX);
    take_entries(line, frame);
    if (!frame.nothing_at.empty()) line["entries"].refuse("a list of entries without null");
    return frame;
  }
  frame.id = line["id"].number(0, UINT64_MAX);
  frame.outcome = kOutcomes.at(line["outcome"].index_in({"ok", "fail", "info"}));
  line.given("text").read(frame.text);
  if (frame.outcome != Outcome::kOk) frame.facts = error_facts_in(datum_of(line["facts"].parsed()));
  if (const JsonNode skip = line.given("skip")) frame.skip = skip.text();
  frame.undecodable = line.given("undecodable").flag();
  line.given("slot").read(frame.slot);
  if (const JsonNode entry = line.given("entry")) frame.entry = entry_of(entry);
  take_entries(line, frame);
  take_earlier(line, frame);
  if (!line["protocol"]) line.given("slots").read(frame.slots);  // in hello it is a word
  frame.has_entry = line.parsed().contains("entry");
  frame.has_entries = line["entries"].parsed().is_array();
  line.given("resume").read(frame.resume);
  if (line.given("powers")) frame.powers = session_powers_of(line);
  line.given("leader").read(frame.leader);
  // An earlier program may have fields of its own with these names.
  if (line["node"].parsed().is_string()) frame.node = line["node"].text();
  const JsonNode listed = line["listed"];
  if (listed.parsed().is_array() && std::ranges::all_of(listed.parsed(), &json::is_string)) {
    listed.read(frame.listed);
  }
  if (line.given("protocol")) frame.hello = hello_in_line(line);
  if (!frame.hello) frame.api = datum_of(line["api"].parsed());
  return frame;
}

/// The usual response in a run of the whole API, which is long. None for any other line.
std::optional<ExecFrame> api_frame_in(std::string_view line) {
  constexpr std::size_t kHeadBytes = 64;
  constexpr double kExactIdMax = 1e15;
  if (!line.substr(0, kHeadBytes).contains("\"api\":")) return std::nullopt;
  const Datum all = parse_datum(line);
  const double id = all["id"].number();
  const bool has_id = id >= 1 && id < kExactIdMax && id == std::trunc(id);
  if (!has_id || all["outcome"] != "ok" || !all["api"].is_object() || all.members().size() != 3) {
    return std::nullopt;
  }
  return ExecFrame{.id = static_cast<std::uint64_t>(id), .api = all["api"]};
}

/// `line` has kPackedMark at `mark`.
Attempt<ExecFrame> packed_frame_in(std::string_view line, std::size_t mark) {
  Attempt<ExecFrame> frame = parse_frame(line.substr(0, mark));
  try {
    if (frame) frame->api = PackedReader(line.substr(mark + 1)).datum();
  } catch (const std::invalid_argument& problem) {
    return Refusal::because(problem.what());
  }
  return frame;
}

}  // namespace

std::string hello_line(const ExecCall& call) {
  JsonWriter out = begin_request(call, "hello");
  out.key("protocol").number(kExecProtocol);
  return finish_line(out);
}

std::string reset_line(const ExecCall& call, const RunInfo& run) {
  JsonWriter out = begin_reset(call, run);
  return finish_line(out);
}

std::string open_line(const ExecCall& call, const ClientInfo& client, const ResumeToken* resume) {
  JsonWriter out = begin_request(call, "open");
  out.key("client").text(client.label);
  out.key("incarnation").number(client.incarnation);
  if (resume != nullptr) {
    out.key("resume").text(resume->bytes);
  } else {
    out.key("resume").null();
  }
  return finish_line(out);
}

std::string call_line(const ExecCall& id, const Call& call) {
  const VerbRow& row = row_of(call.verb);
  JsonWriter out = begin_request(id, row.request);
  if (row.takes == VerbTakes::kKeys) {
    out.key("topics").open('[');
    for (const CallStep& step : call.steps) out.text(step.topic);
    out.close(']');
  }
  if (row.takes == VerbTakes::kKey) write_call_step(out, call.steps[0]);
  if (row.takes == VerbTakes::kSteps) {
    out.key("steps").open('[');
    for (const CallStep& step : call.steps) {
      out.open('{');
      write_call_step(out, step);
      out.close('}');
    }
    out.close(']');
  }
  if (call.verb == Verb::kPutIf) write_entry(out.key("if"), call.expected);
  if (call.verb == Verb::kPutExpiring) out.key("ttl_ms").number(call.ttl.count());
  return finish_line(out);
}

std::string drain_line(const ExecCall& call, std::string_view topic, std::string_view node) {
  JsonWriter out = begin_request(call, "drain");
  out.key("topic").text(topic);
  out.key("node").text(node);
  return finish_line(out);
}

std::string plain_line(const ExecCall& call, std::string_view op) {
  JsonWriter out = begin_request(call, op);
  return finish_line(out);
}

std::string node_line(const ExecCall& call, std::string_view op, std::string_view node) {
  JsonWriter out = begin_request(call, op);
  out.key("node").text(node);
  return finish_line(out);
}

Attempt<ExecFrame> parse_frame(std::string_view line) {
  if (const std::size_t mark = line.find(kPackedMark); mark != std::string_view::npos)
    return packed_frame_in(line, mark);
  if (std::optional<ExecFrame> frame = api_frame_in(line)) return *std::move(frame);
  const json parsed = parse_adapter_line(line);
  if (!parsed.is_object()) return Refusal::because("expected one JSON object on a line of its own");
  if (parsed.contains("protocol") && (parsed.contains("served_by") || parsed.contains("library"))) {
    const Datum version = datum_of(parsed.value("library", json()));
    if (const auto fits = check_library_version(version.text()); !fits) return fits.error();
  }
  ExecFrame frame;
  const auto read = read_json_node(parsed, [&](const JsonNode& node) { frame = frame_of(node); });
  if (!read) return read.error();
  if (frame.hello) {
    if (const auto spelt = refuse_misspelt_fields(parsed); !spelt) return spelt.error();
    const Attempt<void> valid =
        frame.hello->api.is_null() ? Attempt<void>() : validate_offer(frame.hello->api);
    if (!valid) return valid.error();
  }
  return frame;
}

std::optional<std::string> lacks(const ExecFrame& answer, ExecBrings brings) {
  if (answer.outcome != Outcome::kOk) return std::nullopt;
  if (brings == ExecBrings::kSlot && !answer.slot) {
    return "expected a whole number as \"slot\" in the response to this commit, because hello "
           "declares slots, but it has none. A store without positions declares \"slots\": "
           "\"none\"";
  }
  if (brings == ExecBrings::kEntry && !answer.has_entry) {
    return "expected \"entry\" in the response to this request (null for a missing value), but it "
           "has none";
  }
  const bool brings_list = brings == ExecBrings::kEntries || brings == ExecBrings::kFound;
  if (brings_list && !answer.has_entries) {
    return "expected a list as \"entries\" in the response to this request, but it has none";
  }
  if (brings != ExecBrings::kFound && !answer.nothing_at.empty()) {
    return fmt::format("expected {}, got null", kEntryExpected);
  }
  return std::nullopt;
}

}  // namespace causalcheck
