# All of the program but cli/main.cc and serve/process/program.cc, so that tests link what is compiled already.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS config/*.cc serve/*.cc cli/*.cc)
list(FILTER sources EXCLUDE REGEX "/(cli/main|serve/process/program)\\.cc$")
add_library(gateway_program STATIC ${sources} bench/cli.cc)
target_compile_definitions(gateway_program PUBLIC CAUSEWAY_VERSION="${PROJECT_VERSION}")
target_link_libraries(gateway_program PUBLIC
  certs cluster_node gateway_tokens gateway_api gateway_audit gateway_auth gateway_backup gateway_bench gateway_callout gateway_server gateway_registry gateway_router gateway_tracing rules_engine rules_runner
  gateway_alarms gateway_streamwatch gateway_usage gateway_console gateway_listener gateway_live gateway_sessions
  core_curl PkgConfig::json spdlog::spdlog)
target_link_libraries(gateway_program PUBLIC gateway_files_store gateway_jobs gateway_rulewatch gateway_migrate rules_convert gateway_sealing gateway_erasure gateway_campus absl::strings)
target_link_libraries(gateway_program PUBLIC gateway_apply gateway_bridge rules_destination_kafka rules_destination_sql rules_destination_web)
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

add_executable(causeway cli/main.cc serve/process/program.cc)
# The same with one level more, to try upgrades with. It is never installed.
add_executable(causeway_next cli/main.cc serve/process/program.cc)
target_compile_definitions(causeway_next PRIVATE CAUSEWAY_NEXT)
foreach(program causeway causeway_next)
  # Of the copies of an inline function the linker keeps the first, so the optimized modules come first.
  target_link_libraries(${program} PRIVATE gateway_mqtt gateway_session core_message core_state core_io cluster_sets cluster_node
                        gateway_server rules_engine gateway_router gateway_queues_client gateway_program)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endforeach()
