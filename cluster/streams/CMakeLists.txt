causeway_library(cluster_streams
  SOURCES covers.cc crossing.cc division.cc gateway_link.cc news_backlog.cc pacer.cc record_reads.cc streams.cc
          streams_reads.cc unanswered.cc
  HEADERS covers.h crossing.h gateway_link.h news_backlog.h pacer.h record_reads.h stream.h streams.h unanswered.h
  DEPS core_base core_message core_io cluster_wire absl::any_invocable absl::flat_hash_map
       absl::flat_hash_set absl::function_ref)
