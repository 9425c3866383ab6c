// The cluster by HTTP: what this node and those it reaches say of it, and what an operator asks of
// it (docs/api.md, "Cluster"). Part of the API's loop; inside this module.
#pragma once

#include <string>

#include "cluster/node/node.h"
#include "gateway/http/routes.h"

namespace causeway::api {

class ClusterApi {
public:
    ClusterApi(io::Loop& loop, node::Node& node, Routes& routes);

private:
    void show(io::HttpResponder responder);
    void transfer(Call& call);
    void drain(Call& call);
    void remove(Call& call);
    void move_address(Call& call);
    void finish_upgrade(Call& call);

    io::Loop& loop_;
    node::Node& node_;
};

}  // namespace causeway::api
