causalcheck_add_adapter(
  NAME     redis
  REQUIRES PkgConfig::HIREDIS
  PACKAGE  libhiredis-dev
  SOURCES
    redis_adapter.cc redis_adapter.h
    redis_backend.cc redis_backend.h
    redis_client.cc redis_client.h
    redis_connection.cc redis_connection.h
    redis_eviction.cc redis_eviction.h
    redis_servers.cc redis_servers.h
    redis_session.cc redis_session.h
    redis_settings.cc redis_settings.h
    redis_values.cc redis_values.h
    redis_watches.cc redis_watches.h
    started_redis.cc started_redis.h
  DEPS     PkgConfig::HIREDIS causalcheck::remote causalcheck::servers fmt::fmt
  SPEC     redis "redis?reads=feed" "redis?keeps=latest")
