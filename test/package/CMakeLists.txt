causeway_add_test(install SECONDS 20 LABELS package
                  COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py ${PROJECT_BINARY_DIR})
causeway_add_test(package LONG systemd SECONDS 200 LABELS package
                  COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py $<TARGET_FILE:causeway>)
