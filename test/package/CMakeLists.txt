causeway_add_test(install LONG packaging SECONDS 40 LABELS package
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py ${PROJECT_BINARY_DIR})
causeway_add_test(package LONG packaging SECONDS 110 LABELS package
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py $<TARGET_FILE:causeway>)
causeway_add_test(image LONG packaging SECONDS 40 LABELS package
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/image_test.py $<TARGET_FILE:causeway>)
causeway_add_test(image_under_runc LONG packaging SECONDS 40 LABELS package
                  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/runc_test.py $<TARGET_FILE:causeway>)

function(causeway_platform name seconds quarters)
  causeway_add_test(platform_${name} LONG platforms SECONDS ${seconds} QUARTERS ${quarters} LABELS package
                    COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:causeway>)
  # Each of them may run apt.
  set_tests_properties(platform_${name} PROPERTIES RUN_SERIAL ON
                       ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts:${PROJECT_SOURCE_DIR}/test/e2e)
endfunction()
causeway_platform(tarball 120 4)
causeway_platform(debian13 2400 8)
causeway_platform(arm64 1500 8)
