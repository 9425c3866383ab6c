// The MQTT topics and payloads by which a client asks for a certificate: the hub's own, and those
// of AWS's provisioning by claim in JSON and CBOR (docs/devices/certificates.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "gateway/access/auth/enrolment_request.h"
#include "gateway/devices/dialect/spoken.h"

namespace causeway::dialect {

inline constexpr std::size_t kEnrolmentPayloadBytesMax = 16U << 10U;

// Whether a topic or a filter lies under the topics of enrolment for the product's clients.
[[nodiscard]] bool is_enrolment_topic(const auth::Product& product, std::string_view topic);

// What a publish to such a topic asks for. The caller adds the applicant and the host.
[[nodiscard]] tl::expected<auth::EnrolmentRequest, auth::EnrolmentRefusal> read_enrolment(
    const auth::EnrolmentRules& rules, std::string_view topic, std::string_view payload);

// The answer to a publish to `topic`, in the form of that topic.
[[nodiscard]] Spoken enrolment_answer(const auth::EnrolmentRules& rules, std::string_view topic,
                                      const auth::EnrolmentOutcome& outcome);

// Tells a device that this certificate has been due since `due_s`.
[[nodiscard]] Spoken renewal_notice(const auth::IssuedCertificate& certificate,
                                    std::uint64_t due_s);

}  // namespace causeway::dialect
