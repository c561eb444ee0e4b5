causalcheck_add_adapter(
  NAME    fs
  SOURCES
    file_layer.h
    fs_adapter.cc fs_adapter.h
    fs_backend.cc fs_backend.h
    fs_store.cc fs_store.h
    fs_values.cc fs_values.h
    fs_values_backend.cc fs_values_backend.h
    real_files.cc real_files.h
    simulated_files.cc simulated_files.h
  DEPS    causalcheck::child fmt::fmt
  SPEC    fs "fs?reads=feed" "fs?files=simulated" "fs?files=simulated&reads=feed"
          "fs?keeps=latest" "fs?files=simulated&keeps=latest")
