# Which files a unity build compiles as one unit, and with which extra options.
#
# A unit holds the files of one target below one folder, such as harness/campaign or harness/cli/print. Their
# file-local names must differ. The rule looks at paths alone, so an edit never moves a file to another unit.

option(CAUSALCHECK_QUICK_BUILD "Compile code that no run and no check spends time in with -Og, in half the time" OFF)
option(CAUSALCHECK_LARGE_UNITS "Make as few units as possible: a full build is quicker, and one after an edit slower" OFF)

# The code that every run goes through. It is one unit, so that the compiler can inline across its files, and
# scripts/profile compiles it with a profile. A quick build splits it in three, so that an edit compiles less.
set(CAUSALCHECK_RUN_CODE
  "adapters/memory|checker/(declaration|history|judge|rows)|harness/(faults|key_value|object_log|plan|record|run|schedule)/")
set(CAUSALCHECK_RUN_CODE_OPTIONS "" CACHE STRING "More compiler options for that unit, such as -O1 under a sanitizer")

# The code that the core program (harness/cli/core) leaves out of the targets that it takes its units from.
set(CAUSALCHECK_LATE_CODE
  "adapters/exec/(extended_backend|folder_|image_|lock_step/|turns_backend)"
  "adapters/sqlite/sqlite_api"
  "checker/(clocks/(clock_header|difference|identities|matrix|scalar|version)|clocks/logs/(cuts|delivery|log_check|races|snapshot))"
  "checker/(model/(check_|map_|watch_)|shorthand/)"
  "harness/campaign/(api/api_survey|folder/|regression/api_)"
  "harness/cli/(commands/proxy/|print/json/keyed_report_json)"
  "harness/cli/(documents/(commands|engine_of|results|selftest|sync_subject)|print/selftest_text)"
  "harness/api/(api_menu|api_script|argument_draws|watch_draws)"
  "harness/(api_store|documents|foreign|proxy)/"
  "harness/(history/shiviz/shiviz_(expression|reader)|report/clock_report)")
# The exceptions: the core calls these to find out that it needs the rest.
set(CAUSALCHECK_EARLY_FILES
  adapters/exec/lock_step/step_protocol.cc harness/documents/file_marks.cc harness/foreign/foreign_history.cc)

# The code that a quick build compiles with -Og.
set(CAUSALCHECK_COLD_CODE
  "adapters/(adapters|child|cluster|disk|etcd|exec|folder|http|leveldb|lmdb|postgres|redis|remote|rocksdb|s3|scenarios|servers|sqlite|sync)"
  "checker/(clocks|explain|holdback|shorthand|timeline|told|views)"
  "fixtures/sync"
  "harness/(api_store|campaign|cli|doctor|documents|live|proxy|report|search|shards|testing|text)/"
  "harness/(backend_url|guarantee_ids|object_store|secrets|settings)"
  "harness/(faults/(long_fault|wire/)|foreign/(export|foreign_history)|history/(json|shiviz)/|json/json_(codec|document|node|slip))"
  "harness/(api/offer|faults/folder_faults|files/temporary_folder|history/history_header)"
  "harness/(plan/(plan|script)_file|record/hold_events|run/(recorded_script|recovery))"
  "tests/(adapters/conformance_test|manual/|page/|testing/sample_suite)")

# Sets `result` to whether the path begins with one of the patterns.
function(_causalcheck_matches result path)
  set(${result} FALSE PARENT_SCOPE)
  foreach(pattern IN LISTS ARGN)
    if(path MATCHES "^${pattern}")
      set(${result} TRUE PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# Sets `group` to the name of a file's unit within its target, and `is_cold` and `is_late` as the lists above say.
function(_causalcheck_unit_of path)
  string(REGEX MATCH "^(harness/cli|[^/]+)/([^/]+/)?" folder ${path})
  string(MAKE_C_IDENTIFIER ${folder} group)
  if(path MATCHES "^(${CAUSALCHECK_RUN_CODE})")
    set(group run_)
  elseif(CAUSALCHECK_LARGE_UNITS AND path MATCHES "^harness/(api|api_store|campaign|report)/")
    set(group campaigns_)
  elseif(CAUSALCHECK_LARGE_UNITS AND NOT path MATCHES "^tests/")
    set(group rest_)
  endif()
  set(is_cold FALSE)
  set(is_late FALSE)
  if(CAUSALCHECK_QUICK_BUILD)
    _causalcheck_matches(is_cold ${path} ${CAUSALCHECK_COLD_CODE})
    if(NOT path IN_LIST CAUSALCHECK_EARLY_FILES)
      _causalcheck_matches(is_late ${path} ${CAUSALCHECK_LATE_CODE})
    endif()
    # Small folders share a unit, and with it their instances of templates.
    if(path MATCHES "^harness/proxy/")
      set(group proxy_)  # Boost.Asio would slow down each edit of its neighbours
    elseif(is_cold AND is_late)
      set(group late_)
    elseif(is_late)
      set(group late_hot_)
    elseif(is_cold AND NOT path MATCHES "^harness/campaign")
      set(group cold_)
    elseif(path MATCHES "^harness/(faults|key_value|object_log)/")
      set(group stores_)
    elseif(path MATCHES "^harness/(api/|plan/|schedule/|[^/]+$)")
      set(group schedule_)
    elseif(path MATCHES "^harness/(files|history|json)/")
      set(group formats_)
    elseif(path MATCHES "^checker/(model/|[^/]+$)")
      set(group run_)
    endif()
  endif()
  return(PROPAGATE group is_cold is_late)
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
    set(object_folder ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir)
    if(NOT path MATCHES "\\.cc$" OR path STREQUAL harness/cli/main.cc)
      continue()  # the core program has a main of its own
    endif()
    # version.cc changes with every commit. Generated files are compiled alone, too.
    if(path STREQUAL harness/version.cc OR path MATCHES "page_assets.cc$")
      cmake_path(GET path FILENAME name)
      set_property(TARGET ${target} APPEND PROPERTY CAUSALCHECK_CORE_OBJECTS ${object_folder}/${name}.o)
      continue()
    endif()
    _causalcheck_unit_of(${path})
    set_property(SOURCE ${file} PROPERTY UNITY_GROUP ${group}${target})
    set(unit ${object_folder}/Unity/unity_${group}${target}_cxx.cxx)
    if(NOT is_late)
      set_property(TARGET ${target} APPEND PROPERTY CAUSALCHECK_CORE_OBJECTS ${unit}.o)
    endif()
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
