#include "gateway/devices/dialect/sub_devices.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/message/usage.h"
#include "gateway/access/auth/hmac_login.h"
#include "gateway/devices/dialect/bounded_json.h"

namespace causeway::dialect {
namespace {

using SubDeviceJson = nlohmann::ordered_json;
using SubDeviceVerb = SubDeviceRequest::Kind;

constexpr std::string_view kOwnFront = "$sub-devices/";
constexpr std::string_view kTencentRequestFront = "$gateway/operation/";
constexpr std::string_view kTencentAnswerFront = "$gateway/operation/result/";
constexpr std::size_t kSubDeviceTokenBytesMax = 64;
constexpr std::uint64_t kBindProofAgeMaxS = 600;
constexpr int kTencentBadRequest = 801;

struct ResultWords {
    std::string_view name;
    int tencent_code = 0;
    std::string_view message;
};
constexpr std::array<ResultWords, 11> kResultWords = {{
    {"ok", 0, ""},
    {"not_bound", -1, "no such device is bound to this gateway: use `causeway device bind`"},
    {"disabled", 808, "the device or its product is disabled or banned"},
    {"no_permissions", 810,
     "the device's permissions need a value that a sub-device lacks, such as ${username}"},
    {"filtering_gateway", 808, "the gateway's product has filter_deliveries: turn that off"},
    {"too_many", 808, "the connection has as many sub-devices as it may: take some offline"},
    {"unavailable", -2, "a set does not answer: try again"},
    {"bad_signature", 803, ""},
    {"unknown_method", 804, ""},
    {"expired_signature", 805, ""},
    {"bound_to_other", 806, ""},
}};

const ResultWords& words_of(SubDeviceResult result) {
    return kResultWords.at(static_cast<std::size_t>(result));
}

std::string dumped(const SubDeviceJson& json) {
    return json.dump(-1, ' ', false, SubDeviceJson::error_handler_t::replace);
}

// Each of the next three functions throws nlohmann's exceptions for a value of another type.
SubDeviceRequest::Device read_tencent_device(const SubDeviceJson& json, SubDeviceVerb kind) {
    const auto product = json.at("product_id").get<std::string>();
    const auto name = json.at("device_name").get<std::string>();
    SubDeviceRequest::Device device{concat(product, "/", name)};
    // A proof by certificate is signed with the certificate's digest, which is no secret.
    if (kind == SubDeviceVerb::kBind && json.value("authtype", "psk") == "psk") {
        json.at("signature").get_to(device.signature);
        json.at("timestamp").get_to(device.signed_at_s);
        device.signed_text =
            concat(product, name, ";", std::to_string(json.at("random").get<std::int64_t>()), ";",
                   device.signed_at_s);
    }
    return device;
}

void read_tencent_request(const SubDeviceJson& json, SubDeviceRequest& request) {
    const std::string& type = request.token = json.value("type", "");
    request.kind = type == "online"                 ? SubDeviceVerb::kOnline
                   : type == "offline"              ? SubDeviceVerb::kOffline
                   : type == "bind"                 ? SubDeviceVerb::kBind
                   : type == "unbind"               ? SubDeviceVerb::kUnbind
                   : type == "describe_sub_devices" ? SubDeviceVerb::kList
                   : type == "change" ? SubDeviceVerb::kWatch  // The gateway confirms a notice.
                                      : SubDeviceVerb::kMalformed;
    if (request.kind != SubDeviceVerb::kWatch && request.kind != SubDeviceVerb::kList) {
        for (const SubDeviceJson& one : json.at("payload").at("devices")) {
            request.devices.push_back(read_tencent_device(one, request.kind));
        }
    }
}

void read_own_request(const SubDeviceJson& json, std::string_view verb, SubDeviceRequest& request) {
    request.token = json.value("token", "");
    if (verb == "online" || verb == "offline") {
        for (std::string& key : json.at("devices").get<std::vector<std::string>>()) {
            request.devices.push_back({std::move(key)});
        }
        request.kind = verb == "online" ? SubDeviceVerb::kOnline : SubDeviceVerb::kOffline;
    } else if (verb == "list") {
        request.after = json.value("after", "");
        request.kind = SubDeviceVerb::kList;
    } else if (verb == "watch") {
        request.kind = SubDeviceVerb::kWatch;
    } else {
        request.fault = "publish to $sub-devices/online, offline or list";
    }
}

SubDeviceJson tencent_device(std::string_view key) {
    return {{"product_id", owner_in(key)}, {"device_name", member_in(key)}};
}

SubDeviceJson tencent_answer(const SubDeviceRequest& request) {
    SubDeviceJson devices = SubDeviceJson::array();
    for (const SubDeviceRequest::Device& one : request.devices) {
        devices.push_back(tencent_device(one.key));
        if (request.kind != SubDeviceVerb::kList) {
            devices.back()["result"] = words_of(one.result).tencent_code;
        }
    }
    // An empty list would say that nothing is bound.
    if (!request.fault.empty()) {
        const int code = request.kind == SubDeviceVerb::kMalformed
                             ? kTencentBadRequest
                             : words_of(SubDeviceResult::kUnavailable).tencent_code;
        return {{"type", request.token}, {"result", code}, {"message", request.fault}};
    }
    return {{"type", request.token}, {"payload", {{"devices", std::move(devices)}}}};
}

SubDeviceJson own_answer(const SubDeviceRequest& request) {
    SubDeviceJson answer = SubDeviceJson::object();
    if (!request.token.empty()) {
        answer["token"] = request.token;
    }
    SubDeviceJson listed = SubDeviceJson::array();
    if (!request.fault.empty()) {
        answer["error"] = request.fault;
    } else if (request.kind == SubDeviceVerb::kList) {
        for (const SubDeviceRequest::Device& one : request.devices) {
            if (listed.size() == kSubDevicesInMessageMax) {
                answer["next"] = listed.back();
                break;
            }
            listed.push_back(one.key);
        }
        answer["devices"] = std::move(listed);
    } else {
        for (const SubDeviceRequest::Device& one : request.devices) {
            if (one.result != SubDeviceResult::kOk) {
                listed.push_back({{"device", one.key},
                                  {"reason", name(one.result)},
                                  {"message", words_of(one.result).message}});
            }
        }
        answer["accepted"] = request.devices.size() - listed.size();
        answer["refused"] = std::move(listed);
    }
    return answer;
}

}  // namespace

std::string_view name(SubDeviceResult result) { return words_of(result).name; }

bool is_sub_device_topic(std::string_view gateway, shadow::Dialect dialect,
                         std::string_view topic) {
    const auto is_under = [&](std::string_view front) {
        return topic.starts_with(front) && topic.substr(front.size()) == gateway;
    };
    return topic.starts_with(kOwnFront) ||
           (dialect == shadow::Dialect::kTencent &&
            (is_under(kTencentRequestFront) || is_under(kTencentAnswerFront)));
}

bool is_filter_of_sub_device_notices(std::string_view filter) {
    return filter.starts_with(kOwnFront) || filter.starts_with(kTencentAnswerFront);
}

SubDeviceRequest read_sub_device_request(std::string_view gateway, std::string_view topic,
                                         std::string_view payload) {
    SubDeviceRequest request;
    request.is_tencents = !topic.starts_with(kOwnFront);
    request.answer_topic =
        request.is_tencents ? concat(kTencentAnswerFront, gateway) : concat(topic, "/result");
    try {
        // Parsing a whole packet of tiny values would hold up the loop's other clients.
        constexpr std::ptrdiff_t kCommasMax = 16'000;
        const bool is_small = std::ranges::count(payload, ',') <= kCommasMax;
        const SubDeviceJson json = is_small ? parse_bounded_json(payload) : SubDeviceJson();
        request.is_tencents ? read_tencent_request(json, request)
                            : read_own_request(json, topic.substr(kOwnFront.size()), request);
    } catch (const SubDeviceJson::exception&) {
        request.kind = SubDeviceVerb::kMalformed;
    }
    const auto is_too_long = [](const SubDeviceRequest::Device& one) {
        return one.key.size() > kRecordKeyBytesMax;
    };
    if (request.devices.size() > kSubDevicesInMessageMax ||
        request.token.size() > kSubDeviceTokenBytesMax ||
        std::ranges::any_of(request.devices, is_too_long)) {
        request.fault = "a request has up to 1,000 devices of 256 bytes, and a token of 64 bytes";
        request.token.resize(std::min(request.token.size(), kSubDeviceTokenBytesMax));
    } else if (request.kind == SubDeviceVerb::kMalformed && request.fault.empty()) {
        request.fault = request.is_tencents
                            ? "the type is unknown, or a device lacks a key of its type"
                            : R"(the payload must be JSON such as {"devices":["PRODUCT/DEVICE"]})";
    }
    if (!request.fault.empty()) {
        request.kind = SubDeviceVerb::kMalformed;
        request.devices.clear();
    }
    return request;
}

// The size of a signature tells its digest, since some of Tencent's SDKs name another than they
// use. Some sign with the secret's text, and some with the bytes that it spells in base64.
SubDeviceResult check_bind_proof(const SubDeviceRequest::Device& asked, const auth::Device* record,
                                 std::uint64_t now_s) {
    constexpr std::size_t kSha1Bytes = 20;
    if (asked.signed_text.empty()) {
        return SubDeviceResult::kUnknownMethod;
    }
    auth::HmacLogin proof;
    proof.message = asked.signed_text;
    proof.signature = from_base64(asked.signature).value_or("");
    proof.digest =
        proof.signature.size() == kSha1Bytes ? crypto::Digest::kSha1 : crypto::Digest::kSha256;
    const auto has_signed = [&](const auth::Credential& secret) {
        return secret.live(now_s) &&
               std::ranges::any_of(std::array{false, true}, [&](bool decodes) {
                   proof.base64_secret = decodes;
                   return auth::verify_hmac_login(proof, secret.value);
               });
    };
    if (record == nullptr || !std::ranges::any_of(record->secrets, has_signed)) {
        return SubDeviceResult::kBadSignature;
    }
    const std::uint64_t off_s =
        std::max(now_s, asked.signed_at_s) - std::min(now_s, asked.signed_at_s);
    return off_s <= kBindProofAgeMaxS ? SubDeviceResult::kOk : SubDeviceResult::kExpiredSignature;
}

Spoken sub_device_answer(const SubDeviceRequest& request) {
    if (request.kind == SubDeviceVerb::kWatch) {
        return {};
    }
    return {request.answer_topic,
            dumped(request.is_tencents ? tencent_answer(request) : own_answer(request))};
}

Spoken sub_device_notice(std::string_view gateway, shadow::Dialect dialect, SubDeviceChange change,
                         std::span<const std::string> keys) {
    const bool is_tencents = dialect == shadow::Dialect::kTencent;
    if (is_tencents && change == SubDeviceChange::kOffline) {
        return {};
    }
    SubDeviceJson devices = SubDeviceJson::array();
    for (const std::string& key : keys) {
        devices.push_back(is_tencents ? tencent_device(key) : SubDeviceJson(key));
        if (is_tencents) {
            devices.back()["result"] = 0;  // Tencent's Python SDK fails on a device without it.
        }
    }
    if (is_tencents) {
        const int status = change == SubDeviceChange::kBound ? 1 : 0;
        return {
            concat(kTencentAnswerFront, gateway),
            dumped({{"type", "change"}, {"payload", {{"status", status}, {"devices", devices}}}})};
    }
    constexpr std::array<const char*, 3> kChanges = {"unbound", "bound", "offline"};
    return {
        concat(kOwnFront, "changed"),
        dumped({{"change", kChanges.at(static_cast<std::size_t>(change))}, {"devices", devices}})};
}

}  // namespace causeway::dialect
