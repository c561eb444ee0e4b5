#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <system_error>

#include "harness/campaign/artifacts.h"
#include "harness/cli/adapter_skeleton.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/options/own_place.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/terminal.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

struct NewAdapterArguments {
  std::string name{};
  std::string language{};
  std::string kind{};
  std::string folder{};
};

/// The kind that was named, or that a person at a terminal names now.
/// Errors: a word that is no kind.
Attempt<StoreKind> kind_of(std::string word) {
  if (word.empty() && is_terminal(STDIN_FILENO) && is_terminal(STDERR_FILENO)) {
    std::fputs(
        "What kind of store is it?\n"
        "  test  any store, as one test in the project in this directory (recommended)\n"
        "  keys  put, get and delete: a write replaces what was there\n"
        "  log   every message stays, as in a feed or an append-only list\n"
        "  sync  a sync engine or CRDT: replicas edit offline and sync later\n"
        "  simulated  keys in Node.js or Python code, under deterministic simulation\n"
        "test, keys, log, sync or simulated [keys]: ",
        stderr);
    std::getline(std::cin, word);
    if (word.empty()) word = "keys";
  }
  if (word == "test") return StoreKind::kTest;
  if (word == "keys") return StoreKind::kKeys;
  if (word == "sync") return StoreKind::kSync;
  if (word == "simulated") return StoreKind::kSimulated;
  if (word == "log" || word.empty()) return StoreKind::kLog;
  return Refusal::because("--kind " +
                          knows_not({"test", "keys", "log", "sync", "simulated"}, word));
}

/// A test joins the files of `folder`, and any other kind needs it empty.
Attempt<void> expect_room(const fs::path& folder, const Skeleton& skeleton, StoreKind kind) {
  std::error_code error;
  if (kind != StoreKind::kTest && fs::exists(folder, error) &&
      !(fs::is_directory(folder, error) && fs::is_empty(folder, error))) {
    return Refusal::because(folder.string() + " already exists; name another folder with --dir");
  }
  for (const SkeletonFile& file : skeleton.files) {
    if (!fs::exists(fs::symlink_status(folder / file.path, error))) continue;
    return Refusal::because((folder / file.path).string() + " already exists; choose another name");
  }
  return {};
}

ExitCode run_new_adapter(const NewAdapterArguments& a) {
  std::string word = a.kind;
  if (word.empty() && (a.language == "go" || a.language == "rust")) word = "keys";
  if (word.empty() && a.language == "typescript") word = "test";
  const Attempt<StoreKind> kind = kind_of(word);
  if (!kind) return refuse(kind.error().text);
  std::string language = a.language;
  const bool is_test = *kind == StoreKind::kTest;
  const bool is_scripted = *kind == StoreKind::kSync || *kind == StoreKind::kSimulated;
  if (language.empty() && !is_test) language = is_scripted ? "node" : "cpp";
  fs::path folder = a.folder;
  if (folder.empty()) folder = is_test ? "." : a.name;
  const Attempt<Skeleton> skeleton = adapter_skeleton(a.name, language, *kind, folder, own_place());
  if (!skeleton) return refuse(skeleton.error().text);
  if (const auto room = expect_room(folder, *skeleton, *kind); !room)
    return refuse(room.error().text);
  std::error_code error;
  std::string text = "Written:\n";
  for (const SkeletonFile& file : skeleton->files) {
    const fs::path path = folder / file.path;
    fs::create_directories(path.parent_path(), error);
    if (error) {
      return refuse("cannot make the folder " + path.parent_path().string() + ": " +
                    error.message());
    }
    if (const Attempt<void> done = write_file_atomically(path.string(), file.content); !done) {
      return refuse(done.error().text, ExitCode::kInternal);
    }
    if (file.is_program) {
      fs::permissions(path, fs::perms::owner_exec | fs::perms::group_exec | fs::perms::others_exec,
                      fs::perm_options::add, error);
    }
    text += "  " + path.string() + '\n';
  }
  const std::string enter =
      is_test && folder == "." ? "" : "cd " + shell_word(folder.string()) + '\n';
  print(text + "\nNow:\n" + enter + skeleton->next_steps);
  return ExitCode::kHolds;
}

}  // namespace

void add_new_adapter(CLI::App& program, Action& action) {
  const auto a = std::make_shared<NewAdapterArguments>();
  CLI::App* command = program.add_subcommand(
      "new-adapter", "Generate a working adapter and its test, as a starting point");
  command->add_option("name", a->name, "Name of the adapter, such as my-store")
      ->required()
      ->type_name("NAME");
  command
      ->add_option("--language", a->language,
                   "Language: cpp, python, node, typescript, go or rust. The default is the "
                   "project's for the kind test, node for sync and simulated, and otherwise cpp")
      ->type_name("LANGUAGE");
  command
      ->add_option(
          "--kind", a->kind,
          "test adds one test with a table to an existing project. The others create a project for "
          "a kind of store: "
          "keys (put, get and delete), log (append-only), sync (a "
          "sync engine, in node) or simulated (keys under deterministic simulation, in node or "
          "python). Asked for at a terminal; otherwise log, or keys in go and rust")
      ->type_name("KIND");
  command
      ->add_option("--dir", a->folder,
                   "Directory to create; by default the name of the adapter. For the kind test, "
                   "the project; by default the current directory")
      ->type_name("DIR");
  command->footer(
      "  causalcheck new-adapter my-store --kind test\n"
      "  causalcheck new-adapter my-store --kind keys --language python\n\n"
      "With a kind other than test, "
      "cpp gives a CMake project with a GoogleTest suite, which uses the installed package; "
      "with --kind keys it also builds a program for `causalcheck fuzz`. "
      "The other languages give a program to fill in, its test, and the code that implements "
      "the protocol. The command prints the files it wrote and what to run next.");
  command->callback([&action, a] { action = [a] { return run_new_adapter(*a); }; });
}

}  // namespace causalcheck::cli
