causeway_library(gateway_push WARM
  SOURCES failure_log.cc lookout.cc pace.cc pusher.cc request.cc
  HEADERS failure_log.h lookout.h pace.h pusher.h request.h status.h
  DEPS core_base core_message core_io core_curl gateway_queues
  PRIVATE_DEPS gateway_auth PkgConfig::json)
