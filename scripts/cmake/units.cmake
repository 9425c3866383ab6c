# Modules that are compiled together, as one translation unit. Reading our headers and instantiating their templates
# takes a compiler longer than the code of most modules, and a unit pays for that once (docs/decisions/0038).
# A module that no unit names is compiled by itself. -DCAUSEWAY_UNITY=OFF compiles every file alone.

# causeway_unit(<name> hot|warm|cold MODULE...)
function(causeway_unit name heat)
  if(NOT CAUSEWAY_UNITY)
    return()
  endif()
  add_library(${name} STATIC)
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  causeway_compile_as(${name} ${heat})
  foreach(module ${ARGN})
    set_property(GLOBAL PROPERTY unit_of_${module} ${name})
  endforeach()
endfunction()

# From the bottom up: a unit needs none that stands below it here, so a test links only what it is near to.
causeway_unit(unit_core hot core_base core_crypto core_message core_queue core_trace core_keyed core_shadow core_kafka core_wal)
causeway_unit(unit_io hot core_tlsrecord core_io core_curl)
causeway_unit(unit_control cold cluster_control cluster_placement)
causeway_unit(unit_sets hot core_store core_replica cluster_wire cluster_link cluster_client cluster_sets)
causeway_unit(unit_members cold cluster_members cluster_backup cluster_campus)
# GCC inlines less in a large unit, and the codec and the session then take up to a sixth more instructions.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(protocol gateway_mqtt gateway_session)
endif()
causeway_unit(unit_clients hot ${protocol} gateway_translation gateway_device_http gateway_coap gateway_json gateway_auth gateway_history
              gateway_identity gateway_transport gateway_server)
causeway_unit(unit_language cold rules_sql rules_kinds)
causeway_unit(unit_routing hot rules_sink rules_destination rules_runner gateway_router)
causeway_unit(unit_destinations hot rules_destination_kafka rules_destination_sql rules_destination_web gateway_bridge)
causeway_unit(unit_migration cold rules_convert gateway_migrate)
causeway_unit(unit_apps warm gateway_calls gateway_aws gateway_queues_client gateway_push gateway_sqs gateway_callout)
causeway_unit(unit_streams warm gateway_streams_client gateway_kafka gateway_jobs gateway_listener)
causeway_unit(unit_http warm gateway_tokens gateway_http gateway_queues_api gateway_streams_api gateway_shadows gateway_apps)
causeway_unit(unit_admin cold gateway_audit gateway_registry gateway_backup gateway_api
              gateway_rulewatch gateway_sessions gateway_tracing gateway_alarms gateway_live gateway_console
              gateway_sealing gateway_campus gateway_streamwatch gateway_usage)
