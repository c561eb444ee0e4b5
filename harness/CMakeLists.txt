# The page that reports are drawn with; a list of modules in the order of their imports.
set(page_assets ${CMAKE_CURRENT_BINARY_DIR}/page_assets.cc)
set(page ${PROJECT_SOURCE_DIR}/page)
causalcheck_embed_page(
  OUTPUT ${page_assets}
  SCRIPTS
    ${page}/model/run.js
    ${page}/model/words.js
    ${page}/model/clocks.js
    ${page}/model/clauses.js
    ${page}/model/holdback.js
    ${page}/model/shorthand.js
    ${page}/model/model.js
    ${page}/model/remarks.js
    ${page}/model/layout.js
    ${page}/model/exports.js
    ${page}/model/fragment.js
    ${page}/model/compare.js
    ${page}/model/live_block.js
    ${page}/model/queues.js
    ${page}/view/dom.js
    ${page}/view/places.js
    ${page}/view/labels.js
    ${page}/view/edges.js
    ${page}/view/lanes.js
    ${page}/view/timeline.js
    ${page}/view/picture.js
    ${page}/view/saving.js
    ${page}/view/inspector.js
    ${page}/view/overview.js
    ${page}/view/compare_view.js
    ${page}/view/help.js
    ${page}/view/toolbar.js
    ${page}/view/lens.js
    ${page}/view/keys.js
    ${page}/view/app.js
    ${page}/view/verdict.js
    ${page}/view/replicas.js
    ${page}/view/live.js
    ${page}/view/main.js
  STYLES
    ${page}/style/page.css
    ${page}/style/replicas.css)

# One line per module: what adapters and tests include, then the rooms (docs/architecture.md).
causalcheck_add_library(
  NAME harness
  SOURCES
    api_store.h
    points.h
    backend.h
    key_value_methods.h
    key_value_store.h
    key_value_transactions.h
    object_store.h
    store_upkeep.h
    transactions.h

    campaign/artifacts.cc campaign/artifacts.h
    campaign/backend_subject.cc
    campaign/backend_worker.h campaign/backend_worker_causes.cc campaign/backend_worker_draws.cc
    campaign/campaign.cc campaign/campaign.h
    campaign/campaign_job.cc campaign/campaign_job.h
    campaign/campaign_options.cc
    campaign/campaign_result.cc
    campaign/campaign_shrink.cc campaign/campaign_shrink.h
    campaign/node_logs.cc campaign/node_logs.h
    campaign/plan_saver.h
    campaign/real_time_shrink.cc campaign/real_time_shrink.h
    campaign/campaign_summary.cc campaign/campaign_summary.h
    campaign/campaign_verdict.cc
    campaign/corpus.cc campaign/corpus.h
    campaign/evidence.cc campaign/evidence.h
    campaign/gaps.cc campaign/gaps.h
    campaign/unknown_reason.h
    campaign/intermission.h
    campaign/last_run.cc campaign/last_run.h
    campaign/machine_load.cc campaign/machine_load.h
    campaign/named_test.cc campaign/named_test.h
    campaign/named_test_replay.cc
    campaign/orphaned_failures.cc
    campaign/remote_deadline.h
    campaign/runner_report.h
    campaign/test_places.cc campaign/test_places.h
    campaign/offered.cc campaign/offered.h
    campaign/run_facts.cc campaign/run_facts.h
    campaign/same_backend.cc campaign/same_backend.h
    campaign/saved_run.cc campaign/saved_run.h
    campaign/seed_command.h
    campaign/subject.h
    campaign/known/known_failures.cc campaign/known/known_failures.h
    campaign/levels/level_ladder.cc campaign/levels/level_ladder.h
    campaign/levels/completed_chains.cc campaign/levels/completed_chains.h
    campaign/planner/default_budget.h
    campaign/planner/job_pace.cc campaign/planner/job_pace.h
    campaign/planner/kind_shares.cc campaign/planner/kind_shares.h
    campaign/planner/run_planner.cc campaign/planner/run_planner.h
    campaign/planner/script_fit.cc campaign/planner/script_fit.h
    campaign/planner/wanted_targets.cc campaign/planner/wanted_targets.h
    campaign/planner/work_clock.cc campaign/planner/work_clock.h
    campaign/replay/afresh.cc campaign/replay/afresh.h
    campaign/replay/debugging.h
    campaign/replay/from_files.h
    campaign/adapter_exits.h
    campaign/shrunk_files.cc campaign/shrunk_files.h
    campaign/weaker_contract.cc campaign/weaker_contract.h
    campaign/replay/look_again.cc campaign/replay/look_again.h
    campaign/replay/saved_options.cc campaign/replay/saved_options.h
    campaign/replay/recorded.cc campaign/replay/recorded.h
    campaign/replay/replay_pass.cc campaign/replay/replay_pass.h
    campaign/replay/series.cc campaign/replay/series.h
    campaign/replay/steady.cc campaign/replay/steady.h
    campaign/replay/store_output.cc campaign/replay/store_output.h
    campaign/replay/varied_replays.cc campaign/replay/varied_replays.h
    campaign/replay/watched_runner.h
    campaign/threads/thread_shares.cc campaign/threads/thread_shares.h

    faults/cut_aim.h
    faults/disk_faults.h
    faults/exchange.h
    faults/fails_over.h
    faults/fault_injector.cc faults/fault_injector.h
    faults/fault_powers.cc faults/fault_powers.h
    faults/fault_tally.cc faults/fault_tally.h
    faults/file_sites.cc faults/file_sites.h
    faults/fault_timeline.h
    faults/faulted_client.h
    faults/faulty_backend.cc faults/faulty_backend.h
    faults/faulty_store.cc faults/faulty_store.h
    faults/file_system_choice.cc faults/file_system_choice.h
    faults/folder_faults.cc
    faults/laggable.h
    faults/link_faults.h
    faults/long_fault_driver.cc faults/long_fault_driver.h
    faults/long_fault_options.cc faults/long_fault_options.h
    faults/node_faults.cc
    faults/proxied.h
    faults/request_fate.cc faults/request_fate.h
    faults/proxy/effects_text.cc faults/proxy/effects_text.h
    faults/proxy/endpoint.cc faults/proxy/endpoint.h
    faults/proxy/lane.cc faults/proxy/lane.h
    faults/proxy/node_links.cc faults/proxy/node_links.h
    faults/proxy/stream_fault.h
    faults/proxy/tcp_connection.cc faults/proxy/tcp_connection.h
    faults/proxy/tcp_link.cc faults/proxy/tcp_link.h
    faults/proxy/tcp_proxy.cc faults/proxy/tcp_proxy.h
    faults/wire/client_links.cc faults/wire/client_links.h
    faults/wire/wire_fault.h
    faults/wire/wire_faults.cc

    formats/foreign/appended_texts.cc formats/foreign/appended_texts.h
    formats/foreign/awdit_reader.cc
    formats/foreign/dbcop_reader.cc
    formats/foreign/export.cc formats/foreign/export.h
    formats/foreign/foreign_history.cc formats/foreign/foreign_history.h
    formats/foreign/forms.cc formats/foreign/forms.h
    formats/foreign/hist_reader.cc
    formats/foreign/initial_values.cc formats/foreign/initial_values.h
    formats/foreign/jepsen_history.cc formats/foreign/jepsen_history.h
    formats/foreign/jepsen_reader.cc
    formats/foreign/own_reader.cc
    formats/foreign/plume_reader.cc
    formats/foreign/readers.h
    formats/foreign/reading.h
    formats/foreign/recognise.cc
    formats/foreign/steps_reader.cc
    formats/history/call_lines.cc formats/history/call_lines.h
    formats/history/doubts.cc formats/history/doubts.h
    formats/history/event_clash.cc formats/history/event_clash.h
    formats/history/history_file.h
    formats/history/history_header.cc formats/history/history_header.h
    formats/history/history_reader.cc
    formats/history/history_writer.cc
    formats/history/log_marks.cc formats/history/log_marks.h
    formats/history/operation_line.cc formats/history/operation_line.h
    formats/history/string_table.h
    formats/history/view_lines.cc formats/history/view_lines.h
    formats/history/json/member_slips.cc formats/history/json/member_slips.h
    formats/history/shiviz/shiviz.h
    formats/history/shiviz/shiviz_expression.cc formats/history/shiviz/shiviz_expression.h
    formats/history/shiviz/shiviz_reader.cc
    formats/history/shiviz/shiviz_writer.cc
    formats/json/json_codec.cc formats/json/json_codec.h
    formats/json/json_datum.cc formats/json/json_datum.h
    formats/json/packed_data.cc formats/json/packed_data.h
    formats/json/json_document.cc formats/json/json_document.h
    formats/json/json_fields.cc formats/json/json_fields.h
    formats/json/json_node.cc formats/json/json_node.h
    formats/json/json_slip.cc formats/json/json_slip.h
    formats/json/json_strict.cc formats/json/json_strict.h
    formats/json/json_text.cc formats/json/json_text.h
    formats/json/json_writer.h

    report/annotation.cc report/annotation.h
    report/broken_guarantee.cc report/broken_guarantee.h
    report/clock_report.cc report/clock_report.h
    report/data_block.cc report/data_block.h
    report/html_report.cc report/html_report.h
    report/markup.cc report/markup.h
    report/page_files.cc report/page_files.h
    ${page_assets} report/page_assets.h
    report/timeline_svg.cc report/timeline_svg.h
    report/calls/call_picture.cc report/calls/call_picture.h
    report/calls/canvas.h
    report/calls/network_picture.cc report/calls/network_picture.h
    report/calls/call_table.cc report/calls/call_table.h
    report/calls/power_loss_table.cc report/calls/power_loss_table.h
    report/conflict/conflict.cc report/conflict/conflict.h
    report/conflict/conflict_svg.cc report/conflict/conflict_svg.h
    report/conflict/conflict_text.cc report/conflict/conflict_text.h
    report/conflict/window.cc report/conflict/window.h
    report/keys/keyed_chain.cc report/keys/keyed_chain.h
    report/keys/keyed_page.cc report/keys/keyed_page.h
    report/keys/keyed_picture.cc report/keys/keyed_picture.h
    report/keys/keyed_report.cc report/keys/keyed_report.h
    report/keys/keyed_words.cc report/keys/keyed_words.h
    report/regression/api_calls.cc report/regression/api_calls.h
    report/regression/api_source.cc
    report/regression/cpp_source.cc
    report/regression/plain_test.cc
    report/regression/node_source.cc
    report/regression/python_source.cc
    report/regression/regression.cc report/regression/regression.h
    report/regression/test_source.cc report/regression/test_source.h
    report/summary/broken_text.cc report/summary/broken_text.h
    report/summary/coverage_text.cc report/summary/coverage_text.h
    report/summary/kind_text.cc report/summary/kind_text.h
    report/summary/option_spelling.cc report/summary/option_spelling.h
    report/summary/step_text.cc report/summary/step_text.h
    report/summary/summary_text.cc report/summary/summary_text.h
    report/summary/test_advice.cc report/summary/test_advice.h
    report/summary/workload_notes.cc report/summary/workload_notes.h

    run/agreement.cc run/agreement.h
    run/api_run.cc run/api_run.h
    run/burst.cc run/burst.h
    run/model_steps.cc run/model_steps.h
    run/response_size.cc run/response_size.h
    run/backend_calls.cc run/backend_calls.h
    run/backend_resets.cc run/backend_resets.h
    run/call_errors.h
    run/call_monitor.cc run/call_monitor.h
    run/call_outcomes.cc run/call_outcomes.h
    run/checked_in.h
    run/client_driver.cc run/client_driver.h
    run/coverage.cc run/coverage.h
    run/decided_calls.cc run/decided_calls.h
    run/driver.cc run/driver.h
    run/ending.cc run/ending.h
    run/page_cache.cc run/page_cache.h
    run/run_gaps.cc run/run_gaps.h
    run/run_points.cc run/run_points.h
    run/network/raft_rules.cc run/network/raft_rules.h
    run/fresh_name.cc run/fresh_name.h
    run/inconclusive.cc run/inconclusive.h
    run/interrupted.h
    run/kept_connections.cc run/kept_connections.h
    run/late_listing.cc run/late_listing.h
    run/method_calls.cc run/method_calls.h
    run/recorded_script.cc run/recorded_script.h
    run/recovery.cc run/recovery.h
    run/replayer.cc run/replayer.h
    run/retries.h
    run/run.cc run/run.h
    run/run_limits.h
    run/run_again.cc run/run_again.h
    run/run_calls.cc
    run/run_parts.h
    run/remote_run.h
    run/run_record.cc run/run_record.h
    run/run_scheduler.cc run/run_scheduler.h
    run/run_setup.cc run/run_setup.h
    run/settled_reads.cc run/settled_reads.h
    run/awaited_read.cc run/awaited_read.h
    run/store_closing.cc run/store_closing.h
    run/steering.cc run/steering.h
    run/store_limit.h
    run/subscriptions.cc run/subscriptions.h
    run/network/change_text.cc run/network/change_text.h
    run/network/network_driver.cc run/network/network_driver.h run/network/network_record.cc
    run/network/network_ending.cc run/network/network_ending.h
    run/network/network_run.cc run/network/network_run.h
    run/network/network_runner.cc run/network/network_runner.h
    run/record/call_groups.cc run/record/call_groups.h
    run/record/call_session.cc run/record/call_session.h
    run/record/checked_backend.cc run/record/checked_backend.h
    run/record/checked_session.cc run/record/checked_session.h
    run/record/hold_events.cc run/record/hold_events.h
    run/record/listed_entries.h
    run/record/listed_names.cc run/record/listed_names.h
    run/record/payload.cc run/record/payload.h
    run/record/recorded_value.cc run/record/recorded_value.h
    run/record/recorder.cc run/record/recorder.h
    run/record/recorder_calls.cc
    run/record/recorder_listed.cc
    run/record/recorder_transactions.cc
    run/record/session_powers.cc run/record/session_powers.h
    run/record/shaped_value.cc run/record/shaped_value.h
    run/schedule/backoff.h
    run/schedule/fiber.cc run/schedule/fiber.h
    run/schedule/manual_runtime.h
    run/schedule/scheduler.cc run/schedule/scheduler.h
    run/schedule/scheduler_impl.h
    run/schedule/stack_guard.cc run/schedule/stack_guard.h
    run/schedule/status_board.cc run/schedule/status_board.h
    run/schedule/steady_runtime.h
    run/schedule/suspension_detector.cc run/schedule/suspension_detector.h
    run/schedule/threads_lock.h
    run/schedule/threads_scheduler.cc run/schedule/threads_scheduler.h
    run/schedule/threads_scheduler_impl.h
    run/schedule/stuck_run.h
    run/schedule/turn_queue.cc run/schedule/turn_queue.h
    run/schedule/watchdog.cc run/schedule/watchdog.h
    run/schedule/loop/event_loop.cc run/schedule/loop/event_loop.h
    run/schedule/picking/id_set.h
    run/schedule/picking/picker.cc run/schedule/picking/picker.h
    run/schedule/picking/rare_paths.cc run/schedule/picking/rare_paths.h

    shrink/budget.cc shrink/budget.h
    shrink/default_time.h
    shrink/shrink.cc shrink/shrink.h
    shrink/shrink_shape.cc
    shrink/shrinker.cc shrink/shrinker.h
    shrink/causes/known_causes.cc shrink/causes/known_causes.h
    shrink/causes/cause_pass.cc shrink/causes/cause_pass.h
    shrink/causes/repeated_failures.cc shrink/causes/repeated_failures.h
    shrink/causes/loss_extent.cc shrink/causes/loss_extent.h
    shrink/causes/needed_faults.cc shrink/causes/needed_faults.h
    shrink/replay/classes.h
    shrink/replay/delays.cc shrink/replay/delays.h
    shrink/scripts/contract_bounds.cc shrink/scripts/contract_bounds.h
    shrink/scripts/delayed_scripts.cc shrink/scripts/delayed_scripts.h
    shrink/scripts/drop_elements.h
    shrink/scripts/fewer_long_faults.cc shrink/scripts/fewer_long_faults.h
    shrink/scripts/guesses.cc shrink/scripts/guesses.h
    shrink/scripts/long_scripts.cc shrink/scripts/long_scripts.h
    shrink/scripts/periods.cc shrink/scripts/periods.h
    shrink/scripts/phases.cc shrink/scripts/phases.h shrink/scripts/point_scripts.cc shrink/scripts/point_scripts.h
    shrink/scripts/burst_scripts.cc shrink/scripts/burst_scripts.h
    shrink/scripts/random_schedule.h
    shrink/scripts/network_scripts.cc shrink/scripts/network_scripts.h
    shrink/scripts/script_edits.cc shrink/scripts/script_edits.h
    shrink/scripts/script_shrinker.cc shrink/scripts/script_shrinker.h
    shrink/scripts/script_trials.cc shrink/scripts/script_trials.h
    shrink/scripts/simpler_invocations.cc shrink/scripts/simpler_invocations.h
    shrink/scripts/simpler_names.cc shrink/scripts/simpler_names.h
    shrink/scripts/simpler_scripts.cc shrink/scripts/simpler_scripts.h
    shrink/scripts/symptom.cc shrink/scripts/symptom.h
    shrink/scripts/variations.cc shrink/scripts/variations.h

    store/adapter_kind.h
    store/backend_powers.h
    store/backend_url.cc store/backend_url.h
    store/call.h
    store/call_breakpoint.h
    store/call_variant.h
    store/contract_in_effect.h
    store/conditional_writes.h
    store/file_system.h
    store/guarantee_ids.cc store/guarantee_ids.h
    store/has_blind_spots.h
    store/object_store.cc
    store/offers_api.h
    store/parsed_offers.cc store/parsed_offers.h
    store/optional_methods.h
    store/output_marks.cc store/output_marks.h
    store/overlap_counter.h
    store/owns_cluster.h
    store/owns_folder.h
    store/reads_many.h
    store/reports_crashes.h
    store/runtime.h
    store/s3_client.h
    store/served_store.h
    store/server_logs.h
    store/settings.cc store/settings.h
    store/simulated.h
    store/speaks_exec.h
    store/takes_turns.h
    store/value_shape.h
    store/verb.h
    store/view_reporter.h
    store/key_value/key_value_backend.cc store/key_value/key_value_backend.h
    store/key_value/key_value_extras.cc store/key_value/key_value_extras.h
    store/key_value/key_value_session.cc store/key_value/key_value_session.h
    store/key_value/transaction_steps.cc store/key_value/transaction_steps.h
    store/object_log/object_format.cc store/object_log/object_format.h
    store/object_log/object_log.cc store/object_log/object_log.h
    store/object_log/object_log_session.cc store/object_log/object_log_session.h
    store/object_log/resume_position.cc store/object_log/resume_position.h
    store/object_log/slot_key.h
    store/table/api_backend.cc store/table/api_backend.h
    store/table/api_watch.cc store/table/api_watch.h
    store/table/call_stack.cc store/table/call_stack.h
    store/network_steps.h
    store/node_context.h
    store/nodes/node_life.cc store/nodes/node_life.h
    store/nodes/node_network.cc store/nodes/node_network.h
    store/nodes/node_event_queue.h
    store/table/open_store.cc store/table/open_store.h
    store/table/reference_model.cc store/table/reference_model.h
    store/table/burst_threads.cc store/table/burst_threads.h
    store/table/kept_results.cc store/table/kept_results.h
    store/table/store_error.cc store/table/store_error.h
    store/table/plain_store.cc store/table/plain_store.h
    store/quiet_mutex.h
    store/point_channel.cc store/point_channel.h
    store/table/store_points.cc store/table/store_points.h
    store/table/store_clock.cc store/table/store_clock.h
    store/table/throw_site.cc
    store/table/user_code.cc store/table/user_code.h
    store/table/watched_store.cc store/table/watched_store.h
    store/waited_days.h

    support/current_exception.cc support/current_exception.h
    support/given_variables.cc support/given_variables.h
    support/machine_limits.cc support/machine_limits.h
    support/percent_escapes.cc support/percent_escapes.h
    support/refusal.h
    support/result.cc support/result.h
    support/scope_end.h
    support/secret_pieces.cc support/secret_pieces.h
    support/secrets.cc support/secrets.h
    support/version.cc support/version.h
    support/files/byte_input.cc support/files/byte_input.h
    support/files/file_descriptor.h
    support/files/file_name.h
    support/files/files.cc support/files/files.h
    support/files/folders.h
    support/files/unwatched_reads.h
    support/files/out_folder.h
    support/files/output_capture.cc support/files/output_capture.h
    support/files/own_program.cc support/files/own_program.h
    support/files/removal.cc support/files/removal.h
    support/files/store_lock.cc support/files/store_lock.h
    support/files/temporary_folder.cc support/files/temporary_folder.h
    support/files/text_input.cc support/files/text_input.h
    support/files/unpacker.cc support/files/unpacker.h
    support/text/base64.cc support/text/base64.h
    support/text/hex_hash.cc support/text/hex_hash.h
    support/text/nearest_word.cc support/text/nearest_word.h
    support/text/path_escape.cc support/text/path_escape.h
    support/text/expected.cc support/text/expected.h
    support/text/refusal.h
    support/text/shell_word.cc support/text/shell_word.h
    support/text/slips.cc support/text/slips.h
    support/text/words.cc support/text/words.h

    workload/cascade/cascade.cc workload/cascade/cascade.h
    workload/cascade/cascade_calls.cc
    workload/cascade/cascade_client.h
    workload/cascade/cascade_limits.cc
    workload/cascade/cascade_methods.cc
    workload/cascade/cascade_program.cc
    workload/cascade/cascade_shapes.cc
    workload/cascade/cascade_transactions.cc
    workload/cascade/latency.cc workload/cascade/latency.h
    workload/cascade/listed_pause.h
    workload/disk/error_sweep.cc workload/disk/error_sweep.h
    workload/disk/node_sweep.cc workload/disk/node_sweep.h
    workload/disk/site_ledger.cc workload/disk/site_ledger.h
    workload/disk/folder_planner.cc workload/disk/folder_planner.h
    workload/disk/image_judge.cc workload/disk/image_judge.h
    workload/disk/image_script.cc workload/disk/image_script.h
    workload/plan/call_script.h
    workload/plan/choice_streams.cc workload/plan/choice_streams.h
    workload/plan/choices.cc workload/plan/choices.h
    workload/plan/fault_kind.cc workload/plan/fault_kind.h
    workload/plan/guide.h
    workload/plan/long_fault.cc workload/plan/long_fault.h
    workload/plan/method_knobs.h
    workload/plan/plan.cc workload/plan/plan.h
    workload/plan/plan_file.cc workload/plan/plan_file.h
    workload/plan/plan_upgrade.cc workload/plan/plan_upgrade.h
    workload/plan/planned_call.h
    workload/plan/program.cc workload/plan/program.h
    workload/plan/script_file.cc workload/plan/script_file.h
    workload/plan/script_rules.cc workload/plan/script_rules.h
    workload/plan/seed_turns.h
    workload/plan/shape_draws.h
    workload/plan/split_mix.h
    workload/plan/variety.cc workload/plan/variety.h
    workload/survey/api_survey.cc workload/survey/api_survey.h
    workload/survey/capacity.cc workload/survey/capacity.h
    workload/survey/checked_trials.cc workload/survey/checked_trials.h
    workload/survey/large_values.cc workload/survey/large_values.h
    workload/survey/legal_variation.cc workload/survey/legal_variation.h
    workload/survey/network_pace.cc workload/survey/network_pace.h
    workload/survey/store_limits.cc workload/survey/store_limits.h
    workload/survey/trials.cc workload/survey/trials.h
    workload/table/api_menu.cc workload/table/api_menu.h
    workload/table/api_script.cc workload/table/api_script.h
    workload/table/argument_draws.cc workload/table/argument_draws.h
    workload/table/arguments.cc workload/table/arguments.h
    workload/table/call_draws.cc workload/table/call_draws.h
    workload/table/call_secrets.cc workload/table/call_secrets.h
    workload/table/chain_draws.cc workload/table/chain_draws.h
    workload/table/client_restarts.cc workload/table/client_restarts.h
    workload/table/effect_draws.cc workload/table/effect_draws.h
    workload/table/fault_draws.cc workload/table/fault_draws.h
    workload/table/fill_draws.cc workload/table/fill_draws.h
    workload/table/cluster_draws.cc workload/table/cluster_draws.h
    workload/table/damage_draws.cc workload/table/damage_draws.h
    workload/table/kill_draws.cc workload/table/kill_draws.h
    workload/table/life_draws.cc workload/table/life_draws.h
    workload/table/burst_draws.cc workload/table/burst_draws.h
    workload/table/foreign_data.cc workload/table/foreign_data.h
    workload/table/gap_table.cc workload/table/gap_table.h
    workload/table/handle_draws.cc workload/table/handle_draws.h
    workload/table/host_shares.h
    workload/table/kind_table.cc workload/table/kind_table.h
    workload/table/leftovers.cc workload/table/leftovers.h
    workload/table/maelstrom_draws.cc workload/table/maelstrom_draws.h
    workload/table/method_draws.cc workload/table/method_draws.h
    workload/table/network/delivery_reads.cc workload/table/network/delivery_reads.h
    workload/table/network/lag_draws.cc workload/table/network/lag_draws.h
    workload/table/network/network_draws.cc workload/table/network/network_draws.h
    workload/table/network/network_entries.cc workload/table/network/network_entries.h
    workload/table/network/node_draws.cc workload/table/network/node_draws.h
    workload/table/network/rough_links.cc workload/table/network/rough_links.h
    workload/table/network/network_offer.cc workload/table/network/network_offer.h
    workload/table/probing_calls.cc workload/table/probing_calls.h
    workload/table/offer.cc workload/table/offer.h
    workload/table/option_draws.cc workload/table/option_draws.h
    workload/table/plain_calls.cc workload/table/plain_calls.h
    workload/table/dictionary.cc workload/table/dictionary.h
    workload/table/point_draws.cc workload/table/point_draws.h
    workload/table/pools.cc workload/table/pools.h
    workload/table/revisions.cc workload/table/revisions.h
    workload/table/scale_draws.cc workload/table/scale_draws.h
    workload/table/small_draws.cc workload/table/small_draws.h
    workload/table/store_access.cc workload/table/store_access.h
    workload/table/earlier_results.cc workload/table/earlier_results.h
    workload/table/log_draws.cc workload/table/log_draws.h
    workload/table/operation_draws.cc workload/table/operation_draws.h
    workload/table/result_links.cc workload/table/result_links.h
    workload/table/queue_drain.cc workload/table/queue_drain.h
    workload/table/store_guard.cc workload/table/store_guard.h
    workload/table/targets.cc workload/table/targets.h
    workload/table/tour_draws.cc workload/table/tour_draws.h
    workload/table/watch_draws.cc workload/table/watch_draws.h
  DEPS
    causalcheck::checker
    Boost::headers
    Threads::Threads
    fmt::fmt
  PRIVATE_DEPS
    ${CMAKE_DL_LIBS}
    Boost::context
    nlohmann_json::nlohmann_json
    simdjson::simdjson
    Iconv::Iconv ZLIB::ZLIB
    zstd)

# The commit is looked up at each build; what includes it is compiled again only when it is another one.
add_custom_target(causalcheck_commit
  COMMAND ${CMAKE_COMMAND} -D SOURCE=${PROJECT_SOURCE_DIR} -D HEADER=${CMAKE_CURRENT_BINARY_DIR}/generated/commit.h
          -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake
  BYPRODUCTS ${CMAKE_CURRENT_BINARY_DIR}/generated/commit.h
  VERBATIM)
add_dependencies(causalcheck_harness causalcheck_commit)
set_source_files_properties(support/version.cc PROPERTIES
  COMPILE_DEFINITIONS CAUSALCHECK_VERSION="${PROJECT_VERSION}"
  INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR})

causalcheck_add_header_aliases(harness)
