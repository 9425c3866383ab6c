#include "gateway/admin/sessions/presence.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/base/digits.h"
#include "core/io/clock.h"
#include "core/message/topic.h"
#include "gateway/access/history/lasting.h"
#include "gateway/admin/sessions/connected_page.h"
#include "gateway/admin/sessions/own_clients.h"
#include "gateway/calls/set_client.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/http/json_body.h"

namespace causeway::sessions {
namespace {

using api::Json;

constexpr std::size_t kEventsShownMax = 128;

struct HeardConnection {  // NOLINT(bugprone-exception-escape): a null of nlohmann throws nothing
    std::string client_id;
    std::uint64_t epoch = 0;
    Evidence::Live live;
    Json json;
};

// What all nodes say to a question.
struct HeardOfClients {
    ConnectedPage<HeardConnection> page;
    std::vector<ConnectedPage<HeardConnection>> of_device;  // one for each node
    Evidence evidence;                                      // its events, and what it has of nodes
    std::vector<std::uint64_t> missing_sets;
};

// Throws nlohmann's exceptions.
std::vector<HeardConnection> hear_connections(Json all, const std::string& node) {
    std::vector<HeardConnection> rows;
    for (Json& one : all) {
        HeardConnection& row = rows.emplace_back();
        one.at("client_id").get_to(row.client_id);
        one.at("epoch").get_to(row.epoch);
        row.live.node = node;
        one.at("address").get_to(row.live.address);
        one.at("connected_ms").get_to(row.live.since_ms);
        one.at("counters").at("denied_publishes").get_to(row.live.denied_publishes);
        one.at("counters").at("refused_publishes").get_to(row.live.refused_publishes);
        row.live.client_id = row.client_id;
        row.live.protocol =
            protocol_in_words(one.value("protocol", ""), one.value("websocket", false));
        if (const Json& who = one.at("identity"); who.contains("device")) {
            row.live.device = who.value("product", "") + "/" + who.value("device", "");
        }
        one.erase("epoch");
        row.json = std::move(one);
    }
    return rows;
}

// Returns the node's connections, and adds the rest to `heard`. Throws nlohmann's exceptions.
ConnectedPage<HeardConnection> hear_node(const api::NodeSays& says, HeardOfClients& heard) {
    Json answer = api::parse_json(says.text.value_or("{}"));
    Evidence& evidence = heard.evidence;
    ConnectedPage<HeardConnection> page;
    answer.at("more").get_to(page.more);
    page.rows = hear_connections(std::move(answer.at("connections")), says.node);
    heard.of_device.push_back(
        {hear_connections(answer.value("device_connections", Json::array()), says.node), false});
    unpack_events(answer.at("events"), says.node, evidence.events);
    evidence.forgotten_ms =
        std::max(evidence.forgotten_ms, answer.at("forgotten_ms").get<std::uint64_t>());
    if (const auto started_ms = answer.at("started_ms").get<std::uint64_t>();
        started_ms > evidence.started_ms) {
        evidence.started_ms = started_ms;
        evidence.youngest_node = says.node;
    }
    return page;
}

void ask_gateways(api::Questions& questions, std::string_view word, const Json& details,
                  absl::AnyInvocable<void(HeardOfClients&)> take) {
    const std::size_t limit = details.value("limit", kRowsAskedMax);
    auto hear = [limit, take = std::move(take)](const std::vector<api::NodeSays>& all) mutable {
        HeardOfClients heard;
        std::vector<ConnectedPage<HeardConnection>> pages;
        for (const api::NodeSays& says : all) {
            try {
                pages.push_back(hear_node(says, heard));
            } catch (const Json::exception&) {
                heard.evidence.missing_nodes.push_back(says.node);
            }
        }
        heard.page = merge_connected(std::move(pages), limit);
        take(heard);
    };
    questions.ask_all(word, details.dump(), std::move(hear));
}

Json about_id(const std::string& id) { return {{"ids", Json::array({to_base64(id)})}}; }

// The key of the device whose stored events may concern this client id; empty: there is none.
std::string device_with_events_of(const std::string& id, const Events& remembered) {
    if (const std::string_view key = device_key(id); auth::parse_device_key(key)) {
        const bool is_whole = std::ranges::any_of(
            remembered, [&id](const history::Event& one) { return one.device() == id; });
        return is_whole ? id : std::string(key);  // A user's name may hold a slash.
    }
    const auto login = std::ranges::find_if(
        remembered, [](const history::Event& one) { return !one.device().empty(); });
    return login == remembered.end() ? std::string() : std::string(login->device());
}

// Asks the gateways and then the device's set. `take` gets the events as story_of() gives them.
void ask_for_story(api::Questions& questions, SetClient& sets, const std::string& id,
                   absl::AnyInvocable<void(HeardOfClients&)> take) {
    auto ask_set = [&sets, id = id, take = std::move(take)](HeardOfClients& said) mutable {
        const std::string key = device_with_events_of(id, said.evidence.events);
        auto join = [set = sets.home(key), id, key, heard = std::move(said),
                     take = std::move(take)](const RecordsFound* found) mutable {
            DeviceEvents stored;
            decode_events(answer_in(found).value_or(""), stored);
            Events events;
            for (const DeviceEvent& one : stored) {
                if (id == key || id == one.client_id) {
                    events.push_back(history::event_of(one, key));
                }
            }
            Evidence& evidence = heard.evidence;
            evidence.has_stored_events = answer_in(found).has_value();
            evidence.events = story_of(with_stored(std::move(evidence.events), std::move(events)));
            if (found == nullptr && !key.empty()) {
                heard.missing_sets.push_back(set.value());
            }
            take(heard);
        };
        if (key.empty()) {
            join(nullptr);
        } else {
            sets.read(slot_of(key), {std::string(kDeviceHistoryQuery) + key, false, {}, 1},
                      std::move(join));
        }
    };
    ask_gateways(questions, "client-history", about_id(id), std::move(ask_set));
}

template <typename Names>
Json with_missing_nodes(Json answer, const Names& nodes) {
    if (!nodes.empty()) {
        answer["missing_nodes"] = nodes;
    }
    return answer;
}

Json events_in_words(const Events& events, std::size_t limit) {
    Json all = Json::array();
    for (std::size_t i = 0; i < std::min(limit, events.size()); ++i) {
        all.push_back(event_in_words(events[i]));
    }
    return all;
}

struct ConnectionSearch {
    std::vector<std::string> ids;
    Presence::Done done;
    Json::array_t found;  // for the first ids
    std::set<std::string> missing_nodes;
};

// Asks for as many of the remaining ids as fit one question.
void search_connections(api::Questions& questions,
                        const std::shared_ptr<ConnectionSearch>& search) {
    Json ids = Json::array();
    std::size_t end = search->found.size();
    for (std::size_t bytes = 0; end < search->ids.size() && ids.size() < kRowsAskedMax; ++end) {
        bytes += search->ids[end].size();
        if (bytes > kIdBytesAskedMax && !ids.empty()) {
            break;
        }
        ids.push_back(to_base64(search->ids[end]));
    }
    auto take = [&questions, search, end](HeardOfClients& heard) {
        const auto& rows = heard.page.rows;
        while (search->found.size() < end) {
            const std::string& id = search->ids[search->found.size()];
            const auto at = std::partition_point(
                rows.begin(), rows.end(), [&](const auto& row) { return row.client_id < id; });
            search->found.push_back(at != rows.end() && at->client_id == id ? at->json : Json());
        }
        const auto& missing = heard.evidence.missing_nodes;
        search->missing_nodes.insert(missing.begin(), missing.end());
        if (end < search->ids.size()) {
            search_connections(questions, search);
        } else {
            search->done(with_missing_nodes({{"connections", std::move(search->found)}},
                                            search->missing_nodes));
        }
    };
    ask_gateways(questions, "client-find", {{"ids", std::move(ids)}}, std::move(take));
}

// On the shard's loop, whose registry is the one that logins are judged by. `done` runs on `loop`.
void explain_with_registry(net::Shard& shard, io::Loop& loop, Evidence evidence,
                           Presence::Done done) {
    evidence.catalogue = shard.memberships().known_catalogue();
    const std::string key = evidence.is_connected() ? "" : device_in_question(evidence);
    auto conclude = [&loop, known = std::move(evidence),
                     done = std::move(done)](const auth::DeviceLookup& lookup) mutable {
        known.device = lookup;
        loop.post([all = std::move(known), answer = std::move(done)]() mutable {
            all.now_ms = io::SystemClock().wall_ms();
            const Explanation said = explain(all);
            Json body{{"client_id", all.client_id},
                      {"connected", all.is_connected()},
                      {"cause", said.cause},
                      {"why", said.sentence}};
            if (const std::string device = device_behind(all); !device.empty()) {
                body["device"] = device;
            }
            if (auth::is_assigned_client_id(all.client_id)) {
                body["assigned_id"] = true;
            }
            if (said.denial) {
                body["denial"] = event_in_words(*said.denial);
            }
            answer(with_missing_nodes(std::move(body), all.missing_nodes));
        });
    };
    if (key.empty()) {
        conclude({});
    } else {
        shard.memberships().look_up(key, std::move(conclude));
    }
}

}  // namespace

Presence::Presence(io::Loop& loop, api::Questions& questions, net::Gateway& gateway,
                   const router::Qos0Refusals& qos0_refusals, std::function<SetClient&()> sets)
    : loop_(loop), questions_(questions), gateway_(gateway), sets_(std::move(sets)) {
    answer_about_clients(loop, questions, gateway, qos0_refusals);
}

void Presence::connections(std::vector<std::string> ids, Done done) {
    search_connections(questions_, std::make_shared<ConnectionSearch>(
                                       ConnectionSearch{std::move(ids), std::move(done), {}, {}}));
}

void Presence::connected(const ConnectedQuery& query, Done done) {
    const Json details{{"node", to_base64(query.node)},
                       {"product", to_base64(query.product)},
                       {"prefix", to_base64(query.prefix)},
                       {"after", to_base64(query.after)},
                       {"limit", query.limit}};
    auto take = [only = query.node, done = std::move(done)](HeardOfClients& heard) mutable {
        Json answer{{"connections", Json::array()}, {"more", heard.page.more}};
        for (HeardConnection& row : heard.page.rows) {
            answer["connections"].push_back(std::move(row.json));
        }
        std::erase_if(heard.evidence.missing_nodes,
                      [&](const std::string& name) { return !only.empty() && name != only; });
        done(with_missing_nodes(std::move(answer), heard.evidence.missing_nodes));
    };
    ask_gateways(questions_, "client-list", details, std::move(take));
}

void Presence::kick(const std::string& id, Done done) {
    auto take = [done = std::move(done)](HeardOfClients& heard) mutable {
        done(with_missing_nodes({{"kicked", !heard.page.rows.empty()}},
                                heard.evidence.missing_nodes));
    };
    ask_gateways(questions_, "client-kick", about_id(id), std::move(take));
}

void Presence::history(const std::string& id, Done done) {
    auto take = [id = id, done = std::move(done)](HeardOfClients& heard) mutable {
        Json answer{{"client_id", id},
                    {"events", events_in_words(heard.evidence.events, kEventsShownMax)}};
        if (!heard.missing_sets.empty()) {
            answer["missing_sets"] = heard.missing_sets;
        }
        done(with_missing_nodes(std::move(answer), heard.evidence.missing_nodes));
    };
    ask_for_story(questions_, sets_(), id, std::move(take));
}

void Presence::newest(const char* key, const std::string& prefix, std::size_t limit, Done done) {
    auto take = [key, limit, done = std::move(done)](HeardOfClients& heard) mutable {
        const Events events = folded(std::move(heard.evidence.events));
        done(with_missing_nodes({{key, events_in_words(events, limit)}},
                                heard.evidence.missing_nodes));
    };
    ask_gateways(questions_, std::string("client-") + key,
                 {{"prefix", to_base64(prefix)}, {"limit", limit}}, std::move(take));
}

void Presence::why(const std::string& id, SessionFacts session, Done done) {
    auto take = [this, id = id, session = std::move(session),
                 done = std::move(done)](HeardOfClients& heard) mutable {
        Evidence& evidence = heard.evidence;
        evidence.client_id = id;
        evidence.session = session;
        Json connections = Json::array();
        if (!heard.page.rows.empty()) {
            evidence.live = heard.page.rows.front().live;
            connections.push_back(std::move(heard.page.rows.front().json));
        }
        auto of_device = merge_connected(std::move(heard.of_device), kDeviceConnectionsMax);
        for (HeardConnection& row : of_device.rows) {
            if (row.client_id != id) {
                evidence.under_other_ids.push_back(std::move(row.live));
                connections.push_back(std::move(row.json));
            }
        }
        Done finish = [all = std::move(connections), to = std::move(done)](Json body) mutable {
            body["connections"] = std::move(all);
            to(std::move(body));
        };
        net::Shard& shard = *gateway_.shards().front();
        shard.loop().post([&shard, &loop = loop_, known = std::move(evidence),
                           answer = std::move(finish)]() mutable {
            explain_with_registry(shard, loop, std::move(known), std::move(answer));
        });
    };
    ask_for_story(questions_, sets_(), id, std::move(take));
}

}  // namespace causeway::sessions
