// A topic, a line feed and a payload: a request for a certificate is read or refused, and a refusal
// is short and goes to a topic of refusals.
#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/base/check.h"
#include "gateway/devices/dialect/enrolment.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer asks for this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    const std::string_view topic = bytes.substr(0, bytes.find('\n'));
    const std::string_view payload = bytes.substr(std::min(topic.size() + 1, size));
    const causeway::auth::EnrolmentRules rules;
    const auto request = causeway::dialect::read_enrolment(rules, topic, payload);
    if (request) {
        CW_CHECK(request->signing_request.size() + request->name.size() <= payload.size());
        return 0;
    }
    const auto answer =
        causeway::dialect::enrolment_answer(rules, topic, tl::unexpected(request.error()));
    CW_CHECK(answer.topic.ends_with("/rejected") && answer.payload.size() < 512);
    return 0;
}
