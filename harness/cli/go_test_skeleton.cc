#include "harness/cli/go_test_skeleton.h"

#include <fmt/format.h>

#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <fstream>
#include <iomanip>
#include <map>
#include <sstream>
#include <system_error>

#include "harness/cli/example_stores.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

const std::string kGoTestFolder = "causalchecktest";
const std::string kGoTestFile = "@name@_causalcheck_test.go";

struct GoModule {
  std::string path{};
  std::multimap<std::string, std::string> replacements{};  // "OLD => NEW", by the path in OLD
  bool requires_library = false;
};

struct GoPackage {
  std::string name = "@name@_test";
  bool has_code = false;  // besides tests
};

/// The nearest folder with `file`, from `folder` upwards, or an empty path.
fs::path nearest_folder_with(const char* file, fs::path folder) {
  std::error_code error;
  for (folder = fs::weakly_canonical(fs::absolute(folder, error), error);
       folder.has_relative_path(); folder = folder.parent_path()) {
    if (fs::exists(folder / file, error)) return folder;
  }
  return {};
}

/// An empty module if `folder` has no go.mod.
GoModule go_module_in(const fs::path& folder) {
  GoModule module;
  std::ifstream file(folder / "go.mod");
  for (std::string line; std::getline(file, line);) {
    line = boost::trim_copy(line.substr(0, line.find("//")));
    // Inside a block, a line has no verb.
    std::string verb = line.substr(0, line.find_first_of(" \t"));
    if (verb != "module" && verb != "require" && verb != "replace") verb.clear();
    const std::string rest = boost::trim_copy(line.substr(verb.size()));
    std::string path;
    std::istringstream(rest) >> std::quoted(path);
    if (verb == "module") {
      module.path = path;
    } else if (rest.find("=>") != std::string::npos) {
      module.replacements.emplace(path, rest);
    } else if (path == "causalcheck") {
      module.requires_library = true;
    }
  }
  return module;
}

/// Programs that the build ignores do not count.
GoPackage go_package_in(const fs::path& folder) {
  GoPackage package;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, error)) {
    if (entry.path().extension() != ".go") continue;
    const Attempt<std::string> text = read_file(entry.path().string());
    if (!text || text->find("build ignore") != std::string::npos) continue;
    std::istringstream lines(*text);
    bool in_comment = false;
    for (std::string line; std::getline(lines, line);) {
      in_comment = (in_comment || line.starts_with("/*")) && line.find("*/") == std::string::npos;
      std::string keyword;
      std::string name;
      std::istringstream(line) >> keyword >> name;
      if (in_comment || keyword != "package") continue;
      package.name = name.ends_with("_test") ? name.substr(0, name.rfind('_')) : name;
      package.has_code |= !entry.path().string().ends_with("_test.go");
      break;
    }
  }
  return package;
}

/// The go.mod of a test of `module`, whose top folder is `up` from it, such as "../". It repeats
/// the module's replacements, because Go applies only those of the main module.
std::string go_test_manifest(const std::string& path, const GoModule& module,
                             const std::string& up) {
  std::string text = fmt::format(
      "// This test has its own module, so that the users of your code do not need CausalCheck.\n"
      "module {}\n\ngo 1.19\n\nrequire causalcheck v0.0.0\n",
      path);
  if (!module.path.empty()) text += fmt::format("\nreplace {} => {}\n", module.path, up);
  for (auto [replaced, line] : module.replacements) {
    if (replaced == module.path) continue;
    const std::size_t target = line.find_first_not_of(" \t\"", line.find("=>") + 2);
    if (target != std::string::npos && line[target] == '.')
      line.replace(target, line.compare(target, 2, "./") == 0 ? 2 : 0, up);
    text += "\nreplace " + line + '\n';
  }
  return text;
}

std::string go_test_text(const std::string& package, const std::string& imported) {
  std::string text(kGoTableTest);
  boost::replace_all(text, "@package@", package);
  boost::replace_all(
      text, "@import@",
      imported.empty() ? "" : "\n\n\t_ \"" + imported + "\" // remove the _ to use your package");
  return text;
}

std::string go_test_steps(const GoModule& module, const std::string& library) {
  return (module.replacements.contains("causalcheck")
              ? ""
              : "go mod edit -replace causalcheck=" + library + '\n') +
         "go mod tidy\ngo test\n";
}

}  // namespace

bool is_in_go_module(const fs::path& folder) {
  return !nearest_folder_with("go.mod", folder).empty();
}

Skeleton go_test_skeleton(const fs::path& project, const std::string& library) {
  const fs::path top = nearest_folder_with("go.mod", project);
  const GoModule module = top.empty() ? GoModule{} : go_module_in(top);
  const GoPackage package = go_package_in(project);
  // No other module can import a program. A module that has such tests keeps them together.
  if (package.name == "main" || module.requires_library) {
    const char* const warning =
        top.filename() == kGoTestFolder
            ? ""
            : "# With this test, go mod tidy fails in any project that imports your module; see "
              "docs/reference/go.md#the-tests-module\n";
    return {{{kGoTestFile, go_test_text(package.name, "")}},
            warning + go_test_steps(module, library)};
  }

  std::error_code error;
  std::string imported = module.path;
  std::string up = "../";
  for (const fs::path& part : top.empty() ? top : fs::relative(fs::absolute(project), top, error)) {
    if (part == ".") continue;
    imported += '/' + part.string();
    up += "../";
  }
  Skeleton skeleton{{{kGoTestFolder + '/' + kGoTestFile,
                      go_test_text(kGoTestFolder, package.has_code ? imported : "")}},
                    "# go test ./... does not enter this folder, so give it a step in CI\ncd " +
                        kGoTestFolder + '\n'};
  const GoModule earlier = go_module_in(project / kGoTestFolder);
  if (earlier.path.empty()) {
    const std::string path = (fs::path(imported) / kGoTestFolder).string();
    skeleton.files.push_back({kGoTestFolder + "/go.mod", go_test_manifest(path, module, up)});
  }
  if (!nearest_folder_with("go.work", project).empty()) skeleton.next_steps += "go work use .\n";
  skeleton.next_steps += go_test_steps(earlier.path.empty() ? module : earlier, library);
  return skeleton;
}

}  // namespace causalcheck::cli
