# The live view: runs told record by record, and the server that shows them. Apart from the harness:
# only the program needs it, and Boost.Beast takes long to compile.
causalcheck_add_library(
  NAME live
  SOURCES
    live_run.cc live_run.h
    live_server.cc live_server.h
  DEPS causalcheck::harness
  PRIVATE_DEPS Boost::headers Threads::Threads fmt::fmt nlohmann_json::nlohmann_json)
