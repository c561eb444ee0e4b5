#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/s3_endpoint/bucket/buckets.h"
#include "adapters/hosts/s3_endpoint/http_port.h"
#include "adapters/hosts/s3_endpoint/json.h"
#include "adapters/hosts/s3_endpoint/stable_names.h"

namespace causalcheck::s3 {

/// For whom a request of S3 is made.
struct Cause {
  std::string client{};       // as the harness names it, with its incarnation
  std::uint64_t request = 0;  // of the harness; 0: none
  bool is_call = false;       // and not the closing of a session
};

/// The buckets of one run, and the requests that wait before or after their effect. It acts out
/// the faults of docs/spec/lock-step-protocol.md, and adds to the `report` of the current step.
class Gates {
 public:
  struct Gate {
    HttpPort* port = nullptr;  // null once its client has died
    Incoming incoming;
    Cause cause{};
    std::string fault{};
    bool is_second = false;
    Response response{};  // after the effect
  };

  /// `report` outlives this object. `name` is that of the run's store.
  Gates(const std::string& name, Liberties liberties, bool traces, Json& report)
      : buckets_(liberties), names_(name), traces_(traces), report_(report) {}

  [[nodiscard]] Buckets& buckets() { return buckets_; }
  [[nodiscard]] const StableNames& names() const { return names_; }

  /// Adds the requests that a client has made at one time, in an order that a replay has too.
  void add(HttpPort& port, std::vector<Incoming> requests, const Cause& cause);
  [[nodiscard]] const Gate& at(std::uint64_t id) const { return gates_.at(id); }
  /// `now` is in seconds. Returns whether the client has been sent anything.
  bool open(std::uint64_t id, const std::string& fault, bool through, std::int64_t now);

  /// Whether the client at `port` waits for a response.
  [[nodiscard]] bool keeps_waiting(const HttpPort& port) const;
  /// That client has died. Only a late request of it may still take effect.
  void abandon(const HttpPort& port);
  /// At the end of the run: sends every response that is still awaited.
  void open_all(std::int64_t now);

 private:
  struct Write {
    std::string text{};
    std::string digest{};  // of its body
    bool is_conditional = false;
    bool is_hidden = false;  // its client has not learnt that it was applied
  };

  void take_effect(std::uint64_t id, Gate& gate, std::int64_t now);
  [[nodiscard]] std::string result_of(const Gate& gate, bool has_effect);
  [[nodiscard]] std::string remark_on_write(const Gate& gate);
  void deliver(const Gate& gate, std::int64_t now) const;

  Buckets buckets_;
  StableNames names_;
  const bool traces_;
  Json& report_;
  std::map<std::uint64_t, Gate> gates_{};
  std::uint64_t last_id_ = 0;
  /// If traced: the writes that have taken effect, by the request of the harness that they were
  /// for.
  std::map<std::uint64_t, std::vector<Write>> applied_{};
};

}  // namespace causalcheck::s3
