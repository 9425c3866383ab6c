# `scripts/deps test` makes this environment.
set(TEST_PYTHON ${PROJECT_SOURCE_DIR}/build/python/bin/python3)
set(checks ${PROJECT_SOURCE_DIR}/scripts/checks)

# Each numbered statement of MQTT 3.1.1 and 5.0 has its line of code and its test.
causeway_add_test(spec_coverage COMMAND ${checks}/spec_coverage --missing)
causeway_add_test(layers COMMAND ${checks}/layers ${PROJECT_SOURCE_DIR})
causeway_add_test(docs COMMAND ${checks}/docs)
causeway_add_test(docs_test COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/docs_test.py)
causeway_add_test(reference_current SECONDS 10
                  COMMAND ${PROJECT_SOURCE_DIR}/scripts/reference --check $<TARGET_FILE:causeway>)
causeway_add_test(sizes COMMAND ${checks}/sizes ${PROJECT_SOURCE_DIR})
causeway_add_test(sizes_test COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sizes_test.py)
causeway_add_test(runs_test COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/runs_test.py ${PROJECT_BINARY_DIR})
causeway_add_test(release_check_test SECONDS 20
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/release_check_test.py)
causeway_add_test(cached_test SECONDS 8 COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/cached_test.py)
causeway_add_test(lint_test LONG tools SECONDS 10 LABELS lint
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
# GCC must be able to build the program too. It has no precompiled header, so it also finds a missing include.
causeway_add_test(built_by_gcc LONG tools SECONDS 240 QUARTERS 8
  COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/gcc --build-generator Ninja
          --build-noclean --build-target causeway --build-options -DCMAKE_CXX_COMPILER=g++ -DCAUSEWAY_TESTS=OFF
          -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG=-O0 -DCMAKE_COMPILE_WARNING_AS_ERROR=ON)

add_library(test_checkout STATIC checkout.cc)
target_include_directories(test_checkout PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(test_checkout PRIVATE CAUSEWAY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
add_library(fuzz_replay_main OBJECT EXCLUDE_FROM_ALL fuzz/replay_main.cc)

# Each folder under test/ mirrors a module and lists its own test programs.
file(GLOB_RECURSE test_lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list ${test_lists})
  get_filename_component(dir ${list} DIRECTORY)
  add_subdirectory(${dir})
endforeach()
