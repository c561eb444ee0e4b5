# Projects outside that use the installed package, one of them as of the released version, and one that takes
# a part of it, or of these sources.
_causalcheck_name_files(light/main.cc outside/main.cc outside/released_program.cc outside/released_suite_test.cc
                        outside/suite_test.cc)
if(NOT CAUSALCHECK_SANITIZE)
  foreach(test IN ITEMS package_test package_starts_test)
    add_test(NAME ${test}
      COMMAND ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} -DSOURCE=${CMAKE_CURRENT_SOURCE_DIR}
              -DWORK=${CMAKE_CURRENT_BINARY_DIR}/${test} -DCOMPILER=${CMAKE_CXX_COMPILER}
              "-DFLAGS=${CMAKE_CXX_FLAGS} -O0" -DGENERATOR=${CMAKE_GENERATOR}
              -DMANUAL_TEST=$<TARGET_FILE:manual_test>
              -P ${CMAKE_CURRENT_SOURCE_DIR}/${test}.cmake)
    # Long, so they begin early. To install runs the build tool, of which a folder takes one at a time.
    set_tests_properties(${test} PROPERTIES LABELS release COST 900 RESOURCE_LOCK build)
  endforeach()
  set_property(TEST package_starts_test APPEND PROPERTY LABELS slow)
endif()

# Tests in Python, of the program from outside. The script `nightly` runs the other ones of this folder.
find_program(PYTHON_PROGRAM python3)
if(PYTHON_PROGRAM)
  foreach(file IN ITEMS libraries/libraries_test.py package/described_test.py shards/shards_test.py)
    cmake_path(GET file STEM test)
    add_test(NAME ${test} COMMAND ${PYTHON_PROGRAM} -B -m unittest tests/${file} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${test} PROPERTIES TIMEOUT 900
      ENVIRONMENT_MODIFICATION "PATH=path_list_prepend:$<TARGET_FILE_DIR:causalcheck>")
  endforeach()
else()
  message(STATUS "Shards, completion and the libraries for other languages are not tested: that needs python3")
endif()
