# Which files a unity build compiles as one unit, and with which extra options.
#
# A unit holds the files of one target below one folder, such as harness/campaign or harness/cli/print. Their
# file-local names must differ. The rule looks at paths alone, so an edit never moves a file to another unit.

option(CAUSALCHECK_QUICK_BUILD "Compile code that no run spends time in with -Og, which halves its build time" OFF)
set(CAUSALCHECK_COLD_CODE
  "adapters/(child|etcd|exec|http|leveldb|lmdb|postgres|redis|rocksdb|s3|scenarios|servers|sync)"
  "checker/(explain|shorthand)"
  "fixtures/sync"
  "harness/(campaign|cli|doctor|documents|live|proxy|report|shards|testing)")
list(JOIN CAUSALCHECK_COLD_CODE "|" CAUSALCHECK_COLD_CODE)

# What every run goes through is one unit, so that the compiler can inline across its files. scripts/profile compiles
# it with a profile.
set(CAUSALCHECK_RUN_CODE
  "adapters/memory|checker/(declaration|history|judge|rows)|harness/(faults|key_value|object_log|plan|record|run|schedule)/")
set(CAUSALCHECK_RUN_CODE_OPTIONS "" CACHE STRING "More compiler options for that unit, such as -O1 under a sanitizer")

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
    # version.cc changes with every commit. Generated files do not exist yet.
    if(NOT path MATCHES "\\.cc$" OR path STREQUAL harness/version.cc OR NOT EXISTS ${PROJECT_SOURCE_DIR}/${path})
      continue()
    endif()
    if(path MATCHES "^(${CAUSALCHECK_RUN_CODE})")
      set(group run)
    else()
      string(REGEX MATCH "^(harness/cli|[^/]+)/([^/]+/)?" folder ${path})
      string(MAKE_C_IDENTIFIER ${folder}${target} group)
    endif()
    set_property(SOURCE ${file} PROPERTY UNITY_GROUP ${group})
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${group}_cxx.cxx)
    if(CAUSALCHECK_QUICK_BUILD AND path MATCHES "^(${CAUSALCHECK_COLD_CODE})")
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS -Og)
    elseif(group STREQUAL run AND CAUSALCHECK_PROFILE)
      # With a profile g++ 12 sees an overflow in the four bytes of fmt's fill character.
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS
                   -fprofile-${CAUSALCHECK_PROFILE} -fprofile-partial-training -fprofile-correction -Wno-stringop-overflow)
    elseif(group STREQUAL run AND CAUSALCHECK_RUN_CODE_OPTIONS)
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS ${CAUSALCHECK_RUN_CODE_OPTIONS})
      set_property(SOURCE ${unit} PROPERTY SKIP_PRECOMPILE_HEADERS ON)  # they were compiled with other options
    endif()
  endforeach()
endfunction()
