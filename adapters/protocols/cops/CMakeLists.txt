causalcheck_add_adapter(
  NAME    cops
  SOURCES
    cops_adapter.cc cops_adapter.h
    cops_settings.cc cops_settings.h
    cops_store.cc cops_store.h
  DEPS causalcheck::sites
  SPEC cops)
