#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/workload/table/argument_draws.h"
#include "harness/workload/table/fault_draws.h"

namespace causalcheck {

/// Whether the final reads of `plan` compare the store's nodes.
[[nodiscard]] inline bool reads_nodes(const ApiMenu& menu, const Plan& plan) {
  return !menu.offer.library.nodes.empty() && plan.converges;
}

/// Builds causal chains in a script: A writes x; B reads it and writes y; C reads y, and then x.
///
/// Each link is any verb that can read or write its key. A script is drawn before it runs, so a
/// read may come too early for its link. It then shows an earlier write, which links to an earlier
/// chain.
class ChainDraws {
 public:
  /// All five outlive this object. `arguments` has its keys, and `spaces` are Invocation::on.
  ChainDraws(ShapeDraws& draws, ArgumentDraws& arguments, FaultDraws& faults, const ApiMenu& menu,
             Plan& plan, std::vector<Datum> spaces);

  /// Chains of about `length` calls in all.
  void add_chains(std::size_t length);
  /// A few chains whose links wait until their write shows, so that they complete on slow replicas.
  void add_awaited_chains();
  /// ApiVerb::kSettle, after which `clients` read the keys in every way, and each node is read.
  void add_final_reads(std::uint32_t clients);

 private:
  struct Target {
    Datum space{};
    Datum key{};
  };

  void choose_methods();
  void choose_clients();
  void add_chain();
  void add_chain_of_deletes();
  void add_link(ClientId reader, const Target& target);
  void add_write(ClientId client, const Target& target);
  void add_read(const Invocation& method, ClientId client, const Target& target);
  void add_reads_of_handle(ClientId client, const Target& target, ApiVerb opened_by);
  void add_pause();
  void add_node_reads();
  void add(ClientId client, Invocation call, ScriptEntry::Await awaits = ScriptEntry::Await::kNo);
  [[nodiscard]] Invocation call_on(const Invocation& method, const Target& target);
  [[nodiscard]] Datum list_with(const Invocation& method, const Datum& key, bool writes);
  [[nodiscard]] Target draw_target();
  [[nodiscard]] bool can_read(ApiVerb verb) const;
  [[nodiscard]] bool can_write(ApiVerb verb) const;

  ShapeDraws& draws_;
  ArgumentDraws& arguments_;
  FaultDraws& faults_;
  const ApiMenu& menu_;
  Plan& plan_;
  const std::vector<Datum> spaces_;
  std::vector<Invocation> reads_{};
  std::vector<Invocation> writes_{};
  std::vector<Invocation> watches_{};
  std::uint32_t clients_ = 0;       // that take part so far
  std::optional<ClientId> heir_{};  // it joins later, with the token of another client
  bool reconnects_ = false;
  bool awaits_ = false;
  ClientId last_reader_ = 0;
  std::size_t targets_ = 0;  // that awaited chains have taken
  bool is_final_ = false;
  std::uint32_t pause_ms_ = 0;
  std::uint32_t pauses_left_ = 0;
  std::uint32_t handles_ = 0;
};

}  // namespace causalcheck
