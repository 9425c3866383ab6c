causeway_library(rules_engine
  SOURCES value.cc wide_numbers.cc document.cc machine.cc operators.cc compile.cc
          functions.cc functions_message.cc functions_math.cc functions_type.cc
          functions_array.cc functions_bits.cc functions_codec.cc functions_compress.cc
          functions_date.cc functions_format.cc functions_map.cc functions_pattern.cc
          functions_text.cc functions_time.cc
          json_text.cc template.cc file_reader.cc action_reader.cc rule_reader.cc sink_reader.cc
          loops.cc other_dialect.cc rule_set.cc evaluator.cc check.cc run_tests.cc
          capture.cc explain.cc replay.cc failure_place.cc set_changes.cc witness.cc
  HEADERS capture.h check.h evaluation.h evaluator.h explain.h message_view.h replay.h rule_set.h
          run_tests.h failure_place.h set_changes.h witness.h
  DEPS core_base core_message rules_sql absl::function_ref
  PRIVATE_DEPS absl::flat_hash_map simdjson::simdjson PkgConfig::re2 OpenSSL::Crypto ZLIB::ZLIB)
