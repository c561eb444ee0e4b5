// Tells sync engines and their files from other subjects.

#include <CLI/App.hpp>
#include <algorithm>

#include "harness/cli/documents/commands.h"
#include "harness/cli/documents/engine_of.h"
#include "harness/cli/output.h"
#include "harness/cli/run_files.h"
#include "harness/support/text/words.h"
#include "harness/sync/files.h"

namespace causalcheck::cli {

bool is_sync_engine(const std::string& spec) {
  const std::string name = spec.substr(0, spec.find_first_of(":?"));
  return name == "sync" || (name == "planted" && is_planted_engine(spec));
}

bool has_document_file(const std::string& path) {
  return has_document_history(path) || documents::is_plan_file(path);
}

bool has_document_history(const std::string& path) {
  return documents::is_history_file(recorded_history(path));
}

std::function<ExitCode()> sync_action(const CLI::App& command,
                                      const std::vector<std::string>& flags,
                                      std::function<ExitCode()> run) {
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_positional() || option->count() == 0) continue;
    if (std::ranges::count(flags, option->get_name()) > 0) continue;
    return [why = option->get_name() + " does not apply to sync engines; for them " +
                  command.get_name() + " takes " + listed(flags)] { return refuse(why); };
  }
  return run;
}

std::function<ExitCode()> unless_sync(const CLI::App& command, const std::string& subject,
                                      std::function<ExitCode()> run) {
  const bool names_backend = command.get_option_no_throw("backend") != nullptr;
  if (!(names_backend ? is_sync_engine(subject) : has_document_file(subject))) return run;
  return [name = command.get_name()] {
    return refuse(
        name +
        " does not apply to sync engines; fuzz, replay, check, explain, report and serve do");
  };
}

}  // namespace causalcheck::cli
