#pragma once

#include <map>
#include <string>
#include <vector>

namespace causalcheck {

/// How a test gets at the store of an adapter program without CausalCheck: `served_by` in the
/// program's hello.
struct ServedStore {
  std::string language{};  // "node", "python" or "c++"
  std::string file{};      // that calls `serve`; empty if the program does not say
  std::vector<std::string> arguments{};
  std::string given{};  // to `serve`: "object", "function", "class", "folder" or "api"
  bool connects = false;
  bool is_async = false;   // Python: its methods are coroutines
  bool is_module = false;  // Node.js: the file is an ES module
  /// The source of the library's functions that the adapter uses, such as `fromMap`, by name.
  std::map<std::string, std::string> helpers{};
  /// Of CAUSALCHECK_TEST: its name, and the source of its last two arguments.
  std::string test{};
  std::string maker{};
  std::string test_options{};
};

/// Optional power of a Backend.
class ServesStore {
 public:
  virtual ~ServesStore() = default;
  [[nodiscard]] virtual const ServedStore& served_store() const = 0;
};

}  // namespace causalcheck
