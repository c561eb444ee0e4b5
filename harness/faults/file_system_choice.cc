#include "harness/faults/file_system_choice.h"

#include "harness/store/backend_powers.h"
#include "harness/store/speaks_exec.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

Attempt<FileSystem> choose_file_system(std::string_view word,
                                       const std::vector<std::string>& faults, Backend& backend) {
  for (const FileSystem model : {FileSystem::kJournal, FileSystem::kPosix}) {
    if (word != to_string(model)) continue;
    const FaultPowers powers = powers_of(backend);
    const bool is_program = dynamic_cast<const SpeaksExec*>(&backend) != nullptr;
    if (powers.folder == nullptr && !(is_program && powers.power != nullptr)) {
      return Refusal::because(
          "it applies to a store made from a folder, or a cluster file; see "
          "docs/reference/disks.md");
    }
    if (!faults_of(faults).contains(FaultKind::kPowerLoss)) {
      return Refusal::because("it applies to the fault power-loss, which is not asked for");
    }
    return model;
  }
  return Refusal::because("use journal or posix");
}

}  // namespace causalcheck
