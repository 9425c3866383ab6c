causeway_library(gateway_audit COLD
  DEPS core_base core_crypto gateway_auth absl::any_invocable absl::function_ref Threads::Threads
  PRIVATE_DEPS core_io core_message PkgConfig::json)
