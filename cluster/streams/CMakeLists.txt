causeway_library(cluster_streams
  SOURCES gateway_link.cc news_backlog.cc pacer.cc record_reads.cc streams.cc unanswered.cc
  HEADERS gateway_link.h news_backlog.h pacer.h record_reads.h streams.h unanswered.h
  DEPS core_base core_message core_io cluster_wire absl::any_invocable absl::flat_hash_map)
