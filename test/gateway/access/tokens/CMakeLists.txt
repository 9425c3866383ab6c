causeway_test(gateway_tokens_test
  SOURCES permit_test.cc registration_test.cc token_test.cc
  DEPS gateway_tokens)
causeway_fuzz(api_access SOURCE access_fuzz.cc DEPS gateway_tokens gateway_audit gateway_http gateway_registry)
