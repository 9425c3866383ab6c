add_test(NAME config_documented
         COMMAND ${PROJECT_SOURCE_DIR}/scripts/check_config_documented ${PROJECT_SOURCE_DIR})
add_test(NAME service_unit
         COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/service_unit_test.py ${PROJECT_SOURCE_DIR})

add_test(NAME rules_cli_test
         COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/rules_cli_test.py
                 $<TARGET_FILE:causeway> ${PROJECT_SOURCE_DIR})
causeway_test(causeway_root_test
  SOURCES api_url_test.cc auth_setup_test.cc config_paths_test.cc config_test.cc config_watch_test.cc data_folder_test.cc
          kept_files_test.cc missing_rights_test.cc program_log_test.cc rules_directory_test.cc
          upgrade_plan_test.cc ${PROJECT_SOURCE_DIR}/gateway/causeway/program.cc
  DEPS gateway_causeway state_rig OpenSSL::SSL)
