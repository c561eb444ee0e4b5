#include "adapters/stores/etcd/etcd_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "adapters/stores/etcd/etcd_login.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_datum.h"
#include "harness/support/text/base64.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using std::chrono::nanoseconds;

// Thrown by what takes an answer apart.
struct NoneOfEtcds {};

// A member of an answer. etcd leaves out what is empty or zero.
const json* find(const json& object, const char* name) {
  if (!object.is_object()) throw NoneOfEtcds{};
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

// etcd writes 64-bit numbers as strings.
std::int64_t number(const json& object, const char* name) {
  const json* member = find(object, name);
  if (member == nullptr) return 0;
  if (!member->is_string()) throw NoneOfEtcds{};
  const auto& digits = member->get_ref<const std::string&>();
  std::int64_t value = 0;
  const char* end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, value);
  if (error != std::errc() || stop != end || digits.empty()) throw NoneOfEtcds{};
  return value;
}

std::string bytes(const json& object, const char* name) {
  const json* member = find(object, name);
  if (member == nullptr) return {};
  if (!member->is_string()) throw NoneOfEtcds{};
  std::optional<std::string> decoded = from_base64(member->get_ref<const std::string&>());
  if (!decoded) throw NoneOfEtcds{};
  return *std::move(decoded);
}

std::int64_t store_revision(const json& answer) {
  const json* header = find(answer, "header");
  const std::int64_t revision = header == nullptr ? 0 : number(*header, "revision");
  if (revision <= 0) throw NoneOfEtcds{};  // an empty store is at 1
  return revision;
}

EtcdValue value_of_pair(const json& pair) {
  EtcdValue value{bytes(pair, "key"), bytes(pair, "value"), number(pair, "create_revision"),
                  number(pair, "mod_revision")};
  if (value.key.empty() || value.revision <= 0 || value.modified < value.revision) {
    throw NoneOfEtcds{};
  }
  return value;
}

// A watch answers with a line that it was created, and then with one for each batch of events.
// Empty until there is a second line.
std::string_view first_batch(std::string_view stream) {
  const std::size_t created = stream.find('\n');
  const std::size_t end =
      created == std::string_view::npos ? created : stream.find('\n', created + 1);
  return end == std::string_view::npos ? std::string_view()
                                       : stream.substr(created + 1, end - created);
}

std::optional<std::vector<EtcdValue>> events_of(const json& answer) {
  const json* result = find(answer, "result");
  if (result == nullptr) throw NoneOfEtcds{};
  if (number(*result, "compact_revision") > 0) return std::nullopt;
  const json* events = find(*result, "events");
  if (events == nullptr || !events->is_array()) throw NoneOfEtcds{};
  std::vector<EtcdValue> values;
  for (const json& event : *events) {
    const json* pair = find(event, "kv");
    if (pair == nullptr) throw NoneOfEtcds{};
    values.push_back(value_of_pair(*pair));
  }
  return values;
}

std::vector<EtcdValue> values_of(const json& answer) {
  static_cast<void>(store_revision(answer));
  std::vector<EtcdValue> values;
  const json* found = find(answer, "kvs");
  if (found == nullptr) return values;
  if (!found->is_array()) throw NoneOfEtcds{};
  values.reserve(found->size());
  for (const json& one : *found) values.push_back(value_of_pair(one));
  return values;
}

bool succeeded(const json& answer) {
  const json* done = find(answer, "succeeded");
  return done != nullptr && *done == true;
}

json put_of(std::string_view key, std::string_view value) {
  return {{"request_put", {{"key", to_base64(key)}, {"value", to_base64(value)}}}};
}

// What a range of one key found, as a step of a transaction.
std::optional<EtcdValue> value_in(const json& response) {
  const json* range = find(response, "response_range");
  if (range == nullptr) throw NoneOfEtcds{};
  std::vector<EtcdValue> values = values_of(*range);
  if (values.size() > 1) throw NoneOfEtcds{};
  if (values.empty()) return std::nullopt;
  return std::move(values.front());
}

// Lets the transaction `question` create `receipt`, and do nothing but read it if it is there.
void add_receipt(json& question, std::string_view receipt, std::string_view value) {
  const std::string name = to_base64(receipt);
  question["compare"].push_back(
      {{"key", name}, {"target", "CREATE"}, {"result", "EQUAL"}, {"create_revision", "0"}});
  question["success"].push_back(put_of(receipt, value));
  question["failure"].push_back({{"request_range", {{"key", name}}}});
}

// The revision at which a transaction with a receipt was applied; nullopt if it never was.
std::optional<std::int64_t> applied_at(const json& answer) {
  if (succeeded(answer)) return store_revision(answer);
  // Nobody else makes our keys: if it is there, somebody on the way sent the request twice.
  const json* responses = find(answer, "responses");
  if (responses == nullptr || !responses->is_array() || responses->size() != 1) {
    throw NoneOfEtcds{};
  }
  const std::optional<EtcdValue> there = value_in(responses->front());
  return there ? std::optional(there->revision) : std::nullopt;
}

// Requests that etcd refuses before they go anywhere. All else that is no 200 may come of a request
// that is, or will be, applied: "etcdserver: request timed out" is a 503, and of the two that are a
// 429, "database space exceeded" is also said of a transaction that was applied.
bool is_refusal(int status, std::string_view reason) {
  switch (status) {
    case 400:  // malformed, or too large
    case 401:
    case 403:
    case 404:
    case 405:
    case 413:
    case 501:
      return true;
    case 429:
      return reason == "etcdserver: too many requests";
    default:
      return false;
  }
}

template <class Take>
auto ask(EtcdOrigin& origin, std::string target, const json& question, nanoseconds limit,
         const Take& take, bool is_watch = false) -> Result<decltype(take(question))> {
  const std::string body = dump_json(question);
  HttpRequest request{"POST", std::move(target), {{"Content-Type", "application/json"}}, body};
  if (is_watch) request.is_enough = [](std::string_view got) { return !first_batch(got).empty(); };
  const Result<HttpAnswer> answer = origin.send(request, limit);
  if (answer.has_error()) return answer.error();
  if (answer->status != 200) {
    const std::string reason = etcd_reason(*answer);
    return Error(
        is_refusal(answer->status, reason) ? ErrorCode::kRejected : ErrorCode::kConnectionLost,
        fmt::format("{}: {}", origin.authority(), etcd_complaint(*answer)));
  }
  const json parsed = parse_json(is_watch ? first_batch(answer->body) : answer->body);
  try {
    return take(parsed);
  } catch (const NoneOfEtcds&) {
    if (const std::string reason = etcd_reason(*answer); !reason.empty()) {
      return Error(ErrorCode::kConnectionLost, fmt::format("{}: {}", origin.authority(), reason));
    }
    return Error(ErrorCode::kUndecodable,
                 fmt::format("{}: a response that is not from etcd", origin.authority()));
  }
}

// The first key behind all that start with `prefix`.
std::string end_of(std::string_view prefix) {
  std::string end(prefix);
  ++end.back();  // our prefixes are UTF-8
  return end;
}

}  // namespace

std::string etcd_watch_request(std::string_view key, bool is_prefix, std::int64_t since) {
  json request = {{"key", to_base64(key)}, {"start_revision", std::to_string(since)}};
  if (is_prefix) request["range_end"] = to_base64(end_of(key));
  return dump_json(json{{"create_request", std::move(request)}});
}

Result<std::vector<EtcdValue>> etcd_watch_events(std::string_view line) {
  const json answer = parse_json(line);
  std::vector<EtcdValue> values;
  try {
    const json* result = find(answer, "result");
    if (result == nullptr) throw NoneOfEtcds{};
    if (number(*result, "compact_revision") > 0) {
      return Error(ErrorCode::kRejected, "its next revision was compacted");
    }
    if (find(*result, "canceled") != nullptr) return Error(ErrorCode::kRejected, "it was canceled");
    const json* events = find(*result, "events");
    if (events == nullptr) return values;
    for (const json& event : *events) {
      const json* pair = find(event, "kv");
      if (pair == nullptr) throw NoneOfEtcds{};
      const json* type = find(event, "type");
      const bool is_delete = type != nullptr && *type == "DELETE";
      values.push_back(is_delete
                           ? EtcdValue{bytes(*pair, "key"), {}, 0, number(*pair, "mod_revision")}
                           : value_of_pair(*pair));
    }
  } catch (const NoneOfEtcds&) {
    return Error(ErrorCode::kConnectionLost, "the node sent an error in place of events");
  }
  return values;
}

Result<HttpAnswer> EtcdOrigin::send(const HttpRequest& request, nanoseconds limit) {
  return login ? login->send(http, request, limit) : http.send(request, limit);
}

Result<std::unique_ptr<EtcdNode>> EtcdNode::routed(Routes* routes, std::string_view client) const {
  Result<HttpServer> way = reroute(origin_.http.destination(), routes, client);
  if (way.has_error()) return way.error();
  return std::make_unique<EtcdNode>(*std::move(way), origin_.login);
}

Result<std::int64_t> EtcdNode::create(std::string_view key, std::string_view value,
                                      nanoseconds limit) {
  json question;
  add_receipt(question, key, value);
  return ask(origin_, "/v3/kv/txn", question, limit, [](const json& answer) {
    const std::optional<std::int64_t> revision = applied_at(answer);
    if (!revision) throw NoneOfEtcds{};
    return *revision;
  });
}

Result<std::optional<std::int64_t>> EtcdNode::change(const EtcdChange& change, nanoseconds limit) {
  const std::string name = to_base64(change.key);
  json compare = json::array();
  if (change.condition == EtcdCondition::kHolds) {
    compare.push_back({{"key", name},
                       {"target", "VALUE"},
                       {"result", "EQUAL"},
                       {"value", to_base64(change.expected)}});
  } else if (change.condition == EtcdCondition::kIsNotThere) {
    compare.push_back(
        {{"key", name}, {"target", "CREATE"}, {"result", "EQUAL"}, {"create_revision", "0"}});
  }
  json steps = json::array();
  if (change.value) {
    steps.push_back(put_of(change.key, *change.value));
  } else {
    steps.push_back({{"request_delete_range", {{"key", name}}}});
    steps.push_back(put_of(change.along, {}));
  }
  json question = {{"compare", std::move(compare)}, {"success", std::move(steps)}};
  if (!change.receipt.empty()) {
    add_receipt(question, change.receipt, {});
    return ask(origin_, "/v3/kv/txn", question, limit, &applied_at);
  }
  return ask(origin_, "/v3/kv/txn", question, limit, [](const json& answer) {
    const std::int64_t revision = store_revision(answer);
    return succeeded(answer) ? std::optional(revision) : std::nullopt;
  });
}

Result<EtcdAnswers> EtcdNode::transact(const std::vector<EtcdStep>& steps, std::string_view along,
                                       bool serializable, nanoseconds limit,
                                       std::string_view receipt) {
  json requests = json::array();
  bool deletes = false;
  for (const EtcdStep& step : steps) {
    json name = {{"key", to_base64(step.key)}};
    if (step.reads) {
      if (serializable) name["serializable"] = true;
      requests.push_back({{"request_range", std::move(name)}});
    } else if (step.value) {
      requests.push_back(put_of(step.key, *step.value));
    } else {
      requests.push_back({{"request_delete_range", std::move(name)}});
      deletes = true;
    }
  }
  if (deletes) requests.push_back(put_of(along, {}));
  json question = {{"compare", json::array()}, {"success", std::move(requests)}};
  if (!receipt.empty()) add_receipt(question, receipt, {});
  bool was_repeated = false;
  Result<EtcdAnswers> done = ask(origin_, "/v3/kv/txn", question, limit, [&](const json& answer) {
    EtcdAnswers answers{store_revision(answer), {}};
    was_repeated = !receipt.empty() && !succeeded(answer);
    if (was_repeated) {
      const std::optional<std::int64_t> revision = applied_at(answer);
      if (!revision) throw NoneOfEtcds{};
      return EtcdAnswers{*revision, std::vector<std::optional<EtcdValue>>(steps.size())};
    }
    const json* responses = find(answer, "responses");
    const std::size_t count = question["success"].size();
    if (!succeeded(answer) || responses == nullptr || !responses->is_array() ||
        responses->size() != count) {
      throw NoneOfEtcds{};
    }
    for (std::size_t i = 0; i < steps.size(); ++i) {
      answers.found.push_back(steps[i].reads ? value_in((*responses)[i]) : std::nullopt);
    }
    return answers;
  });
  const auto reads = [](const EtcdStep& step) { return step.reads; };
  if (was_repeated && std::any_of(steps.begin(), steps.end(), reads)) {
    return Error(ErrorCode::kConnectionLost,
                 "the transaction was sent twice on its way, and what it read is lost");
  }
  return done;
}

Result<std::vector<EtcdValue>> EtcdNode::range(const EtcdRange& range, nanoseconds limit) {
  json question = {{"key", to_base64(range.prefix)},
                   {"sort_target", "CREATE"},
                   {"sort_order", range.newest_first ? "DESCEND" : "ASCEND"}};
  if (!range.whole_key) question["range_end"] = to_base64(end_of(range.prefix));
  if (range.serializable) question["serializable"] = true;
  if (range.created_since > 0) {
    question["min_create_revision"] = std::to_string(range.created_since);
  }
  if (range.limit > 0) question["limit"] = std::to_string(range.limit);
  return ask(origin_, "/v3/kv/range", question, limit, &values_of);
}

Result<std::optional<std::vector<EtcdValue>>> EtcdNode::watch(std::string_view prefix,
                                                              std::int64_t since,
                                                              nanoseconds limit) {
  const json question = parse_json_or_throw(etcd_watch_request(prefix, true, since));
  return ask(origin_, "/v3/watch", question, limit, &events_of, true);
}

Result<void> EtcdNode::compact(nanoseconds limit) {
  const Result<std::int64_t> now =
      ask(origin_, "/v3/kv/range", {{"key", to_base64("/")}}, limit / 2, &store_revision);
  if (now.has_error()) return now.error();
  const Result<std::int64_t> done =
      ask(origin_, "/v3/kv/compaction", {{"revision", std::to_string(*now)}, {"physical", true}},
          limit / 2, &store_revision);
  if (done.has_error()) return done.error();
  return {};
}

Result<std::int64_t> EtcdNode::remove(std::string_view prefix, nanoseconds limit) {
  const json question = {{"key", to_base64(prefix)}, {"range_end", to_base64(end_of(prefix))}};
  return ask(origin_, "/v3/kv/deleterange", question, limit, &store_revision);
}

Result<bool> EtcdNode::leads(nanoseconds limit) {
  return ask(origin_, "/v3/maintenance/status", json::object(), limit, [](const json& answer) {
    const json* header = find(answer, "header");
    if (header == nullptr) throw NoneOfEtcds{};
    // Member ids go beyond what int64 holds; as text they compare as well.
    const json* self = find(*header, "member_id");
    const json* leader = find(answer, "leader");
    if (self == nullptr) throw NoneOfEtcds{};
    return leader != nullptr && *self == *leader;
  });
}

Result<void> EtcdNode::hand_lead_to(EtcdNode& other, nanoseconds limit) {
  const Result<std::string> id =
      ask(other.origin_, "/v3/maintenance/status", json::object(), limit, [](const json& answer) {
        const json* header = find(answer, "header");
        const json* self = header == nullptr ? nullptr : find(*header, "member_id");
        if (self == nullptr || !self->is_string()) throw NoneOfEtcds{};
        return self->get<std::string>();
      });
  if (id.has_error()) return id.error();
  const Result<bool> done = ask(origin_, "/v3/maintenance/transfer-leadership", {{"targetID", *id}},
                                limit, [](const json&) { return true; });
  if (done.has_error()) return done.error();
  return {};
}

Result<std::vector<std::string>> EtcdNode::folders(std::string_view prefix, nanoseconds limit) {
  std::vector<std::string> found;
  std::string from(prefix);
  while (true) {
    const json question = {{"key", to_base64(from)},
                           {"range_end", to_base64(end_of(prefix))},
                           {"keys_only", true},
                           {"limit", "1"}};
    const Result<std::vector<EtcdValue>> next =
        ask(origin_, "/v3/kv/range", question, limit, &values_of);
    if (next.has_error()) return next.error();
    if (next->empty()) return found;
    const std::string& key = next->front().key;
    const std::size_t slash = key.find('/', prefix.size());
    if (slash == std::string::npos) {
      from = key + '\0';
      continue;
    }
    found.push_back(key.substr(0, slash + 1));
    from = end_of(found.back());
  }
}

Result<void> EtcdNode::healthy(nanoseconds limit) {
  const Result<HttpAnswer> answer = origin_.send({"GET", "/health", {}, {}}, limit);
  if (answer.has_error()) return answer.error();
  if (answer->status == 200 && answer->body.contains("\"true\"")) return {};
  std::string why = etcd_reason(*answer);
  // Before 3.5 it does not say why.
  if (why.empty()) why = alarms(limit);
  return Error(ErrorCode::kUnavailable, why.empty() ? "it has no leader" : why);
}

std::string EtcdNode::alarms(nanoseconds limit) {
  const json question = {{"action", "GET"}};
  const Result<std::string> raised =
      ask(origin_, "/v3/maintenance/alarm", question, limit, [](const json& answer) {
        std::string names;
        const json* all = find(answer, "alarms");
        if (all == nullptr || !all->is_array()) return names;
        for (const json& one : *all) {
          const json* alarm = find(one, "alarm");
          if (alarm == nullptr || !alarm->is_string()) throw NoneOfEtcds{};
          names += (names.empty() ? "ALARM " : ", ") + alarm->get<std::string>();
        }
        return names;
      });
  return raised.has_value() ? *raised : std::string();
}

}  // namespace causalcheck
