// Live data for people who watch the hub: signing in, the event stream, the overview and the log
// (docs/operate/live.md). Admin loop, which must not run after this object or one of its parts has
// ended.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/control/model.h"

namespace causeway::api {
class Api;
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

namespace causeway::live {

class LogRing;

class Live {
public:
    // Effect: answers the questions of other nodes.
    Live(io::Loop& loop, node::Node& node, net::Gateway& gateway, api::Questions& questions,
         const LogRing& log);
    ~Live();

    // Effect: answers its paths of the API, which browsers reach at `url`. Before the loop runs.
    void serve(api::Api& api, api::Routes& routes, std::string url);
    // Effect: takes the sign-outs from the documents. Call before the documents' tokens are in use.
    void read(const control::Documents& documents);
    // Effect: `take` is called within a second with the URLs of the other nodes, fit for a header.
    void origins(absl::AnyInvocable<void(std::vector<std::string>)> take);

private:
    struct Own;
    class Served;

    std::unique_ptr<Own> own_;
    std::unique_ptr<Served> served_;
};

}  // namespace causeway::live
