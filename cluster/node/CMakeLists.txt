causeway_library(cluster_node
  SOURCES campus_host.cc campus_link.cc control_host.cc data_directory.cc data_fit.cc disk_keeper.cc gateway_loops.cc lane_host.cc lane_outbox.cc lanes.cc
          batch_reader.cc node.cc node_queries.cc outgoing_frames.cc peer_links.cc runtime.cc set_outputs.cc set_tables.cc
          current_sets.cc lane_meter.cc
  HEADERS campus_host.h campus_link.h control_host.h data_directory.h data_fit.h disk_keeper.h disk_layers.h gateway_loops.h lane_host.h lane_outbox.h
          batch_reader.h lanes.h node.h node_queries.h on_loop.h outgoing_frames.h peer_links.h runtime.h set_outputs.h set_tables.h
          current_sets.h lane_meter.h set_gauges.h worker.h
  DEPS cluster_backup cluster_campus Threads::Threads)
