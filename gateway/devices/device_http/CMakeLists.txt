causeway_library(gateway_device_http
  DEPS core_base core_message core_shadow core_io core_streaming gateway_mqtt gateway_translation PRIVATE_DEPS absl::strings PkgConfig::json)
