causalcheck_add_adapter(
  NAME     postgres
  REQUIRES PkgConfig::LIBPQ
  PACKAGE  libpq-dev
  SOURCES
    client/postgres_client.cc client/postgres_client.h
    client/postgres_connection.cc client/postgres_connection.h
    client/postgres_nodes.cc client/postgres_nodes.h
    postgres_adapter.cc postgres_adapter.h
    postgres_backend.cc postgres_backend.h
    postgres_found.cc postgres_found.h
    postgres_servers.cc postgres_servers.h
    postgres_session.cc postgres_session.h
    postgres_settings.cc postgres_settings.h
    postgres_tables.cc postgres_tables.h
    postgres_values.cc postgres_values.h
    postgres_watches.cc postgres_watches.h
    started_postgres_backend.cc started_postgres_backend.h
  DEPS     PkgConfig::LIBPQ causalcheck::remote causalcheck::servers fmt::fmt
  SPEC     postgres "postgres?reads=feed" "postgres?keeps=latest")
