# What a project links to test its backend: causalcheck::gtest, and causalcheck::rapidcheck for
# properties over plans. Their headers bring GoogleTest and RapidCheck; the library needs neither.
causalcheck_add_library(
  NAME testing
  SOURCES
    backend_test.cc backend_test.h
    gtest.h
    message_text.h
    named_backend_test.h
    nodes.h
    plan_run.cc plan_run.h
    property_seeds.cc property_seeds.h
    rapidcheck.h
    stop_signals.cc stop_signals.h
    table_plans.cc table_plans.h
    test_program.cc test_program.h
    typed_data.cc typed_data.h
    verbs.h
  DEPS causalcheck::doctor causalcheck::harness causalcheck::search
  PRIVATE_DEPS fmt::fmt)

# causalcheck_add_component(<name> <target>...): an interface of headers that need these targets.
function(causalcheck_add_component name)
  foreach(target IN LISTS ARGN)
    if(NOT TARGET ${target})
      message(STATUS "The component ${name} is left out: no ${target}")
      return()
    endif()
  endforeach()
  add_library(causalcheck_${name} INTERFACE)
  add_library(causalcheck::${name} ALIAS causalcheck_${name})
  set_target_properties(causalcheck_${name} PROPERTIES EXPORT_NAME ${name})
  target_link_libraries(causalcheck_${name} INTERFACE ${ARGN})
  causalcheck_install(causalcheck_${name} EXPORT causalcheckTargets)
endfunction()
causalcheck_add_component(gtest causalcheck::testing GTest::gtest)
causalcheck_add_component(rapidcheck causalcheck::gtest rapidcheck)
