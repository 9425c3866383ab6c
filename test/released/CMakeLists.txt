# Data that released programs have stored (README.md).
causeway_test(released_replay_test OPTIMIZED SECONDS 5 SOURCES replay_test.cc DEPS core_state)

function(causeway_released name seconds quarters script)
  causeway_add_test(released_${name} LONG released SECONDS ${seconds} QUARTERS ${quarters} LABELS e2e
                    COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py ${ARGN})
  set_tests_properties(released_${name} PROPERTIES
                       ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts:${PROJECT_SOURCE_DIR}/test/e2e)
endfunction()

set(program $<TARGET_FILE:causeway_with_faults>)
causeway_released(folders 5 1 folders)
causeway_released(checker 60 1 checker ${program})
causeway_released(interfaces 20 3 interfaces ${program})
causeway_released(sealing 120 2 sealing ${program})

# Each archive has a test of its own.
file(GLOB archives CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} level-*/*.tar.xz)
foreach(archive ${archives})
  string(REPLACE .tar.xz "" name ${archive})
  string(MAKE_C_IDENTIFIER ${name} name)
  set(command archive ${program} ${CMAKE_CURRENT_SOURCE_DIR}/${archive})
  if(name MATCHES three_nodes_killed)
    causeway_released(${name} 60 2 ${command})
  else()
    causeway_released(${name} 25 1 ${command})
  endif()
endforeach()
