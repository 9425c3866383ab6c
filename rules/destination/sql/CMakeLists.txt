causeway_library(rules_destination_sql
  SOURCES databases.cc
  HEADERS databases.h
  DEPS rules_destination
  PRIVATE_DEPS PkgConfig::pq PkgConfig::mariadb simdjson::simdjson)
