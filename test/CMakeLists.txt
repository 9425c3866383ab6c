# Each numbered statement of MQTT 3.1.1 and 5.0 has its line of code and its test.
add_test(NAME spec_coverage COMMAND ${PROJECT_SOURCE_DIR}/scripts/checks/spec_coverage --missing)
add_test(NAME layers COMMAND ${PROJECT_SOURCE_DIR}/scripts/checks/layers ${PROJECT_SOURCE_DIR})
add_test(NAME docs COMMAND ${PROJECT_SOURCE_DIR}/scripts/checks/docs)
add_test(NAME docs_test COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/docs_test.py)
add_test(NAME lint COMMAND ${PROJECT_SOURCE_DIR}/scripts/lint --build ${PROJECT_BINARY_DIR})
add_test(NAME lint_test COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
set_tests_properties(lint lint_test PROPERTIES LABELS lint)

add_test(NAME gcc COMMAND ${PROJECT_SOURCE_DIR}/scripts/checks/gcc ${PROJECT_BINARY_DIR}/gcc)
set_tests_properties(gcc lint PROPERTIES TIMEOUT 2400 COST 1000)  # the longest begin first

add_test(NAME sizes COMMAND ${PROJECT_SOURCE_DIR}/scripts/checks/sizes ${PROJECT_SOURCE_DIR})
add_test(NAME sizes_test COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/sizes_test.py)

add_library(fuzz_replay_main OBJECT fuzz/replay_main.cc)

# Each folder under test/ mirrors a module and lists its own test programs.
file(GLOB_RECURSE test_lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list ${test_lists})
  get_filename_component(dir ${list} DIRECTORY)
  add_subdirectory(${dir})
endforeach()
