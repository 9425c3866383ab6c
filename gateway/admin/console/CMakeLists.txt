# bundle/ is built from web/ and committed, so that building the program needs no npm.
set(names index.html app.js app.css editor.js icon.svg licenses.txt)
list(TRANSFORM names PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/bundle/ OUTPUT_VARIABLE files)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DOUTPUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${files} embed.cmake VERBATIM)
add_library(gateway_console_files STATIC ${embedded})
target_include_directories(gateway_console_files PRIVATE ${PROJECT_SOURCE_DIR})

causeway_library(gateway_console COLD
  SOURCES console.cc
  HEADERS console.h embedded.h
  DEPS gateway_api
  PRIVATE_DEPS gateway_console_files PkgConfig::json)
