#include "gateway/admin/access/permit.h"

#include <algorithm>
#include <array>

#include "core/message/topic.h"

namespace causeway::access {
namespace {

bool names(const std::vector<std::string>& patterns, std::string_view queue) {
    return std::any_of(patterns.begin(), patterns.end(), [queue](std::string_view pattern) {
        return pattern.ends_with('*') ? queue.starts_with(pattern.substr(0, pattern.size() - 1))
                                      : pattern == queue;
    });
}

constexpr std::string_view kQueues = "/v1/queues";

RequestNeed queue_need(std::string_view method, std::string_view path) {
    if (path == kQueues) {
        return {Need::kRead, {}, false};
    }
    const std::string_view rest = path.substr(kQueues.size() + 1);
    return {Need::kQueue, rest.substr(0, rest.find('/')), method == "DELETE", Area::kQueues};
}

// Of what operators decide: which area a change is in.
std::optional<Area> operated(std::string_view method, std::string_view path) {
    if (method == "POST" && below(path, "/v1/clients") && path.ends_with("/ban")) {
        return Area::kBans;
    }
    for (const auto& [root, area] :
         {std::pair("/v1/rules", Area::kRules), std::pair("/v1/products", Area::kProducts),
          std::pair("/v1/devices", Area::kDevices), std::pair("/v1/bans", Area::kBans),
          std::pair("/v1/clients", Area::kDevices), std::pair("/v1/traces", Area::kDevices),
          std::pair("/v1/retained", Area::kPublish), std::pair("/v1/sinks", Area::kRules)}) {
        if (below(path, root)) {
            return area;
        }
    }
    return std::nullopt;
}

bool is_for_readers(std::string_view path) {
    constexpr std::array kRoots = {"/v1/cluster",  "/v1/rules",  "/v1/products", "/v1/devices",
                                   "/v1/bans",     "/v1/audit",  "/v1/clients",  "/v1/subscribers",
                                   "/v1/retained", "/v1/traces", "/v1/alarms",   "/v1/sinks",
                                   "/v1/overview", "/v1/log",    "/v1/refusals", "/v1/sealing"};
    return path == "/metrics" || path == "/v1/memory" ||
           std::any_of(kRoots.begin(), kRoots.end(),
                       [path](const char* root) { return below(path, root); });
}

// Whether the token's areas leave room for it. Reading is in no area.
bool in_areas(const Principal& who, const RequestNeed& need) {
    return who.areas.empty() || (need.area && std::find(who.areas.begin(), who.areas.end(),
                                                        *need.area) != who.areas.end());
}

}  // namespace

bool below(std::string_view path, std::string_view root) {
    return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

Principal principal_of(const Token& token) {
    return {"token:" + token.id, token.role,  token.queues,
            token.topics,        token.areas, token.subscribe};
}

RequestNeed need_of(std::string_view method, std::string_view path) {
    const bool get = method == "GET" || method == "HEAD" || method == "OPTIONS";
    if (path == "/healthz" || path == "/livez" || path == "/readyz" ||
        (get && (path == "/" || below(path, "/console")))) {
        return {Need::kNothing, {}, false};
    }
    if (below(path, kQueues)) {
        return queue_need(method, path);
    }
    if (path == "/v1/publish") {
        return {Need::kPublish, {}, false, Area::kPublish};
    }
    if (path == "/v1/rules/test" || path == "/v1/rules/explain" || path == "/v1/rules/check" ||
        path == "/v1/rules/replay" || path == "/v1/rules/decode") {
        return {Need::kOperate, {}, false, Area::kRules};  // trying rules changes nothing
    }
    if (below(path, "/v1/tokens")) {
        return {Need::kAdmin, {}, !get};
    }
    if (get) {
        return {is_for_readers(path) ? Need::kRead : Need::kAdmin, {}, false};
    }
    if (const auto area = operated(method, path)) {
        return {Need::kOperate, {}, true, area};
    }
    const bool cluster = below(path, "/v1/cluster");
    return {Need::kAdmin, {}, true, cluster ? std::optional(Area::kCluster) : std::nullopt};
}

bool may(const Principal& who, const RequestNeed& need) {
    switch (need.need) {
        case Need::kNothing:
            return true;
        case Need::kRead:
            return who.role != Role::kApp;
        case Need::kQueue:
            return who.role == Role::kApp ? names(who.queues, need.queue)
                                          : who.role >= Role::kOperator && in_areas(who, need);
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

bool may_see_rule_files(const Principal& who) { return may(who, need_of("PUT", "/v1/rules")); }

bool may_see_payloads(const Principal& who) {
    return may(who, {Need::kOperate, {}, false, Area::kPublish});
}

bool may_publish(const Principal& who, std::string_view topic) {
    return who.role >= Role::kOperator ||
           (who.role == Role::kApp &&
            std::any_of(who.topics.begin(), who.topics.end(), [topic](const std::string& filter) {
                return topic_matches(filter, topic);
            }));
}

}  // namespace causeway::access
