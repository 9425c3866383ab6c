causeway_library(gateway_apps WARM
  DEPS core_trace gateway_files_api gateway_queues_api gateway_server gateway_shadows gateway_streams_api
  PRIVATE_DEPS gateway_mqtt absl::strings)
