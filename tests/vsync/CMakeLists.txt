# Groups with views: how they are judged, and the backend.
causalcheck_add_tests(NAME vsync_tests
  SOURCES
    protocol_scenarios_test.cc
    views_test.cc
    vsync_test.cc
  DEPS causalcheck::adapter_vsync causalcheck::reference_checker causalcheck::scenarios)
