// The cluster by HTTP: what this node and those it reaches say of it, and what an operator asks of
// it (docs/reference/cluster-api.md). Part of the API's loop; inside this module.
#pragma once

#include <string>

#include "cluster/node/node.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::api {

class ClusterApi {
public:
    ClusterApi(io::Loop& loop, node::Node& node, Routes& routes);

private:
    void show(io::HttpResponder responder);
    void transfer(Call& call, JsonFields& body);
    void drain(Call& call, JsonFields& body);
    void remove(Call& call, JsonFields& body);
    void move_address(Call& call, JsonFields& body);
    void finish_upgrade(Call& call, JsonFields& body);
    // Effect: calls `then(view, id, responder)` with the node of this name or number. Answers 400
    // if the body has a problem, and 404 if there is no such node.
    template <typename Then>
    void with_node(Call& call, const JsonFields& body, const std::string& name, Then then);

    io::Loop& loop_;
    node::Node& node_;
};

}  // namespace causeway::api
