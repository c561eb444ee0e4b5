# Not an adapter: what puts a C++ store that is made from a folder into a process of its own.
causalcheck_add_library(
  NAME folder
  SOURCES
    diagnostics.cc diagnostics.h
    folder_store.cc folder_store.h
    gtest.h
    table_process.h
    thread_library.h
  DEPS causalcheck::harness
  PRIVATE_DEPS causalcheck::adapter_exec fmt::fmt ${CMAKE_DL_LIBS})
