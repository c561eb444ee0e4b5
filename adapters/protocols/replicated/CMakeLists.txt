causalcheck_add_adapter(
  NAME    replicated
  SOURCES
    replica_group.cc replica_group.h
    replicated_adapter.cc replicated_adapter.h
    replicated_backend.cc replicated_backend.h
    replicated_session.cc replicated_session.h
    replicated_settings.cc replicated_settings.h
  DEPS fmt::fmt
  SPEC replicated "replicated?reads=feed&read=any" "replicated?read=any&token=yes"
       "replicated?ack=leader&promote=no")
