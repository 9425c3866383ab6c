causeway_library(rules_destination_sql
  SOURCES mysql.cc postgres.cc rows.cc schema.cc statements.cc table.cc table_writer.cc values.cc
  HEADERS databases.h rows.h schema.h statements.h table.h table_writer.h values.h
  DEPS rules_destination rules_engine
  PRIVATE_DEPS core_curl absl::strings absl::time PkgConfig::pq PkgConfig::mariadb simdjson::simdjson)
