#include "gateway/admin/sessions/events.h"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include <nlohmann/json.hpp>

#include "gateway/access/auth/device.h"
#include "gateway/access/history/wording.h"

namespace causeway::sessions {
namespace {

// The words of each enumeration, in its order.
constexpr std::array kEventKinds = {"connected", "disconnected", "refused", "denied"};
constexpr std::array kProtocolWords = {"", "3.1", "3.1.1", "5.0", "http", "coap"};
constexpr std::array kLoginWords = {"", "device", "user"};
constexpr std::array kObjectionWords = {"",       "not_allowed", "denied",    "qos",
                                        "retain", "too_wide",    "hub_topic", "reserved"};
constexpr std::array kSourceWords = {"listener", "product", "device", "login"};
// A connect that is later than a takeover by more than this did not cause it.
constexpr std::uint64_t kTakeoverMs = 20'000;

template <typename Words, typename Value>
const char* word_for(const Words& words, Value value) {
    return words[static_cast<std::size_t>(value)];
}

// Leaves `value` alone if the object lacks the key, or has a word of a later version there.
template <typename Words, typename Value>
void read_word(const nlohmann::json& object, const char* key, const Words& words, Value& value) {
    const auto at = std::find(words.begin(), words.end(), object.value(key, ""));
    if (at != words.end()) {
        value = static_cast<Value>(at - words.begin());
    }
}

// A connection begins, is denied something, and ends in this order.
int stage_of(const history::Event& event) {
    constexpr std::array kOrderOfKinds = {0, 2, 3, 1};
    return kOrderOfKinds[static_cast<std::size_t>(event.kind)];
}

std::pair<std::uint64_t, int> moment_of(const history::Event& event) {
    return {event.time_ms, stage_of(event)};
}

auto likeness(const history::Event& event) {
    return std::tie(event.kind, event.cause, event.code, event.client_id, event.name, event.detail,
                    event.address, event.listener, event.node, event.client, event.objection,
                    event.matched);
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

// Sorts the connects, denials and disconnects of one client id among the places that they have.
void order_by_epoch(const std::vector<history::Event*>& places) {
    Events by_epoch;
    for (const history::Event* one : places) {
        by_epoch.push_back(*one);
    }
    std::stable_sort(by_epoch.begin(), by_epoch.end(), [](const auto& a, const auto& b) {
        return std::pair(a.epoch, stage_of(a)) > std::pair(b.epoch, stage_of(b));
    });
    for (std::size_t i = 0; i < places.size(); ++i) {
        history::Event& one = *places[i];
        one = by_epoch[i];
        const history::Event* taker =
            one.cause == history::Cause::kTakenOver ? successor_of(one, by_epoch) : nullptr;
        if (taker != nullptr) {
            one.detail = "from " + taker->address + " at node " + taker->node;
        }
    }
}

// The two have different clocks, and cut long texts at different places.
bool is_remembered_as(const history::Event& stored, const history::Event& remembered) {
    const auto kind_and_origin = [](const history::Event& one) {
        return std::tie(one.kind, one.cause, one.code, one.client_id, one.address, one.listener,
                        one.node, one.client, one.objection);
    };
    const bool overlaps = stored.first_ms <= remembered.time_ms + history::kFoldMs &&
                          remembered.first_ms <= stored.time_ms + history::kFoldMs;
    return kind_and_origin(stored) == kind_and_origin(remembered) &&
           stored.detail.starts_with(remembered.detail) &&
           (remembered.detail_cut || stored.detail == remembered.detail) &&
           (overlaps || (stored.epoch != 0 && stored.epoch == remembered.epoch));
}

bool covers_epoch_of(const history::Event& one, history::Kind kind, const history::Event& other) {
    return one.kind == kind && one.client_id == other.client_id && one.first_epoch <= other.epoch &&
           other.epoch <= one.epoch;
}

// A device that moves on before its node is declared dead takes over its own session, so the set
// notes no loss. nullopt: the connection has an end, or no successor.
std::optional<history::Event> unreported_end_of(const history::Event& begun, const Events& all) {
    const history::Event* next = nullptr;
    for (const history::Event& one : all) {
        if (covers_epoch_of(one, history::Kind::kDisconnected, begun) && one.node == begun.node) {
            return std::nullopt;
        }
        if (one.kind == history::Kind::kConnected && one.client_id == begun.client_id &&
            one.epoch > begun.epoch && (next == nullptr || one.epoch < next->epoch)) {
            next = &one;
        }
    }
    if (next == nullptr) {
        return std::nullopt;
    }
    history::Event end = begun;
    end.kind = history::Kind::kDisconnected;
    end.cause = history::Cause::kNodeLost;
    end.count = 1;
    end.first_epoch = end.epoch;
    end.first_ms = end.time_ms = next->first_epoch > begun.epoch ? next->first_ms : next->time_ms;
    return end;
}

// The key `denied` of an event, in the API and between nodes.
nlohmann::json denial_json(const history::Event& event) {
    const auth::Objection& objection = event.objection;
    const char* action = event.cause == history::Cause::kSubscribeDenied ? "subscribe"
                         : event.cause == history::Cause::kWillDenied    ? "will"
                                                                         : "publish";
    nlohmann::json json{{"action", action},
                        {"topic", event.detail},
                        {"qos", objection.qos},
                        {"retain", objection.retain},
                        {"because", word_for(kObjectionWords, objection.kind)}};
    if (event.detail_cut) {
        json["topic_cut"] = true;
    }
    if (objection.kind != auth::Objection::Kind::kHubTopic &&
        objection.kind != auth::Objection::Kind::kReserved) {
        json["source"] = word_for(kSourceWords, objection.source);
    }
    if (objection.permission != 0) {
        json["permission"] = objection.permission;
    }
    if (!event.matched.empty()) {
        json["permission_topic"] = event.matched;
    }
    return json;
}

void read_denial(const nlohmann::json& json, history::Event& event) {
    auth::Objection& objection = event.objection;
    read_word(json, "because", kObjectionWords, objection.kind);
    read_word(json, "source", kSourceWords, objection.source);
    objection.permission = json.value("permission", std::uint8_t{0});
    json.at("qos").get_to(objection.qos);
    json.at("retain").get_to(objection.retain);
    event.matched = json.value("permission_topic", "");
    event.detail_cut = json.value("topic_cut", false);
}

// Adds the keys that an event has alike in the API and between nodes.
void add_protocol_and_denial(const history::Event& event, nlohmann::json& json) {
    if (event.client.protocol != history::Client::Protocol::kUnknown) {
        json["protocol"] = protocol_name(event.client.protocol);
        json["websocket"] = event.client.websocket;
    }
    if (event.objection.kind != auth::Objection::Kind::kNone) {
        json["denied"] = denial_json(event);
    }
}

}  // namespace

Events folded(Events events) {
    // Only pointers are sorted, because nothing but their places orders events of one millisecond.
    std::vector<history::Event*> by_likeness;
    by_likeness.reserve(events.size());
    for (history::Event& one : events) {
        by_likeness.push_back(&one);
    }
    std::stable_sort(by_likeness.begin(), by_likeness.end(), [](const auto* a, const auto* b) {
        return likeness(*a) != likeness(*b) ? likeness(*a) < likeness(*b)
                                            : a->first_ms < b->first_ms;
    });
    history::Event* sum = nullptr;
    for (history::Event* one : by_likeness) {
        if (sum == nullptr || likeness(*sum) != likeness(*one) ||
            one->first_ms > sum->time_ms + history::kFoldMs) {
            sum = one;
            continue;
        }
        sum->count += std::exchange(one->count, 0);
        sum->time_ms = std::max(sum->time_ms, one->time_ms);
        sum->epoch = std::max(sum->epoch, one->epoch);
    }
    std::erase_if(events, [](const history::Event& one) { return one.count == 0; });
    std::stable_sort(events.begin(), events.end(),
                     [](const auto& a, const auto& b) { return moment_of(a) > moment_of(b); });
    return events;
}

Events story_of(Events events) {
    events = folded(std::move(events));
    // Each set counts its own epochs, so only those of one client id can be compared.
    std::map<std::string, std::vector<history::Event*>> places;
    for (history::Event& one : events) {
        if ((one.kind == history::Kind::kConnected || one.kind == history::Kind::kDisconnected ||
             (one.kind == history::Kind::kDenied && one.epoch != 0)) &&
            !is_translated(one) && !one.client_id.empty()) {  // A sub-device has no client id.
            places[one.client_id].push_back(&one);
        }
    }
    for (const auto& of_client : places) {
        order_by_epoch(of_client.second);
    }
    return events;
}

Events with_stored(Events remembered, Events stored) {
    for (history::Event& end : stored) {  // The set does not know where a lost connection was.
        const auto begun = std::ranges::find_if(stored, [&end](const history::Event& one) {
            return covers_epoch_of(one, history::Kind::kConnected, end);
        });
        if (end.cause == history::Cause::kNodeLost && begun != stored.end()) {
            std::tie(end.node, end.listener, end.address, end.client) =
                std::tie(begun->node, begun->listener, begun->address, begun->client);
        }
    }
    Events all = folded(std::move(remembered));
    const auto remembered_count = static_cast<std::ptrdiff_t>(all.size());
    for (history::Event& one : folded(std::move(stored))) {
        const auto last = all.begin() + remembered_count;
        const auto same = std::find_if(
            all.begin(), last, [&one](const auto& other) { return is_remembered_as(one, other); });
        if (same == last) {
            all.push_back(std::move(one));
        } else if (one.count > same->count) {
            same->count = one.count;
            same->first_ms = std::min(same->first_ms, one.first_ms);
            same->first_epoch = std::min(same->first_epoch, one.first_epoch);
        }
    }
    for (std::size_t i = remembered_count, count = all.size(); i < count; ++i) {
        if (all[i].kind == history::Kind::kConnected && !is_translated(all[i])) {
            if (auto end = unreported_end_of(all[i], all)) {
                all.push_back(std::move(*end));
            }
        }
    }
    return all;
}

std::string protocol_in_words(std::string_view protocol, bool websocket) {
    if (protocol.empty()) {
        return {};
    }
    if (protocol == "http" || protocol == "coap") {
        return protocol == "http" ? "HTTP" : "CoAP";
    }
    return std::string("MQTT ").append(protocol).append(websocket ? " over WebSocket" : "");
}

std::string_view protocol_name(history::Client::Protocol protocol) {
    return word_for(kProtocolWords, protocol);
}

bool is_translated(const history::Event& event) {
    return event.client.protocol == history::Client::Protocol::kHttp ||
           event.client.protocol == history::Client::Protocol::kCoap;
}

nlohmann::json event_in_words(const history::Event& event) {
    nlohmann::json json{{"kind", word_for(kEventKinds, event.kind)},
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
        put("reason", history::reason(event));
        put("remedy", history::remedy(event));
    }
    if (event.client_id_cut) {
        json["client_id_cut"] = true;
    }
    if (event.code != 0) {
        json["code"] = event.code;
    }
    if (const auto key = auth::parse_device_key(event.device())) {
        json["identity"] = {{"product", key->product}, {"device", key->name}};
        if (event.client.login == history::Client::Login::kUser) {
            json["identity"]["user"] = event.device();
        }
    }
    add_protocol_and_denial(event, json);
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
                          {"count", one.count},
                          {"login", word_for(kLoginWords, one.client.login)}});
        add_protocol_and_denial(one, packed.back());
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
        read_word(one, "protocol", kProtocolWords, event.client.protocol);
        read_word(one, "login", kLoginWords, event.client.login);
        event.client.websocket = one.value("websocket", false);
        if (one.contains("denied")) {
            read_denial(one.at("denied"), event);
        }
        out.push_back(std::move(event));
    }
}

}  // namespace causeway::sessions
