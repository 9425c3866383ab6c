causeway_library(rules_engine
  SOURCES value.cc decimals.cc wide_numbers.cc nearly_json.cc document.cc machine.cc machine_fields.cc operators.cc
          functions.cc functions_message.cc functions_math.cc functions_type.cc
          functions_array.cc functions_bits.cc functions_codec.cc functions_compress.cc
          functions_date.cc functions_format.cc functions_map.cc functions_pattern.cc
          functions_print.cc functions_text.cc functions_time.cc date_mistakes.cc date_pattern.cc date_text.cc
          evaluator.cc original.cc parker.cc outputs.cc output_budget.cc bridges.cc shadow_update.cc template.cc witness.cc
          compile.cc compile_names.cc signatures.cc suspicions.cc constants.cc definitions.cc
          json_text.cc file_reader.cc action_reader.cc rule_reader.cc sink_reader.cc destination_reader.cc stream_settings.cc
          diagnostic_text.cc loops.cc other_dialect.cc rule_set.cc check.cc run_tests.cc sink_fields.cc
          capture.cc explain.cc replay.cc failure_place.cc fingerprint.cc set_changes.cc
          memory/compile_memory.cc memory/durations.cc memory/kept_message.cc memory/kept_value.cc
          memory/machine_memory.cc memory/observer.cc memory/rehearsal.cc memory/state_text.cc
          memory/zoned_window.cc
          codecs/codec.cc codecs/avro.cc codecs/births.cc codecs/cbor.cc codecs/csv.cc codecs/msgpack.cc
          codecs/protobuf.cc codecs/sparkplug.cc codecs/struct.cc
          validation/exact.cc validation/json_schema.cc validation/schema_reader.cc
  HEADERS capture.h check.h evaluation.h evaluator.h original.h limits.h recent_failures.h explain.h message_view.h replay.h rule_set.h
          run_tests.h sink_fields.h stream_settings.h failure_place.h fingerprint.h set_changes.h witness.h signatures.h other_dialect.h codecs/births.h
          memory/durations.h memory/kept_message.h memory/rehearsal.h memory/state_text.h
  DEPS core_base core_crypto core_trace core_queue core_keyed core_shadow core_message core_streaming rules_sql rules_zones rules_kinds absl::function_ref
  PRIVATE_DEPS absl::flat_hash_map absl::strings simdjson::simdjson PkgConfig::re2 OpenSSL::Crypto ZLIB::ZLIB
               PkgConfig::cbor PkgConfig::json protobuf::libprotobuf)
# The libraries behind the codecs and the validation take long to compile, so each has a batch of its own.
# functions_date.cc and functions_time.cc have names in common, and must not meet in one.
get_target_property(sources rules_engine SOURCES)
foreach(source ${sources})
  if(source MATCHES "^codecs/")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP codecs)
  elseif(source MATCHES "^validation/")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP validation)
  elseif(source MATCHES "^(functions|memory/.*cc$|machine|operators|value|wide|decimals|document|evaluator|output|original|parker)" AND NOT source MATCHES date)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP evaluating)
  elseif(source MATCHES "cc$")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP reading)
  endif()
endforeach()
set_target_properties(rules_engine PROPERTIES UNITY_BUILD_MODE GROUP)
