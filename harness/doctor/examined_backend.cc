#include "harness/doctor/examined_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <thread>
#include <utility>

#include "harness/doctor/key_words.h"
#include "harness/run/fresh_name.h"
#include "harness/run/late_listing.h"
#include "harness/run/record/checked_session.h"
#include "harness/store/backend_powers.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/view_reporter.h"

namespace causalcheck {
namespace {

constexpr int kReceiveTries = 20;

/// What a call answered that has to succeed.
template <class T>
void expect_done(const Result<T>& answer, const std::string& came) {
  if (answer.has_error()) throw CheckFailed{came, true};
}

}  // namespace

void expect(bool holds, const std::string& came) {
  if (!holds) throw CheckFailed{came};
}

std::string shown_payload(std::string_view payload) {
  Entry entry;
  entry.payload = std::string(payload);
  std::string text = describe(entry);
  text.resize(text.rfind(" at offset"));
  return fmt::format("{} ({} byte{})", text, payload.size(), payload.size() == 1 ? "" : "s");
}

// An adapter may paste these into SQL. A quote must then give a syntax error: one that ended the
// statement would cut off its WHERE clause, and overwrite every row.
std::vector<std::string> awkward_payloads() {
  std::vector<std::string> payloads = {"",
                                       "plain",
                                       std::string("a\0b\0", 4),
                                       std::string(1, '\0'),
                                       "two\r\nlines\n",
                                       "tab\t'\"`\\",
                                       "it's; -- no statement",
                                       "{\"json\":[1,2]}",
                                       "%00%2F../..",
                                       "\xFF\xFE\x80 not UTF-8",
                                       std::string(1 << 20, 'x')};
  // One character of every Unicode plane, as UTF-8.
  std::string planes;
  for (unsigned plane = 0; plane <= 16; ++plane) {
    const unsigned code = plane << 16U | 0xABCDU;
    const auto tail = [code](unsigned shift) {
      return static_cast<char>(0x80U | (code >> shift & 63U));
    };
    if (plane == 0) {
      planes += {static_cast<char>(0xE0U | code >> 12U), tail(6), tail(0)};
    } else {
      planes += {static_cast<char>(0xF0U | code >> 18U), tail(12), tail(6), tail(0)};
    }
  }
  payloads.push_back(planes);
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  payloads.push_back(bytes);
  return payloads;
}

ExaminedBackend::Client& ExaminedBackend::Client::open(const ResumeToken* resume) {
  session_.reset();
  Result<std::unique_ptr<Session>> opened = examined_.backend_->open(info_, runtime_, resume);
  expect_done(opened,
              fmt::format("opening a session for {} failed: {}", info_.label, opened.error().text));
  session_ = *std::move(opened);
  return *this;
}

Committed ExaminedBackend::Client::commit(std::string payload, std::string_view topic) {
  const Result<Ack> ack = session_->commit({topic, payload, false}, soon());
  expect_done(ack, fmt::format("{}'s write of {} failed: {}", label(), shown_payload(payload),
                               examined_.said(ack.error())));
  return {std::move(payload), ack->slot};
}

std::optional<Entry> ExaminedBackend::Client::read(std::string_view topic) {
  if (examined_.is_feed()) {
    // Virtual time costs nothing.
    return read_feed(topic, std::chrono::milliseconds(examined_.on_threads() ? 200 : 2000));
  }
  const auto answer = session_->poll(topic, soon());
  expect_done(answer, fmt::format("{}'s read failed: {}", label(), examined_.said(answer.error())));
  return *answer;
}

std::optional<Entry> ExaminedBackend::Client::read_feed(std::string_view topic, Time patience) {
  const std::vector<Delivered> all = receive(patience);
  if (all.empty()) return std::nullopt;
  if (all.size() > 1) {
    throw CheckFailed{fmt::format("{} received {} messages where one was new: {}, then {}", label(),
                                  all.size(), describe(all[0].entry), describe(all[1].entry))};
  }
  expect(all[0].topic == topic, fmt::format("{} received a message of topic '{}', not of '{}'",
                                            label(), all[0].topic, topic));
  return all[0].entry;
}

template <class IsRight>
std::optional<Entry> ExaminedBackend::Client::read_patiently(std::string_view topic,
                                                             IsRight is_right) {
  // A busy machine may take long, and where all goes well nothing is waited for.
  const Time patience = std::chrono::seconds(examined_.on_threads() ? 10 : 2);
  const Time until = runtime_.now() + patience + examined_.declared_.lag_max;
  std::optional<Entry> entry;
  while (true) {
    if (!examined_.is_feed()) {
      entry = read(topic);
    } else if (std::optional<Entry> next = read_feed(topic, until - runtime_.now())) {
      entry = std::move(next);
    }
    if (is_right(entry) || runtime_.now() >= until) return entry;
    runtime_.sleep_until(runtime_.now() + std::chrono::milliseconds(2));
  }
}

std::optional<Entry> ExaminedBackend::Client::read_until(std::string_view payload,
                                                         std::string_view topic) {
  return read_patiently(
      topic, [&](const std::optional<Entry>& entry) { return entry && entry->payload == payload; });
}

std::optional<Entry> ExaminedBackend::Client::read_gone(std::string_view payload,
                                                        std::string_view topic) {
  return read_patiently(topic, [&](const std::optional<Entry>& entry) {
    return !entry || entry->payload != payload;
  });
}

std::vector<Delivered> ExaminedBackend::Client::receive(Time patience) {
  auto answer = session_->receive(runtime_.now() + patience);
  // A busy server may not get round to saying that there is nothing.
  for (int tries = 1; tries < kReceiveTries && examined_.on_threads() && answer.has_error() &&
                      answer.error().code == ErrorCode::kDeadline;
       ++tries) {
    answer = session_->receive(runtime_.now() + patience);
  }
  expect_done(answer,
              fmt::format("{}'s receive failed: {}", label(), examined_.said(answer.error())));
  return *answer;
}

ResumeToken ExaminedBackend::Client::close() {
  Result<ResumeToken> token = session_->close();
  expect_done(token, fmt::format("closing {}'s session failed: {}", label(),
                                 examined_.said(token.error())));
  session_.reset();
  return *std::move(token);
}

ExaminedBackend::ExaminedBackend(const MakeBackend& make, const SettingsOverride& settings)
    : make_(make) {
  inner_ = this->make();
  backend_ = std::make_unique<CheckedBackend>(*inner_);
  advice_.emplace(*inner_);
  declared_ = backend_->declare();
  // What histories need not say counts here all the same: that there are no deletes.
  declared_.deletes = settings.deletes.value_or(deletes_of(declared_));
  declared_.promises = apply(settings, promises_of(declared_));
  begin_clock();
}

ExaminedBackend::~ExaminedBackend() = default;

std::unique_ptr<Backend> ExaminedBackend::make() const {
  Result<std::unique_ptr<Backend>> made = make_();
  expect(made.has_value(), "the backend could not be made: " + made.error().text);
  return *std::move(made);
}

void ExaminedBackend::replace() {
  expect_no_misuse();
  backend_.reset();
  inner_.reset();
  inner_ = make();
  backend_ = std::make_unique<CheckedBackend>(*inner_);
}

std::optional<std::string> ExaminedBackend::went_down() const {
  const auto* reporter = powers_of(*inner_).reports_crashes;
  return reporter == nullptr ? std::nullopt : reporter->went_down();
}

std::string ExaminedBackend::worded(std::string text) const {
  return keeps_only_latest(declared_.promises) ? in_words_of_keys(text) : std::move(text);
}

std::string ExaminedBackend::named(std::string_view topic) const {
  return fmt::format("{} '{}'", worded("topic"), topic);
}

void ExaminedBackend::skip_if_group() const {
  if (dynamic_cast<const ViewReporter*>(inner_.get()) == nullptr) return;
  throw CheckSkipped{"a group member need only receive the messages of its own views"};
}

std::unique_ptr<Backend> ExaminedBackend::release() {
  backend_.reset();
  return std::move(inner_);
}

void ExaminedBackend::reset(const std::string& run, std::vector<std::string> topics) {
  run_ = fresh_name(run);
  const Result<void> done = backend_->reset({run_, std::move(topics)});
  expect_done(done, fmt::format("the reset for run '{}' failed: {}", run, said(done.error())));
  begin_clock();
}

void ExaminedBackend::begin_clock() {
  steady_.emplace();
  scheduler_.begin(choices_, strategy_);
  scheduler_.limit_steps(kStepsMax);
}

void ExaminedBackend::together(std::uint32_t count, std::uint64_t seed,
                               const std::function<void(std::uint32_t, Client&)>& body) {
  if (on_threads()) {
    std::vector<std::exception_ptr> thrown(count);
    std::vector<std::thread> threads;
    for (std::uint32_t i = 0; i < count; ++i) {
      threads.emplace_back([&, i] {
        try {
          Client one(*this, {i, client_label(i), 1}, *steady_);
          body(i, one);
        } catch (...) {
          thrown[i] = std::current_exception();
        }
      });
    }
    for (std::thread& thread : threads) thread.join();
    for (const std::exception_ptr& one : thrown) {
      if (one) std::rethrow_exception(one);
    }
    return;
  }
  choices_ = Choices(seed);
  for (std::uint32_t i = 0; i < count; ++i) {
    scheduler_.spawn(i, "client", [this, i, &body] {
      Client one(*this, {i, client_label(i), 1}, scheduler_.runtime_of(i, Time::zero()));
      body(i, one);
    });
  }
  scheduler_.run();
}

void ExaminedBackend::alone(const std::function<void(Runtime&)>& body) {
  together(1, 0, [&](std::uint32_t, Client& only) { body(only.runtime()); });
}

Result<std::vector<Entry>> ExaminedBackend::best_listing(Runtime& runtime, std::string_view topic,
                                                         const AwaitedWrites& writes) {
  std::vector<Entry> best;
  for (const std::string& node : backend_->nodes()) {
    Result<std::vector<Entry>> listed = backend_->drain(topic, node, runtime);
    if (listed.has_error()) return listed;
    if (std::pair(writes.are_in(*listed), listed->size()) >
        std::pair(writes.are_in(best), best.size())) {
      best = *std::move(listed);
    }
  }
  return best;
}

std::vector<Entry> ExaminedBackend::drain(Runtime& runtime, std::string_view topic,
                                          const std::vector<std::string>& awaited) {
  AwaitedWrites writes(declared_);
  for (const std::string& payload : awaited) writes.add(payload, 0, 0);
  const Time until = runtime.now() + declared_.lag_max + kLate;
  std::vector<Entry> entries;
  for (const std::string& node : backend_->nodes()) {
    auto answer = list_until(
        runtime, until,
        [&] {
          return declared_.promises.partial_replicas ? best_listing(runtime, topic, writes)
                                                     : backend_->drain(topic, node, runtime);
        },
        [&](const std::vector<Entry>& listed) { return writes.are_in(listed); });
    expect_done(answer, fmt::format("the final read of {} at node '{}' failed: {}", named(topic),
                                    node, said(answer.error())));
    entries = *std::move(answer);
  }
  return entries;
}

void ExaminedBackend::expect_drained(Runtime& runtime, std::vector<Committed> commits,
                                     std::string_view topic) {
  std::vector<std::string> awaited;
  for (const Committed& commit : commits) awaited.push_back(commit.payload);
  const std::vector<Entry> entries = drain(runtime, topic, awaited);
  if (!has_slots() && !is_feed()) {
    // It shows what survived, which the checker judges.
    expect(
        commits.empty() || !entries.empty(),
        fmt::format("the final read of {} is empty after {} writes", named(topic), commits.size()));
    return;
  }
  std::vector<Committed> drained;
  for (const Entry& entry : entries) {
    expect(!entry.unreadable, "the final read has an unreadable entry: " + describe(entry));
    drained.push_back({entry.payload, entry.slot});
  }
  const auto before = [](const Committed& a, const Committed& b) {
    return a.slot != b.slot ? a.slot < b.slot : a.payload < b.payload;
  };
  std::sort(commits.begin(), commits.end(), before);
  if (keeps_latest()) {
    if (commits.size() > 1) commits.erase(commits.begin(), commits.end() - 1);
    if (drained.size() > 1) drained.erase(drained.begin(), drained.end() - 1);
  }
  if (commits.size() > 1 && drained.size() == 1 && drained[0] == commits.back()) {
    throw CheckFailed{fmt::format("the final read of {} shows only the newest of {} messages",
                                  named(topic), commits.size()),
                      false, advice_->declare_latest()};
  }
  // Without slots there is no order to hold it to.
  if (!has_slots()) std::sort(drained.begin(), drained.end(), before);
  const auto text = [](const Committed& one) {
    return shown_payload(one.payload) + (one.slot ? fmt::format(" at offset {}", *one.slot) : "");
  };
  for (std::size_t i = 0; i < std::min(commits.size(), drained.size()); ++i) {
    expect(drained[i] == commits[i],
           fmt::format("the final read of {} shows {} where {} was acknowledged", named(topic),
                       text(drained[i]), text(commits[i])));
  }
  if (drained.size() == commits.size()) return;
  const bool is_missing = drained.size() < commits.size();
  throw CheckFailed{
      fmt::format("the final read of {} shows {} messages, {} were acknowledged; the first "
                  "one {} is {}",
                  named(topic), drained.size(), commits.size(), is_missing ? "missing" : "too many",
                  text(is_missing ? commits[drained.size()] : drained[commits.size()]))};
}

void ExaminedBackend::expect_no_misuse() const {
  if (backend_ == nullptr || backend_->misuse().empty()) return;
  throw CheckFailed{
      fmt::format("it broke the rules of {}: {}",
                  advice_->speaks_exec() ? "docs/spec/exec-protocol.md" : "harness/backend.h",
                  backend_->misuse().front().text)};
}

}  // namespace causalcheck
