cmake_minimum_required(VERSION 4.4)
# Clang builds a release sooner than GCC (docs/decisions/0038). Without it, or with CXX set, another compiler does.
if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX})
  find_program(CMAKE_CXX_COMPILER NAMES clang++-22 c++)
endif()
project(causeway VERSION 2.0.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no C++ modules, and a file that is scanned for them cannot join a unit.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_VERIFY_INTERFACE_HEADER_SETS ON)

set(CAUSEWAY_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined")
option(CAUSEWAY_FUZZ "Build the fuzz targets with libFuzzer (clang)" OFF)
option(CAUSEWAY_TESTS "Build the tests" ON)
option(CAUSEWAY_UNITY "Compile many files together: a first build takes a fraction of the time" ON)
# Test builds carry fault injection (a write-behind disk, a seeded fault) that a release must not have.
# Known bugs planted on purpose, one of them chosen by a test at run time: never in a release.
option(CAUSEWAY_SEEDED_BUGS "Compile the bugs of core/base/seeded_bug.h into every module" OFF)
option(CAUSEWAY_FAULTS "Link the disks of test/faults into the program, for the crash tests" OFF)

# With huge pages for their heaps, the compilers take about a tenth less time.
set(CMAKE_CXX_COMPILER_LAUNCHER env GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
find_program(CCACHE ccache)
if(CCACHE)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER bash ${PROJECT_SOURCE_DIR}/scripts/cmake/cached)
endif()
find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# The presets with sanitizers and .ci/run make these errors. A user's compiler or libraries may warn of more than ours.
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual
                    -fno-omit-frame-pointer)
# Replicas on different processors must add to the same bits (core/keyed).
add_compile_options(-ffp-contract=off)
# For the same reason a char has the sign that it has on x86.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_compile_options(-fsigned-char)
endif()
# GCC's analyses of uninitialized values misfire on absl::InlinedVector when an empty one is moved.
add_compile_options("$<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized;-Wno-uninitialized>")
# GCC takes the reference that a look-up returns for one to its temporary key.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-dangling-reference>)
# A designated initializer may leave a field at its default.
add_compile_options($<$<CXX_COMPILER_ID:Clang>:-Wno-missing-designated-field-initializers>
                    $<$<CXX_COMPILER_ID:GNU>:-Wno-missing-field-initializers>)
include(scripts/cmake/compiler.cmake)
if(CAUSEWAY_SANITIZE)
  add_compile_options(-fsanitize=${CAUSEWAY_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${CAUSEWAY_SANITIZE})
endif()
if(CAUSEWAY_SANITIZE MATCHES address)
  add_compile_definitions(CAUSEWAY_ASAN=1)
  # The sanitizers' tables hold a million addresses, which each start of a program would have to relocate.
  add_link_options(-no-pie)
endif()
if(CAUSEWAY_SANITIZE STREQUAL thread)
  add_library(tsan_hooks OBJECT test/tsan/seen_close.cc)
  link_libraries($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:$<TARGET_OBJECTS:tsan_hooks>>)
endif()
if(CAUSEWAY_FUZZ)
  # Everything reports its coverage, or the fuzzer would see the few lines of its target alone.
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(CAUSEWAY_FAULTS AND NOT CAUSEWAY_TESTS)
  message(FATAL_ERROR "CAUSEWAY_FAULTS links test/faults: set CAUSEWAY_TESTS=ON, too")
endif()
if(CAUSEWAY_SEEDED_BUGS)
  add_compile_definitions(CAUSEWAY_SEEDED_BUGS=1)
endif()

include(scripts/cmake/causeway.cmake)
include(scripts/cmake/packages.cmake)
include(scripts/cmake/precompiled.cmake)
include(scripts/cmake/units.cmake)

# Each folder of the product that has a CMakeLists.txt is a module. docs/layers.txt says which may include which.
file(STRINGS docs/layers.txt modules REGEX "^[a-z]")
list(TRANSFORM modules REPLACE ":.*" "")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS docs/layers.txt)
foreach(module ${modules} gateway/program)
  if(EXISTS ${PROJECT_SOURCE_DIR}/${module}/CMakeLists.txt)
    add_subdirectory(${module})
  endif()
endforeach()
include(scripts/cmake/install.cmake)

if(CAUSEWAY_TESTS)
  enable_testing()
  include(scripts/cmake/tests.cmake)
  add_subdirectory(test)
endif()
