# The machine under test, a table in memory, and what audits both.
add_library(state_rig STATIC audit.cc queue/queue_audit.cc queue/queue_dice.cc rig.cc sets.cc workload.cc)
set_target_properties(state_rig PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY})
causeway_compile_as(state_rig optimized_test)
target_include_directories(state_rig PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(state_rig PUBLIC core_state GTest::gmock)

causeway_test(core_state_test SECONDS 45
  SOURCES bytes_test.cc session/catching_up_test.cc session/events_test.cc table/front_test.cc session/inbox_test.cc session/lowered_test.cc publish_test.cc table/queues_test.cc records_test.cc session/overflow_test.cc session/reread_test.cc session/room_test.cc session/sessions_test.cc table/streams_test.cc
          table/outbox_test.cc queue/parking_test.cc session/share_test.cc shadow_search_test.cc steering_test.cc steps_test.cc storms_test.cc session/subscribe_test.cc
  DEPS core_state state_rig)
causeway_test(core_state_random_test OPTIMIZED SECONDS 15
  SOURCES decode_test.cc model_test.cc older_log_test.cc restart_test.cc
  DEPS core_state state_rig)
causeway_test(core_state_peers_test SECONDS 15
  SOURCES table/interests_test.cc keyed_state_test.cc one_broker_test.cc table/peers_test.cc reconcile_test.cc routing_test.cc world_test.cc
  DEPS core_state state_rig)
causeway_test(core_state_partitions_test SECONDS 15 SOURCES partition/partitions_test.cc partition/retention_test.cc
  DEPS core_state state_rig)
causeway_test(core_state_groups_test SECONDS 12 SOURCES partition/consumer_groups_test.cc DEPS core_state state_rig)
causeway_test(core_state_backpressure_test SECONDS 10 SOURCES backpressure_test.cc DEPS core_state state_rig)
causeway_test(core_state_runs_test SOURCES runs_test.cc DEPS core_state state_rig)
causeway_test(core_state_queue_split_test SOURCES queue/queue_split_test.cc DEPS core_state state_rig)
causeway_test(core_state_split_test SECONDS 5 SOURCES split_test.cc DEPS core_state state_rig)
causeway_test(core_state_campus_follower_test SECONDS 8 SOURCES campus_follower_test.cc DEPS core_state state_rig)
causeway_test(core_state_spread_test SECONDS 5 SOURCES spread_test.cc DEPS core_state state_rig)
causeway_test(core_state_folds_test SECONDS 5 SOURCES session/folds_test.cc DEPS core_state state_rig)
causeway_test(core_state_fleet_test SECONDS 20
  SOURCES session/audiences_test.cc session/retained_test.cc session/shared_backlogs_test.cc DEPS core_state state_rig)
causeway_test(core_state_owners_test SECONDS 5 SOURCES owners_test.cc usage_view_test.cc DEPS core_state state_rig)
causeway_test(core_state_fair_subscribes_test SECONDS 5 SOURCES session/fair_subscribes_test.cc DEPS core_state state_rig)
causeway_test(core_state_shared_waits_test SECONDS 5 SOURCES shared_waits_test.cc DEPS core_state state_rig)
causeway_test(core_state_births_test SECONDS 5 SOURCES births_test.cc DEPS core_state state_rig)
causeway_test(core_state_written_ages_test SECONDS 5 SOURCES written_ages_test.cc DEPS core_state state_rig)
causeway_test(core_state_fleet_jobs_test SECONDS 5 SOURCES fleet_jobs_test.cc DEPS core_state state_rig)
causeway_test(core_state_last_seen_test SOURCES last_seen_test.cc DEPS core_state state_rig)
causeway_test(core_state_clock_test SOURCES clock_test.cc DEPS core_state state_rig)
causeway_test(core_state_covers_test SOURCES covers_test.cc DEPS core_state state_rig)
causeway_test(core_state_users_test SOURCES session/permitted_filter_index_test.cc session/users_test.cc DEPS core_state state_rig)
causeway_test(core_state_queue_test
  SOURCES queue/queue_model.cc queue/queue_model_test.cc queue/queue_operations_test.cc queue/queue_storage_test.cc
  DEPS core_state state_rig)
causeway_test(core_state_split_parts_test SECONDS 5 SOURCES split_parts_test.cc DEPS core_state state_rig)
