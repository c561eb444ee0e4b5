# Nodes on a simulated network. The tests run programs, which gain nothing from a sanitizer in the harness.
_causalcheck_name_files(gossip.cc)
if(CAUSALCHECK_SANITIZE OR NOT TARGET causalcheck::store_test)
  return()
endif()

add_executable(gossip gossip.cc)
target_link_libraries(gossip PRIVATE causalcheck::folder)
_causalcheck_test_options(gossip)
