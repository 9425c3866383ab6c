# Whole clusters on one thread, from one seed: see world.h and run.h.
set(simulator app.cc checker.cc device.cc device_packets.cc faults.cc gateway.cc network.cc node.cc
    node_applied.cc population.cc rule_state.cc run.cc totals.cc upgrade.cc ../disk/sim_disk.cc
    control_check.cc node_control.cc node_start.cc operator.cc settled.cc world.cc
    node_mail.cc outboxes.cc settings.cc slot_watch.cc split_check.cc split_faults.cc
    campus_check.cc campus_link.cc campuses.cc node_campus.cc cover_faults.cc ordered_sender.cc
    bounds.cc node_room.cc node_volume.cc sleepers.cc slow_ways.cc spreads.cc spread_outputs.cc
    ../history/delivery_check.cc ../history/register_check.cc)
# One compilation: most of its time goes into headers.
set_source_files_properties(${simulator} PROPERTIES UNITY_GROUP simulator)
set(apps clock_steps.cc floods.cc mistakes.cc one_broker.cc probe.cc rounds.cc spread_rounds.cc queue_apps.cc queue_requests.cc
    stream_apps.cc stream_consumer.cc stream_producer.cc stream_requests.cc slow_disks.cc)
set_source_files_properties(${apps} PROPERTIES UNITY_GROUP apps)
set(shadow_apps coap_device.cc shadow_apps.cc shadow_device.cc shadow_notes.cc ../history/shadow_check.cc)
set_source_files_properties(${shadow_apps} PROPERTIES UNITY_GROUP shadow_apps)
list(APPEND apps ${shadow_apps})
set(judge ../history/queue_check.cc ../history/queue_lease_check.cc ../history/queue_ledger.cc
    ../history/stream_check.cc ../../core/state/audit.cc ../../core/state/queue/queue_audit.cc)
set_source_files_properties(${judge} PROPERTIES UNITY_GROUP judge)

# The product once more, optimized and without sanitizers (docs/decisions/0014). Only what the
# simulation needs: neither sockets, threads, RocksDB nor protobuf.
# The planted bugs are in it, switched off.
set(product)
function(simulate group)
  foreach(module ${ARGN})
    get_target_property(sources ${module} causeway_sources)
    list(FILTER sources EXCLUDE REGEX
         "/(posix_disk|apply_thread|hello|gateway_link|identity|join|enrolment)\\.cc$")
    if(module STREQUAL gateway_queues_client)
      list(FILTER sources INCLUDE REGEX "/(calls|polls)\\.cc$")
    elseif(module STREQUAL gateway_auth)  # what a session may
      list(FILTER sources INCLUDE REGEX "/(acl|device_key|explain|hmac_login|rate_book|topic_template)\\.cc$")
    elseif(module STREQUAL gateway_history)  # the names of causes
      list(FILTER sources INCLUDE REGEX "/cause\\.cc$")
    endif()
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP ${group})
    list(APPEND product ${sources})
  endforeach()
  set(product ${product} PARENT_SCOPE)
endfunction()
simulate(core core_base core_message core_queue core_trace core_keyed core_wal core_raft)
simulate(state core_state)
simulate(shadows core_shadow gateway_dialect gateway_translation gateway_coap)
# Apart from the rest of the state, as in the product.
get_target_property(sources core_state causeway_sources)
list(FILTER sources INCLUDE REGEX "/state/shadow/")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP shadow_state)
simulate(keyring core_crypto core_keyring)
simulate(cluster core_replica cluster_wire cluster_control cluster_placement cluster_client cluster_sets
         cluster_members cluster_campus)
simulate(clients gateway_calls gateway_mqtt gateway_auth gateway_history gateway_queues_client gateway_session)
simulate(streams core_streaming gateway_streams_client gateway_jobs)
add_library(sim_fast STATIC EXCLUDE_FROM_ALL ${product} ${simulator} ${apps} ${judge})
set_target_properties(sim_fast PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
target_include_directories(sim_fast PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(sim_fast PUBLIC CAUSEWAY_SEEDED_BUGS=1)
target_compile_options(sim_fast PUBLIC -fno-sanitize=all -O2)
target_link_options(sim_fast PUBLIC -fno-sanitize=all)
target_link_libraries(sim_fast PUBLIC PkgConfig::xxhash absl::any_invocable absl::btree absl::flat_hash_map
  absl::flat_hash_set absl::function_ref absl::hash absl::inlined_vector absl::span absl::strings
  OpenSSL::Crypto PkgConfig::batches PkgConfig::json simdjson::simdjson ZLIB::ZLIB)

add_executable(cluster_sim cluster_sim.cc)
target_link_libraries(cluster_sim PRIVATE sim_fast)
causeway_built_for(simulation cluster_sim)
causeway_add_test(cluster_sim_first LONG simulation SECONDS 100 BACKGROUND COMMAND cluster_sim --seeds 400)
causeway_add_test(cluster_sim_light LONG simulation SECONDS 90 BACKGROUND COMMAND cluster_sim --light --seeds 2000)
causeway_add_test(cluster_sim_queues LONG simulation SECONDS 20 BACKGROUND COMMAND cluster_sim --queues --seeds 200)
causeway_add_test(cluster_sim_rules LONG simulation SECONDS 130 BACKGROUND COMMAND cluster_sim --rules --seeds 300)
# From 100 seeds on a run demands splits of children, for which only light workloads have the time.
causeway_add_test(cluster_sim_rules_splits LONG simulation SECONDS 30 BACKGROUND
                  COMMAND cluster_sim --splits --rules --seeds 99)
causeway_add_test(cluster_sim_broker LONG simulation SECONDS 40 BACKGROUND COMMAND cluster_sim --broker --seeds 100)
causeway_add_test(cluster_sim_floods LONG simulation SECONDS 40 BACKGROUND COMMAND cluster_sim --floods --seeds 300)
causeway_add_test(cluster_sim_streams LONG simulation SECONDS 60 BACKGROUND COMMAND cluster_sim --streams --seeds 200)
causeway_add_test(cluster_sim_shadows LONG simulation SECONDS 40 BACKGROUND COMMAND cluster_sim --shadows --seeds 300)
causeway_add_test(cluster_sim_shadows_splits LONG simulation SECONDS 30 BACKGROUND
                  COMMAND cluster_sim --splits --shadows --seeds 200)
causeway_add_test(cluster_sim_splits LONG simulation SECONDS 130 BACKGROUND COMMAND cluster_sim --splits --seeds 300)
causeway_add_test(cluster_sim_campus LONG simulation SECONDS 90 BACKGROUND COMMAND cluster_sim --campus --seeds 200)
causeway_add_test(cluster_sim_covers LONG simulation SECONDS 80 BACKGROUND COMMAND cluster_sim --covers --seeds 200)
causeway_add_test(cluster_sim_spread LONG simulation SECONDS 120 BACKGROUND COMMAND cluster_sim --spread --seeds 300)
causeway_add_test(cluster_sim_spread_light LONG simulation SECONDS 20 BACKGROUND
                  COMMAND cluster_sim --spread --light --seeds 500)
causeway_add_test(cluster_sim_spread_light_splits LONG simulation SECONDS 20 BACKGROUND
                  COMMAND cluster_sim --spread --splits --light --seeds 200)
causeway_add_test(cluster_sim_sleepers LONG simulation SECONDS 100 BACKGROUND COMMAND cluster_sim --sleepers --seeds 2000)
causeway_add_test(cluster_sim_sleepers_splits LONG simulation SECONDS 40 BACKGROUND
                  COMMAND cluster_sim --sleepers --splits --seeds 400)

# A seed is the whole run: its trace is the same each time.
causeway_add_test(cluster_sim_replays LONG simulation
                  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/replays_test.sh $<TARGET_FILE:cluster_sim>)

# The same under the sanitizers, a few. They are the short simulation of the quick run.
add_executable(cluster_sim_sanitized cluster_sim.cc ${simulator} ${apps} ${judge})
set_target_properties(cluster_sim_sanitized PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
causeway_compile_as(cluster_sim_sanitized hot_test)
target_include_directories(cluster_sim_sanitized PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(cluster_sim_sanitized PRIVATE cluster_campus gateway_session gateway_mqtt gateway_queues_client
  gateway_jobs gateway_coap absl::strings)
causeway_add_test(cluster_sim_sanitized_first SECONDS 15 COMMAND cluster_sim_sanitized --seeds 9)
causeway_add_test(cluster_sim_sanitized LONG simulation SECONDS 30 BACKGROUND
                  COMMAND cluster_sim_sanitized --first 10 --seeds 20)
causeway_needed_by(simulation cluster_sim_sanitized)
causeway_add_test(cluster_sim_sanitized_queues COMMAND cluster_sim_sanitized --queues --seeds 4)
causeway_add_test(cluster_sim_sanitized_broker COMMAND cluster_sim_sanitized --broker --seeds 1)
causeway_add_test(cluster_sim_sanitized_floods SECONDS 5 COMMAND cluster_sim_sanitized --floods --seeds 2)
causeway_add_test(cluster_sim_sanitized_streams SECONDS 8 COMMAND cluster_sim_sanitized --streams --seeds 3)
causeway_add_test(cluster_sim_sanitized_shadows SECONDS 5 COMMAND cluster_sim_sanitized --shadows --seeds 2)
causeway_add_test(cluster_sim_sanitized_splits SECONDS 8 COMMAND cluster_sim_sanitized --splits --seeds 3)
causeway_add_test(cluster_sim_sanitized_campus SECONDS 8 COMMAND cluster_sim_sanitized --campus --seeds 3)
causeway_add_test(cluster_sim_sanitized_covers SECONDS 8 COMMAND cluster_sim_sanitized --covers --seeds 2)
causeway_add_test(cluster_sim_sanitized_spread SECONDS 12 COMMAND cluster_sim_sanitized --spread --seeds 3)
causeway_add_test(cluster_sim_sanitized_sleepers SECONDS 5 COMMAND cluster_sim_sanitized --sleepers --seeds 3)

# The test of the tests: each bug of core/base/seeded_bug.h that is planted for it must be found, and by
# the check that is there for it.
foreach(bug acknowledge_before_fsync vote_before_durable applied_index_not_atomic missed_directory_fsync
        deduplicate_by_packet_id pubrel_before_pubrec_applied pubcomp_before_release
        suback_before_interest accept_behind_refused commands_before_own_term will_after_the_rules
        rise_before_the_cluster window_counts_payloads match_never_lowered vote_despite_loss
        normal_close_held run_answered_as_its_first receive_maximum_exceeded full_way_evicts_copy)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --bug ${bug} --seeds 300)
endforeach()
foreach(bug answer_without_commit node_number_used_again remove_node_that_votes
        leave_before_arrival promote_empty_learner hear_emptied_disk
        stand_with_old_rules level_before_marks entries_before_the_mark state_only_from_leader found_beside_cluster)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --light --bug ${bug} --seeds 2000)
endforeach()
foreach(bug any_lease_acknowledges forget_deduplication key_freed_by_retry sends_without_receipt
        forget_decision fan_out_in_part redrive_into_full rewind_for_everybody)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --queues --bug ${bug} --seeds 300)
endforeach()
foreach(bug correction_ages wrong_clock_ages)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --light --bug ${bug} --seeds 2000)
endforeach()
foreach(bug timer_not_set_again observe_what_is_repeated redrive_forgets_original)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --rules --bug ${bug} --seeds 300)
endforeach()
foreach(bug publish_passes_subscribe no_barrier unlogged_passes_log log_passes_unlogged copy_passes_stream
        retain_behind_delivery will_only_to_its_set replay_unpaced feed_absent_members passes_held_subscribe)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --broker --bug ${bug} --seeds 300)
endforeach()
foreach(bug full_way_drops_will receiver_waits_for_way brake_passed_on brake_shut_for_dead_target
        qos0_passes_lost_frame)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --floods --bug ${bug} --seeds 300)
endforeach()
foreach(bug produce_answered_early repeat_appended_again batch_behind_refused producers_not_loaded
        forwarded_record_evicted deposed_end_believed old_generation_commits emptied_begins_at_zero
        record_into_namesake compacts_newest)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --streams --bug ${bug} --seeds 300)
endforeach()
foreach(bug version_checked_before_log refused_update_applied deletion_resets_version late_answer_replaces_outcome
        ended_command_stays_retained cursor_before_commands forged_answer_delivered repeat_published_twice
        held_request_offered stage_overfilled)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --shadows --bug ${bug} --seeds 300)
endforeach()
foreach(bug ghost_will_fires command_behind_split trim_on_parents_word child_overtakes_mark
        withdraw_early both_take_shared ghost_fences_nothing abandon_divided_split founder_founds_child
        layout_from_control)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --splits --full --bug ${bug} --seeds 300)
endforeach()
foreach(bug perform_past_cut sends_while_held deposed_leader_in_cut standby_serves promote_skips_no_epochs
        sealed_set_performs)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 60 BACKGROUND
                    COMMAND cluster_sim --campus --full --bug ${bug} --seeds 1000)
endforeach()
foreach(bug serve_before_mark partner_takes_qos2 late_unmarked)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 60 BACKGROUND
                    COMMAND cluster_sim --covers --bug ${bug} --seeds 1500)
endforeach()
foreach(bug suback_before_hint hint_ends_with_first_filter retained_answered_at_home)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --spread --broker --bug ${bug} --seeds 100)
endforeach()
foreach(bug owner_serves_groups_again spread_undrained direct_behind_spread home_calls_sink_early)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --spread --full --bug ${bug} --seeds 300)
endforeach()
foreach(bug child_lacks_hint split_divides_by_topic)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --spread --splits --full --bug ${bug} --seeds 300)
endforeach()
foreach(bug audience_log_trimmed_early unpacked_into_gap member_gets_both_copies credit_not_asked_again)
  causeway_add_test(cluster_sim_${bug} LONG simulation SECONDS 5 BACKGROUND
                    COMMAND cluster_sim --sleepers --bug ${bug} --seeds 300)
endforeach()
causeway_add_test(cluster_sim_fold_ends_with_first_filter LONG simulation SECONDS 5 BACKGROUND
                  COMMAND cluster_sim --full --bug fold_ends_with_first_filter --seeds 300)
causeway_add_test(cluster_sim_fold_forgets_child LONG simulation SECONDS 60 BACKGROUND
                  COMMAND cluster_sim --splits --full --bug fold_forgets_child --seeds 1000)

# Only about one seed in a thousand shows the bug withdrawn_behind_copy, so directed cases find it. They need this copy
# of the product, which has the planted bugs.
add_executable(cluster_sets_seeded_bug ../../cluster/sets/covers_test.cc)
target_link_libraries(cluster_sets_seeded_bug PRIVATE sim_fast GTest::gmock GTest::gtest_main)
causeway_built_for(simulation cluster_sets_seeded_bug)
causeway_add_test(cluster_sets_seeded_bug LONG simulation COMMAND cluster_sets_seeded_bug --gtest_brief=1)
