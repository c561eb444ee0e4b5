# Builds the projects outside/ and light/ against the installed package, and runs them.
include(${CMAKE_CURRENT_LIST_DIR}/install.cmake)

must_build(${SOURCE}/outside ${WORK}/build)
must(${WORK}/build/outside)
must(${program} backends)
must(${CMAKE_CTEST_COMMAND} --test-dir ${WORK}/build -j 4 --output-on-failure)
if(NOT output MATCHES "100% tests passed, 0 tests failed out of 11")
  message(FATAL_ERROR "the suites did not run their eleven tests:\n${output}")
endif()

# A part of the package asks for no library that it does not use.
foreach(library IN ITEMS CURL OpenSSL PkgConfig RocksDB SQLite3 leveldb pugixml GTest)
  list(APPEND not_there -DCMAKE_DISABLE_FIND_PACKAGE_${library}=ON)
endforeach()
must_build(${SOURCE}/light ${WORK}/harness -DCOMPONENT=harness ${not_there})
foreach(library IN ITEMS Boost Threads ZLIB fmt nlohmann_json simdjson)
  list(APPEND not_there -DCMAKE_DISABLE_FIND_PACKAGE_${library}=ON)
endforeach()
must_build(${SOURCE}/light ${WORK}/checker -DCOMPONENT=checker ${not_there})
must(${WORK}/checker/light)
