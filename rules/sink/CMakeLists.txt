causeway_library(rules_sink
  SOURCES batcher.cc console_sink.cc file_sink.cc http_body.cc http_request.cc
          http_response.cc http_secrets.cc http_sink.cc http_target.cc real_path.cc secret.cc
  HEADERS batcher.h console_sink.h delivery_ids.h file_sink.h http_body.h http_request.h
          http_response.h http_secrets.h http_sink.h http_target.h real_path.h secret.h sink.h
  DEPS core_base core_curl core_message core_io absl::any_invocable absl::btree
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::uv Threads::Threads ZLIB::ZLIB)
