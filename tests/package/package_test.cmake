# Builds the projects outside/, light/ and threads/ against the installed package, and runs them.
include(${CMAKE_CURRENT_LIST_DIR}/install.cmake)

# Exactly the listed headers are installed, and their aliases.
set(root ${SOURCE}/../..)
file(STRINGS ${root}/cmake/installed_headers.txt listed REGEX "^[^#]")
file(STRINGS ${root}/cmake/header_aliases.txt aliases REGEX "^[^#]")
list(TRANSFORM aliases REPLACE " .*" "")
list(APPEND listed ${aliases})
file(GLOB_RECURSE installed RELATIVE ${WORK}/prefix/include/causalcheck ${WORK}/prefix/include/*)
set(unlisted ${installed})
list(REMOVE_ITEM unlisted ${listed})
list(REMOVE_ITEM listed ${installed})
if(unlisted OR listed)
  message(FATAL_ERROR "Installed but not listed: ${unlisted}\nListed but not installed: ${listed}")
endif()

# A test's own copy of an inline function cannot replace that of the code of runs.
file(GLOB_RECURSE libraries ${WORK}/prefix/libcausalcheck_checker.a ${WORK}/prefix/libcausalcheck_harness.a)
must(nm --defined-only --format=sysv ${libraries} COMMAND grep -E "^_Z.*[|] +W +[|] +FUNC|^_ZNSt.*[|] +t +[|]" COMMAND cut -d| -f3 COMMAND sort -u)
if(NOT output MATCHES "^ +t +\n$")
  message(FATAL_ERROR "The inline functions of the installed libraries are not all local. They have the classes: ${output}")
endif()

must_build(${SOURCE}/outside ${WORK}/build)
must(${WORK}/build/outside)
must(${program} backends)
must(${CMAKE_CTEST_COMMAND} --test-dir ${WORK}/build -j 4 --output-on-failure)
if(NOT output MATCHES "100% tests passed(, 0 tests failed)? out of 4")
  message(FATAL_ERROR "the suite did not run its four tests:\n${output}")
endif()

# A part of the package asks for no library that it does not use.
foreach(library IN ITEMS CURL OpenSSL PkgConfig RocksDB SQLite3 leveldb pugixml GTest)
  list(APPEND not_there -DCMAKE_DISABLE_FIND_PACKAGE_${library}=ON)
endforeach()
must_build(${SOURCE}/light ${WORK}/harness -DCOMPONENT=harness ${not_there})
must_build(${SOURCE}/threads ${WORK}/threads ${not_there})
must(${program} fuzz exec:${WORK}/threads/store --env CAUSALCHECK_THREADS=turns --seed 1 --events 20 --out ${WORK}/out)
foreach(library IN ITEMS Boost Threads ZLIB fmt nlohmann_json simdjson)
  list(APPEND not_there -DCMAKE_DISABLE_FIND_PACKAGE_${library}=ON)
endforeach()
must_build(${SOURCE}/light ${WORK}/checker -DCOMPONENT=checker ${not_there})
must(${WORK}/checker/light)
