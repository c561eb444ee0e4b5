# Not an adapter: what puts a C++ store that is made from a folder into a process of its own.
causalcheck_add_library(
  NAME folder
  SOURCES
    debugged_replay.cc debugged_replay.h
    diagnostics.cc diagnostics.h
    folder_store.cc folder_store.h
    gtest.h
    table_process.h
    thread_library.h
  DEPS causalcheck::harness
  PRIVATE_DEPS causalcheck::adapter_exec fmt::fmt ${CMAKE_DL_LIBS})

# What a user's test links: CAUSALCHECK_STORE, and RapidCheck's scripts of a table.
set(of_test gtest_hooks.cc gtest_hooks.h hosted_store.cc hosted_store.h source_lines.cc source_lines.h
            spare_process.cc spare_process.h store_test.cc store_test.h)
set(of_scripts script_draft.cc script_draft.h store_scripts.cc store_scripts.h)
_causalcheck_name_files(${of_test} ${of_scripts})
if(TARGET causalcheck::gtest)
  causalcheck_add_library(NAME store_test SOURCES ${of_test}
                          DEPS causalcheck::folder causalcheck::gtest PRIVATE_DEPS causalcheck::adapter_exec fmt::fmt)
endif()
if(TARGET causalcheck::rapidcheck)
  causalcheck_add_library(NAME store_scripts SOURCES ${of_scripts}
                          DEPS causalcheck::rapidcheck causalcheck::store_test PRIVATE_DEPS fmt::fmt)
endif()
