// Clients, subscribers and retained messages in the HTTP API (docs/operate/clients.md). Every node
// has one, because it also answers what the others ask of its connections. Admin loop.
#pragma once

#include <functional>
#include <memory>

namespace causeway {
class SetClient;
}
namespace causeway::api {
class Questions;
class Routes;
}  // namespace causeway::api
namespace causeway::io {
class Loop;
}
namespace causeway::net {
class Gateway;
}
namespace causeway::node {
class Node;
}
namespace causeway::router {
class Qos0Refusals;
}
namespace causeway::rules {
class RuleSet;
}

namespace causeway::sessions {

struct Context;

class ClientsApi {
public:
    // Everything that is referred to here must outlive the ClientsApi.
    struct Parts {
        io::Loop& loop;
        node::Node& node;
        net::Gateway& gateway;
        api::Routes& routes;
        api::Questions& questions;
        std::function<std::shared_ptr<const rules::RuleSet>()> active_rules;  // null: none
        std::function<SetClient&()> sets;  // of the API, and called only for its requests
        const router::Qos0Refusals& qos0_refusals;
    };
    // Construct before the loop runs.
    explicit ClientsApi(const Parts& parts);
    // Destroy after the loop and the node have stopped.
    ~ClientsApi();

private:
    std::unique_ptr<Context> context_;
};

}  // namespace causeway::sessions
