#include "gateway/admin/sessions/own_clients.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <set>
#include <utility>

#include "core/base/digits.h"
#include "core/base/gather.h"
#include "core/io/clock.h"
#include "gateway/admin/sessions/connected_page.h"
#include "gateway/admin/sessions/events.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/devices/server/sub_device_door.h"
#include "gateway/http/json_body.h"
#include "gateway/routing/router/qos0_refusals.h"

namespace causeway::sessions {
namespace {

using api::Json;

constexpr std::size_t kUsernameBytesMax = 256;
// Of one device in an answer, which then stays small for 1,024 devices.
constexpr std::size_t kIdsOfADeviceMax = 5;
constexpr std::size_t kIdOfADeviceBytesMax = 128;

// The details of any of the questions, and who answers.
struct ClientQuestion {
    std::vector<std::string> ids;
    std::string node;
    std::string product;
    std::string prefix;
    std::string after;
    std::size_t limit = 0;
    std::string own_node;
    MonoMs started_ms = 0;
    Events of_sets;  // what the sets that this node leads add to the events of its loops
};

bool read_client_question(std::string_view details, ClientQuestion& out) {
    const auto bytes = [](const std::string& text) { return from_base64(text).value_or(""); };
    try {
        const Json json = api::parse_json(details);
        for (const Json& id : json.value("ids", Json::array())) {
            out.ids.push_back(bytes(id.get<std::string>()));
        }
        out.node = bytes(json.value("node", ""));
        out.product = bytes(json.value("product", ""));
        out.prefix = bytes(json.value("prefix", ""));
        out.after = bytes(json.value("after", ""));
        out.limit = std::min(json.value("limit", kRowsAskedMax), kRowsAskedMax);
        return out.ids.size() <= kRowsAskedMax;
    } catch (const Json::exception&) {
        return false;
    }
}

// A copy of what a connection knows. JSON is made of it on the admin loop, where it delays no
// client.
struct LiveFacts {
    std::string client_id;
    std::string listener;
    std::string address;
    std::string socket;  // empty: it is the load balancer's
    std::string device;
    std::string username;
    std::string_view scheme = "anonymous";
    std::uint64_t epoch = 0;
    std::uint64_t certificate_end_s = 0;
    transport::stage::Online online;
    session::Tally tally;
    std::uint16_t keep_alive_s = 0;
    mqtt::Version version{};
    bool tls = false;
    bool websocket = false;
    bool user = false;
    std::string translated;
};

LiveFacts live_facts(net::Connection& connection) {
    const session::Session& session = connection.session();
    transport::Channel& channel = connection.channel();
    const io::TlsSession* tls = channel.stream().tls();
    const identity::Membership* membership = channel.membership();
    LiveFacts facts;
    facts.client_id = session.client_id();
    facts.listener = channel.listener().name;
    facts.address = session.host();
    facts.socket = channel.listener().options.proxy_protocol ? "" : channel.stream().peer_address();
    facts.device = net::device_of(connection);
    facts.certificate_end_s =
        channel.certificate() == nullptr ? 0 : channel.certificate()->trust.end_s();
    if (membership != nullptr) {
        facts.scheme = auth::name(membership->proof.scheme);
        facts.user = membership->proof.user;
    } else if (facts.certificate_end_s != 0) {
        facts.scheme = auth::name(auth::Scheme::kX509);
    } else if (tls != nullptr && tls->peer()) {
        facts.scheme = auth::name(auth::Scheme::kPsk);
    }
    // A login service may take the user name for the secret, and some clients put their token
    // there.
    if (facts.scheme != auth::name(auth::Scheme::kHttp) &&
        facts.scheme != auth::name(auth::Scheme::kJwt)) {
        facts.username = session.username().substr(0, kUsernameBytesMax);
    }
    facts.epoch = session.epoch();
    facts.online = *channel.online();
    facts.tally = session.tally();
    facts.keep_alive_s = session.terms().keep_alive_s;
    facts.version = session.terms().version;
    facts.tls = tls != nullptr;
    facts.websocket = channel.listener().options.websocket;
    facts.translated = channel.listener().options.translated;
    return facts;
}

Json live_json(const LiveFacts& facts, const std::string& node, std::uint64_t boot_date_ms) {
    Json json;
    json["client_id"] = facts.client_id;
    json["epoch"] = facts.epoch;
    json["node"] = node;
    json["listener"] = facts.listener;
    json["address"] = facts.address;
    if (const std::size_t colon = facts.socket.rfind(':'); colon != std::string::npos) {
        json["port"] = whole_number<unsigned>(facts.socket.substr(colon + 1)).value_or(0);
    }
    json["protocol"] = !facts.translated.empty()              ? facts.translated
                       : facts.version == mqtt::Version::k5   ? "5.0"
                       : facts.version == mqtt::Version::k311 ? "3.1.1"
                                                              : "3.1";
    json["tls"] = facts.tls;
    json["websocket"] = facts.websocket;
    json["connected_ms"] = boot_date_ms + facts.online.since_ms;
    json["keep_alive_s"] = facts.keep_alive_s;
    if (facts.certificate_end_s != 0) {
        json["certificate_end_ms"] = facts.certificate_end_s * 1000;
    }
    Json& who = json["identity"];
    who["scheme"] = facts.scheme;
    if (const auto key = auth::parse_device_key(facts.device)) {
        who["product"] = key->product;
        who["device"] = key->name;
    }
    if (facts.user) {
        who["user"] = facts.device;
    }
    if (!facts.username.empty()) {
        who["username"] = facts.username;
    }
    Json& counters = json["counters"];
    counters["messages_in"] = facts.tally.messages_in;
    counters["messages_out"] = facts.tally.messages_out;
    counters["bytes_in"] = facts.online.bytes_in;
    counters["bytes_out"] = facts.online.bytes_out;
    counters["denied_publishes"] = facts.tally.denied_publishes;
    counters["refused_publishes"] = facts.tally.refused_publishes;
    counters["dropped_qos0"] = facts.tally.dropped_qos0;
    return json;
}

// What one loop says to any of the questions.
struct LoopSays {
    std::vector<LiveFacts> connections;
    std::vector<LiveFacts> of_device;
    std::vector<std::pair<std::string, std::string>> devices;  // keys and client ids
    bool more = false;
    Events events;
    std::uint64_t forgotten_ms = 0;
};

LoopSays loop_finds(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says;
    for (const std::string& id : asked.ids) {
        if (net::Connection* connection = all.roster().find(id)) {
            says.connections.push_back(live_facts(*connection));
        }
    }
    return says;
}

// The device's own connections, and then those of its gateway through which it is online.
std::vector<net::Connection*> connections_speaking_for(net::Connections& all,
                                                       const std::string& key, std::size_t limit) {
    std::vector<net::Connection*> found = all.roster().of_device(key, limit);
    for (net::Connection* gateway : all.responders().sub_devices().gateways_of(key)) {
        if (found.size() < limit) {
            found.push_back(gateway);
        }
    }
    return found;
}

LoopSays loop_finds_devices(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says;
    for (const std::string& key : asked.ids) {
        for (net::Connection* one : connections_speaking_for(all, key, kIdsOfADeviceMax)) {
            says.devices.emplace_back(key,
                                      one->session().client_id().substr(0, kIdOfADeviceBytesMax));
        }
    }
    return says;
}

// The devices that have connected, though their sets may not have stored that yet.
LoopSays loop_has_just_seen(net::Shard& shard, const ClientQuestion& asked) {
    LoopSays says;
    for (const std::string& key : asked.ids) {
        if (shard.seen_reports().holds(key)) {
            says.devices.emplace_back(key, "");
        }
    }
    return says;
}

LoopSays loop_lists(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says;
    if (!asked.node.empty() && asked.node != asked.own_node) {
        return says;
    }
    std::size_t bytes = 0;
    for (net::Connection* one :
         all.roster().page(asked.product, asked.prefix, asked.after, asked.limit + 1)) {
        bytes += one->session().client_id().size();
        if (says.connections.size() == asked.limit || bytes > kIdBytesAskedMax) {
            says.more = true;
            break;
        }
        says.connections.push_back(live_facts(*one));
    }
    return says;
}

LoopSays loop_kicks(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says = loop_finds(all, asked);
    for (const std::string& id : asked.ids) {
        if (net::Connection* connection = all.roster().find(id)) {
            net::dismiss(all, *connection, history::Cause::kKicked);
        }
    }
    return says;
}

LoopSays loop_kicks_devices(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says = loop_finds_devices(all, asked);
    for (const std::string& key : asked.ids) {
        // Ids, since closing one connection changes the roster.
        ClientQuestion of_device;
        for (net::Connection* one :
             all.roster().of_device(key, std::numeric_limits<std::size_t>::max())) {
            of_device.ids.emplace_back(one->session().client_id());
        }
        loop_kicks(all, of_device);
        all.responders().sub_devices().kick(key);
    }
    return says;
}

LoopSays loop_remembers(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says = loop_finds(all, asked);
    if (!asked.ids.empty()) {
        says.events = all.shared().history.of(asked.ids.front());
        says.forgotten_ms = all.shared().history.forgotten_ms(asked.ids.front());
        for (net::Connection* one :
             connections_speaking_for(all, asked.ids.front(), kDeviceConnectionsMax)) {
            says.of_device.push_back(live_facts(*one));
        }
    }
    return says;
}

LoopSays loop_forgets(net::Connections& all, const ClientQuestion& asked) {
    std::set<std::string, std::less<>> names(asked.ids.begin(), asked.ids.end());
    names.erase("");
    all.shared().history.forget(names);
    return {};
}

LoopSays loop_refused(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says;
    says.events = all.shared().history.refusals(asked.prefix, asked.limit);
    return says;
}

LoopSays loop_denied(net::Connections& all, const ClientQuestion& asked) {
    LoopSays says;
    says.events = all.shared().history.denials(asked.prefix, asked.limit);
    return says;
}

std::string node_answer(std::vector<LoopSays> loops, const ClientQuestion& asked) {
    std::vector<ConnectedPage<LiveFacts>> pages;
    std::vector<ConnectedPage<LiveFacts>> of_device;
    Events events = asked.of_sets;
    std::uint64_t forgotten_ms = 0;
    Json devices = Json::object();
    for (LoopSays& one : loops) {
        for (const auto& [key, client_id] : one.devices) {
            if (Json& ids = devices[key]; ids.size() < kIdsOfADeviceMax) {
                ids.push_back(client_id);
            }
        }
        pages.push_back({std::move(one.connections), one.more});
        of_device.push_back({std::move(one.of_device), false});
        events.insert(events.end(), one.events.begin(), one.events.end());
        forgotten_ms = std::max(forgotten_ms, one.forgotten_ms);
    }
    events = folded(std::move(events));
    events.resize(std::min(events.size(), asked.limit));
    const std::uint64_t boot_date_ms = io::boot_date_ms();
    for (history::Event& one : events) {
        one.first_ms += boot_date_ms;
        one.time_ms += boot_date_ms;
    }
    const auto page = merge_connected(std::move(pages), asked.limit);
    Json answer{{"connections", Json::array()},
                {"devices", std::move(devices)},
                {"more", page.more},
                {"events", pack_events(events)},
                {"forgotten_ms", forgotten_ms == 0 ? 0 : boot_date_ms + forgotten_ms},
                {"started_ms", boot_date_ms + asked.started_ms}};
    for (const LiveFacts& facts : page.rows) {
        answer["connections"].push_back(live_json(facts, asked.own_node, boot_date_ms));
    }
    const auto device_page = merge_connected(std::move(of_device), kDeviceConnectionsMax);
    for (const LiveFacts& facts : device_page.rows) {
        answer["device_connections"].push_back(live_json(facts, asked.own_node, boot_date_ms));
    }
    return api::compact_json(answer);
}

using LoopAnswerer = LoopSays (*)(net::Connections&, const ClientQuestion&);

Events events_of_sets(const router::Qos0Refusals& refusals, LoopAnswerer answerer,
                      const ClientQuestion& asked) {
    if (answerer == loop_denied) {
        return refusals.denials(asked.prefix, asked.limit);
    }
    return answerer == loop_remembers && !asked.ids.empty() ? refusals.of(asked.ids.front())
                                                            : Events{};
}

// `answerer` is called with each shard, on its loop.
void ask_loops(io::Loop& loop, net::Gateway& gateway, auto answerer, ClientQuestion asked,
               api::Questions::Reply reply) {
    const auto question = std::make_shared<const ClientQuestion>(std::move(asked));
    const auto all = gather<std::vector<LoopSays>>(
        gateway.shards().size(),
        [question, to = std::move(reply)](std::vector<LoopSays> said) mutable {
            to(node_answer(std::move(said), *question));
        });
    for (const auto& shard : gateway.shards()) {
        shard->loop().post([&loop, &shard, answerer, question, held = all]() mutable {
            LoopSays says = answerer(*shard, *question);
            // Moved, so that the reply ends on its own thread.
            loop.post([answers = std::move(held), one = std::move(says)]() mutable {
                answers->whole.push_back(std::move(one));
                answers->arrive();
            });
        });
    }
}

}  // namespace

void answer_about_clients(io::Loop& loop, api::Questions& questions, net::Gateway& gateway,
                          const router::Qos0Refusals& qos0_refusals) {
    ClientQuestion blank;
    blank.own_node = questions.node_name();
    blank.started_ms = io::boot_ms();
    const auto add = [&](const char* word, LoopAnswerer answerer) {
        questions.add(word, [&loop, &gateway, &qos0_refusals, answerer, blank](
                                std::string_view details, api::Questions::Reply reply) {
            ClientQuestion asked = blank;
            if (read_client_question(details, asked)) {
                asked.of_sets = events_of_sets(qos0_refusals, answerer, asked);
                const auto of_shard = [answerer](net::Shard& shard, const ClientQuestion& one) {
                    return answerer(shard.connections(), one);
                };
                ask_loops(loop, gateway, of_shard, std::move(asked), std::move(reply));
            } else {
                reply("{}");
            }
        });
    };
    add("client-find", loop_finds);
    add("device-find", loop_finds_devices);
    add("client-list", loop_lists);
    add("client-kick", loop_kicks);
    add("device-kick", loop_kicks_devices);
    add("client-history", loop_remembers);
    add("device-forget", loop_forgets);
    add("client-refusals", loop_refused);
    add("client-denials", loop_denied);
    questions.add("device-just-seen", [&loop, &gateway, blank](std::string_view details,
                                                               api::Questions::Reply reply) {
        if (ClientQuestion asked = blank; read_client_question(details, asked)) {
            ask_loops(loop, gateway, loop_has_just_seen, std::move(asked), std::move(reply));
        } else {
            reply("{}");
        }
    });
}

}  // namespace causeway::sessions
