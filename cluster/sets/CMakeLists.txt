causeway_library(cluster_sets
  SOURCES advances.cc campus_side.cc capturing_router.cc commands.cc core.cc cover_fence.cc disk_watch.cc exchange.cc lane.cc loss_log.cc peer_arrivals.cc recovery.cc runs.cc
          mirror_feed.cc mirror_follower.cc mirror_founding.cc set_replica.cc snapshot_exchange.cc unlogged_order.cc way.cc ways.cc
          disk_shares.cc publish_costs.cc
  HEADERS catch_ups.h advances.h campus_side.h capturing_router.h core.h cover_fence.h disk_watch.h lane.h layout.h loss_log.h peer_arrivals.h ports.h queue_declaration.h recovery.h runs.h
          copy_pace.h mirror_feed.h mirror_follower.h mirror_founding.h node_view.h set_replica.h snapshot_exchange.h unlogged_order.h way.h ways.h
          disk_shares.h publish_costs.h
  DEPS core_base core_message core_keyed core_streaming core_raft core_state core_wal core_replica cluster_wire cluster_control
       cluster_streams absl::any_invocable absl::flat_hash_map)
