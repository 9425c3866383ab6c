#include "gateway/admin/erasure/not_reached.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

namespace causeway::erasure {
namespace {

constexpr std::size_t kStreamsNamedMax = 100;

constexpr std::array<std::pair<const char*, const char*>, 9> kNeverReached{{
    {"queues", "its messages stay until they are acknowledged, expire or are purged"},
    {"inboxes", "its messages to other clients stay until they are delivered or expire"},
    {"sinks", "its messages stay until they are delivered, and then are the receiver's"},
    {"retained", "what it sent to others' topics without logging in stays until you clear it"},
    {"rules", "its part of a key without its name stays until the window or the key ends"},
    {"audit_log",
     "its name, and the client ids and topics that requests have named, stay until "
     "audit.files_max newer files have been written"},
    {"program_log", "its name and address stay for as long as you keep that log"},
    {"backups", "all of it stays in earlier backups until you delete them"},
    {"second_campus", "if you have one, its files keep the bytes until it compacts them"},
}};

nlohmann::json of_stream(const streaming::Definition& stream, std::uint64_t now_ms) {
    const streaming::Settings& settings = stream.settings;
    nlohmann::json json{{"what", "stream"}, {"name", stream.name}};
    if (!settings.deletes || !settings.retention_ms) {
        json["until"] = "any records of it stay until you delete them, since none end by age";
        return json;
    }
    json["ends_ms"] = now_ms + *settings.retention_ms;
    json["until"] = streaming::has_written_age(settings)
                        ? "any records of it stay until the retention ends them"
                        : "any records of it stay until the retention ends them, and while a "
                          "consumer group has not read them";
    return json;
}

}  // namespace

nlohmann::json not_reached(const std::vector<partitions::StreamPtr>* streams,
                           const std::set<std::string>& rules, std::uint64_t now_ms) {
    auto all = nlohmann::json::array();
    const std::size_t count = streams == nullptr ? 0 : streams->size();
    for (std::size_t i = 0; i < std::min(count, kStreamsNamedMax); ++i) {
        all.push_back(of_stream(*streams->at(i), now_ms));
    }
    if (streams == nullptr || count > kStreamsNamedMax) {
        all.push_back(
            {{"what", "streams"},
             {"until", "any records of it stay until each stream's retention ends them"}});
    }
    for (const std::string& rule : rules) {
        all.push_back({{"what", "rule"},
                       {"name", rule},
                       {"until",
                        "a key has its name, but may be another client's; find it with `causeway "
                        "rules state`, and clear it with `causeway rules forget`"}});
    }
    for (const auto& [what, until] : kNeverReached) {
        all.push_back({{"what", what}, {"until", until}});
    }
    return all;
}

}  // namespace causeway::erasure
