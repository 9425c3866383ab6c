causeway_test(gateway_auth_test
  SOURCES device_test.cc enrolment_test.cc password_test.cc product_test.cc repeated_key_test.cc
  DEPS gateway_auth)
causeway_test(gateway_auth_schemes_test
  SOURCES acl_test.cc authenticate_test.cc hmac_login_test.cc jwt_test.cc scram_test.cc strikes_test.cc
  DEPS gateway_auth OpenSSL::Crypto)
causeway_fuzz(auth_device SOURCE device_fuzz.cc DEPS gateway_auth)
causeway_fuzz(auth_login SOURCE login_fuzz.cc DEPS gateway_auth)
