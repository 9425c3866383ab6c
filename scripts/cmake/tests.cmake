# How tests are declared. docs/internals/testing.md, "The three runs", says what an area is.

cmake_host_system_information(RESULT causeway_cores QUERY NUMBER_OF_LOGICAL_CORES)

# causeway_add_test(<name> [LONG area] [SECONDS n] [QUARTERS n | BACKGROUND] [LABELS ...] COMMAND ...): one test of ctest.
# Without LONG it belongs to the quick run. SECONDS is about how long it takes, so that the longest begin first.
# QUARTERS is what it takes of a core on average; scripts/test starts four quarters for each core.
# BACKGROUND is for a target that computes on one core and has no deadline. It runs at the lowest priority, in the time
# that other tests spend waiting, and reserves one quarter. Locks keep these tests to one for each core.
# Exit status 77 skips the test.
function(causeway_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 A "BACKGROUND" "LONG;SECONDS;QUARTERS" "LABELS;COMMAND")
  if(A_LONG)
    list(APPEND A_LABELS long long_${A_LONG})
  endif()
  if(NOT A_SECONDS)
    set(A_SECONDS 1)
  endif()
  if(NOT A_QUARTERS)
    set(A_QUARTERS 4)
  endif()
  math(EXPR timeout "600 + 3 * ${A_SECONDS}")
  set(lock)
  if(A_BACKGROUND)
    list(POP_FRONT A_COMMAND target)
    list(PREPEND A_COMMAND nice -n 19 $<TARGET_FILE:${target}>)
    list(APPEND A_LABELS background)
    set(A_QUARTERS 1)
    set(timeout 14400)  # Other tests may leave it no time for long.
    get_property(core GLOBAL PROPERTY causeway_background_core)
    math(EXPR core "(${core} + 1) % ${causeway_cores}")
    set_property(GLOBAL PROPERTY causeway_background_core ${core})
    set(lock RESOURCE_LOCK background_${core})
  endif()
  add_test(NAME ${name} COMMAND ${A_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS "${A_LABELS}" COST ${A_SECONDS} PROCESSORS ${A_QUARTERS}
                       TIMEOUT ${timeout} SKIP_RETURN_CODE 77 ${lock})
endfunction()

# causeway_needed_by(<area> TARGET...): `scripts/test --long AREA` builds these beside the program.
function(causeway_needed_by area)
  if(NOT TARGET long_${area})
    add_custom_target(long_${area})
  endif()
  add_dependencies(long_${area} ${ARGN})
endfunction()

# causeway_built_for(<area> TARGET...): the same, and the quick run does not build them.
function(causeway_built_for area)
  causeway_needed_by(${area} ${ARGN})
  set_target_properties(${ARGN} PROPERTIES EXCLUDE_FROM_ALL ON)
endfunction()

# causeway_test(<name> [OPTIMIZED] [THREADS] [LONG area] [SECONDS n] [QUARTERS n | BACKGROUND] SOURCES ... DEPS ...):
# one GoogleTest program, which is one compilation and one test of ctest. OPTIMIZED is for tests that run longer than
# they compile. With THREADS it runs in the area `threads` too.
function(causeway_test name)
  cmake_parse_arguments(A "OPTIMIZED;THREADS;BACKGROUND" "LONG;SECONDS;QUARTERS" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${A_SOURCES})
  set_target_properties(${name} PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY} UNITY_BUILD_BATCH_SIZE 0)
  if(A_OPTIMIZED)
    causeway_compile_as(${name} optimized_test)
  else()
    causeway_compile_as(${name} test)
  endif()
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${A_DEPS} test_checkout GTest::gmock GTest::gtest_main)
  if(A_LONG)
    causeway_built_for(${A_LONG} ${name})
  endif()
  set(labels)
  if(A_THREADS)
    causeway_needed_by(threads ${name})
    set(labels long_threads)
  endif()
  set(background)
  if(A_BACKGROUND)
    set(background BACKGROUND)
  endif()
  causeway_add_test(${name} ${background} LONG "${A_LONG}" SECONDS "${A_SECONDS}" QUARTERS "${A_QUARTERS}"
                    LABELS ${labels} COMMAND ${name} --gtest_brief=1)
endfunction()

# causeway_fuzz(<name> SOURCE file DEPS ...): a libFuzzer target under CAUSEWAY_FUZZ; in every other
# build the same entry point replays test/fuzz/corpus/<name> as a test of the area `simulation`.
function(causeway_fuzz name)
  cmake_parse_arguments(A "" "SOURCE" "DEPS" ${ARGN})
  add_executable(fuzz_${name} ${A_SOURCE})
  if(CAUSEWAY_FUZZ)
    target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  else()
    target_link_libraries(fuzz_${name} PRIVATE fuzz_replay_main)
    causeway_compile_as(fuzz_${name} cold_test)
    causeway_built_for(simulation fuzz_${name})
    causeway_add_test(fuzz_replay_${name} LONG simulation BACKGROUND
                      COMMAND fuzz_${name} ${PROJECT_SOURCE_DIR}/test/fuzz/corpus/${name})
  endif()
  target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(fuzz_${name} PRIVATE ${A_DEPS})
endfunction()

# causeway_microbenchmark(<name> SOURCE file DEPS ...): a program of test/bench. The area `tools` sees that it compiles.
function(causeway_microbenchmark name)
  cmake_parse_arguments(A "" "SOURCE" "DEPS" ${ARGN})
  add_executable(${name} ${A_SOURCE})
  causeway_compile_as(${name} warm)
  # The macro BENCHMARK uses __COUNTER__.
  target_compile_options(${name} PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${A_DEPS})
  causeway_built_for(tools ${name})
endfunction()
