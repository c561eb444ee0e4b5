#include "harness/store/table/user_code.h"

#include <fmt/format.h>

#include <atomic>
#include <filesystem>
#include <memory>
#include <mutex>
#include <sstream>
#include <system_error>
#include <utility>
#include <variant>

#include "harness/api_store.h"
#include "harness/run/schedule/stack_guard.h"
#include "harness/run/store_closing.h"
#include "harness/store/quiet_mutex.h"
#include "harness/store/table/call_stack.h"
#include "harness/store/table/store_error.h"
#include "harness/support/current_exception.h"

namespace causalcheck {
namespace {

struct SharedAssertions {
  QuietMutex mutex{};
  AssertionLog log{};
  std::unique_ptr<ApiReply> of_background{};
  std::atomic<bool> has_background{false};  // spares each call the lock
};

SharedAssertions& shared_assertions() {
  static SharedAssertions all;
  return all;
}

/// Collects the first assertion that fails on this thread.
class AssertionScope {
 public:
  AssertionScope() : outer_(std::exchange(innermost, this)) { prepare_thread_for_overflow(); }
  ~AssertionScope() {
    innermost = outer_;
    if (failed_) note_unreported(*failed_);
  }
  AssertionScope(const AssertionScope&) = delete;
  AssertionScope& operator=(const AssertionScope&) = delete;

  static void add(ApiReply failure) {
    SharedAssertions& all = shared_assertions();
    const std::lock_guard lock(all.mutex);
    if (!all.log.failed) all.log.failed = error_in_one_line(failure);
    std::unique_ptr<ApiReply>& first =
        innermost != nullptr ? innermost->failed_ : all.of_background;
    if (!first) first = std::make_unique<ApiReply>(std::move(failure));
    all.has_background = all.of_background != nullptr;
  }

  std::optional<ApiReply> take() {
    SharedAssertions& all = shared_assertions();
    if (!failed_ && all.has_background) {
      const std::lock_guard lock(all.mutex);
      all.has_background = false;
      failed_ = std::move(all.of_background);
    }
    if (!failed_) return std::nullopt;
    return std::move(*std::exchange(failed_, nullptr));
  }

 private:
  static inline thread_local AssertionScope* innermost = nullptr;
  AssertionScope* const outer_;
  std::unique_ptr<ApiReply> failed_{};
};

/// Known failures match on this text, so it names only these types.
std::string text_with_standard_type() {
  try {
    throw;
  } catch (const std::out_of_range& error) {
    return std::string("std::out_of_range: ") + error.what();
  } catch (const std::bad_optional_access& error) {
    return std::string("std::bad_optional_access: ") + error.what();
  } catch (const std::bad_variant_access& error) {
    return std::string("std::bad_variant_access: ") + error.what();
  } catch (...) {
    return text_of_current_exception();
  }
}

ApiReply reply_of_current_exception() {
  std::string text = text_with_standard_type();
  ErrorFacts facts = facts_of_exception(std::current_exception());
  facts.stack = std::exchange(stack_of_last_throw(), {}).user_frames();
  return error_reply(std::move(text), std::move(facts));
}

}  // namespace

std::optional<ApiReply> run_user_code(const std::function<void()>& work) {
  AssertionScope scope;
  try {
    work();
  } catch (const ApiRejected& refusal) {
    return scope.take().value_or(ApiReply{ApiReply::Status::kRejected, refusal.what()});
  } catch (const ThrowSite&) {
    throw;
  } catch (...) {
    ApiReply thrown = reply_of_current_exception();
    return scope.take().value_or(std::move(thrown));
  }
  return scope.take();
}

std::optional<ApiReply> run_user_setup(const std::function<void()>& work) {
  AssertionScope scope;
  try {
    work();
  } catch (const ThrowSite&) {
    throw;
  }
  std::optional<ApiReply> failed = scope.take();
  SharedAssertions& all = shared_assertions();
  const std::lock_guard lock(all.mutex);
  if (all.log.skip && !failed) throw TestSkipped(*all.log.skip);
  return failed;
}

std::string describe_setup_exception() { return error_in_one_line(reply_of_current_exception()); }

void note_failed_assertion(const std::string& file, int line, const std::string& message) {
  std::string text;
  std::istringstream lines(message);
  for (std::string one; std::getline(lines >> std::ws, one);) {
    if (!text.empty()) text += text.ends_with(':') ? " " : "; ";
    text += one;
  }
  CallStack stack;
  stack.capture();
  ErrorFacts facts{.kind = ErrorFacts::Kind::kAssertion, .stack = stack.user_frames()};
  if (facts.stack.empty()) facts.stack.emplace_back("the test");
  std::error_code ignored;
  const std::string here = std::filesystem::current_path(ignored).string() + '/';
  std::string& top = facts.stack.front();
  top = fmt::format("{} ({}:{})", top.substr(0, top.find(" (")),
                    file.substr(file.starts_with(here) ? here.size() : 0), line);
  AssertionScope::add(error_reply(std::move(text), std::move(facts)));
}

void note_skip(const std::string& reason) {
  SharedAssertions& all = shared_assertions();
  const std::lock_guard lock(all.mutex);
  if (!all.log.skip) all.log.skip = reason;
}

void note_unreported(const ApiReply& failure) {
  if (!failure.facts || failure.facts->kind != ErrorFacts::Kind::kAssertion) return;
  SharedAssertions& all = shared_assertions();
  const std::lock_guard lock(all.mutex);
  if (!all.log.unreported) all.log.unreported = error_in_one_line(failure);
}

AssertionLog take_assertion_log() {
  if (const std::optional<ApiReply> left = AssertionScope().take()) note_unreported(*left);
  SharedAssertions& all = shared_assertions();
  const std::lock_guard lock(all.mutex);
  return std::exchange(all.log, {});
}

}  // namespace causalcheck
