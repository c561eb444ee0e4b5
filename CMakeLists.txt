cmake_minimum_required(VERSION 4.4)
project(causalcheck VERSION 0.4.0 LANGUAGES CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "CausalCheck needs GCC 16 or later, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "docs/reference/install.md says how to get it.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and a file that is scanned leaves its unity group
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(CAUSALCHECK_ADAPTERS "Build the adapters and the program; without them, checker and harness alone" ON)
option(CAUSALCHECK_INSTALL "Install what is built" ${PROJECT_IS_TOP_LEVEL})
option(CAUSALCHECK_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(CAUSALCHECK_MUTANTS "Build the mutants of the checker that the tests have to kill" OFF)
option(CAUSALCHECK_BENCH "Offer the benchmarks as targets" ${PROJECT_IS_TOP_LEVEL})
option(CAUSALCHECK_STRICT_FILES "Refuse source files that no target names" ON)
set(CAUSALCHECK_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize takes them: address,undefined or thread")
set(CAUSALCHECK_PROFILE "" CACHE STRING "For scripts/profile, with g++: generate or use")

if(CAUSALCHECK_ADAPTERS AND NOT CMAKE_SYSTEM_NAME STREQUAL Linux)
  message(FATAL_ERROR "CausalCheck runs only on Linux. See docs/reference/install.md.")
endif()

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(CausalcheckTargets)

if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
endif()
# Another project builds only the libraries that it links.
if(NOT PROJECT_IS_TOP_LEVEL AND NOT CAUSALCHECK_ADAPTERS AND NOT CAUSALCHECK_INSTALL)
  set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
endif()

# A project that names no optimisation for its tests still wants quick runs. With -O0 it gets the quickest build.
string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
if(NOT PROJECT_IS_TOP_LEVEL AND NOT " ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${build_type}}" MATCHES " -O")
  add_compile_options(-O2)
  set(CAUSALCHECK_QUICK_BUILD ON)
endif()

# Boost.Context and header-only libraries; 1.81 is what Debian 12 has beside 1.74.
find_package(Boost 1.81 REQUIRED COMPONENTS context)
find_package(fmt REQUIRED)
find_package(Iconv REQUIRED)  # part of glibc, but a library of its own in conda-forge
find_package(nlohmann_json REQUIRED)
find_package(simdjson REQUIRED)
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)
find_path(ZSTD_INCLUDE_DIR zstd.h REQUIRED)
find_library(ZSTD_LIBRARY zstd REQUIRED)
set(boost_process_libraries "")
set(has_boost_process ON)
if(Boost_VERSION_STRING VERSION_GREATER_EQUAL 1.86)  # Boost.Process is header-only before that
  find_package(Boost QUIET COMPONENTS filesystem process)
  if(Boost_FOUND OR CAUSALCHECK_ADAPTERS)
    find_package(Boost REQUIRED COMPONENTS filesystem process)
    set(boost_process_libraries Boost::filesystem Boost::process)
  else()
    set(has_boost_process OFF)
  endif()
endif()
if(CAUSALCHECK_ADAPTERS)
  find_package(CLI11 REQUIRED)
  find_package(pugixml REQUIRED)
  # Client libraries of single adapters: one that is missing leaves its adapter out.
  find_package(CURL)
  find_package(OpenSSL)
  find_package(leveldb)
  find_package(LMDB)
  find_package(RocksDB)
  find_package(SQLite3)
  find_package(PkgConfig)
  if(PkgConfig_FOUND)
    # Debian's CMake files of hiredis name a file that is not there.
    pkg_check_modules(HIREDIS IMPORTED_TARGET GLOBAL hiredis)
    if(HIREDIS_FOUND)
      # It asks for _FILE_OFFSET_BITS, which none of its calls needs, and which precompiled headers do not have.
      set_property(TARGET PkgConfig::HIREDIS PROPERTY INTERFACE_COMPILE_OPTIONS "")
    endif()
    pkg_check_modules(LIBPQ IMPORTED_TARGET GLOBAL libpq)
  endif()
endif()
# For tests, ours and those of others: what is missing leaves its component out of the package.
if(NOT TARGET GTest::gtest)  # the enclosing project may have fetched its own
  find_package(GTest)
endif()
if(NOT TARGET rapidcheck)
  find_package(rapidcheck)
endif()

if(PROJECT_IS_TOP_LEVEL)
  include(CompilerCache)
endif()
# fmt checks each format string at compile time, which is slow. The other builds and scripts/tidy still do it.
if(CAUSALCHECK_QUICK_BUILD AND fmt_VERSION VERSION_LESS 11)
  add_compile_definitions(FMT_CONSTEVAL=)
endif()

# The headers that most files include are read once.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_UNITY_BUILD)
  set(common_headers
    <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <fstream> <functional>
    <map> <memory> <mutex> <optional> <set> <span> <string> <string_view> <thread> <unordered_map> <vector>
    <expected> <source_location> <fmt/format.h>)
  # g++ would instantiate its templates anew for each file, also where nothing uses them.
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
    list(APPEND common_headers <nlohmann/json.hpp>)
  endif()
  # Our own, which most tests include. With them, an edit of a header would rebuild all of the product.
  set(harness_headers <harness/campaign/campaign.h> <harness/store/key_value/key_value_backend.h> <harness/run/run.h>)
  if(CAUSALCHECK_LARGE_UNITS)
    list(APPEND common_headers ${harness_headers})
  endif()
  # Whoever shares them has to agree on the macros that they look at.
  add_compile_definitions(BOOST_ALL_NO_LIB $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
  file(CONFIGURE OUTPUT common_headers.cc CONTENT "")
  add_library(common_headers OBJECT ${PROJECT_BINARY_DIR}/common_headers.cc)
  target_link_libraries(common_headers PRIVATE Boost::headers fmt::fmt nlohmann_json::nlohmann_json)
  target_precompile_headers(common_headers PRIVATE ${common_headers})
  _causalcheck_common(common_headers)
endif()

enable_testing()
if(CAUSALCHECK_INSTALL)
  # What is to be installed may not be built: scripts/fuzz, say, builds the program alone.
  install(CODE "execute_process(COMMAND \"${CMAKE_COMMAND}\" --build \"${PROJECT_BINARY_DIR}\"
    --target causalcheck_installed COMMAND_ERROR_IS_FATAL ANY)")
endif()
add_subdirectory(checker)
add_subdirectory(harness)
add_subdirectory(harness/doctor)
add_subdirectory(checker/documents)
add_subdirectory(harness/sync)
add_subdirectory(harness/campaign/shards)
add_subdirectory(harness/search)
add_subdirectory(harness/testing)
if(CAUSALCHECK_ADAPTERS)
  add_subdirectory(harness/report/live)
  add_subdirectory(adapters/hosts/disk)
  add_subdirectory(adapters/support/servers)
  add_subdirectory(adapters)
  add_subdirectory(fixtures)
  add_subdirectory(adapters/sync)
  add_subdirectory(fixtures/sync)
  add_subdirectory(harness/cli)
  add_subdirectory(packaging)
elseif(CAUSALCHECK_TESTS OR CAUSALCHECK_BENCH)
  message(FATAL_ERROR "Tests and benchmarks need the adapters: set CAUSALCHECK_TESTS and CAUSALCHECK_BENCH "
                      "to OFF, too")
elseif(NOT PROJECT_IS_TOP_LEVEL AND NOT CAUSALCHECK_INSTALL AND has_boost_process AND CMAKE_SYSTEM_NAME STREQUAL Linux)
  # What causalcheck::store_test and causalcheck::threads need.
  foreach(folder IN ITEMS hosts/disk support/servers hosts/exec folder hosts/threads)
    add_subdirectory(adapters/${folder})
  endforeach()
endif()
if(CAUSALCHECK_TESTS OR CAUSALCHECK_BENCH)
  add_subdirectory(examples)
endif()
if(CAUSALCHECK_TESTS)
  find_package(GTest REQUIRED)
  find_package(rapidcheck REQUIRED)
  add_subdirectory(tests)
endif()
if(CAUSALCHECK_BENCH)
  find_package(benchmark REQUIRED)
  add_subdirectory(bench EXCLUDE_FROM_ALL)  # each is built by its name, or all by the target `benchmarks`
endif()

if(CAUSALCHECK_STRICT_FILES AND CAUSALCHECK_ADAPTERS)
  causalcheck_refuse_unnamed_files(checker harness adapters fixtures)
  # The folders that a build may leave out as a whole.
  if(CAUSALCHECK_TESTS)
    causalcheck_refuse_unnamed_files(tests)
  endif()
  if(CAUSALCHECK_BENCH)
    causalcheck_refuse_unnamed_files(bench)
  endif()
endif()

if(CAUSALCHECK_INSTALL)
  get_property(installed GLOBAL PROPERTY CAUSALCHECK_INSTALLED_TARGETS)
  add_custom_target(causalcheck_installed DEPENDS ${installed})
  # find_package finds a file of this name as CausalCheck and as causalcheck.
  include(CMakePackageConfigHelpers)
  set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/causalcheck)
  configure_package_config_file(cmake/causalcheck-config.cmake.in causalcheck-config.cmake
    INSTALL_DESTINATION ${package_folder})
  write_basic_package_version_file(causalcheck-config-version.cmake COMPATIBILITY SameMajorVersion)
  # Of version 0.1.0 and before: it would be found first.
  install(CODE "file(REMOVE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${package_folder}/causalcheckConfig.cmake\")")
  install(EXPORT causalcheckTargets NAMESPACE causalcheck:: DESTINATION ${package_folder})
  install(FILES cmake/FindLMDB.cmake ${PROJECT_BINARY_DIR}/causalcheck-config.cmake
                ${PROJECT_BINARY_DIR}/causalcheck-config-version.cmake DESTINATION ${package_folder})
endif()
