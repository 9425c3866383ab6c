// The checks of routes for clients and their events.
#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/access/auth/naming.h"
#include "gateway/admin/scopes/checks.h"
#include "gateway/admin/scopes/lists.h"

namespace causeway::scopes {
namespace {

// The key of the device or user that has logged in, by a connection or an event; empty: none.
std::string login_of(const Json& connection_or_event) {
    const Json identity = connection_or_event.value("identity", Json::object());
    return identity.contains("device") ? concat(api::text_under(identity, "product"), "/",
                                                api::text_under(identity, "device"))
                                       : std::string();
}

// The key of the device whose session this is; empty: it is of none.
std::string owner_of(const Json& client) {
    if (client.contains("connection")) {
        return login_of(client.at("connection"));
    }
    if (client.contains("device")) {
        return api::text_under(client, "device");
    }
    // No other device can have a session under an id that is a device's key.
    return auth::Naming{}.key_of(api::text_under(client, "client_id"));
}

Claim claim_client(const access::Principal& /*who*/, Json& client) {
    return {true, {owner_of(client)}};
}

// An event is the caller's if it names a device, and names only the caller's. A refused client has
// proven nothing, so it counts as the device that it claimed to be.
Claim claim_event(const access::Principal& who, Json& event) {
    const std::string login = login_of(event);
    Claim claim;
    if (!login.empty()) {
        claim.devices.push_back(login);
    }
    for (const char* member : {"client_id", "name"}) {
        const std::string text = api::text_under(event, member);
        if (auth::is_client_id_of(text, login)) {
            continue;
        }
        const std::string key = auth::Naming{}.key_of(text);
        const auto parts = auth::parse_device_key(key);
        if (parts && (who.scope.has_product(parts->product) || (key == text && login.empty()))) {
            claim.devices.push_back(key);
        } else if (login.empty() && member == std::string_view("name")) {
            event.erase(member);  // It may be the bare name of somebody else's device.
        }
    }
    claim.own = !claim.devices.empty();
    return claim;
}

// Effect: `then` gets the key of the client's device if that is the caller's.
void with_own_client_id(const RequestPtr& request, const std::string& client_id,
                        const std::function<void(const std::string& key)>& then) {
    std::string path = "/v1/clients/";
    for (const char byte : client_id) {
        append_percent(byte, path);
    }
    request->look_up(std::move(path), [request, client_id, then](io::HttpResponse answer) {
        if (answer.status == 400 || answer.status >= 500) {
            request->respond(std::move(answer));
            return;
        }
        const std::string key = answer.status == 200 ? owner_of(api::parse_json(answer.body))
                                                     : auth::Naming{}.key_of(client_id);
        request->read_owners({key}, [request, key, then](const StoredDevices& stored) {
            request->holds(key, stored) ? then(key) : request->deny("client");
        });
    });
}

void with_own_client(const RequestPtr& request, Check then) {
    with_own_client_id(request, request->name(0),
                       [request, then](const std::string& /*key*/) { then(request); });
}

// Whoever has published a message to the client may be somebody else's.
void show_without_publishers(const RequestPtr& request) {
    request->ask_handler([request](io::HttpResponse answer) {
        if (Json client = api::parse_json(answer.body); client.contains("inbox")) {
            for (Json& message : client["inbox"]) {
                message.erase("publisher");
            }
            answer = api::ok(client);
        }
        request->respond(std::move(answer));
    });
}

// Whether the sentence of `why` may have one of the names in the event, which it may have cut.
bool mentions(const Json& why, const Json& event) {
    constexpr std::size_t kComparedBytes = 24;
    const std::string sentence = api::text_under(why, "why");
    const std::array names{api::text_under(event, "name"), api::text_under(event, "client_id"),
                           login_of(event)};
    return why.value("denial", Json()) == event ||
           std::ranges::any_of(names, [&](const std::string& name) {
               return !name.empty() && name != api::text_under(why, "client_id") &&
                      sentence.contains(
                          first_words(name, 2 * kComparedBytes).substr(0, kComparedBytes));
           });
}

// Effect: `why` tells only of the newest of the caller's own events. `last` is that, or null.
void explain_plainly(const Json& last, Json& why) {
    std::string state = "has not connected lately";
    why["cause"] = "unknown";
    if (why.value("connected", false)) {
        state = "is connected";
        why["cause"] = "connected";
    } else if (last.contains("remedy")) {
        state = concat("was last ", api::text_under(last, "kind"), " because ",
                       api::text_under(last, "reason"), "; ", api::text_under(last, "remedy"));
        why["cause"] = api::text_under(last, "cause");
    }
    why["why"] = concat(api::text_under(why, "client_id"), " ", state, ".");
    why.erase("denial");
}

// A device of somebody else gets into a client's history by trying its client id, and into its
// connections by being its gateway.
void explain_by_own_events(const RequestPtr& request, Json why, Json events) {
    std::vector<std::string> keys;
    for (Json event : events) {
        std::ranges::move(claim_event(request->call.who, event).devices, std::back_inserter(keys));
    }
    std::ranges::transform(why.at("connections"), std::back_inserter(keys), login_of);
    request->read_owners(std::move(keys), [request, told = std::move(why), all = std::move(events)](
                                              const StoredDevices& stored) mutable {
        const auto is_held = [&](const std::string& key) { return request->holds(key, stored); };
        Json last;
        bool names_others =
            std::erase_if(told.at("connections").get_ref<Json::array_t&>(),
                          [&](const Json& one) { return !is_held(login_of(one)); }) != 0;
        for (const Json& event : all) {
            Json shown = event;
            const Claim claim = claim_event(request->call.who, shown);
            const bool is_own = claim.own && std::ranges::all_of(claim.devices, is_held);
            names_others = names_others || ((!is_own || shown != event) && mentions(told, event));
            if (is_own && last.is_null() && api::text_under(event, "kind") != "denied") {
                last = std::move(shown);
            }
        }
        if (names_others) {
            explain_plainly(last, told);
        }
        request->respond(api::ok(told));
    });
}

// The history is read second, so that it has every event that the sentence was made of.
void explain(const RequestPtr& request) {
    request->ask_handler([request](io::HttpResponse answer) {
        if (answer.status != 200) {
            request->respond(std::move(answer));
            return;
        }
        const std::string path = concat("/v1/clients/", request->call.names.front(), "/history");
        request->look_up(path, [request, why = std::move(answer.body)](io::HttpResponse history) {
            if (history.status == 200) {
                explain_by_own_events(request, api::parse_json(why),
                                      api::parse_json(history.body).at("events"));
            } else {
                request->respond(std::move(history));
            }
        });
    });
}

}  // namespace

void own_client_explained(const RequestPtr& request) { with_own_client(request, explain); }

void own_client(const RequestPtr& request) {
    with_own_client(request, [](const RequestPtr& checked) { checked->pass(); });
}

void own_client_shown(const RequestPtr& request) {
    with_own_client(request, show_without_publishers);
}

void own_client_history(const RequestPtr& request) {
    with_own_client(request,
                    [](const RequestPtr& checked) { sift(checked, {{"events"}, claim_event}); });
}

void own_clients(const RequestPtr& request) {
    sift(request, {{"clients"}, claim_client, handle_as_cursor});
}

void own_refusals(const RequestPtr& request) { sift(request, {{"refusals"}, claim_event}); }

void own_denials(const RequestPtr& request) { sift(request, {{"denials"}, claim_event}); }

void own_traced_client(const RequestPtr& request) {
    const auto body = request->body();
    if (!body) {
        return;
    }
    const std::string client_id = api::text_under(*body, "client");
    if (client_id.empty()) {
        request->refuse(400, "client: name the client id of one of your devices");
        return;
    }
    with_own_client_id(request, client_id, [request](const std::string& key) {
        request->call.names = {key};
        request->pass();
    });
}

}  // namespace causeway::scopes
