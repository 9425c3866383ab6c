# End-to-end tests: the real program, real clients.

# causeway_e2e(<name> quick|AREA SECONDS QUARTERS [THREADS] [SCRIPT name] [ARGUMENT...]): the test e2e_NAME, which gives
# the program and the arguments to NAME_test.py. scripts/cmake/tests.cmake explains the rest.
function(causeway_e2e name area seconds quarters)
  cmake_parse_arguments(A "THREADS" "SCRIPT" "" ${ARGN})
  if(NOT A_SCRIPT)
    set(A_SCRIPT ${name})
  endif()
  string(REGEX REPLACE "^quick$" "" area ${area})
  set(labels e2e)
  if(A_THREADS)
    list(APPEND labels long_threads)
  endif()
  set(program causeway)
  file(STRINGS ${A_SCRIPT}_test.py cuts_power REGEX CAUSEWAY_WRITE_BEHIND LIMIT_COUNT 1)
  if(cuts_power)
    set(program causeway_with_faults)
  endif()
  causeway_add_test(e2e_${name} LONG "${area}" SECONDS ${seconds} QUARTERS ${quarters} LABELS ${labels}
    COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${A_SCRIPT}_test.py $<TARGET_FILE:${program}>
            ${A_UNPARSED_ARGUMENTS})
endfunction()

# Where tests install the clients of npm, pip and Maven.
set(downloads ${CMAKE_CURRENT_BINARY_DIR})

# One for each capability. A name that ends in _first is the main case of a long test below.
causeway_e2e(clients quick 60 2 THREADS)
causeway_e2e(sealing_first quick 10 2 THREADS SCRIPT sealing test_a_new_hub_seals_from_the_start)
causeway_e2e(transports quick 45 2 THREADS)
causeway_e2e(order quick 10 3)
causeway_e2e(proven_names quick 20 2)
causeway_e2e(shut_out quick 25 4 THREADS)
causeway_e2e(kafka_listener quick 25 2 THREADS)
causeway_e2e(lanes quick 10 2)
causeway_e2e(splits_first quick 8 2 SCRIPT splits test_a_hub_alone_gets_lanes_as_it_splits)
causeway_e2e(splits cluster 90 4 THREADS)
causeway_e2e(spread_first quick 15 3 THREADS SCRIPT spread test_the_work_goes_to_the_homes_and_stays_there
             test_a_switch_under_load_keeps_each_devices_order test_subscribers_from_before_and_after_the_switch
             test_every_qos_and_wills_and_retained_messages)
causeway_e2e(spread cluster 150 4 test_sets_split_under_a_spread_prefix test_a_prefix_is_spread_while_sets_split
             test_a_backup_has_the_prefix_and_its_hints test_an_alarm_names_the_busy_prefix
             test_the_hub_spreads_a_busy_prefix_if_it_may test_the_list_of_prefixes_has_an_end)
causeway_e2e(campus_first quick 15 2 THREADS SCRIPT campus test_a_switch_keeps_everything)
causeway_e2e(campus cluster 200 4)
causeway_e2e(campus_disasters cluster 90 3)
causeway_e2e(campus_link cluster 150 4)
causeway_e2e(campus_apps cluster 90 3 $<TARGET_FILE:causeway_next>)
causeway_e2e(campus_bench tools 90 8)
causeway_e2e(disasters_page cluster 40 2 SCRIPT tutorial operate/disasters.md)
causeway_e2e(standby_first quick 30 4 THREADS SCRIPT standby test_what_is_served_meanwhile)
causeway_e2e(standby cluster 200 4 test_publishers_go_on_while_the_leader_and_a_follower_are_dead
             test_publishers_go_on_while_both_followers_are_dead test_a_frozen_leader_wakes_while_its_partner_covers
             test_what_a_silent_partner_holds_comes_late)
causeway_e2e(standby_full_way cluster 40 4 SCRIPT standby test_neighbours_go_on_beside_a_device_that_fills_the_way)
causeway_e2e(standby_full load 200 4 SCRIPT standby test_a_long_outage_fills_the_partner)
causeway_e2e(grow_commands_first quick 12 2 THREADS SCRIPT grow_commands test_a_hub_alone_grows_and_keeps_its_balance)
causeway_e2e(storm quick 5 3)
causeway_e2e(bursts quick 15 3)
causeway_e2e(flood_first quick 40 6 SCRIPT flood --messages 60000 --devices 500 --patience 90)
causeway_e2e(flood load 200 8)
causeway_e2e(flood_outage load 100 8 SCRIPT flood --nodes 5 --sets 4 --messages 200000 --outage 20)
causeway_e2e(kafka_bad_input quick 15 3)
causeway_e2e(stream_upkeep quick 12 3 THREADS test_what_is_produced_reaches_rules_and_subscribers
             test_a_backfill_runs_one_rule_on_its_range test_a_backfill_pauses_when_its_rule_changes)
causeway_e2e(stream_upkeep_kills streams 60 4 SCRIPT stream_upkeep test_all_goes_on_through_killed_leaders
             test_the_thread_is_made_when_needed_and_needs_no_api)
causeway_e2e(stream_judge streams 25 4)
causeway_e2e(stream_rules_first quick 10 3 SCRIPT stream_rules test_a_capture_stores_each_kind_of_publish_once
             test_rules_fill_streams_and_a_trace_follows_the_records test_diff_tries_a_change_on_the_past)
causeway_e2e(many_retained quick 10 4 1200 12000)
causeway_e2e(issuer quick 35 1 THREADS)
causeway_e2e(outside_logins_first quick 5 1 THREADS SCRIPT outside_logins
             test_rules_see_the_tags_of_a_login_unless_there_is_a_record test_permissions_only_narrow
             test_a_namesake_gets_no_record_that_has_credentials_of_its_own)
causeway_e2e(providers_first quick 8 1 THREADS SCRIPT providers
             test_okta_names_the_client_once_and_has_its_groups_in_userinfo
             test_a_key_that_the_file_leaves_out_is_withdrawn_for_good)
causeway_e2e(neighbours quick 60 3 THREADS)
causeway_e2e(local_access_first quick 8 2 THREADS SCRIPT local_access test_only_root_and_the_hubs_user_are_admins
             test_a_closed_socket_is_not_taken_for_roots test_the_token_goes_to_no_other_server)
causeway_e2e(local_access operating 20 2)
causeway_e2e(auth_first quick 15 2 SCRIPT auth --only credentials)
causeway_e2e(passwords_first quick 10 2 SCRIPT passwords test_a_fleet_returns_behind_the_address_of_a_guesser)
causeway_e2e(users_first quick 10 2 SCRIPT users test_a_session_belongs_to_its_user)
causeway_e2e(client_memory_first quick 15 2 SCRIPT client_memory test_different_messages_wait_on_the_disk)
causeway_e2e(small_devices_first quick 5 2 SCRIPT small_devices test_answers_do_not_wait_behind_an_inbox)
causeway_e2e(http quick 10 3 THREADS)
causeway_e2e(routes quick 15 3 THREADS)
causeway_e2e(rule_state quick 20 2)
causeway_e2e(observe_first quick 5 3 SCRIPT observe test_variables_alone_run_a_hub test_metrics)
causeway_e2e(queue_api_first quick 10 3 SCRIPT queue_api test_messages_come_back_as_they_were_sent test_settings)
causeway_e2e(stream_retention_first quick 10 2 SCRIPT stream_retention test_what_is_left_out_stays
             test_a_change_that_deletes_needs_a_confirmation)
causeway_e2e(stream_api_first quick 10 3 SCRIPT stream_api test_records_come_back_as_they_were_written
             test_a_reader_begins_anywhere_and_misses_nothing test_an_append_sees_each_change_that_was_answered
             test_settings test_a_token_gains_nothing_by_a_stream)
causeway_e2e(topics_first quick 10 3 SCRIPT topics test_copies_go_by_filters_to_all_or_none test_http_subscriptions)
causeway_e2e(queue_growth_first quick 10 2 THREADS SCRIPT queue_growth test_what_apps_hold_outlasts_two_moves)
causeway_e2e(sqs quick 20 3 ${downloads}/sqs hub)
causeway_e2e(cluster_first quick 20 3 SCRIPT cluster test_publish_anywhere_subscribe_anywhere
             test_session_resumes_on_another_node test_leader_killed)
causeway_e2e(differential_first quick 10 4 SCRIPT differential --scripts 30)
causeway_e2e(retained_order quick 10 2 THREADS)
causeway_e2e(backup_first quick 30 3 SCRIPT backup one-node)
causeway_e2e(trace quick 30 2 THREADS)
causeway_e2e(alarms_first quick 10 3 SCRIPT alarms test_a_queue_is_told_of_in_every_way)
causeway_e2e(losses quick 20 3)
causeway_e2e(live quick 30 2 THREADS)
causeway_e2e(sessions_first quick 10 3 SCRIPT sessions test_lists_are_in_order_and_filters_combine
             test_kick_ban_and_why)
causeway_e2e(device_cli quick 20 3 THREADS)
causeway_e2e(edits quick 10 2)
causeway_e2e(ages_first quick 15 2 SCRIPT ages test_no_default_is_an_age_or_a_size test_a_file_sink_keeps_its_files
             test_an_edit_keeps_what_it_leaves_out test_transactions_and_endpoints_are_not_deleted_unasked
             test_an_abandoned_session_is_named_and_gives_way test_what_expires_unread_is_reported
             test_a_queue_is_consumed_at_qos_0_only_if_it_allows_that)
causeway_e2e(deploying_first quick 15 2 SCRIPT deploying test_no_door_ends_a_rule_unasked
             test_the_same_files_make_no_version_and_a_rollback_leads_back test_a_folder_that_counts_no_more
             test_a_hub_without_its_files_runs_the_last_good_rules)
causeway_e2e(deploying operating 40 3)
causeway_e2e(apply_first quick 10 2 SCRIPT apply test_an_export_makes_the_same_hub test_the_schemas_are_whole
             test_only_what_the_folder_managed_is_removed)
causeway_e2e(apply operating 60 3)
causeway_e2e(silences_first quick 5 1 SCRIPT silences test_a_silence_hides_only_its_alarm)
causeway_e2e(silences operating 40 3)
causeway_e2e(ages operating 150 2)
causeway_e2e(disclosure quick 5 2)
causeway_e2e(certificate_commands_first quick 10 2 SCRIPT certificate_commands test_from_init_to_a_revocation)
causeway_e2e(init_first quick 10 3 SCRIPT init test_the_printed_commands_work test_a_log_gets_no_secret
             test_the_first_token_works_once_the_hub_is_ready test_the_package_has_what_init_writes)
causeway_e2e(console_first quick 20 4 SCRIPT console ${downloads}/browser-first signing_in publish_and_subscribe)
causeway_add_test(console_bundle SECONDS 10
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/console_bundle_test.py ${downloads}/web)
causeway_add_test(direct_http COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/direct_http_test.py)
causeway_e2e(crash_first quick 10 4 SCRIPT crash --disk write-behind --kills 6)

causeway_e2e(crash_write-behind faults 30 4 SCRIPT crash --disk write-behind --kills 20)
causeway_e2e(crash_no-sync faults 10 3 SCRIPT crash --disk no-sync --kills 1)
causeway_e2e(crash_page-cache faults 35 4 SCRIPT crash --disk page-cache --kills 20)
causeway_e2e(faults faults 90 2)
causeway_e2e(backup faults 75 3 THREADS)
causeway_e2e(backup_faults faults 85 3)
causeway_e2e(resources faults 50 3)
causeway_e2e(watchdog faults 15 1)
causeway_e2e(start faults 40 2)

causeway_e2e(cluster cluster 45 3 THREADS)
causeway_e2e(cluster_faults cluster 60 4 THREADS)
causeway_e2e(slow_disks cluster 300 2 $<TARGET_FILE:slow_sync>)
causeway_e2e(broken_link cluster 25 3 THREADS)
causeway_e2e(membership cluster 90 3)
causeway_e2e(gateways cluster 25 3 THREADS)
causeway_e2e(moving cluster 45 3)
causeway_e2e(users operating 60 3)
causeway_e2e(outside_logins clients 30 3)
causeway_e2e(providers clients 45 1)
causeway_e2e(higher_limits released 20 3)
causeway_e2e(outage cluster 110 3)
causeway_e2e(recover cluster 95 3 test_the_only_survivor_becomes_a_cluster_again test_a_survivor_that_lacks_a_set_says_so
             test_the_newest_replica_of_several_survivors_is_taken test_a_hub_that_ran_alone_grows_into_a_cluster
             test_a_cluster_that_shrank_to_one_starts_with_its_old_list)
causeway_e2e(recover_pairs heavy 200 4 SCRIPT recover test_any_two_of_five_are_lost)
causeway_e2e(balancer_first quick 25 2 THREADS SCRIPT balancer test_a_node_leaves_in_steps)
causeway_e2e(balancer cluster 120 4 test_zones_hold_through_joins_splits_and_drains
             test_a_node_is_ready_if_it_is_as_good_as_any test_a_hub_alone_stops_at_once
             test_a_handover_that_fails_says_why test_a_rebalance_ends_where_it_cannot_help)
causeway_e2e(haproxy_zones heavy 70 8 SCRIPT balancer test_each_zone_is_lost_in_turn)
causeway_e2e(haproxy_restart heavy 100 8 SCRIPT balancer test_a_rolling_restart_keeps_to_its_rate
             test_a_new_gateway_gets_its_share)
causeway_e2e(volume cluster 40 2)
causeway_e2e(fleet_job load 150 8 update)
causeway_e2e(fleet_job_bricks cluster 120 8 SCRIPT fleet_job bricks)
causeway_e2e(stream_rules streams 35 4)
causeway_e2e(upgrade cluster 125 4 $<TARGET_FILE:causeway_next> --checker $<TARGET_FILE:history_check>)
causeway_built_for(cluster causeway_next)
causeway_needed_by(faults causeway_next)
causeway_e2e(unfinished_upgrade cluster 20 2)
causeway_e2e(fleet_catch_up heavy 240 6)

causeway_e2e(device_http_first quick 6 2 THREADS SCRIPT device_http test_a_connection_is_a_client_like_any_other)
causeway_e2e(device_http clients 60 3)
causeway_e2e(downloads_first quick 4 2 THREADS SCRIPT downloads test_a_file_comes_by_https_and_in_blocks_from_the_mqtt_port)
causeway_e2e(downloads clients 60 2 THREADS)
causeway_e2e(rollout load 90 8)
causeway_e2e(coap_first quick 5 2 THREADS SCRIPT coap test_libcoap_with_a_key)
causeway_e2e(coap clients 40 3 test_libcoap_in_the_other_ways test_aiocoap test_go_coap test_a_shadow_and_a_command_by_http
             test_logins_in_the_query test_who_gets_in_and_what_the_operator_sees test_a_plain_get_reads_the_retained_message)
causeway_e2e(coap_input clients 30 2 SCRIPT coap test_datagrams_of_dtls_are_lost_and_doubled
             test_an_unproven_address_gets_no_state_and_few_bytes test_bad_requests_are_refused_and_repeats_are_known
             test_limits_of_a_client_and_of_a_device)
causeway_e2e(coap_libraries clients 40 3 SCRIPT coap test_californium test_libraries_publish_and_upload_with_the_defaults
             test_a_session_of_a_key_resumes_while_that_is_the_key
             test_a_resumed_session_has_its_own_identity_whatever_the_hello_names)
causeway_e2e(coap_state clients 80 1 SCRIPT coap test_an_observation_begins_with_the_state
             test_a_port_goes_to_another_device_and_a_product_says_how_long_one_is_kept
             test_a_handshake_with_round_trips_of_eleven_seconds)
causeway_e2e(coap_threads threads 20 1 SCRIPT coap test_an_observation_begins_with_the_state)
causeway_e2e(coap_unproven clients 40 4 SCRIPT coap test_by_default_unproven_addresses_publish_within_bounds
             test_clients_that_want_no_response_leave_room_for_others)
causeway_e2e(coap_observers clients 60 2 SCRIPT coap test_libraries_observe_beyond_max_age)
causeway_e2e(coap_cluster clients 40 4 SCRIPT coap test_nothing_acknowledged_is_lost_when_leaders_are_killed)
causeway_e2e(shadows_first quick 8 2 SCRIPT shadows test_a_device_follows_what_is_desired
             test_a_command_has_one_outcome)
causeway_e2e(shadows clients 60 3 THREADS)
causeway_e2e(files_first quick 5 2 THREADS SCRIPT files test_a_file_is_stored_once_and_kept_for_its_job)
causeway_e2e(files clients 120 3)
causeway_e2e(open_jobs_first quick 6 2 SCRIPT open_jobs test_a_search_chooses_and_the_job_says_who_is_offline)
causeway_e2e(open_jobs cluster 90 3)
causeway_e2e(requests_first quick 6 2 THREADS SCRIPT requests test_a_stage_admits_devices_as_they_appear
             test_a_device_that_is_added_again_begins_anew)
causeway_e2e(requests clients 120 3)
causeway_e2e(aws_iot clients 70 4 ${downloads}/aws-iot)
causeway_e2e(auth clients 75 2 THREADS)
causeway_e2e(queue_api clients 30 3 THREADS)
causeway_e2e(topics clients 40 2)
causeway_e2e(public_clients clients 35 2)
causeway_e2e(bridge clients 20 2)
causeway_e2e(bridge_sink_first quick 8 2 THREADS SCRIPT bridge_sink test_the_manuals_example)
causeway_e2e(bridge_sink rules 90 2 test_a_ring_of_hubs test_version_3_1_1 test_changed_maps
             test_what_the_other_broker_does_not_take test_what_the_hub_does_not_take test_the_names_that_tls_gives
             test_tls_and_a_changed_certificate test_one_of_three_nodes_holds_the_connection
             test_a_second_campus_takes_nothing_in test_another_hub_that_is_full_and_refuses_a_filter
             test_a_broker_that_falls_silent test_a_broker_with_a_quota test_a_lost_session_is_reported
             test_maps_that_overlap_bring_each_message_once test_one_connection_goes_both_ways
             test_a_written_rate_keeps_qos_0_below_a_quota
             test_a_message_that_travels_for_longer_than_the_keep_alive)
causeway_e2e(bridge_sink_threads threads 30 2 SCRIPT bridge_sink test_a_ring_of_hubs test_changed_maps
             test_tls_and_a_changed_certificate test_one_of_three_nodes_holds_the_connection
             test_a_second_campus_takes_nothing_in test_one_connection_goes_both_ways)
causeway_e2e(bridge_sink_kills rules 100 6 SCRIPT bridge_sink test_outgoing_through_kills test_incoming_through_kills)
causeway_e2e(bridge_backlog heavy 240 4 5000000)
causeway_e2e(small_devices clients 40 3)
causeway_e2e(node_clients clients 35 3 ${downloads}/node)
causeway_e2e(spec clients 15 2)
causeway_e2e(differential clients 90 8 --first 31 --scripts 500)
causeway_e2e(tls_identity clients 50 3 THREADS)
causeway_e2e(revocation clients 60 3 THREADS)
causeway_e2e(embedded_tls clients 90 4)
causeway_e2e(aws_fleet_first quick 8 2 SCRIPT aws_fleet ${downloads}/aws-fleet test_unserved_topics_are_refused
             test_basic_ingest)
causeway_e2e(aws_fleet clients 40 2 THREADS ${downloads}/aws-fleet)
causeway_e2e(enrolment_first quick 5 2 THREADS SCRIPT enrolment test_a_device_enrols_renews_and_is_revoked)
causeway_e2e(enrolment operating 90 3)
causeway_e2e(enrolment_example operating 60 2)
causeway_e2e(tencent_first quick 8 2 SCRIPT tencent ${downloads}/tencent-sdk test_remote_configuration
             test_reports_that_concern_no_command test_the_suites_of_the_c_sdk_are_only_on_its_listener)
causeway_e2e(tencent clients 60 2 ${downloads}/tencent-sdk)
causeway_e2e(enrolment_clients clients 40 3 ${downloads}/aws-enrolment)
causeway_e2e(aws_jobs clients 30 2 ${downloads}/aws-jobs)
causeway_e2e(certificates_page clients 20 2 SCRIPT tutorial devices/certificates.md)
causeway_e2e(enrolment_fleet cluster 90 6)
causeway_e2e(kafka_compared streams 60 4)
causeway_e2e(sqs_cluster clients 70 4 SCRIPT sqs ${downloads}/sqs-cluster cluster)
causeway_e2e(openapi clients 150 5 ${downloads}/schemathesis)
causeway_e2e(queue_cli clients 55 3)
causeway_e2e(queue_examples clients 30 4)

causeway_e2e(passwords operating 40 3 THREADS)

causeway_e2e(rules rules 55 3 THREADS)
causeway_e2e(births rules 30 4)
causeway_e2e(canary rules 20 5)
causeway_e2e(rule_watch rules 30 4)
causeway_e2e(sink_pause rules 25 4)
causeway_e2e(payloads quick 10 2 THREADS)
causeway_e2e(rule_mistakes quick 20 3 THREADS)
causeway_e2e(parking quick 25 3 THREADS)
causeway_e2e(actions quick 8 3)
causeway_e2e(validation quick 10 2 THREADS)
causeway_e2e(refusals quick 5 2)
causeway_e2e(sink_trial quick 3 3)

causeway_e2e(alarms operating 35 2)
causeway_e2e(quotas_first quick 6 2 THREADS SCRIPT quotas test_a_hub_alone_checks_quotas_and_names_who_fills_a_budget)
causeway_e2e(budgets_messages load 120 4 SCRIPT budgets messages)
causeway_e2e(budgets_names load 190 4 SCRIPT budgets names)
causeway_e2e(budgets_queues load 240 4 SCRIPT budgets queues)
causeway_e2e(budgets_births load 130 4 SCRIPT budgets_core test_births)
causeway_e2e(budgets_producers load 70 4 SCRIPT budgets_core test_producers)
causeway_e2e(budgets_node load 220 4)
causeway_e2e(client_memory load 200 4)
causeway_e2e(budgets_sets load 75 4)
causeway_e2e(budgets_logins load 75 4)
causeway_e2e(budgets_disk_queues load 50 4 SCRIPT budgets_disk test_queues_leave_room_on_the_disk)
causeway_e2e(budgets_disk_ids load 100 4 SCRIPT budgets_disk test_remembered_ids_leave_room_on_the_disk)
causeway_e2e(pool quick 25 4)
foreach(kind inboxes queues outboxes streams)
  causeway_e2e(pool_${kind} heavy 70 4 SCRIPT pool_cluster test_${kind})
endforeach()
causeway_e2e(pool_reboot heavy 270 8 SCRIPT pool_cluster test_a_rolling_reboot_with_all_kinds_at_the_limit)
causeway_e2e(budgets_way load 140 8 SCRIPT budgets_time test_a_flood_for_sessions_in_another_set)
causeway_e2e(budgets_wide load 90 8 SCRIPT budgets_time test_a_flood_for_sessions_in_its_own_set)
causeway_e2e(budgets_failover load 100 8)
causeway_e2e(budgets_one_set load 30 4 SCRIPT budgets_time test_a_flood_on_a_hub_with_one_set)
causeway_e2e(budgets_events load 120 8 SCRIPT budgets_time test_events_that_wait_for_rules)
causeway_e2e(budgets_retained load 30 8 SCRIPT budgets_time test_retained_publishes_that_wait_for_their_owner)
causeway_e2e(budgets_split load 20 4 SCRIPT budgets_time test_shared_filters_that_hold_up_a_split)
# Waits for another set and events that wait for rules each have a case with all nodes, and one with a node down.
causeway_e2e(budgets_waiting_subscribes load 90 8 SCRIPT budgets_waits test_subscribes_that_wait_for_another_set
             --node-down)
causeway_e2e(budgets_waiting_records load 60 8 SCRIPT budgets_waits test_records_that_wait_for_their_stream --node-down)
causeway_e2e(budgets_large_events load 40 8 SCRIPT budgets_waits test_large_events_that_wait_for_rules --node-down)
causeway_e2e(budgets_dropped_events load 50 8 SCRIPT budgets_waits test_only_the_offenders_events_are_dropped)
causeway_e2e(budgets_waiting_clients load 30 8 SCRIPT budgets_waits test_clients_that_wait_for_another_set)
causeway_e2e(budgets_stalls load 40 4)
causeway_e2e(budgets_cleared load 60 4 SCRIPT budgets_replays cleared)
causeway_e2e(budgets_refusals load 80 4 SCRIPT budgets_replays refusals)
causeway_add_test(budgets_list COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/budgets_list_test.py)
causeway_e2e(quotas operating 50 4)
causeway_e2e(observe operating 25 3)
causeway_e2e(sessions operating 30 3 THREADS)
causeway_e2e(commands operating 35 3)
causeway_e2e(first_hour operating 50 3)
causeway_e2e(large_files operating 60 4)
causeway_e2e(registry operating 60 4)
causeway_e2e(missed_changes cluster 40 2 THREADS)
causeway_e2e(device_search operating 90 4)
causeway_e2e(last_seen operating 90 4)
causeway_e2e(sub_devices operating 60 2 THREADS)
causeway_e2e(sub_devices_first quick 8 2 SCRIPT sub_devices test_a_sub_device_is_itself)
causeway_e2e(sub_devices_job cluster 90 8 SCRIPT sub_devices_fleet job)
causeway_e2e(sub_devices_most load 60 4 SCRIPT sub_devices_fleet most)
causeway_e2e(sub_devices_tencent clients 40 2 ${downloads}/tencent-gateway)
causeway_e2e(lasting_history operating 90 3)
causeway_e2e(lasting_history_first quick 15 2 SCRIPT lasting_history test_causes_outlive_a_crash_and_reach_rules)
causeway_e2e(erasure operating 180 3)
causeway_e2e(certificate_ends operating 150 3 THREADS)
causeway_e2e(certificate_ends_first quick 15 2 SCRIPT certificate_ends
             test_an_offline_device_is_found_by_its_end_and_announced)
causeway_e2e(clock faults 150 2)
causeway_e2e(clock_first quick 15 2 SCRIPT clock test_one_start_with_a_clock_a_year_ahead)
causeway_e2e(client_history operating 15 3)
causeway_e2e(client_denials operating 25 3)
causeway_e2e(trace_steps operating 40 2)
causeway_e2e(scopes_first quick 10 2 THREADS SCRIPT scopes test_a_customer_walks_every_route)
causeway_e2e(scopes operating 90 4)
causeway_e2e(scopes_keycloak clients 150 6 ${downloads}/browser-scopes)
causeway_e2e(keycloak clients 150 6 ${downloads}/browser-keycloak)
causeway_e2e(console operating 260 5 ${downloads}/browser --without test_fleet_ --without test_sinks_
             --without test_start_ --without test_edits_ --without test_frame_ --without test_devices_
             --without test_steering_)
causeway_e2e(console_edits operating 70 5 SCRIPT console ${downloads}/browser-edits test_edits_)
causeway_e2e(console_frame operating 70 5 SCRIPT console ${downloads}/browser-frame test_frame_)
causeway_e2e(console_start operating 60 5 SCRIPT console ${downloads}/browser-start test_start_)
causeway_e2e(console_sinks rules 60 5 SCRIPT console ${downloads}/browser-sinks test_sinks_)
causeway_e2e(manual operating 30 4 ${downloads}/browser-manual)
causeway_e2e(console_fleet operating 50 5 SCRIPT console ${downloads}/browser-fleet test_fleet_)
causeway_e2e(console_devices operating 70 5 SCRIPT console ${downloads}/browser-devices test_devices_)
causeway_e2e(stream_api streams 50 4 THREADS)
causeway_e2e(node_shares load 60 4)
causeway_e2e(stream_space streams 50 4 280)
causeway_e2e(stream_bench tools 70 6)
causeway_e2e(stream_copies streams 80 4)
causeway_e2e(stream_retention streams 60 3)
causeway_e2e(stream_safety streams 90 3)

causeway_e2e(streams_page streams 20 2 SCRIPT tutorial apps/streams.md)
causeway_e2e(kafka_brokers streams 30 3 THREADS SCRIPT kafka_listener cluster)
foreach(client java kcat confluent-kafka kafka-python franz-go sarama kafkajs)
  string(REPLACE "-" "_" name ${client})
  causeway_e2e(kafka_client_${name} streams 70 4 SCRIPT kafka_clients ${client})
endforeach()
foreach(part console connect word_count)
  causeway_e2e(kafka_${part} streams 40 6 SCRIPT kafka_tools ${part})
endforeach()

causeway_e2e(recovery_sarama streams 15 4 SCRIPT stream_recovery sarama)
# Each client meets both ways back and all three scenes, and each scene is played on both ways.
causeway_e2e(recovery_kafka_streams_restore streams 90 3 SCRIPT stream_recovery kafka_streams restore level running)
causeway_e2e(recovery_kafka_streams_promotion streams 45 3 SCRIPT stream_recovery kafka_streams promotion ahead)
causeway_e2e(recovery_quix_restore streams 35 2 SCRIPT stream_recovery quix restore ahead)
causeway_e2e(recovery_quix_promotion streams 70 2 SCRIPT stream_recovery quix promotion level running)
causeway_e2e(recovery_kafka_go_restore streams 25 1 SCRIPT stream_recovery kafka_go restore running)
causeway_e2e(recovery_kafka_go_promotion streams 50 1 SCRIPT stream_recovery kafka_go promotion level ahead)
causeway_e2e(recovery_spark_restore streams 130 8 SCRIPT stream_recovery spark restore ahead small_leap)
causeway_e2e(recovery_spark_promotion streams 150 8 SCRIPT stream_recovery spark promotion level running)

causeway_e2e(sink_kafka_hub quick 6 2 THREADS SCRIPT sink_kafka hub)
causeway_e2e(sink_kafka rules 80 4 broker)
causeway_e2e(sink_kafka_kills rules 80 6 SCRIPT sink_kafka kills)
causeway_e2e(sink_kafka_cluster rules 50 6 SCRIPT sink_kafka cluster)

causeway_e2e(init operating 150 3)
causeway_e2e(certificate_commands operating 90 3)
causeway_e2e(tutorial operating 30 3)
causeway_e2e(migrate operating 240 4)
causeway_e2e(migrate_threads threads 20 4 SCRIPT migrate test_retained_messages_pass_a_small_queue_over_tls)
causeway_e2e(sealing operating 120 3)

causeway_e2e(folds cluster 100 4)
causeway_e2e(grow_bench tools 150 8)
causeway_e2e(grow_commands cluster 180 4)
causeway_e2e(queue_growth cluster 50 4)
causeway_e2e(split_backups cluster 150 4 SCRIPT split_users test_backups_before_during_and_after_splits)
causeway_e2e(split_recover cluster 60 3 SCRIPT split_users test_the_last_node_recovers_during_a_split)
causeway_e2e(split_kafka cluster 80 4 SCRIPT split_users test_kafkas_clients_devices_and_lists_go_on)
causeway_e2e(shadows_split cluster 60 3 SCRIPT shadows_last test_splits)
causeway_e2e(shadows_backup faults 40 1 SCRIPT shadows_last test_a_backup_and_its_increment)
causeway_e2e(shadows_campus cluster 40 2 SCRIPT shadows_last test_switches_of_campus)
causeway_e2e(growing_page cluster 20 2 SCRIPT tutorial operate/growing.md)

causeway_e2e(bench_script tools 110 6)

causeway_e2e(chart packaging 180 4)

# These need root for network namespaces and mounts; they say so and are skipped where they may not.
set(nemesis ${TEST_PYTHON} ${PROJECT_SOURCE_DIR}/scripts/nemesis --program $<TARGET_FILE:causeway>
            --checker $<TARGET_FILE:history_check> --seed 1)
causeway_add_test(e2e_nemesis LONG cluster SECONDS 140 QUARTERS 8 LABELS e2e COMMAND ${nemesis} --duration 90)
causeway_add_test(shadow_judge LONG cluster COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/shadow_judge_test.py)
causeway_e2e(returning_node heavy 270 8)
causeway_e2e(million_retained heavy 240 4 SCRIPT many_retained 1000000 20)
causeway_add_test(heavy_one_set LONG heavy SECONDS 310 QUARTERS 8
                  COMMAND ${nemesis} --heavy --nodes 3 --sets 1 --duration 180 --records 100000)
causeway_add_test(heavy_enrolment LONG heavy SECONDS 300 QUARTERS 8
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/enrolment_fleet_test.py $<TARGET_FILE:causeway> 5000)
causeway_add_test(heavy_four_sets LONG heavy SECONDS 170 QUARTERS 8
                  COMMAND ${nemesis} --heavy --nodes 5 --sets 4 --duration 90 --records 50000 --seed 2)
causeway_add_test(heavy_splits LONG heavy SECONDS 200 QUARTERS 8
                  COMMAND ${nemesis} --heavy --nodes 3 --sets 1 --duration 90 --splits 6 --records 20000
                          --faults short_outage kill_all full_disk)
causeway_add_test(heavy_spread LONG heavy SECONDS 130 QUARTERS 8
                  COMMAND ${nemesis} --heavy --nodes 3 --sets 4 --duration 60 --spread --faults short_outage kill_all)
causeway_add_test(spread_judge COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/spread_judge_test.py)
causeway_add_test(workers_judge COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/workers_judge_test.py)
causeway_add_test(heavy_soak LONG heavy SECONDS 140 QUARTERS 8
                  COMMAND ${nemesis} --soak --duration 60 --splits 1 --faults short_outage kill_all full_disk)
causeway_add_test(soak_judge LONG heavy COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/soak_judge_test.py)
# They first measure what the machine takes.
set_tests_properties(heavy_one_set heavy_four_sets heavy_splits heavy_spread heavy_soak PROPERTIES RUN_SERIAL ON)

# Sinks that write to PostgreSQL and MySQL.
causeway_e2e(sink_postgres_first quick 15 3 THREADS SCRIPT sql_sinks postgres test_the_example_of_the_manual
             test_text_stays_text test_a_bad_row_is_given_up_alone_and_comes_back test_fields_that_come_and_go)
causeway_e2e(sink_postgres rules 140 6 SCRIPT sql_sinks postgres)
causeway_e2e(sink_mysql rules 100 4 SCRIPT sql_sinks mysql)
causeway_e2e(sink_oracle_mysql rules 40 3 SCRIPT sql_sinks oracle oracle_has_a_certificate_without_a_name
             test_an_upsert_keeps_the_newest_row_of_each_key test_plain_inserts_and_times_in_seconds
             test_an_upsert_by_the_clock_or_by_a_number_takes_no_row_for_newer_than_it_is)
# The contract mostly waits for retries and for a slow line. Only these two servers compute much.
foreach(kind mysql kafka)
  causeway_e2e(sink_contract_${kind} rules 80 2 SCRIPT sink_contract ${kind})
endforeach()
foreach(kind http push file postgres mariadb mqtt influxdb s3)
  causeway_e2e(sink_contract_${kind} rules 80 1 SCRIPT sink_contract ${kind})
endforeach()
causeway_e2e(console_servers rules 120 6 ${downloads}/browser-servers)
causeway_e2e(console_steering operating 50 5 SCRIPT console ${downloads}/browser-steering test_steering_)
causeway_e2e(console_tls operating 40 5 ${downloads}/browser-tls)
causeway_e2e(console_certificates operating 60 4 ${downloads}/browser-certificates)
causeway_e2e(sink_influxdb rules 90 4)
causeway_e2e(sink_s3 rules 80 3 test_the_example_and_its_trial test_text_stays_text test_objects_are_closed_by_size
  test_faults_of_the_operator_lose_nothing test_tls_and_a_frozen_server test_each_folder_has_the_whole_timeout
  test_an_object_that_travels_for_longer_than_the_timeout)
causeway_e2e(sink_s3_kills rules 130 3 SCRIPT sink_s3 test_through_kills)
