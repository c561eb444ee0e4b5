# The core program, which scripts/fuzz builds first. It can fuzz and replay memory, fs, sqlite and plain adapters,
# and has all help texts. For anything else it builds the full program and hands the command over to it.
#
# It is linked from some of the full program's own units, so nothing is compiled twice. The linker resolves every symbol
# of ours that those lack to causalcheck_run_full_program. It is never installed.
set(sources core_main.cc full_program.h ../../../adapters/adapters.cc)
_causalcheck_name_files(${sources})
if(NOT PROJECT_IS_TOP_LEVEL OR NOT CAUSALCHECK_QUICK_BUILD OR NOT CMAKE_UNITY_BUILD OR NOT CMAKE_GENERATOR STREQUAL Ninja)
  return()
endif()
causalcheck_list_adapters(ONLY exec fs memory sqlite
  OTHERS_MADE_BY "causalcheck_run_full_program()" DECLARED_IN harness/cli/core/full_program.h)

set(objects "")
set(libraries "")
foreach(name IN LISTS listed_targets ITEMS causalcheck causalcheck::checker causalcheck::child
             causalcheck::documents causalcheck::harness causalcheck::print causalcheck::search causalcheck::servers)
  string(REPLACE :: _ target ${name})
  get_target_property(its_objects ${target} CAUSALCHECK_CORE_OBJECTS)
  list(APPEND objects ${its_objects})
  get_target_property(its_libraries ${target} LINK_LIBRARIES)
  if(its_libraries)
    list(FILTER its_libraries EXCLUDE REGEX "^causalcheck::|^::@")
    list(APPEND libraries ${its_libraries})
  endif()
endforeach()
# The optimised copies of inline functions come first, as in the full program.
set(run_objects ${objects})
list(FILTER run_objects INCLUDE REGEX /unity_run_)
list(PREPEND objects ${run_objects})
list(REMOVE_DUPLICATES objects)
set_source_files_properties(${objects} PROPERTIES EXTERNAL_OBJECT ON GENERATED ON)

causalcheck_add_program(NAME causalcheck_core SOURCES ${sources} DEPS ${libraries})
target_sources(causalcheck_core PRIVATE ${objects})
add_dependencies(causalcheck_core causalcheck-supervisor)
set_target_properties(causalcheck_core PROPERTIES OUTPUT_NAME causalcheck)
target_include_directories(causalcheck_core PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_compile_definitions(causalcheck_core PRIVATE
  CAUSALCHECK_BUILD_THE_REST="${CMAKE_CURRENT_SOURCE_DIR}/build-the-rest"
  CAUSALCHECK_CMAKE="${CMAKE_COMMAND}" CAUSALCHECK_BUILD_FOLDER="${PROJECT_BINARY_DIR}")

set(script ${CMAKE_CURRENT_BINARY_DIR}/left_out.ld)
add_custom_command(TARGET causalcheck_core PRE_LINK
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/list-left-out ${CMAKE_NM} ${script} ${objects} VERBATIM)
target_link_options(causalcheck_core PRIVATE ${script})
