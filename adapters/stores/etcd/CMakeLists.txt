causalcheck_add_adapter(
  NAME     etcd
  REQUIRES causalcheck::http
  PACKAGE  "libcurl4-openssl-dev libssl-dev"
  SOURCES
    etcd_adapter.cc etcd_adapter.h
    etcd_backend.cc etcd_backend.h
    etcd_client.cc etcd_client.h
    etcd_login.cc etcd_login.h
    etcd_node.cc etcd_node.h
    etcd_session.cc etcd_session.h
    etcd_settings.cc etcd_settings.h
    etcd_values.cc etcd_values.h
    etcd_watches.cc etcd_watches.h
    loopback_cuts.cc loopback_cuts.h
    started_etcd.cc started_etcd.h
  DEPS     causalcheck::http causalcheck::remote causalcheck::servers fmt::fmt nlohmann_json::nlohmann_json
  SPEC     "etcd?nodes=1" "etcd?nodes=1&reads=feed" "etcd?nodes=1&keeps=latest")
