# Which files are compiled together, and how much they are optimised. Both decide how long a build takes.

# Cold code: no run spends its time there, or only to wait for a disk or a server. g++ compiles it in half the time
# with -Og. Each entry is a regular expression for the beginning of a path.
set(CAUSALCHECK_COLD_CODE
  "adapters/(adapters|child|etcd|http|leveldb|lmdb|postgres|rocksdb|s3|scenarios|servers)"
  "adapters/(broadcast/scenario|exec/child)"
  "checker/(annotate|explain|shorthand|told)"
  "fixtures/sync"
  "harness/(cli|doctor|documents|live|proxy|report|shards|testing)"
  "harness/campaign/(again|artifacts|corpus|known|run_facts|saved_run)"
  "harness/(backend_url|faults/wire|plan/plan_file|run/hold_events|run/replayer|settings)"
  "harness/history/(history_header|json/json_document|json/json_slip|json/member_slips)"
  "tests/(adapters|manual|page|release|testing)")
list(JOIN CAUSALCHECK_COLD_CODE "|" CAUSALCHECK_COLD_CODE)

# What every run goes through stands together, so that the compiler can inline one file's functions in another.
# scripts/profile compiles it with a profile.
set(CAUSALCHECK_RUN_CODE
  "adapters/memory|checker/(checker|declaration|history|judge|rows)|harness/(faults|key_value|object_log|plan|record|run|schedule)/")

# Each group costs some seconds for its headers and templates, and a change costs its whole group.
set(CAUSALCHECK_GROUP_BYTES 330000)

# A unity build compiles several files as one, which saves most of the time that their headers take. Files that give
# something of their own the same name go into different groups. A `using` has to mean the same wherever it stands.
function(_causalcheck_group_sources target)
  if(NOT CMAKE_UNITY_BUILD)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # g++ takes the files of a group for headers, whose classes should have no member of a type of their own.
    target_compile_options(${target} PRIVATE -Wno-subobject-linkage)
  endif()
  get_target_property(options ${target} COMPILE_OPTIONS)
  foreach(file IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} OUTPUT_VARIABLE path)
    if(NOT file MATCHES "\\.cc$" OR NOT EXISTS ${path})
      continue()
    endif()
    file(READ ${path} text)
    string(LENGTH "${text}" size)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    if(NOT "-O0" IN_LIST options AND path MATCHES "^(${CAUSALCHECK_COLD_CODE})")
      set(kind cold)
    elseif(path MATCHES "^(${CAUSALCHECK_RUN_CODE})")
      set(kind run)
    else()
      set(kind "")
    endif()
    # What begins a line is no member of anything. Overloads of a few names go together.
    string(REGEX MATCHALL "\n(class|struct|enum class|enum) [A-Za-z0-9_:]+" types "${text}")
    string(REGEX MATCHALL "\n[A-Za-z][A-Za-z0-9_:<>,*& ]* [*&]*[A-Za-z0-9_]+( =|[({])" values "${text}")
    list(FILTER types EXCLUDE REGEX "::")
    list(FILTER values EXCLUDE REGEX "^\n(def|using|namespace) ")
    set(names ${types} ${values})
    list(TRANSFORM names REPLACE "^.*[ *&]([A-Za-z0-9_]+)( =|[({])?$" "\\1")
    list(REMOVE_ITEM names exit_code_of parse_guarantee PrintTo report_members throw_exception_from_error to_string)
    list(LENGTH names count)
    set(number 0)
    while(TRUE)
      set(group ${kind}${number})
      if(NOT DEFINED size_${group})
        set(size_${group} 0)
        break()
      endif()
      set(others ${names})
      list(REMOVE_ITEM others ${names_${group}} "")
      list(LENGTH others left)
      math(EXPR total "${size_${group}} + ${size}")
      if(left EQUAL count AND total LESS CAUSALCHECK_GROUP_BYTES)
        break()
      endif()
      if(NOT left EQUAL count)
        set(shared ${names})
        list(REMOVE_ITEM shared ${others} "")
        message(VERBOSE "${path} cannot join the group ${group}, which has ${shared}, too")
      endif()
      math(EXPR number "${number} + 1")
    endwhile()
    list(APPEND names_${group} ${names})
    math(EXPR size_${group} "${size_${group}} + ${size}")
    set_property(SOURCE ${file} PROPERTY UNITY_GROUP ${target}_${group})
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${target}_${group}_cxx.cxx)
    if(kind STREQUAL cold AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_FLAGS MATCHES -O2)
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS -Og)
    elseif(kind STREQUAL run AND CAUSALCHECK_PROFILE)
      # With a profile g++ 12 sees an overflow in the four bytes of fmt's fill character.
      set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS
                   -fprofile-${CAUSALCHECK_PROFILE} -fprofile-partial-training -fprofile-correction -Wno-stringop-overflow)
    endif()
  endforeach()
endfunction()
