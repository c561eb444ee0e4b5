# Not an adapter: what those over an embedded key-value store have in common.
causalcheck_add_library(
  NAME kv
  SOURCES
    kv_adapter.cc kv_adapter.h
    kv_keys.cc
    kv_log.cc kv_log.h
    kv_number.h
    kv_session.cc kv_session.h
    kv_store.h
    level_reads.h
    ordered_api.cc ordered_api.h
  DEPS causalcheck::harness
  PRIVATE_DEPS causalcheck::child fmt::fmt)
