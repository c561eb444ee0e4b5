#include "adapters/hosts/exec/exec_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/hosts/exec/call_frames.h"
#include "adapters/hosts/exec/network_frames.h"
#include "adapters/hosts/exec/request_writer.h"
#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/report/annotation.h"
#include "harness/store/call_breakpoint.h"
#include "harness/store/output_marks.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/point_channel.h"
#include "harness/store/table/store_error.h"
#include "harness/store/waited_days.h"
#include "harness/support/files/files.h"
#include "harness/support/secrets.h"
#include "harness/workload/table/network/network_offer.h"
#include "harness/workload/table/offer.h"
#include "harness/workload/table/revisions.h"
#include "harness/workload/table/store_guard.h"

namespace causalcheck {
namespace {

// An adapter ends a stretch after a second or a call's timeout, whichever is less, once its open
// calls have returned or timed out.
constexpr Time kStretchGrace = std::chrono::seconds(3);
constexpr Time kExpectedHang = std::chrono::milliseconds(200);
constexpr Time kLocatedHangLeast = std::chrono::seconds(2);

constexpr std::uint64_t kSessionBetweenRuns = 2'000'000'000;

[[noreturn]] void refuse_response(std::string_view what) {
  throw AdapterMisuse(fmt::format(
      "the adapter's response to calls needs {}; see docs/spec/exec-protocol.md", what));
}

void take_order(const Datum& order, std::span<ApiCall> calls) {
  const bool is_burst = calls.front().is_in_burst;
  if (is_burst && order.items().empty()) refuse_response("the \"order\" of a burst");
  for (std::size_t i = 0; i < calls.size(); ++i) {
    calls[i].start = order.is_null() ? 2 * i + 1 : 0;
    calls[i].end = order.is_null() ? 2 * i + 2 : 0;
  }
  Position position = 0;
  std::size_t started = 0;
  for (const Datum& event : order.items()) {
    const double number = std::abs(event.number());
    const bool starts = event.number() > 0;
    ApiCall* const call = number >= 1 && number <= static_cast<double>(calls.size())
                              ? &calls[static_cast<std::size_t>(number) - 1]
                              : nullptr;
    if (call == nullptr || starts != (call->start == 0) ||
        (starts && !is_burst && call != &calls[started++])) {
      refuse_response("an \"order\" that starts the calls one by one, and ends them later");
    }
    (starts ? call->start : call->end) = ++position;
  }
  if (!order.is_null() && !is_burst && started != calls.size())
    refuse_response("every call in its \"order\"");
  for (ApiCall& call : calls) {
    if (call.start == 0) call.reply = {ApiReply::Status::kSkipped};
  }
}

void take_problems(const Datum& problems, std::span<ApiCall> calls) {
  for (const Datum& problem : problems.items()) {
    const double place = problem.at(0).is_number() ? problem.at(0).number() : -1;
    if (std::ranges::count(kApiStatusNames, problem.at(1).text()) == 0 || place < 0 ||
        place >= static_cast<double>(calls.size())) {
      refuse_response("[index, status, text] for each of its \"problems\"");
    }
    ApiReply& reply = calls[static_cast<std::size_t>(place)].reply;
    ApiReply told = reply_of_problem(problem, 1);
    told.called_ms = reply.called_ms;
    told.returned_ms = reply.returned_ms;
    reply = std::move(told);
  }
}

/// Names the options that differ from their defaults.
Error with_options(Error error, const TableOffer& offer,
                   const std::map<std::string, std::uint32_t>& options) {
  if (options.empty()) return error;
  // The frames of an error follow its first line.
  error.text.insert(
      error.facts ? std::min(error.text.find('\n'), error.text.size()) : error.text.size(),
      "; with the options " + brief_text(chosen_options(offer, options)));
  return error;
}

/// Makes `calls` in a session of their own, for a program that takes no stretches.
Result<std::size_t> send_in_session(ExecChannel& channel, Time wait, std::span<ApiCall> calls,
                                    const SendCalls& send) {
  const Result<ExecFrame> opened = channel.ask(kSessionBetweenRuns, wait, [](const ExecCall& id) {
    return open_line(id, {0, "A"}, nullptr);
  });
  if (opened.has_error()) return opened.error();
  std::size_t count = 0;
  while (count < calls.size()) {
    if (auto made = send(calls.subspan(count, 1)); made.has_error()) return made;
    if (calls[count++].reply.status == ApiReply::Status::kFailed) break;
  }
  const Result<ExecFrame> closed = channel.ask(
      kSessionBetweenRuns, wait, [](const ExecCall& id) { return plain_line(id, "close"); });
  return closed.has_error() ? Result<std::size_t>(closed.error()) : count;
}

}  // namespace

ExecApi::ExecApi(ExecChannel& channel, Datum offer)
    : channel_(channel),
      offer_(with_scrubbed_options(offer)),
      guard_(offer.is_null() ? nullptr : std::make_shared<StoreGuard>(TableOffer(offer))),
      points_(std::make_shared<PointChannel>()),
      offer_of_options_(std::move(offer)) {}

const Datum& ExecApi::api_offer_of_run() const { return guard_ ? guard_->offer_of_run() : offer_; }
bool ExecApi::is_shared() const { return guard_ && guard_->is_shared(); }
bool ExecApi::keeps_data_elsewhere() const { return guard_ && guard_->keeps_data_elsewhere(); }
bool ExecApi::has_left_keys() const { return guard_ && guard_->has_keys() && !is_in_cluster_; }

bool ExecApi::needs_new_process() const {
  return has_failed_between_runs_ || (has_hung_ && !is_shared());
}

bool ExecApi::needs_new_store() const { return guard_ && guard_->needs_new_store(); }
bool ExecApi::needs_exclusive_runs() const { return guard_ && guard_->needs_exclusive_runs(); }

void ExecApi::finish_run() {
  if (!needs_exclusive_runs() || channel_.end() || needs_new_process()) return;
  Result<void> emptied;
  if (std::optional<RunInfo> run = std::exchange(cascade_, std::nullopt)) {
    // The library removes the keys of a cascade at the next reset.
    run->api_options.emplace();
    try {
      emptied = reset(*run, run->call_timeout);
    } catch (const AdapterMisuse&) {
      has_failed_between_runs_ = true;  // the next reset reports it, unless a new process helps
    }
  } else if (std::exchange(is_open_, false)) {
    emptied =
        guard_->empty_store([this](std::span<ApiCall> calls) { return send_between_runs(calls); });
  }
  if (!emptied) warn_once("the store could not be emptied after a run: " + emptied.error().text);
}

void ExecApi::declare_disposable() { veto_disposable({}); }

void ExecApi::veto_disposable(std::string why) {
  remove_keys();
  is_in_cluster_ = why.empty();
  if (guard_) guard_->declare_cluster(std::move(why));
}

Result<void> ExecApi::probe_folder(const RunInfo& run,
                                   const StoreGuard::OpenInNewFolder& reset_in_new_folder,
                                   const std::function<void()>& close) {
  if (!guard_ || !run.api_options) return {};
  return guard_->probe_folder(run, reset_in_new_folder, close, [this](std::span<ApiCall> calls) {
    return send_between_runs(calls);
  });
}

void ExecApi::warn_once(const std::string& text) {
  if (std::exchange(has_warned_, true)) return;
  print_to_stderr(fmt::format("causalcheck: {}: warning: {}\n", channel_.spec(),
                              visible(error_text(text).text())));
}

Result<void> ExecApi::reset(const RunInfo& run, std::chrono::nanoseconds wait) {
  call_timeout_ = full_call_timeout_ = run.call_timeout;
  repeats_lost_stretch_ = std::exchange(has_lost_stretch_, false);
  has_hung_ = has_failed_between_runs_ = is_open_ = false;
  cascade_.reset();
  journal_ = run.journal;
  if (!run.api_options && guard_) {
    cascade_ = run;
    guard_->note_cascade();
  }
  if (!run.api_options || !guard_) {
    const Result<ExecFrame> answer =
        channel_.ask(0, wait, [&](const ExecCall& call) { return reset_line(call, run); });
    return answer.has_error() ? Result<void>(answer.error()) : Result<void>();
  }
  const Result<void> opened = guard_->open_store(
      run, [&](const std::string& prefix) { return open_store(run, prefix, wait); },
      [this](std::span<ApiCall> calls) { return send_between_runs(calls); });
  if (opened.has_error()) return with_options(opened.error(), offer_of(this), *run.api_options);
  // A call has had its whole timeout already. This run only shows which one it was.
  if (repeats_lost_stretch_ && has_silent_stretch_) {
    call_timeout_ = std::min(std::max(kLocatedHangLeast, 3 * longest_stretch_), run.call_timeout);
  }
  if (expects_hang_) call_timeout_ = std::min(kExpectedHang, run.call_timeout);
  has_thrown_ = false;
  is_open_ = true;
  return {};
}

Result<Datum> ExecApi::open_store(const RunInfo& run, const std::string& prefix,
                                  std::chrono::nanoseconds wait) {
  if (before_open_) before_open_();
  const Result<ExecFrame> answer = channel_.ask(0, wait, [&](const ExecCall& call) {
    JsonWriter out = begin_reset(call, run);
    out.key("api").open('{');
    out.key("options").open('{');
    for (const auto& [name, choice] : *run.api_options) out.key(name).number(choice);
    out.close('}');
    out.key("prefix").text(prefix);
    if (output_is_marked) out.key("marks").truth(true);
    if (offer_["network"].is_object()) {
      out.key("seed").number(run.network_seed);
      out.key("trace").truth(run.traces_messages);
      if (run.burst_max > 0) out.key("burst").number(run.burst_max);
      if (!run.journal.empty()) out.key("journal").text(run.journal);
    }
    out.close('}');
    return finish_line(out);
  });
  if (answer.has_error()) return answer.error();
  if (!answer->text.empty()) warn_once(answer->text);
  if (answer->api == as_sent_) return offer_of_options_;
  // The response has only what the options change.
  Datum offer = offer_;
  for (const auto& [name, value] : answer->api.members()) offer = offer.with(name, value);
  offer = as_network_offer(offer);
  if (const Attempt<void> valid = validate_offer(offer); !valid) {
    throw AdapterMisuse(scrub_secrets(valid.error().text));
  }
  as_sent_ = answer->api;
  return offer_of_options_ = offer;
}

Result<std::size_t> ExecApi::send_between_runs(std::span<ApiCall> calls) {
  if (output_is_marked) channel_.mark_output(kMarkOfOther);
  call_timeout_ = full_call_timeout_;
  has_hung_ = false;
  const Time wait = call_timeout_ + std::min(call_timeout_, kStretchGrace);
  const auto send_one = [&](std::span<ApiCall> one) {
    return send(kSessionBetweenRuns, one, wait);
  };
  Result<std::size_t> made = offer_of(this).takes_stretches
                                 ? send(0, calls, wait)
                                 : send_in_session(channel_, wait, calls, send_one);
  if (made.has_value() && has_hung_) made = Error(ErrorCode::kDeadline, model::kNoReturn);
  has_failed_between_runs_ = made.has_error();
  return made;
}

void ExecApi::remove_keys() {
  if (!std::exchange(is_open_, false) || channel_.end() || needs_new_process()) return;
  const Result<void> removed = guard_->remove_keys([this](std::span<ApiCall> calls) {
    if (has_given_up_removal_) return Result<std::size_t>(Error(ErrorCode::kUnavailable, ""));
    return send_between_runs(calls);
  });
  if (removed.has_value()) return;
  warn_once("keys of the test may stay in the store, since a delete failed: " +
            removed.error().text);
  // A delete that hangs would cost a whole timeout after every run.
  has_given_up_removal_ |= removed.error().code == ErrorCode::kDeadline && !is_shared();
}

Result<std::size_t> ExecApi::send_guarded(std::uint64_t session, std::span<ApiCall> calls,
                                          Time wait) {
  if (output_is_marked) {
    calls = calls_of_one_mark(calls);
    for (const ApiCall& call : calls) channel_.mark_output(mark_of_call(call));
  }
  if (call_breakpoint.is_set()) calls = calls_of_one_mark(calls);
  const bool stops = call_breakpoint.is_hit_by(calls);
  return guard_->make_calls(
      calls, [&](std::span<ApiCall> sent) { return send(session, sent, wait, stops); });
}

Result<std::size_t> ExecApi::send(std::uint64_t session, std::span<ApiCall> calls, Time wait,
                                  bool stops) {
  const bool has_revisions = guard_->offer().has_revisions;
  const Result<ExecFrame> answer = channel_.ask(session, wait, [&](const ExecCall& id) {
    JsonWriter out = begin_request(id, "calls");
    if (stops) out.key("stop").truth(true);
    if (const Datum orders = points_->take_orders(armed_in_); !orders.is_null())
      out.key("points").datum(orders);
    out.key("call_timeout_ms")
        .number(std::chrono::ceil<std::chrono::milliseconds>(call_timeout_).count());
    // The request for one call stays readable, since the message of a hang quotes it.
    const bool packs = calls.size() > 1 && channel_.takes_packed_calls();
    std::string packed;
    const auto add = [&](const Invocation& call, ClientId client) {
      return packs ? pack_call(call, client, packed)
                   : write_api_call(out, call, client, has_revisions);
    };
    out.key("calls").open('[');
    for (const ApiCall& call : calls) {
      const ApiVerb verb = call.invocation.verb;
      if (verb == ApiVerb::kGetAt || verb == ApiVerb::kReopen) {
        add(as_program_takes(call).invocation, call.client);
      } else {
        add(call.invocation, call.client);
      }
    }
    out.close(']');
    if (calls.front().is_in_burst) {
      out.key("burst").truth(true);
    } else if (const Datum order = order_of(calls); !order.is_null()) {
      out.key("order").raw(order.json());
    }
    if (!packs) return finish_line(out);
    out.close('}');
    return out.take() + kPackedMark + std::move(packed) + '\n';
  });
  if (answer.has_error()) {
    if (answer.error().code != ErrorCode::kUnavailable)
      points_->note_lost_response(answer.error().code == ErrorCode::kDeadline);
    return answer.error();
  }
  points_->add_reports(answer->api["points"]);
  const std::vector<Datum>& results = answer->api["results"].items();
  if (results.empty() || results.size() > calls.size()) {
    refuse_response("\"results\" for one or more of them");
  }
  if (calls.front().is_in_burst && results.size() != calls.size()) {
    refuse_response("\"results\" for all calls of a burst");
  }
  calls = calls.first(results.size());
  const Datum& times = answer->api["times"];
  for (std::size_t i = 0; i < calls.size(); ++i) {
    calls[i].reply = {ApiReply::Status::kOk, results[i], times.at(2 * i).number(),
                      times.at(2 * i + 1).number()};
  }
  take_problems(answer->api["problems"], calls);
  for (const Datum& problem : answer->api["problems"].items()) {
    const ApiReply& reply = calls[static_cast<std::size_t>(problem.at(0).number())].reply;
    if (reply.status == ApiReply::Status::kThrew && !has_thrown_.exchange(true))
      thrown_at_ = error_text(problem.at(3).text()).text();
  }
  take_order(answer->api["order"], calls);
  for (ApiCall& call : calls) {
    if (has_revisions) take_revisions(call);
    if (call.end != 0 || call.start == 0) continue;
    call.reply.status = ApiReply::Status::kFailed;
    call.reply.result = model::kNoReturn;
    call.reply.fatal = FatalEnd::kHang;
    has_hung_ = true;
  }
  return calls.size();
}

ApiCall ExecApi::as_program_takes(ApiCall call) const {
  Invocation& made = call.invocation;
  made.way.clear();
  if (made.verb != ApiVerb::kGetAt) return call;
  const auto node = std::ranges::find(nodes_, made.arguments.at(1).text(), &mask_secrets);
  made.arguments = Datum::of_list(
      {node == nodes_.end() ? made.arguments.at(1) : Datum(*node), made.arguments.at(0)});
  return call;
}

bool ExecApi::replaces_process(const Invocation& call) const {
  return reopen_ && call.reopens_in_new_process();
}

Result<std::size_t> ExecApi::make_calls(std::span<ApiCall> calls) {
  if (route_) {
    calls = calls.first(1);
    if (calls.front().invocation.verb != ApiVerb::kGetAt) {
      const Result<ExecApi*> own = route_(calls.front().client);
      if (own.has_error()) return own.error();
      if (*own != this) return (*own)->make_calls(calls);
    }
  }
  const auto restart = std::ranges::find_if(
      calls, [this](const ApiCall& call) { return replaces_process(call.invocation); });
  if (restart == calls.begin()) {
    if (output_is_marked) channel_.mark_output(mark_of_call(*restart));
    if (const Result<void> reopened = reopen_(); !reopened) return reopened.error();
    *restart = {restart->invocation, {ApiReply::Status::kOk}, restart->client, 1, 2};
    return std::size_t{1};
  }
  calls = {calls.begin(), restart};
  const auto began = std::chrono::steady_clock::now();
  Result<std::size_t> made =
      send_guarded(0, calls, call_timeout_ + std::min(call_timeout_, kStretchGrace));
  const bool is_burst = calls.front().is_in_burst;
  has_lost_stretch_ = made.has_error() && !is_burst;
  if (made.has_value()) {
    longest_stretch_ = std::max<Time>(longest_stretch_, std::chrono::steady_clock::now() - began);
    return made;
  }
  channel_.end_if_silent();
  has_silent_stretch_ = channel_.hung();
  if (is_burst && channel_.hung()) return Error(ErrorCode::kDeadline, model::kNoReturn);
  return made;
}

Result<ApiReply> ExecApi::make_call(std::uint64_t session, ClientId client, const Invocation& call,
                                    Time wait) {
  if (replaces_process(call)) {
    if (output_is_marked) channel_.mark_output(mark_of_call({call, {}, client}));
    if (const Result<void> reopened = reopen_(); !reopened) return reopened.error();
    return ApiReply{ApiReply::Status::kOk};
  }
  if (const Time days = days_waited_by(call); pass_days_ && days > Time::zero()) {
    pass_days_(days);
    return ApiReply{ApiReply::Status::kOk};
  }
  ApiCall made{call, {}, client, 1, 2};
  const auto sent = send_guarded(session, {&made, 1}, std::min(wait, call_timeout_));
  if (sent.has_error() && sent.error().code == ErrorCode::kDeadline) {
    if (expects_hang_ || repeats_lost_stretch_) channel_.end_if_silent();
    return Error(ErrorCode::kDeadline, model::kNoReturn, FatalEnd::kHang);
  }
  if (sent.has_error()) {
    const bool was_open = sent.error().code == ErrorCode::kConnectionLost;
    return was_open && channel_.hung()
               ? Error(ErrorCode::kConnectionLost, model::kNoReturn, FatalEnd::kHang)
               : sent.error();
  }
  if (made.reply.status != ApiReply::Status::kFailed) return std::move(made.reply);
  Error error(ErrorCode::kConnectionLost, made.reply.result.text(), made.reply.fatal);
  error.facts = made.reply.facts;
  return error;
}

Result<void> ExecApi::run_network(const std::vector<NetworkStep>& steps, NetworkReport& report) {
  const Result<ExecFrame> answer = channel_.ask(0, call_timeout_, [&](const ExecCall& id) {
    JsonWriter out = begin_request(id, "network");
    if (call_breakpoint.is_hit_by(steps)) out.key("stop").truth(true);
    write_network_steps(out, steps, guard_->offer().has_revisions);
    return finish_line(out);
  });
  if (answer.has_error()) {
    channel_.end_if_silent();
    if (const Attempt<std::string> lines = read_file(journal_))
      report = read_network_journal(*lines);
    return answer.error();
  }
  if (std::error_code ignored; !journal_.empty())
    std::filesystem::resize_file(journal_, 0, ignored);
  points_->add_reports(answer->api["points"]);
  report = read_network_report(answer->api, steps);
  return {};
}

Result<Datum> ExecApi::step_model(double state, std::span<const ApiCall> calls,
                                  const Datum& choices) {
  const Result<ExecFrame> answer = channel_.ask(0, call_timeout_, [&](const ExecCall& id) {
    JsonWriter out = begin_request(id, "model");
    out.key("state").raw(Datum::of_number(state).json());
    out.key("choices").datum(choices);
    out.key("calls").open('[');
    for (const ApiCall& call : calls)
      write_api_call(out, guard_->as_sent(call.invocation), call.client);
    out.close(']');
    return finish_line(out);
  });
  if (answer.has_error()) return answer.error();
  return guard_->as_recorded(answer->api["steps"]);
}

}  // namespace causalcheck
