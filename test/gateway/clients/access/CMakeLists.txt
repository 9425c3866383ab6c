causeway_test(gateway_access_test
  SOURCES permit_test.cc registration_test.cc token_test.cc
  DEPS gateway_access)
causeway_fuzz(api_access SOURCE access_fuzz.cc DEPS gateway_access gateway_audit gateway_http gateway_registry)
