# Data that released programs have stored (README.md): one test for each archive.
function(causeway_released name area seconds quarters script)
  causeway_add_test(released_${name} LONG ${area} SECONDS ${seconds} QUARTERS ${quarters} LABELS e2e
                    COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py ${ARGN})
  set_tests_properties(released_${name} PROPERTIES
                       ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts:${PROJECT_SOURCE_DIR}/test/e2e)
endfunction()

set(program $<TARGET_FILE:causeway_with_faults>)
causeway_released(folders released 5 3 folders)
causeway_released(checker released 20 3 checker ${program})
causeway_released(interfaces released 20 3 interfaces ${program})
causeway_released(sealing moving 120 4 sealing ${program})

file(GLOB archives CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} level-*/*.tar.xz)
foreach(archive ${archives})
  string(REPLACE .tar.xz "" name ${archive})
  string(MAKE_C_IDENTIFIER ${name} name)
  set(command archive ${program} ${CMAKE_CURRENT_SOURCE_DIR}/${archive})
  if(name MATCHES backup)
    causeway_released(${name} released 55 1 ${command})
  elseif(name MATCHES three_nodes)
    causeway_released(${name} released 80 2 ${command})
  else()
    causeway_released(${name} released 40 1 ${command})
    # Sanitizers see each level's rows and commands read, migrated and split once.
    causeway_released(${name}_sanitized migrations 15 3 ${command} test_after_splits)
  endif()
endforeach()
