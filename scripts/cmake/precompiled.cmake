# Precompiled headers, of other people's code only: a change of ours never makes them stale.
# -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON builds without.
if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
  add_compile_options(-pthread "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
endif()

# Under sanitizers, optimizing takes three times as long as compiling. Code that runs once goes without.
if(CAUSEWAY_SANITIZE)
  set(CAUSEWAY_COLD -O0)
else()
  set(CAUSEWAY_COLD "")
endif()

function(causeway_precompiled_header name)
  cmake_parse_arguments(A "" "" "HEADERS;OPTIONS;DEPS" ${ARGN})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/precompiled.cc CONTENT "\n")
  add_library(precompiled_${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/precompiled.cc)
  target_compile_options(precompiled_${name} PUBLIC ${A_OPTIONS})
  target_link_libraries(precompiled_${name} PRIVATE ${A_DEPS})
  target_precompile_headers(precompiled_${name} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <deque> <filesystem> <functional> <map> <memory> <mutex>
    <optional> <set> <span> <string> <thread> <variant> <vector> <tl/expected.hpp> <absl/container/btree_map.h>
    <absl/container/flat_hash_map.h> <absl/container/inlined_vector.h> <absl/functional/any_invocable.h>
    ${A_HEADERS})
endfunction()

causeway_precompiled_header(product)
causeway_precompiled_header(cold OPTIONS ${CAUSEWAY_COLD})
if(CAUSEWAY_TESTS)
  causeway_precompiled_header(test HEADERS <gmock/gmock.h> OPTIONS ${CAUSEWAY_COLD} DEPS GTest::gmock)
  causeway_precompiled_header(optimized_test HEADERS <gmock/gmock.h> DEPS GTest::gmock)
endif()

# causeway_precompile(<target> product|cold|test|optimized_test): with the options that header was made with.
function(causeway_precompile target name)
  target_compile_options(${target} PRIVATE $<TARGET_PROPERTY:precompiled_${name},INTERFACE_COMPILE_OPTIONS>)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM precompiled_${name})
  endif()
endfunction()
