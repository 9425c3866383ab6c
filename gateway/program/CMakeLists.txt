# All of the program but cli/main.cc and serve/program.cc, so that tests link what is compiled already.
add_library(gateway_program STATIC
  config/config.cc config/config_listeners.cc config/config_paths.cc config/rules_directory.cc
  config/bindings.cc config/written_json.cc config/known_keys.cc config/variables.cc
  serve/resources.cc serve/start_obstacles.cc
  cli/device_table.cc
  cli/harmless_output.cc
  cli/campus_commands.cc config/config_campus.cc
  config/config_sealing.cc serve/key_source.cc serve/sealing_keys.cc cli/sealing_commands.cc
  serve/leaving.cc serve/rebalance.cc cli/rebalance_command.cc
  serve/upkeep.cc cli/rules_backfill_commands.cc
  serve/declared_queues.cc serve/destinations.cc serve/bridges.cc serve/bridge_filters.cc
  serve/broker_watch.cc serve/kafka_loops.cc
  serve/alarm_setup.cc cli/alarm_commands.cc
  serve/api_server.cc serve/api_tls.cc serve/auth_setup.cc serve/config_watch.cc serve/data_folder.cc
  serve/descriptor_budget.cc serve/disk_trouble.cc serve/joining.cc serve/probes.cc config/config_cluster.cc
  serve/kept_files.cc serve/link_tls.cc serve/listeners_tls.cc serve/missing_rights.cc serve/own_rules.cc
  serve/program_log.cc serve/readiness.cc serve/serve.cc serve/serve_check.cc serve/served_tls.cc
  serve/service_manager.cc serve/sinks.cc serve/standing.cc serve/watchdog.cc
  config/bootstrap_file.cc serve/bootstrap.cc cli/init_command.cc cli/init_folder.cc cli/init_plan.cc
  cli/api_json.cc cli/api_url.cc cli/audit_commands.cc cli/backup_commands.cc cli/cert_commands.cc
  bench/cli.cc cli/command_line.cc cli/client_call.cc cli/client_commands.cc
  cli/cluster_commands.cc cli/completion.cc cli/device_commands.cc cli/device_import.cc cli/http_client.cc
  cli/event_stream.cc cli/live_commands.cc cli/screen.cc cli/top_text.cc
  cli/password.cc cli/product_commands.cc cli/queue_commands.cc cli/rotate.cc cli/rules_cluster_commands.cc
  cli/queue_call.cc cli/queue_definitions.cc cli/queue_jobs.cc cli/queue_messages.cc cli/display.cc
  cli/stream_call.cc cli/stream_commands.cc cli/stream_records.cc cli/fleet_call.cc cli/fleet_commands.cc
  cli/rules_commands.cc cli/rules_offline.cc cli/stream_history.cc cli/serve_command.cc cli/standard_output.cc cli/terminal.cc
  cli/token_commands.cc cli/completion_names.cc cli/rules_try_command.cc cli/shell_line.cc cli/sink_commands.cc cli/sink_schema.cc cli/sink_trial.cc cli/table.cc
  cli/sink_warnings.cc
  cli/migrate_commands.cc cli/retained_copy.cc cli/source_broker.cc
  cli/growth_commands.cc cli/recover_commands.cc cli/refill_command.cc cli/rules_canary.cc cli/rules_state_commands.cc
  cli/rule_files.cc cli/rules_convert_command.cc cli/rules_replay_command.cc cli/saved_lists.cc cli/trace_commands.cc cli/trace_tree.cc cli/upgrade_commands.cc cli/upgrade_plan.cc)
target_compile_definitions(gateway_program PUBLIC CAUSEWAY_VERSION="${PROJECT_VERSION}")
target_link_libraries(gateway_program PUBLIC
  certs cluster_node gateway_access gateway_api gateway_audit gateway_auth gateway_backup gateway_bench gateway_callout gateway_net gateway_registry gateway_router gateway_tracing rules_engine rules_runner
  gateway_alarms gateway_streamwatch gateway_console gateway_kafka gateway_live gateway_sessions
  core_curl PkgConfig::json spdlog::spdlog)
target_link_libraries(gateway_program PUBLIC gateway_upkeep gateway_rulewatch gateway_migrate rules_convert gateway_sealing gateway_campus absl::strings)
target_link_libraries(gateway_program PUBLIC gateway_bridge rules_destination_kafka rules_destination_sql rules_destination_web)
# CLI11 takes longer to compile than any of these files, so those that use it are compiled together.
get_target_property(sources gateway_program SOURCES)
foreach(source ${sources})
  file(STRINGS ${source} parses REGEX "<CLI/" LIMIT_COUNT 1)
  if(parses)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP commands)
  else()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP hub)
  endif()
endforeach()
set_target_properties(gateway_program PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY} UNITY_BUILD_MODE GROUP)
causeway_compile_as(gateway_program cold)

add_executable(causeway cli/main.cc serve/program.cc)
# The same with one level more, to try upgrades with. It is never installed.
add_executable(causeway_next cli/main.cc serve/program.cc)
target_compile_definitions(causeway_next PRIVATE CAUSEWAY_NEXT)
foreach(program causeway causeway_next)
  # Of the copies of an inline function the linker keeps the first, so the optimized modules come first.
  target_link_libraries(${program} PRIVATE gateway_mqtt gateway_session core_message core_state core_io cluster_node
                        gateway_net rules_engine gateway_router gateway_queues gateway_program)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endforeach()
