# End-to-end tests: the real program, real clients. Debian's python3, which has python3-paho-mqtt.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)

function(causeway_e2e_crash name)
  add_test(NAME e2e_crash_${name}
           COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/crash_test.py $<TARGET_FILE:causeway>
                   --disk ${name} ${ARGN})
  set_tests_properties(e2e_crash_${name} PROPERTIES TIMEOUT 600 LABELS e2e)
endfunction()

add_test(NAME e2e_clients
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/clients_test.py $<TARGET_FILE:causeway>)
set_tests_properties(e2e_clients PROPERTIES TIMEOUT 600 LABELS e2e)
add_test(NAME e2e_public_clients
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/public_clients_test.py $<TARGET_FILE:causeway>)
set_tests_properties(e2e_public_clients PROPERTIES TIMEOUT 600 LABELS e2e)
# `npm ci` into the build folder when it has not been done; 77 where the npm registry cannot be reached, except in CI.
add_test(NAME e2e_node_clients
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/node_clients_test.py $<TARGET_FILE:causeway>
                 ${CMAKE_CURRENT_BINARY_DIR}/node)
set_tests_properties(e2e_node_clients PROPERTIES TIMEOUT 600 LABELS e2e SKIP_RETURN_CODE 77)
add_test(NAME e2e_console
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/console_test.py $<TARGET_FILE:causeway>
                 ${CMAKE_CURRENT_BINARY_DIR}/browser)
set_tests_properties(e2e_console PROPERTIES TIMEOUT 1500 LABELS e2e SKIP_RETURN_CODE 77)
add_test(NAME console_bundle
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/console_bundle_test.py ${CMAKE_CURRENT_BINARY_DIR}/web)
set_tests_properties(console_bundle PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
add_test(NAME e2e_sqs
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sqs_test.py $<TARGET_FILE:causeway>
                 ${CMAKE_CURRENT_BINARY_DIR}/sqs)
set_tests_properties(e2e_sqs PROPERTIES TIMEOUT 900 LABELS e2e SKIP_RETURN_CODE 77)
add_test(NAME e2e_rule_watch
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/rule_watch_test.py $<TARGET_FILE:causeway>)
set_tests_properties(e2e_rule_watch PROPERTIES TIMEOUT 600 LABELS e2e)
add_test(NAME e2e_spec
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/spec_test.py $<TARGET_FILE:causeway>)
set_tests_properties(e2e_spec PROPERTIES TIMEOUT 600 LABELS e2e)
add_test(NAME e2e_transports
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/transports_test.py $<TARGET_FILE:causeway>)
set_tests_properties(e2e_transports PROPERTIES TIMEOUT 600 LABELS e2e)
add_test(NAME e2e_faults
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/faults_test.py $<TARGET_FILE:causeway>)
set_tests_properties(e2e_faults PROPERTIES TIMEOUT 600 LABELS e2e)
causeway_e2e_crash(page-cache --kills 20)
if(CAUSEWAY_FAULTS)
  causeway_e2e_crash(write-behind --kills 20)
  causeway_e2e_crash(no-sync --kills 1)
endif()
add_test(NAME direct_http COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/direct_http_test.py)
foreach(name alarms auth backup backup_faults bench_script canary client_history cluster cluster_faults commands device_cli http live membership moving outage queue_api queue_cli queue_examples recover registry resources rule_state rules sessions start tls_identity topics trace trace_steps volume watchdog)
  add_test(NAME e2e_${name}
           COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:causeway>)
  set_tests_properties(e2e_${name} PROPERTIES TIMEOUT 600 LABELS e2e)
endforeach()
add_test(NAME e2e_upgrade
         COMMAND ${DEBIAN_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/upgrade_test.py $<TARGET_FILE:causeway>
                 $<TARGET_FILE:causeway_next> --checker $<TARGET_FILE:history_check>)
set_tests_properties(e2e_upgrade PROPERTIES TIMEOUT 600 LABELS e2e)
# Needs root for network namespaces and mounts; says so and is skipped where it may not.
add_test(NAME e2e_nemesis
         COMMAND ${DEBIAN_PYTHON} ${PROJECT_SOURCE_DIR}/scripts/nemesis --program $<TARGET_FILE:causeway>
                 --checker $<TARGET_FILE:history_check> --duration 90 --seed 1)
set_tests_properties(e2e_nemesis PROPERTIES TIMEOUT 600 LABELS e2e SKIP_RETURN_CODE 77)
set_tests_properties(e2e_rules e2e_backup_faults e2e_upgrade PROPERTIES COST 400)
# On a new machine, Go first compiles its library.
set_tests_properties(e2e_queue_examples PROPERTIES TIMEOUT 900)
