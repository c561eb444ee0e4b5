#include "adapters/sync/program_engine.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <utility>

#include "adapters/hosts/exec/adapter_line.h"
#include "adapters/hosts/exec/child.h"
#include "checker/documents/edits.h"
#include "checker/visible.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/files/files.h"
#include "harness/support/files/removal.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"
#include "harness/support/text/words.h"
#include "harness/sync/json_value.h"
#include "harness/sync/plan.h"
#include "node_host.h"

namespace causalcheck::documents {
namespace {

constexpr std::chrono::seconds kAnswerLimit{60};
constexpr std::chrono::seconds kEndLimit{2};
constexpr std::chrono::milliseconds kLookForStop{100};
constexpr std::size_t kMessagesMax = 100'000;
constexpr std::size_t kEditsMax = 64;

using AnswerReader = std::function<void(const JsonValue&)>;

/// The date that processes are told. It goes back only where the plan says so: the time that really
/// passes counts, too, and a run begins after the last one, which its processes may remember.
class Calendar {
 public:
  JsonObject request_at(const WallClock& clock) {
    const std::int64_t real_ms = (Child::Clock::now() - made_) / std::chrono::milliseconds(1);
    latest_ms_ = std::max(latest_ms_, run_ms_ + clock.ms);
    const std::int64_t now_ms = kFirstMs + run_ms_ + clock.ms + real_ms;
    return JsonObject().number("now_ms", static_cast<std::uint64_t>(now_ms));
  }
  void begin_run() { run_ms_ = latest_ms_; }
  /// Whether to start over, with new processes, before dates outgrow what engines can store.
  [[nodiscard]] bool is_used_up() const { return latest_ms_ > kSpanMs; }

 private:
  static constexpr std::int64_t kFirstMs = 1'893'456'000'000;  // 2030-01-01
  static constexpr std::int64_t kSpanMs = 1500 * kDayMs;

  Child::Clock::time_point made_ = Child::Clock::now();
  std::int64_t run_ms_ = 0;
  std::int64_t latest_ms_ = 0;
};

/// One process of the program, killed with this object.
struct Process {
  std::string role{};  // "replica A"
  std::unique_ptr<Child> child{};
  const std::atomic<bool>* stop = nullptr;

  /// After an error the process is gone.
  Attempt<void> ask(const std::string& what, JsonObject request, const AnswerReader& read = {}) {
    const auto deadline = Child::Clock::now() + kAnswerLimit;
    child->trim_words();
    const bool sent = child->write(request.text("do", what).str() + '\n', deadline);
    std::string line;
    for (auto got = sent ? Child::Got::kTooLate : Child::Got::kEnd; got != Child::Got::kLine;) {
      const auto now = Child::Clock::now();
      if (got == Child::Got::kEnd) return fail(what, "it " + child->end(now + kEndLimit));
      if (stop != nullptr && *stop) return fail(what, "interrupted");
      if (now > deadline) {
        return fail(what, "no answer in " + std::to_string(kAnswerLimit.count()) + " s");
      }
      got = child->read_line(line, now + kLookForStop);
    }
    if (line.size() > Child::kLineBytesMax) {
      return fail(what, std::string("its answer is invalid: ") + Child::kLineTooLong);
    }
    // Not in messages: a changed one could make a correct engine diverge.
    if (what == "read") line = without_lone_surrogates(line);
    std::optional<std::string> error;
    const Attempt<void> understood = read_json(line, [&](const JsonValue& answer) {
      if (answer["error"]) {
        error = answer["error"].text();
      } else if (read) {
        read(answer);
      }
    });
    if (!understood) {
      return fail(what, "it answered " + shown(line, 120) + ": " + understood.error().text);
    }
    if (error) return fail(what, *error);
    return {};
  }

  Refusal fail(const std::string& what, const std::string& why) {
    std::string text = what + " failed in " + role + ": " + why;
    const std::string words = child->last_words();
    if (!words.empty()) text += "\nIts last words:\n" + words;
    child.reset();
    return Refusal::because(visible(scrub_secrets(text), LineFeeds::kKept));
  }
};

/// What an engine counts offsets in a text in.
enum class TextUnit : std::uint8_t { kUtf16, kCodePoint, kUtf8 };

std::size_t length_in(TextUnit unit, const std::string& text) {
  if (unit == TextUnit::kUtf8) return text.size();
  std::size_t length = 0;
  for (const Entry& character : text_view(text)) {
    length += unit == TextUnit::kUtf16 && character.key.size() == 4 ? 2U : 1U;
  }
  return length;
}

/// How the writes to one document are written as requests.
struct WriteFormat {
  Shape shape = Shape::kList;
  TextUnit unit = TextUnit::kUtf16;

  [[nodiscard]] JsonObject add(JsonObject request, const Write& write) const {
    if (shape == Shape::kNested) request.json("path", path_json(write));
    if (write.act == Act::kIncrement) return request.json("by", std::to_string(write.by));
    request.text("key", write.entry.key);
    if (write.act == Act::kEdit) request.number("which", write.which);
    if (write.entry.container) {
      request.text("makes", name_of(*write.entry.container));
    } else if (write.act == Act::kPut) {
      request.text("value", write.entry.value);
    }
    const auto offset = [&](std::size_t index) {
      return write.container == Shape::kText ? length_in(unit, write.text_before) : index;
    };
    if (is_sequence(write.container) && write.act != Act::kInsert) {
      request.number("from", offset(write.from));
    }
    if (places(write.act)) request.number("at", offset(write.at));
    return request;
  }

  static std::string path_json(const Write& write) {
    JsonWriter json;
    json.open('[');
    for (const auto& part : write.path) {
      const std::string* const key = std::get_if<std::string>(&part);
      key != nullptr ? json.text(*key) : json.number(std::get<std::size_t>(part));
    }
    json.close(']');
    return json.take();
  }
};

class ProgramReplica final : public Replica {
 public:
  /// After a clean close the process goes to `idle`.
  ProgramReplica(Process process, Process& idle, WriteFormat format, std::set<Extra> extras,
                 Calendar& calendar, const WallClock& clock,
                 std::function<Attempt<void>()> set_server_clock)
      : process_(std::move(process)),
        idle_(idle),
        format_(format),
        extras_(std::move(extras)),
        calendar_(calendar),
        clock_(clock),
        set_server_clock_(std::move(set_server_clock)) {}

  Attempt<void> write(const Write& write) override {
    return process_.ask(name_of(write.act), format_.add(now(), write));
  }

  bool has(Extra extra) const override { return extras_.contains(extra); }

  Attempt<void> transact(const std::vector<Write>& writes) override {
    std::vector<std::string> edits;
    edits.reserve(writes.size());
    for (const Write& write : writes) edits.push_back(edit_json(write));
    return process_.ask("transact", now().json("edits", json_list(edits)));
  }

  Attempt<Messages> exported(Route route) override { return talk(name_of(route), now()); }

  Attempt<View> read() override {
    View view;
    by_events_.reset();
    published_.clear();
    const Attempt<void> asked = process_.ask("read", now(), [&](const JsonValue& answer) {
      view = answer["shows"].view(format_.shape);
      if (answer["by_events"]) by_events_ = answer["by_events"].view(format_.shape);
      if (!answer["published"]) return;
      for (const JsonValue& one : answer["published"].list(kPublishedMax))
        published_.push_back(one.view(format_.shape));
    });
    if (!asked) return asked.error();
    return view;
  }

  std::optional<View> by_events() const override { return by_events_; }
  std::vector<View> published() const override { return published_; }

  Attempt<void> flush() override { return process_.ask("flush", now()); }

  Attempt<void> close() override {
    Attempt<void> closed = process_.ask("close", now());
    idle_ = std::move(process_);
    return closed;
  }

  Attempt<void> sync(std::optional<std::uint32_t> partly) override {
    if (auto set = set_server_clock_(); !set) return set;
    JsonObject request = now();
    if (partly) request.number("partly", *partly);
    return process_.ask("sync", request);
  }

  Attempt<void> begin_sync() override {
    if (auto set = set_server_clock_(); !set) return set;
    return process_.ask("begin_sync", now());
  }

  Attempt<bool> write_in_sync(const Write& write, std::uint32_t ms) override {
    if (auto set = set_server_clock_(); !set) return set.error();
    return succeeds("write_in_sync", now().json("edit", edit_json(write)).number("after_ms", ms));
  }

  Attempt<bool> end_sync() override { return succeeds("end_sync", now()); }

  Attempt<Messages> connect(const std::string& peer, bool partly) override {
    return talk("connect", now().text("peer", peer).flag("partly", partly));
  }

  Attempt<Messages> receive(const Messages& messages) override {
    return talk("receive", now().texts("messages", messages));
  }

 private:
  JsonObject now() { return calendar_.request_at(clock_); }

  [[nodiscard]] std::string edit_json(const Write& write) const {
    return format_.add(JsonObject().text("do", name_of(write.act)), write).str();
  }

  Attempt<bool> succeeds(const std::string& what, const JsonObject& request) {
    bool has_failed = false;
    const Attempt<void> asked = process_.ask(
        what, request, [&](const JsonValue& answer) { has_failed = answer["failed"].flag(); });
    if (!asked) return asked.error();
    return !has_failed;
  }

  Attempt<Messages> talk(const std::string& what, const JsonObject& request) {
    Messages said;
    const Attempt<void> asked = process_.ask(what, request, [&](const JsonValue& answer) {
      for (const JsonValue& one : answer["messages"].list(kMessagesMax)) said.push_back(one.text());
    });
    if (!asked) return asked.error();
    return said;
  }

  Process process_;
  Process& idle_;
  WriteFormat format_;
  std::set<Extra> extras_;
  std::optional<View> by_events_{};
  std::vector<View> published_{};
  Calendar& calendar_;
  const WallClock& clock_;
  std::function<Attempt<void>()> set_server_clock_;
};

Abilities abilities_in(const JsonValue& hello) {
  hello.expect_only({"sync_protocol", "documents", "server", "stores", "moves", "claims",
                     "loses_messages", "syncs_partly", "refuses", "clock_bound_ms", "exchanges",
                     "nests", "text_unit", "overlaps", "deletes", "edits", "loads_later",
                     "reuses_process"});
  static_cast<void>(hello["sync_protocol"].number(1, 1));
  Abilities can{hello["documents"].words<Shape>(), hello["server"].flag(),
                !hello["stores"] || hello["stores"].flag(), hello["moves"].flag()};
  if (can.shapes.empty())
    hello["documents"].refuse("a list of some of " + listed(names_in(every<Shape>())));
  if (hello["nests"]) can.nests = hello["nests"].words<Shape>();
  if (can.nests.empty() || !std::ranges::all_of(can.nests, can_nest)) {
    hello["nests"].refuse("a list of some of list, map, text, counter");
  }
  can.loads_later = hello["loads_later"].flag();
  can.deletes = !hello["deletes"] || hello["deletes"].flag();
  if (hello["edits"]) {
    for (const JsonValue& name : hello["edits"].list(kEditsMax)) can.edits.push_back(name.text());
  }
  if (can.edits.empty() == can.shapes.contains(Shape::kCustom))
    hello["documents"].refuse("a list that has custom if there are edits, and only then");
  can.promises = {hello["claims"].words<Guarantee>(), hello["loses_messages"].flag()};
  if (const JsonValue ms = hello["clock_bound_ms"]) can.clock_bound_ms = ms.number(0, 365 * kDayMs);
  if (const JsonValue rounds = hello["exchanges"]) can.exchanges = rounds.number(2, 100);
  // Between peers that takes no further request.
  can.overlaps = hello["overlaps"] ? hello["overlaps"].flag() : !can.has_server;
  if (hello["syncs_partly"].flag() || !can.has_server) can.faults.insert(Fault::kPartialSync);
  if (can.stores) can.faults.insert(Fault::kCrash);
  if (can.stores && can.clock_bound_ms > 0) can.faults.insert(Fault::kClockBack);
  if (hello["refuses"].flag()) {
    can.faults.insert(Fault::kRefusal);
    if (!can.has_server) hello["refuses"].refuse("false without a server");
  }
  return can;
}

class ProgramEngine final : public Engine {
 public:
  ProgramEngine(std::string command, TemporaryFolder folder, const std::atomic<bool>* stop)
      : command_(std::move(command)), folder_(std::move(folder)), stop_(stop) {}

  /// Lets the server put away what it started.
  ~ProgramEngine() override {
    if (server_.child) server_.child->end(Child::Clock::now() + kEndLimit);
  }
  ProgramEngine(const ProgramEngine&) = delete;
  ProgramEngine& operator=(const ProgramEngine&) = delete;

  Attempt<void> introduce() {
    return start(idle_["A"], "the adapter", {}, [&](const JsonValue& hello) {
      can_ = abilities_in(hello);
      reuses_process_ = hello["reuses_process"].flag();
      if (const JsonValue unit = hello["text_unit"]) {
        text_unit_ = static_cast<TextUnit>(unit.index_in({"utf-16", "code-point", "utf-8"}));
      }
    });
  }

  const Abilities& abilities() const override { return can_; }

  Attempt<void> begin(Shape shape, const WallClock& server_clock) override {
    if (server_.child) {
      if (auto closed = server_.ask("close", {}); !closed) return closed;
    }
    static_cast<void>(remove_tree(run_folder()));  // what stays goes with `folder_`
    if (calendar_.is_used_up()) {
      calendar_ = {};
      server_ = {};
      idle_.clear();
    }
    calendar_.begin_run();
    ++runs_;
    clock_lags_.clear();
    shape_ = shape;
    server_clock_ = &server_clock;
    if (!can_.has_server) return {};
    if (auto started = start(server_, "the server", server_clock); !started) return started;
    const Attempt<JsonObject> request = opening("server", server_clock);
    if (!request) return request.error();
    return server_.ask("serve", *request,
                       [&](const JsonValue& answer) { address_ = answer["address"].text(); });
  }

  Attempt<std::unique_ptr<Replica>> open(const std::string& name, const WallClock& clock) override {
    // A process serves the next run, too. But an application that restarts keeps nothing in memory,
    // and a clock goes back only in a new process.
    Process process = std::exchange(idle_[name], {});
    const std::int64_t lag = server_clock_->ms - clock.ms;
    const auto [last_lag, is_first] = clock_lags_.try_emplace(name, lag);
    if (!is_first && (std::exchange(last_lag->second, lag) != lag || !reuses_process_))
      process = {};
    if (auto started = start(process, "replica " + name, clock); !started) return started.error();
    Attempt<JsonObject> request = opening(name, clock);
    if (!request) return request.error();
    request->text("replica", name);
    if (can_.has_server) request->text("server", address_);
    std::set<Extra> extras;
    const Attempt<void> opened = process.ask("open", *request, [&](const JsonValue& answer) {
      extras = answer["extras"].words<Extra>();
    });
    if (!opened) return opened.error();
    return std::make_unique<ProgramReplica>(
        std::move(process), idle_[name], WriteFormat{shape_, text_unit_}, std::move(extras),
        calendar_, clock,
        [this] { return server_.ask("tick", calendar_.request_at(*server_clock_)); });
  }

 private:
  std::string run_folder() const { return folder_.path() + '/' + std::to_string(runs_); }

  /// Makes sure that `process` runs.
  Attempt<void> start(Process& process, const std::string& role, const WallClock& clock,
                      const AnswerReader& read = {}) {
    process.role = role;
    if (process.child) return {};
    Result<std::unique_ptr<Child>> child = Child::start(command_);
    if (!child) return Refusal::because(child.error().text);
    process = {role, *std::move(child), stop_};
    return process.ask("hello", calendar_.request_at(clock).number("sync_protocol", 1), read);
  }

  Attempt<JsonObject> opening(const std::string& name, const WallClock& clock) {
    const std::string folder = run_folder() + '/' + name;
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    if (error) return Refusal::because(folder + " could not be made: " + error.message());
    return calendar_.request_at(clock).text("document", name_of(shape_)).text("folder", folder);
  }

  std::string command_;
  TemporaryFolder folder_;
  const std::atomic<bool>* stop_;
  Abilities can_{};
  TextUnit text_unit_ = TextUnit::kUtf16;
  bool reuses_process_ = false;
  Calendar calendar_{};
  Process server_{};
  std::map<std::string, Process> idle_{};
  std::uint64_t runs_ = 0;
  // Of this run:
  std::map<std::string, std::int64_t> clock_lags_{};  // of each replica, at its last open
  Shape shape_ = Shape::kList;
  const WallClock* server_clock_ = nullptr;
  std::string address_{};
};

bool names_a_module(std::string_view command) {
  const bool in_quotes = command.starts_with('"') || command.starts_with('\'');
  return command.substr(0, command.find(in_quotes ? command.front() : ' ', 1)).ends_with(".mjs");
}

}  // namespace

Attempt<std::unique_ptr<Engine>> program_engine(const std::string& command,
                                                const std::atomic<bool>* stop) {
  Result<TemporaryFolder> folder = TemporaryFolder::make("sync");
  if (!folder) return Refusal::because(folder.error().text);
  std::string whole = command;
  if (names_a_module(command)) {
    const std::string host = folder->path() + "/host.mjs";
    if (auto written = write_file_atomically(host, kNodeHost); !written) return written.error();
    whole = "node " + shell_word(host) + ' ' + command;
  }
  auto engine = std::make_unique<ProgramEngine>(whole, *std::move(folder), stop);
  if (const Attempt<void> introduced = engine->introduce(); !introduced) {
    std::string text = introduced.error().text;
    if (whole == command) {
      text +=
          "\nA program speaks the protocol of docs/reference/sync-engines.md. A JavaScript module "
          "is named alone, and ends in .mjs: sync:engine.mjs";
    }
    return Refusal::because(text);
  }
  return engine;
}

}  // namespace causalcheck::documents
