#include "harness/cli/test_skeleton.h"

#include <boost/algorithm/string/replace.hpp>
#include <set>
#include <system_error>
#include <utility>

#include "harness/cli/example_stores.h"
#include "harness/cli/go_test_skeleton.h"
#include "harness/cli/options/values.h"
#include "harness/support/files/files.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

bool project_has(const fs::path& project, const char* file) {
  std::error_code error;
  return fs::exists(project / file, error);
}

bool file_mentions(const fs::path& file, std::string_view word) {
  const Attempt<std::string> text = read_file(file.string());
  return text && text->find(word) != std::string::npos;
}

/// Empty unless the manifests of `project` are those of one language.
std::string language_of_project(const fs::path& project) {
  const char* const script = project_has(project, "tsconfig.json") ? "typescript" : "node";
  std::set<std::string> languages;
  for (const auto& [manifest, language] :
       {std::pair("package.json", script), std::pair("pyproject.toml", "python"),
        std::pair("setup.py", "python"), std::pair("go.mod", "go"), std::pair("Cargo.toml", "rust"),
        std::pair("CMakeLists.txt", "cpp")}) {
    if (project_has(project, manifest)) languages.insert(language);
  }
  if (languages.empty() && is_in_go_module(project)) return "go";
  return languages.size() == 1 ? *languages.begin() : "";
}

/// With its slash, or empty.
std::string folder_of_tests(const fs::path& project) {
  for (const char* const folder : {"tests/", "test/"}) {
    if (project_has(project, folder)) return folder;
  }
  return {};
}

std::string library_path(const OwnPlace& place, const char* language) {
  return shell_word(
      (place.libraries.empty() ? "/where/causalcheck/is/libraries" : place.libraries) + '/' +
      language);
}

/// Jest runs CommonJS without any setup, and TypeScript through the project's transform.
Skeleton jest_test_skeleton(bool is_typed, const fs::path& project, const std::string& install) {
  const fs::path manifest = project / "package.json";
  const bool has_modules = file_mentions(manifest, "experimental-vm-modules");
  SkeletonFile test{
      folder_of_tests(project) + "@name@.causalcheck.test." + (is_typed ? "ts" : "js"),
      std::string(kNodeTableTest)};
  const bool imports = is_typed || (has_modules && file_mentions(manifest, "\"module\""));
  boost::replace_all(test.content, "import {test} from 'causalcheck/node-test'",
                     imports ? "import {test} from 'causalcheck/jest'"
                             : "const {test} = require('causalcheck/jest')");
  return {{test},
          install + (has_modules ? "NODE_OPTIONS=--experimental-vm-modules " : "") + "npx jest " +
              test.path + '\n'};
}

Skeleton node_test_skeleton(bool is_typed, const fs::path& project, const OwnPlace& place) {
  const fs::path manifest = project / "package.json";
  const bool has_vitest = file_mentions(manifest, "\"vitest\"");
  const char* const typed = has_vitest ? "ts" : "mts";
  SkeletonFile test{
      folder_of_tests(project) + "@name@.causalcheck.test." + (is_typed ? typed : "mjs"),
      std::string(kNodeTableTest)};
  std::string steps;
  if (!project_has(project, "node_modules/causalcheck")) {
    steps = "npm install --save-dev ./$(npm pack --silent " + library_path(place, "node") + ")\n";
  }
  if (has_vitest) {
    boost::replace_all(test.content, "causalcheck/node-test", "causalcheck/vitest");
    return {{test}, steps + "npx vitest run " + test.path + '\n'};
  }
  if (file_mentions(manifest, "\"jest\"")) return jest_test_skeleton(is_typed, project, steps);
  if (is_typed && !file_mentions(manifest, "\"tsx\"")) steps += "npm install --save-dev tsx\n";
  return {{test},
          steps + (is_typed ? "node --import tsx" : "node") + " --test " + test.path + '\n'};
}

Skeleton python_test_skeleton(const fs::path& project, const OwnPlace& place) {
  const std::string path = folder_of_tests(project) + "test_@name@_causalcheck.py";
  return {{{path, std::string(kPythonTableTest)}},
          "python3 -c 'import causalcheck' 2>/dev/null || python3 -m pip install " +
              library_path(place, "python") + "\npython3 -m pytest " + path + '\n'};
}

Attempt<Skeleton> rust_test_skeleton(const fs::path& project, const OwnPlace& place) {
  const fs::path manifest = project / "Cargo.toml";
  if (file_mentions(manifest, "[workspace") && !file_mentions(manifest, "[package]")) {
    return Refusal::because(
        "Cargo runs no test in the root of this workspace; name one of its packages with --dir");
  }
  const std::string install =
      file_mentions(manifest, "causalcheck")
          ? ""
          : "cargo add --dev causalcheck --path " + library_path(place, "rust") + '\n';
  return Skeleton{{{"tests/@name@_causalcheck.rs", std::string(kRustTableTest)}},
                  install + "cargo test --test @name@_causalcheck\n"};
}

Skeleton cpp_test_skeleton(const fs::path& project, const OwnPlace& place) {
  const std::string stem = folder_of_tests(project) + "@name@_causalcheck";
  return {{{stem + "_test.cc", std::string(kCppTableTest)},
           {stem + ".cmake", std::string(kCppTableCmake)}},
          "printf '\\ninclude(" + stem + ".cmake)\\n' >>CMakeLists.txt\n" + configure_steps(place) +
              "cmake --build build\nctest --test-dir build --output-on-failure\n"};
}

}  // namespace

Attempt<Skeleton> test_skeleton(std::string language, const fs::path& project,
                                const OwnPlace& place) {
  if (language.empty()) language = language_of_project(project);
  if (language.empty()) {
    return Refusal::because("the files in " + project.string() +
                            " do not tell the project's language; name it with --language");
  }
  if (language == "node" || language == "typescript") {
    return node_test_skeleton(language == "typescript", project, place);
  }
  if (language == "python") return python_test_skeleton(project, place);
  if (language == "go") return go_test_skeleton(project, library_path(place, "go"));
  if (language == "rust") return rust_test_skeleton(project, place);
  if (language == "cpp" || language == "c++") return cpp_test_skeleton(project, place);
  return Refusal::because(
      "--language " + knows_not({"cpp", "python", "node", "typescript", "go", "rust"}, language));
}

}  // namespace causalcheck::cli
