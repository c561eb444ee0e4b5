# Not an adapter: what simulated stores with a copy of every key at each of several sites have in common.
causalcheck_add_library(
  NAME sites
  SOURCES
    client_context.cc client_context.h
    site_backend.cc site_backend.h
    site_holds.cc site_holds.h
    site_session.cc site_session.h
    site_settings.cc site_settings.h
    site_store.cc site_store.h
    site_writes.h
  DEPS causalcheck::network
  PRIVATE_DEPS fmt::fmt)
