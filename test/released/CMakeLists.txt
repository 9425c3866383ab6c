# Data that released programs have stored (README.md): one test for each archive.
function(causeway_released name script)
  set(cost SECONDS 45 QUARTERS 3)
  if(name MATCHES three_nodes)
    set(cost SECONDS 100 QUARTERS 6)
  endif()
  causeway_add_test(released_${name} LONG released ${cost} LABELS e2e
                    COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(released_${name} PROPERTIES
                       ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts:${PROJECT_SOURCE_DIR}/test/e2e)
endfunction()

causeway_released(folders folders_test.py)
causeway_released(checker checker_test.py $<TARGET_FILE:causeway>)
causeway_released(interfaces interfaces_test.py $<TARGET_FILE:causeway>)

causeway_add_test(released_sealing LONG moving SECONDS 120 QUARTERS 4 LABELS e2e
                  COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sealing_test.py $<TARGET_FILE:causeway>)
set_tests_properties(released_sealing PROPERTIES RESOURCE_LOCK released_link_addresses
                     ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts:${PROJECT_SOURCE_DIR}/test/e2e)

file(GLOB archives CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} level-*/*.tar.xz)
foreach(archive ${archives})
  string(REPLACE .tar.xz "" name ${archive})
  string(MAKE_C_IDENTIFIER ${name} name)
  causeway_released(${name} archive_test.py $<TARGET_FILE:causeway> ${CMAKE_CURRENT_SOURCE_DIR}/${archive})
  if(name MATCHES three_nodes)
    set_tests_properties(released_${name} PROPERTIES RESOURCE_LOCK released_link_addresses)
  endif()
endforeach()
