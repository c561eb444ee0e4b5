# Not an adapter: the simulated network of those that have several nodes in this process.
causalcheck_add_library(
  NAME network
  SOURCES
    courier.cc courier.h
    link.cc link.h
    link_settings.cc link_settings.h
    network.cc network.h
    patience.h
  DEPS causalcheck::harness)
