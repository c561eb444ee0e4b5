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

# causalcheck_list_adapters([ONLY <name>... OTHERS_MADE_BY <call> DECLARED_IN <header>])
#
# Writes listed_adapters.h, the one list of adapters: those that causalcheck_add_adapter made, and those that it left
# out for want of a library. Sets listed_targets to their libraries. With ONLY, the other adapters are listed by name
# alone, and making one of them runs the call, which does not return.
function(causalcheck_list_adapters)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "OTHERS_MADE_BY;DECLARED_IN" "ONLY")
  set(includes "")
  set(kinds "")
  set(targets "")
  if(ARG_ONLY)
    set(includes "#include \"${ARG_DECLARED_IN}\"\n")
  endif()
  get_property(names GLOBAL PROPERTY CAUSALCHECK_ADAPTERS)
  list(SORT names)
  foreach(name IN LISTS names)
    if(ARG_ONLY AND NOT name IN_LIST ARG_ONLY)
      string(REPLACE _ - name ${name})
      string(APPEND kinds "{.name = \"${name}\", .make = [](const BackendUrl&) -> Result<std::unique_ptr<Backend>> "
                          "{ ${ARG_OTHERS_MADE_BY}; }}, ")
    else()
      # The header adapters/NAME/NAME_adapter.h has the function NAME_adapter().
      string(APPEND includes "#include \"adapters/${name}/${name}_adapter.h\"\n")
      string(APPEND kinds "${name}_adapter(), ")
      list(APPEND targets causalcheck::adapter_${name})
    endif()
  endforeach()
  get_property(left_out GLOBAL PROPERTY CAUSALCHECK_ADAPTERS_LEFT_OUT)
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/listed_adapters.h.in listed_adapters.h @ONLY)
  set(listed_targets ${targets} PARENT_SCOPE)
endfunction()

causalcheck_list_adapters()
causalcheck_add_library(
  NAME adapters
  SOURCES adapters.cc adapters.h
  DEPS causalcheck::harness
  PRIVATE_DEPS ${listed_targets} fmt::fmt)
target_include_directories(causalcheck_adapters PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
