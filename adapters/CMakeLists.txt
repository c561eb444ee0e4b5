add_subdirectory(support/remote)
add_subdirectory(support/http)

add_subdirectory(protocols/bolt_on)
add_subdirectory(protocols/broadcast)
add_subdirectory(hosts/child)
add_subdirectory(hosts/cluster)
add_subdirectory(protocols/cops)
add_subdirectory(stores/etcd)
add_subdirectory(hosts/exec)
add_subdirectory(folder)
add_subdirectory(stores/fs)
add_subdirectory(stores/kv)
add_subdirectory(stores/leveldb)
add_subdirectory(stores/lmdb)
add_subdirectory(hosts/maelstrom)
add_subdirectory(stores/memory)
add_subdirectory(protocols/network)
add_subdirectory(stores/postgres)
add_subdirectory(stores/redis)
add_subdirectory(protocols/replicated)
add_subdirectory(stores/rocksdb)
add_subdirectory(stores/s3)
add_subdirectory(protocols/scenarios)
add_subdirectory(protocols/sites)
add_subdirectory(stores/sqlite)
add_subdirectory(hosts/threads)
add_subdirectory(protocols/vsync)

# The one list of adapters: what causalcheck_add_adapter made, and what it left out for want of a library. Of an
# adapter NAME, the header NAME_adapter.h in its folder has the function NAME_adapter().
get_property(names GLOBAL PROPERTY CAUSALCHECK_ADAPTERS)
list(SORT names)
foreach(name IN LISTS names)
  get_target_property(folder causalcheck_adapter_${name} SOURCE_DIR)
  cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
  string(APPEND includes "#include \"${folder}/${name}_adapter.h\"\n")
  string(APPEND kinds "${name}_adapter(), ")
endforeach()
get_property(left_out GLOBAL PROPERTY CAUSALCHECK_ADAPTERS_LEFT_OUT)
configure_file(listed_adapters.h.in listed_adapters.h @ONLY)

list(TRANSFORM names PREPEND causalcheck::adapter_ OUTPUT_VARIABLE adapter_targets)
causalcheck_add_library(
  NAME adapters
  SOURCES adapters.cc adapters.h
  DEPS causalcheck::harness
  PRIVATE_DEPS ${adapter_targets} fmt::fmt)
target_include_directories(causalcheck_adapters PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
