#include "gateway/devices/dialect/tencent.h"

#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/message/topic.h"

namespace causeway::dialect::tencent {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kOtherVersion = 5005;  // Tencent's result

// What follows "FRONT/PRODUCT/NAME" in a topic of Tencent: nothing, or a slash and more.
struct Parted {
    std::string_view device;
    std::string_view rest;
};
std::optional<Parted> behind(std::string_view front, const Speaker& speaker,
                             std::string_view topic) {
    if (!topic.starts_with(front)) {
        return std::nullopt;
    }
    topic.remove_prefix(front.size());
    const std::string_view device = device_key(topic);
    return topic_level_count(device) == 2 && topic_level(device, 1) == speaker.product
               ? std::optional(Parted{device, topic.substr(device.size())})
               : std::nullopt;
}

// Its SDK takes 2 KiB a message, and reads no metadata. Every shadow exists there, if only empty.
Json tencent_result(std::string_view rest, const Json& own) {
    const int code = own.value("code", 0);
    const bool is_empty = code == 404 && rest == "get/rejected";
    const std::uint64_t time_ms = own.value("timestamp", std::uint64_t{0}) * 1000;
    Json result{{"type", rest == "update/delta" ? "delta" : rest.substr(0, rest.find('/'))}};
    if (rest != "update/delta") {
        result["result"] = is_empty ? 0 : code == 409 ? kOtherVersion : code;
        result["clientToken"] = own.value("clientToken", "");
    }
    result["timestamp"] = time_ms;
    if (own.contains("state")) {
        result["payload"] = {{"state", own.at("state")},
                             {"version", own.value("version", std::uint64_t{0})},
                             {"timestamp", time_ms}};
    } else {
        result["message"] = own.value("message", "");
    }
    return result;
}

}  // namespace

std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic) {
    if (const auto at = behind("$shadow/operation/", speaker, topic);
        at && at->rest.empty() && speaker.features.shadows) {
        return concat(at->device, "/$shadow/operation");
    }
    if (const auto at = behind("$rrpc/txd/", speaker, topic);
        at && topic_level_count(at->rest) == 2 && speaker.features.commands) {
        return concat(at->device, "/$commands", at->rest, "/succeeded");
    }
    return std::nullopt;
}

std::optional<std::string> own_filter(const Speaker& speaker, std::string_view filter) {
    if (const auto at = behind("$shadow/operation/result/", speaker, filter);
        at && at->rest.empty() && speaker.features.shadows) {
        return concat(at->device, "/$shadow/+/+");
    }
    if (const auto at = behind("$rrpc/rxd/", speaker, filter);
        at && topic_level_count(at->rest) == 2 && speaker.features.commands) {
        return concat(at->device, "/$commands", at->rest == "/#" ? "/+" : at->rest, "/request");
    }
    return std::nullopt;
}

std::optional<Spoken> spoken(const shadow::Address& address, std::string_view payload) {
    const std::string_view rest = address.rest;
    const bool of_shadow = address.area == shadow::Area::kShadow;
    if (topic_level_count(rest) != 2 || (!of_shadow && !rest.ends_with("/request"))) {
        return std::nullopt;
    }
    // An earlier publisher may have left anything there.
    constexpr int kLevelsMax = 40;
    const auto is_shallow = [](int level, Json::parse_event_t, Json&) {
        return level < kLevelsMax;
    };
    const Json own = Json::parse(payload, is_shallow, false);
    try {
        if (!of_shadow) {
            const Json& said = own.contains("payload") ? own.at("payload") : own.at("name");
            return Spoken{concat("$rrpc/rxd/", address.device, "/", rest.substr(0, rest.find('/'))),
                          said.is_string() ? said.get<std::string>() : said.dump()};
        }
        if (rest == "update/documents" || rest.starts_with("delete/") ||
            (rest == "update/accepted" && !own.contains("clientToken"))) {
            return Spoken{};
        }
        return Spoken{concat("$shadow/operation/result/", address.device),
                      tencent_result(rest, own).dump()};
    } catch (const Json::exception&) {
        return Spoken{};
    }
}

}  // namespace causeway::dialect::tencent
