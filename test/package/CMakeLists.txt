add_test(NAME install COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py ${PROJECT_BINARY_DIR})
add_test(NAME package COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py $<TARGET_FILE:causeway>)
set_tests_properties(install package PROPERTIES TIMEOUT 1500 LABELS package SKIP_RETURN_CODE 77)
set_tests_properties(package PROPERTIES COST 500)
