#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "checker/keys/judgement.h"
#include "checker/keys/keyed_history.h"
#include "checker/verdict.h"

namespace causalcheck::keys {

/// A level that is judged elsewhere, and by whom.
struct OtherLevel {
  std::string_view id{};
  std::string_view judge{};
};

/// How a history of keys came out.
struct KeyedReport {
  Verdict verdict = Verdict::kUnknown;
  std::string why{};        // for kUnknown
  GuaranteeSet deciding{};  // what the verdict is about
  Verdicts verdicts{};
  std::vector<OtherLevel> others{};  // listed as not applicable
  std::string hint{};                // an option that may change the answer, as a sentence
};

/// The verdict over `deciding`: breaks when one of them does; else unknown when one is, or when
/// `asked` names one that does not apply, or when none applies; else holds.
/// Findings get the steps that lead to them.
[[nodiscard]] KeyedReport keyed_report(const KeyedHistory& history, Verdicts verdicts,
                                       GuaranteeSet deciding, GuaranteeSet asked);

/// The report of a file that is no history of keys; `why` says what it is.
[[nodiscard]] KeyedReport not_applicable_report(std::string why);

/// One way in which something broke, and all guarantees that break by it.
struct FindingGroup {
  const Finding* finding = nullptr;  // of the report, which must outlive it
  std::vector<Guarantee> guarantees{};
  [[nodiscard]] std::vector<std::string> names() const;
};
/// What broke, each once: first what the verdict is about.
[[nodiscard]] std::vector<FindingGroup> finding_groups(const KeyedReport& report);

/// What follows the verdict in the first line: why it is unknown, what breaks, or which models hold
/// and which stronger ones break without deciding.
[[nodiscard]] std::string headline(const KeyedReport& report);

/// What there is to say beside the answer: why there is none, or that it does not count.
[[nodiscard]] std::string remark_on(const KeyedReport& report, Guarantee guarantee);

std::string_view to_string(Answer answer);
/// A word for the reason, as JSON has it: "older".
std::string_view to_string(Reason reason);
/// Why a step leads from one transaction to the next: "session", "reads-from", "replaced",
/// "write-write", "read-write" or "real-time".
std::string_view to_string(Link link);

/// Eight hex digits, equal for findings of one kind.
[[nodiscard]] std::string fingerprint(Guarantee guarantee, const Finding& finding);

/// The sentence, the cycle one step a line with the read that forces it, and the operations. Ends
/// with a newline.
[[nodiscard]] std::string explain(Guarantee guarantee, const Finding& finding,
                                  const KeyedHistory& history);

/// Everything the report says: verdict, each guarantee a line, and what broke.
[[nodiscard]] std::string explain(const KeyedReport& report, const KeyedHistory& history);

}  // namespace causalcheck::keys
