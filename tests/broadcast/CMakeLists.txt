# The broadcast group: rules, queue and lens, then the group itself, then whole runs of it.
causalcheck_add_tests(NAME broadcast_tests
  SOURCES
    broadcast_laws_test.cc
    broadcast_levels_test.cc
    broadcast_link_test.cc
    broadcast_queue_test.cc
    broadcast_scenario_test.cc
    broadcast_session_test.cc
    broadcast_test.cc
    calm_group.h
    forgetting_test.cc
    hold_events_test.cc
    holdback_test.cc
    random_group.h
    snapshot_links_test.cc
  DEPS causalcheck::adapter_broadcast causalcheck::adapters causalcheck::fixtures causalcheck::harness rapidcheck)
