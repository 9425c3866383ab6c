add_library(test_core_raft_network STATIC network.cc random_run.cc)
set_target_properties(test_core_raft_network PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY})
causeway_compile_as(test_core_raft_network hot_test)
target_include_directories(test_core_raft_network PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(test_core_raft_network PUBLIC core_raft)

causeway_test(core_raft_property_test OPTIMIZED SOURCES property_test.cc DEPS test_core_raft_network)
causeway_test(core_raft_script_test SOURCES script_test.cc DEPS test_core_raft_network)
causeway_test(core_raft_test
  SOURCES configuration_test.cc log_test.cc progress_test.cc raft_test.cc slow_disks_test.cc DEPS test_core_raft_network)

# The machine once more with the planted bugs of core/base/seeded_bug.h, for the test of the tests.
get_target_property(raft_sources core_raft causeway_sources)
add_library(test_core_raft_seeded STATIC EXCLUDE_FROM_ALL ${raft_sources} network.cc random_run.cc)
set_target_properties(test_core_raft_seeded PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY} UNITY_BUILD_BATCH_SIZE 0)
causeway_compile_as(test_core_raft_seeded hot)
target_include_directories(test_core_raft_seeded PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(test_core_raft_seeded PUBLIC CAUSEWAY_SEEDED_BUGS=1)
target_link_libraries(test_core_raft_seeded PUBLIC core_base absl::inlined_vector absl::span)
causeway_test(core_raft_seeded_bugs OPTIMIZED LONG simulation SECONDS 60 BACKGROUND SOURCES seeded_bugs.cc
  DEPS test_core_raft_seeded)
