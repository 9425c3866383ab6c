# The toolchain of the preset arm64. Clang and mold make code for any processor, so only the libraries are special.
set(causeway_preset arm64)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
include(${CMAKE_CURRENT_LIST_DIR}/../packaging/sysroot.cmake)
