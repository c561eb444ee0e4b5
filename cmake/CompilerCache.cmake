# Compiles through ccache where it is installed, unless the build has a launcher already. CCACHE_DISABLE=1 in the
# environment turns the cache off for one command.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER AND NOT CAUSALCHECK_PROFILE)
  # The sloppiness is what ccache needs to cache files that use precompiled headers. In its depend mode a miss does not
  # run the preprocessor a second time.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=1 ${CCACHE_PROGRAM})
  add_compile_options("$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
endif()
