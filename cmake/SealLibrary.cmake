# cmake -DARCHIVE=<static library> -DAR=... -DNM=... -DOBJCOPY=... -DLINKER=... -P SealLibrary.cmake
#
# Makes the inline functions of each object local to it. A linker keeps the first copy of such a function that it sees,
# and that of a test which is compiled without optimisation would halve the speed of every run. Static variables stay
# shared. A library that the tools cannot handle stays as it is.

cmake_minimum_required(VERSION 4.4)
set(work ${ARCHIVE}.seal)
file(REMOVE_RECURSE ${work})
file(MAKE_DIRECTORY ${work})

macro(tool)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${work} RESULT_VARIABLE status OUTPUT_VARIABLE output
                  ERROR_VARIABLE problem)
  if(NOT status EQUAL 0)
    message(WARNING "A test has to be compiled with -O2 to run ${ARCHIVE} at full speed: ${ARGV0}: ${status}\n${problem}")
    file(REMOVE_RECURSE ${work})
    return()
  endif()
endmacro()

# Adds an `option` of objcopy to `options`, for the symbols of a `class` and `type` in nm's list. CMake's own patterns
# would need minutes.
macro(name_symbols option class type)
  tool(sed -n "/^_Z/s/ *|[^|]*| *${class} *| *${type}.*//p" symbols.txt)
  file(WRITE ${work}/${class}.txt "${output}")
  if(output)
    list(APPEND options ${option}=${class}.txt)
  endif()
endmacro()

tool(${AR} x ${ARCHIVE})
tool(${AR} t ${ARCHIVE})
string(REGEX MATCHALL "[^\n]+" objects "${output}")
foreach(object IN LISTS objects)
  # The linker would still drop a local function together with its section group.
  tool(${LINKER} -r --force-group-allocation -o whole ${object})
  tool(${NM} --defined-only --format=sysv whole)
  file(WRITE ${work}/symbols.txt "${output}")
  set(options "")
  name_symbols(--localize-symbols W FUNC)  # thread-local variables have this class too
  name_symbols(--weaken-symbols u "")  # outside a group, two unique symbols would clash
  tool(${OBJCOPY} ${options} whole ${object})
endforeach()
tool(${AR} qcsD sealed ${objects})
file(RENAME ${work}/sealed ${ARCHIVE})
file(REMOVE_RECURSE ${work})
