# The compilers that are supported, and the C++ library of a release (docs/decisions/0038).
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16
   OR CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "Causeway needs GCC 16 or clang 22, and ${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Delete ${PROJECT_BINARY_DIR}, and run scripts/deps build or name a newer compiler in CXX.")
endif()

# A package must run on a Debian without GCC 16. So clang builds a release with Debian's own libstdc++, and not with
# that of the newest GCC that it finds.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND NOT CAUSEWAY_SANITIZE AND NOT CMAKE_SYSROOT AND EXISTS /etc/debian_version)
  execute_process(COMMAND /usr/bin/g++ -print-file-name= OUTPUT_VARIABLE debians_gcc OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  add_compile_options(--gcc-install-dir=${debians_gcc})
  add_link_options(--gcc-install-dir=${debians_gcc})
endif()

# Clang warns of what libstdc++ 12 itself calls in std::stable_sort, and libstdc++ 16 of Abseil's <ciso646>.
include(CheckSourceCompiles)
check_source_compiles(CXX "#include <version>\nint main() { static_assert(_GLIBCXX_RELEASE >= 16); }" finds_libstdcxx_16)
if(debians_gcc OR NOT finds_libstdcxx_16)
  add_compile_options(-Wno-deprecated-declarations)
endif()
add_compile_options(-Wno-cpp)
