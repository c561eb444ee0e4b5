causalcheck_add_adapter(
  NAME    cluster
  SOURCES
    client_proxy.cc client_proxy.h
    cluster_adapter.cc cluster_adapter.h
    cluster_backend.cc cluster_backend.h
    cluster_file.cc cluster_file.h
    cluster_network.cc cluster_network.h
    cluster_nodes.cc cluster_nodes.h
    cluster_outages.cc
    plain_path.cc plain_path.h
    run_to_exit.cc run_to_exit.h
  DEPS    causalcheck::adapter_exec causalcheck::disk causalcheck::servers fmt::fmt nlohmann_json::nlohmann_json
  SPEC    "cluster:${PROJECT_SOURCE_DIR}/tests/cluster/toy.json")
