causeway_library(core_raft
  SOURCES configuration.cc election.cc log.cc progress.cc raft.cc reconfigure.cc replication.cc
          term_runs.cc
  HEADERS configuration.h log.h log_reader.h options.h progress.h quorum.h raft.h ready.h ring.h
          stored_fields.h term_runs.h types.h
  DEPS core_base absl::inlined_vector absl::span)
