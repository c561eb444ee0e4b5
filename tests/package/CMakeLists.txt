# Projects outside that use the installed package, one of them as of the released version, and one that takes
# a part of it, or of these sources.
_causalcheck_name_files(light/main.cc outside/main.cc outside/released_overloads.cc outside/released_program.cc
                        outside/released_suite_test.cc outside/suite_test.cc)
if(NOT CAUSALCHECK_SANITIZE)
  set(flags "${CMAKE_CXX_FLAGS} -O0 -pipe")
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    string(APPEND flags " --param=ggc-min-heapsize=1000000")  # as in our own build: it compiles faster
  endif()
  foreach(test IN ITEMS package_test package_starts_test)
    add_test(NAME ${test}
      COMMAND ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} -DSOURCE=${CMAKE_CURRENT_SOURCE_DIR}
              -DWORK=${CMAKE_CURRENT_BINARY_DIR}/${test} -DCOMPILER=${CMAKE_CXX_COMPILER}
              "-DFLAGS=${flags}" -DGENERATOR=${CMAKE_GENERATOR}
              -DMANUAL_TEST=$<TARGET_FILE:manual_test>
              -P ${CMAKE_CURRENT_SOURCE_DIR}/${test}.cmake)
    # To install runs the build tool, of which a folder takes one at a time.
    set_tests_properties(${test} PROPERTIES LABELS release RESOURCE_LOCK build TIMEOUT 3600)
  endforeach()
  set_property(TEST package_starts_test APPEND PROPERTY LABELS slow)
  causalcheck_add_python_test(runners/cpp_journey_test.py)
  set_tests_properties(cpp_journey_test PROPERTIES RESOURCE_LOCK build ENVIRONMENT
    "BUILD_TO_INSTALL=${PROJECT_BINARY_DIR};CMAKE_GENERATOR=${CMAKE_GENERATOR};CXX=${CMAKE_CXX_COMPILER};CXXFLAGS=${flags}")
endif()

# Tests in Python, of the program from outside. The script `nightly` runs the other ones of this folder.
causalcheck_add_python_test(adapters/remote_test.py)
causalcheck_add_python_test(libraries/libraries_test.py)
causalcheck_add_python_test(libraries/claims_test.py)
causalcheck_add_python_test(failures/after_a_find_test.py)
causalcheck_add_python_test(runners/kept_failures_test.py)
causalcheck_add_python_test(runners/habits_test.py)
causalcheck_add_python_test(runners/journeys_test.py LABELS slow)
causalcheck_add_python_test(runners/node_and_python_projects_test.py)
causalcheck_add_python_test(libraries/store_limits_test.py)
causalcheck_add_python_test(libraries/methods_test.py)
causalcheck_add_python_test(libraries/go_and_rust_test.py)
causalcheck_add_python_test(runners/go_and_rust_journey_test.py)
causalcheck_add_python_test(runners/go_and_rust_projects_test.py)
causalcheck_add_python_test(runners/conformance/same_verdict_test.py LABELS slow)
if(TEST same_verdict_test)
  set_tests_properties(same_verdict_test PROPERTIES TIMEOUT 10800)  # for all its cells
  if(TARGET store_suite)
    causalcheck_tests_need(same_verdict_test TARGETS store_suite)
    set_property(TEST same_verdict_test APPEND PROPERTY ENVIRONMENT "STORE_SUITE=$<TARGET_FILE:store_suite>")
  endif()
endif()
causalcheck_add_python_test(libraries/sync_skeleton_test.py)
causalcheck_add_python_test(exec/passwords_test.py)
causalcheck_add_python_test(simulation/kept_connections_test.py)
causalcheck_add_python_test(simulation/lock_step_test.py)
causalcheck_add_python_test(simulation/node_limits_test.py)
causalcheck_add_python_test(simulation/node_simulation_test.py)
causalcheck_add_python_test(simulation/python_limits_test.py)
causalcheck_add_python_test(simulation/python_simulation_test.py)
causalcheck_add_python_test(simulation/s3_requests_test.py)
causalcheck_add_python_test(simulation/s3_costs_test.py)
causalcheck_add_python_test(simulation/s3_uploads_test.py)
causalcheck_add_python_test(simulation/s3_variation_test.py)
causalcheck_add_python_test(simulation/simulated_faults_test.py LABELS slow)
causalcheck_add_python_test(simulation/devices_test.py)
causalcheck_add_python_test(simulation/small_programs_test.py)
causalcheck_add_python_test(simulation/simulated_s3_test.py)
causalcheck_add_python_test(simulation/simulated_tables_test.py)
causalcheck_add_python_test(package/setup_test.py)
causalcheck_add_python_test(exec/revisions_test.py)
causalcheck_add_python_test(package/described_test.py)
causalcheck_add_python_test(shards/shards_test.py)
causalcheck_add_python_test(shards/subjects_test.py)
