causalcheck_add_adapter(
  NAME    exec
  SOURCES
    adapter_line.cc adapter_line.h
    child.cc child.h
    child_deadlock.cc
    crash_text.cc crash_text.h
    debug_terminal.cc debug_terminal.h
    exec_adapter.cc exec_adapter.h
    exec_backend.cc exec_backend.h
    child_text.cc child_text.h
    exec_channel.cc exec_channel.h
    exec_channel_log.cc exec_channel_store.cc
    exec_failover.cc
    exec_payload.cc exec_payload.h
    exec_protocol.cc exec_protocol.h
    exec_requests.cc exec_requests.h
    exec_server.cc exec_server.h
    exec_session.cc exec_session.h
    lock_step/aimed_calls.cc lock_step/aimed_calls.h
    lock_step/gatekeeper.cc lock_step/gatekeeper.h
    lock_step/lock_step_backend.cc lock_step/lock_step_backend.h
    lock_step/step_protocol.cc lock_step/step_protocol.h
    lock_step/stepper.cc lock_step/stepper.h
    lock_step/storage_faults.cc lock_step/storage_faults.h
    lock_step/transcript.cc lock_step/transcript.h
    call_frames.cc call_frames.h
    exec_api.cc exec_api.h
    network_frames.cc network_frames.h
    folder_backend.cc folder_backend.h
    folder_cuts.cc folder_cuts.h
    folder_damage.cc folder_damage.h
    folder_disk_faults.cc
    image_reader.cc image_reader.h
    image_recorder.cc image_recorder.h
    request_writer.h
    s3_launch.cc s3_launch.h
    script_frames.cc script_frames.h
    session_gate.cc session_gate.h
    skip_answer.h
    store_folder.cc store_folder.h store_probe.cc store_probe.h
    turns_backend.cc turns_backend.h
  DEPS    causalcheck::disk causalcheck::servers fmt::fmt nlohmann_json::nlohmann_json
  SPEC    "exec:$<TARGET_FILE:example_store>")

add_subdirectory(../s3_endpoint ../s3_endpoint)
set(s3_program "")
if(TARGET causalcheck-s3)
  add_dependencies(causalcheck_adapter_exec causalcheck-s3)
  set(s3_program $<TARGET_FILE:causalcheck-s3>)
endif()
target_compile_definitions(causalcheck_adapter_exec PRIVATE CAUSALCHECK_S3_BUILT="${s3_program}")
