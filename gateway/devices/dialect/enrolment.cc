#include "gateway/devices/dialect/enrolment.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/message/topic.h"

namespace causeway::dialect {
namespace {

using auth::EnrolmentRefusal;
using auth::EnrolmentRequest;
using RequestKind = EnrolmentRequest::Kind;
using ReadRequest = tl::expected<EnrolmentRequest, EnrolmentRefusal>;

constexpr std::string_view kOwnTopics = "$certificate/";
constexpr std::string_view kOwnRequest = "$certificate/request";
constexpr std::string_view kAwsCertificates = "$aws/certificates/";
constexpr std::string_view kAwsTemplates = "$aws/provisioning-templates/";

tl::unexpected<EnrolmentRefusal> refuse_enrolment(int status, std::string_view code,
                                                  std::string text) {
    return tl::unexpected(EnrolmentRefusal{status, code, std::move(text)});
}

std::optional<RequestKind> kind_of_aws_topic(std::string_view topic) {
    if (!topic.ends_with("/json") && !topic.ends_with("/cbor")) {
        return std::nullopt;
    }
    topic = topic.substr(0, topic.rfind('/'));
    if (topic == "$aws/certificates/create") {
        return RequestKind::kMakeUnbound;
    }
    if (topic == "$aws/certificates/create-from-csr") {
        return RequestKind::kSignUnbound;
    }
    const bool provisions = topic.starts_with(kAwsTemplates) && topic_level_count(topic) == 4 &&
                            topic.ends_with("/provision");
    return provisions ? std::optional(RequestKind::kBind) : std::nullopt;
}

// The reader of CBOR recurses, once at most for each byte that can open a container or a string of
// unknown length. PEM has none of those.
nlohmann::json read_aws_payload(std::string_view topic, std::string_view payload) {
    constexpr std::ptrdiff_t kOpeningBytesMax = 512;
    const auto can_open = [](unsigned char byte) { return byte == 0x5F || byte >= 0x7F; };
    if (topic.ends_with("/json")) {
        return nlohmann::json::parse(payload, nullptr, false);
    }
    try {
        return std::ranges::count_if(payload, can_open) > kOpeningBytesMax
                   ? nlohmann::json()
                   : nlohmann::json::from_cbor(payload);
    } catch (const nlohmann::json::exception&) {
        return {};
    }
}

std::string member_text(const nlohmann::json& object, const std::string& key) {
    const auto found = object.find(key);
    return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

ReadRequest read_provisioning(const auth::EnrolmentRules& rules, std::string_view topic,
                              const nlohmann::json& body) {
    if (!rules.template_name.empty() && topic_level(topic, 3) != rules.template_name) {
        return refuse_enrolment(404, "unknown_template",
                                "the template is not enrolment.template of the product");
    }
    EnrolmentRequest request{RequestKind::kBind, {}, {}};
    request.ownership_token = member_text(body, "certificateOwnershipToken");
    const auto parameters = body.find("parameters");
    const std::string name =
        parameters == body.end() ? "" : member_text(*parameters, rules.name_parameter);
    request.name = name.empty() ? "" : rules.name_prefix + name;
    return request;
}

const char* aws_error_code(int status) {
    switch (status) {
        case 401:
        case 403:
            return "AccessDenied";
        case 404:
            return "ResourceNotFound";
        case 409:
            return "ResourceRegistrationFailure";
        case 429:
            return "Throttled";
        default:
            return status >= 500 ? "ServiceUnavailable" : "InvalidPayload";
    }
}

nlohmann::json aws_answer(const auth::EnrolmentRules& rules,
                          const auth::EnrolmentOutcome& outcome) {
    if (!outcome) {
        const int status = outcome.error().status;
        return {{"statusCode", status},
                {"errorCode", aws_error_code(status)},
                {"errorMessage", outcome.error().text}};
    }
    if (const auto key = auth::parse_device_key(outcome->device_key)) {
        nlohmann::json configuration = nlohmann::json::object();
        for (const auto& [name, value] : rules.device_configuration) {
            configuration[name] = value;
        }
        return {{"thingName", key->name}, {"deviceConfiguration", configuration}};
    }
    nlohmann::json answer{{"certificateId", outcome->certificate.fingerprint},
                          {"certificatePem", outcome->certificate_pem},
                          {"certificateOwnershipToken", outcome->ownership_token}};
    if (!outcome->private_key_pem.empty()) {
        answer["privateKey"] = outcome->private_key_pem;
    }
    return answer;
}

nlohmann::json dates_of(const auth::IssuedCertificate& certificate, std::uint64_t due_s) {
    return {{"serial", certificate.serial}, {"ends_at", certificate.ends_s}, {"renew_at", due_s}};
}

nlohmann::json own_answer(const auth::EnrolmentOutcome& outcome) {
    if (outcome) {
        nlohmann::json answer = dates_of(outcome->certificate, outcome->renewal_due_s);
        answer["device"] = outcome->device_key;
        answer["certificate"] = outcome->certificate_pem + outcome->chain_pem;
        return answer;
    }
    const EnrolmentRefusal& refusal = outcome.error();
    nlohmann::json answer{
        {"status", refusal.status}, {"code", refusal.code}, {"error", refusal.text}};
    if (refusal.is_temporary()) {
        answer["retry_after_s"] = 1;
    }
    return answer;
}

std::string json_text(const nlohmann::json& json) {
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

bool is_enrolment_topic(const auth::Product& product, std::string_view topic) {
    return product.enrolment.enabled &&
           (topic.starts_with(kOwnTopics) ||
            (product.features.dialect == shadow::Dialect::kAws &&
             (topic.starts_with(kAwsCertificates) || topic.starts_with(kAwsTemplates))));
}

ReadRequest read_enrolment(const auth::EnrolmentRules& rules, std::string_view topic,
                           std::string_view payload) {
    const auto kind = topic == kOwnRequest ? RequestKind::kSign : kind_of_aws_topic(topic);
    if (!kind) {
        return refuse_enrolment(404, "unknown_topic",
                                concat("no request has this topic; the hub's is ", kOwnRequest));
    }
    if (payload.size() > kEnrolmentPayloadBytesMax) {
        return refuse_enrolment(413, "too_large", "a request has at most 16 KiB");
    }
    if (kind == RequestKind::kSign || kind == RequestKind::kMakeUnbound) {
        return EnrolmentRequest{*kind, {}, {}, std::string(payload)};
    }
    const nlohmann::json body = read_aws_payload(topic, payload);
    if (!body.is_object()) {
        return refuse_enrolment(400, "malformed",
                                "the payload is no object in the format that the topic names");
    }
    if (kind == RequestKind::kBind) {
        return read_provisioning(rules, topic, body);
    }
    return EnrolmentRequest{*kind, {}, {}, member_text(body, "certificateSigningRequest")};
}

Spoken enrolment_answer(const auth::EnrolmentRules& rules, std::string_view topic,
                        const auth::EnrolmentOutcome& outcome) {
    const std::string_view last_level = outcome ? "accepted" : "rejected";
    if (!kind_of_aws_topic(topic)) {
        return {concat(kOwnTopics, last_level), json_text(own_answer(outcome))};
    }
    const nlohmann::json answer = aws_answer(rules, outcome);
    std::string payload;
    if (topic.ends_with("/cbor")) {
        nlohmann::json::to_cbor(answer, payload);
    } else {
        payload = json_text(answer);
    }
    return {concat(topic, "/", last_level), std::move(payload)};
}

Spoken renewal_notice(const auth::IssuedCertificate& certificate, std::uint64_t due_s) {
    return {concat(kOwnTopics, "due"), json_text(dates_of(certificate, due_s))};
}

}  // namespace causeway::dialect
