causeway_library(gateway_apps WARM
  SOURCES app_loops.cc apps.cc fleet_api.cc fleet_devices.cc fleet_jobs.cc fleet_request.cc
          json_fields.cc marking.cc messages_api.cc publish_options.cc
          queue_backlog.cc queue_definitions.cc queue_errors.cc queue_json.cc queue_request.cc queue_settings.cc
          queue_traffic.cc queue_transactions.cc queues_api.cc
          record_json.cc stream_appends.cc stream_definitions.cc stream_groups.cc stream_reads.cc stream_request.cc
          streams_api.cc
          topic_changes.cc topic_request.cc topics_api.cc sqs_actions.cc sqs_api.cc
  HEADERS app_loops.h apps.h fleet_api.h marking.h messages_api.h queue_json.h queues_api.h streams_api.h
  DEPS core_base core_keyring core_message core_shadow core_io gateway_auth gateway_access gateway_http gateway_net
       gateway_partitions gateway_queues gateway_sqs rules_engine absl::flat_hash_map
  PRIVATE_DEPS gateway_mqtt absl::strings absl::time)
