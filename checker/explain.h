#pragma once

#include <string>
#include <vector>

#include "checker/history.h"
#include "checker/timeline.h"
#include "checker/verdict.h"

namespace causalcheck {

/// "C2", or "A~2.1" for a client that came back.
std::string to_string(const Symbol& symbol, const History& history);

/// "P3 C2 < B1", the text that explanations and the live annotation share.
std::string to_string(const Clause& clause, const History& history);

/// How often a guarantee that holds or breaks was judged, and how often it broke: "1 of 3 times
/// judged".
std::string how_often(const Judgement& judgement);

/// What taught `clause`, in words: "A observed B1".
std::string because(const Clause& clause, const History& history);

/// " in place of B1", or nothing where `operation` has no condition.
std::string condition_of(const Operation& operation, const History& history);

/// What one operation asked for, and when: "A read chat [4..5]".
std::string call_of(const Operation& operation, const History& history);

/// What came back: "B1 at slot 0", "acknowledged", "no answer".
std::string answer_of(const Operation& operation, const History& history);

/// Both, in words: "A read chat: B1 at slot 0 [4..5]".
std::string describe(const Operation& operation, const History& history);

/// One sentence that names what happened: "A observed C2, which depends on B1, before B1".
std::string sentence(const Violation& violation, const History& history);

/// "contradiction", or "refuted by the recorded order only", or what the slots or the drain say.
std::string_view class_of(const Violation& violation);

/// The operations that show `violation`, by index: those that its sentence and its clauses name,
/// those that taught the clauses, and where somebody came to know two messages one after another,
/// how the first one came. `timeline` is that of `history`.
std::vector<OperationIndex> evidence_of(const Violation& violation, const History& history,
                                        const Timeline& timeline);

/// The faults in force at any of these, in words: "drop-answer of B [2..7] while B published B1
/// [1..8]". Of a lost write also what struck the backend after it was acknowledged.
/// `evidence` is what evidence_of gives.
std::vector<std::string> faults_at_work(const Violation& violation,
                                        const std::vector<OperationIndex>& evidence,
                                        const History& history);

/// The sentence, the class, the chain one clause a line with the operation that taught it, the
/// operations involved, and the faults that were in force at any of these. Ends with a newline. A
/// function of its arguments alone.
std::string explain(const Violation& violation, const History& history);

/// The violations in `report`, the one that the others follow from first: one that a single answer
/// shows before one that takes an order of events, then by the earliest of their operations, then
/// the most specific guarantee.
std::vector<const Violation*> by_cause(const Report& report);

/// The violations in `report`: the first one by_cause is explained, the others have a line each.
/// Without any, the first error of a call that no fault explains.
std::string explain_violations(const Report& report, const History& history);

/// Everything `report` says of `history`: verdict, violations, and each guarantee a line.
std::string explain(const Report& report, const History& history);

}  // namespace causalcheck
