# Without the client library of Redis there is the simulated store alone.
_causalcheck_name_files(bolt_on_redis.cc bolt_on_without_redis.cc)
if(TARGET PkgConfig::HIREDIS)
  set(redis_source bolt_on_redis.cc)
  set(redis_deps causalcheck::adapter_redis causalcheck::servers)
  set(redis_spec "bolt-on?store=redis")
else()
  set(redis_source bolt_on_without_redis.cc)
endif()

causalcheck_add_adapter(
  NAME    bolt_on
  SOURCES
    bolt_on_adapter.cc bolt_on_adapter.h
    ${redis_source} bolt_on_redis.h
    bolt_on_store.cc bolt_on_store.h
    shim.cc shim.h
  DEPS causalcheck::sites ${redis_deps}
  SPEC bolt-on ${redis_spec})
