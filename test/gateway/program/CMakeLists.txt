causeway_add_test(service_unit
  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/service_unit_test.py ${PROJECT_SOURCE_DIR})

causeway_add_test(rules_cli_test
  COMMAND ${TEST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/cli/rules/rules_cli_test.py $<TARGET_FILE:causeway> ${PROJECT_SOURCE_DIR})
causeway_test(causeway_root_test
  SOURCES cli/shared/api_url_test.cc serve/access/auth_setup_test.cc config/config_paths_test.cc config/config_test.cc serve/files/config_watch_test.cc serve/process/data_folder_test.cc
          serve/files/kept_files_test.cc serve/check/missing_rights_test.cc serve/process/program_log_test.cc config/rules_directory_test.cc
          config/known_keys_test.cc config/variables_test.cc serve/cluster/orchestration_test.cc serve/tls/list_fetcher_test.cc
          cli/shared/terminal_text_test.cc cli/cluster/upgrade_plan_test.cc cli/watch/status_report_test.cc
          cli/devices/login_estimate_test.cc
          ${PROJECT_SOURCE_DIR}/gateway/program/serve/process/program.cc
  DEPS gateway_program state_rig OpenSSL::SSL)
