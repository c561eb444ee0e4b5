# The helpers every folder uses. They take named arguments and refuse what they do not know.

set(CAUSALCHECK_WARNINGS -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion
                         -Wnon-virtual-dtor -Woverloaded-virtual)
# Another compiler or optimisation level than CI's may warn of more, which must not stop a user's build. So .ci/run
# asks for errors. They are the default only with clang 22, whose warnings do not depend on the optimiser.
set(is_known_compiler OFF)
if(PROJECT_IS_TOP_LEVEL AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^Clang 22\\.")
  set(is_known_compiler ON)
endif()
option(CAUSALCHECK_WERROR "Treat compiler warnings as errors" ${is_known_compiler})
if(CAUSALCHECK_WERROR)
  list(APPEND CAUSALCHECK_WARNINGS -Werror)
endif()
# g++ sees an uninitialised string inside every optimised Result<std::string>. The sanitizers and clang watch for real ones.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  list(APPEND CAUSALCHECK_WARNINGS -Wno-maybe-uninitialized)
else()
  # clang also reports what the templates of Debian's Boost.Beast use. g++ watches our own code.
  list(APPEND CAUSALCHECK_WARNINGS -Wno-deprecated-declarations)
endif()

set(CAUSALCHECK_BUSY_TARGETS "causalcheck_checker;causalcheck_random_histories;causalcheck_reference_checker"
    CACHE STRING "What is optimised under a sanitizer")

include(UnityGroups)

file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt CAUSALCHECK_INSTALLED_HEADERS REGEX "^[^#]")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt)

# Notes that `files` belong to a target, for causalcheck_refuse_unnamed_files.
function(_causalcheck_name_files)
  foreach(file IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} NORMALIZE)
    set_property(GLOBAL APPEND PROPERTY CAUSALCHECK_NAMED_FILES ${file})
  endforeach()
endfunction()

# Warnings, sanitizers and the include root: what every target of ours has.
function(_causalcheck_common target)
  target_include_directories(${target} PUBLIC
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/causalcheck>)
  target_compile_features(${target} PUBLIC cxx_std_23)
  target_compile_options(${target} PRIVATE ${CAUSALCHECK_WARNINGS})
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_UNITY_BUILD)
    # The compiler collects no garbage below 1 GB. Where precompiled headers do not fit, it reads the plain ones.
    target_compile_options(${target} PRIVATE --param=ggc-min-heapsize=1000000 -Wno-error=invalid-pch)
    if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
      # -O2 implies these. A unit that is optimised less needs them to share the headers that were precompiled with -O2.
      target_compile_options(${target} PRIVATE -munroll-only-small-loops -mvzeroupper)
    endif()
  endif()
  if(CAUSALCHECK_PROFILE STREQUAL generate)
    target_link_options(${target} PUBLIC -fprofile-generate)
  endif()
  if(CAUSALCHECK_SANITIZE)
    target_compile_options(${target} PUBLIC
      -fsanitize=${CAUSALCHECK_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
    target_link_options(${target} PUBLIC -fsanitize=${CAUSALCHECK_SANITIZE} ${CAUSALCHECK_RUN_CODE_OPTIONS})
    # A preset with -O0 builds in half the time, but needs this for what tests do thousands of times.
    if(target IN_LIST CAUSALCHECK_BUSY_TARGETS)
      target_compile_options(${target} PRIVATE -O1)
    endif()
    # That check takes long to compile. The preset asan has it.
    if(CAUSALCHECK_SANITIZE MATCHES address AND CAUSALCHECK_LARGE_UNITS AND is_known_compiler)
      target_compile_options(${target} PRIVATE -fsanitize-address-use-after-return=never)
    endif()
    if(CAUSALCHECK_SANITIZE MATCHES thread AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
      # g++ warns of the fences in Boost's own headers, which the thread sanitizer does not know.
      target_compile_options(${target} PRIVATE -Wno-tsan)
    endif()
  endif()
endfunction()

# causalcheck_reuse_headers(<target> <other>): takes the other's precompiled headers, unless the build has turned them off.
function(causalcheck_reuse_headers target other)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM ${other})
  endif()
endfunction()

# Shares the target common_headers, where there is one. It was compiled with the same options. The checker has
# the standard library alone.
function(_causalcheck_share_headers target)
  get_target_property(options ${target} COMPILE_OPTIONS)
  if(TARGET common_headers AND NOT "-O1" IN_LIST options AND NOT target STREQUAL causalcheck_checker)
    causalcheck_reuse_headers(${target} common_headers)
  endif()
endfunction()

# causalcheck_install(<target> <argument>...): install(TARGETS), where anything is installed at all.
function(causalcheck_install target)
  if(CAUSALCHECK_INSTALL)
    install(TARGETS ${target} ${ARGN})
    set_property(GLOBAL APPEND PROPERTY CAUSALCHECK_INSTALLED_TARGETS ${target})
  endif()
endfunction()

# Applies SealLibrary.cmake to a library that runs spend their time in, as other projects get it. Our own programs
# have CAUSALCHECK_RUN_CODE_FIRST, which costs nothing after an edit. Link-time optimisation has no objects to seal.
function(_causalcheck_seal target)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  get_target_property(options ${target} COMPILE_OPTIONS)
  get_target_property(has_lto ${target} INTERPROCEDURAL_OPTIMIZATION)
  if(NOT target MATCHES "^causalcheck_(checker|harness|adapter_exec|folder|testing)$" OR NOT LINUX OR has_lto OR
     CMAKE_INTERPROCEDURAL_OPTIMIZATION_${type} OR "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}} ${options}" MATCHES -flto)
    return()
  endif()
  find_program(CAUSALCHECK_GNU_LINKER NAMES ld.bfd ld)
  set(script -DAR=${CMAKE_AR} -DNM=${CMAKE_NM} -DOBJCOPY=${CMAKE_OBJCOPY} -DLINKER=${CAUSALCHECK_GNU_LINKER}
             -P ${PROJECT_SOURCE_DIR}/cmake/SealLibrary.cmake)
  if(NOT PROJECT_IS_TOP_LEVEL)
    add_custom_command(TARGET ${target} POST_BUILD COMMAND ${CMAKE_COMMAND} -DARCHIVE=$<TARGET_FILE:${target}> ${script} VERBATIM)
  elseif(CAUSALCHECK_INSTALL)
    install(CODE "
      cmake_path(APPEND CMAKE_INSTALL_PREFIX [[${CMAKE_INSTALL_LIBDIR}]] $<TARGET_FILE_NAME:${target}> OUTPUT_VARIABLE archive)
      file(REAL_PATH \"\$ENV{DESTDIR}\${archive}\" archive)
      set(script [[${script}]])
      execute_process(COMMAND [[${CMAKE_COMMAND}]] \"-DARCHIVE=\${archive}\" \${script} COMMAND_ERROR_IS_FATAL ANY)")
  endif()
endfunction()

# causalcheck_add_library(NAME <name> SOURCES <file>... [DEPS <target>...] [PRIVATE_DEPS <target>...]
#                         [FOR_TESTS])
#
# Makes the static library causalcheck_<name>, aliased as causalcheck::<name>. It is installed and
# exported, unless it is FOR_TESTS alone. Of its headers, only those in installed_headers.txt are installed.
function(causalcheck_add_library)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "FOR_TESTS" "NAME" "SOURCES;DEPS;PRIVATE_DEPS")
  if(NOT ARG_NAME OR NOT ARG_SOURCES OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "causalcheck_add_library: needs NAME and SOURCES, got '${ARGV}'")
  endif()
  add_library(causalcheck_${ARG_NAME} STATIC ${ARG_SOURCES})
  add_library(causalcheck::${ARG_NAME} ALIAS causalcheck_${ARG_NAME})
  set_target_properties(causalcheck_${ARG_NAME} PROPERTIES EXPORT_NAME ${ARG_NAME})
  target_link_libraries(causalcheck_${ARG_NAME} PUBLIC ${ARG_DEPS} PRIVATE ${ARG_PRIVATE_DEPS})
  _causalcheck_common(causalcheck_${ARG_NAME})
  _causalcheck_share_headers(causalcheck_${ARG_NAME})
  _causalcheck_name_files(${ARG_SOURCES})
  _causalcheck_group_sources(causalcheck_${ARG_NAME} ${ARG_SOURCES})
  if(ARG_FOR_TESTS)
    return()
  endif()
  causalcheck_install(causalcheck_${ARG_NAME} EXPORT causalcheckTargets)
  _causalcheck_seal(causalcheck_${ARG_NAME})
  if(NOT CAUSALCHECK_INSTALL)
    return()
  endif()
  foreach(file IN LISTS ARG_SOURCES)
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} NORMALIZE)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    if(file IN_LIST CAUSALCHECK_INSTALLED_HEADERS)
      cmake_path(GET file PARENT_PATH folder)
      install(FILES ${PROJECT_SOURCE_DIR}/${file}
              DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/causalcheck/${folder})
    endif()
  endforeach()
endfunction()

# causalcheck_add_header_aliases(<library>)
#
# Makes the headers of header_aliases.txt. Programs outside find them in the installed package and in a subproject.
function(causalcheck_add_header_aliases library)
  set(folder ${PROJECT_BINARY_DIR}/header_aliases)
  set(list ${PROJECT_SOURCE_DIR}/cmake/header_aliases.txt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list})
  file(STRINGS ${list} aliases REGEX "^[^#]")
  foreach(line IN LISTS aliases)
    string(REPLACE " " ";" line "${line}")
    list(POP_FRONT line alias header)
    file(CONFIGURE OUTPUT ${folder}/${alias} CONTENT "#pragma once\n#include \"${header}\"\n")
  endforeach()
  if(CAUSALCHECK_INSTALL)
    install(DIRECTORY ${folder}/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/causalcheck)
  endif()
  if(NOT PROJECT_IS_TOP_LEVEL)
    target_include_directories(causalcheck_${library} INTERFACE $<BUILD_INTERFACE:${folder}>)
  endif()
endfunction()

# causalcheck_add_program(NAME <name> SOURCES <file>... [DEPS <target>...])
function(causalcheck_add_program)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "NAME" "SOURCES;DEPS")
  if(NOT ARG_NAME OR NOT ARG_SOURCES OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "causalcheck_add_program: needs NAME and SOURCES, got '${ARGV}'")
  endif()
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS})
  _causalcheck_common(${ARG_NAME})
  _causalcheck_share_headers(${ARG_NAME})
  _causalcheck_name_files(${ARG_SOURCES})
  _causalcheck_group_sources(${ARG_NAME} ${ARG_SOURCES})
endfunction()

# What every test program has. Half the time of a build goes into the tests, and what they run is in the
# libraries: they are not optimised, and share the precompiled headers of the target test_headers.
function(_causalcheck_test_options target)
  _causalcheck_common(${target})
  target_compile_options(${target} PRIVATE -O0)
  if(CMAKE_UNITY_BUILD)
    # What a test calls something may be the name of a function in another test's file.
    target_compile_options(${target} PRIVATE -Wno-shadow)
  endif()
endfunction()

# causalcheck_tests_need(<test>... TARGETS <target>...)
#
# Notes what `scripts/test -R` has to build for these ctest entries. For an entry without a note it builds everything.
function(causalcheck_tests_need)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "" "TARGETS")
  list(JOIN ARG_TARGETS " " targets)
  foreach(test IN LISTS ARG_UNPARSED_ARGUMENTS)
    set_property(GLOBAL APPEND_STRING PROPERTY CAUSALCHECK_TEST_NEEDS "${test} ${targets}\n")
  endforeach()
endfunction()

# causalcheck_leave_out_test(<test> <why>): a ctest entry that is skipped, and says why.
function(causalcheck_leave_out_test test why)
  add_test(NAME ${test} COMMAND sh -c "echo \"NOT RUN: $0\" && [ -z \"$CAUSALCHECK_CI\" ] && exit 77" "${why}")
  set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77)
  causalcheck_tests_need(${test})
endfunction()

# causalcheck_add_tests(NAME <name> SOURCES <file>... [THREADS <file>...] [DEPS <target>...]
#                       [LONG <file>...] [OPTIONAL <file> <target>...] [DEFINES <name=value>...]
#                       [PROGRAMS <target>...] [SANITIZED])
#
# Makes the GoogleTest program of a folder, and a ctest entry for each of its files: `cascade_test` runs
# what stands in cascade_test.cc. THREADS are files like SOURCES that the thread sanitizer has to see;
# its build has no others. OPTIONAL names pairs: without the target, which a build may leave out, the file is left
# out, too; `a+b` are two targets. PROGRAMS are what the tests start.
# `.ci/run asan` puts a SANITIZED folder under the address sanitizer, except for its LONG files. scripts/nightly adds the other
# tests of scripts/test, and puts all THREADS files under the thread sanitizer.
function(causalcheck_add_tests)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "SANITIZED" "NAME" "SOURCES;THREADS;LONG;DEPS;OPTIONAL;DEFINES;PROGRAMS")
  if(NOT ARG_NAME OR NOT (ARG_SOURCES OR ARG_THREADS) OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "causalcheck_add_tests: needs NAME and SOURCES, got '${ARGV}'")
  endif()
  while(ARG_OPTIONAL)
    list(POP_FRONT ARG_OPTIONAL file target)
    _causalcheck_name_files(${file})
    string(REPLACE "+" ";" targets ${target})
    set(there TRUE)
    foreach(target IN LISTS targets)
      if(NOT TARGET ${target})
        set(there FALSE)
      endif()
    endforeach()
    if(there)
      list(APPEND ARG_SOURCES ${file})
      list(APPEND ARG_DEPS ${targets})
    endif()
  endwhile()
  _causalcheck_name_files(${ARG_SOURCES} ${ARG_THREADS})
  if(CAUSALCHECK_SANITIZE MATCHES thread)
    if(NOT ARG_THREADS)
      return()
    endif()
    set(ARG_SOURCES "")
  endif()
  add_executable(${ARG_NAME} ${ARG_SOURCES} ${ARG_THREADS})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS} causalcheck_test_main GTest::gmock)
  target_compile_definitions(${ARG_NAME} PRIVATE ${ARG_DEFINES}
    CAUSALCHECK_SOURCE_DIR="${PROJECT_SOURCE_DIR}" CAUSALCHECK_PROGRAM="$<TARGET_FILE:causalcheck>")
  _causalcheck_test_options(${ARG_NAME})
  set_property(TARGET ${ARG_NAME} PROPERTY CAUSALCHECK_RUN_CODE_FIRST ON)
  causalcheck_reuse_headers(${ARG_NAME} test_headers)
  _causalcheck_group_sources(${ARG_NAME} ${ARG_SOURCES} ${ARG_THREADS})
  if(ARG_PROGRAMS)
    add_dependencies(${ARG_NAME} ${ARG_PROGRAMS})
  endif()
  foreach(source IN LISTS ARG_SOURCES ARG_THREADS)
    if(NOT source MATCHES "_test\\.cc$")
      continue()
    endif()
    cmake_path(GET source FILENAME file)
    cmake_path(GET source STEM test)
    add_test(NAME ${test} COMMAND ${ARG_NAME} ${file})
    causalcheck_tests_need(${test} TARGETS ${ARG_NAME})
    # Of a test that fails, what failed: a long log of what passed is cut short by whoever shows it.
    set_tests_properties(${test} PROPERTIES TIMEOUT 1800 ENVIRONMENT GTEST_BRIEF=1)
    set(labels "")
    if(source IN_LIST ARG_THREADS)
      list(APPEND labels threads)
    endif()
    if(ARG_SANITIZED AND NOT source IN_LIST ARG_LONG)
      list(APPEND labels sanitized)
    endif()
    set_tests_properties(${test} PROPERTIES LABELS "${labels}")
  endforeach()
  if(ARG_SANITIZED)
    if(NOT TARGET sanitized_tests)
      add_custom_target(sanitized_tests)
    endif()
    add_dependencies(sanitized_tests ${ARG_NAME})
  endif()
  if(ARG_THREADS)
    if(NOT TARGET threaded_tests)
      add_custom_target(threaded_tests)
    endif()
    add_dependencies(threaded_tests ${ARG_NAME})
  endif()
endfunction()

# causalcheck_add_python_test(<file below tests/> [LABELS <label>...])
#
# Makes a ctest entry of a unittest module. It runs in the top folder, with the built program in the PATH. One with the
# label `static` only reads the sources, so it needs no program, and `.ci/run quick` runs it.
function(causalcheck_add_python_test file)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "LABELS")
  cmake_path(GET file STEM test)
  find_program(PYTHON_PROGRAM python3)
  if(NOT PYTHON_PROGRAM)
    causalcheck_leave_out_test(${test} "it needs python3; scripts/setup ci installs it")
    return()
  endif()
  add_test(NAME ${test} COMMAND ${PYTHON_PROGRAM} -B -m unittest tests/${file} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  if(static IN_LIST ARG_LABELS)
    causalcheck_tests_need(${test})
  else()
    causalcheck_tests_need(${test} TARGETS causalcheck)
  endif()
  set_tests_properties(${test} PROPERTIES TIMEOUT 900 LABELS "${ARG_LABELS}"
    ENVIRONMENT_MODIFICATION "PATH=path_list_prepend:$<TARGET_FILE_DIR:causalcheck>")
endfunction()

# causalcheck_add_adapter(NAME <name> SOURCES <file>... [DEPS <target>...] SPEC <backend>...
#                         [REQUIRES <target> PACKAGE <package>])
#
# Lists the adapter that the function <name>_adapter() in <name>_adapter.h describes. Makes the library
# causalcheck::adapter_<name> and the test <name>_conformance, which runs the conformance kit (harness/doctor/)
# against each SPEC, a backend as the command line names it. An adapter cannot exist without that test. Without the
# target REQUIRES, of the client library, the adapter is left out of the build; PACKAGE, or several with a space
# between, brings it.
function(causalcheck_add_adapter)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "NAME;REQUIRES;PACKAGE" "SOURCES;DEPS;SPEC")
  if(NOT ARG_NAME OR NOT ARG_SOURCES OR NOT ARG_SPEC OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "causalcheck_add_adapter: needs NAME, SOURCES and SPEC, got '${ARGV}'")
  endif()
  if(ARG_REQUIRES AND NOT TARGET ${ARG_REQUIRES})
    message(STATUS "The adapter ${ARG_NAME} is left out: no ${ARG_REQUIRES}; install ${ARG_PACKAGE}")
    set_property(GLOBAL APPEND_STRING PROPERTY CAUSALCHECK_ADAPTERS_LEFT_OUT
                 "{\"${ARG_NAME}\", \"${ARG_PACKAGE}\"}, ")
    _causalcheck_name_files(${ARG_SOURCES})
    return()
  endif()
  causalcheck_add_library(NAME adapter_${ARG_NAME} SOURCES ${ARG_SOURCES}
                          DEPS causalcheck::harness PRIVATE_DEPS ${ARG_DEPS})
  set_property(GLOBAL APPEND PROPERTY CAUSALCHECK_ADAPTERS ${ARG_NAME})
  if(CAUSALCHECK_TESTS)
    # The program `conformance_test` is made in tests/, where this name is looked up in the end.
    add_test(NAME ${ARG_NAME}_conformance COMMAND conformance_test ${ARG_SPEC})
    causalcheck_tests_need(${ARG_NAME}_conformance TARGETS conformance_test)
    # 77: what it needs to run is not here.
    set_tests_properties(${ARG_NAME}_conformance PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1800
                                                            ENVIRONMENT GTEST_BRIEF=1)
    if(CAUSALCHECK_SANITIZE MATCHES address)
      set_tests_properties(${ARG_NAME}_conformance PROPERTIES LABELS sanitized)
    endif()
  endif()
endfunction()

# causalcheck_embed_page(OUTPUT <file.cc> SCRIPTS <module>... STYLES <sheet>...)
#
# Makes OUTPUT, the page's modules as one script and its style sheets as one, at build time and from
# these files alone. SCRIPTS stand in the order of their imports: each uses only what stands before it.
function(causalcheck_embed_page)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "OUTPUT" "SCRIPTS;STYLES")
  if(NOT ARG_OUTPUT OR NOT ARG_SCRIPTS OR NOT ARG_STYLES OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "causalcheck_embed_page: needs OUTPUT, SCRIPTS and STYLES, got '${ARGV}'")
  endif()
  list(JOIN ARG_SCRIPTS "|" scripts)
  list(JOIN ARG_STYLES "|" styles)
  add_custom_command(
    OUTPUT ${ARG_OUTPUT}
    COMMAND ${CMAKE_COMMAND} "-DOUTPUT=${ARG_OUTPUT}" "-DSCRIPTS=${scripts}" "-DSTYLES=${styles}"
            -P ${PROJECT_SOURCE_DIR}/cmake/EmbedPage.cmake
    DEPENDS ${ARG_SCRIPTS} ${ARG_STYLES} ${PROJECT_SOURCE_DIR}/cmake/EmbedPage.cmake
    COMMENT "Embedding the page" VERBATIM)
endfunction()

# Fails the configure step when a source file below `folders` belongs to no target: a test that can
# leave the build without a word will.
function(causalcheck_refuse_unnamed_files)
  get_property(named GLOBAL PROPERTY CAUSALCHECK_NAMED_FILES)
  foreach(folder IN LISTS ARGN)
    file(GLOB_RECURSE found ${PROJECT_SOURCE_DIR}/${folder}/*.cc ${PROJECT_SOURCE_DIR}/${folder}/*.h)
    list(FILTER found EXCLUDE REGEX "/node_modules/")  # not ours
    foreach(file IN LISTS found)
      if(NOT file IN_LIST named)
        cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
        list(APPEND unnamed ${file})
      endif()
    endforeach()
  endforeach()
  if(unnamed)
    list(JOIN unnamed "\n  " unnamed)
    message(FATAL_ERROR "No target names these files; add each to its folder's CMakeLists.txt:\n  ${unnamed}")
  endif()
endfunction()
