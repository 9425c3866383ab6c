#include "gateway/devices/dialect/tencent.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "core/base/concat.h"
#include "core/message/topic.h"
#include "core/shadow/firmware.h"
#include "gateway/devices/dialect/tencent_json.h"
#include "gateway/devices/dialect/tencent_ota.h"

namespace causeway::dialect::tencent {
namespace {

// Tencent's results.
constexpr int kOtherVersion = 5005;
constexpr int kNoConfiguration = 1002;

constexpr std::string_view kConfigShadow = "name/config/";
constexpr std::string_view kTimeRequest = "$sys/operation/";
constexpr std::string_view kTimeResult = "$sys/operation/result/";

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

std::optional<Spoken> spoken_shadow(const shadow::Address& address, const Json& own) {
    const std::string_view rest = address.rest;
    if (rest == "update/documents" || rest.starts_with("delete/") ||
        (rest == "update/accepted" && !own.contains("clientToken"))) {
        return Spoken{};
    }
    return Spoken{concat("$shadow/operation/result/", address.device),
                  tencent_result(rest, own).dump()};
}

// The remote configuration is the desired state of a named shadow.
std::optional<Spoken> spoken_configuration(const shadow::Address& address, const Json& own) {
    const auto desired_in = [](const Json& shadow) -> const Json& {
        return member(member(shadow, "state"), "desired");
    };
    const std::string_view rest = address.rest.substr(kConfigShadow.size());
    const Json& current = desired_in(member(own, "current"));
    Json said;
    if (rest == "get/accepted" && !desired_in(own).is_null()) {
        said = {{"type", "reply"}, {"result", 0}, {"payload", desired_in(own)}};
    } else if (rest.starts_with("get/")) {
        const int code = own.value("code", 404);
        said = {{"type", "reply"}, {"result", code == 404 ? kNoConfiguration : code}};
    } else if (!current.is_null() && current != desired_in(member(own, "previous"))) {
        said = {{"type", "push"}, {"payload", current}};
    } else {
        return Spoken{};
    }
    return Spoken{concat("$config/operation/result/", address.device), said.dump()};
}

std::optional<Spoken> spoken_command(const shadow::Address& address, std::string_view payload) {
    const std::string_view id = id_of_request(address);
    const std::string ota = concat("$ota/update/", address.device);
    if (id.empty()) {
        return address.rest.starts_with(concat(shadow::kFirmware, "/request/"))
                   ? std::optional(Spoken{ota, report_version_response(payload)})
                   : std::nullopt;
    }
    if (auto update = update_firmware(payload)) {
        return Spoken{ota, std::move(*update)};
    }
    const Json own = parse(payload);
    const Json& said = own.contains("payload") ? own.at("payload") : own.at("name");
    return Spoken{concat("$rrpc/rxd/", address.device, "/", id),
                  said.is_string() ? said.get<std::string>() : said.dump()};
}

// A topic or filter of Tencent that ends with a device's key, and what follows that key in its own.
struct Renaming {
    std::string_view front;
    std::string_view own;
    bool is_on = false;
};

std::optional<std::string> renamed(std::initializer_list<Renaming> all, const Speaker& speaker,
                                   std::string_view topic) {
    for (const Renaming& one : all) {
        if (const auto at = behind(one.front, speaker, topic);
            at && at->rest.empty() && one.is_on) {
            return concat(at->device, one.own);
        }
    }
    return std::nullopt;
}

// The device's key that follows `front` and ends the topic; empty if the topic has another form.
std::string_view device_behind(std::string_view front, std::string_view topic) {
    const std::string_view device = topic.substr(std::min(front.size(), topic.size()));
    return topic.starts_with(front) && shadow::is_addressable(device) ? device : std::string_view();
}

}  // namespace

std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic) {
    const shadow::Features& has = speaker.features;
    if (const auto at = behind("$rrpc/txd/", speaker, topic);
        at && topic_level_count(at->rest) == 2 && has.commands) {
        return concat(at->device, "/$commands", at->rest, "/succeeded");
    }
    return renamed({{"$shadow/operation/", "/$shadow/operation", has.shadows},
                    {"$ota/report/", "/$commands/firmware", has.commands},
                    {"$config/operation/", "/$shadow/name/config/get", has.shadows},
                    // The Java SDK asks here.
                    {"$config/report/", "/$shadow/name/config/get", has.shadows}},
                   speaker, topic);
}

std::optional<std::string> own_filter(const Speaker& speaker, std::string_view filter) {
    const shadow::Features& has = speaker.features;
    if (const auto at = behind("$rrpc/rxd/", speaker, filter);
        at && topic_level_count(at->rest) == 2 && has.commands) {
        return concat(at->device, "/$commands", at->rest == "/#" ? "/+" : at->rest, "/request");
    }
    if (const auto at = behind("$broadcast/rxd/", speaker, filter); at && at->rest.empty()) {
        return concat(speaker.product, kBroadcastEnd);
    }
    return renamed({{"$shadow/operation/result/", "/$shadow/+/+", has.shadows},
                    {"$ota/update/", "/$commands/+/request/#", has.commands},
                    {"$config/operation/result/", "/$shadow/name/config/+/+", has.shadows}},
                   speaker, filter);
}

std::optional<Spoken> spoken(const shadow::Address& address, std::string_view payload) {
    try {  // An earlier publisher may have left anything there.
        if (address.area == shadow::Area::kCommands) {
            return spoken_command(address, payload);
        }
        if (address.rest.starts_with(kConfigShadow)) {
            return spoken_configuration(address, parse(payload));
        }
        return topic_level_count(address.rest) == 2 ? spoken_shadow(address, parse(payload))
                                                    : std::nullopt;
    } catch (const Json::exception&) {
        return Spoken{};
    }
}

std::optional<Spoken> broadcast(std::string_view device, std::string_view topic,
                                std::string_view payload) {
    return topic == concat(device.substr(0, device.find('/')), kBroadcastEnd)
               ? std::optional(Spoken{concat("$broadcast/rxd/", device), std::string(payload)})
               : std::nullopt;
}

bool is_time_topic(std::string_view topic) {
    return !device_behind(kTimeRequest, topic).empty() ||
           !device_behind(kTimeResult, topic).empty();
}

std::optional<Spoken> time_answer(std::string_view topic, std::uint64_t now_ms) {
    const std::string_view device = device_behind(kTimeRequest, topic);
    if (device.empty()) {
        return std::nullopt;
    }
    return Spoken{concat(kTimeResult, device),
                  concat(R"({"type":"get","time":)", now_ms / 1000, R"(,"ntptime1":)", now_ms,
                         R"(,"ntptime2":)", now_ms, "}")};
}

}  // namespace causeway::dialect::tencent
