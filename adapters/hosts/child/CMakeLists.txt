# Not an adapter: what puts others into a process of their own.
causalcheck_add_library(
  NAME child
  SOURCES
    api_child.h
    child_backend.cc child_backend.h
    home.cc home.h
    housed_key_values.h
    placement.cc placement.h
  DEPS causalcheck::adapter_exec causalcheck::harness causalcheck::servers
  PRIVATE_DEPS causalcheck::folder fmt::fmt)
target_compile_definitions(causalcheck_child PRIVATE
  CAUSALCHECK_PROGRAM_BUILT="$<TARGET_FILE:causalcheck>"
  CAUSALCHECK_PROGRAM_INSTALLED="${CMAKE_INSTALL_FULL_BINDIR}/causalcheck")
