#include "adapters/exec/exec_protocol.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/exec/exec_payload.h"
#include "harness/json/json_text.h"
#include "harness/text/base64.h"

namespace causalcheck {
namespace {

using nlohmann::json;

std::string begin_line(const ExecCall& call, std::string_view op) {
  return fmt::format(R"({{"id":{},"session":{},"deadline_ms":{},"op":"{}")", call.id, call.session,
                     call.deadline_ms, op);
}

std::string commit_begin(const ExecCall& call, std::string_view op, const Message& message) {
  std::string line = begin_line(call, op);
  append_member(line, "topic", message.topic);
  append_payload(line, message.payload);
  return line + (message.is_delete ? ",\"delete\":true" : ",\"delete\":false");
}

template <class Names>
void append_topics(std::string& line, const Names& topics) {
  line += ",\"topics\":[";
  for (const auto& topic : topics) {
    if (line.back() != '[') line += ',';
    append_json_string(line, topic);
  }
  line += ']';
}

/// What is wrong with a line; thrown inside this file only.
struct Unfit {
  std::string text{};
};

[[noreturn]] void unfit(std::string_view expected, const json& got) {
  std::string shown_value = got.dump(-1, ' ', true, json::error_handler_t::replace);
  throw Unfit{fmt::format("expected {}, got {}", expected, shown(shown_value))};
}

const json& member(const json& object, const char* key) {
  static const json kNull;
  const auto found = object.find(key);
  return found == object.end() ? kNull : *found;
}

std::uint64_t number_of(const json& object, const char* key) {
  const json& value = member(object, key);
  if (!value.is_number_unsigned()) unfit(fmt::format("a whole number as \"{}\"", key), value);
  return value.get<std::uint64_t>();
}

std::string string_of(const json& object, const char* key, std::string_view absent) {
  const json& value = member(object, key);
  if (value.is_null()) return std::string(absent);
  if (!value.is_string()) unfit(fmt::format("a string as \"{}\"", key), value);
  return value.get<std::string>();
}

bool bool_of(const json& object, const char* key) {
  const json& value = member(object, key);
  if (value.is_null()) return false;
  if (!value.is_boolean()) unfit(fmt::format("true or false as \"{}\"", key), value);
  return value.get<bool>();
}

std::optional<Slot> slot_of(const json& object) {
  const json& value = member(object, "slot");
  if (value.is_null()) return std::nullopt;
  if (!value.is_number_integer() ||
      (value.is_number_unsigned() &&
       value.get<std::uint64_t>() > static_cast<std::uint64_t>(std::numeric_limits<Slot>::max()))) {
    unfit("a whole number or null as \"slot\"", value);
  }
  return value.get<Slot>();
}

constexpr std::string_view kEntryExpected = "an object with a \"payload\" as an entry";

Entry entry_of(const json& value) {
  if (!value.is_object()) unfit(kEntryExpected, value);
  Entry entry;
  const json& payload = member(value, "payload");
  entry.unreadable = bool_of(value, "unreadable");
  if (payload.is_string()) {
    entry.payload = payload.get<std::string>();
  } else if (payload.is_object() && member(payload, "base64").is_string()) {
    auto bytes = from_base64(payload["base64"].get<std::string>());
    if (!bytes) unfit("base64 digits as \"base64\"", payload);
    entry.payload = *std::move(bytes);
  } else if (!entry.unreadable) {
    unfit("a string, or an object with \"base64\", as \"payload\"", payload);
  }
  entry.slot = slot_of(value);
  entry.is_delete = bool_of(value, "delete");
  return entry;
}

void take_slots(const json& object, ExecFrame& frame) {
  const json& list = member(object, "slots");
  // In the answer to hello it is a word.
  if (list.is_null() || object.contains("protocol")) return;
  if (!list.is_array()) unfit("a list as \"slots\"", list);
  for (const json& item : list) {
    if (!item.is_number_integer()) unfit("whole numbers in \"slots\"", item);
    frame.slots.push_back(item.get<Slot>());
  }
}

void take_entries(const json& object, ExecFrame& frame) {
  const json& list = member(object, "entries");
  if (list.is_null()) return;
  if (!list.is_array()) unfit("a list as \"entries\"", list);
  for (const json& item : list) {
    if (item.is_null()) {
      frame.nothing_at.push_back(frame.delivered.size());
      frame.delivered.emplace_back();
      continue;
    }
    Entry entry = entry_of(item);
    frame.delivered.push_back({string_of(item, "topic", ""), std::move(entry)});
  }
}

void take_earlier(const json& object, ExecFrame& frame) {
  const json& list = member(object, "earlier");
  if (list.is_null()) return;
  if (!list.is_array()) unfit("a list as \"earlier\"", list);
  for (const json& item : list) {
    const Entry& entry = frame.earlier.emplace_back(entry_of(item));
    if (entry.slot.value_or(-1) < 0) unfit("entries with a slot in \"earlier\"", item);
  }
}

Outcome outcome_of_answer(const json& object) {
  const json& value = member(object, "outcome");
  if (value == "ok") return Outcome::kOk;
  if (value == "fail") return Outcome::kFail;
  if (value == "info") return Outcome::kInfo;
  unfit(R"("ok", "fail" or "info" as "outcome")", value);
}

// The value of `key` by `parse`; untouched when it is absent.
template <class T>
void take(const json& hello, const char* key, std::string_view words,
          std::optional<T> (*parse)(std::string_view), T& into) {
  const std::string text = string_of(hello, key, to_string(into));
  const std::optional<T> value = parse(text);
  if (!value) unfit(fmt::format("{} as \"{}\"", words, key), member(hello, key));
  into = *value;
}

void take_guarantees(const json& hello, const char* key, GuaranteeSet& into) {
  const json& list = member(hello, key);
  if (list.is_null()) return;
  if (!list.is_array()) unfit(fmt::format("a list of guarantees as \"{}\"", key), list);
  into = {};
  for (const json& item : list) {
    const auto id = item.is_string() ? parse_guarantee(item.get<std::string>()) : std::nullopt;
    if (!id) unfit(fmt::format("the ids of guarantees in \"{}\"", key), item);
    into.insert(*id);
  }
}

Concurrency concurrency_of(const json& hello) {
  const std::string text = string_of(hello, "concurrency", "none");
  if (text == "none") return Concurrency::kNone;
  if (text == "read-during-commit") return Concurrency::kReadDuringCommit;
  if (text == "pipelined") return Concurrency::kPipelined;
  unfit(R"("none", "read-during-commit" or "pipelined" as "concurrency")",
        member(hello, "concurrency"));
}

std::vector<std::string> nodes_of(const json& hello) {
  const json& list = member(hello, "nodes");
  if (list.is_null()) return {std::string()};
  std::vector<std::string> nodes;
  if (!list.is_array() || list.empty()) unfit("a list of names as \"nodes\"", list);
  for (const json& item : list) {
    if (!item.is_string()) unfit("names in \"nodes\"", item);
    nodes.push_back(item.get<std::string>());
  }
  return nodes;
}

constexpr std::array<std::string_view, 7> kPowers{
    "crash", "pause", kCommitIf, kPollAll, kTransact, kTransactReads, kTransactWrites};

bool has_power(const json& line, std::string_view name) {
  const json& list = member(line, "powers");
  return list.is_array() && std::find(list.begin(), list.end(), json(name)) != list.end();
}

ExecSessionPowers session_powers_of(const json& line) {
  const bool all = has_power(line, kTransact);
  return {has_power(line, kCommitIf),
          has_power(line, kPollAll),
          {all || has_power(line, kTransactReads), all || has_power(line, kTransactWrites), all}};
}

void take_powers(const json& line, ExecHello& hello) {
  const json& list = member(line, "powers");
  if (!list.is_null() && !list.is_array()) unfit("a list as \"powers\"", list);
  for (const json& power : list) {
    const bool is_known = std::any_of(kPowers.begin(), kPowers.end(),
                                      [&](std::string_view name) { return power == json(name); });
    if (!is_known) {
      unfit(fmt::format("\"{}\" in \"powers\"", fmt::join(kPowers, "\", \"")), power);
    }
  }
  hello.crashes = has_power(line, "crash");
  hello.pauses = has_power(line, "pause");
  hello.sessions = session_powers_of(line);
}

ExecHello hello_in_line(const json& line) {
  const std::uint64_t protocol = number_of(line, "protocol");
  if (protocol < kExecProtocol || protocol > kExecProtocolMax) {
    unfit(fmt::format("{} or {} as \"protocol\"", kExecProtocol, kExecProtocolMax),
          member(line, "protocol"));
  }
  ExecHello hello;
  Declaration& promises = hello.declared.promises;
  take(line, "slots", R"("none", "sparse" or "contiguous")", &parse_slots, promises.slots);
  take(line, "reads", R"("latest" or "feed")", &parse_reads, promises.reads);
  take(line, "level", R"("fifo", "causal" or "total")", &parse_level, promises.level);
  take(line, "scope", R"("topic" or "all")", &parse_scope, promises.scope);
  if (!member(line, "retries").is_null()) {
    take(line, "retries", R"("none" or "at-least-once")", &parse_retries, promises.retries);
  }
  if (!member(line, "keeps").is_null()) {
    take(line, "keeps", R"("log" or "latest")", &parse_keeps, promises.keeps);
  }
  if (!member(line, "deletes").is_null()) {
    take(line, "deletes", R"("marked", "nothing" or "none")", &parse_deletes, promises.deletes);
  }
  if (!member(line, "revisions").is_null()) {
    take(line, "revisions", R"("for-ever", "until-deleted" or "none")", &parse_revisions,
         promises.revisions);
  }
  // Of a write that was replaced nothing shows any more, and not its place either.
  const bool is_register = promises.slots == Slots::kNone && promises.reads == Reads::kLatest;
  if (is_register) promises.claims = {Guarantee::kReadYourWrites, Guarantee::kMonotonicReads};
  take_guarantees(line, "claims", promises.claims);
  take_guarantees(line, "waived", promises.waived);
  promises.offers = all_judged(promises);
  take_guarantees(line, "offers", promises.offers);
  hello.declared.execution = Execution::kThreads;
  hello.declared.concurrency = concurrency_of(line);
  if (!member(line, "lag_ms").is_null()) {
    hello.declared.lag_max =
        std::chrono::milliseconds(std::min<std::uint64_t>(number_of(line, "lag_ms"), 60'000));
  }
  hello.nodes = nodes_of(line);
  hello.pushes = bool_of(line, "push");
  hello.in_turn = bool_of(line, "in_turn");
  take_powers(line, hello);
  return hello;
}

ExecFrame frame_of(const json& line) {
  ExecFrame frame;
  if (!member(line, "deliver").is_null()) {
    frame.session = number_of(line, "deliver");
    take_entries(line, frame);
    if (!frame.nothing_at.empty()) unfit(kEntryExpected, member(line, "entries"));
    return frame;
  }
  frame.id = number_of(line, "id");
  frame.outcome = outcome_of_answer(line);
  frame.text = string_of(line, "text", "");
  frame.undecodable = bool_of(line, "undecodable");
  frame.slot = slot_of(line);
  if (!member(line, "entry").is_null()) frame.entry = entry_of(line["entry"]);
  take_entries(line, frame);
  take_earlier(line, frame);
  take_slots(line, frame);
  frame.has_entry = line.contains("entry");
  frame.has_entries = line.contains("entries") && line["entries"].is_array();
  frame.resume = string_of(line, "resume", "");
  frame.powers = session_powers_of(line);
  if (!member(line, "protocol").is_null()) frame.hello = hello_in_line(line);
  return frame;
}

}  // namespace

std::string hello_line(const ExecCall& call) {
  return begin_line(call, "hello") + fmt::format(",\"protocol\":{}}}\n", kExecProtocol);
}

std::string reset_line(const ExecCall& call, const RunInfo& run) {
  std::string line = begin_line(call, "reset");
  append_member(line, "run", run.id);
  append_topics(line, run.topics);
  return line + "}\n";
}

std::string open_line(const ExecCall& call, const ClientInfo& client, const ResumeToken* resume) {
  std::string line = begin_line(call, "open");
  append_member(line, "client", client.label);
  line += fmt::format(",\"incarnation\":{}", client.incarnation);
  if (resume != nullptr) {
    append_member(line, "resume", resume->bytes);
  } else {
    line += ",\"resume\":null";
  }
  return line + "}\n";
}

std::string commit_line(const ExecCall& call, const Message& message) {
  return commit_begin(call, "commit", message) + "}\n";
}

std::string commit_if_line(const ExecCall& call, const Message& message, const Entry* expected) {
  return commit_begin(call, kCommitIf, message) + ",\"if\":" + entry_text(expected) + "}\n";
}

std::string poll_line(const ExecCall& call, std::string_view topic) {
  std::string line = begin_line(call, "poll");
  append_member(line, "topic", topic);
  return line + "}\n";
}

std::string poll_all_line(const ExecCall& call, const std::vector<std::string_view>& topics) {
  std::string line = begin_line(call, kPollAll);
  append_topics(line, topics);
  return line + "}\n";
}

std::string transact_line(const ExecCall& call, const std::vector<TransactionStep>& steps) {
  std::string line = begin_line(call, kTransact) + ",\"steps\":[";
  for (const TransactionStep& step : steps) {
    if (line.back() != '[') line += ',';
    std::string members;
    append_member(members, "topic", step.topic);
    if (step.write) {
      append_payload(members, step.write->payload);
      members += step.write->is_delete ? ",\"delete\":true" : ",\"delete\":false";
    }
    line += object_of(std::move(members));
  }
  return line + "]}\n";
}

std::string drain_line(const ExecCall& call, std::string_view topic, std::string_view node) {
  std::string line = begin_line(call, "drain");
  append_member(line, "topic", topic);
  append_member(line, "node", node);
  return line + "}\n";
}

std::string plain_line(const ExecCall& call, std::string_view op) {
  return begin_line(call, op) + "}\n";
}

std::string node_line(const ExecCall& call, std::string_view op, std::string_view node) {
  std::string line = begin_line(call, op);
  append_member(line, "node", node);
  return line + "}\n";
}

Attempt<ExecFrame> parse_frame(std::string_view line) {
  try {
    const json parsed = json::parse(line, nullptr, false);
    if (!parsed.is_object()) {
      return Refusal::because("expected one JSON object on a line of its own");
    }
    return frame_of(parsed);
  } catch (const Unfit& problem) {
    return Refusal::because(problem.text);
  }
}

std::optional<std::string> lacks(const ExecFrame& answer, ExecBrings brings) {
  if (answer.outcome != Outcome::kOk) return std::nullopt;
  if (brings == ExecBrings::kSlot && !answer.slot) {
    return "expected a whole number as \"slot\" in the answer to this commit, for hello declares "
           "slots, and it has none";
  }
  if (brings == ExecBrings::kEntry && !answer.has_entry) {
    return "expected \"entry\" in the answer to this request, null when there is nothing, and it "
           "has none";
  }
  const bool brings_list = brings == ExecBrings::kEntries || brings == ExecBrings::kFound;
  if (brings_list && !answer.has_entries) {
    return "expected a list as \"entries\" in the answer to this request, and it has none";
  }
  if (brings != ExecBrings::kFound && !answer.nothing_at.empty()) {
    return fmt::format("expected {}, got null", kEntryExpected);
  }
  return std::nullopt;
}

}  // namespace causalcheck
