causalcheck_add_tests(NAME faults_tests SANITIZED
  THREADS faults_on_backends_test.cc faults_test.cc proxy_test.cc wire_faults_test.cc
  LONG faults_on_backends_test.cc
  DEPS causalcheck::adapter_broadcast causalcheck::adapter_memory causalcheck::adapters causalcheck::harness)
