# The test builds this program as a release, in a folder of its own.
add_executable(hot_paths EXCLUDE_FROM_ALL hot_paths.cc)
causeway_precompile(hot_paths product)
target_link_libraries(hot_paths PRIVATE core_state gateway_session rules_engine)

add_test(NAME instructions COMMAND ${PROJECT_SOURCE_DIR}/scripts/checks/instructions --build ${PROJECT_BINARY_DIR}/instructions)
set_tests_properties(instructions PROPERTIES TIMEOUT 1200 COST 900 SKIP_RETURN_CODE 77)
add_test(NAME instructions_test COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/instructions_test.py)
