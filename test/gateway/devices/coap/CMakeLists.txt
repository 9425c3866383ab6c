causeway_test(gateway_coap_test SOURCES message_test.cc translator_test.cc DEPS gateway_coap)
causeway_fuzz(coap_datagrams SOURCE datagrams_fuzz.cc DEPS gateway_coap core_io)

# The message layer once more, with its planted bug of core/base/seeded_bug.h.
set(coap ${PROJECT_SOURCE_DIR}/gateway/devices/coap)
causeway_test(gateway_coap_seeded_bug LONG simulation SOURCES seeded_bug.cc ${coap}/exchanges.cc ${coap}/message.cc
              DEPS core_base)
target_compile_definitions(gateway_coap_seeded_bug PRIVATE CAUSEWAY_SEEDED_BUGS=1)
