// What the gateways of all nodes know of clients: who is connected, who was, and who was refused.
// The story of a registered device also has the events that its set has stored.
// docs/operate/client-history.md has the forms. Admin loop.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <nlohmann/json.hpp>

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/sessions/why.h"

namespace causeway {
class SetClient;
}
namespace causeway::net {
class Gateway;
}
namespace causeway::router {
class Qos0Refusals;
}

namespace causeway::sessions {

// Selects connected clients. An empty text matches any value.
struct ConnectedQuery {
    std::string node;
    std::string product;
    std::string prefix;
    std::string after;  // a client id
    std::size_t limit = 100;
};

class Presence {
public:
    // Called once, later. The object has "missing_nodes" if some did not answer. It repeats the id
    // that was asked for, which need not be UTF-8.
    using Done = absl::AnyInvocable<void(nlohmann::json)>;

    // Effect: this node answers the others. The loop must not run after any argument is destroyed.
    Presence(io::Loop& loop, api::Questions& questions, net::Gateway& gateway,
             const router::Qos0Refusals& qos0_refusals, std::function<SetClient&()> sets);

    // {"connections"}: one or null for each id.
    void connections(std::vector<std::string> ids, Done done);
    // {"connections", "more"}, in the order of ids. Long ids make a page shorter.
    void connected(const ConnectedQuery& query, Done done);
    // Effect: closes the client's connection with 0x98. {"kicked"} says whether it had one.
    void kick(const std::string& id, Done done);
    // {"client_id", "events"}, and "missing_sets" if the set with a device's events did not answer.
    void history(const std::string& id, Done done);
    // The newest events under `key`, which is "refusals" or "denials". `prefix` is that of the
    // client id, the name or the address.
    void newest(const char* key, const std::string& prefix, std::size_t limit, Done done);
    // {"client_id", "connected", "cause", "why", "connections"}, and perhaps "denial", "device" and
    // "assigned_id"
    void why(const std::string& id, SessionFacts session, Done done);

private:
    io::Loop& loop_;
    api::Questions& questions_;
    net::Gateway& gateway_;
    std::function<SetClient&()> sets_;
};

}  // namespace causeway::sessions
