causeway_library(gateway_auth
  SOURCES acl.cc authenticate.cc certificate.cc crypto.cc device.cc device_key.cc explain.cc hmac_login.cc json_reader.cc json_reader.h
  jwks.cc jwt.cc naming.cc password.cc password_text.cc product.cc repeated_key.cc scram.cc strikes.cc topic_template.cc
  HEADERS acl.h admit.h authenticate.h callout.h certificate.h crypto.h device.h explain.h hmac_login.h jwks.h jwt.h password.h
          naming.h permission.h product.h registry.h repeated_key.h scram.h strikes.h topic_template.h
  DEPS core_base core_message core_shadow absl::any_invocable absl::btree
  PRIVATE_DEPS PkgConfig::argon2 PkgConfig::crypt absl::strings PkgConfig::json OpenSSL::Crypto)
