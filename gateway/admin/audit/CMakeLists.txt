causeway_library(gateway_audit COLD
  SOURCES files.cc log.cc record.cc verify.cc
  HEADERS files.h log.h record.h
  DEPS core_base gateway_auth absl::any_invocable absl::function_ref Threads::Threads
  PRIVATE_DEPS PkgConfig::json)
