# The manual: each page's commands are run with the built program. The pages on adapters and on the
# library need the installed package, so ../package/package_starts_test.cmake runs them.
causalcheck_add_program(NAME manual_test
  SOURCES manual_page.h manual_test.cc
  DEPS causalcheck::harness GTest::gtest)
target_compile_definitions(manual_test PRIVATE CAUSALCHECK_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
                                               CAUSALCHECK_BUILD_DIR="${PROJECT_BINARY_DIR}")
find_program(PYTHON_PROGRAM python3)
find_program(NODE_PROGRAM node)
if(PYTHON_PROGRAM AND NODE_PROGRAM)
  set(any_language README docs/reference/older-adapters docs/reference/tables docs/reference/verb-groups
                   docs/guide/start docs/guide/table docs/guide/consistency docs/guide/failures docs/guide/races
                   docs/guide/networks docs/guide/crashes docs/guide/clusters docs/guide/points docs/guide/s3
                   docs/guide/logs docs/guide/operations docs/spec/table-protocol)
else()
  causalcheck_leave_out_test(manual_README "pages that need python3 and node; scripts/setup ci installs them")
endif()
# The program itself is what the sanitizers see elsewhere.
if(NOT CAUSALCHECK_SANITIZE)
  foreach(page IN ITEMS docs/reference/stores docs/reference/install docs/spec/json
                        docs/reference/unknown docs/reference/model-checking docs/reference/campaigns docs/reference/shards
                        docs/reference/failures docs/reference/log-reports
                        docs/reference/sync-engines docs/results/examples
                        ${any_language} docs/guide/sync-engines)
    string(REGEX REPLACE "[-/]" "_" name ${page})
    set(wrapper "")
    if(page STREQUAL "docs/guide/sync-engines")
      set(wrapper ${CMAKE_CURRENT_SOURCE_DIR}/with-network)
    elseif(page STREQUAL "docs/guide/races")
      set(wrapper ${CMAKE_CURRENT_SOURCE_DIR}/with-program pytest)
    elseif(page STREQUAL "docs/guide/clusters")
      set(wrapper ${CMAKE_CURRENT_SOURCE_DIR}/with-program redis-server)
    endif()
    add_test(NAME manual_${name} COMMAND ${wrapper} $<TARGET_FILE:manual_test> ${PROJECT_SOURCE_DIR}/${page}.md
                                         --gtest_filter=-*ServersGet*)
    causalcheck_tests_need(manual_${name} TARGETS manual_test causalcheck)
    set_tests_properties(manual_${name} PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
      ENVIRONMENT_MODIFICATION "PATH=path_list_prepend:$<TARGET_FILE_DIR:causalcheck>")
  endforeach()
  if(TEST manual_README)
    causalcheck_tests_need(manual_README TARGETS manual_test causalcheck replicas_test)
  endif()
  add_test(NAME manual_README_servers COMMAND manual_test ${PROJECT_SOURCE_DIR}/README.md --gtest_filter=*ServersGet*)
  causalcheck_tests_need(manual_README_servers TARGETS manual_test causalcheck)
  set_tests_properties(manual_README_servers PROPERTIES TIMEOUT 900
    ENVIRONMENT_MODIFICATION "PATH=path_list_prepend:$<TARGET_FILE_DIR:causalcheck>")
  if(PYTHON_PROGRAM)
    # What the page of all commands says is what this program says. `scripts/reference` writes it anew.
    add_test(NAME manual_reference
      COMMAND ${PYTHON_PROGRAM} ${PROJECT_SOURCE_DIR}/scripts/reference --check)
    causalcheck_tests_need(manual_reference TARGETS causalcheck)
    set_tests_properties(manual_reference PROPERTIES TIMEOUT 300
      ENVIRONMENT "CAUSALCHECK=$<TARGET_FILE:causalcheck>")
    add_test(NAME manual_tables COMMAND ${PYTHON_PROGRAM} -B ${PROJECT_SOURCE_DIR}/scripts/tables --check)
    causalcheck_tests_need(manual_tables TARGETS matrix_store)
    set_tests_properties(manual_tables PROPERTIES TIMEOUT 300 ENVIRONMENT "MATRIX_STORE=$<TARGET_FILE:matrix_store>")
  endif()
endif()
causalcheck_add_python_test(manual/links_test.py LABELS static)
