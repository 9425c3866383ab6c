# Runs during `cmake --install`, when the prefix is known: installs what depends on it, and what the program itself tells.
# install.cmake sets causeway_root and causeway_program.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
# Not in the build folder, where `sudo cmake --install` would leave files that its owner cannot remove.
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE made OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set(ENV{PYTHONDONTWRITEBYTECODE} 1)

if(prefix STREQUAL "/usr")
  set(units /lib/systemd/system)
  set(zsh_folder vendor-completions)
else()
  set(units "${prefix}/lib/systemd/system")
  set(zsh_folder site-functions)
endif()

file(READ "${causeway_root}/scripts/packaging/causeway.service" unit)
string(REPLACE " " "\\x20" escaped "${prefix}")
string(REPLACE "/usr/local/" "${escaped}/" unit "${unit}")
file(WRITE "${made}/causeway.service" "${unit}")
file(INSTALL "${made}/causeway.service" DESTINATION "${units}")

set(shells bash zsh fish)
set(scripts bash-completion/completions/causeway zsh/${zsh_folder}/_causeway fish/vendor_completions.d/causeway.fish)
foreach(shell script IN ZIP_LISTS shells scripts)
  execute_process(COMMAND "${causeway_program}" completion ${shell} OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  file(WRITE "${made}/share/${script}" "${text}")
endforeach()
execute_process(COMMAND "${causeway_root}/scripts/packaging/man_pages" "${causeway_program}" "${made}/share/man"
                COMMAND_ERROR_IS_FATAL ANY)
# scripts/package installs MkDocs first, so only an installation from a build folder can lack the site.
execute_process(COMMAND "${causeway_root}/scripts/site" "${made}/share/causeway/manual" RESULT_VARIABLE site_status)
if(site_status EQUAL 2)
  message(STATUS "Without MkDocs, the hub will not serve its manual. The pages are in ${prefix}/share/doc/causeway.")
elseif(NOT site_status EQUAL 0)
  message(FATAL_ERROR "The manual's site could not be built.")
endif()
# File by file, so that folders that exist keep their modes.
file(GLOB_RECURSE files RELATIVE "${made}" "${made}/share/*")
foreach(file IN LISTS files)
  get_filename_component(folder "${file}" DIRECTORY)
  file(INSTALL "${made}/${file}" DESTINATION "${prefix}/${folder}")
endforeach()
file(REMOVE_RECURSE "${made}")
