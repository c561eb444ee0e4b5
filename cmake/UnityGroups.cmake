# Which files a unity build compiles as one unit, and with which extra options.
#
# A unit holds the files of one target below one folder, such as harness/campaign or harness/cli/print. Their
# file-local names must differ. The rule looks at paths alone, so an edit never moves a file to another unit.

option(CAUSALCHECK_QUICK_BUILD "Compile code that no run and no check spends time in with -Og, in half the time" OFF)
option(CAUSALCHECK_LARGE_UNITS "Make as few units as possible: a full build is quicker, and one after an edit slower" OFF)

# The code that every run goes through. It is one unit, so that the compiler can inline across its files, and
# scripts/profile compiles it with a profile.
set(CAUSALCHECK_RUN_CODE
  "adapters/memory|checker/(declaration|history|judge|rows)|harness/(faults|key_value|object_log|plan|record|run|schedule)/")
set(CAUSALCHECK_RUN_CODE_OPTIONS "" CACHE STRING "More compiler options for that unit, such as -O1 under a sanitizer")

# The folders in which runs and checks spend little time. A quick build compiles them with -Og. An entry covers its
# subfolders, except that `adapters` and `harness` mean only the files directly in them.
set(CAUSALCHECK_COLD_FOLDERS
  adapters adapters/child adapters/cluster adapters/disk adapters/etcd adapters/exec adapters/folder adapters/http
  adapters/leveldb adapters/lmdb adapters/postgres adapters/redis adapters/remote adapters/rocksdb adapters/s3
  adapters/scenarios adapters/servers adapters/sqlite adapters/sync
  checker/clocks checker/explain checker/holdback checker/shorthand checker/views
  fixtures/sync
  harness harness/api_store harness/campaign harness/cli harness/doctor harness/documents harness/live harness/proxy
  harness/report harness/search harness/shards harness/testing harness/text
  tests/manual tests/page)

# Sets `group` to the name of a file's unit within its target, and `is_cold` to whether that unit gets -Og.
function(_causalcheck_unit_of path)
  cmake_path(GET path PARENT_PATH parent)
  string(REGEX MATCH "^[^/]+(/[^/]+)?" folder ${parent})
  set(is_cold FALSE)
  if(CAUSALCHECK_QUICK_BUILD AND folder IN_LIST CAUSALCHECK_COLD_FOLDERS)
    set(is_cold TRUE)
  endif()
  if(path MATCHES "^(${CAUSALCHECK_RUN_CODE})")
    set(group run_)
  elseif(is_cold AND NOT folder STREQUAL harness/campaign)
    set(group cold_)  # they share their instances of templates; harness/campaign is large enough alone
  elseif(CAUSALCHECK_LARGE_UNITS AND path MATCHES "^harness/(api|api_store|campaign|report)/")
    set(group campaigns_)
  elseif(CAUSALCHECK_LARGE_UNITS AND NOT path MATCHES "^tests/")
    set(group rest_)
  else()
    string(REGEX MATCH "^(harness/cli|[^/]+)/([^/]+/)?" group ${path})
    string(MAKE_C_IDENTIFIER ${group} group)
  endif()
  return(PROPAGATE group is_cold)
endfunction()

function(_causalcheck_group_sources target)
  if(NOT CMAKE_UNITY_BUILD)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # g++ takes the files of a unit for headers, whose classes should have no member of a file-local type.
    target_compile_options(${target} PRIVATE -Wno-subobject-linkage)
  endif()
  foreach(file IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    # version.cc changes with every commit. Generated files are compiled alone, too.
    if(NOT path MATCHES "\\.cc$" OR path STREQUAL harness/version.cc OR path MATCHES "page_assets.cc$")
      continue()
    endif()
    _causalcheck_unit_of(${path})
    set_property(SOURCE ${file} PROPERTY UNITY_GROUP ${group}${target})
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${group}${target}_cxx.cxx)
    if(group STREQUAL run_ AND (CAUSALCHECK_QUICK_BUILD OR CAUSALCHECK_RUN_CODE_OPTIONS))
      set(run_object ${unit}.o)
    endif()
    if(is_cold)
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS -Og)
    elseif(group STREQUAL run_ AND CAUSALCHECK_PROFILE)
      # With a profile g++ 12 sees an overflow in the four bytes of fmt's fill character.
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS
                   -fprofile-${CAUSALCHECK_PROFILE} -fprofile-partial-training -fprofile-correction -Wno-stringop-overflow)
    elseif(group STREQUAL run_ AND CAUSALCHECK_RUN_CODE_OPTIONS)
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS ${CAUSALCHECK_RUN_CODE_OPTIONS})
      set_property(SOURCE ${unit} PROPERTY SKIP_PRECOMPILE_HEADERS ON)  # they were compiled with other options
    endif()
  endforeach()
  # The linker keeps the first copy of each inline function. That of a test or a command is not optimised, so programs
  # with this property name the code of runs before their own objects. With mutants the checker has no such unit.
  if(run_object AND NOT CAUSALCHECK_MUTANTS)
    target_link_options(${target} INTERFACE
      $<BUILD_INTERFACE:$<$<BOOL:$<TARGET_PROPERTY:CAUSALCHECK_RUN_CODE_FIRST>>:${run_object}>>)
  endif()
endfunction()
