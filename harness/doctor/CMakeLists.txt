# The conformance kit: `causalcheck doctor`, and each adapter's conformance test.
causalcheck_add_library(
  NAME doctor
  SOURCES
    advice.cc advice.h
    answered.cc answered.h
    checks.h
    condition_checks.cc
    doctor.cc doctor.h
    error_checks.cc
    examiner.cc examiner.h
    key_words.cc key_words.h
    lag_checks.cc
    limits.cc limits.h
    missing_methods.cc missing_methods.h
    network_checks.cc
    examined_backend.cc examined_backend.h
    power_checks.cc
    race_checks.cc
    session_checks.cc
    single_client_checks.cc
    store_checks.cc
  DEPS causalcheck::harness)
