# The Debian packages of a program that is already built; scripts/package runs this. It is a project of its own so
# that packaging never starts a compiler.
cmake_minimum_required(VERSION 4.4)
execute_process(COMMAND ${CAUSEWAY_RUNNABLE} --version OUTPUT_VARIABLE said COMMAND_ERROR_IS_FATAL ANY)
if(NOT said MATCHES "^causeway ([0-9.]+)")
  message(FATAL_ERROR "${CAUSEWAY_PROGRAM} is not causeway: its --version says ${said}")
endif()
project(causeway VERSION ${CMAKE_MATCH_1} LANGUAGES NONE)
include(../cmake/install.cmake)

set(CPACK_PACKAGE_CONTACT "Causeway maintainers <maintainers@causeway.invalid>")
if(DEFINED ENV{DEBFULLNAME} AND DEFINED ENV{DEBEMAIL})
  set(CPACK_PACKAGE_CONTACT "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()
cmake_host_system_information(RESULT suite QUERY DISTRIB_VERSION_CODENAME)
string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(WRITE ${PROJECT_BINARY_DIR}/changelog
     "causeway (${PROJECT_VERSION}) ${suite}; urgency=medium\n\n"
     "  * The changes are in /usr/share/doc/causeway/CHANGELOG.md.\n\n -- ${CPACK_PACKAGE_CONTACT}  ${now}\n")
execute_process(COMMAND gzip -9nf ${PROJECT_BINARY_DIR}/changelog COMMAND_ERROR_IS_FATAL ANY)
install(FILES copyright ${PROJECT_BINARY_DIR}/changelog.gz DESTINATION share/doc/causeway)

set(CPACK_GENERATOR DEB)
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "MQTT device-access hub that acknowledges only what is durable")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
"Devices connect over MQTT 3.1, 3.1.1 or 5.0. Rules written in SQL route what
they publish to queues, topics and HTTP sinks. A message and all that the rules
made of it are on disk before the device gets its acknowledgement, on one node
or on a majority of a cluster.")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
# procps has the unit's kill. dpkg-shlibdeps sees only libcurl's functions, and not the options of 7.87 that they are given.
set(CPACK_DEBIAN_PACKAGE_DEPENDS "libcurl4 (>= 7.87), procps, tzdata, systemd-standalone-sysusers | systemd-sysusers")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS ca-certificates)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "curl, mosquitto-clients, python3")
# The configuration is no conffile, because dpkg would replace one that nobody has edited. `setup` writes it once.
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA PREPEND ${PROJECT_SOURCE_DIR}/)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)
if(CAUSEWAY_ARM64_ROOT)  # what scripts/packaging/sysroot has filled
  set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE arm64)
  set(tools aarch64-linux-gnu-)
  # CPack cannot tell dpkg-shlibdeps of other libraries than the installed ones.
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS OFF)
  file(WRITE ${PROJECT_BINARY_DIR}/debian/control "")
  execute_process(COMMAND env DEB_HOST_ARCH=arm64 dpkg-shlibdeps -O --admindir=${CAUSEWAY_ARM64_ROOT}/var/lib/dpkg
                          -l${CAUSEWAY_ARM64_ROOT}/usr/lib/aarch64-linux-gnu ${CAUSEWAY_PROGRAM}
                  WORKING_DIRECTORY ${PROJECT_BINARY_DIR} OUTPUT_VARIABLE libraries OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "shlibs:Depends=" "${CPACK_DEBIAN_PACKAGE_DEPENDS}, " CPACK_DEBIAN_PACKAGE_DEPENDS "${libraries}")
endif()
find_program(CPACK_OBJCOPY_EXECUTABLE ${tools}objcopy REQUIRED)
find_program(CPACK_READELF_EXECUTABLE readelf REQUIRED)
include(CPack)
