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
    ${page}/model/layout.js
    ${page}/model/exports.js
    ${page}/model/fragment.js
    ${page}/model/compare.js
    ${page}/model/live_block.js
    ${page}/view/dom.js
    ${page}/view/places.js
    ${page}/view/labels.js
    ${page}/view/edges.js
    ${page}/view/lanes.js
    ${page}/view/timeline.js
    ${page}/view/inspector.js
    ${page}/view/overview.js
    ${page}/view/compare_view.js
    ${page}/view/help.js
    ${page}/view/toolbar.js
    ${page}/view/lens.js
    ${page}/view/keys.js
    ${page}/view/app.js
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
    adapter_kind.h
    backend.h
    backend_powers.h
    backend_url.cc backend_url.h
    conditional_writes.h
    file_system.h
    key_value_store.h
    key_value_transactions.h
    object_store.cc object_store.h
    overlap_counter.h
    has_blind_spots.h
    owns_cluster.h
    owns_folder.h
    reads_many.h
    refusal.h
    reports_crashes.h
    result.cc result.h
    runtime.h
    secrets.cc secrets.h
    server_logs.h
    guarantee_ids.cc guarantee_ids.h
    settings.cc settings.h
    simulated.h
    speaks_exec.h
    takes_turns.h
    transactions.h
    call.h
    call_variant.h
    served_store.h
    verb.h
    key_value_methods.h
    offers_api.h
    optional_methods.h
    store_upkeep.h
    value_shape.h
    version.cc version.h
    view_reporter.h
    api/api_menu.cc api/api_menu.h api/api_script.cc api/api_script.h
    api/chain_draws.cc api/chain_draws.h
    api/fault_draws.cc api/fault_draws.h
    api/revisions.cc api/revisions.h
    api/run_kinds.cc api/run_kinds.h
    api/transaction_draws.cc api/transaction_draws.h
    api/watch_draws.cc api/watch_draws.h
    api/argument_draws.cc api/argument_draws.h
    api/arguments.cc api/arguments.h
    api/call_secrets.cc api/call_secrets.h
    api/foreign_data.cc api/foreign_data.h
    api/offer.cc api/offer.h
    api/store_access.cc api/store_access.h
    api/store_guard.cc api/store_guard.h
    api/pools.cc api/pools.h

    api_store/api_backend.cc api_store/api_backend.h api_store.h
    api_store/api_watch.cc api_store/api_watch.h
    api_store/plain_store.cc api_store/plain_store.h
    api_store/quiet_mutex.h
    api_store/open_store.cc api_store/open_store.h
    api_store/watched_store.cc api_store/watched_store.h

    campaign/api/api_survey.cc campaign/api/api_survey.h
    campaign/api/legal_variation.cc campaign/api/legal_variation.h
    campaign/api/store_limits.cc campaign/api/store_limits.h
    campaign/api/known_causes.cc campaign/api/known_causes.h
    campaign/api/plain_failure.cc campaign/api/plain_failure.h
    campaign/artifacts.cc campaign/artifacts.h
    campaign/backend_subject.cc
    campaign/broken_text.cc campaign/broken_text.h
    campaign/scripts/contract_bounds.cc campaign/scripts/contract_bounds.h
    campaign/scripts/delayed_scripts.cc campaign/scripts/delayed_scripts.h
    campaign/scripts/guesses.cc campaign/scripts/guesses.h
    campaign/folder/folder_planner.cc campaign/folder/folder_planner.h
    campaign/folder/folder_scripts.cc campaign/folder/folder_scripts.h
    campaign/folder/image_judge.cc campaign/folder/image_judge.h
    campaign/folder/image_script.cc campaign/folder/image_script.h
    campaign/scripts/fewer_long_faults.cc campaign/scripts/fewer_long_faults.h
    campaign/scripts/long_scripts.cc campaign/scripts/long_scripts.h
    campaign/scripts/script_edits.cc campaign/scripts/script_edits.h
    campaign/scripts/script_shrinker.cc campaign/scripts/script_shrinker.h
    campaign/regression/api_calls.cc campaign/regression/api_calls.h
    campaign/regression/api_source.cc campaign/regression/cpp_source.cc
    campaign/regression/direct_calls.cc campaign/regression/direct_calls.h
    campaign/regression/node_source.cc campaign/regression/python_source.cc
    campaign/regression/regression.cc campaign/regression/regression.h
    campaign/regression/test_source.cc campaign/regression/test_source.h
    campaign/scripts/script_trials.cc campaign/scripts/script_trials.h
    campaign/scripts/simpler_invocations.cc campaign/scripts/simpler_invocations.h
    campaign/scripts/simpler_scripts.cc campaign/scripts/simpler_scripts.h
    campaign/scripts/symptom.cc campaign/scripts/symptom.h
    campaign/scripts/drop_elements.h
    campaign/scripts/random_schedule.h
    campaign/simulation/step_text.cc campaign/simulation/step_text.h
    campaign/campaign.cc campaign/campaign.h
    campaign/campaign_options.cc
    campaign/campaign_shrink.cc campaign/campaign_shrink.h
    campaign/campaign_summary.cc campaign/campaign_summary.h
    campaign/campaign_verdict.cc
    campaign/corpus.cc campaign/corpus.h
    campaign/coverage_text.cc campaign/coverage_text.h
    campaign/gaps.cc campaign/gaps.h
    campaign/named_test.cc campaign/named_test.h campaign/named_test_replay.cc
    campaign/offered.cc campaign/offered.h
    campaign/intermission.h
    campaign/run_again.h
    campaign/run_facts.cc campaign/run_facts.h
    campaign/same_backend.cc campaign/same_backend.h
    campaign/saved_run.cc campaign/saved_run.h
    campaign/shrink.cc campaign/shrink.h
    campaign/shrink_shape.cc
    campaign/shrinker.cc campaign/shrinker.h
    campaign/summary_text.cc campaign/summary_text.h
    campaign/subject.h
    campaign/threads/thread_shares.cc campaign/threads/thread_shares.h
    campaign/workload_notes.cc campaign/workload_notes.h
    campaign/again/afresh.cc campaign/again/afresh.h
    campaign/again/classes.h
    campaign/again/debugging.h
    campaign/again/delays.cc campaign/again/delays.h
    campaign/again/from_files.h
    campaign/again/look_again.cc campaign/again/look_again.h
    campaign/again/recorded.cc campaign/again/recorded.h
    campaign/again/replay_pass.cc campaign/again/replay_pass.h
    campaign/again/script.cc campaign/again/script.h
    campaign/again/series.cc campaign/again/series.h
    campaign/again/steady.cc campaign/again/steady.h
    campaign/again/watched_runner.h
    campaign/levels/level_ladder.cc campaign/levels/level_ladder.h
    campaign/known/known_failures.cc campaign/known/known_failures.h

    faults/disk_faults.h
    faults/exchange.h
    faults/fails_over.h
    faults/fault_injector.cc faults/fault_injector.h
    faults/fault_powers.cc faults/fault_powers.h
    faults/fault_tally.cc faults/fault_tally.h
    faults/fault_timeline.h
    faults/faulted_client.h
    faults/faulty_backend.cc faults/faulty_backend.h
    faults/faulty_store.cc faults/faulty_store.h
    faults/laggable.h
    faults/link_faults.h
    faults/long_fault_driver.cc faults/long_fault_driver.h
    faults/file_system_choice.cc faults/file_system_choice.h
    faults/folder_faults.cc
    faults/long_fault_options.cc faults/long_fault_options.h
    faults/node_faults.cc
    faults/proxied.h
    faults/request_fate.cc faults/request_fate.h
    faults/wire/client_links.cc faults/wire/client_links.h
    faults/wire/wire_fault.h
    faults/wire/wire_faults.cc

    files/byte_input.cc files/byte_input.h
    files/file_descriptor.h
    files/files.cc files/files.h
    files/folders.h files/out_folder.h
    files/temporary_folder.cc files/temporary_folder.h
    files/text_input.cc files/text_input.h
    files/unpacker.cc files/unpacker.h

    foreign/appended_texts.cc foreign/appended_texts.h
    foreign/awdit_reader.cc
    foreign/dbcop_reader.cc
    foreign/export.cc foreign/export.h
    foreign/foreign_history.cc foreign/foreign_history.h
    foreign/forms.cc foreign/forms.h
    foreign/hist_reader.cc
    foreign/initial_values.cc foreign/initial_values.h
    foreign/jepsen_history.cc foreign/jepsen_history.h
    foreign/jepsen_reader.cc
    foreign/own_reader.cc
    foreign/plume_reader.cc
    foreign/readers.h
    foreign/reading.h
    foreign/recognise.cc
    foreign/steps_reader.cc

    history/call_lines.cc history/call_lines.h
    history/doubts.cc history/doubts.h
    history/event_clash.cc history/event_clash.h
    history/history_file.h
    history/history_header.cc history/history_header.h
    history/history_reader.cc
    history/history_writer.cc
    history/log_marks.cc history/log_marks.h
    history/operation_line.cc history/operation_line.h
    history/string_table.h
    history/view_lines.cc history/view_lines.h
    history/json/member_slips.cc history/json/member_slips.h
    history/shiviz/shiviz.h
    history/shiviz/shiviz_expression.cc history/shiviz/shiviz_expression.h
    history/shiviz/shiviz_reader.cc
    history/shiviz/shiviz_writer.cc

    json/json_codec.cc json/json_codec.h
    json/json_datum.cc json/json_datum.h
    json/json_document.cc json/json_document.h
    json/json_fields.cc json/json_fields.h
    json/json_node.cc json/json_node.h
    json/json_slip.cc json/json_slip.h
    json/json_strict.cc json/json_strict.h
    json/json_text.cc json/json_text.h
    json/json_writer.h

    key_value/key_value_backend.cc key_value/key_value_backend.h
    key_value/key_value_session.cc key_value/key_value_session.h
    key_value/key_value_extras.cc key_value/key_value_extras.h
    key_value/transaction_steps.cc key_value/transaction_steps.h

    object_log/object_format.cc object_log/object_format.h
    object_log/object_log.cc object_log/object_log.h
    object_log/object_log_session.cc object_log/object_log_session.h
    object_log/resume_position.cc object_log/resume_position.h
    object_log/slot_key.h

    plan/call_script.h
    plan/choice_streams.cc plan/choice_streams.h
    plan/choices.cc plan/choices.h
    plan/fault_kind.cc plan/fault_kind.h
    plan/guide.h
    plan/long_fault.cc plan/long_fault.h
    plan/plan.cc plan/plan.h
    plan/plan_file.cc plan/plan_file.h
    plan/method_knobs.h
    plan/planned_call.h
    plan/program.cc plan/program.h
    plan/script_file.cc plan/script_file.h
    plan/script_rules.cc plan/script_rules.h
    plan/shape_draws.h
    plan/split_mix.h
    plan/variety.cc plan/variety.h

    proxy/effects_text.cc proxy/effects_text.h
    proxy/endpoint.cc proxy/endpoint.h
    proxy/lane.cc proxy/lane.h
    proxy/node_links.cc proxy/node_links.h
    proxy/stream_fault.h
    proxy/tcp_connection.cc proxy/tcp_connection.h
    proxy/tcp_link.cc proxy/tcp_link.h
    proxy/tcp_proxy.cc proxy/tcp_proxy.h

    record/call_groups.cc record/call_groups.h
    record/call_session.cc record/call_session.h
    record/checked_backend.cc record/checked_backend.h
    record/checked_session.cc record/checked_session.h
    record/hold_events.cc record/hold_events.h
    record/listed_entries.h
    record/listed_names.cc record/listed_names.h
    record/payload.cc record/payload.h
    record/recorded_value.cc record/recorded_value.h
    record/recorder.cc record/recorder.h
    record/recorder_calls.cc
    record/recorder_listed.cc
    record/recorder_transactions.cc
    record/session_powers.cc record/session_powers.h
    record/shaped_value.cc record/shaped_value.h

    report/annotation.cc report/annotation.h
    report/broken_guarantee.cc report/broken_guarantee.h
    report/clock_report.cc report/clock_report.h
    report/data_block.cc report/data_block.h
    report/html_report.cc report/html_report.h
    report/markup.cc report/markup.h
    report/timeline_svg.cc report/timeline_svg.h
    ${page_assets} report/page_assets.h
    report/conflict/conflict.cc report/conflict/conflict.h
    report/calls/call_picture.cc report/calls/call_picture.h
    report/calls/call_table.cc report/calls/call_table.h
    report/conflict/conflict_svg.cc report/conflict/conflict_svg.h
    report/conflict/conflict_text.cc report/conflict/conflict_text.h
    report/conflict/window.cc report/conflict/window.h
    report/keys/keyed_chain.cc report/keys/keyed_chain.h
    report/keys/keyed_page.cc report/keys/keyed_page.h
    report/keys/keyed_picture.cc report/keys/keyed_picture.h
    report/keys/keyed_report.cc report/keys/keyed_report.h
    report/keys/keyed_words.cc report/keys/keyed_words.h

    run/agreement.cc run/agreement.h
    run/api_run.cc run/api_run.h
    run/backend_calls.cc run/backend_calls.h
    run/call_errors.h
    run/method_calls.cc run/method_calls.h
    run/subscriptions.cc run/subscriptions.h
    run/call_monitor.cc run/call_monitor.h
    run/call_outcomes.cc run/call_outcomes.h
    run/checked_in.h
    run/coverage.cc run/coverage.h
    run/decided_calls.cc run/decided_calls.h
    run/fresh_name.cc run/fresh_name.h
    run/inconclusive.cc run/inconclusive.h
    run/interrupted.h
    run/late_listing.cc run/late_listing.h
    run/recorded_script.cc run/recorded_script.h
    run/recovery.cc run/recovery.h
    run/replayer.cc run/replayer.h
    run/retries.h
    run/run.cc run/run.h run/run_clients.cc run/run_parts.h
    run/run_record.cc run/run_record.h
    run/run_setup.cc run/run_setup.h
    run/settled_reads.cc run/settled_reads.h
    run/steering.cc run/steering.h
    run/store_limit.h
    run/cascade/cascade.cc run/cascade/cascade.h
    run/cascade/cascade_calls.cc
    run/cascade/cascade_client.h
    run/cascade/cascade_limits.cc
    run/cascade/cascade_methods.cc
    run/cascade/cascade_program.cc
    run/cascade/cascade_shapes.cc
    run/cascade/cascade_transactions.cc
    run/cascade/latency.cc run/cascade/latency.h
    run/cascade/listed_pause.h

    schedule/backoff.h
    schedule/fiber.cc schedule/fiber.h
    schedule/manual_runtime.h
    schedule/scheduler.cc schedule/scheduler.h
    schedule/scheduler_impl.h
    schedule/stack_guard.cc schedule/stack_guard.h
    schedule/status_board.cc schedule/status_board.h
    schedule/steady_runtime.h
    schedule/suspension_detector.cc schedule/suspension_detector.h
    schedule/threads_lock.h
    schedule/threads_scheduler.cc schedule/threads_scheduler.h
    schedule/threads_scheduler_impl.h
    schedule/turn_queue.cc schedule/turn_queue.h
    schedule/watchdog.cc schedule/watchdog.h
    schedule/loop/event_loop.cc schedule/loop/event_loop.h
    schedule/picking/id_set.h
    schedule/picking/picker.cc schedule/picking/picker.h
    schedule/picking/rare_paths.cc schedule/picking/rare_paths.h

    text/base64.cc text/base64.h
    text/hex_hash.cc text/hex_hash.h
    text/nearest_word.cc text/nearest_word.h
    text/path_escape.cc text/path_escape.h
    text/refusal.cc text/refusal.h
    text/shell_word.cc text/shell_word.h
    text/slips.cc text/slips.h
    text/words.cc text/words.h
  DEPS
    causalcheck::checker
    Boost::headers
    Threads::Threads
    fmt::fmt
  PRIVATE_DEPS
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
set_source_files_properties(version.cc PROPERTIES
  COMPILE_DEFINITIONS CAUSALCHECK_VERSION="${PROJECT_VERSION}"
  INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR})

causalcheck_forward_moved_headers(harness ${CMAKE_CURRENT_SOURCE_DIR}/moved_headers.txt)
