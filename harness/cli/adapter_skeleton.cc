#include "harness/cli/adapter_skeleton.h"

#include <boost/algorithm/string/replace.hpp>
#include <cctype>

#include "harness/campaign/artifacts.h"
#include "harness/cli/example_stores.h"
#include "harness/cli/skeleton_keys_texts.h"
#include "harness/cli/skeleton_texts.h"
#include "harness/cli/test_skeleton.h"

namespace causalcheck::cli {
namespace {

struct Names {
  std::string snake{};
  std::string title{};
};

Names names_of(std::string_view name) {
  Names names;
  bool capital = true;
  for (const char c : name) {
    const bool separates = c == '-' || c == '_';
    names.snake += separates ? '_' : c;
    if (!separates) {
      const auto byte = static_cast<unsigned char>(c);
      names.title += capital ? static_cast<char>(std::toupper(byte)) : c;
    }
    capital = separates;
  }
  return names;
}

std::string filled(std::string_view text, const Names& names) {
  std::string out(text);
  boost::replace_all(out, "@name@", names.snake);
  boost::replace_all(out, "@Name@", names.title);
  return out;
}

/// What makes `causalcheck` this program.
std::string put_into_path(const OwnPlace& place) {
  return place.path.empty() ? "" : "export PATH=" + shell_word(place.path) + ":\"$PATH\"\n";
}

/// The commands that follow the build of a compiled adapter.
std::string check_binary(const std::string& path) {
  return "causalcheck doctor exec:" + path + "\ncausalcheck fuzz exec:" + path + " --time 10s\n";
}

Skeleton cpp_skeleton(const Names& names, StoreKind kind, const OwnPlace& place) {
  const bool keys = kind == StoreKind::kKeys;
  Skeleton skeleton;
  skeleton.files = {{"CMakeLists.txt", filled(keys ? kCppKeysCmake : kCppLogCmake, names)},
                    {names.snake + ".cc", filled(keys ? kCppKeysSource : kCppLogSource, names)},
                    {names.snake + ".h", filled(keys ? kCppKeysHeader : kCppLogHeader, names)},
                    {names.snake + "_test.cc", filled(keys ? kCppKeysTest : kCppLogTest, names)}};
  skeleton.next_steps = configure_steps(place) + "cmake --build build\n";
  if (keys) {
    // Not main.cc: that is the store's own file if the adapter is called main.
    skeleton.files.push_back({names.snake + "_main.cc", filled(kCppKeysMain, names)});
    skeleton.next_steps += put_into_path(place) + check_binary("build/" + names.snake + "_adapter");
  }
  skeleton.next_steps += "ctest --test-dir build --output-on-failure\n";
  return skeleton;
}

Skeleton python_skeleton(const Names& names, StoreKind kind, const OwnPlace& place) {
  Skeleton skeleton;
  // Not redis.py: what it imports as redis is to be the client library, and not itself.
  const std::string program = names.snake + "_adapter.py";
  skeleton.files = {
      {program, filled(kind == StoreKind::kKeys ? kPythonKeys : kPythonLog, names), true},
      {"test_" + names.snake + ".py", filled(kPythonTest, names), true},
      {"causalcheck/__init__.py", std::string(kPythonLibrary)},
      {"causalcheck/api.py", std::string(kPythonApi)},
      {"causalcheck/_api_errors.py", std::string(kPythonApiErrors)},
      {"causalcheck/_api_store.py", std::string(kPythonApiStore)},
      {"causalcheck/_api_model.py", std::string(kPythonApiModel)},
      {"causalcheck/_api_node.py", std::string(kPythonApiNode)},
      {"causalcheck/_api_network.py", std::string(kPythonApiNetwork)},
      {"causalcheck/_api_host.py", std::string(kPythonApiHost)},
      {"causalcheck/_api_loop.py", std::string(kPythonApiLoop)},
      {"causalcheck/_world.py", std::string(kPythonWorld)},
      {"causalcheck/_clocks.py", std::string(kPythonClocks)},
      {"causalcheck/_replace.py", std::string(kPythonReplace)},
      {"causalcheck/_threads.py", std::string(kPythonThreads)},
      {"causalcheck/_api_copy.py", std::string(kPythonApiCopy)},
      {"causalcheck/_api_kept.py", std::string(kPythonApiKept)},
      {"causalcheck/_api_keys.py", std::string(kPythonApiKeys)},
      {"causalcheck/_api_points.py", std::string(kPythonApiPoints)},
      {"causalcheck/_api_burst.py", std::string(kPythonApiBurst)},
      {"causalcheck/_api_watch.py", std::string(kPythonApiWatch)}};
  skeleton.next_steps = put_into_path(place) + "causalcheck doctor 'exec:python3 " + program +
                        "'\n" + "causalcheck fuzz 'exec:python3 " + program + "' --time 10s\n" +
                        "python3 -m unittest\n";
  return skeleton;
}

Skeleton node_skeleton(const Names& names, StoreKind kind, const OwnPlace& place) {
  Skeleton skeleton;
  // Not kv_test.js: `node --test` would take it for a test, and wait for its end.
  const std::string program = names.snake + "_adapter.js";
  skeleton.files = {{program, filled(kind == StoreKind::kKeys ? kNodeKeys : kNodeLog, names), true},
                    {names.snake + ".test.js", filled(kNodeTest, names)},
                    {"causalcheck.js", std::string(kNodeLibrary)},
                    {"causalcheck.d.ts", std::string(kNodeTypes)},
                    {"api.js", std::string(kNodeApi)},
                    {"api.d.ts", std::string(kNodeApiTypes)},
                    {"api-clock.js", std::string(kNodeApiClock)},
                    {"api-devices.js", std::string(kNodeApiDevices)},
                    {"api-errors.js", std::string(kNodeApiErrors)},
                    {"api-idle.js", std::string(kNodeApiIdle)},
                    {"api-kept.js", std::string(kNodeApiKept)},
                    {"api-model.js", std::string(kNodeApiModel)},
                    {"api-network.js", std::string(kNodeApiNetwork)},
                    {"api-node.js", std::string(kNodeApiNode)},
                    {"api-points.js", std::string(kNodeApiPoints)},
                    {"api-runtime.js", std::string(kNodeApiRuntime)},
                    {"api-store.js", std::string(kNodeApiStore)},
                    {"api-storm.js", std::string(kNodeApiStorm)},
                    {"api-values.js", std::string(kNodeApiValues)},
                    {"api-watch.js", std::string(kNodeApiWatch)},
                    // Also inside a project of ES modules.
                    {"package.json", "{\"private\": true, \"type\": \"commonjs\"}\n"}};
  skeleton.next_steps = put_into_path(place) + "causalcheck doctor 'exec:node " + program + "'\n" +
                        "causalcheck fuzz 'exec:node " + program + "' --time 10s\n" +
                        "node --test\n";
  return skeleton;
}

Skeleton simulated_python_skeleton(const Names& names, const OwnPlace& place) {
  Skeleton skeleton = python_skeleton(names, StoreKind::kKeys, place);
  skeleton.files.front().content = filled(kPythonSimulated, names);
  skeleton.files.push_back({"causalcheck/simulation.py", std::string(kPythonSimulation)});
  skeleton.files.push_back({"causalcheck/_steps.py", std::string(kPythonSteps)});
  skeleton.files.push_back({"causalcheck/_s3.py", std::string(kPythonS3)});
  skeleton.files.push_back({"causalcheck/_files.py", std::string(kPythonFiles)});
  skeleton.files.push_back({"causalcheck/_requests.py", std::string(kPythonRequests)});
  return skeleton;
}

Skeleton simulated_node_skeleton(const Names& names, const OwnPlace& place) {
  Skeleton skeleton = node_skeleton(names, StoreKind::kKeys, place);
  skeleton.files.front().content = filled(kNodeSimulated, names);
  boost::replace_all(skeleton.files.front().content, "../node/", "./");
  skeleton.files.push_back({"simulation.js", std::string(kNodeSimulation)});
  skeleton.files.push_back({"simulation.d.ts", std::string(kNodeSimulationTypes)});
  skeleton.files.push_back({"simulation-steps.js", std::string(kNodeSteps)});
  skeleton.files.push_back({"simulation-world.js", std::string(kNodeWorld)});
  skeleton.files.push_back({"simulation-s3.js", std::string(kNodeS3)});
  skeleton.files.push_back({"simulation-files.js", std::string(kNodeFiles)});
  skeleton.files.push_back({"simulation-requests.js", std::string(kNodeRequests)});
  skeleton.files.push_back({"simulation-fetch.js", std::string(kNodeFetch)});
  return skeleton;
}

Skeleton go_skeleton(const Names& names, const OwnPlace& place) {
  Skeleton skeleton;
  const std::string program = names.snake + "_adapter";
  skeleton.files = {{"store.go", filled(kGoStore, names)},
                    {"store_test.go", filled(kGoTest, names)},
                    {"protocol.go", std::string(kGoProtocol)},
                    {"go.mod", "module " + program + "\n\ngo 1.19\n"}};
  skeleton.next_steps =
      put_into_path(place) + "go build\n" + check_binary("./" + program) + "go test\n";
  return skeleton;
}

Skeleton rust_skeleton(const Names& names, const OwnPlace& place) {
  // The empty workspace lets it build inside another project's workspace.
  constexpr std::string_view kManifest =
      "[package]\nname = \"@name@_adapter\"\nversion = \"0.1.0\"\nedition = \"2021\"\n"
      "publish = false\n\n[dependencies]\nserde_json = \"1\"\n\n[workspace]\n";
  Skeleton skeleton;
  skeleton.files = {{"src/main.rs", filled(kRustStore, names)},
                    {"src/protocol.rs", std::string(kRustProtocol)},
                    {"tests/causalcheck.rs", filled(kRustTest, names)},
                    {"Cargo.toml", filled(kManifest, names)}};
  skeleton.next_steps = put_into_path(place) + "cargo build\n" +
                        check_binary("target/debug/" + names.snake + "_adapter") + "cargo test\n";
  return skeleton;
}

Skeleton sync_skeleton(const Names& names, const OwnPlace& place) {
  Skeleton skeleton;
  const std::string module = names.snake + "_engine.mjs";
  std::string engine = filled(kSyncEngine, names);
  boost::replace_all(engine, "../../../adapters/sync/node/", "./");  // where engine.d.ts is
  skeleton.files = {{module, engine},
                    {names.snake + ".test.mjs", filled(kSyncTest, names)},
                    {"engine.d.ts", std::string(kSyncTypes)}};
  skeleton.next_steps = put_into_path(place) + "causalcheck fuzz sync:" + module +
                        " --faults heavy --time 10s\n" + "node --test\n";
  return skeleton;
}

Attempt<Skeleton> named_test_skeleton(const Names& names, std::string_view language,
                                      const std::filesystem::path& project, const OwnPlace& place) {
  Attempt<Skeleton> skeleton = test_skeleton(std::string(language), project, place);
  if (!skeleton) return skeleton;
  for (SkeletonFile& file : skeleton->files)
    file = {filled(file.path, names), filled(file.content, names)};
  skeleton->next_steps = put_into_path(place) + filled(skeleton->next_steps, names);
  return skeleton;
}

}  // namespace

std::string configure_steps(const OwnPlace& place) {
  const std::string command = "cmake -B build -DCMAKE_PREFIX_PATH=";
  if (!place.prefix.empty()) return command + shell_word(place.prefix) + '\n';
  if (place.build.empty()) {
    return "# this needs the libraries: the package causalcheck-dev, or cmake --install\n" +
           command + "/where/causalcheck/is\n";
  }
  const std::string build = shell_word(place.build);
  const std::string installed = "\"$PWD/causalcheck\"";
  return "cmake --install " + build + " --prefix " + installed + '\n' + command + installed + '\n';
}

Attempt<Skeleton> adapter_skeleton(std::string_view name, std::string_view language, StoreKind kind,
                                   const std::filesystem::path& folder, const OwnPlace& place) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789-_";
  constexpr std::size_t kLongest = 40;
  if (name.empty() || name.size() > kLongest || name.find_first_not_of(kAllowed) != name.npos ||
      name[0] < 'a' || name[0] > 'z') {
    return Refusal::because(
        "an adapter's name is of lower-case letters, digits, '-' and '_', begins with a letter and "
        "has at most 40 characters, as my-store; not \"" +
        std::string(name.substr(0, 2 * kLongest)) + "\"");
  }
  if (kind == StoreKind::kTest) return named_test_skeleton(names_of(name), language, folder, place);
  if (language == "typescript")
    return Refusal::because("--language typescript has --kind test only");
  if (kind == StoreKind::kSimulated) {
    if (language == "node") return simulated_node_skeleton(names_of(name), place);
    if (language == "python") return simulated_python_skeleton(names_of(name), place);
    return Refusal::because("--kind simulated is written in node or python");
  }
  if (kind == StoreKind::kSync) {
    if (language == "node") return sync_skeleton(names_of(name), place);
    return Refusal::because(
        "--kind sync is written in node only. In another language, implement the protocol in "
        "docs/reference/sync-engines.md");
  }
  if (language == "go" || language == "rust") {
    if (kind != StoreKind::kKeys) {
      return Refusal::because("--language " + std::string(language) +
                              " has --kind keys only. For another kind of store, extend that "
                              "adapter as docs/spec/exec-protocol.md describes");
    }
    return (language == "go" ? go_skeleton : rust_skeleton)(names_of(name), place);
  }
  if (language == "cpp") return cpp_skeleton(names_of(name), kind, place);
  if (language == "python") return python_skeleton(names_of(name), kind, place);
  if (language == "node") return node_skeleton(names_of(name), kind, place);
  return Refusal::because("--language knows cpp, python, node, typescript, go and rust, not \"" +
                          std::string(language) +
                          "\". In another language, implement docs/spec/exec-protocol.md");
}

}  // namespace causalcheck::cli
