// Our own history file as reads and writes of keys: topics are keys, messages are values, and "txn"
// groups operations of one client to a transaction. A file with a header is read as a History and
// converted. OwnReader is for the files that History has no reader for: those of keys alone.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <unordered_map>

#include "checker/judge/keyed_view.h"
#include "checker/keys/client_sessions.h"
#include "harness/formats/foreign/forms.h"
#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::HistoryBuilder;
using keys::OpenTransaction;

constexpr std::string_view kDrain = "_drain";

std::string feed_problem() {
  return fmt::format("this is the history of a feed, and {}; check it without --format",
                     kFeedHasNoKeys);
}

std::string failed_read_problem(std::string_view topic) {
  return fmt::format("a final read of {} failed, so lost writes there cannot be detected",
                     shown(topic));
}

class OwnReader {
 public:
  OwnReader(std::string_view text, Recording& recording) : reader_(text), recording_(recording) {}

  Attempt<void> read() {
    while (reader_.next()) {
      if (!read_line(reader_.forms())) return at_line(reader_.line(), problem_);
    }
    if (reader_.has_problem()) return at_line(reader_.line(), reader_.problem());
    for (const auto& [name, open] : transactions_) open.end(recording_.builder);
    return {};
  }

 private:
  struct Client {
    Position last_start = 0;
    keys::ClientSessions sessions{};
  };

  bool fail(std::string problem) {
    if (problem_.empty()) problem_ = std::move(problem);
    return false;
  }

  bool read_line(const std::vector<Form>& forms) {
    if (member(forms, 0, "op") != nullptr) return read_operation(forms);
    if (member(forms, 0, "format") != nullptr) return read_header(forms);
    for (const std::string_view kind : {"fault", "leaves", "held", "released", "note"}) {
      if (member(forms, 0, kind) != nullptr) return true;
    }
    return fail(fmt::format("is of no known kind, found {}", shown(reader_.source())));
  }

  bool read_header(const std::vector<Form>& forms) {
    const Form* const version = member(forms, 0, "version");
    knows_conditions_ = version != nullptr && (version->text == "3" ||
                                               (version->text == "2" && says_what_is_kept(forms)));
    const Form* const backend = member(forms, 0, "backend");
    if (backend == nullptr) return true;
    const auto at = static_cast<std::size_t>(backend - forms.data());
    const Form* const reads = member(forms, at, "reads");
    if (reads != nullptr && reads->text == "feed") return fail(feed_problem());
    const Form* const retries = member(forms, at, "retries");
    if (retries != nullptr) {
      recording_.rules.retries = parse_retries(retries->text).value_or(Retries::kUndeclared);
    }
    return true;
  }

  /// The text of a member that must be there; empty, and a problem, when it is not.
  std::string_view needed(const std::vector<Form>& forms, std::string_view name) {
    const Form* const found = member(forms, 0, name);
    if (found != nullptr && found->is_atom() && !found->text.empty()) return found->text;
    fail(fmt::format("\"{}\" is missing or empty", name));
    return {};
  }

  bool read_operation(const std::vector<Form>& forms) {
    const std::string_view client = needed(forms, "client");
    const std::string_view op = needed(forms, "op");
    const std::string_view topic = needed(forms, "topic");
    const std::string_view outcome = needed(forms, "outcome");
    const auto start = whole_number(needed(forms, "start"));
    if (!problem_.empty()) return false;
    if ((op != "read" && op != "write") || !start) {
      return fail("\"op\" must be \"read\" or \"write\", and \"start\" a whole number");
    }
    if (outcome != "ok" && outcome != "fail" && outcome != "info") {
      return fail("\"outcome\" must be \"ok\", \"fail\" or \"info\"");
    }
    const Form* const message = member(forms, 0, "msg");
    const Form* const is_delete = member(forms, 0, "delete");
    const Form* const end_text = member(forms, 0, "end");
    const Form* const slot = member(forms, 0, "slot");
    // A read that shows a delete found nothing.
    const bool shows = message != nullptr && message->is_atom() &&
                       (is_delete == nullptr || is_delete->text != "true");
    HistoryBuilder& builder = recording_.builder;
    const keys::Value value = shows ? builder.text(message->text) : keys::kNoValue;
    const keys::KeyIndex key = builder.key(topic);
    const auto revision = slot == nullptr ? std::nullopt : whole_number(slot->text);
    const Slot version = revision ? static_cast<Slot>(*revision) : kNoSlot;
    if (client == kDrain) {
      if (outcome == "ok") recording_.final_reads.push_back({value, key, 0, version});
      if (outcome != "ok") recording_.incomplete = failed_read_problem(topic);
      return true;
    }
    Client& who = clients_[std::string(client)];
    if (*start < who.last_start) {
      return fail("the operations of a client must be in the order of their \"start\"");
    }
    who.last_start = *start;
    const auto end = end_text == nullptr ? std::nullopt : whole_number(end_text->text);
    OpenTransaction alone;
    OpenTransaction& open = transaction_of(forms, client, who, alone);
    who.sessions.add(open, *start, end ? *end : kNever,
                     outcome == "fail"           ? Outcome::kFail
                     : outcome == "info" || !end ? Outcome::kInfo
                                                 : Outcome::kOk);
    const Action action = op == "read" ? Action::kRead : shows ? Action::kWrite : Action::kDelete;
    keys::Details details{.revision = version, .line = static_cast<std::uint32_t>(reader_.line())};
    const Form* const condition = knows_conditions_ ? member(forms, 0, "if") : nullptr;
    if (condition != nullptr && op == "write") {
      details.expected = condition->is_atom() ? builder.text(condition->text) : keys::kNoValue;
    }
    builder.add(open.transaction, {value, key, action}, details);
    if (&open == &alone) open.end(builder);
    return true;
  }

  /// The transaction that "txn" names, of this client; `alone` when it names none.
  OpenTransaction& transaction_of(const std::vector<Form>& forms, std::string_view client,
                                  Client& who, OpenTransaction& alone) {
    const Form* const name = member(forms, 0, "txn");
    const bool has_name = name != nullptr && name->is_atom();
    OpenTransaction* open = &alone;
    if (has_name) {
      const auto [at, is_new] =
          transactions_.try_emplace(std::string(client) + '\n' + std::string(name->text));
      if (!is_new) return at->second;
      open = &at->second;
    }
    open->session = who.sessions.free_at(who.last_start);
    const std::string session = open->session == 0
                                    ? std::string(client)
                                    : fmt::format("{} ({})", client, open->session + 1);
    open->transaction = recording_.builder.begin(recording_.builder.session(session));
    return *open;
  }

  FormReader reader_;
  Recording& recording_;
  std::unordered_map<std::string, OpenTransaction> transactions_{};  // by client and name
  std::unordered_map<std::string, Client> clients_{};
  bool knows_conditions_ = false;  // only a file that says what is kept does
  std::string problem_{};
};

/// Converts `file`, which was read from `text`. False when `text` has transactions that are not in
/// `file`: its version has none, and it is one of keys alone.
Attempt<bool> convert_own(const HistoryFile& file, std::string_view text, Recording& recording) {
  const History& history = file.history;
  std::vector<std::uint32_t> lines;  // of each operation
  for (FormReader reader(text); reader.next();) {
    if (member(reader.forms(), 0, "op") == nullptr) continue;
    if (lines.size() == history.operations.size()) return false;
    const Form* const name = member(reader.forms(), 0, "txn");
    if (name != nullptr && name->is_atom() && history.operations[lines.size()].transaction == 0) {
      return false;
    }
    lines.push_back(static_cast<std::uint32_t>(reader.line()));
  }
  if (lines.size() != history.operations.size()) return false;
  std::optional<KeyedView> view = keyed_view(history, {.versions = true, .names = true});
  if (!view) return Refusal::because(feed_problem());
  for (std::uint32_t& line : view->keyed.lines) line = lines[line - 1];
  recording.converted = std::move(view->keyed);
  for (const Operation& o : history.operations) {
    if (is_failed_listing(o)) recording.incomplete = failed_read_problem(history.topics[o.topic]);
  }
  return true;
}

}  // namespace

bool says_what_is_kept(const std::vector<Form>& header) {
  const Form* const backend = member(header, 0, "backend");
  return backend != nullptr &&
         member(header, static_cast<std::size_t>(backend - header.data()), "keeps") != nullptr;
}

Attempt<void> read_own(std::string_view text, Recording& recording) {
  const Attempt<HistoryFile> file = parse_history(std::string(text));
  if (file && file->history.has_header) {
    const Attempt<bool> converted = convert_own(*file, text, recording);
    if (!converted) return converted.error();
    if (*converted) return {};
  }
  return OwnReader(text, recording).read();
}

}  // namespace causalcheck::foreign
