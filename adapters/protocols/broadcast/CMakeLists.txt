causalcheck_add_adapter(
  NAME    broadcast
  SOURCES
    broadcast_adapter.cc broadcast_adapter.h
    broadcast_backend.cc broadcast_backend.h
    broadcast_session.cc broadcast_session.h
    broadcast_settings.cc broadcast_settings.h
    group.cc group.h group_forgetting.cc group_receive.cc
    known_clocks.cc known_clocks.h
    protocol.cc protocol.h
    scenario.cc scenario.h scenario_file.cc
    scenario_record.cc scenario_record.h
  DEPS causalcheck::network fmt::fmt nlohmann_json::nlohmann_json
  SPEC "broadcast?order=causal" "broadcast?order=total" "broadcast?clocks=matrix")
