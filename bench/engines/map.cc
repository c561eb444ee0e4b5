// An engine that costs almost nothing, so that it shows what the tools themselves cost.

#include "bench/engines/engine.h"

namespace engines {
namespace {

class MapEngine final : public Engine {
 public:
  explicit MapEngine(const Setup& /*setup*/) {}

  void put(const std::string& key, const std::string& value) override { rows_[key] = value; }
  void erase(const std::string& key) override { rows_.erase(key); }
  void batch(const std::vector<Write>& writes) override {
    for (const auto& [key, value] : writes) value ? put(key, *value) : erase(key);
  }

  Value get(const std::string& key) override {
    const auto found = rows_.find(key);
    return found == rows_.end() ? Value() : found->second;
  }

  Rows scan(const Range& range) override { return rows_in(rows_, range); }

 private:
  std::map<std::string, std::string> rows_{};
};

}  // namespace

Kind map_kind() { return {.name = "map", .open = open_as<MapEngine>}; }

}  // namespace engines
