# What the clients of a user's own servers share: addresses, TLS, and the warning about credentials.
_causalcheck_name_files(tls_openssl.cc tls_without_openssl.cc)
if(TARGET OpenSSL::SSL)
  set(tls_source tls_openssl.cc)
  set(tls_deps OpenSSL::SSL)
else()
  set(tls_source tls_without_openssl.cc)
endif()

causalcheck_add_library(
  NAME remote
  SOURCES
    clear_text.cc clear_text.h
    server_list.cc server_list.h
    tls.cc tls.h
    ${tls_source}
  DEPS causalcheck::harness
  PRIVATE_DEPS ${tls_deps} fmt::fmt)
