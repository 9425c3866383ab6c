add_executable(bench_mqtt_codec codec_bench.cc)
causeway_precompile(bench_mqtt_codec test)
target_include_directories(bench_mqtt_codec PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bench_mqtt_codec PRIVATE gateway_mqtt benchmark::benchmark)
