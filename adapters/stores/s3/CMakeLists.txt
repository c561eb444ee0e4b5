causalcheck_add_adapter(
  NAME     s3
  REQUIRES causalcheck::http
  PACKAGE  "libcurl4-openssl-dev libssl-dev"
  SOURCES
    s3_adapter.cc s3_adapter.h
    s3_backend.cc s3_backend.h
    s3_listing.cc s3_listing.h
    s3_probe.cc s3_probe.h
    s3_settings.cc s3_settings.h
    s3_store.cc s3_store.h
    s3_values.cc s3_values.h
    sigv4.cc sigv4.h
    started_s3.cc started_s3.h
  DEPS     causalcheck::http causalcheck::remote causalcheck::servers fmt::fmt OpenSSL::Crypto pugixml::pugixml
  SPEC     "s3?server=miniflare" "s3?server=miniflare&keeps=latest")
if(TARGET causalcheck::adapter_s3)
  target_compile_definitions(causalcheck_adapter_s3 PRIVATE
    CAUSALCHECK_NPM_SERVERS_SOURCE="${PROJECT_SOURCE_DIR}/adapters/support/servers/npm")
endif()
