# What `cmake --install` puts where. The package is made of the same rules (scripts/packaging/CMakeLists.txt), for the
# program that CAUSEWAY_PROGRAM names. CAUSEWAY_RUNNABLE runs it on this machine, which may be of another architecture.
get_filename_component(causeway_root ${CMAKE_CURRENT_LIST_DIR}/../.. ABSOLUTE)
if(TARGET causeway)
  set(CAUSEWAY_RUNNABLE $<TARGET_FILE:causeway>)
  install(TARGETS causeway DESTINATION bin)
else()
  install(PROGRAMS ${CAUSEWAY_PROGRAM} DESTINATION bin RENAME causeway)
endif()

install(FILES ${causeway_root}/scripts/packaging/causeway.sysusers DESTINATION lib/sysusers.d RENAME causeway.conf)
install(PROGRAMS ${causeway_root}/scripts/packaging/setup DESTINATION share/causeway)
install(FILES ${causeway_root}/scripts/packaging/causeway.json ${causeway_root}/scripts/packaging/bootstrap.json
        DESTINATION share/causeway)
install(DIRECTORY ${causeway_root}/docs/examples DESTINATION share/causeway PATTERN __pycache__ EXCLUDE)
install(PROGRAMS ${causeway_root}/scripts/show_hooks DESTINATION share/causeway/examples)
install(DIRECTORY ${causeway_root}/docs DESTINATION share/doc/causeway PATTERN __pycache__ EXCLUDE)
install(FILES ${causeway_root}/README.md ${causeway_root}/ARCHITECTURE.md ${causeway_root}/CHANGELOG.md
        DESTINATION share/doc/causeway)

install(CODE "set(causeway_root [[${causeway_root}]])\nset(causeway_program [[${CAUSEWAY_RUNNABLE}]])")
install(SCRIPT ${CMAKE_CURRENT_LIST_DIR}/install_generated.cmake)
