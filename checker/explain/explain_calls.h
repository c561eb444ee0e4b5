#pragma once

#include <string>

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// `operation` by the method through which it was made: "list() at t3", "putExpiring(t0, A1, 2
/// ms)". Empty if that is a plain read or write, or is not recorded.
[[nodiscard]] std::string method_text(const Operation& operation, const History& history);

/// "A reopen() [5..6]", for a call that reads and writes nothing.
[[nodiscard]] std::string describe(const RecordedCall& call);
[[nodiscard]] bool has_operations(const RecordedCall& call);

/// Whether `read` returned a value that should have expired.
[[nodiscard]] bool has_outlived_expiry(const Operation& read, const History& history);

/// `sentence` is about `violation`, in terms of reads and writes. Adds what their methods mean.
[[nodiscard]] std::string with_methods(std::string sentence, const Violation& violation,
                                       const History& history);

/// The first call whose error no fault explains; null if there is none.
[[nodiscard]] const RecordedCall* first_unexplained_error(const History& history);
/// "B's get of k1 failed, and no fault explains it: ..."
[[nodiscard]] std::string error_sentence(const RecordedCall& call, const History& history);
/// Equal for errors whose texts differ only in numbers, paths and quoted data.
[[nodiscard]] std::string error_fingerprint(const RecordedCall& call);
/// The sentence and, if the run is short, its calls. Ends with a newline.
[[nodiscard]] std::string explain_error(const RecordedCall& call, const History& history);

}  // namespace causalcheck
