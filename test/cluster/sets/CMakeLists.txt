causeway_test(cluster_sets_test
  SOURCES core_test.cc exchange_test.cc snapshot_exchange_test.cc loss_log_test.cc disk_watch_test.cc runs_test.cc
          catch_ups_test.cc covers_test.cc peer_channel_test.cc disk_shares_test.cc publish_costs_test.cc prefix_sampler_test.cc
          spread_pause_test.cc
  DEPS cluster_members)
causeway_test(cluster_timekeeper_test SOURCES timekeeper_test.cc DEPS cluster_members)
causeway_test(cluster_mirror_test SOURCES mirror_test.cc DEPS cluster_members)
