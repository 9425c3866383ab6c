causeway_library(core_state FOLDERS table session queue partition shadow
  DEPS core_base core_keyed core_message core_queue core_trace core_shadow core_streaming absl::btree absl::flat_hash_map absl::inlined_vector absl::function_ref)
# The parts on the way of a message are one compilation, so that calls between them can be inlined. Queues are another,
# streams a third, and shadows a fourth.
get_target_property(sources core_state causeway_sources)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP messages)
set(queues ${sources})
list(FILTER queues INCLUDE REGEX "/state/queue/")
set_source_files_properties(${queues} PROPERTIES UNITY_GROUP queues)
set(partitions ${sources})
list(FILTER partitions INCLUDE REGEX "/state/partition/")
set_source_files_properties(${partitions} PROPERTIES UNITY_GROUP partitions)
set(shadows ${sources})
list(FILTER shadows INCLUDE REGEX "/state/shadow/")
set_source_files_properties(${shadows} PROPERTIES UNITY_GROUP shadows)
# With sanitizers the first would take nearly two minutes after each change, so it is halved.
if(CAUSEWAY_SANITIZE)
  list(FILTER sources INCLUDE REGEX "/state/(table|session)/")
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP tables_and_sessions)
endif()
set_target_properties(core_state PROPERTIES UNITY_BUILD_MODE GROUP)
