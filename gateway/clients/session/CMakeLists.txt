causeway_library(gateway_session
  SOURCES authenticate.cc connect.cc deliver.cc permissions.cc publish.cc queues.cc session.cc subscribe.cc
  HEADERS authentication.h effects.h session.h types.h
  DEPS core_base core_message gateway_mqtt gateway_auth)
