causalcheck_add_adapter(
  NAME     sqlite
  REQUIRES SQLite3::SQLite3
  PACKAGE  libsqlite3-dev
  SOURCES
    sqlite_adapter.cc sqlite_adapter.h
    sqlite_api.cc sqlite_api.h
    sqlite_backend.cc sqlite_backend.h
    sqlite_connection.cc sqlite_connection.h
    sqlite_database.cc sqlite_database.h
    sqlite_format.cc sqlite_format.h
    sqlite_session.cc sqlite_session.h
    sqlite_values.cc sqlite_values.h
    sqlite_writer.cc sqlite_writer.h
  DEPS     causalcheck::child SQLite3::SQLite3 fmt::fmt
  SPEC     sqlite "sqlite?reads=feed" "sqlite?journal=delete" "sqlite?keeps=latest"
           "sqlite?process=child&synchronous=off")
