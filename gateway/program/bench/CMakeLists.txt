# cli.cc is compiled with the other commands, by the folder above.
causeway_library(gateway_bench WARM
  SOURCES bench.cc channel.cc client.cc coordinator.cc memory.cc outcome.cc plan.cc progress.cc
          publisher.cc publishing.cc report.cc source_address.cc subscriber.cc worker.cc
  HEADERS bench.h channel.h cli.h client.h coordinator.h histogram.h memory.h options.h outcome.h plan.h
          progress.h publisher.h publishing.h report.h schedule.h sequence.h source_address.h stamp.h
          subscriber.h worker.h
  DEPS core_base core_message core_io gateway_mqtt absl::flat_hash_map
  PRIVATE_DEPS certs PkgConfig::json)
