# Sync engines. They are no Backend: harness/sync/engine.h is their interface.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS node/host.mjs)
file(READ node/host.mjs CAUSALCHECK_NODE_HOST)
configure_file(node_host.h.in node_host.h @ONLY)
causalcheck_add_library(
  NAME sync
  SOURCES
    program_engine.cc program_engine.h
    reference_engine.cc reference_engine.h
  DEPS causalcheck::documents
  PRIVATE_DEPS causalcheck::adapter_exec nlohmann_json::nlohmann_json)
target_include_directories(causalcheck_sync PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
