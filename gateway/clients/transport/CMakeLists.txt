causeway_library(gateway_transport
  SOURCES admission.cc channel.cc listeners.cc lobby.cc rate_table.cc recheck.cc stages.cc
  HEADERS admission.h channel.h driver.h heap_trimmer.h listeners.h lobby.h options.h protocol.h rate_table.h recheck.h slots.h stages.h
          status.h turn_clock.h
  DEPS core_base core_io certs gateway_auth gateway_history gateway_identity absl::flat_hash_map absl::flat_hash_set)
