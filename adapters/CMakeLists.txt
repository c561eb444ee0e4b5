add_subdirectory(remote)
add_subdirectory(http)

add_subdirectory(bolt_on)
add_subdirectory(broadcast)
add_subdirectory(child)
add_subdirectory(cluster)
add_subdirectory(cops)
add_subdirectory(etcd)
add_subdirectory(exec)
add_subdirectory(folder)
add_subdirectory(fs)
add_subdirectory(kv)
add_subdirectory(leveldb)
add_subdirectory(lmdb)
add_subdirectory(memory)
add_subdirectory(network)
add_subdirectory(postgres)
add_subdirectory(redis)
add_subdirectory(replicated)
add_subdirectory(rocksdb)
add_subdirectory(s3)
add_subdirectory(scenarios)
add_subdirectory(sites)
add_subdirectory(sqlite)
add_subdirectory(threads)
add_subdirectory(vsync)

# The one list of adapters: what causalcheck_add_adapter made, and what it left out for want of a library. Of an
# adapter NAME, the header adapters/NAME/NAME_adapter.h has the function NAME_adapter().
get_property(names GLOBAL PROPERTY CAUSALCHECK_ADAPTERS)
list(SORT names)
foreach(name IN LISTS names)
  string(APPEND includes "#include \"adapters/${name}/${name}_adapter.h\"\n")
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
