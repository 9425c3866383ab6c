# All of the program but main.cc and program.cc, so that tests link what is compiled already.
add_library(gateway_causeway STATIC
  api_json.cc api_server.cc api_tls.cc api_url.cc audit_commands.cc auth_setup.cc backup_commands.cc cert_commands.cc
  cluster_commands.cc completion.cc config.cc config_listeners.cc config_paths.cc config_watch.cc data_folder.cc
  device_commands.cc device_import.cc http_client.cc kept_files.cc link_tls.cc listeners_tls.cc missing_rights.cc
  own_rules.cc password.cc service_manager.cc watchdog.cc
  product_commands.cc program_log.cc queue_commands.cc readiness.cc rotate.cc rules_cluster_commands.cc
  rules_commands.cc rules_directory.cc rules_offline.cc serve.cc serve_check.cc serve_command.cc served_tls.cc
  sinks.cc standard_output.cc standing.cc terminal.cc token_commands.cc upgrade_commands.cc upgrade_plan.cc)
target_compile_definitions(gateway_causeway PUBLIC CAUSEWAY_VERSION="${PROJECT_VERSION}")
target_link_libraries(gateway_causeway PUBLIC
  certs cluster_node gateway_access gateway_api gateway_audit gateway_auth gateway_backup gateway_bench gateway_callout gateway_net gateway_registry gateway_router rules_engine rules_runner
  core_curl PkgConfig::json spdlog::spdlog)
# CLI11 takes longer to compile than any of these files, so those that use it are compiled together.
get_target_property(sources gateway_causeway SOURCES)
foreach(source ${sources})
  file(STRINGS ${source} parses REGEX "<CLI/" LIMIT_COUNT 1)
  if(parses)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP commands)
  else()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP hub)
  endif()
endforeach()
set_target_properties(gateway_causeway PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY} UNITY_BUILD_MODE GROUP)
target_compile_options(gateway_causeway PRIVATE ${CAUSEWAY_COLD})

add_library(gateway_causeway_main OBJECT main.cc)
target_link_libraries(gateway_causeway_main PUBLIC gateway_causeway)
target_compile_options(gateway_causeway_main PRIVATE ${CAUSEWAY_COLD})

add_executable(causeway program.cc)
# The same with one level more, to try upgrades with. It is never installed.
add_executable(causeway_next program.cc)
target_compile_definitions(causeway_next PRIVATE CAUSEWAY_NEXT)
foreach(program causeway causeway_next)
  target_link_libraries(${program} PRIVATE gateway_causeway_main)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endforeach()
