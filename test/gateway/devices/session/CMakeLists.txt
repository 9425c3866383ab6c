add_library(test_gateway_session_device STATIC device.cc events.cc)
set_target_properties(test_gateway_session_device PROPERTIES UNITY_BUILD ${CAUSEWAY_UNITY})
causeway_compile_as(test_gateway_session_device hot_test)
target_include_directories(test_gateway_session_device PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(test_gateway_session_device PUBLIC gateway_session)

causeway_test(gateway_session_test SECONDS 10
  SOURCES authenticate_test.cc byte_window_test.cc connect_test.cc deliver_test.cc end_test.cc permissions_test.cc publish_test.cc queues_test.cc runs_test.cc steps_test.cc subscribe_test.cc waiting_test.cc
  DEPS test_gateway_session_device)
causeway_test(gateway_session_property_test OPTIMIZED
  SOURCES property_test.cc DEPS test_gateway_session_device)
causeway_test(gateway_session_spec_test SOURCES spec_test.cc DEPS test_gateway_session_device)
causeway_fuzz(session_events SOURCE events_fuzz.cc DEPS test_gateway_session_device)
