causeway_library(gateway_session
  SOURCES authenticate.cc connect.cc deliver.cc offers.cc permissions.cc publish.cc queue_flight.cc queues.cc requests.cc runs.cc session.cc
          subscribe.cc steps.cc turn.cc
  HEADERS authentication.h bridge.h byte_window.h effects.h offers.h queue_flight.h session.h types.h under_way.h
  DEPS core_base core_message gateway_mqtt gateway_auth gateway_history gateway_dialect)
