# The page of reports and live views: its logic under node, held to the checker by page_facts.
causalcheck_add_program(NAME page_facts
  SOURCES page_facts.cc
  DEPS causalcheck::fixtures causalcheck::harness causalcheck::live nlohmann_json::nlohmann_json causalcheck::random_histories)
add_test(NAME page_test COMMAND ${PROJECT_SOURCE_DIR}/page/test/run model)
set_tests_properties(page_test PROPERTIES
  ENVIRONMENT "PAGE_FACTS=$<TARGET_FILE:page_facts>;PAGE_FIXTURES=${PROJECT_SOURCE_DIR}/fixtures/histories"
  SKIP_RETURN_CODE 77 TIMEOUT 900)
add_test(NAME page_types_test COMMAND ${PROJECT_SOURCE_DIR}/page/test/run types)
set_tests_properties(page_types_test PROPERTIES SKIP_RETURN_CODE 77)
causalcheck_tests_need(page_test TARGETS page_facts)
causalcheck_tests_need(page_types_test)
causalcheck_tests_need(page_browser_test TARGETS causalcheck page_facts)
# In a headless Chromium; where there is none it is skipped, but under CAUSALCHECK_CI it fails. It leaves
# a screenshot of every fixture in the build folder, for people to look at.
add_test(NAME page_browser_test COMMAND ${PROJECT_SOURCE_DIR}/page/test/run browser)
set_tests_properties(page_browser_test PROPERTIES
  ENVIRONMENT "PAGE_PROGRAM=$<TARGET_FILE:causalcheck>;PAGE_FACTS=$<TARGET_FILE:page_facts>;PAGE_FIXTURES=${PROJECT_SOURCE_DIR}/fixtures/histories;PAGE_SHOTS=${CMAKE_CURRENT_BINARY_DIR}/screenshots"
  SKIP_RETURN_CODE 77 TIMEOUT 900 PROCESSORS 2
  COST 1000)  # it starts first: later, two slots are free only at the very end
