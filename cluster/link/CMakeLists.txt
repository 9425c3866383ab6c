causeway_library(cluster_link
  SOURCES conduit.cc conduit.h handshake.cc handshake.h hub.cc hub.h incoming.cc incoming.h link_loops.cc
          link_loops.h links.cc outgoing.cc outgoing.h remote_conduit.cc remote_conduit.h tunnel.cc tunnel.h
  HEADERS links.h status.h
  DEPS core_base core_io cluster_wire absl::span)
