#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>

namespace causalcheck {

/// The stores that Maelstrom runs for its nodes.
class MaelstromServices {
 public:
  [[nodiscard]] static bool has(const std::string& name);
  /// The body of the response to `client`, without `in_reply_to`. `random` decides how stale it is.
  [[nodiscard]] nlohmann::json answer(const std::string& name, const std::string& client,
                                      const nlohmann::json& request, std::uint64_t random);

 private:
  /// The values that a key has had, by the time of their writes.
  using Versions = std::map<std::uint64_t, std::shared_ptr<const nlohmann::json>>;
  struct Store {
    std::map<std::string, Versions> keys{};
    std::uint64_t time = 0;

    /// Serves `request` in the state of time `at`. If that would change the state, it uses the
    /// latest state instead, and moves `at` there.
    nlohmann::json serve(const nlohmann::json& request, std::uint64_t& at);
    nlohmann::json serve_latest(const nlohmann::json& request);
  };

  Store linearizable_{};
  Store sequential_{};
  std::map<std::string, std::uint64_t> seen_{};  // by client: its time in `sequential_`
  std::array<Store, 2> replicas_{};              // of lww-kv
  std::int64_t timestamps_ = 0;
};

}  // namespace causalcheck
