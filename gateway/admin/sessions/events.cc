#include "gateway/admin/sessions/events.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <tuple>
#include <utility>

#include <nlohmann/json.hpp>

namespace causeway::sessions {
namespace {

constexpr std::array<const char*, 3> kEventKinds = {"connected", "disconnected", "refused"};
// A connect that is later than a takeover by more than this did not cause it.
constexpr std::uint64_t kTakeoverMs = 20'000;

auto likeness(const history::Event& event) {
    return std::tie(event.kind, event.cause, event.code, event.client_id, event.name, event.detail,
                    event.address, event.listener, event.node);
}

// Null: it is forgotten, or on a node that did not answer.
const history::Event* successor_of(const history::Event& ended, const Events& events) {
    const history::Event* found = nullptr;
    std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
    for (const history::Event& one : events) {
        const std::uint64_t next = one.first_epoch > ended.epoch ? one.first_epoch : one.epoch;
        if (one.kind == history::Kind::kConnected && next > ended.epoch && next < least &&
            one.first_ms <= ended.time_ms + kTakeoverMs) {
            least = next;
            found = &one;
        }
    }
    return found;
}

}  // namespace

Events folded(Events events) {
    std::sort(events.begin(), events.end(), [](const auto& a, const auto& b) {
        return likeness(a) != likeness(b) ? likeness(a) < likeness(b) : a.first_ms < b.first_ms;
    });
    Events all;
    for (history::Event& one : events) {
        if (all.empty() || likeness(all.back()) != likeness(one) ||
            one.first_ms > all.back().time_ms + history::kFoldMs) {
            all.push_back(std::move(one));
            continue;
        }
        history::Event& sum = all.back();
        sum.count += one.count;
        sum.time_ms = std::max(sum.time_ms, one.time_ms);
        sum.epoch = std::max(sum.epoch, one.epoch);
    }
    std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
        return std::tie(a.time_ms, a.kind) > std::tie(b.time_ms, b.kind);
    });
    return all;
}

Events story_of(Events events) {
    events = folded(std::move(events));
    const auto was_in = [](const history::Event& one) {
        return one.kind != history::Kind::kRefused;
    };
    Events by_epoch;
    std::copy_if(events.begin(), events.end(), std::back_inserter(by_epoch), was_in);
    std::stable_sort(by_epoch.begin(), by_epoch.end(), [](const auto& a, const auto& b) {
        return std::tie(a.epoch, a.kind) > std::tie(b.epoch, b.kind);
    });
    auto next = by_epoch.begin();
    for (history::Event& one : events) {
        if (was_in(one)) {
            one = *next++;
        }
        if (one.cause != history::Cause::kTakenOver) {
            continue;
        }
        if (const history::Event* taker = successor_of(one, by_epoch)) {
            one.detail.assign("from ")
                .append(taker->address)
                .append(" at node ")
                .append(taker->node);
        }
    }
    return events;
}

nlohmann::json event_in_words(const history::Event& event) {
    nlohmann::json json{{"kind", kEventKinds[static_cast<std::size_t>(event.kind)]},
                        {"time_ms", event.time_ms},
                        {"first_ms", event.first_ms},
                        {"count", event.count},
                        {"node", event.node}};
    const auto put = [&](const char* key, std::string_view text) {
        if (!text.empty()) {
            json[key] = text;
        }
    };
    put("listener", event.listener);
    put("address", event.address);
    put("client_id", event.client_id);
    put("name", event.name);
    if (event.kind == history::Kind::kConnected) {
        put("cause", "connected");
        put("reason", "it was let in");
    } else {
        put("cause", history::name(event.cause));
        put("reason", history::reason(event.cause, event.detail));
        put("remedy", history::remedy(event.cause, event.detail));
    }
    if (event.client_id_cut) {
        json["client_id_cut"] = true;
    }
    if (event.code != 0) {
        json["code"] = event.code;
    }
    return json;
}

nlohmann::json pack_events(const Events& events) {
    auto packed = nlohmann::json::array();
    for (const history::Event& one : events) {
        packed.push_back({{"kind", one.kind},
                          {"cause", history::name(one.cause)},
                          {"code", one.code},
                          {"client_id", one.client_id},
                          {"client_id_cut", one.client_id_cut},
                          {"name", one.name},
                          {"detail", one.detail},
                          {"address", one.address},
                          {"listener", one.listener},
                          {"epoch", one.epoch},
                          {"first_epoch", one.first_epoch},
                          {"time_ms", one.time_ms},
                          {"first_ms", one.first_ms},
                          {"count", one.count}});
    }
    return packed;
}

void unpack_events(const nlohmann::json& packed, const std::string& node, Events& out) {
    for (const nlohmann::json& one : packed) {
        if (one.at("kind").get<std::size_t>() >= kEventKinds.size()) {
            continue;
        }
        history::Event event;
        event.node = node;
        event.cause = history::cause_named(one.at("cause").get<std::string>());
        one.at("kind").get_to(event.kind);
        one.at("code").get_to(event.code);
        one.at("client_id").get_to(event.client_id);
        one.at("client_id_cut").get_to(event.client_id_cut);
        one.at("name").get_to(event.name);
        one.at("detail").get_to(event.detail);
        one.at("address").get_to(event.address);
        one.at("listener").get_to(event.listener);
        one.at("epoch").get_to(event.epoch);
        one.at("first_epoch").get_to(event.first_epoch);
        one.at("time_ms").get_to(event.time_ms);
        one.at("first_ms").get_to(event.first_ms);
        one.at("count").get_to(event.count);
        out.push_back(std::move(event));
    }
}

}  // namespace causeway::sessions
