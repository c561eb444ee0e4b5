# One line per module: what programs include, then the rooms.
causalcheck_add_library(
  NAME checker
  SOURCES
    explain/annotate.cc annotate.h
    judge/checker.cc checker.h
    client_steps.h
    call_failure.h cause_marks.h
    claims.cc claims.h
    byte_keys.cc byte_keys.h
    consistency.cc consistency.h
    datum.cc datum.h
    declaration.cc declaration.h
    enum_set.h
    explain/explain.cc explain.h
    explain_transactions.cc explain_transactions.h
    history.cc history.h
    error_facts.cc error_facts.h
    invocation.cc invocation.h
    recorded_call.h
    timeline.cc timeline.h
    told.cc told.h
    verdict.cc verdict.h
    visible.cc visible.h
    clocks/clock_header.cc clocks/clock_header.h
    clocks/difference.cc clocks/difference.h
    clocks/identities.cc clocks/identities.h
    clocks/matrix_clock.cc clocks/matrix_clock.h
    clocks/scalar_clock.cc clocks/scalar_clock.h
    clocks/vector_clock.cc clocks/vector_clock.h
    clocks/version_vector.cc clocks/version_vector.h
    clocks/logs/cuts.cc clocks/logs/cuts.h
    clocks/logs/delivery.cc clocks/logs/delivery.h
    clocks/logs/history_clocks.cc clocks/logs/history_clocks.h
    clocks/logs/log_check.cc clocks/logs/log_check.h
    clocks/logs/races.cc clocks/logs/races.h
    clocks/logs/snapshot.cc clocks/logs/snapshot.h
    clocks/logs/stamped_log.cc clocks/logs/stamped_log.h
    explain/explain_keys.cc explain/explain_keys.h
    explain/by_cause.cc
    explain/calls_text.cc
    explain/chain_story.cc explain/chain_story.h
    explain/counterexample.cc explain/counterexample.h
    explain/explain_calls.cc explain/explain_calls.h
    explain/call_text.cc explain/call_text.h
    explain/failure_slice.cc explain/failure_slice.h
    explain/model_counterexample.cc explain/model_counterexample.h
    explain/network_story.cc explain/network_story.h
    explain/wrong_read.cc explain/wrong_read.h
    explain/explain_faults.cc
    explain/whole_run.cc explain/whole_run.h
    holdback/delivery_queue.h
    holdback/delivery_rules.cc holdback/delivery_rules.h
    holdback/holdback.cc holdback/holdback.h
    holdback/holdback_queue.cc holdback/holdback_queue.h
    judge/checker_impl.h
    judge/clause_graph.cc judge/clause_graph.h
    judge/evidence.cc judge/evidence.h
    judge/availability.cc judge/availability.h
    judge/failure_cause.cc judge/failure_cause.h
    judge/fault_overlap.cc judge/fault_overlap.h
    judge/final.cc
    rows/growing_array.h
    judge/isolation_levels.cc judge/isolation_levels.h
    judge/key_guarantees.cc judge/key_guarantees.h
    judge/replica_logs.cc judge/replica_logs.h
    judge/keyed_view.cc judge/keyed_view.h
    judge/known_topics.cc
    rows/number_rows.cc rows/number_rows.h
    judge/observed_order.cc judge/observed_order.h
    judge/online.cc
    judge/reader_table.cc judge/reader_table.h
    judge/register_witness.cc judge/register_witness.h
    judge/report.cc
    judge/maelstrom/log_requests.cc
    judge/maelstrom/requests.cc judge/maelstrom/requests.h
    judge/maelstrom/txn_requests.cc
    judge/maelstrom/workload.cc judge/maelstrom/workload.h
    judge/model_report.cc judge/model_report.h
    judge/table_transactions.cc judge/table_transactions.h
    judge/total_order.cc
    judge/transactions.cc judge/transactions.h
    judge/witness.cc
    keys/by_key.cc keys/by_key.h
    keys/client_sessions.h
    keys/guarantee.cc keys/guarantee.h
    keys/history_builder.cc keys/history_builder.h
    keys/judge.cc keys/judge.h
    keys/judgement.h
    keys/keyed_history.cc keys/keyed_history.h
    keys/lists.cc keys/lists.h
    keys/name_table.cc keys/name_table.h
    keys/versions.cc keys/versions.h
    keys/appends/appends.cc keys/appends/appends.h
    keys/appends/whole_lists.cc keys/appends/whole_lists.h
    keys/isolation/anomalies.cc keys/isolation/anomalies.h
    keys/isolation/dependency_graph.cc keys/isolation/dependency_graph.h
    keys/isolation/forced_orders.cc keys/isolation/forced_orders.h
    keys/isolation/isolation.cc keys/isolation/isolation.h
    keys/isolation/order_search.cc keys/isolation/order_search.h
    keys/isolation/version_chains.cc keys/isolation/version_chains.h
    keys/levels/causal_memory.cc keys/levels/causal_memory.h
    keys/levels/commit_cycle.cc
    keys/levels/commit_order.cc keys/levels/commit_order.h
    keys/levels/happens_before.cc keys/levels/happens_before.h
    keys/levels/levels.cc keys/levels/levels.h
    keys/levels/likely.cc keys/levels/likely.h
    keys/levels/nearby_pasts.cc keys/levels/nearby_pasts.h
    keys/levels/recent_pasts.cc keys/levels/recent_pasts.h
    keys/reads/at_the_end.cc keys/reads/at_the_end.h
    keys/reads/seen_versions.cc keys/reads/seen_versions.h
    keys/reads/several_sources.cc keys/reads/several_sources.h
    keys/reads/single_reads.cc keys/reads/single_reads.h
    keys/reads/sources.cc keys/reads/sources.h
    keys/reads/stale_reads.cc keys/reads/stale_reads.h
    keys/reads/writes_by_value.cc keys/reads/writes_by_value.h
    keys/registers/list_states.cc keys/registers/list_states.h
    keys/registers/real_time.cc keys/registers/real_time.h
    keys/registers/register_uses.cc keys/registers/register_uses.h
    keys/registers/tried_states.cc keys/registers/tried_states.h
    keys/registers/value_order.cc keys/registers/value_order.h
    model/call_errors.cc model/call_errors.h model/error_class.cc model/error_class.h
    model/check_eviction.cc model/check_map.cc model/check_queue.cc model/models.h
    model/check_watches.cc model/watch_changes.cc model/watch_changes.h
    model/accesses.cc model/accesses.h model/damaged_appends.cc
    model/table_offer.cc model/table_offer.h
    model/final_reads.cc model/lost_updates.cc model/session_order.cc model/replicas.cc model/replicas.h
    model/replaced_versions.cc model/replaced_versions.h model/version_index.cc model/version_index.h
    model/check_own.cc model/weak_operations.cc
    model/own_calls.cc model/own_calls.h model/own_results.cc model/own_results.h
    model/check_log.cc model/log_order.cc model/log_order.h model/log_topics.cc model/log_topics.h
    model/as_operations.cc model/as_operations.h
    model/contract.cc model/contract.h
    model/linearize.h
    model/busy_register.cc model/busy_register.h
    model/call_clusters.cc model/call_clusters.h
    model/failure_keys.cc model/failure_keys.h
    model/named_keys.h
    model/possible_maps.cc model/possible_maps.h
    model/quick_map.cc
    model/version_pruner.cc model/version_pruner.h
    model/map_ranges.cc model/map_ranges.h
    model/map_state.cc model/map_state.h
    model/map_step.cc
    model/open_transactions.cc model/open_transactions.h
    model/unsynced.cc model/unsynced.h
    model/model.cc model/model.h
    shorthand/shorthand.cc shorthand/shorthand.h
    shorthand/shorthand_steps.cc shorthand/shorthand_steps.h
    shorthand/shorthand_writer.cc
    views/explain_views.cc views/explain_views.h
    views/judge_views.cc views/judge_views.h
    views/membership.cc views/membership.h
    views/view_part.cc views/view_part.h)
