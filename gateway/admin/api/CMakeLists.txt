causeway_library(gateway_api COLD
  SOURCES api.cc audit_api.cc audit_search.cc backup_api.cc canary.cc changes.cc cluster_api.cc device_passwords.cc
          devices_api.cc devices_import.cc devices_list.cc devices_replace.cc documents_api.cc growth_api.cc guard.cc memory.cc
          metrics.cc node_part.cc questions.cc record_client.cc refusals.cc register_api.cc rule_notes.cc rules_api.cc
          rules_trial.cc secrets.cc time_text.cc whole_lists.cc
  HEADERS api.h guard.h memory.h metrics.h node_part.h questions.h record_client.h refusals.h register_api.h secrets.h
          time_text.h user_level.h
  DEPS core_base core_message core_io core_keyring cluster_node gateway_access gateway_apps gateway_audit gateway_auth
       gateway_http gateway_identity gateway_net gateway_push gateway_registry gateway_sqs rules_engine rules_runner
       absl::flat_hash_map
  PRIVATE_DEPS gateway_backup absl::hash prometheus-cpp::core absl::strings absl::time)
