#pragma once

#include <string>
#include <vector>

#include "checker/invocation.h"
#include "harness/support/secrets.h"

namespace causalcheck {

/// `offer` with *** for the secrets in its options. Runs choose those by their index.
[[nodiscard]] Datum with_scrubbed_options(const Datum& offer);

/// Keeps secrets out of the recorded calls of one store.
class CallSecrets {
 public:
  /// `offer` with *** for the secrets in its options and in the arguments of its operations.
  [[nodiscard]] Datum take_offer(const Datum& offer);
  /// `call` with the secrets that `take_offer` took out of its arguments.
  [[nodiscard]] Invocation revealed(Invocation call) const;
  /// False if `revealed` returns every call as it is.
  [[nodiscard]] bool may_reveal() const { return !operations_.names_and_values().empty(); }
  /// A password such as "null" may occur in drawn arguments by chance. Results then keep it, or
  /// they would differ from what was written.
  void note_arguments(const Invocation& call);
  /// `data` with *** for the secrets that this process knows.
  [[nodiscard]] Datum scrubbed(const Datum& data) const;
  /// The same for a reply. Its messages also lose whatever looks like a secret.
  void scrub_reply(ApiCall& call) const;

 private:
  std::vector<std::string> secrets_ = known_secrets();
  Datum operations_{};
  Datum scrubbed_operations_{};
};

}  // namespace causalcheck
