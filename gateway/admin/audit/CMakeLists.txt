causeway_library(gateway_audit COLD
  SOURCES files.cc log.cc record.cc search.cc verify.cc
  HEADERS files.h log.h record.h search.h
  DEPS core_base gateway_auth absl::any_invocable absl::function_ref Threads::Threads
  PRIVATE_DEPS PkgConfig::json)
