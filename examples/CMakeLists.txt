# Small stores in three languages behind `exec:`. The Python and Node.js ones need no build.
causalcheck_add_program(NAME example_store SOURCES exec/store.cc)

# A storage engine with six bugs as switches, behind `exec:`.
if(TARGET causalcheck::folder)
  causalcheck_add_library(NAME example_engine FOR_TESTS
    SOURCES engine/bitcask.cc engine/bitcask.h engine/engine.cc engine/engine.h
    DEPS causalcheck::folder $<TARGET_NAME_IF_EXISTS:causalcheck::threads>)
  causalcheck_add_program(NAME example_engine SOURCES engine/main.cc DEPS causalcheck::example_engine)
endif()
