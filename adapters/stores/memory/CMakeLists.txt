causalcheck_add_adapter(
  NAME    memory
  SOURCES
    memory_adapter.cc memory_adapter.h
    memory_store.cc memory_store.h
    memory_values.cc memory_values.h
  SPEC    memory "memory?reads=feed" "memory?keeps=latest")
