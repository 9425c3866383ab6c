causeway_library(gateway_api COLD
  SOURCES api.cc audit_api.cc audit_search.cc rule_notes.cc backup_api.cc canary.cc changes.cc cluster_api.cc device_passwords.cc devices_api.cc devices_import.cc devices_list.cc devices_replace.cc documents_api.cc guard.cc json_body.cc
          memory.cc messages_api.cc metrics.cc node_part.cc record_client.cc refusals.cc register_api.cc rules_api.cc rules_trial.cc secrets.cc time_text.cc whole_lists.cc
          fast_json.cc json_fields.cc queue_backlog.cc queue_definitions.cc queue_errors.cc queue_json.cc queue_request.cc queue_settings.cc
          queue_traffic.cc queue_transactions.cc queues_api.cc
          topic_changes.cc topic_request.cc topics_api.cc sqs_actions.cc sqs_api.cc
          questions.cc marking.cc publish_options.cc
  HEADERS user_level.h api.h guard.h memory.h messages_api.h metrics.h node_part.h questions.h record_client.h refusals.h register_api.h routes.h secrets.h time_text.h
          marking.h
  DEPS core_base core_message core_io core_keyring cluster_node gateway_access gateway_audit gateway_auth gateway_identity gateway_net
       gateway_push gateway_queues gateway_registry gateway_sqs rules_engine rules_runner absl::flat_hash_map
  PRIVATE_DEPS gateway_backup gateway_mqtt absl::hash OpenSSL::Crypto PkgConfig::json prometheus-cpp::core absl::strings absl::time simdjson::simdjson)
