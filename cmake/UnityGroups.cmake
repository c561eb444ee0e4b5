# Which files a unity build compiles as one unit, and with which extra options.
#
# A unit holds the files of one target below one folder, such as harness/formats or harness/cli/print. Their
# file-local names must differ. The rule looks at paths alone, so an edit never moves a file to another unit.
# A source that is being edited leaves its unit and compiles alone, so that its next edit costs only seconds.

option(CAUSALCHECK_QUICK_BUILD "Compile code that no run and no check spends time in with -Og, in half the time" OFF)
option(CAUSALCHECK_LARGE_UNITS "Make as few units as possible: a full build is quicker, and one after an edit slower" OFF)

# scripts/build keeps this list of the sources that are being edited.
set(edited_list ${PROJECT_BINARY_DIR}/edited_sources.txt)
if(NOT EXISTS ${edited_list})
  file(TOUCH ${edited_list})
endif()
file(STRINGS ${edited_list} CAUSALCHECK_EDITED_SOURCES)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${edited_list})

# The code that every run goes through. It is one unit, so that the compiler can inline across its files, and
# scripts/profile compiles it with a profile.
string(JOIN | CAUSALCHECK_RUN_CODE adapters/stores/memory "checker/(declaration|history|judge|rows)"
  "harness/(faults|run|store/key_value|store/object_log|workload/cascade|workload/plan)/")
set(CAUSALCHECK_RUN_CODE_OPTIONS "" CACHE STRING "More compiler options for that unit, such as -O1 under a sanitizer")

# The code of campaigns is another unit.
set(CAUSALCHECK_CAMPAIGN_CODE "harness/(campaign|report/regression|report/summary|shrink|workload/disk|workload/survey)/")

# The folders in which runs and checks spend little time. A quick build compiles them with -Og.
set(CAUSALCHECK_COLD_CODE ${CAUSALCHECK_CAMPAIGN_CODE} "(adapters|harness/store|harness/support)/[^/]+$"
  "adapters/(folder|protocols/scenarios|support|sync)/" "adapters/hosts/(child|cluster|disk|exec|maelstrom|s3_endpoint|virtual_time)/"
  "adapters/stores/(etcd|leveldb|lmdb|postgres|redis|rocksdb|s3|sqlite)/"
  "checker/(clocks|explain|holdback|shorthand|views)/"
  "harness/(cli|doctor|faults/proxy|report|search|support/text|sync|testing)/"
  fixtures/sync/ "tests/(manual|page)/")

# Sets `group` to the name of a file's unit within its target, and `is_cold` to whether that unit gets -Og.
function(_causalcheck_unit_of path)
  set(is_cold FALSE)
  foreach(cold IN LISTS CAUSALCHECK_COLD_CODE)
    if(CAUSALCHECK_QUICK_BUILD AND path MATCHES "^${cold}")
      set(is_cold TRUE)
    endif()
  endforeach()
  if(path MATCHES "^(${CAUSALCHECK_RUN_CODE})" AND NOT path MATCHES "^harness/faults/proxy/")
    set(group run_)
  elseif(path MATCHES "^${CAUSALCHECK_CAMPAIGN_CODE}")
    set(group campaigns_)
  elseif(is_cold)
    set(group cold_)  # they share their instances of templates
  elseif(CAUSALCHECK_LARGE_UNITS AND path MATCHES "^harness/(report|store/table|workload/table)/")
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
    # version.cc changes with every commit. Generated files are compiled alone, too, and throw_site.cc says why it is.
    if(NOT path MATCHES "\\.cc$" OR path STREQUAL harness/support/version.cc OR path MATCHES "(page_assets|throw_site).cc$")
      continue()
    endif()
    _causalcheck_unit_of(${path})
    if(path IN_LIST CAUSALCHECK_EDITED_SOURCES)
      set(unit ${file})
    else()
      set_property(SOURCE ${file} PROPERTY UNITY_GROUP ${group}${target})
      set(unit ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${group}${target}_cxx.cxx)
      if(group STREQUAL run_ AND (CAUSALCHECK_QUICK_BUILD OR CAUSALCHECK_RUN_CODE_OPTIONS))
        set(run_object ${unit}.o)
      endif()
    endif()
    if(is_cold)
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS -Og)
    elseif(group STREQUAL run_ AND CAUSALCHECK_PROFILE)
      # With a profile g++ sees an overflow in the four bytes of fmt's fill character.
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
