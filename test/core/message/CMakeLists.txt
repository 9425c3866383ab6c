causeway_test(core_message_topic_test SECONDS 10 SOURCES slots_test.cc topic_test.cc trie_test.cc DEPS core_message)
causeway_test(core_message_command_test SOURCES command_test.cc device_history_test.cc event_test.cc peer_test.cc spread_test.cc DEPS core_message)
causeway_fuzz(topic_filter SOURCE topic_fuzz.cc DEPS core_message)
