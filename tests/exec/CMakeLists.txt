causalcheck_add_tests(NAME exec_tests SANITIZED
  SOURCES fuzz_exec.h packed_calls_test.cc
  THREADS child_test.cc exec_examples_test.cc exec_input_test.cc exec_replay_test.cc exec_server_test.cc exec_test.cc
  LONG exec_replay_test.cc
  DEPS causalcheck::adapter_exec causalcheck::adapters causalcheck::harness
  DEFINES CAUSALCHECK_EXAMPLE="$<TARGET_FILE:example_store>"
  PROGRAMS causalcheck example_store)
causalcheck_add_python_test(exec/saved_failures_test.py)
causalcheck_add_python_test(exec/shared_stores_test.py)
causalcheck_add_python_test(exec/unhappy_test.py)
causalcheck_add_python_test(exec/workload_test.py)
causalcheck_add_python_test(exec/consistency_test.py)
causalcheck_add_python_test(exec/counterexample_test.py)
causalcheck_add_python_test(exec/scripts_test.py)
causalcheck_add_python_test(exec/api_test.py LABELS slow)
causalcheck_add_python_test(exec/byte_keys_test.py)
causalcheck_add_python_test(exec/engines_test.py)
causalcheck_add_python_test(exec/errors_test.py)
causalcheck_add_python_test(exec/leftovers_test.py)
causalcheck_add_python_test(exec/lives_test.py LABELS slow)
causalcheck_add_python_test(exec/evidence_test.py)
causalcheck_add_python_test(exec/aimed_runs_test.py)
causalcheck_add_python_test(exec/minimum_work_test.py)
causalcheck_add_python_test(exec/inner_tables_test.py)
causalcheck_add_python_test(exec/causes_test.py)
causalcheck_add_python_test(exec/one_path_test.py)
causalcheck_add_python_test(exec/ownership_test.py)
causalcheck_add_python_test(exec/table_faults_test.py)
causalcheck_add_python_test(exec/watch_test.py)
causalcheck_add_python_test(exec/fatal_calls_test.py)
causalcheck_add_python_test(exec/garbled_test.py)
if(CAUSALCHECK_SANITIZE MATCHES address)
  set_tests_properties(garbled_test PROPERTIES LABELS sanitized)
endif()
