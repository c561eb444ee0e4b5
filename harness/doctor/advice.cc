#include "harness/doctor/advice.h"

#include <fmt/format.h>

#include "harness/object_store.h"
#include "harness/run/record/checked_session.h"
#include "harness/store/speaks_exec.h"

namespace causalcheck {
namespace {

// "read-your-writes" is Guarantee::kReadYourWrites.
std::string enumerator(Guarantee id) {
  std::string name = "causalcheck::Guarantee::k";
  bool capital = true;
  for (const char c : to_string(id)) {
    if (c != '-') name += capital ? static_cast<char>(c - 'a' + 'A') : c;
    capital = c == '-';
  }
  return name;
}

}  // namespace

Advice::Advice(const Backend& backend)
    : spoken_(dynamic_cast<const SpeaksExec*>(&backend) != nullptr    ? Spoken::kExec
              : dynamic_cast<const StoreBacked*>(&backend) != nullptr ? Spoken::kObjectStore
                                                                      : Spoken::kBackend) {}

std::string Advice::declare_lag(Time lag) const {
  const auto ms = ample(lag).count();
  switch (spoken_) {
    case Spoken::kExec:
      return fmt::format("\"lag_ms\": {} to the response to hello", ms);
    case Spoken::kObjectStore:
      return fmt::format(
          "to the store: causalcheck::Time lag_max() const override {{ return "
          "std::chrono::milliseconds({}); }}",
          ms);
    case Spoken::kBackend:
      break;
  }
  return fmt::format("to declare(): declared.lag_max = std::chrono::milliseconds({});", ms);
}

std::string Advice::declare_claims(const GuaranteeSet& claims) const {
  const bool exec = speaks_exec();
  std::string list;
  for (const Guarantee id : all_guarantees()) {
    if (!claims.contains(id)) continue;
    if (!list.empty()) list += ", ";
    list += exec ? fmt::format("\"{}\"", to_string(id)) : enumerator(id);
  }
  return exec ? fmt::format("\"claims\": [{}] to the response to hello", list)
              : fmt::format("to declare(): declared.promises.claims = {{{}}};", list);
}

std::string Advice::declare(std::string_view answer, std::string_view code) const {
  if (spoken_ == Spoken::kObjectStore) return {};
  return speaks_exec() ? fmt::format("{} to the response to hello", answer)
                       : fmt::format("to declare(): {};", code);
}

std::string Advice::declare_latest() const {
  return declare(R"("keeps": "latest")", "declared.promises.keeps = causalcheck::Keeps::kLatest");
}

std::string Advice::declare_restarts() const {
  return declare(R"("revisions": "until-deleted")",
                 "declared.promises.revisions = causalcheck::Revisions::kUntilDeleted");
}

std::string Advice::declare_deletes(Deletes deletes) const {
  return deletes == Deletes::kMarked
             ? declare(R"("deletes": "marked")", "declared.deletes = causalcheck::Deletes::kMarked")
             : declare(R"("deletes": "nothing")",
                       "declared.deletes = causalcheck::Deletes::kLeaveNothing");
}

std::string Advice::describe(const Error& error) const {
  if (!speaks_exec()) return causalcheck::describe(error);
  const bool fails = outcome_of(error.code) == Outcome::kFail;
  return fmt::format("{} ({})", fails ? "fail" : "info", error.text);
}

std::chrono::milliseconds ample(Time measured) {
  const Time least = 2 * measured;
  for (std::int64_t ten = 1;; ten *= 10) {
    for (const std::int64_t digit : {1, 2, 5}) {
      if (std::chrono::milliseconds(digit * ten) >= least) {
        return std::chrono::milliseconds(digit * ten);
      }
    }
  }
}

}  // namespace causalcheck
