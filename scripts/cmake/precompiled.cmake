# How far each kind of code is optimized, and with which precompiled header it is compiled.
#
#   kind            what                                 release   with sanitizers
#   hot             the way of a message                 -O2       -O1
#   warm            busy in a hub, but in no test        -O2       -O0
#   cold            operating, and the command line      -O1       -O0
#   test                                                 -O0       -O0
#   optimized_test  runs longer than it compiles         -O0       -O1
#   cold_test       a test without GoogleTest            -O0       -O0
#   hot_test        an optimized one without it          -O0       -O1
#
# Under sanitizers, optimizing takes three times as long as compiling.
if(CAUSEWAY_SANITIZE)
  set(causeway_options_warm -O0)
  set(causeway_options_cold -O0)
elseif(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  # Clang inlines as much at -O1 as at -O2, and then spends most of its time on the copies.
  set(causeway_options_cold -O1 "$<$<CXX_COMPILER_ID:Clang>:SHELL:-mllvm -inline-threshold=15>")
  # The quick instruction selector saves about 4 % more, and its code is about as long.
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND causeway_options_cold "$<$<CXX_COMPILER_ID:Clang>:SHELL:-mllvm -fast-isel>")
  endif()
endif()
set(causeway_options_test -O0)

# The headers are other people's only, so a change of ours never makes them stale. GCC gains too little by them.
# -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON builds without.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
endif()
add_compile_options(-pthread)

function(causeway_precompiled_header kind)
  cmake_parse_arguments(A "" "" "HEADERS;DEPS" ${ARGN})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/precompiled.cc CONTENT "\n")
  add_library(precompiled_${kind} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/precompiled.cc)
  target_compile_options(precompiled_${kind} PRIVATE ${causeway_options_${kind}})
  target_link_libraries(precompiled_${kind} PRIVATE ${A_DEPS})
  target_precompile_headers(precompiled_${kind} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <deque> <filesystem> <functional> <map> <memory> <mutex>
    <optional> <set> <span> <string> <thread> <variant> <vector> <tl/expected.hpp> <absl/container/btree_map.h>
    <absl/container/flat_hash_map.h> <absl/container/inlined_vector.h> <absl/functional/any_invocable.h>
    ${A_HEADERS})
endfunction()

if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  causeway_precompiled_header(hot)
  causeway_precompiled_header(warm HEADERS <nlohmann/json.hpp>)
  causeway_precompiled_header(cold HEADERS <nlohmann/json.hpp>)
  if(CAUSEWAY_TESTS)
    causeway_precompiled_header(test HEADERS <gmock/gmock.h> DEPS GTest::gmock)
    causeway_precompiled_header(optimized_test HEADERS <gmock/gmock.h> DEPS GTest::gmock)
  endif()
endif()

# causeway_compile_as(<target> KIND)
function(causeway_compile_as target kind)
  if(kind MATCHES _test AND NOT CAUSEWAY_SANITIZE)
    set(kind test)
  endif()
  string(REGEX REPLACE "(hot|cold)_test" "\\1" kind ${kind})
  target_compile_options(${target} PRIVATE ${causeway_options_${kind}})
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM precompiled_${kind})
  endif()
endfunction()
