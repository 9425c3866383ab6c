add_executable(hot_paths hot_paths.cc)
causeway_compile_as(hot_paths hot)
target_link_libraries(hot_paths PRIVATE core_state gateway_session rules_engine)
# Valgrind 3.19 cannot read clang's DWARF 5. The names of functions stay.
add_custom_command(TARGET hot_paths POST_BUILD COMMAND ${CMAKE_OBJCOPY} --strip-debug $<TARGET_FILE:hot_paths>)
causeway_built_for(load hot_paths)

causeway_add_test(instructions LONG load SECONDS 15 COMMAND ${checks}/instructions)
causeway_add_test(instructions_test COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/instructions_test.py)
