if(NOT TARGET CURL::libcurl OR NOT TARGET OpenSSL::Crypto)
  _causalcheck_name_files(http_client.cc http_client.h http_origin.cc http_origin.h throttling.cc throttling.h)
  return()
endif()
causalcheck_add_library(
  NAME http
  SOURCES http_client.cc http_client.h http_origin.cc http_origin.h throttling.cc throttling.h
  DEPS causalcheck::harness
  PRIVATE_DEPS CURL::libcurl causalcheck::remote fmt::fmt)
