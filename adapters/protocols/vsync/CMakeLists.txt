causalcheck_add_adapter(
  NAME    vsync
  SOURCES
    connections.cc connections.h
    view_group.cc view_group.h view_group_flush.cc
    vsync_adapter.cc vsync_adapter.h
    vsync_backend.cc vsync_backend.h
  DEPS causalcheck::adapter_broadcast causalcheck::network fmt::fmt
  SPEC vsync)
