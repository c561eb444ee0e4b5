#include "harness/cli/options/backend_of.h"

#include <algorithm>
#include <string>
#include <vector>

#include "adapters/adapters.h"
#include "fixtures/bugs/planted_bug.h"
#include "fixtures/flake/flaky_log.h"
#include "harness/cli/interrupt.h"
#include "harness/run/interrupted.h"
#include "harness/store/backend_url.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

Result<std::unique_ptr<Backend>> flake_of(const std::string& name) {
  std::vector<std::string> known;
  for (const FlakeBackend& flake : flakes()) {
    if (name == flake.name) return flake.make();
    known.emplace_back(flake.name);
  }
  return Error(ErrorCode::kRejected, "there is no flake \"" + name + "\"; known are " +
                                         listed(known) + " (docs/results/flake.md)" +
                                         did_you_mean(name, known, '"'));
}

/// "; did you mean 'memory'?" of a name that nothing here has; else nothing.
std::string meant_by(const std::string& name) {
  std::vector<std::string> names{"flake", "planted"};
  for (const AdapterKind& kind : adapters()) names.emplace_back(kind.name);
  for (const LeftOut& left_out : left_out_adapters()) names.emplace_back(left_out.name);
  if (std::ranges::contains(names, name)) return {};
  return did_you_mean(name, names);
}

}  // namespace

Result<std::unique_ptr<Backend>> backend_of(const std::string& spec) {
  if (spec.starts_with("test:")) {
    return Error(ErrorCode::kRejected,
                 spec +
                     " is a test, which only its runner can start. To replay an artifact, run the "
                     "test with CAUSALCHECK_REPLAY=DIR; report.txt there begins with the command");
  }
  const Result<BackendUrl> url = parse_backend_url(spec);
  if (!url) return url.error();
  if (url->name != "planted" && url->name != "flake") {
    Result<std::unique_ptr<Backend>> made = make_backend(spec);
    if (made.has_error()) return Error(made.error().code, made.error().text + meant_by(url->name));
    return made;
  }
  if (const Result<void> ok = SettingsReader(*url).finish(); !ok) return ok.error();
  if (url->name == "flake") return flake_of(url->address);
  std::vector<std::string> known;
  for (const PlantedBug& bug : planted_bugs()) {
    if (url->address == bug.name) return bug.make();
    if (url->address == std::string(bug.name) + "/twin") return bug.make_twin();
    if (bug.make_rare != nullptr && url->address == std::string(bug.name) + "/rare") {
      return bug.make_rare();
    }
    known.emplace_back(bug.name);
  }
  return Error(ErrorCode::kRejected, "there is no planted bug \"" + url->address +
                                         "\"; known are " + listed(known) +
                                         ". Append /twin for the bug-free control, or " +
                                         "/rare for a bug that triggers at most once per run" +
                                         did_you_mean(url->address, known, '"'));
}

ExitCode exit_code_of(const Error& error) {
  if (process_is_interrupted) return exit_code_of_interrupt();
  return error.code == ErrorCode::kRejected ? ExitCode::kBadArguments : ExitCode::kBackend;
}

ExitCode exit_code_of(const RunFailure& failure) {
  switch (failure.kind) {
    case RunFailure::Kind::kBackend:
    case RunFailure::Kind::kMisuse:
      return failure.is_bad_argument ? ExitCode::kBadArguments : ExitCode::kBackend;
    case RunFailure::Kind::kOverdue:
      return ExitCode::kUnknown;
    case RunFailure::Kind::kInternal:
      break;
  }
  return ExitCode::kInternal;
}

}  // namespace causalcheck::cli
