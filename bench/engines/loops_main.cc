// Repeats the runs of a loop until one fails or the program is stopped.

#include <unistd.h>

#include <filesystem>
#include <iostream>

#include "bench/engines/loops.h"

namespace engines {
namespace {

constexpr const char* kUsage =
    "usage: engine_loops list                            each engine and bug, with its loops\n"
    "       engine_loops model|stress ENGINE[/BUG] SEED  runs until it finds a bug\n";

void list_subjects() {
  for (const Kind& kind : all_kinds()) {
    const char* loops = kind.is_thread_safe ? " model stress\n" : " model\n";
    std::cout << kind.name << loops;
    for (const std::string& bug : kind.bugs) std::cout << kind.name << '/' << bug << loops;
  }
}

/// Half of the runs take the smallest choice of every option, which reaches deep states soonest.
std::map<std::string, std::size_t> draw_options(const Kind& kind, Random& random) {
  const bool is_small = random.one_in(2);
  std::map<std::string, std::size_t> options;
  for (const auto& [name, choices] : kind.options) {
    options[name] = is_small ? choices.back() : random.among(choices);
  }
  return options;
}

void run_until_broken(bool is_stress, const Subject& subject, Random random) {
  require(!is_stress || subject.kind.is_thread_safe, "the stress loop needs a thread-safe engine");
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("engine_loops." + std::to_string(::getpid()));
  for (std::size_t run = 1;; ++run) {
    const Setup setup{folder.string(), draw_options(subject.kind, random), subject.bug};
    std::filesystem::create_directory(folder);
    try {
      (is_stress ? run_stress_loop : run_model_loop)(subject.kind, setup, random);
    } catch (const std::exception& error) {
      std::cout << "run " << run << " breaks: " << error.what() << std::endl;
      std::filesystem::remove_all(folder);
      return;
    }
    std::filesystem::remove_all(folder);
  }
}

}  // namespace
}  // namespace engines

int main(int argc, char** argv) try {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() == 1 && words[0] == "list") {
    engines::list_subjects();
    return 0;
  }
  if (words.size() != 3 || (words[0] != "model" && words[0] != "stress")) {
    std::cerr << engines::kUsage;
    return 2;
  }
  engines::run_until_broken(words[0] == "stress", engines::subject_named(words[1]),
                            engines::Random(std::stoull(words[2])));
  return 1;
} catch (const std::exception& error) {
  std::cerr << "engine_loops: " << error.what() << '\n';
  return 2;
}
