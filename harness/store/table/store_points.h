#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/datum.h"
#include "harness/store/quiet_mutex.h"

namespace causalcheck {

/// What `buggify` and `sometimes` of one backend's stores call, as
/// docs/spec/table-protocol.md#points defines them. Thread-safe. A visit with nothing to report
/// takes no lock.
class StorePoints {
 public:
  /// The nodes of a run, while it has some.
  class Network {
   public:
    virtual ~Network() = default;
    [[nodiscard]] virtual std::uint32_t current_node() const = 0;
    virtual void note_fired(const Datum& number) = 0;
  };

  /// These objects are used again and never destroyed, since a store's threads may outlive it.
  [[nodiscard]] static std::shared_ptr<StorePoints> make();
  /// The macros of harness/points.h reach this object from now on: on this thread, and on those of
  /// the store itself unless the process has other runs.
  void enter();

  [[nodiscard]] bool buggify(std::string_view name);
  void sometimes(std::string_view name, bool is_true);

  void begin_run();
  void set_network(Network* network);
  void apply(const Datum& orders);
  void disarm();
  /// A list, or null.
  [[nodiscard]] Datum take_reports();

 private:
  struct Point {
    explicit Point(std::string_view given) : name(given) {}
    const std::string name;
    std::atomic<std::uint8_t> told{0};  // a bit for each row that this run has reported
    std::atomic<bool> is_armed{false};
  };
  struct Armed {
    Datum number{};
    Point* point = nullptr;
    double skip = 0;
    std::optional<double> node{};
  };

  /// Null if there is no room for the name. The run then reports too many.
  [[nodiscard]] Point* point_named(std::string_view name);
  [[nodiscard]] bool fires(Point& point);
  void tell(Point& point, bool is_buggify, bool is_true);

  std::array<std::atomic<Point*>, 1024> slots_{};
  QuietMutex mutex_{};  // guards the rest
  std::deque<Point> points_{};
  std::vector<Armed> armed_{};
  std::vector<Datum> reports_{};
  Network* network_ = nullptr;
};

/// The names that the macros of harness/points.h have in this program, as a list. Null if it has
/// none.
[[nodiscard]] Datum announced_points();

}  // namespace causalcheck
