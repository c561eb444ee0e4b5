causalcheck_add_adapter(
  NAME    maelstrom
  SOURCES
    maelstrom_adapter.cc maelstrom_adapter.h
    maelstrom_errors.cc maelstrom_errors.h
    maelstrom_requests.cc maelstrom_requests.h
    maelstrom_services.cc maelstrom_services.h
    maelstrom_workloads.cc maelstrom_workloads.h
    node_programs.cc node_programs.h
    starvation.cc starvation.h
  DEPS    causalcheck::adapter_exec fmt::fmt nlohmann_json::nlohmann_json
  SPEC    "maelstrom:python3 ${PROJECT_SOURCE_DIR}/tests/network/maelstrom_node.py?workload=lin-kv")
