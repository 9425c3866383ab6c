#include "gateway/access/tokens/permit.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/message/topic.h"

namespace causeway::access {
namespace {

// Whether the token's areas leave room for it. Reading is in no area.
bool in_areas(const Principal& who, const RequestNeed& need) {
    return who.areas.empty() || (need.area && std::find(who.areas.begin(), who.areas.end(),
                                                        *need.area) != who.areas.end());
}

bool operates_streams(const Principal& who) {
    return who.role >= Role::kOperator && in_areas(who, {Need::kOperate, {}, Area::kStreams});
}

bool operates_devices(const Principal& who) {
    return who.role >= Role::kOperator && in_areas(who, {Need::kOperate, {}, Area::kDevices});
}

}  // namespace

Principal principal_of(const Token& token) {
    Principal who{token.user.empty() ? "token:" + token.id : "oidc:" + token.user, token.role, token.queues, token.topics,
                  token.areas, token.subscribe, token.streams, token.devices, token.id};
    if (!token.scope.empty()) {
        who.scope = token.scope;
        who.role_in_scope = std::exchange(who.role, Role::kApp);
    }
    return who;
}

Token token_like(const Principal& who) {
    Token token;
    token.role = who.own_role();
    token.queues = who.queues;
    token.topics = who.topics;
    token.areas = who.areas;
    token.subscribe = who.subscribe;
    token.streams = who.streams;
    token.devices = who.devices;
    token.scope = who.scope;
    return token;
}

std::string_view name(Need need) {
    constexpr std::array<std::string_view, 9> kNames = {
        "none", "known", "queue", "stream", "publish", "device", "read", "operate", "admin"};
    return kNames.at(static_cast<std::size_t>(need));
}

bool names(const std::vector<std::string>& patterns, std::string_view name) {
    return std::any_of(patterns.begin(), patterns.end(), [name](std::string_view pattern) {
        return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1))
                                      : pattern == name;
    });
}

bool may(const Principal& who, const RequestNeed& need) {
    switch (need.need) {
        case Need::kNothing:
        case Need::kKnown:
            return true;
        case Need::kRead:
            return who.role != Role::kApp;
        case Need::kQueue:
            return who.role == Role::kApp ? names(who.queues, need.queue)
                                          : who.role >= Role::kOperator && in_areas(who, need);
        case Need::kStream:
            return !who.streams.empty() || operates_streams(who);
        case Need::kDevice:
            return !who.devices.empty() || operates_devices(who);
        case Need::kPublish:
            return who.role == Role::kApp ? !who.topics.empty()
                                          : who.role >= Role::kOperator && in_areas(who, need);
        case Need::kOperate:
            return who.role >= Role::kOperator && in_areas(who, need);
        case Need::kAdmin:
            return who.role == Role::kAdmin && in_areas(who, need);
    }
    return false;
}

bool may_see_rule_files(const Principal& who) {
    return may(who, {Need::kOperate, {}, Area::kRules});
}

bool may_see_payloads(const Principal& who) {
    return may(who, {Need::kOperate, {}, Area::kPublish});
}

bool may_publish(const Principal& who, std::string_view topic) {
    return who.role >= Role::kOperator ||
           (who.role == Role::kApp &&
            std::any_of(who.topics.begin(), who.topics.end(), [topic](const std::string& filter) {
                return topic_matches(filter, topic);
            }));
}

bool may_see_stream(const Principal& who, std::string_view stream) {
    return who.role != Role::kApp || may_read_stream(who, stream) || may_write_stream(who, stream);
}

bool may_read_stream(const Principal& who, std::string_view stream) {
    return names(who.streams.read, stream) || operates_streams(who);
}

bool may_write_stream(const Principal& who, std::string_view stream) {
    return names(who.streams.write, stream) || operates_streams(who);
}

bool may_manage_stream(const Principal& who, std::string_view stream) {
    return may_read_stream(who, stream) && may_write_stream(who, stream);
}

bool may_link_streams(const Principal& who) {
    return operates_streams(who) && may_see_payloads(who);
}

bool may_see_group(const Principal& who, std::string_view group) {
    return who.role != Role::kApp || may_use_group(who, group);
}

bool may_use_group(const Principal& who, std::string_view group) {
    return names(who.streams.groups, group) || operates_streams(who);
}

bool may_read_shadows(const Principal& who, std::string_view device) {
    return names(who.devices.read_shadows, device) || may_write_shadows(who, device);
}

bool may_write_shadows(const Principal& who, std::string_view device) {
    return names(who.devices.write_shadows, device) || operates_devices(who);
}

bool may_call(const Principal& who, std::string_view device) {
    return names(who.devices.call, device) || operates_devices(who);
}

}  // namespace causeway::access
