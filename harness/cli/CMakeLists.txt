# The skeletons in other languages, and the libraries that they use.
foreach(example IN ITEMS PYTHON_LOG=skeletons/log.py PYTHON_KEYS=skeletons/keys.py PYTHON_TEST=skeletons/suite.py
                         GO_STORE=skeletons/go/store.go GO_PROTOCOL=skeletons/go/protocol.go
                         GO_TEST=skeletons/go/store_test.go RUST_STORE=skeletons/rust/main.rs
                         RUST_PROTOCOL=skeletons/rust/protocol.rs RUST_TEST=skeletons/rust/causalcheck.rs
                         NODE_TABLE_TEST=skeletons/tests/store.mjs PYTHON_TABLE_TEST=skeletons/tests/store.py
                         GO_TABLE_TEST=skeletons/tests/store_test.go RUST_TABLE_TEST=skeletons/tests/store.rs
                         CPP_TABLE_TEST=skeletons/tests/store_test.cc.in CPP_TABLE_CMAKE=skeletons/tests/store.cmake
                         SYNC_ENGINE=skeletons/sync/engine.mjs SYNC_TEST=skeletons/sync/suite.mjs
                         SYNC_TYPES=../adapters/sync/node/engine.d.ts
                         PYTHON_LIBRARY=python/causalcheck/__init__.py
                         NODE_SIMULATED=skeletons/simulated.js NODE_SIMULATION=node/simulation.js
                         NODE_SIMULATION_TYPES=node/simulation.d.ts NODE_STEPS=node/simulation-steps.js
                         NODE_WORLD=node/simulation-world.js NODE_S3=node/simulation-s3.js
                         PYTHON_SIMULATED=skeletons/simulated.py PYTHON_SIMULATION=python/causalcheck/simulation.py
                         PYTHON_STEPS=python/causalcheck/_steps.py PYTHON_WORLD=python/causalcheck/_world.py
                         PYTHON_S3=python/causalcheck/_s3.py
                         NODE_FILES=node/simulation-files.js NODE_REQUESTS=node/simulation-requests.js
                         NODE_FETCH=node/simulation-fetch.js
                         PYTHON_CLOCKS=python/causalcheck/_clocks.py PYTHON_FILES=python/causalcheck/_files.py
                         PYTHON_REPLACE=python/causalcheck/_replace.py PYTHON_REQUESTS=python/causalcheck/_requests.py
                         PYTHON_THREADS=python/causalcheck/_threads.py
                         PYTHON_API=python/causalcheck/api.py PYTHON_API_STORE=python/causalcheck/_api_store.py
                         PYTHON_API_MODEL=python/causalcheck/_api_model.py PYTHON_API_WATCH=python/causalcheck/_api_watch.py
                         NODE_API=node/api.js NODE_API_TYPES=node/api.d.ts
                         NODE_API_CLOCK=node/api-clock.js NODE_API_MODEL=node/api-model.js
                         NODE_API_STORE=node/api-store.js NODE_API_VALUES=node/api-values.js
                         NODE_API_NETWORK=node/api-network.js NODE_API_NODE=node/api-node.js
                         NODE_API_RUNTIME=node/api-runtime.js NODE_API_IDLE=node/api-idle.js
                         NODE_API_WATCH=node/api-watch.js NODE_API_ERRORS=node/api-errors.js
                         PYTHON_API_ERRORS=python/causalcheck/_api_errors.py PYTHON_API_NODE=python/causalcheck/_api_node.py
                         PYTHON_API_NETWORK=python/causalcheck/_api_network.py PYTHON_API_HOST=python/causalcheck/_api_host.py
                         PYTHON_API_LOOP=python/causalcheck/_api_loop.py PYTHON_API_COPY=python/causalcheck/_api_copy.py
                         NODE_API_KEPT=node/api-kept.js PYTHON_API_KEPT=python/causalcheck/_api_kept.py
                         NODE_API_POINTS=node/api-points.js NODE_API_STORM=node/api-storm.js
                         PYTHON_API_KEYS=python/causalcheck/_api_keys.py PYTHON_API_POINTS=python/causalcheck/_api_points.py
                         PYTHON_API_BURST=python/causalcheck/_api_burst.py NODE_API_DEVICES=node/api-devices.js
                         NODE_LOG=skeletons/log.js NODE_KEYS=skeletons/keys.js NODE_TEST=skeletons/suite.js
                         NODE_LIBRARY=node/causalcheck.js NODE_TYPES=node/causalcheck.d.ts)
  string(REPLACE "=" ";" example ${example})
  list(GET example 0 name)
  list(GET example 1 file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/libraries/${file})
  file(READ ${PROJECT_SOURCE_DIR}/libraries/${file} CAUSALCHECK_${name})
endforeach()
configure_file(example_stores.h.in generated/harness/cli/example_stores.h @ONLY)
# What the commands print. A library, so that tests can call it.
causalcheck_add_library(
  NAME print FOR_TESTS
  SOURCES
    commands/replay/other_answer.cc commands/replay/other_answer.h
    print/campaign_page.cc print/campaign_page.h
    print/campaign_text.cc print/campaign_text.h
    print/corpus_text.cc print/corpus_text.h
    print/junit.cc print/junit.h
    print/plots.cc print/plots.h
    print/prometheus.cc print/prometheus.h
    print/replay_text.cc print/replay_text.h
    print/selftest_text.cc print/selftest_text.h
    print/json/campaign_json.cc print/json/campaign_json.h
    print/json/json_object.cc print/json/json_object.h
    print/json/keyed_report_json.cc print/json/keyed_report_json.h
    print/json/report_json.cc print/json/report_json.h
  DEPS causalcheck::fixtures causalcheck::harness nlohmann_json::nlohmann_json pugixml::pugixml)
causalcheck_add_program(
  NAME causalcheck
  SOURCES
    adapter_skeleton.cc adapter_skeleton.h
    exit_code.h
    go_test_skeleton.cc go_test_skeleton.h
    help.cc help.h
    interrupt.cc interrupt.h
    main.cc
    output.cc output.h
    progress.cc progress.h
    run_files.cc run_files.h
    skeleton_keys_texts.h skeleton_texts.h
    terminal.cc terminal.h
    test_skeleton.cc test_skeleton.h
    commands/cmd_backends.cc
    commands/cmd_check.cc
    commands/cmd_child.cc
    commands/cmd_clocks.cc
    commands/cmd_complete.cc
    commands/cmd_doctor.cc
    commands/cmd_explain.cc
    commands/cmd_export.cc
    commands/cmd_fuzz.cc commands/cmd_fuzz.h
    commands/cmd_manual_pages.cc
    commands/cmd_merge.cc
    commands/cmd_new_adapter.cc
    commands/cmd_proxy.cc
    commands/cmd_replay.cc
    commands/cmd_report.cc
    commands/cmd_scenario.cc
    commands/cmd_selftest.cc
    commands/cmd_serve.cc
    commands/cmd_test.cc
    commands/cmd_virtual_time.cc
    commands/commands.h
    commands/fuzz/fuzz_arguments.cc commands/fuzz/fuzz_arguments.h
    commands/fuzz/fuzz_faults.cc commands/fuzz/fuzz_faults.h
    commands/fuzz/jobs_for_load.cc commands/fuzz/jobs_for_load.h
    commands/fuzz/fuzz_outcome.cc commands/fuzz/fuzz_outcome.h
    commands/fuzz/fuzz_search.cc commands/fuzz/fuzz_search.h
    commands/fuzz/logbook.cc commands/fuzz/logbook.h
    commands/fuzz/old_reports.cc commands/fuzz/old_reports.h
    commands/proxy/proxy_faults.cc commands/proxy/proxy_faults.h
    commands/replay/first_folder.cc commands/replay/first_folder.h
    documents/commands.cc documents/commands.h
    documents/dispatch.cc
    documents/engine_of.cc documents/engine_of.h
    documents/results.cc documents/results.h
    documents/selftest.cc
    documents/sync_subject.cc documents/sync_subject.h
    parent_watch.h
    options/backend_of.cc options/backend_of.h
    options/environment.cc options/environment.h
    options/checked_file.cc options/checked_file.h
    options/corpus_place.cc options/corpus_place.h
    options/foreign_input.cc options/foreign_input.h
    options/given_flags.cc options/given_flags.h
    options/judging_options.cc options/judging_options.h
    options/limit_options.cc options/limit_options.h
    options/own_place.cc options/own_place.h
    options/room_to_judge.cc options/room_to_judge.h
    options/values.cc options/values.h
  DEPS causalcheck::adapters causalcheck::adapter_broadcast causalcheck::adapter_cluster causalcheck::adapter_exec causalcheck::doctor causalcheck::fixtures
       causalcheck::harness causalcheck::live causalcheck::servers causalcheck::checker CLI11::CLI11 fmt::fmt
       nlohmann_json::nlohmann_json pugixml::pugixml causalcheck::scenarios causalcheck::search causalcheck::shards
       causalcheck::print causalcheck::sync_bugs)
if(TARGET causalcheck::adapter_s3)
  target_link_libraries(causalcheck PRIVATE causalcheck::adapter_s3)
  target_compile_definitions(causalcheck PRIVATE CAUSALCHECK_HAS_S3)
endif()
target_include_directories(causalcheck PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
set_property(TARGET causalcheck PROPERTY CAUSALCHECK_RUN_CODE_FIRST ON)
# The short way to it: build/release/causalcheck.
add_custom_command(TARGET causalcheck POST_BUILD
  COMMAND ${CMAKE_COMMAND} -E create_symlink $<TARGET_FILE:causalcheck> ${PROJECT_BINARY_DIR}/causalcheck VERBATIM)
# The Debian package has the C++ runtime there, beside the helper programs.
set_property(TARGET causalcheck APPEND PROPERTY INSTALL_RPATH $ORIGIN/../libexec/causalcheck)
causalcheck_install(causalcheck RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
