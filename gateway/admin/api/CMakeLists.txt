causeway_library(gateway_api COLD FOLDERS nodes guard audit documents devices certificates cluster rules metrics
  DEPS core_base core_message core_shadow core_crypto gateway_calls core_io core_keyring certs cluster_node gateway_tokens gateway_apps gateway_audit gateway_auth gateway_callout
       gateway_http gateway_identity gateway_server gateway_push gateway_registry gateway_scopes gateway_sqs rules_engine rules_runner
       absl::flat_hash_map
  PRIVATE_DEPS gateway_backup absl::hash prometheus-cpp::core absl::strings absl::time)
