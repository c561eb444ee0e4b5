causalcheck_add_adapter(
  NAME    cluster
  SOURCES
    client_proxy.cc client_proxy.h
    cluster_adapter.cc cluster_adapter.h
    cluster_backend.cc cluster_backend.h
    cluster_file.cc cluster_file.h
    cluster_guest.cc cluster_guest.h
    cluster_network.h
    cluster_nodes.cc cluster_nodes.h
    cluster_outages.cc
    cluster_probe.cc cluster_probe.h
    cluster_sites.cc
    guest_messages.cc guest_messages.h
    merged_log_text.cc merged_log_text.h
    named_inputs.cc named_inputs.h
    namespace_network.cc namespace_network.h
    plain_path.cc plain_path.h
    private_hash.cc private_hash.h
    run_to_exit.cc run_to_exit.h
    same_program_codec.h
    simulated_cluster.cc simulated_cluster.h
    simulation_inputs.cc simulation_inputs.h
    simulator_process.cc simulator_process.h
    virtual_network.h
    virtual_outages.cc
  DEPS    causalcheck::adapter_exec causalcheck::disk causalcheck::servers causalcheck::virtual_time fmt::fmt nlohmann_json::nlohmann_json
  SPEC    "cluster:${PROJECT_SOURCE_DIR}/tests/cluster/toy.json")
