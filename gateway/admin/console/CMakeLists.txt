# bundle/ is built from web/ and committed, so that building the program needs no npm.
# Some of its files have their hash in their names.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bundle/*)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DOUTPUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${files} embed.cmake VERBATIM)
add_library(gateway_console_files STATIC ${embedded})
target_include_directories(gateway_console_files PRIVATE ${PROJECT_SOURCE_DIR})

causeway_library(gateway_console COLD
  DEPS gateway_api
  PRIVATE_DEPS gateway_console_files gateway_identity absl::strings PkgConfig::json)
