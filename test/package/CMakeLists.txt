causeway_add_test(install LONG systemd SECONDS 40 LABELS package
                  COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py ${PROJECT_BINARY_DIR})
causeway_add_test(package LONG systemd SECONDS 110 LABELS package
                  COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py $<TARGET_FILE:causeway>)
causeway_add_test(image LONG containers SECONDS 40 LABELS package
                  COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/image_test.py $<TARGET_FILE:causeway>)
