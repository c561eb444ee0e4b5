#include "harness/formats/foreign/export.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <numeric>
#include <utility>
#include <vector>

#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

constexpr std::uint64_t kNoVersion = 0;

/// Gives the messages of a history numbers from 1: the larger one for the larger slot, and the
/// largest for those whose slot nobody saw.
class Versions {
 public:
  explicit Versions(const History& history) : number_(history.messages.size(), 0) {
    std::vector<Slot> slot(history.messages.size(), std::numeric_limits<Slot>::max());
    for (const Operation& o : history.operations) {
      if (o.message == kNothing || o.slot == kNoSlot) continue;
      slot[o.message] = std::min(slot[o.message], o.slot);
    }
    std::vector<MessageId> order(history.messages.size());
    std::iota(order.begin(), order.end(), MessageId{0});
    std::stable_sort(order.begin(), order.end(),
                     [&](MessageId a, MessageId b) { return slot[a] < slot[b]; });
    for (std::size_t at = 0; at < order.size(); ++at) number_[order[at]] = at + 1;
  }

  [[nodiscard]] std::uint64_t operator[](MessageId message) const {
    return message == kNothing ? kNoVersion : number_[message];
  }

 private:
  std::vector<std::uint64_t> number_;
};

/// Which topics may have read as nothing because of a delete.
std::vector<bool> emptied_topics(const History& history) {
  std::vector<bool> emptied(history.topics.size(), false);
  if (!deletes_read_as_nothing(history.declared)) return emptied;
  for (const Operation& o : history.operations) {
    if (o.is_write() && o.is_delete && o.outcome != Outcome::kFail) emptied[o.topic] = true;
  }
  return emptied;
}

/// What clients did, as far as the formats can say it: to them nothing is the initial state and
/// never a delete, so that a read which may show either would accuse the store.
std::vector<const Operation*> told(const History& history) {
  const std::vector<bool> emptied = emptied_topics(history);
  std::vector<const Operation*> operations;
  for (const Operation& o : history.operations) {
    const bool is_ambiguous = !o.is_write() && o.message == kNothing && emptied[o.topic];
    if (!o.is_drain() && !is_ambiguous) operations.push_back(&o);
  }
  return operations;
}

using Sequence = std::vector<const Operation*>;

/// Adds `read` to what its client did, some of which had not ended when it was called: behind the
/// writes that it shows or that are older, and in front of the newer ones. Where those would then
/// seem to depend on something that their client learned only later, it is left out.
void add_read(Sequence& done, const Operation& read, const Versions& versions, bool has_slots) {
  const auto ended = std::find_if(done.rbegin(), done.rend(),
                                  [&](const Operation* o) { return o->end <= read.start; });
  const auto shows = [&read](const Operation* o) { return o->message == read.message; };
  const auto may_show = [](const Operation* o) {
    return o->is_write() && o->outcome != Outcome::kFail;
  };
  auto place = std::find_if(ended.base(), done.end(), shows);
  if (place != done.end()) {
    ++place;
  } else {
    place = std::find_if(ended.base(), done.end(), [&](const Operation* o) {
      return may_show(o) && (!has_slots || versions[o->message] > versions[read.message]);
    });
  }
  const bool was_known = read.message == kNothing || std::any_of(done.begin(), place, shows);
  const bool comes_last = std::none_of(place, done.end(), may_show);
  if (comes_last) place = done.end();
  if (comes_last || was_known) done.insert(place, &read);
}

/// What the clients did, each one's operations one after another, by client.
std::vector<Sequence> in_program_order(const History& history, const Versions& versions) {
  std::vector<const Operation*> events = told(history);
  const auto number = [](const Operation* o) { return o->is_write() ? o->start : o->end; };
  std::stable_sort(events.begin(), events.end(),
                   [&](const Operation* a, const Operation* b) { return number(a) < number(b); });
  std::vector<Sequence> clients(history.clients.size());
  for (const Operation* const o : events) {
    Sequence& done = clients[o->client];
    if (o->is_write() || o->outcome != Outcome::kOk || o->end == kNever) {
      done.push_back(o);
    } else {
      add_read(done, *o, versions, history.declared.slots != Slots::kNone);
    }
  }
  return clients;
}

std::vector<bool> messages_read(const History& history) {
  std::vector<bool> read(history.messages.size(), false);
  for (const Operation& o : history.operations) {
    const bool shows = !o.is_write() && o.outcome == Outcome::kOk && o.end != kNever;
    if (shows && !o.is_drain() && o.message != kNothing) read[o.message] = true;
  }
  return read;
}

/// One operation for formats that know only what happened and what did not.
struct Settled {
  const Operation* operation = nullptr;
  std::uint32_t session = 0;
  bool committed = true;
};

std::vector<Settled> settled(const History& history, const Versions& versions) {
  const std::vector<bool> read = messages_read(history);
  std::vector<Settled> result;
  std::vector<Settled> unknown;
  for (const Sequence& done : in_program_order(history, versions)) {
    for (const Operation* const o : done) {
      const bool open = o->end == kNever || o->outcome == Outcome::kInfo;
      if (!open && (o->outcome == Outcome::kOk || o->is_write())) {
        result.push_back({o, o->client, o->outcome == Outcome::kOk});
      } else if (o->is_write() && o->message != kNothing && read[o->message]) {
        const std::size_t session = history.clients.size() + unknown.size();
        unknown.push_back({o, static_cast<std::uint32_t>(session), true});
      }
    }
  }
  result.insert(result.end(), unknown.begin(), unknown.end());
  return result;
}

std::string to_plume(const std::vector<Settled>& operations, const Versions& versions) {
  std::string text;
  std::int64_t transaction = 0;
  for (const Settled& s : operations) {
    text +=
        fmt::format("{}({},{},{},{})\n", s.operation->is_write() ? 'w' : 'r', s.operation->topic,
                    versions[s.operation->message], s.session, s.committed ? transaction++ : -1);
  }
  return text;
}

std::string to_dbcop(const History& history, const std::vector<Settled>& operations,
                     const Versions& versions) {
  std::string text = fmt::format(
      "{{\"params\":{{\"id\":0,\"n_node\":{},\"n_variable\":{},\"n_transaction\":{},\"n_event\":1}}"
      ","
      "\"info\":\"causalcheck\",\"start\":\"1970-01-01T00:00:00Z\",\"end\":\"1970-01-01T00:00:"
      "00Z\","
      "\"data\":[",
      operations.empty() ? 0 : operations.back().session + 1, history.topics.size(),
      operations.size());
  for (std::size_t at = 0; at < operations.size(); ++at) {
    const Settled& s = operations[at];
    const bool begins = at == 0 || operations[at - 1].session != s.session;
    if (begins) text += at == 0 ? "\n[" : "],\n[";
    if (!begins) text += ',';
    const std::uint64_t version = versions[s.operation->message];
    text += fmt::format(
        "{{\"events\":[{{\"{}\":{{\"variable\":{},\"version\":{}}}}}],\"committed\":{}}}",
        s.operation->is_write() ? "Write" : "Read", s.operation->topic,
        version == kNoVersion ? "null" : std::to_string(version), s.committed);
  }
  return text + (operations.empty() ? "]}\n" : "]\n]}\n");
}

/// What an operation of a register did: a transaction of one or, where there are conditional
/// writes, a call of one register of many, which knows :cas.
class RegisterWords {
 public:
  RegisterWords(const History& history, const Versions& versions)
      : history_(history),
        versions_(versions),
        emptied_(emptied_topics(history)),
        has_conditions_(std::any_of(history.operations.begin(), history.operations.end(),
                                    [](const Operation& o) { return o.is_conditional(); })) {}

  [[nodiscard]] std::string step(const Operation& o, std::string_view type) const {
    const bool shows = o.message != kNothing && (o.is_write() || type == "ok");
    std::string topic;
    append_json_string(topic, history_.topics[o.topic]);
    const std::string value = shows ? std::to_string(versions_[o.message]) : "nil";
    if (!has_conditions_) {
      return fmt::format(":f :txn, :value [[:{} {} {}]]", o.is_write() ? 'w' : 'r', topic, value);
    }
    const bool asks_for_nothing = o.expected == kNothing;
    if (!o.is_conditional() || (asks_for_nothing && emptied_[o.topic])) {
      return fmt::format(":f :{}, :value [{} {}]", o.is_write() ? "write" : "read", topic, value);
    }
    return fmt::format(":f :cas, :value [{} [{} {}]]", topic,
                       asks_for_nothing ? "nil" : std::to_string(versions_[o.expected]), value);
  }

 private:
  const History& history_;
  const Versions& versions_;
  const std::vector<bool> emptied_;
  const bool has_conditions_;
};

/// What an operation of a feed did, as Jepsen's Kafka tests have it: topics are numbers, and each
/// message stands behind its offset.
std::string feed_step(const Operation& o, std::string_view type, const Versions& versions) {
  const std::string offset = o.slot == kNoSlot ? "nil" : std::to_string(o.slot);
  const std::string message = fmt::format("[{} {}]", offset, versions[o.message]);
  if (o.is_write()) {
    return fmt::format(":f :send, :value [[:send {} {}]]", o.topic,
                       type == "ok" ? message : std::to_string(versions[o.message]));
  }
  if (type != "ok") return ":f :poll, :value [[:poll]]";
  return fmt::format(":f :poll, :value [[:poll {{{}}}]]",
                     o.message == kNothing ? "" : fmt::format("{} [{}]", o.topic, message));
}

/// Calls and completions, in the order in which they happened. A process does one thing after
/// another, so what overlaps is given to a further process.
std::string to_jepsen(const History& history, const Versions& versions) {
  struct Step {
    Position at = 0;
    bool completes = false;
    std::size_t process = 0;
    const Operation* operation = nullptr;
  };
  std::vector<const Operation*> calls = told(history);
  std::stable_sort(calls.begin(), calls.end(),
                   [](const Operation* a, const Operation* b) { return a->start < b->start; });
  std::vector<Step> lines;
  std::vector<Position> busy_until(history.clients.size(), 0);
  for (const Operation* const o : calls) {
    std::size_t process = o->client;
    while (process < busy_until.size() && busy_until[process] > o->start) {
      process += history.clients.size();
    }
    if (process >= busy_until.size()) busy_until.resize(busy_until.size() + history.clients.size());
    // What never came back leaves its client free to go on.
    busy_until[process] = o->end == kNever ? o->start : o->end;
    lines.push_back({o->start, false, process, o});
    if (o->end != kNever) lines.push_back({o->end, true, process, o});
  }
  std::stable_sort(lines.begin(), lines.end(), [](const Step& a, const Step& b) {
    return std::pair(a.at, a.completes) < std::pair(b.at, b.completes);
  });
  const RegisterWords registers(history, versions);
  std::string text;
  for (std::size_t index = 0; index < lines.size(); ++index) {
    const Operation& o = *lines[index].operation;
    const std::string_view type = !lines[index].completes       ? "invoke"
                                  : o.outcome == Outcome::kOk   ? "ok"
                                  : o.outcome == Outcome::kFail ? "fail"
                                                                : "info";
    text += fmt::format("{{:index {}, :type :{}, :process {}, {}}}\n", index, type,
                        lines[index].process,
                        history.declared.reads == Reads::kFeed ? feed_step(o, type, versions)
                                                               : registers.step(o, type));
  }
  return text;
}

}  // namespace

Attempt<std::string> export_history(const History& history, Format format) {
  if (history.declared.reads == Reads::kFeed && format != Format::kJepsen) {
    return Refusal::because(
        fmt::format("this is the history of a feed, which delivers one message after another, and "
                    "{} checks reads that show the latest value; --format jepsen writes it as "
                    "Jepsen's Kafka tests do, and --format shiviz as a log",
                    to_string(format)));
  }
  const bool is_empty = std::all_of(history.operations.begin(), history.operations.end(),
                                    [](const Operation& o) { return o.is_drain(); });
  if (is_empty) return Refusal::because("no client did anything in this history");
  const Versions versions(history);
  switch (format) {
    case Format::kPlume:
      return to_plume(settled(history, versions), versions);
    case Format::kDbcop:
      return to_dbcop(history, settled(history, versions), versions);
    case Format::kJepsen:
      return to_jepsen(history, versions);
    default:
      return Refusal::because("histories are written for plume, dbcop and jepsen, not for " +
                              std::string(to_string(format)));
  }
}

}  // namespace causalcheck::foreign
