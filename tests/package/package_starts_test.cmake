# The ways to start a project in C++: with FetchContent, with `causalcheck new-adapter`, and by the manual.
include(${CMAKE_CURRENT_LIST_DIR}/install.cmake)

# As a part of somebody's project it installs nothing.
must_build(${SOURCE}/light ${WORK}/fetched -DCOMPONENT=checker -DCAUSALCHECK=${SOURCE}/../..)
must(${CMAKE_COMMAND} --install ${WORK}/fetched --prefix ${WORK}/theirs)
file(GLOB_RECURSE installed RELATIVE ${WORK}/theirs ${WORK}/theirs/*)
if(NOT installed STREQUAL "bin/light")
  message(FATAL_ERROR "a project that fetches CausalCheck installed ${installed}")
endif()

# What new-adapter prints in the end is typed as it is, but with fewer runs.
must(${program} new-adapter my-store --kind keys --dir ${WORK}/my-store)
string(REGEX REPLACE "^.*\nNow:\n" "set -e\n" typed "${output}")
string(REPLACE "--time 10s" "--seed 1 --runs 20" typed "${typed}")
file(WRITE ${WORK}/typed.sh "${typed}")
must(${CMAKE_COMMAND} -E env CMAKE_GENERATOR=${GENERATOR} CXX=${COMPILER} "CXXFLAGS=${FLAGS}" CAUSALCHECK_RUNS=20
     sh ${WORK}/typed.sh)
if(NOT output MATCHES "100% tests passed(, 0 tests failed)? out of 5")
  message(FATAL_ERROR "the skeleton did not run its five tests:\n${output}")
endif()
if(NOT output MATCHES "exec:build/my_store_adapter: holds")
  message(FATAL_ERROR "the skeleton's program was not fuzzed:\n${output}")
endif()

# The pages on adapters and on the library, followed as a user would.
set(as_a_user ${CMAKE_COMMAND} -E env "PATH=${WORK}/prefix/bin:$ENV{PATH}" CMAKE_PREFIX_PATH=${WORK}/prefix
              CMAKE_GENERATOR=${GENERATOR} CXX=${COMPILER} "CXXFLAGS=${FLAGS}")
must(${as_a_user} ${MANUAL_TEST} --installed ${SOURCE}/../../docs/reference/older-adapters.md
     ${SOURCE}/../../docs/reference/library.md ${SOURCE}/../../docs/guide/start.md)
# This page shows its counterexamples, so it gets fixed seeds. A test that is to fail ends early.
must(${as_a_user} CAUSALCHECK_SEED=1 CAUSALCHECK_RUNS=1000 ${MANUAL_TEST} --installed ${SOURCE}/../../docs/guide/cpp.md)
